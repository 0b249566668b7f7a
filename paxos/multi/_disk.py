"""A directory that keeps a replica's records, in the format of :mod:`paxos.storage`."""

from os import PathLike
from pathlib import Path
from typing import Final, Self

from paxos._multi.records import recover
from paxos.multi._arguments import owner_of
from paxos.multi._files import LockedFiles
from paxos.multi._records import decode_record, encode_record, reword
from paxos.multi._replica import Write
from paxos.protocol import AcceptorRecord, RoundRecord
from paxos.storage import Damaged, NotFormatted, StorageError, format_directory, open_storage
from paxos.storage._checkpoints import CheckpointRecord
from paxos.storage.recovery import located
from paxos.storage.segments import TEMPORARY

_SEGMENT_ROOM_BYTES: Final = 256 << 10
"""Starting a segment takes three syncs, so a busy node needs large ones."""


class Disk:
    """Crash-safe storage for one :class:`Replica`. To restart the replica, close and reopen this.

    Args:
        cluster: the cluster's name, as for :class:`Replica`. Give each new cluster a fresh one.
        create: whether to format the directory if it is missing or empty. Set it only for a new
            cluster: a node that takes a lost disk for a new one has forgotten its promises.

    Attributes:
        records: the records that the directory held when it was opened, for the replica.

    Raises:
        paxos.storage.StorageError: the directory is missing, in use, damaged or another node's.
    """

    def __init__(
        self,
        path: str | PathLike[str],
        node: int,
        node_count: int,
        *,
        cluster: str = "paxos",
        create: bool = False,
    ) -> None:
        owner = self._owner = owner_of(node, node_count, cluster)
        folder = Path(path).absolute()
        files = self._files = LockedFiles(folder)
        self._is_open = True
        try:
            if self._lock(folder, create=create):
                format_directory(files, cluster, node, owner.members, protocol="multi")
            self._storage, found = open_storage(
                files, cluster, node, owner.members, identity=owner.identity, protocol="multi"
            )
        except BaseException as error:
            self.close()
            if isinstance(error, StorageError):
                reword(error)
            raise
        self._storage.segment_room_bytes = _SEGMENT_ROOM_BYTES
        self._record_count = found.record_count
        # `open_storage` has already recorded this start, and the replica will count it too.
        state, start_count = recover(found.checkpoint, found.instances), found.incarnation - 1
        self.records: tuple[bytes, ...] = (
            encode_record(found.record_count, state, owner, start_count),
        )

    def sync(self, write: Write) -> None:
        """Store a write, and return once it is durable.

        Raises:
            ValueError: the disk is closed, or the write does not follow its records.
            paxos.storage.StorageFailed: the write failed. Discard the replica and close the disk.
        """
        if not self._is_open:
            raise ValueError(f"{self._files}: this Disk is closed; open a new one")
        numbered = enumerate(write.records, self._record_count + 1)
        records = [self._decode(data, number) for number, data in numbered]
        if records and isinstance(records[0], CheckpointRecord):
            self._storage.checkpoint(records[0].checkpoint)
        if rest := [one for one in records if isinstance(one, AcceptorRecord | RoundRecord)]:
            self._storage.append(rest)
            self._storage.sync()
        self._record_count += len(records)

    def close(self) -> None:
        """Unlock the directory. The end of a ``with`` block or of the process does that too."""
        self._is_open = False
        self._files.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _lock(self, folder: Path, *, create: bool) -> bool:
        """Lock the directory, and return whether it must be formatted."""
        with located(self._files):
            if create:
                self._files.create()
            if folder.exists():
                self._files.lock()
                if set(self._files.names()) - {TEMPORARY}:
                    return False
            if not create:
                raise NotFormatted(
                    "it is missing or empty. For a new cluster, pass create=True. If this node has "
                    "run before, it has lost its promises, so leave it down"
                )
            return True

    def _decode(self, data: bytes, number: int) -> object:
        try:
            record = decode_record(data, number)
        except Damaged:
            record = None
        if record is None or (
            isinstance(record, CheckpointRecord)
            and (record.number, record.format) != (number, self._owner)
        ):
            raise ValueError(
                f"{self._files}: this write does not follow the stored records; start one Replica "
                "from this Disk's records, and sync each of its writes once"
            )
        return record
