"""File access for :mod:`paxos.storage` on a real disk, with simulated power loss.

This module knows nothing about records. Its durability guarantees are the kernel's
(see :mod:`paxos.storage.fsync`).

Killing a process loses no writes, because the page cache survives. A power loss is
therefore simulated with an undo log: :class:`Unsynced` keeps what each write replaced
until a sync makes the write durable, and :meth:`RealFiles.lose_power` restores it.
This costs one read before each write.
"""

import errno
import fcntl
import os
import threading
from collections import OrderedDict
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from node.state.directory import Directory
from node.state.file_names import PENDING_RULES, START_RECORD_PREFIX
from paxos.storage import StorageError
from paxos.storage.fsync import sync_content, sync_names

LOCK: Final = "lock"
"""Name of the file that the directory's owner locks. It contains no state."""

OTHER_DISK: Final = "take a folder on a disk of this machine"
"""Advice for a file system that does not support locks."""

MAX_OPEN_FILE_COUNT: Final = 8
"""Maximum number of open files. A file stays open so that its write and sync share a descriptor."""


class InUse(StorageError):
    """Another process owns the directory."""


class NoLock(StorageError):
    """The directory's file system does not support locks."""


class _File:
    """The identity of a file, which survives renames."""


@dataclass(frozen=True, slots=True)
class _Written:
    """An unsynced write.

    Attributes:
        offset: position of the write, in bytes.
        old: the overwritten bytes. There are fewer than ``byte_count`` if the file grew.
        old_byte_count: the file's length before the write.
        lost: whether the write's sync failed. The kernel then treats the pages as written, although
            they never reached the disk.
    """

    file: _File
    offset: int
    old: bytes
    old_byte_count: int
    byte_count: int
    lost: bool = False

    def below(self, offset: int, content: bytes) -> _Written:
        """Return this undo entry, adjusted to preserve a later durable write at ``offset``."""
        before = bytearray(self.old.ljust(self.old_byte_count - self.offset, b"\0"))
        start = max(0, offset - self.offset)
        skipped = max(0, self.offset - offset)
        seen = content[skipped : skipped + max(0, self.byte_count - start)]
        before.extend(bytes(max(0, start - len(before))))
        before[start : start + len(seen)] = seen
        byte_count = max(self.old_byte_count, offset + len(content))
        return replace(self, old=bytes(before[: self.byte_count]), old_byte_count=byte_count)


@dataclass(frozen=True, slots=True)
class _Named:
    """A file creation or rename that no directory sync has made durable yet.

    Attributes:
        old: the file's previous name, or ``None`` for a new file.
        replaced: the file that the rename overwrote, and its content.
    """

    old: str | None
    new: str
    replaced: tuple[_File, bytes] | None = None


@dataclass(frozen=True, slots=True)
class _Removed:
    """A removal that no directory sync has made durable yet."""

    name: str
    file: _File
    content: bytes


_Change = _Written | _Named | _Removed


@dataclass(frozen=True, slots=True)
class Loss:
    """The number of written bytes and directory changes that a power loss undoes."""

    byte_count: int
    name_count: int


class Unsynced:
    """Undo log of the unsynced changes that this process has made to its directory."""

    def __init__(self, directory: Directory) -> None:
        self._directory = directory
        self._files: dict[str, _File] = {}
        self._changes: list[_Change] = []

    def written(self, name: str, offset: int, byte_count: int, descriptor: int) -> None:
        """Record the bytes that a write is about to replace."""
        old = os.pread(descriptor, byte_count, offset)
        old_byte_count = os.fstat(descriptor).st_size
        self._changes.append(_Written(self._file(name), offset, old, old_byte_count, byte_count))

    def created(self, name: str) -> None:
        """Record that a file was created."""
        self._changes.append(_Named(None, name))

    def renamed(self, old: str, new: str) -> None:
        """Record a rename that is about to happen, and any file that it replaces."""
        directory = self._directory
        replaced = (self._file(new), directory.read(new)) if directory.stat(new) else None
        self._changes.append(_Named(old, new, replaced))
        self._files[new] = self._file(old)
        del self._files[old]

    def _removed(self, name: str, content: bytes) -> None:
        """Record that a file with this content was removed."""
        self._changes.append(_Removed(name, self._file(name), content))
        del self._files[name]

    def synced(self, name: str) -> None:
        """Mark a file's writes as durable, except those that a failed sync has lost."""
        file = self._files.get(name)
        kept: list[_Change] = []
        for change in self._changes:
            if not isinstance(change, _Written) or change.file is not file or change.lost:
                kept.append(change)
            else:
                kept = [self._below(earlier, change, name) for earlier in kept]
        self._changes = kept

    def _below(self, lost: _Change, durable: _Written, name: str) -> _Change:
        """Adjust a lost write so that undoing it preserves a later durable write."""
        if not isinstance(lost, _Written) or lost.file is not durable.file:
            return lost
        with self._directory.file(name, "rb") as file:
            file.seek(durable.offset)
            return lost.below(durable.offset, file.read(durable.byte_count))

    def sync_failed(self, name: str) -> None:
        """Mark a file's writes as lost. The kernel may mark the pages clean and never retry."""
        file = self._files.get(name)
        self._changes = [
            replace(c, lost=True) if isinstance(c, _Written) and c.file is file else c
            for c in self._changes
        ]

    def synced_directory(self) -> None:
        """Mark all names as durable, and forget writes to files that no longer have a name."""
        linked_files = set(self._files.values())
        self._changes = [
            c for c in self._changes if isinstance(c, _Written) and c.file in linked_files
        ]

    def loss(self) -> Loss:
        """Return how much :meth:`undo` would undo."""
        written = [change for change in self._changes if isinstance(change, _Written)]
        return Loss(sum(write.byte_count for write in written), len(self._changes) - len(written))

    def undo(self, *, tear: bool = False) -> None:
        """Undo all unsynced changes, newest first.

        Args:
            tear: keep the first byte of the first write, if its file still exists.
        """
        linked_files = set(self._files.values())
        written = (c for c in self._changes if isinstance(c, _Written))
        torn = next((write for write in written if write.file in linked_files), None)
        byte = self._byte_of(torn) if tear and torn is not None else b""
        while self._changes:
            change = self._changes.pop()
            if isinstance(change, _Written):
                self._unwrite(change)
            elif isinstance(change, _Removed):
                self._files[change.name] = change.file
                self._directory.write(change.name, change.content)
            else:
                self._unname(change)

        if torn is not None and byte and torn.file in self._files.values():
            with self._directory.file(self._name_of(torn), "r+b") as file:
                file.seek(torn.offset)
                file.write(byte)

    def _name_of(self, change: _Written) -> str:
        return next(name for name, file in self._files.items() if file is change.file)

    def _byte_of(self, change: _Written) -> bytes:
        with self._directory.file(self._name_of(change), "rb") as file:
            file.seek(change.offset)
            return file.read(1)

    def _unwrite(self, change: _Written) -> None:
        with self._directory.file(self._name_of(change), "r+b") as file:
            file.seek(change.offset)
            file.write(change.old)
            file.truncate(change.old_byte_count)

    def _unname(self, change: _Named) -> None:
        file = self._file(change.new)
        del self._files[change.new]
        if change.old is None:
            self._directory.unlink(change.new)
        else:
            self._directory.rename(change.new, change.old)
            self._files[change.old] = file
        if change.replaced is not None:
            self._files[change.new], content = change.replaced
            self._directory.write(change.new, content)

    def _file(self, name: str) -> _File:
        return self._files.setdefault(name, _File())


class RealFiles:
    """A flat directory on a real disk. Implements :class:`paxos.storage.Files`.

    After :meth:`lock`, it uses only the directory that it locked. Every sync fails if the path no
    longer names that directory, because a restart would not find the data.

    Attributes:
        directory: the same directory, for other work under the same lock.
    """

    def __init__(self, folder: Path) -> None:
        self.directory = Directory(folder)
        self._folder = folder
        self._open: OrderedDict[str, int] = OrderedDict()
        self._locks: list[int] = []
        self._unsynced = Unsynced(self.directory)
        self._sync_fails = False
        self._tears = False
        # A simulated power loss may run on a different thread from the disk writes, and must
        # not interrupt a write or sync. So it takes this lock, and never releases it.
        self._busy = threading.Lock()

    def __str__(self) -> str:
        return str(self._folder)

    def make(self) -> None:
        """Create the directory and its parents, and make their names durable."""
        missing = [
            folder for folder in (self._folder, *self._folder.parents) if not folder.exists()
        ]
        self._folder.mkdir(parents=True, exist_ok=True)
        for folder in missing:
            sync_folder(folder.parent)

    def lock(self) -> None:
        """Lock the directory until :meth:`close` is called or the process exits.

        Raises:
            InUse: another process holds the lock.
            NoLock: the file system does not support locks.
            OSError: the directory is missing or not writable.
        """
        try:
            self.directory.pin()
            # Lock the directory, because a user may delete a lock file that looks stale.
            self._hold(self.directory.open(".", os.O_RDONLY))
            # Opening a file for writing shows at once whether the directory is usable.
            os.close(self.directory.open(LOCK, os.O_RDWR | os.O_CREAT))
        except OSError, StorageError:
            self.close()
            raise

    def _hold(self, descriptor: int) -> None:
        self._locks.append(descriptor)
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise InUse(
                f"{self._folder} is in use by another process: two nodes on one directory "
                "would overwrite each other's promises. Stop the other one first"
            ) from error
        except OSError as error:
            raise NoLock(
                f"{self._folder} cannot be locked ({error.strerror}), so two nodes on it could "
                f"overwrite each other's promises: {OTHER_DISK}"
            ) from error

    def close(self) -> None:
        """Close all files and unlock the directory."""
        for descriptor in self._open.values():
            os.close(descriptor)
        self._open.clear()
        while self._locks:
            os.close(self._locks.pop())
        self.directory.close()

    def names(self) -> list[str]:
        """Return the names of all directory entries except those that are not state."""
        others = {LOCK, PENDING_RULES, "lost+found"}
        return [
            name
            for name in self.directory.names()
            if name not in others and not name.startswith(START_RECORD_PREFIX)
        ]

    def read(self, name: str) -> bytes:
        """Return the content of a file."""
        return self.directory.read(name)

    def write(self, name: str, offset: int, data: bytes) -> None:
        """Write all of ``data`` at a byte offset, creating the file if necessary."""
        with self._busy:
            descriptor = self._descriptor(name)
            rest = memoryview(data)
            self._unsynced.written(name, offset, len(rest), descriptor)
            while rest:
                written = os.pwrite(descriptor, rest, offset)
                offset += written
                rest = rest[written:]

    def sync(self, name: str) -> None:
        """Make the file's content and length durable."""
        with self._busy:
            try:
                self._sync_once(name)
            except OSError:
                self._unsynced.sync_failed(name)
                raise
            self._unsynced.synced(name)

    def _sync_once(self, name: str) -> None:
        if self._sync_fails:
            self._sync_fails = False
            raise OSError(errno.EIO, os.strerror(errno.EIO))
        descriptor = self._descriptor(name)
        sync_content(descriptor)
        self.directory.check_path()
        # A sync also succeeds on a file that has lost its name, which no restart would read.
        status = self.directory.stat(name)
        if status is None or not os.path.samestat(status, os.fstat(descriptor)):
            raise OSError(
                f"another program replaced, moved or deleted {name} while the node was using it"
            )

    def rename(self, old: str, new: str) -> None:
        """Rename a file atomically, replacing any file with the new name."""
        with self._busy:
            self._unsynced.renamed(old, new)
            self.directory.rename(old, new)
            # Descriptors follow the file, not the name.
            if (gone := self._open.pop(new, None)) is not None:
                os.close(gone)
            if (moved := self._open.pop(old, None)) is not None:
                self._open[new] = moved

    def remove(self, name: str) -> None:
        """Remove a file. A simulated power loss restores it until the directory is synced."""
        with self._busy:
            content = self.read(name)
            self.directory.unlink(name)
            self._unsynced._removed(name, content)
            # The file's blocks are freed only when its last descriptor is closed.
            if (gone := self._open.pop(name, None)) is not None:
                os.close(gone)

    def sync_directory(self) -> None:
        """Make all file names durable."""
        with self._busy:
            _sync_and_close(self.directory.open(".", os.O_RDONLY))
            self.directory.refill_spares()
            self._unsynced.synced_directory()
            self.directory.check_path()

    def fail_sync(self) -> None:
        """Make the next file sync fail and lose its data, as a real disk can."""
        self._sync_fails = True

    def tear(self) -> None:
        """Make the next power loss tear a write, so that only its first byte survives."""
        self._tears = True

    def lose_power(self, on_loss: Callable[[Loss], object]) -> None:
        """Undo unsynced changes and block all further writes. The process must then exit.

        Args:
            on_loss: called with the size of the loss before anything is undone.
        """
        # Never released, so that the disk thread cannot overwrite the restored data.
        self._busy.acquire()
        on_loss(self._unsynced.loss())
        self._unsynced.undo(tear=self._tears)

    def _descriptor(self, name: str) -> int:
        descriptor = self._open.get(name)
        if descriptor is None:
            if len(self._open) >= MAX_OPEN_FILE_COUNT:
                os.close(self._open.popitem(last=False)[1])
            try:
                descriptor = self.directory.open(name, os.O_RDWR)
            except FileNotFoundError:
                descriptor = self.directory.open(name, os.O_RDWR | os.O_CREAT)
                self._unsynced.created(name)
            self._open[name] = descriptor
        self._open.move_to_end(name)
        return descriptor


def sync_folder(folder: Path) -> None:
    """Make the file names in a directory durable."""
    _sync_and_close(os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC))


def _sync_and_close(descriptor: int) -> None:
    try:
        sync_names(descriptor)
    finally:
        os.close(descriptor)
