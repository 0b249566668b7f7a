"""Reporting of a node that starts on an older copy of its own disk.

Such a disk is valid, so the node cannot notice that it has forgotten promises. But a disk counts
the node's starts. That count, the incarnation, is part of each event's ID, so the node would repeat
an incarnation that its log already has.

:mod:`orchestrator.backends.disk_guard` refuses such a start. This module handles the remaining
ones: the user has asked for the start, or has started the node outside the lab, for example.
"""

import contextlib
import mmap
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final, NamedTuple

from node.state.formatting import owned
from orchestrator.backends.base import Cluster
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.utils.errors import LabError
from paxos.events import Event, LogFormatError, decode
from paxos.storage import StorageError, open_storage, read_storage

_STARTED: Final = b'"event":"node_started"'
_OWNER_KEYS: Final = ("cluster", "members", "identity", "protocol")
_MAX_SKIPPED_START_COUNT: Final = 10_000


class OlderDisk(NamedTuple):
    """The fields of an ``older_disk`` event."""

    of: str
    incarnation_read: int
    incarnation_logged: int

    @classmethod
    def between(cls, last: Event, started: Event) -> OlderDisk:
        """Describe a start that repeats an incarnation. ``last`` is the event before it."""
        return cls(started["node"], started["incarnation"] - 1, last["incarnation"])


# --- before a start within a run -------------------------------------------------------


def find_older_disk(cluster: Cluster, node: str, logged: int) -> OlderDisk | None:
    """Compare the disk of a node that is down with its last ``logged`` incarnation."""
    try:
        disk = cluster.read_disk(node)
    except LabError:
        # The node itself reports a disk that is lost or damaged.
        return None
    if disk["incarnation"] < logged and _is_own_disk(cluster, node, disk):
        return OlderDisk(node, disk["incarnation"], logged)
    return None


def _is_own_disk(cluster: Cluster, node: str, disk: Mapping[str, Any]) -> bool:
    """Return whether a disk belongs to this node and to the same cluster as a peer's disk."""
    if disk["node"] != node:
        return False
    for peer in cluster.membership.present:
        with contextlib.suppress(LabError):
            other = cluster.read_disk(peer)
            if peer != node and all(disk.get(key) == other.get(key) for key in _OWNER_KEYS):
                return True
    return False


def skip_incarnations(cluster: Cluster, older: OlderDisk) -> None:
    """Add the missing starts to a disk, so that the node's next events have unused IDs.

    The promises and votes on the disk stay as they are.

    Raises:
        LabError: the disk cannot be written.
    """
    cluster.damage_disk(older.of, partial(_add_starts, older.incarnation_logged))


def _add_starts(incarnation: int, folder: Path) -> str:
    try:
        with owned(folder) as files:
            disk = read_storage(files)
            for _ in range(min(incarnation - disk.incarnation, _MAX_SKIPPED_START_COUNT)):
                open_storage(
                    files, disk.cluster, disk.node_id, disk.members, protocol=disk.protocol
                )
    except StorageError as error:
        raise LabError(f"the disk of {folder.name} cannot be written: {error}") from error
    return f"its last incarnation is {incarnation}"


# --- at the start of a run -------------------------------------------------------------


def older_disks_at_start(cluster: Cluster, received: Sequence[Event]) -> list[OlderDisk]:
    """Return the nodes whose current process started on an older disk, before the run began.

    Args:
        received: the events from before the run that the follower delivered. Those of a
            container are the end of its log. A local node's log file is read instead.
    """
    nodes = cluster.membership.present
    if isinstance(cluster, LocalCluster):
        folder = cluster.disks[0]
        logs = [
            [*_last_starts(folder / f"{node}.log.old"), *_last_starts(folder / f"{node}.log")]
            for node in nodes
        ]
    else:
        logs = [[event for event in received if event["node"] == node] for node in nodes]
    # The old disk of a replaced node does no harm, because it has no vote.
    return [disk for disk in older_disks_in(logs) if disk.of not in cluster.membership.non_voting]


def older_disks_in(logs: Sequence[Sequence[Event]]) -> list[OlderDisk]:
    """Find older disks, given some of the latest events of each node, in the order of its log.

    If all disks are restored or deleted together, every node repeats an incarnation, and Paxos is
    still safe. So a disk counts only if a node that ran at the same time has kept its own disk.
    """
    repeats = [(log, _repeating_start(log)) for log in logs]
    kept = [log for log, index in repeats if log and not index]
    return [
        OlderDisk.between(log[index - 1], log[index])
        for log, index in repeats
        if index and any(_ran_meanwhile(peer, log[:index], log[index]) for peer in kept)
    ]


def _repeating_start(log: Sequence[Event]) -> int:
    """Return the index of a node's latest start if it repeats an incarnation, and otherwise 0."""
    starts = (index for index, event in enumerate(log) if event["event"] == "node_started")
    index = max(starts, default=0)
    return index if index and log[index]["incarnation"] <= log[index - 1]["incarnation"] else 0


def _ran_meanwhile(peer: Sequence[Event], before: Sequence[Event], started: Event) -> bool:
    """Return whether a peer ran between a node's last two starts, and its log reaches back there.

    All nodes run on one machine, so their timestamps can be compared.
    """
    last = before[-1]
    starts = [event for event in before if event["event"] == "node_started"]
    since_ns = (starts[-1] if starts else before[0])["at_ns"]
    return peer[0]["at_ns"] <= last["at_ns"] and any(
        since_ns <= event["at_ns"] < started["at_ns"] and event["event"] != "node_started"
        for event in peer
    )


def _last_starts(path: Path) -> list[Event]:
    """Return the last two starts in a log file, each with the last event of its process."""
    events: list[Event] = []
    # An empty file raises ValueError.
    with (
        contextlib.suppress(OSError, ValueError, LogFormatError),
        path.open("rb") as file,
        mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as text,
    ):
        end = text.rfind(b"\n")
        for _ in range(2):
            if end < 0 or (offset := text.rfind(_STARTED, 0, end)) < 0:
                break
            begin = text.rfind(b"\n", 0, offset) + 1
            started = decode(text[begin : text.find(b"\n", offset)])
            last = decode(text[text.rfind(b"\n", 0, end) + 1 : end])
            events[:0] = [started] if last == started else [started, last]
            end = begin - 1
    return events
