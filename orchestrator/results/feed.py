"""The feed: the append-only file of a real run's events, which others read while the run goes on.

A cursor is the number of complete lines that a reader has received. So a disconnected reader
resumes exactly where it was, a slow reader delays no other reader and needs no buffer, and a late
reader starts from the beginning.

A live run's feed is in its run directory and is the evidence for its verdict, so a write error
makes the verdict unknown. A scenario's feed is only a copy in ``state/scenarios/``, so a write
error does not affect the scenario.
"""

import contextlib
import os
import secrets
import threading
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import IO, Final

FEED_FILE: Final = "events.jsonl"
BATCH_BYTES: Final = 262_144
"""The maximum size of one read, unless a single line is longer."""

_FLAGS: Final = os.O_RDWR | os.O_APPEND | os.O_CLOEXEC | os.O_CREAT | os.O_EXCL


class Feed:
    """The writer of a new feed. A write error ends the feed, but is not raised. Thread-safe.

    Args:
        on_change: called after lines were appended, and when the feed has failed or was closed.

    Attributes:
        epoch: a random ID of this feed. A cursor is valid only within its epoch.
        count: the number of published lines.
        size: the size of the published lines, in bytes.
        failure: the error that stopped writing, or empty.
    """

    def __init__(self, path: Path, on_change: Callable[[], None] = lambda: None) -> None:
        self._on_change = on_change
        self._lock = threading.Lock()
        self._file: int | None = os.open(path, _FLAGS, 0o644)
        self.epoch = secrets.token_urlsafe(6)
        self.count = 0
        self.size = 0
        self.failure = ""

    def append(self, lines: Sequence[bytes]) -> None:
        """Append complete lines, each with its newline, and then publish them to readers."""
        with self._lock:
            if self._file is None or self.failure or not lines:
                return
            data = b"".join(lines)
            try:
                _write_all(self._file, data)
            except OSError as error:
                # Later events would follow a gap, so nothing more is ever published.
                self.failure = f"the log cannot be written: {error.strerror}"
                # Remove a partial line, so that the events so far can still be read.
                with contextlib.suppress(OSError):
                    os.ftruncate(self._file, self.size)
            else:
                self.count += len(lines)
                self.size += len(data)
        self._on_change()

    def follow(self, after: int = 0) -> FeedReader:
        """Return a reader of the published lines. It works even if the file is moved or deleted."""
        return FeedReader(self._read_at, after)

    def close(self) -> None:
        """Close the file. Later appends and reads do nothing."""
        with self._lock:
            if self._file is not None:
                os.close(self._file)
                self._file = None
        self._on_change()

    def _read_at(self, size: int, offset: int) -> bytes:
        with self._lock:
            if self._file is None:
                return b""
            return os.pread(self._file, min(size, self.size - offset), offset)


class FeedReader:
    """A reader that follows a feed. Get it from :meth:`Feed.follow` or :func:`follow_file`.

    Args:
        read_at: returns at most a given number of bytes from a given offset.
        after: the cursor at which to resume.

    Attributes:
        cursor: the number of lines that were returned or skipped.
        offset: the size of those lines, in bytes.
    """

    def __init__(self, read_at: Callable[[int, int], bytes], after: int) -> None:
        self._read_at = read_at
        self._after = after
        self.offset = 0
        self.cursor = 0

    def read(self, limit_bytes: int = BATCH_BYTES) -> bytes:
        """Return the next complete lines, or nothing if there are none yet.

        Args:
            limit_bytes: the maximum size to return. A single longer line is still returned.
        """
        while lines := self._complete_lines(limit_bytes):
            skipped_count = max(self._after - self.cursor, 0)
            self.offset += len(lines)
            self.cursor += lines.count(b"\n")
            if self.cursor > self._after:
                return lines.split(b"\n", skipped_count)[-1]
        return b""

    def _complete_lines(self, limit_bytes: int) -> bytes:
        """Read a batch, and stop before a line that is still being written."""
        data = self._read_at(limit_bytes, self.offset)
        if b"\n" in data:
            return data[: data.rindex(b"\n") + 1]
        while more := self._read_at(BATCH_BYTES, self.offset + len(data)):
            data += more
            if b"\n" in more:
                return data[: data.index(b"\n") + 1]
        return b""


def follow_file(file: IO[bytes], after: int = 0) -> FeedReader:
    """Return a reader of a feed that another process writes. The caller closes the file."""
    return FeedReader(partial(os.pread, file.fileno()), after)


def _write_all(file: int, data: bytes) -> None:
    view = memoryview(data)
    while view:
        view = view[os.write(file, view) :]
