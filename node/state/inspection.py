"""The disks of a cluster, seen together: which are sound, and why the others stay out.

Only together do they tell: an empty directory is a new one or a lost one, and a
sound one this cluster's or another's, by what the others hold.
"""

import os
import shutil
import time
from collections import Counter
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path
from typing import Any, Final, Self

from node.state.files import LOCK, RealFiles
from paxos import storage
from paxos.protocol import NodeId, majority, node_name
from paxos.storage.errors import StrayFile
from paxos.storage.formatting import read_prepared
from paxos.storage.records import FormatRecord
from paxos.storage.segments import SEGMENT_BYTES

READ_ATTEMPT_COUNT: Final = 5
READ_PAUSE_S: Final = 0.05


class Health(StrEnum):
    """How a state directory is. A node starts from a sound one only."""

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
    """What was found in the place of one node's disk.

    Attributes:
        reason: completes "n3 stays out: ..."; empty for a sound disk.
        identity: of the cluster that it belongs to, where that can be read.
        votes: whether it is sound, and no replacement of a lost one.
    """

    node_id: NodeId
    health: Health
    reason: str = ""
    identity: str = ""
    votes: bool = False


@dataclass(frozen=True, slots=True)
class Survey:
    """A finding for each member, and the identity that most of them have; empty if none has any."""

    identity: str
    findings: tuple[Finding, ...]

    @classmethod
    def from_json(cls, printed: dict[str, Any]) -> Self:
        """Read what ``python -m node survey`` prints."""
        found = (Finding(**one | {"health": Health(one["health"])}) for one in printed["findings"])
        return cls(printed["identity"], tuple(found))

    def having(self, *healths: Health) -> list[NodeId]:
        """The nodes whose disks are so."""
        return [found.node_id for found in self.findings if found.health in healths]

    @property
    def out(self) -> list[Finding]:
        """Those of nodes that must not start."""
        return [found for found in self.findings if found.health is not Health.SOUND]

    @property
    def voters(self) -> list[NodeId]:
        """The nodes that can start, and vote."""
        return [found.node_id for found in self.findings if found.votes]

    @property
    def quorum(self) -> int:
        """A majority of all members, however many of them still vote."""
        return majority(len(self.findings))


def survey(root: Path, cluster: str, members: tuple[NodeId, ...]) -> Survey:
    """Read ``root/n1``, ``root/n2``, … one at a time, and change nothing."""
    findings = [_look(root / node_name(member), cluster, member, members) for member in members]
    counts = Counter(found.identity for found in findings if found.identity)
    identity = max(counts, key=counts.__getitem__, default="")
    for place, found in enumerate(findings):
        if found.identity not in {"", identity}:
            reason = (
                "its disk is of another cluster of the same name "
                f"(identity {found.identity}, not {identity})"
            )
            findings[place] = replace(found, health=Health.FOREIGN, reason=reason, votes=False)
    return Survey(identity, tuple(findings))


def read_steadily(files: RealFiles) -> storage.Recovered:
    """Read, again if need be: a node that runs may be writing."""
    complaint = ""
    for _ in range(READ_ATTEMPT_COUNT - 1):
        try:
            return storage.read_storage(files)
        except storage.Damaged as error:
            # What a writer causes moves on with it.
            if str(error) == complaint:
                raise
            complaint = str(error)
        time.sleep(READ_PAUSE_S)
    return storage.read_storage(files)


def _look(folder: Path, cluster: str, node_id: NodeId, members: tuple[NodeId, ...]) -> Finding:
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
    if (found.cluster, found.node_id, found.members) != (cluster, node_id, members):
        theirs = ", ".join(map(node_name, found.members))
        reason = (
            f"its disk is the state of {node_name(found.node_id)} of the cluster "
            f"{found.cluster!r} with the members {theirs}"
        )
        return Finding(node_id, Health.FOREIGN, reason)
    if isinstance(found, FormatRecord):
        return Finding(node_id, Health.PREPARED, "its format was not finished", found.identity)
    if hindrance := _hindrance(folder):
        return Finding(node_id, Health.UNWRITABLE, f"its disk is {hindrance}", found.identity)
    return Finding(node_id, Health.SOUND, "", found.identity, found.votes)


def _hindrance(folder: Path) -> str:
    """Why a start could not write the last segment anew; empty if it could."""
    if any(path.exists() and not os.access(path, os.W_OK) for path in (folder, folder / LOCK)):
        return "not writable"
    total, _, free = shutil.disk_usage(folder)
    needed = max(folder.glob("segment-*")).stat().st_size + SEGMENT_BYTES
    # Some file systems tell no size at all.
    return "full" if total and free < needed else ""


def _read(files: RealFiles) -> storage.Recovered | FormatRecord:
    try:
        return read_steadily(files)
    except storage.NotCommitted:
        return read_prepared(files)
