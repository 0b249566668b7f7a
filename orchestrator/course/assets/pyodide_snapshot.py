"""A memory snapshot of Pyodide with the core loaded, so that the sandbox starts faster.

Python takes seconds to start in a browser tab and always reaches the same state. So Python is
started once per version of the core, in Node.js, which every machine with npm has. Tabs then resume
from a snapshot of that state. If there is no snapshot, the tab starts Python itself.

That needs two undocumented options of Pyodide, each with a fallback. It also needs a wrapper around
the module's instantiation, because the snapshot is larger than Pyodide's initial memory.
"""

import contextlib
import hashlib
import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Final

from orchestrator.course.assets.core_archive import core_zip

NAME: Final = "started.bin"
"""The snapshot's file name under ``pyodide/`` in URLs."""
_SCRIPT: Final = "started.mjs"
_LIMIT_S: Final = 120.0


def started_python(folder: Path) -> Path | None:
    """Return the snapshot for the current core and Pyodide, or ``None`` if there is none."""
    path = _place(folder)
    return path if path.is_file() else None


def make(folder: Path) -> None:
    """Build the snapshot, unless it exists or cannot be built."""
    node = shutil.which("node")
    path = _place(folder)
    if path.is_file() or node is None:
        return
    # If the directory is read-only or Node.js is too old, tabs start Python themselves.
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        path.parent.mkdir(exist_ok=True)
        with tempfile.TemporaryDirectory(dir=path.parent) as beside:
            core = Path(beside, "core.zip")
            made = Path(beside, NAME)
            core.write_bytes(core_zip())
            _run_script([node, folder / _SCRIPT, core, made])
            for old in path.parent.glob(f"*-{NAME}"):
                old.unlink(missing_ok=True)
            made.replace(path)


def _run_script(command: list[str | Path]) -> None:
    """Run the script, which ends itself as soon as this process is gone, even if it was killed."""
    # The script watches its standard input, whose other end only this process holds.
    read_end, write_end = os.pipe()
    try:
        subprocess.run(command, stdin=read_end, check=True, capture_output=True, timeout=_LIMIT_S)
    finally:
        os.close(read_end)
        os.close(write_end)


def _place(folder: Path) -> Path:
    digest = hashlib.sha256(core_zip())
    for part in ("SHA256SUMS", _SCRIPT):
        digest.update((folder / part).read_bytes())
    return folder / "node_modules" / ".started" / f"{digest.hexdigest()[:16]}-{NAME}"
