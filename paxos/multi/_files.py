"""A locked directory on a real disk. Unlike ``node/state/files.py``, it injects no faults."""

import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from paxos.storage import StorageError
from paxos.storage._fsync import sync_content, sync_names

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
        """Create the directory and its parents if they are missing, and make their names durable."""
        missing = [parent for parent in self._folder.parents if not parent.exists()]
        self._folder.mkdir(parents=True, exist_ok=True)
        for folder in (self._folder, *missing):
            _sync(folder.parent, sync_names)

    def lock(self) -> None:
        """Lock the directory, because two writers would overwrite each other's promises."""
        self._lock = os.open(self._folder, os.O_RDONLY)
        try:
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise StorageError(
                "it is in use; close the Node or Disk that has it open, or stop that process. "
                "A worker that was forked while it was open keeps the lock: start workers with "
                'the "spawn" method'
            ) from None

    def close(self) -> None:
        """Release the lock."""
        if self._lock is not None:
            os.close(self._lock)
            self._lock = None

    def names(self) -> list[str]:
        # The root of a new ext4 volume already holds lost+found.
        return [path.name for path in self._folder.iterdir() if path.name != "lost+found"]

    def read(self, name: str) -> bytes:
        return (self._folder / name).read_bytes()

    def write(self, name: str, offset: int, data: bytes) -> None:
        # An append must fail if another program has deleted the file with the earlier records.
        flags = os.O_WRONLY if offset else os.O_WRONLY | os.O_CREAT
        descriptor = os.open(self._path(name), flags, 0o644)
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
        _sync(self._path(name), sync_content)

    def sync_directory(self) -> None:
        _sync(self._folder, sync_names)

    def _path(self, name: str) -> str:
        # Each write and sync opens its file by name, so that it fails if the file was deleted.
        # Building a Path would take longer than opening the file.
        return f"{self._folder}/{name}"


def _sync(path: Path | str, sync: Callable[[int], None]) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        sync(descriptor)
    finally:
        os.close(descriptor)
