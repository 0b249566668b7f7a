"""The example scripts of the library's guide and reference, extracted for tests."""

import re
import subprocess

from tests.support.paths import ROOT

_PAGES = "docs/how-to/replicate-a-service.md", "docs/reference/library.md"
DOCUMENT = "".join((ROOT / page).read_text(encoding="utf-8") for page in _PAGES)
SERVICE_GUIDE = DOCUMENT[: DOCUMENT.index("\n## Simulate and check Paxos in Python\n")]
"""The part of the guide that runs ``examples/tickets.py``."""
SCRIPTS = re.findall(r"```python\n# (\S+)\n(.*?)```\n(?:\n```text\n(.*?)```)?", DOCUMENT, re.DOTALL)
"""The name, code and expected output of each script."""


def printed(folder, *command):
    """Run a command that must succeed, and return its output."""
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout
