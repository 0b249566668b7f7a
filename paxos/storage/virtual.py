"""An in-memory directory that models a page cache, power loss and I/O errors.

It is used by tests and by the simulator. The model:

- A write changes the page cache. A sync makes that file's content durable, but
  not its name and no other file.
- Creating, renaming or removing a file changes the cached directory. Only
  ``sync_directory`` makes that change durable.
- A kill leaves the page cache intact. A power loss keeps only a prefix of the
  unsynced changes, chosen separately for each file and for the directory. So a
  new file's name can survive without its content.
- A write that fails or is interrupted has written a prefix of its bytes.
- After a failed sync the bytes are still readable but count as clean: the next
  sync succeeds, and a power loss still discards them.

It does not model blocks of one file reaching the disk out of order.
"""

import errno
import os
from collections.abc import Callable, Mapping
from enum import StrEnum


class Verb(StrEnum):
    """An operation that changes the directory or makes it durable, and that can fail.

    ``RENAME`` also covers the removal of a file.
    """

    WRITE = "write"
    SYNC = "sync"
    RENAME = "rename"
    SYNC_DIRECTORY = "sync_directory"


class Killed(Exception):
    """The process was killed at the point set by :meth:`VirtualFiles.kill_at`.

    It is not an ``OSError``, because a killed process cannot handle errors.
    """


class _File:
    """A file's cached content, with its synced and unsynced writes."""

    def __init__(self, content: bytes = b"") -> None:
        self.cached = bytearray(content)
        # Reads use ``cached``. Only a power loss rebuilds the content from these two lists.
        self.synced = [(0, bytes(content))]
        self.unsynced: list[tuple[int, bytes]] = []

    def write(self, offset: int, data: bytes) -> None:
        _overwrite(self.cached, offset, data)
        self.unsynced.append((offset, data))

    def sync(self) -> None:
        self.synced += self.unsynced
        self.unsynced.clear()

    def lose_power(self, keep: Callable[[int], int]) -> None:
        kept = keep(sum(len(data) for _, data in self.unsynced)) if self.unsynced else 0
        for offset, data in self.unsynced:
            self.synced.append((offset, data[:kept]))
            kept -= min(kept, len(data))
        self.unsynced.clear()
        self.cached.clear()
        for offset, data in self.synced:
            _overwrite(self.cached, offset, data)
        self.synced = [(0, bytes(self.cached))]


def _overwrite(content: bytearray, offset: int, data: bytes) -> None:
    if data:
        if offset > len(content):
            content.extend(bytes(offset - len(content)))
        content[offset : offset + len(data)] = data


class VirtualFiles:
    """An in-memory :class:`paxos.storage.Files`. The initial ``contents`` are durable."""

    def __init__(self, contents: Mapping[str, bytes] | None = None, name: str = "disk") -> None:
        self.name = name
        self.verb_count = 0
        """The number of operations started so far, for :meth:`kill_at`."""
        self._names = {file: _File(data) for file, data in (contents or {}).items()}
        self._durable_names = dict(self._names)
        # Each entry is (old name, new name, file). A creation or a removal lacks one name.
        self._unsynced_names: list[tuple[str | None, str | None, _File]] = []
        self._failing: dict[Verb, tuple[int, int]] = {}
        self._killed_at: tuple[int, int] | None = None

    def __str__(self) -> str:
        return self.name

    # The :class:`paxos.storage.Files` interface.

    def names(self) -> list[str]:
        """Return the file names, sorted."""
        return sorted(self._names)

    def read(self, name: str) -> bytes:
        """Return a file's content from the page cache."""
        return bytes(self._file(name).cached)

    def write(self, name: str, offset: int, data: bytes) -> None:
        """Change the page cache."""
        count, error = self._begin(Verb.WRITE, len(data))
        if name not in self._names:
            self._link(None, name, _File())
        self._names[name].write(offset, data[:count] if error else data)
        if error:
            raise error

    def sync(self, name: str) -> None:
        """Make a file's content durable."""
        _, error = self._begin(Verb.SYNC)
        file = self._file(name)
        if error:
            if isinstance(error, OSError):
                file.unsynced.clear()
            raise error
        file.sync()

    def rename(self, old: str, new: str) -> None:
        """Change the directory in the page cache."""
        self._relink(old, new)

    def remove(self, name: str) -> None:
        """Remove a file from the directory in the page cache."""
        self._relink(name, None)

    def _relink(self, old: str, new: str | None) -> None:
        _, error = self._begin(Verb.RENAME)
        file = self._file(old)
        if error:
            raise error
        self._link(old, new, file)

    def sync_directory(self) -> None:
        """Make the directory durable."""
        _, error = self._begin(Verb.SYNC_DIRECTORY)
        if isinstance(error, OSError):
            self._unsynced_names.clear()
        if error:
            raise error
        self._keep_names(len(self._unsynced_names))

    # Fault injection, for tests and the simulator.

    def fail(self, verb: Verb, part: int = 0, after: int = 0) -> None:
        """Make a later call of this operation raise ``OSError``.

        Args:
            part: the number of bytes that a write completes before it fails.
            after: the number of such calls that succeed first.
        """
        self._failing[verb] = after, part

    def kill_at(self, verb: int, part: int = 0) -> None:
        """Raise :class:`Killed` in the operation that brings ``verb_count`` up to ``verb``.

        A write still creates its file and writes its first ``part`` bytes.
        """
        self._killed_at = verb, part

    def kill(self) -> None:
        """Simulate a kill of the process. The page cache is unchanged."""
        self._failing.clear()
        self._killed_at = None

    def power_loss(self, keep: Callable[[int], int] = lambda _: 0) -> None:
        """Simulate a power loss: kill the process and discard unsynced changes.

        Args:
            keep: given a count of unsynced bytes or directory changes, returns how
                many reached the disk anyway. It is called in a fixed order, once for
                the directory and once for each file, if they have unsynced changes.
        """
        self.kill()
        files = [*self._durable_names.values(), *(file for _, _, file in self._unsynced_names)]
        if self._unsynced_names:
            self._keep_names(keep(len(self._unsynced_names)))
        for file in dict.fromkeys(files):
            file.lose_power(keep)
        self._names = dict(self._durable_names)

    def lose(self, left: Mapping[str, bytes]) -> None:
        """Replace the disk with one that holds only the files in ``left``."""
        self.kill()
        self._unsynced_names.clear()
        self._names = {file: _File(data) for file, data in left.items()}
        self._durable_names = dict(self._names)

    def _begin(self, verb: Verb, byte_count: int = 0) -> tuple[int, Exception | None]:
        """Return how many bytes this call writes, and the error that it raises, if any."""
        self.verb_count += 1
        if self._killed_at is not None and self.verb_count >= self._killed_at[0]:
            return min(self._killed_at[1], byte_count), Killed(f"killed at {verb}")
        if self._failing and verb in self._failing:
            after, part = self._failing.pop(verb)
            if after == 0:
                return min(part, byte_count), OSError(errno.EIO, os.strerror(errno.EIO))
            self._failing[verb] = after - 1, part
        return byte_count, None

    def _file(self, name: str) -> _File:
        if name not in self._names:
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), name)
        return self._names[name]

    def _link(self, old: str | None, new: str | None, file: _File) -> None:
        _move(self._names, old, new, file)
        self._unsynced_names.append((old, new, file))

    def _keep_names(self, count: int) -> None:
        for old, new, file in self._unsynced_names[:count]:
            _move(self._durable_names, old, new, file)
        self._unsynced_names.clear()


def _move(names: dict[str, _File], old: str | None, new: str | None, file: _File) -> None:
    if old is not None:
        names.pop(old, None)
    if new is not None:
        names[new] = file
