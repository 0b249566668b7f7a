"""Progress messages from a slow program, such as `docker pull` or `docker build`."""

import subprocess
import time
from collections.abc import Callable
from typing import Final

REPORT_EVERY_S: Final = 3.0
_WIDTH: Final = 66
_TAIL_BYTES: Final = 4096


def communicate[Text: (str, bytes)](
    process: subprocess.Popen[Text], limit_s: float, say: Callable[[str], None] | None
) -> tuple[Text, Text]:
    """Wait for a process and return its output. Meanwhile, report its latest line regularly.

    Raises:
        subprocess.TimeoutExpired: it is still running after ``limit_s``.
    """
    deadline = time.monotonic() + limit_s
    shown = ""
    while True:
        try:
            return process.communicate(timeout=min(REPORT_EVERY_S, deadline - time.monotonic()))
        except subprocess.TimeoutExpired as unfinished:
            if time.monotonic() >= deadline:
                raise
            # The legacy builder reports on standard output, and BuildKit on standard error.
            latest = _last_line(unfinished.stdout or unfinished.stderr or b"")
        if say is not None:
            say(f"  {latest if latest != shown else 'still running'}")
        shown = latest


def _last_line(output: bytes) -> str:
    for row in reversed(output[-_TAIL_BYTES:].decode(errors="replace").splitlines()):
        line = " ".join(row.split())
        # The legacy builder follows each step with the IDs of its temporary objects.
        if line and line.isprintable() and not line.startswith(("--->", "Removing intermediate")):
            return line if len(line) <= _WIDTH else f"{line[: _WIDTH - 3]}..."
    return ""
