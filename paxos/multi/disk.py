"""A directory that keeps a replica's records, in the format of :mod:`paxos.storage`."""

import os
import secrets
import time
from os import PathLike
from pathlib import Path
from typing import Final, Self

from paxos.multi.arguments import format_record_of
from paxos.multi.copy_detection.start_file import StartFile
from paxos.multi.files import LockedFiles
from paxos.multi.outputs import UnencodedWrite, Write
from paxos.multi.records import decode_record, encode_record, on_disk, origin_of, reword
from paxos.multi.rejoin import JOIN_PREFIX, replacement_name
from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint, recover
from paxos.protocol import AcceptorRecord, RoundRecord
from paxos.protocols import ProtocolName
from paxos.storage import (
    Damaged,
    ForeignDirectory,
    NotEmpty,
    NotFormatted,
    Recovered,
    Storage,
    StorageError,
    StorageFailed,
    open_storage,
    read_storage,
)
from paxos.storage.checkpoints import CheckpointRecord, encode_checkpoint
from paxos.storage.format import FormatRecord
from paxos.storage.formatting import first_line
from paxos.storage.recovery import located
from paxos.storage.segment_names import TEMPORARY, segment_indexes, segment_name
from paxos.storage.segments import make_segment
from paxos.storage.version_tags import version_tag

_DIRECTORY_ID_DIGIT_COUNT: Final = 14
"""A disk's name has room for 15."""
_SEGMENT_FREE_BYTES: Final = 256 << 10
"""Starting a segment takes three syncs, so a busy node needs large ones."""
_HOW_TO_CHANGE_MEMBERS: Final = (
    "To change the members, keep the first list of addresses, and call Node.add or Node.remove. "
    "Start an added node with Node.from_ticket."
)


def check_create_or_rejoin(*, create: bool, rejoin: bool) -> None:
    """Reject both options together, because an empty directory does not show which one applies."""
    if create and rejoin:
        raise ValueError(
            "create and rejoin exclude each other: pass create=True for the first start of a new "
            "cluster, rejoin=True to replace a lost disk, and neither for any other start"
        )


class Disk:
    """Crash-safe storage for one :class:`Replica`. To restart the replica, close and reopen this.

    A directory that this class creates has mode 700, and its files have mode 600.

    Args:
        cluster: the cluster's name, as for :class:`Replica`. Give each new cluster a fresh one.
        create: whether this is the node's first start in a new cluster, which formats a missing or
            empty directory. A node that takes a lost disk for a new one has forgotten its promises.
            So this fails once the directory has voted, and cannot stay in a start script.
        rejoin: whether a missing or empty directory replaces a lost disk. The replica then has no
            vote until a majority has admitted it. Set it only if the disk is known to be lost: one
            that was merely not mounted loses its vote. It changes nothing for an existing directory.

    Attributes:
        records: the records that the directory held when it was opened, for the replica.

    Raises:
        paxos.storage.StorageError: the directory is missing, in use, damaged or another node's, or
            ``create`` is set although it has voted.
    """

    records: tuple[bytes, ...]

    def __init__(
        self,
        path: str | PathLike[str],
        node: int,
        node_count: int,
        *,
        cluster: str,
        create: bool = False,
        rejoin: bool = False,
    ) -> None:
        check_create_or_rejoin(create=create, rejoin=rejoin)
        self._open(path, format_record_of(node, node_count, cluster), create=create, rejoin=rejoin)

    def _open(
        self, path: str | PathLike[str], owner: FormatRecord, *, create: bool, rejoin: bool
    ) -> None:
        self._owner = owner
        folder = Path(path).absolute()
        files = LockedFiles(folder)
        self._files = files
        self._is_open = True
        try:
            if self._lock(folder, create=create or rejoin):
                self._format(is_replacement=rejoin)
            elif create:
                self._check_first_start(read_storage(files))
            self._storage, recovered = self._open_storage()
        except BaseException as error:
            self.close()
            if isinstance(error, StorageError):
                reword(error)
            raise
        owner = on_disk(owner, recovered.disk, recovered.directory_id)
        self._owner = owner
        self._storage.segment_room_bytes = _SEGMENT_FREE_BYTES
        self._record_count = recovered.record_count
        self.start_file = StartFile(files, recovered)
        # `open_storage` has already recorded this start, and the replica will count it too.
        state = recover(recovered.checkpoint, recovered.instances, recovered.chosen)
        start_count = recovered.incarnation - 1
        self.records = (encode_record(recovered.record_count, state, owner, start_count),)

    def sync(self, write: Write) -> None:
        """Store a write, and return once it is durable.

        Raises:
            ValueError: the disk is closed, or the write does not follow its records.
            paxos.storage.StorageFailed: the write failed, or the path now names another directory.
                Discard the replica and close the disk.
        """
        if not self._is_open:
            raise ValueError(f"{self._files}: this Disk is closed; open a new one")
        if isinstance(write, UnencodedWrite):
            records = write.records
        else:
            numbered = enumerate(write.records, self._record_count + 1)
            records = tuple(self._decode(data, number) for number, data in numbered)
        if write.room_bytes:
            self._check_free_space(write.room_bytes + _SEGMENT_FREE_BYTES)
        try:
            if records and isinstance(records[0], Checkpoint):
                self._storage.checkpoint(records[0])
            if rest := [rec for rec in records if isinstance(rec, AcceptorRecord | RoundRecord)]:
                self._storage.append(rest)
                self._storage.sync()
        except StorageError as error:
            reword(error)
            raise
        self._record_count += len(records)
        # The storage also counts the records that seal its segments.
        self.start_file.durable_record = self._storage.record_count
        # This comes last, so that no reply relies on records that a restart would not find.
        with located(self._files):
            self._files.check_path()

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
                names = set(self._files.names()) - {TEMPORARY}
                if segment_indexes(names):
                    return False
                if names:
                    raise NotFormatted(
                        f"it holds {min(names)}, but no records. Check the path, and that its volume "
                        "is mounted. A new disk needs a directory of its own"
                    )
            if not create:
                raise NotFormatted(
                    "it is missing or empty. Check the path, and that its volume is mounted. If this "
                    "node's disk is lost for good, start it once with rejoin=True. If the other "
                    "nodes are no majority, restore the data to a new cluster instead, as "
                    "docs/how-to/operate-a-service.md describes. Only for the first start of a new "
                    "cluster, pass create=True"
                )
            return True

    def _check_first_start(self, stored: Recovered) -> None:
        """Allow ``create`` on an existing directory only to repeat an interrupted first start."""
        if self._is_own(stored) and _has_run(stored, first_slot=0):
            raise self._not_new_error("create=True")

    def _is_own(self, stored: Recovered) -> bool:
        """Return whether the directory is this node's. Otherwise ``open_storage`` says whose it is."""
        owner = self._owner
        found = stored.protocol, stored.cluster, stored.node_id, stored.members
        return found == (owner.protocol, owner.cluster, owner.node_id, owner.members)

    def _not_new_error(self, options: str) -> NotEmpty:
        return NotEmpty(
            f"{self._files}: this node has already run in its cluster, and its data is unchanged. "
            f"Start it without {options}. A start script must never create a cluster, because it "
            "would do so again whenever the volumes are lost or not mounted"
        )

    def _check_free_space(self, size_bytes: int) -> None:
        """Write, sync and remove a file. The reported free space would miss a quota."""
        with located(self._files):
            try:
                # Random bytes need their full size even on a file system that compresses.
                self._files.write(TEMPORARY, 0, os.urandom(size_bytes))
                self._files.sync(TEMPORARY)
            except OSError as error:
                raise StorageFailed(
                    f"it cannot store the {size_bytes:,} bytes that the cluster's state needs "
                    f"({error}), so the node has not asked for its vote. Make room, and start the "
                    "node again"
                ) from error
            finally:
                if TEMPORARY in self._files.names():
                    self._files.remove(TEMPORARY)

    def _open_storage(self) -> tuple[Storage, Recovered]:
        owner = self._owner
        try:
            return open_storage(
                self._files,
                owner.cluster,
                owner.node_id,
                owner.members,
                identity=owner.identity,
                protocol=ProtocolName.MULTI,
            )
        except ForeignDirectory as error:
            stored = read_storage(self._files)
            is_same_node = (stored.cluster, stored.node_id) == (owner.cluster, owner.node_id)
            if is_same_node and stored.members != owner.members:
                error.args = (f"{error} {_HOW_TO_CHANGE_MEMBERS}",)
            raise

    def _new_disk_name(self, directory_id: str, *, is_replacement: bool) -> str:
        return replacement_name(time.time_ns(), directory_id) if is_replacement else ORIGINAL_DISK

    def _format(self, *, is_replacement: bool) -> None:
        """Write the first record atomically, so that no crash can give a replacement a vote."""
        directory_id = secrets.token_hex(_DIRECTORY_ID_DIGIT_COUNT // 2)
        disk = self._new_disk_name(directory_id, is_replacement=is_replacement)
        name, line = self._first_segment(on_disk(self._owner, disk, directory_id))
        with located(self._files):
            make_segment(self._files, name, line)

    def _first_segment(self, owner: FormatRecord) -> tuple[str, bytes]:
        return segment_name(1), first_line(owner)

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
        return record.checkpoint if isinstance(record, CheckpointRecord) else record


def _has_run(stored: Recovered, first_slot: int) -> bool:
    """Return whether a directory has voted or applied a slot, or replaces an earlier disk."""
    state = recover(stored.checkpoint, stored.instances, stored.chosen)
    return stored.disk != ORIGINAL_DISK or state != Checkpoint(first_slot, state.store)


class RestoredDisk(Disk):
    """The disk of a founder whose first state comes from a backup.

    It is formatted as if a checkpoint had already replaced segment 1. So it has the state from its
    first record on, and a crash leaves either that state or an empty directory.
    """

    def __init__(self, path: str | PathLike[str], owner: FormatRecord, state: Checkpoint) -> None:
        self._state = state
        self._open(path, owner, create=True, rejoin=False)

    def _first_segment(self, owner: FormatRecord) -> tuple[str, bytes]:
        name = segment_name(2)
        record = CheckpointRecord(2, name, owner, 0, self._state, version_tag(self._state))
        return name, encode_checkpoint(record)

    def _check_first_start(self, stored: Recovered) -> None:
        if origin_of(stored.checkpoint or Checkpoint()) != origin_of(self._state):
            raise ForeignDirectory(
                f"{self._files}: it already holds a node that was not created from this backup. To "
                "run that node, leave out backup= and create=True. To restore the backup, give "
                "each founder a new, empty directory and a fresh cluster name"
            )
        if self._is_own(stored) and _has_run(stored, self._state.slot):
            raise self._not_new_error("backup= and create=True")


class AddedDisk(Disk):
    """The disk of a node that was added later. An empty directory is always formatted without a vote.

    Args:
        rejoin: whether that disk may replace the node's voting disk. Otherwise it may only take up
            an open invitation.
    """

    def __init__(self, path: str | PathLike[str], owner: FormatRecord, *, rejoin: bool) -> None:
        self._may_replace = rejoin
        self._open(path, owner, create=False, rejoin=True)

    def _new_disk_name(self, directory_id: str, *, is_replacement: bool) -> str:
        if self._may_replace:
            return super()._new_disk_name(directory_id, is_replacement=is_replacement)
        return JOIN_PREFIX + directory_id
