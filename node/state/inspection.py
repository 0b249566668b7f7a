"""Health survey of all the state directories of a cluster.

The directories must be examined together. Only a comparison with the other directories shows
whether an empty directory is new or lost, and whether a valid one belongs to this cluster.
"""

import os
import shutil
import time
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path
from typing import Any, Final, Self

from node.state._foreign import wrong_identity, wrong_owner
from node.state._multi.voting_disks import Claim, voters_among
from node.state.files import LOCK, RealFiles
from paxos import storage
from paxos._protocols import protocol_info
from paxos.protocol import NodeId, majority, node_name
from paxos.storage.errors import StrayFile
from paxos.storage.formatting import read_prepared
from paxos.storage.records import FormatRecord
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
    """One finding per member, and the most common cluster identity ("" if there is none)."""

    identity: str
    findings: tuple[Finding, ...]

    @classmethod
    def from_json(cls, printed: dict[str, Any]) -> Self:
        """Parse the output of ``python -m node survey``."""
        found = (Finding(**one | {"health": Health(one["health"])}) for one in printed["findings"])
        return cls(printed["identity"], tuple(found))

    def having(self, *healths: Health) -> list[NodeId]:
        """Return the nodes whose disks are in one of these conditions."""
        return [found.node_id for found in self.findings if found.health in healths]

    @property
    def out(self) -> list[Finding]:
        """The findings of the nodes that must not start."""
        return [found for found in self.findings if found.health is not Health.SOUND]

    @property
    def voters(self) -> list[NodeId]:
        """The nodes that can start and vote."""
        return [found.node_id for found in self.findings if found.votes]

    @property
    def quorum(self) -> int:
        """The size of a majority of all members, including non-voting ones."""
        return majority(len(self.findings))


def survey(
    root: Path, cluster: str, members: tuple[NodeId, ...], *, protocol: str = "single"
) -> Survey:
    """Read ``root/n1``, ``root/n2``, … one at a time, without changing them.

    A disk that was formatted for another protocol is ``FOREIGN``.
    """
    protocol_info(protocol)  # Reject an unknown name.
    claims: dict[NodeId, Claim] = {}
    findings = [
        _inspect(root / node_name(member), (cluster, member, members), protocol, claims)
        for member in members
    ]
    counts = Counter(found.identity for found in findings if found.identity)
    identity = max(counts, key=counts.__getitem__, default="")
    for place, found in enumerate(findings):
        if found.identity not in {"", identity}:
            reason = wrong_identity(found.identity, identity)
            findings[place] = replace(found, health=Health.FOREIGN, reason=reason, votes=False)
            claims.pop(found.node_id, None)
    if protocol == "multi":
        voters = voters_among(claims)
        findings = [replace(found, votes=found.node_id in voters) for found in findings]
    return Survey(identity, tuple(findings))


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
    whose: tuple[str, NodeId, tuple[NodeId, ...]],
    protocol: str,
    claims: dict[NodeId, Claim],
) -> Finding:
    """Examine one disk. If it is a healthy Multi-Paxos disk, also add it to ``claims``."""
    node_id = whose[1]
    try:
        found = _read(RealFiles(folder))
    except storage.NotFormatted:
        return Finding(node_id, Health.LOST, "its disk is lost")
    except storage.StorageError as error:
        healths = {
            storage.Damaged: Health.DAMAGED,
            StrayFile: Health.DAMAGED,
            storage.Unsupported: Health.UNSUPPORTED,
        }
        health = healths.get(type(error), Health.UNREADABLE)
        what = str(error).removeprefix(f"{folder}: ").partition(". ")[0]
        if isinstance(error, StrayFile):
            what += "; if somebody put it there, moving it away is enough"
        return Finding(node_id, health, f"its disk is {health} ({what})")
    if reason := wrong_owner(
        (found.cluster, node_name(found.node_id), [*map(node_name, found.members)], found.protocol),
        (whose[0], node_name(node_id), [*map(node_name, whose[2])], protocol),
    ):
        return Finding(node_id, Health.FOREIGN, reason)
    if isinstance(found, FormatRecord):
        return Finding(node_id, Health.PREPARED, "its format was not finished", found.identity)
    if problem := _write_problem(folder):
        return Finding(node_id, Health.UNWRITABLE, f"its disk is {problem}", found.identity)
    if protocol == "multi":
        claims[node_id] = Claim.of(found)
    return Finding(node_id, Health.SOUND, "", found.identity, found.votes)


def _write_problem(folder: Path) -> str:
    """Return why a start could not rewrite the last segment, or "" if it could."""
    if any(path.exists() and not os.access(path, os.W_OK) for path in (folder, folder / LOCK)):
        return "not writable"
    total, _, free = shutil.disk_usage(folder)
    needed = SEGMENT_BYTES
    # A running Multi-Paxos node may remove the segment at any moment.
    with suppress(FileNotFoundError):
        needed += max(folder.glob("segment-*"), default=folder).stat().st_size
    # Some file systems report a total size of 0.
    return "full" if total and free < needed else ""


def _read(files: RealFiles) -> storage.Recovered | FormatRecord:
    try:
        return read_steadily(files)
    except storage.NotCommitted:
        return read_prepared(files)
