"""Make a clone's ``.venv/bin/paxos-lab`` independent of the ``.pth`` file that names the project.

The processes that the command starts inherit its search path, so they find the project too.
"""

import sys
from pathlib import Path
from typing import Final

_IMPORT: Final = b"from paxos_lab_start import"
_FIND_PROJECT: Final = b"""\
import os, sys
project = os.path.realpath(os.path.join(os.path.realpath(__file__), "..", "..", ".."))
if project not in sys.path:
    sys.path.append(project)
"""


def patch(launcher: Path) -> None:
    """Insert the search for the project before the script's first import from it."""
    script = launcher.read_bytes()
    if _FIND_PROJECT not in script:
        launcher.write_bytes(script.replace(_IMPORT, _FIND_PROJECT + _IMPORT, 1))


if __name__ == "__main__":
    patch(Path(sys.argv[1]))
