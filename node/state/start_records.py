"""Records of a node's starts in its peers' state directories, which reveal an outdated disk.

An older copy of a disk is valid, so its node cannot notice that it has forgotten promises. But a
disk counts its node's starts. After each start, the lab writes every running node's incarnation
into the directories of the other running nodes. A disk is *outdated* if a peer has recorded a later
incarnation than the disk has. The records are part of any copy of a directory, so disks that are
restored together agree with each other.

The records are not synced. A record that is lost or cut short only lowers what is known.

A record counts only while its peer's disk is healthy, because that disk may have been restored too.
So once a disk is found to be outdated, a synced copy of the record is *kept* in its own directory.
That copy also counts after the peer's disk is lost.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from node.state.file_names import START_RECORD_PREFIX
from node.state.text_files import replace_text
from paxos.protocol import NodeId, node_name
from paxos.storage import StorageFailed

_CONTENT: Final = re.compile(rb"([0-9]{1,10}) ([0-9]{1,10})(?: ([0-9]{1,10}))?\n")
_CONTENT_LIMIT_BYTES: Final = 48


class StartRecord(NamedTuple):
    """The fact that ``node`` ran as ``incarnation`` while ``peer`` ran as ``peer_incarnation``.

    Attributes:
        is_kept: whether this is the copy in the directory of ``node``.
    """

    node: NodeId
    incarnation: int
    peer: NodeId
    peer_incarnation: int
    is_kept: bool


def record_files(peer: str, incarnations: Mapping[str, int]) -> dict[str, bytes]:
    """Return the files for one peer's directory, given the incarnations of the running nodes."""
    return {
        f"{START_RECORD_PREFIX}{node}": b"%d %d\n" % (incarnation, incarnations[peer])
        for node, incarnation in incarnations.items()
        if node != peer
    }


def read_records(root: Path, members: Collection[NodeId]) -> list[StartRecord]:
    """Return the readable records in the members' directories below ``root``."""
    records = []
    for node in members:
        for holder, path in _paths(root, members, node):
            with suppress(OSError), path.open("rb") as file:
                if match := _CONTENT.fullmatch(file.read(_CONTENT_LIMIT_BYTES)):
                    peer = int(match[3] or holder)
                    is_kept = holder == node
                    records.append(StartRecord(node, int(match[1]), peer, int(match[2]), is_kept))
    return records


def recorded_incarnation(root: Path, members: Collection[NodeId], node: NodeId) -> int:
    """Return a node's highest incarnation in any record, or 0."""
    records = read_records(root, members)
    return max((record.incarnation for record in records if record.node == node), default=0)


def missed_starts(
    records: Collection[StartRecord], incarnations: Mapping[NodeId, int]
) -> dict[NodeId, StartRecord]:
    """Return, for each outdated disk, the record of the latest start that the disk lacks.

    Args:
        incarnations: the last incarnation on each healthy disk.
    """
    return {
        record.node: record
        for record in sorted(records)
        if record.node in incarnations
        and incarnations[record.node] < record.incarnation
        and _counts(record, incarnations)
    }


def _counts(record: StartRecord, incarnations: Mapping[NodeId, int]) -> bool:
    if record.peer not in incarnations:
        return record.is_kept
    # Otherwise the peer's disk was restored too, into a directory that still had the record.
    return incarnations[record.peer] >= record.peer_incarnation


def keep_record(root: Path, node: NodeId, record: StartRecord | None) -> None:
    """Keep the record that shows a node's disk to be outdated, or remove it if there is none."""
    path = _path(root, node, node)
    # The disk is refused now in any case, and the next survey tries again.
    with suppress(OSError, StorageFailed):
        if record is None:
            path.unlink(missing_ok=True)
        elif not record.is_kept:
            replace_text(path, f"{record.incarnation} {record.peer_incarnation} {record.peer}\n")


def delete_records(root: Path, members: Collection[NodeId], node: NodeId) -> None:
    """Delete the records of one node's starts.

    Raises:
        StorageFailed: a record cannot be deleted.
    """
    for _, path in _paths(root, members, node):
        try:
            path.unlink(missing_ok=True)
        except OSError as error:
            raise StorageFailed(f"{path} cannot be deleted: {error.strerror}") from error


def _paths(root: Path, members: Collection[NodeId], node: NodeId) -> Iterator[tuple[NodeId, Path]]:
    for peer in members:
        yield peer, _path(root, peer, node)


def _path(root: Path, holder: NodeId, node: NodeId) -> Path:
    return root / node_name(holder) / f"{START_RECORD_PREFIX}{node_name(node)}"
