"""Access to a state directory that does not depend on what its path names later.

A volume that is mounted late gives the path to another directory, which may hold the node's real
state. A process that went on using the path would overwrite that state without holding its lock.
"""

import os
import stat
from pathlib import Path
from typing import BinaryIO, Final, Literal

from paxos.storage.directory import check_same_directory
from paxos.storage.spare_descriptors import SpareDescriptors

_SPARE_COUNT: Final = 16
"""Eight for the files that stay open, and the rest for brief uses and for other threads."""


class Directory:
    """A directory that is reached by its path until :meth:`pin`, and then by a descriptor.

    The methods take names that are relative to the directory.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self._descriptor: int | None = None
        self._spares = SpareDescriptors(0)

    def pin(self, parent: Directory | None = None) -> None:
        """Keep to the directory that the path names now, or to the one of its name in ``parent``."""
        if self._descriptor is None:
            flags = os.O_RDONLY | os.O_DIRECTORY
            self._descriptor = (
                parent.open(self.path.name, flags) if parent else os.open(self.path, flags)
            )

    def keep_spares(self) -> None:
        """Keep spare descriptors, so that a pinned directory works if the process has no other."""
        self._spares.close()
        self._spares = SpareDescriptors(_SPARE_COUNT)
        self.refill_spares()

    def refill_spares(self) -> None:
        """Replace the spare descriptors that were used, as far as possible."""
        if self._descriptor is not None:
            self._spares.refill(self._descriptor)

    def close(self) -> None:
        """Undo :meth:`pin`, and free the spare descriptors."""
        self._spares.close()
        if self._descriptor is not None:
            os.close(self._descriptor)
            self._descriptor = None

    def check_path(self) -> None:
        """Raise ``OSError`` if the path no longer names the pinned directory."""
        if self._descriptor is not None:
            check_same_directory(self._descriptor, self.path)

    def open(self, name: str, flags: int, mode: int = 0o644) -> int:
        """Return a new descriptor."""
        here = self._descriptor
        return self._spares.run(lambda: os.open(self._name(name), flags, mode, dir_fd=here))

    def file(self, name: str, mode: Literal["rb", "r+b", "wb"]) -> BinaryIO:
        """Open a file object."""
        return open(name, mode, opener=self.open)

    def read(self, name: str) -> bytes:
        """Return a file's content."""
        with self.file(name, "rb") as file:
            return file.read()

    def write(self, name: str, content: bytes) -> None:
        """Replace a file's content, without a sync."""
        with self.file(name, "wb") as file:
            file.write(content)

    def names(self) -> list[str]:
        """Return the names of all entries."""
        here = self.path if self._descriptor is None else self._descriptor
        return self._spares.run(lambda: os.listdir(here))  # noqa: PTH208 - a descriptor

    def stat(self, name: str) -> os.stat_result | None:
        """Return an entry's status, or ``None`` if it is missing."""
        try:
            return os.stat(self._name(name), dir_fd=self._descriptor)
        except FileNotFoundError:
            return None

    def is_dir(self, name: str) -> bool:
        """Return whether an entry exists and is a directory."""
        status = self.stat(name)
        return status is not None and stat.S_ISDIR(status.st_mode)

    def rename(self, old: str, new: str) -> None:
        """Rename an entry, without a sync."""
        here = self._descriptor
        os.rename(self._name(old), self._name(new), src_dir_fd=here, dst_dir_fd=here)

    def unlink(self, name: str) -> None:
        """Delete a file."""
        os.unlink(self._name(name), dir_fd=self._descriptor)

    def mkdir(self, name: str) -> None:
        """Create a subdirectory."""
        os.mkdir(self._name(name), dir_fd=self._descriptor)

    def rmdir(self, name: str) -> None:
        """Delete an empty subdirectory."""
        os.rmdir(self._name(name), dir_fd=self._descriptor)

    def _name(self, name: str) -> str | Path:
        return self.path / name if self._descriptor is None else name
