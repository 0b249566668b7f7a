"""The file system interface through which storage accesses a node's state directory.

The same storage code runs on a real disk (``node/state/files.py``), on an in-memory disk
that can lose unsynced data (:mod:`paxos.storage.virtual`), and on the faulty disks of
``paxos.variants``.
"""

from typing import Protocol


class Files(Protocol):
    """One flat directory, with five operations and a listing.

    The listing is needed to detect a lost middle segment. A reader that opened
    ``segment-000003``, ``-000004`` and so on until one was missing would silently skip
    all later segments. Storage never truncates or extends a segment, so the interface has
    no such operations. Only Multi-Paxos removes segments, so only a Multi-Paxos disk also needs a
    ``remove(name)`` method.

    A method that fails raises ``OSError`` and may have done part of its work. Only one
    caller may use it at a time. ``str(files)`` names the directory in error messages.
    """

    def names(self) -> list[str]:
        """Return the names of all files in the directory, in any order.

        The implementation's own files, such as a lock, are omitted.

        Raises:
            OSError: also when the directory does not exist.
        """
        ...

    def read(self, name: str) -> bytes:
        """Return the content of a file, including bytes that are not synced yet.

        Raises:
            OSError: also when there is no such file.
        """
        ...

    def write(self, name: str, offset: int, data: bytes) -> None:
        """Write all of ``data`` at a byte offset, creating the file if it is missing.

        This never shortens a file. After a short write it must continue or raise.
        """
        ...

    def sync(self, name: str) -> None:
        """Return once the content and length of the file are durable (``fdatasync`` will do).

        Does not make the *name* of a new file durable: :meth:`sync_directory` does.
        """
        ...

    def rename(self, old: str, new: str) -> None:
        """Rename a file atomically, replacing any file that has the new name."""
        ...

    def sync_directory(self) -> None:
        """Return once all names are durable, those of new files and renames included."""
        ...
