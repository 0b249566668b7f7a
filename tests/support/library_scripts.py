"""The scripts of ``docs/how-to/use-the-library.md``, for whoever runs them."""

import re
import subprocess

from tests.support.paths import ROOT

DOCUMENT = (ROOT / "docs/how-to/use-the-library.md").read_text(encoding="utf-8")
SCRIPTS = re.findall(r"```python\n# (\S+)\n(.*?)```\n(?:\n```text\n(.*?)```)?", DOCUMENT, re.DOTALL)
"""Name, code, and what it prints."""


def printed(folder, *command):
    """What a command prints that must succeed."""
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout
