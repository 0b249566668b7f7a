"""Health survey of all the state directories of a cluster.

The directories must be examined together. Only a comparison with the other directories shows
whether an empty directory is new or lost, and whether a valid one belongs to this cluster
and is up to date.
"""

import os
import shutil
import time
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, field, replace
from enum import StrEnum
from pathlib import Path
from typing import Any, Final, Self

from node.state.files import LOCK, RealFiles
from node.state.foreign import wrong_identity, wrong_owner
from node.state.multi.voting_disks import Claim, spares_among, unnamed_among, voters_among
from node.state.start_records import StartRecord, keep_record, missed_starts, read_records
from paxos import storage
from paxos.protocol import NodeId, majority, node_name
from paxos.protocols import ProtocolName, protocol_info
from paxos.storage.errors import StrayFile
from paxos.storage.format import FormatRecord
from paxos.storage.formatting import read_prepared
from paxos.storage.segments import SEGMENT_BYTES

READ_ATTEMPT_COUNT: Final = 5
READ_PAUSE_S: Final = 0.05


class Health(StrEnum):
    """The condition of a state directory. A node starts only from a ``SOUND`` (healthy) one."""

    SOUND = "sound"
    PREPARED = "prepared"
    LOST = "lost"
    DAMAGED = "damaged"
    FOREIGN = "foreign"
    UNSUPPORTED = "unsupported"
    UNREADABLE = "unreadable"
    UNWRITABLE = "unwritable"
    OUTDATED = "outdated"


@dataclass(frozen=True, slots=True)
class Finding:
    """The survey's result for one node's disk.

    Attributes:
        reason: why the node cannot start, or "" for a healthy disk. It is also logged
            in ``node_exited``, so its wording must not change.
        identity: the cluster identity on the disk, if it is readable.
        votes: whether the disk is healthy and may vote. A single-decree replacement disk never
            votes. A Multi-Paxos disk votes if two checkpoints name it as its node's voting disk:
            the disk's own checkpoint, and the newest checkpoint in the cluster.
    """

    node_id: NodeId
    health: Health
    reason: str = ""
    identity: str = ""
    votes: bool = False


@dataclass(frozen=True, slots=True)
class Survey:
    """One finding per member, and the most common cluster identity ("" if there is none).

    Attributes:
        permission_denied: the nodes whose disks this user may not read or write.
        spares: the Multi-Paxos nodes that were removed from the voters. A spare keeps its voting
            disk, so its finding still has ``votes``.
    """

    identity: str
    findings: tuple[Finding, ...]
    permission_denied: tuple[NodeId, ...] = field(default=(), kw_only=True, compare=False)
    spares: tuple[NodeId, ...] = field(default=(), kw_only=True)

    @classmethod
    def from_json(cls, printed: dict[str, Any]) -> Self:
        """Parse the output of ``python -m node survey``."""
        findings = (Finding(**f | {"health": Health(f["health"])}) for f in printed["findings"])
        denied = tuple(printed.get("permission_denied", ()))
        spares = tuple(printed.get("spares", ()))
        return cls(printed["identity"], tuple(findings), permission_denied=denied, spares=spares)

    def having(self, *healths: Health) -> list[NodeId]:
        """Return the nodes whose disks are in one of these conditions."""
        return [finding.node_id for finding in self.findings if finding.health in healths]

    @property
    def out(self) -> list[Finding]:
        """The findings of the nodes that must not start."""
        return [finding for finding in self.findings if finding.health is not Health.SOUND]

    @property
    def voters(self) -> list[NodeId]:
        """The nodes that can start and vote."""
        return [f.node_id for f in self.findings if f.votes and f.node_id not in self.spares]

    @property
    def quorum(self) -> int:
        """The size of a majority of the members that are not spares, whatever their disks."""
        return majority(len(self.findings) - len(self.spares))


def survey(
    root: Path,
    cluster: str,
    members: tuple[NodeId, ...],
    *,
    protocol: ProtocolName = ProtocolName.SINGLE,
    keeps_records: bool = False,
) -> Survey:
    """Read ``root/n1``, ``root/n2``, … one at a time, without changing their state.

    A disk that was formatted for another protocol is ``FOREIGN``.

    Args:
        keeps_records: whether to store in each outdated directory why it is outdated, so that it
            stays refused if its peers' disks are lost. A survey that decides on a start sets this.
    """
    protocol_info(protocol)  # Reject an unknown name.
    claims: dict[NodeId, Claim] = {}
    denied: list[NodeId] = []
    incarnations: dict[NodeId, int] = {}
    # Read these first, or a node that starts meanwhile could seem to have missed its own start.
    records = read_records(root, members)
    collected = claims, incarnations, denied
    findings = [
        _inspect(root / node_name(member), (cluster, member, members), protocol, *collected)
        for member in members
    ]
    counts = Counter(disk.identity for disk in findings if disk.identity)
    identity = max(counts, key=counts.__getitem__, default="")
    for index, finding in enumerate(findings):
        if finding.identity not in {"", identity}:
            reason = wrong_identity(finding.identity, identity)
            findings[index] = replace(finding, health=Health.FOREIGN, reason=reason, votes=False)
            claims.pop(finding.node_id, None)
            incarnations.pop(finding.node_id, None)
    if protocol == ProtocolName.MULTI:
        voters = voters_among(claims)
        findings = [replace(disk, votes=disk.node_id in voters) for disk in findings]
        without_vote = unnamed_among(claims)
    else:
        without_vote = [disk.node_id for disk in findings if not disk.votes]
    missed = missed_starts(records, incarnations)
    for node_id, incarnation in incarnations.items():
        # A disk without a vote has no promises to keep.
        record = None if node_id in without_vote else missed.get(node_id)
        if keeps_records:
            keep_record(root, node_id, record)
        if record:
            reason = _outdated_reason(record, incarnation)
            findings[members.index(node_id)] = Finding(node_id, Health.OUTDATED, reason, identity)
    spares = spares_among(members, claims)
    return Survey(identity, tuple(findings), permission_denied=tuple(denied), spares=spares)


def _outdated_reason(record: StartRecord, stored: int) -> str:
    return (
        f"its disk is an older copy, which may lack promises (it ends at incarnation {stored}, but "
        f"{node_name(record.peer)} has seen incarnation {record.incarnation})"
    )


def read_steadily(files: RealFiles) -> storage.Recovered:
    """Read a state directory, retrying on apparent damage that a running node may cause."""
    last_error = ""
    for _ in range(READ_ATTEMPT_COUNT - 1):
        try:
            return storage.read_storage(files)
        except storage.Damaged as error:
            # An error caused by a concurrent write changes between reads; real damage repeats.
            if str(error) == last_error:
                raise
            last_error = str(error)
        except storage.StorageFailed as error:
            # Retry only if a file is missing: a running Multi-Paxos node may have removed a
            # segment after the directory was listed.
            if not isinstance(error.__cause__, FileNotFoundError):
                raise
        time.sleep(READ_PAUSE_S)
    return storage.read_storage(files)


def _inspect(
    folder: Path,
    owner: tuple[str, NodeId, tuple[NodeId, ...]],
    protocol: ProtocolName,
    claims: dict[NodeId, Claim],
    incarnations: dict[NodeId, int],
    denied: list[NodeId],
) -> Finding:
    """Examine one disk.

    Add a healthy disk to ``incarnations``, and in Multi-Paxos to ``claims``. Add a disk with a
    permission error to ``denied``.
    """
    node_id = owner[1]
    try:
        disk = _read(RealFiles(folder))
    except storage.NotFormatted:
        return Finding(node_id, Health.LOST, "its disk is lost")
    except storage.StorageError as error:
        if isinstance(error.__cause__, PermissionError):
            denied.append(node_id)
        healths = {
            storage.Damaged: Health.DAMAGED,
            StrayFile: Health.DAMAGED,
            storage.Unsupported: Health.UNSUPPORTED,
        }
        health = healths.get(type(error), Health.UNREADABLE)
        problem = str(error).removeprefix(f"{folder}: ").partition(". ")[0]
        if isinstance(error, StrayFile):
            problem += "; if somebody put it there, moving it away is enough"
        return Finding(node_id, health, f"its disk is {health} ({problem})")
    if reason := wrong_owner(
        (disk.cluster, node_name(disk.node_id), [*map(node_name, disk.members)], disk.protocol),
        (owner[0], node_name(node_id), [*map(node_name, owner[2])], protocol),
    ):
        return Finding(node_id, Health.FOREIGN, reason)
    if isinstance(disk, FormatRecord):
        return Finding(node_id, Health.PREPARED, "its format was not finished", disk.identity)
    if not _may_write(folder):
        denied.append(node_id)
        return Finding(node_id, Health.UNWRITABLE, "its disk is not writable", disk.identity)
    if _is_full(folder):
        return Finding(node_id, Health.UNWRITABLE, "its disk is full", disk.identity)
    if protocol == ProtocolName.MULTI:
        claims[node_id] = Claim.of(disk)
    incarnations[node_id] = disk.incarnation
    return Finding(node_id, Health.SOUND, "", disk.identity, disk.votes)


def _may_write(folder: Path) -> bool:
    return all(os.access(path, os.W_OK) for path in (folder, folder / LOCK) if path.exists())


def _is_full(folder: Path) -> bool:
    """Return whether a start would lack the space to rewrite the last segment."""
    total, _, free = shutil.disk_usage(folder)
    needed = SEGMENT_BYTES
    # A running Multi-Paxos node may remove the segment at any moment.
    with suppress(FileNotFoundError):
        needed += max(folder.glob("segment-*"), default=folder).stat().st_size
    # Some file systems report a total size of 0.
    return total > 0 and free < needed


def _read(files: RealFiles) -> storage.Recovered | FormatRecord:
    try:
        return read_steadily(files)
    except storage.NotCommitted:
        return read_prepared(files)
