"""A kill just before a write, by ``strace``: it shows a file that is emptied and filled again."""

import os
import subprocess
import tempfile
from collections.abc import Iterable
from pathlib import Path
from typing import Final

_WRITES: Final = "write,pwrite64,writev,pwritev"


def killing(files: Iterable[Path], nth: int) -> list[str]:
    """The words before a command that kill it at a thread's n-th write into these files."""
    return [
        *("strace", "-f", "-qq", "-o", os.devnull, f"--trace={_WRITES}"),
        f"--inject={_WRITES}:signal=KILL:when={nth}",
        *(f"--trace-path={file}" for file in files),
        "--",
    ]


def works() -> bool:
    """Whether there is a ``strace``, and the right to use it."""
    with tempfile.NamedTemporaryFile() as held:
        file = Path(held.name).resolve()
        file.write_bytes(b"old")
        words = [*killing([file], 1), "sh", "-c", 'echo new > "$0"', str(file)]
        try:
            subprocess.run(words, capture_output=True, check=False)
        except OSError:
            return False
        return not file.read_bytes()
