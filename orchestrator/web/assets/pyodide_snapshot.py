"""The memory of a Python that has started and holds the core, for the page's sandbox.

Python needs seconds to start in a tab, and comes to the same memory each time.
So Node.js, which came with npm, starts it once for each version of the core,
and a tab that loads what is kept here goes on from there. Where there is none,
the tab starts Python itself.
"""

import contextlib
import hashlib
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Final

from orchestrator.web.assets.core_archive import core_zip

NAME: Final = "started.bin"
"""Its address beside Pyodide's own files."""
_SCRIPT: Final = "started.mjs"
_LIMIT_S: Final = 120.0


def started_python(folder: Path) -> Path | None:
    """The file that belongs to today's core and Pyodide, if there is one."""
    path = _place(folder)
    return path if path.is_file() else None


def make(folder: Path) -> None:
    """Make that file, unless it is there or cannot be had."""
    node = shutil.which("node")
    path = _place(folder)
    if path.is_file() or node is None:
        return
    # A folder that cannot be written to, a Node.js that is too old: then tabs start it.
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        path.parent.mkdir(exist_ok=True)
        with tempfile.TemporaryDirectory(dir=path.parent) as beside:
            core, made = Path(beside, "core.zip"), Path(beside, NAME)
            core.write_bytes(core_zip())
            subprocess.run(
                [node, folder / _SCRIPT, core, made],
                check=True,
                capture_output=True,
                timeout=_LIMIT_S,
            )
            for old in path.parent.glob(f"*-{NAME}"):
                old.unlink(missing_ok=True)
            made.replace(path)


def _place(folder: Path) -> Path:
    digest = hashlib.sha256(core_zip())
    for part in ("SHA256SUMS", _SCRIPT):
        digest.update((folder / part).read_bytes())
    return folder / "node_modules" / ".started" / f"{digest.hexdigest()[:16]}-{NAME}"
