"""Recovery: reading a state directory by replaying all its records."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from paxos import protocol
from paxos.multi_protocol.records import NO_MARK, Checkpoint, ChosenMark, MarkedRecord, merged
from paxos.protocols import ProtocolName
from paxos.storage import errors
from paxos.storage.checkpoints import has_checkpoint, read_checkpoint
from paxos.storage.files import Files
from paxos.storage.format import FormatRecord, derived_identity
from paxos.storage.records import Entry, IncarnationRecord, SealedRecord
from paxos.storage.segment_names import PREPARED, consecutive_names, segment_indexes, segment_name
from paxos.storage.segments import Segment, is_blank, read_segment

_EMPTY_STATE = protocol.Stored()
_SINGLE_DECREE = re.compile(rb'[^\n]{0,50}\{"kind":"format","version":[12],')
_NOT_FORMATTED = (
    "A new cluster is formatted once, all of its nodes together. If this node had a state, it is "
    "lost: leave the node down, for an acceptor that forgets a promise can let two values be chosen"
)


@dataclass(frozen=True, slots=True)
class Torn:
    """Records that a crash tore before they were synced. No reply relied on them.

    The fields are those of the ``tail_cut`` event: the file name, the number of the first
    torn record, and the number of bytes from that record on.
    """

    segment: str
    number: int
    byte_count: int

    def line(self) -> dict[str, object]:
        """Return the ``tail_cut`` event, without its header."""
        place = {"segment": self.segment, "number": self.number}
        return {"event": "tail_cut", **place, "bytes": self.byte_count}


@dataclass(frozen=True, slots=True)
class Recovered:
    """The contents of a state directory.

    Attributes:
        cluster: the ID of the cluster that it was formatted for.
        node_id: the node that it belongs to.
        members: all nodes with an acceptor, sorted.
        incarnation: how often the node was started. ``open_storage`` includes the current
            start, which is already durable. ``read_storage`` gives the last start, or 0.
        instances: the state of every instance that has a record, in order. On a Multi-Paxos
            disk these are slots, and only the records after ``checkpoint`` count.
        record_count: the number of the last record.
        torn: the torn record that was found, if any. ``open_storage`` removes it from the disk.
        identity: distinguishes clusters that have the same name.
        votes: whether the node may promise, accept and start ballots. On a Multi-Paxos replacement
            disk this field stays false, and the key-value store says whether the disk may vote.
        protocol: ``"single"`` or ``"multi"``.
        disk: the name of a Multi-Paxos disk.
        epoch: the epoch in which a Multi-Paxos disk was formatted.
        checkpoint: the last checkpoint of a Multi-Paxos disk, if it has one.
        directory_id: the random name of a directory that ``paxos.multi.Disk`` formatted, if any.
        chosen: how far the records after ``checkpoint`` mark a Multi-Paxos log as chosen.
    """

    cluster: str
    node_id: protocol.NodeId
    members: tuple[protocol.NodeId, ...]
    incarnation: int
    instances: dict[int, protocol.Stored]
    record_count: int
    torn: Torn | None
    # Left out of ``==``, so that a caller can compare two results without knowing the identity.
    identity: str = field(default="", compare=False)
    votes: bool = True
    protocol: ProtocolName = ProtocolName.SINGLE
    disk: str = ""
    epoch: int = 0
    checkpoint: Checkpoint | None = None
    directory_id: str = ""
    chosen: ChosenMark = NO_MARK


@dataclass(frozen=True, slots=True)
class VerifiedDirectory:
    """A verified directory: its state, and the segment to append to.

    ``previous`` is the sealed segment before that one, if there is one. ``leftovers`` are the
    segments before the last checkpoint, which still exist because a crash interrupted their
    removal.
    """

    recovered: Recovered
    previous: Segment | None
    segment: Segment
    index: int
    format: FormatRecord | None = None
    leftovers: tuple[str, ...] = ()


def read_storage(files: Files) -> Recovered:
    """Read the directory of a stopped node without changing it.

    If the node is writing, the read may fail or miss the latest records; try again.

    Raises:
        NotFormatted, Unsupported, Damaged, StorageFailed: as ``open_storage``.
    """
    with located(files):
        return read_disk(files).recovered


@contextmanager
def located(files: Files) -> Iterator[None]:
    """Prefix errors with the directory's name, and convert ``OSError`` to ``StorageFailed``."""
    try:
        yield
    except errors.StorageError as error:
        error.args = (f"{files}: {error}",)
        raise
    except OSError as error:
        raise errors.StorageFailed(
            f"{files}: {error}. Nothing is tried again; {errors.CHECK_THE_DISK}."
        ) from error


def read_disk(files: Files) -> VerifiedDirectory:
    """Read and verify every segment from the last checkpoint on, and replay its records.

    Raises:
        StorageError, OSError: the directory is unusable or could not be read.
    """
    indexes = segment_indexes(names := _names(files))
    start, loaded = _find_checkpoint(files, indexes)
    first = start or 1
    segments = consecutive_names(indexes, first)
    if not segments and PREPARED in names:
        raise errors.NotCommitted(
            "it is prepared, and the format of its cluster was not finished. Format all nodes "
            "together once more (format-all): that finishes it."
        )
    if not segments:
        problem = f"{min(names)} is there, but no segment" if names else "the directory is empty"
        raise errors.NotFormatted(f"{problem}. {_NOT_FORMATTED}.")
    replay = Replay()
    previous: Segment | None = None
    active: Segment | None = None
    index = 0
    for position, name in enumerate(segments, first):
        data = loaded.pop(position) if position in loaded else files.read(name)
        if active is None:
            marked = previous is not None and previous.marked
            offset = 0
            if position == start:
                base, offset = read_checkpoint(name, data)
                replay = Replay(base.format, base.incarnation, {}, base.number, base.checkpoint)
                marked = True
            number = replay.record_count + 1
            segment = read_segment(name, data, number, marked=marked, offset=offset)
            next_name = segment_name(position + 1)
            for entry in segment.entries:
                replay.take(entry, name, next_name)
            if segment.sealed:
                previous = segment
            else:
                active = segment
                index = position
        # A crash during a switch of segments can leave a new segment after an unsealed one. The new
        # segment must be blank, because it gets no records until the old segment is sealed.
        elif position > index + 1 or not is_blank(data):
            raise errors.Damaged(
                f"{name} follows {active.name}, whose last record, number {replay.record_count}, "
                f"is no seal. {errors.STAY_DOWN}."
            )
    if active is None:
        next_name = segment_name(first + len(segments))
        raise errors.Damaged(
            f"{next_name} is missing: {segments[-1]} is sealed. {errors.STAY_DOWN}."
        )
    torn = None
    if active.torn:
        torn = Torn(active.name, replay.record_count + 1, len(active.torn))
    leftovers = tuple(segment_name(old) for old in indexes if old < first)
    return VerifiedDirectory(replay.result(torn), previous, active, index, replay.first, leftovers)


def _find_checkpoint(files: Files, indexes: list[int]) -> tuple[int | None, dict[int, bytes]]:
    """Return the index of the last segment that begins with a checkpoint, and the files read.

    This search misses a checkpoint that is damaged beyond recognition, but the damage is still
    reported. The segment before a checkpoint is either missing or unsealed, and :func:`read_disk`
    raises ``Damaged`` in both cases.
    """
    loaded: dict[int, bytes] = {}
    if indexes[:1] == [1]:
        loaded[1] = files.read(segment_name(1))
        if _SINGLE_DECREE.match(loaded[1]):
            return None, loaded
    for index in reversed(indexes):
        if index > 1:
            loaded[index] = files.read(segment_name(index))
            if has_checkpoint(loaded[index]):
                return index, loaded
    return None, loaded


def _names(files: Files) -> list[str]:
    try:
        return files.names()
    except FileNotFoundError as error:
        raise errors.NotFormatted(f"there is no such directory. {_NOT_FORMATTED}.") from error


@dataclass(slots=True)
class Replay:
    """The state that results from applying records one by one, in order.

    Replay does not check the protocol's rules. If an acceptor broke its promise, the
    restart preserves that state, and the checker reports the violation.
    """

    first: FormatRecord | None = None
    incarnation: int = 0
    instances: dict[int, protocol.Stored] = field(default_factory=dict)
    record_count: int = 0
    checkpoint: Checkpoint | None = None
    _chosen_marks: list[ChosenMark] = field(default_factory=list, init=False)

    def take(self, entry: Entry, segment: str, next_segment: str) -> None:
        """Apply the next record.

        Raises:
            Damaged: the record is not allowed at this position.
        """
        self.record_count += 1
        fault = None
        match entry:
            case _ if isinstance(entry, FormatRecord) != (self.record_count == 1):
                fault = "a directory begins with its format record, and has one only"
            case FormatRecord():
                self.first = entry
                self.incarnation = entry.starts
            case IncarnationRecord():
                if entry.incarnation != self.incarnation + 1:
                    fault = f"incarnation {entry.incarnation} follows {self.incarnation}"
                self.incarnation = entry.incarnation
            case SealedRecord():
                if entry.next != next_segment:
                    fault = f"it names {entry.next!r} as the next segment, not {next_segment}"
            case protocol.AcceptorRecord() | protocol.RoundRecord() | protocol.LearnedRecord():
                stored = self.instances.get(entry.instance, _EMPTY_STATE)
                self.instances[entry.instance] = stored.with_record(_sharing(entry, stored))
                if isinstance(entry, MarkedRecord):
                    self._chosen_marks.append(entry.chosen)
        if fault:
            raise errors.Damaged(
                f"{segment}, record {self.record_count}: {fault}. {errors.STAY_DOWN}."
            )

    def result(self, torn: Torn | None) -> Recovered:
        """Return the state so far.

        Raises:
            Damaged: there was no record at all.
        """
        if self.first is None:
            # Formatting creates the segment and record 1 atomically.
            raise errors.Damaged(f"{segment_name(1)} lacks record 1. {errors.STAY_DOWN}.")
        return Recovered(
            self.first.cluster,
            self.first.node_id,
            self.first.members,
            self.incarnation,
            dict(sorted(self.instances.items())),
            self.record_count,
            torn,
            self.first.identity or derived_identity(self.first.cluster, self.first.members),
            self.first.votes,
            self.first.protocol,
            self.first.disk,
            self.first.epoch,
            self.checkpoint,
            self.first.directory_id,
            merged(self._chosen_marks),
        )


def _sharing(record: protocol.Record, stored: protocol.Stored) -> protocol.Record:
    """Return the record, reusing the string in ``stored`` if the values are equal. Saves memory."""
    match record, stored.accepted, stored.learned:
        case protocol.LearnedRecord() as new, protocol.Proposal(value=held), _ if new.value == held:
            return protocol.LearnedRecord(new.instance, new.ballot, held, new.acceptors)
        case protocol.AcceptorRecord(
            number, promised, protocol.Proposal(ballot, value)
        ), _, protocol.LearnedRecord(value=held) if value == held:
            return protocol.AcceptorRecord(number, promised, protocol.Proposal(ballot, held))
    return record
