"""A locked directory on a real disk. Unlike ``node/state/files.py``, it injects no faults."""

import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from paxos.storage import StorageError
from paxos.storage._directory import check_same_directory
from paxos.storage._fsync import sync_content, sync_names

# Only `Disk` needs this module. The rest of the package also runs where it is missing.
with suppress(ImportError):
    import fcntl


class LockedFiles:
    """Implements :class:`paxos.storage.Files` between :meth:`lock` and :meth:`close`.

    Files are reached through the locked directory's descriptor, never through its path. The path
    can come to name another directory, for example when a volume is mounted there.
    """

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._lock: int | None = None

    def __str__(self) -> str:
        return str(self._folder)

    def create(self) -> None:
        """Create the directory and its parents if they are missing, and make their names durable."""
        missing = [one for one in (self._folder, *self._folder.parents) if not one.exists()]
        self._folder.mkdir(parents=True, exist_ok=True)
        for folder in missing:
            _sync(folder.parent, sync_names)
        if not missing:
            # An earlier start may have crashed before its sync. But a parent that this process
            # cannot read is an administrator's, who has then created the directory.
            with suppress(PermissionError):
                _sync(self._folder.parent, sync_names)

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

    def check_path(self) -> None:
        """Raise ``OSError`` if a restart would not find the locked directory at its path."""
        check_same_directory(self._directory, self._folder)

    def names(self) -> list[str]:
        # A new ext4 volume already holds lost+found, and tools leave files such as .keep.
        names = os.listdir(self._directory)  # noqa: PTH208 - a Path cannot hold a descriptor
        return [name for name in names if name != "lost+found" and not name.startswith(".")]

    def read(self, name: str) -> bytes:
        with os.fdopen(os.open(name, os.O_RDONLY, dir_fd=self._directory), "rb") as file:
            return file.read()

    def write(self, name: str, offset: int, data: bytes) -> None:
        # Each write and sync opens its file by name, so that it fails if the file was deleted.
        flags = os.O_WRONLY if offset else os.O_WRONLY | os.O_CREAT
        descriptor = os.open(name, flags, 0o644, dir_fd=self._directory)
        try:
            while data:
                count = os.pwrite(descriptor, data, offset)
                data, offset = data[count:], offset + count
        finally:
            os.close(descriptor)

    def rename(self, old: str, new: str) -> None:
        os.replace(old, new, src_dir_fd=self._directory, dst_dir_fd=self._directory)

    def remove(self, name: str) -> None:
        os.unlink(name, dir_fd=self._directory)

    def sync(self, name: str) -> None:
        _sync(name, sync_content, self._directory)

    def sync_directory(self) -> None:
        sync_names(self._directory)

    @property
    def _directory(self) -> int:
        assert self._lock is not None, "the directory must be locked first"
        return self._lock


def _sync(path: Path | str, sync: Callable[[int], None], directory: int | None = None) -> None:
    descriptor = os.open(path, os.O_RDONLY, dir_fd=directory)
    try:
        sync(descriptor)
    finally:
        os.close(descriptor)
