"""How the Makefile's targets call pytest."""

import re
import shlex
import subprocess

from tests.support.paths import ROOT


def pytest_calls(target, *variables):
    """Return the arguments of each call of pytest in a target of the Makefile."""
    command = ["make", "--dry-run", target, *variables]
    # Under `make test PYTEST_ARGS=...`, MAKEFLAGS would pass the outer arguments on.
    clean = ["env", "-u", "MAKEFLAGS", "-u", "PYTEST_ARGS", "-u", "SHARE", *command]
    printed = subprocess.run(clean, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    return [shlex.split(one) for one in re.findall(r"-m pytest ([^|\n]*)", printed)]
