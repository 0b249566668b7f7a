"""A locked directory on a real disk. Unlike ``node/state/files.py``, it injects no faults."""

import errno
import os
from contextlib import suppress
from pathlib import Path

from paxos.storage import StorageError

# Only `Disk` needs this module. The rest of the package also runs where it is missing.
with suppress(ImportError):
    import fcntl


class LockedFiles:
    """Implements :class:`paxos.storage.Files`, and holds a lock until :meth:`close`."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._lock: int | None = None

    def __str__(self) -> str:
        return str(self._folder)

    def create(self) -> None:
        """Create the directory if it is missing, and make its name durable."""
        self._folder.mkdir(exist_ok=True)
        _sync(self._folder.parent)

    def lock(self) -> None:
        """Lock the directory, because two writers would overwrite each other's promises."""
        self._lock = os.open(self._folder, os.O_RDONLY)
        try:
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise StorageError("it is in use; close the other Disk or stop its process") from None

    def close(self) -> None:
        """Release the lock."""
        if self._lock is not None:
            os.close(self._lock)
            self._lock = None

    def names(self) -> list[str]:
        return [path.name for path in self._folder.iterdir()]

    def read(self, name: str) -> bytes:
        return (self._folder / name).read_bytes()

    def write(self, name: str, offset: int, data: bytes) -> None:
        descriptor = os.open(self._folder / name, os.O_WRONLY | os.O_CREAT, 0o644)
        try:
            while data:
                count = os.pwrite(descriptor, data, offset)
                data, offset = data[count:], offset + count
        finally:
            os.close(descriptor)

    def rename(self, old: str, new: str) -> None:
        (self._folder / old).replace(self._folder / new)

    def remove(self, name: str) -> None:
        (self._folder / name).unlink()

    def sync(self, name: str) -> None:
        _sync(self._folder / name)

    def sync_directory(self) -> None:
        _sync(self._folder)


def _sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        if not _sync_fully(descriptor):
            os.fsync(descriptor)
    finally:
        os.close(descriptor)


def _sync_fully(descriptor: int) -> bool:
    """Flush the drive's cache, which fsync omits on macOS. Return whether that is supported."""
    if (command := getattr(fcntl, "F_FULLFSYNC", None)) is None:
        return False
    try:
        fcntl.fcntl(descriptor, command)
    except OSError as error:
        if error.errno not in {errno.ENOTSUP, errno.EOPNOTSUPP, errno.ENOTTY, errno.EINVAL}:
            raise
        return False
    return True
