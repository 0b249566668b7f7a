"""A kill just before a write, using ``strace``. It exposes files that are rewritten in place."""

import os
import subprocess
import tempfile
from collections.abc import Iterable
from pathlib import Path
from typing import Final

_WRITES: Final = "write,pwrite64,writev,pwritev"


def killing(files: Iterable[Path], nth: int) -> list[str]:
    """Return a command prefix that kills the program at a thread's n-th write to these files."""
    return [
        *("strace", "-f", "-qq", "-o", os.devnull, f"--trace={_WRITES}"),
        f"--inject={_WRITES}:signal=KILL:when={nth}",
        *(f"--trace-path={file}" for file in files),
        "--",
    ]


def works() -> bool:
    """Return whether ``strace`` is installed and permitted to trace."""
    with tempfile.NamedTemporaryFile() as held:
        file = Path(held.name).resolve()
        file.write_bytes(b"old")
        argv = [*killing([file], 1), "sh", "-c", 'echo new > "$0"', str(file)]
        try:
            subprocess.run(argv, capture_output=True, check=False)
        except OSError:
            return False
        return not file.read_bytes()
