"""The feed: a live run's append-only log file, which each reader follows with a cursor.

A cursor is the number of complete lines that a reader has received. So a disconnected reader
resumes exactly where it was, a slow reader delays no other reader and needs no buffer, and a late
reader starts from the beginning.
"""

import asyncio
import contextlib
import os
import secrets
import threading
from array import array
from bisect import bisect_right
from collections.abc import Sequence
from pathlib import Path
from typing import Final

BATCH_BYTES: Final = 262_144
"""The maximum size of one read, unless a single line is longer."""

_FLAGS: Final = os.O_RDWR | os.O_APPEND | os.O_CLOEXEC | os.O_CREAT | os.O_EXCL


class Bell:
    """A signal that any thread can use to wake one reader on an event loop."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._event = asyncio.Event()
        self._rung = False

    def ring(self) -> None:
        """Wake the reader. Further calls do nothing until the reader has woken."""
        if not self._rung:
            self._rung = True
            try:
                self._loop.call_soon_threadsafe(self._event.set)
            except RuntimeError:
                # The loop has ended, and with it the reader.
                self._rung = False

    async def wait(self, limit_s: float) -> bool:
        """Wait until the bell rings; return ``False`` on timeout."""
        try:
            async with asyncio.timeout(limit_s):
                await self._event.wait()
        except TimeoutError:
            return False
        # Reset the bell before the reader reads, so that any later event rings it again.
        self._event.clear()
        self._rung = False
        return True


class Bells:
    """The bells of all readers. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._all: list[Bell] = []

    def add(self, bell: Bell) -> None:
        """Add a reader's bell."""
        with self._lock:
            self._all.append(bell)

    def remove(self, bell: Bell) -> None:
        """Remove a reader's bell."""
        with self._lock:
            self._all.remove(bell)

    def ring(self) -> None:
        """Wake every reader."""
        with self._lock:
            for bell in self._all:
                bell.ring()

    def __len__(self) -> int:
        with self._lock:
            return len(self._all)


class Feed:
    """The log file of one live run, readable from any position. Thread-safe.

    Attributes:
        epoch: a random ID of this feed. A cursor is valid only within its epoch.
        failure: the error that stopped writing, or empty.
    """

    def __init__(self, path: Path, bells: Bells) -> None:
        self._bells = bells
        self._lock = threading.Lock()
        self._file: int | None = os.open(path, _FLAGS, 0o644)
        # The file offset of the end of each line.
        self._line_end_offsets = array("Q")
        self.epoch = secrets.token_urlsafe(6)
        self.count = 0
        self.failure = ""

    @property
    def size(self) -> int:
        """The size of the published lines, in bytes."""
        with self._lock:
            return self._line_end_offsets[-1] if self._line_end_offsets else 0

    def append(self, lines: Sequence[bytes]) -> None:
        """Append complete lines, each with its newline, and then publish them to readers."""
        with self._lock:
            if self._file is None or self.failure or not lines:
                return
            offset = self._line_end_offsets[-1] if self._line_end_offsets else 0
            try:
                _write_all(self._file, b"".join(lines))
            except OSError as error:
                # Later events would follow a gap, so nothing more is ever published.
                self.failure = f"the log cannot be written: {error.strerror}"
                # Remove a partial line, so that the events so far can still be read.
                with contextlib.suppress(OSError):
                    os.ftruncate(self._file, offset)
            else:
                for line in lines:
                    offset += len(line)
                    self._line_end_offsets.append(offset)
                self.count = len(self._line_end_offsets)
        self._bells.ring()

    def read(self, after: int, limit_bytes: int = BATCH_BYTES) -> tuple[bytes, int]:
        """Return the lines after a cursor, and the new cursor.

        Args:
            after: the number of lines that the reader has received.
            limit_bytes: the maximum size to return. A single longer line is still returned.
        """
        with self._lock:
            if self._file is None or after >= self.count:
                return b"", after
            start = self._line_end_offsets[after - 1] if after else 0
            last = bisect_right(self._line_end_offsets, start + limit_bytes, after, self.count)
            last = max(last, after + 1)
            return os.pread(self._file, self._line_end_offsets[last - 1] - start, start), last

    def close(self) -> None:
        """Close the file. Later appends and reads do nothing."""
        with self._lock:
            if self._file is not None:
                os.close(self._file)
                self._file = None
        self._bells.ring()


def _write_all(file: int, data: bytes) -> None:
    view = memoryview(data)
    while view:
        view = view[os.write(file, view) :]
