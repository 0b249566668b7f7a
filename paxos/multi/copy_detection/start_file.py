"""The files in which a :class:`Node` stores its starts, its memories of peers, and refusals."""

from typing import Final

from paxos.storage import Recovered
from paxos.storage.checkpoints import RemovingFiles
from paxos.storage.recovery import located
from paxos.storage.segments import make_segment

_NAME: Final = "starts"
_REFUSALS_NAME: Final = "refusals"


class StartFile:
    """The files ``starts`` and ``refusals`` in an open directory, with the facts of this start.

    Attributes:
        durable_record: the number of the directory's last durable record. The disk updates it.
    """

    def __init__(self, files: RemovingFiles, recovered: Recovered) -> None:
        self._files = files
        self.folder = str(files)
        self.disk = recovered.disk
        self.directory_id = recovered.directory_id
        self.incarnation = recovered.incarnation
        self.first_record = self.durable_record = recovered.record_count

    def read(self) -> bytes:
        """Return the content, or no bytes if the file is missing or cannot be read."""
        try:
            return self._files.read(_NAME)
        except OSError:
            return b""

    def write(self, content: bytes) -> None:
        """Replace the content atomically and durably, or raise ``StorageError``."""
        with located(self._files):
            make_segment(self._files, _NAME, content)

    def read_refusals(self) -> bytes | None:
        """Return the refusals, or ``None`` if there is no such file, or raise ``StorageError``."""
        with located(self._files):
            exists = _REFUSALS_NAME in self._files.names()
            return self._files.read(_REFUSALS_NAME) if exists else None

    def write_refusals(self, content: bytes | None) -> None:
        """Replace the refusals durably, or raise ``StorageError``. ``None`` removes the file."""
        with located(self._files):
            if content is not None:
                make_segment(self._files, _REFUSALS_NAME, content)
            elif _REFUSALS_NAME in self._files.names():
                self._files.remove(_REFUSALS_NAME)
                self._files.sync_directory()
