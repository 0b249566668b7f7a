"""Writing: a directory is opened at each start, and only appended to."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from typing import TypeVar, TypeVarTuple

from paxos.protocol import NodeId, Record, node_name
from paxos.storage.errors import SEE_TO_IT, ForeignDirectory, StorageError, StorageFailed
from paxos.storage.files import Files
from paxos.storage.formatting import format_directory as format_directory  # noqa: PLC0414 - programs find it here, too
from paxos.storage.records import Entry, IncarnationRecord, SealedRecord, encode_line
from paxos.storage.recovery import Recovered, SoundDirectory, located, read_disk
from paxos.storage.segments import RESERVE_BYTES, make_segment, segment_name

_Arguments = TypeVarTuple("_Arguments")
_Result = TypeVar("_Result")


class Storage:
    """The open state of a node: records are appended, then made durable.

    The two are apart so that a driver can stop between them. One caller at a
    time. After any failure every call raises :class:`StorageFailed`: what is
    in the file is then unknown, and only a new start can find out.

    Attributes:
        segment_room_bytes: the least room in a further segment. To begin one
            takes three syncs, so who writes much asks for long ones.
    """

    segment_room_bytes = 0

    def __init__(self, files: Files, disk: SoundDirectory) -> None:
        self._files = files
        self._index = disk.index
        self._name = segment_name(disk.index)
        self._end = len(disk.segment.content)
        self._byte_count = disk.segment.byte_count
        self._record_count = disk.recovered.record_count
        # The mark of the next batch; a directory of version 1 has none.
        self._synced = self._record_count if disk.segment.marked else None
        self._failure: str | None = None

    def append(self, records: Sequence[Record]) -> list[int]:
        """Write a batch, in one write, behind all earlier ones.

        It survives a kill from now on, and a power loss after :meth:`sync`.
        Of what was not synced a power loss leaves any blocks, and the next
        start keeps the records before the first that is missing.

        Returns:
            The records' numbers.

        Raises:
            ValueError: a record could not be read back, because of a lone
                surrogate in its value, say. Nothing was written.
            StorageFailed: the write failed, or something did before. The
                process must end.
        """
        return self._once(self._append, records, self._encode(records))

    def _append(self, records: Sequence[Record], lines: list[bytes]) -> list[int]:
        data, count = b"".join(lines), len(lines)
        # A batch is never split: it goes where there is room for all of it.
        if self._end + len(data) + RESERVE_BYTES > self._byte_count:
            # The seal takes a number, so each of these may grow by a digit,
            # and its mark becomes that number.
            growth = 1 if self._synced is None else 1 + len(str(self._record_count))
            self._next_segment(len(data) + growth * count)
            data = b"".join(self._encode(records))
        first = self._record_count + 1
        self._write(data, count)
        return [*range(first, first + count)]

    def sync(self) -> None:
        """Return once all that was appended is durable. Only then may anyone be told of it.

        Raises:
            StorageFailed: the sync failed, or something did before. The
                process must end.
        """
        self._once(self._files.sync, self._name)
        self._move_mark()

    def _move_mark(self) -> None:
        if self._synced is not None:
            self._synced = self._record_count

    def _encode(self, entries: Sequence[Entry]) -> list[bytes]:
        first = self._record_count + 1
        return [
            encode_line(number, entry, self._synced) for number, entry in enumerate(entries, first)
        ]

    def _write(self, data: bytes, record_count: int) -> None:
        assert self._end + len(data) <= self._byte_count - 2, (
            "a record must not lengthen its segment"
        )
        if data:
            self._files.write(self._name, self._end, data)
        self._end += len(data)
        self._record_count += record_count

    def _next_segment(self, size: int) -> None:
        """Go on in a new segment with room for ``size`` bytes.

        First the new one is durable, then the seal that says so, and with it
        all that stands before the seal; only then is the new one written to.
        So a sealed segment without a next one was no crash, and what is lost
        in a power loss is never older than what survives.
        """
        name = segment_name(self._index + 1)
        byte_count = make_segment(self._files, name, b"", max(size, self.segment_room_bytes))
        self._write(self._encode([SealedRecord(name)])[0], 1)
        self._files.sync(self._name)
        self._move_mark()
        self._index, self._name = self._index + 1, name
        self._end, self._byte_count = 0, byte_count

    def _once(self, action: Callable[[*_Arguments], _Result], *arguments: *_Arguments) -> _Result:
        """Write or sync, unless that has ever failed."""
        if self._failure is not None:
            raise StorageFailed(f"{self._files}: {self._failure}; {SEE_TO_IT}.")
        # Also when it ends in another way than by an error of the disk, an
        # interrupt say: how much was done is unknown then.
        self._failure = "an earlier write or sync did not end well"
        try:
            result = action(*arguments)
        except (OSError, StorageError):
            with located(self._files):
                raise
        self._failure = None
        return result


def open_storage(
    files: Files,
    cluster: str,
    node_id: NodeId,
    members: Collection[NodeId],
    *,
    identity: str = "",
    marks: bool = False,
) -> tuple[Storage, Recovered]:
    """Begin the next incarnation of a node.

    Reads and verifies everything. Then, in one step, the last segment is
    written anew beside itself, without a torn record at its end, and with the
    new incarnation. So when this returns all that was read is durable, which
    it was not before: after a kill it may have been in the page cache only,
    and after a failed sync even there as if it were clean. Before it returns
    nothing may be answered.

    ``identity`` is that of the cluster, where it is known from elsewhere. With
    ``marks`` a directory that has none gets them from this start on; one that
    has them keeps them.

    Raises:
        NotFormatted: there is no state here.
        ForeignDirectory: it is that of another cluster, node or list of members.
        Unsupported: another version of the program wrote it.
        Damaged: it holds what no crash leaves.
        StorageFailed: it could not be read, written or synced.
    """
    with located(files):
        disk = read_disk(files)
        found, segment = disk.recovered, disk.segment
        _verify(found, cluster, node_id, tuple(sorted(members)))
        if identity not in {"", found.identity}:
            raise ForeignDirectory(
                f"this is the state of another cluster of the same name: its identity is "
                f"{found.identity}, and not {identity}. Give the node its own directory."
            )
        # Older ones were durable before this one got its first record, and
        # not earlier.
        if disk.previous is not None and not segment.entries:
            make_segment(files, disk.previous.name, disk.previous.content)
        begun = IncarnationRecord(found.incarnation + 1)
        marked = marks or segment.marked
        line = encode_line(found.record_count + 1, begun, found.record_count if marked else None)
        content = segment.content + line
        byte_count = make_segment(files, segment.name, content)
    now = replace(found, incarnation=begun.incarnation, record_count=found.record_count + 1)
    written = replace(
        segment,
        byte_count=byte_count,
        content=content,
        entries=(*segment.entries, begun),
        torn=b"",
        marked=marked,
    )
    return Storage(files, replace(disk, recovered=now, segment=written)), now


def _verify(found: Recovered, cluster: str, node_id: NodeId, members: tuple[NodeId, ...]) -> None:
    for what, theirs, ours in (
        ("cluster", found.cluster, cluster),
        ("node", node_name(found.node_id), node_name(node_id)),
        ("members", _list(found.members), _list(members)),
    ):
        if theirs != ours:
            raise ForeignDirectory(
                f"this is the state of {what} {theirs!r}, and the configuration says {ours!r}. "
                "Give the node its own directory, or the configuration that it was formatted for: "
                "with other members, two majorities need not share a node."
            )


def _list(members: Collection[NodeId]) -> str:
    return ", ".join(node_name(member) for member in members)
