"""A new disk for a node that lost or damaged its own: it learns, and never votes again.

The old disk held promises, accepted pairs and the rounds that were used, and
nobody can say which. Whatever is left of it is kept, in a folder within the
state directory: on a volume there is no other place.

1. The new record 1 is written as :data:`RECOVERING`. No node starts beside that
   file, so a disk that is half moved never passes for an older sound one.
2. All else is moved aside.
3. That file becomes the first segment.

A crash anywhere leaves a directory that is refused, and the same call goes on.
"""

from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Final

from node.state.files import RealFiles, sync_folder
from node.state.formatting import names_of, owned
from node.state.inspection import Health, Survey, survey
from paxos.protocol import NodeId, node_name
from paxos.storage import StorageError
from paxos.storage.damage import starts_of
from paxos.storage.formatting import first_line
from paxos.storage.records import FormatRecord
from paxos.storage.segments import RECOVERING, make_segment, segment_name

ASIDE: Final = "aside"
"""Begins the name of a folder with an old disk: ``aside-1``."""

INCARNATION_LIMIT: Final = 2**31
"""Half of what the wire can carry, so that a node can go on counting."""


class NotReplaced(StorageError):
    """A disk that needs no replacement, or must not get one. Nothing was changed."""


@dataclass(frozen=True, slots=True)
class Replacement:
    """What was done.

    Attributes:
        incarnation: that of the node's next start.
        aside: the folder within its directory that holds the old disk; empty if nothing was left.
    """

    incarnation: int
    aside: str
    voters: tuple[NodeId, ...]


def replace_disk(
    root: Path, cluster: str, members: tuple[NodeId, ...], node_id: NodeId, above: int
) -> Replacement:
    """Give a node that is down a disk without a vote.

    Args:
        root: holds a directory for each node; the others may be in use.
        above: the highest incarnation of the node that any log or peer knows.

    Raises:
        NotReplaced: its disk is sound, or fewer voters than a quorum would remain.
        StorageError: the node runs, or its directory can't be written.
    """
    folder = root / node_name(node_id)
    need_replacement(survey(root, cluster, members), node_id)
    with owned(folder) as files:
        # Only what is seen under the lock counts; the first look made no directory in vain.
        found = survey(root, cluster, members)
        need_replacement(found, node_id)
        starts = max(above, starts_of(files))
        record = FormatRecord(cluster, node_id, members, found.identity, votes=False, starts=starts)
        make_segment(files, RECOVERING, first_line(record))
        aside = _move_aside(folder, files)
        files.rename(RECOVERING, segment_name(1))
        files.sync_directory()
    return Replacement(starts + 1, aside, tuple(found.voters))


def need_replacement(found: Survey, node_id: NodeId) -> None:
    """See that a disk may be replaced.

    Raises:
        NotReplaced: it may not.
    """
    name = node_name(node_id)
    refusals = {
        Health.SOUND: "is healthy, so there is nothing to recover: start the node",
        Health.UNWRITABLE: "has lost nothing: free some space on it, or make it writable",
        Health.PREPARED: "was never used: start the cluster to finish formatting it",
        Health.UNSUPPORTED: "was written by another version of Paxos Lab: run that version",
    }
    for health, refusal in refusals.items():
        if node_id in found.having(health):
            raise NotReplaced(f"the disk of {name} {refusal}")
    if len(found.voters) < found.quorum:
        raise NotReplaced(
            f"cannot recover {name}: {names_of(found.voters)} would be left to vote, but a "
            f"majority needs {found.quorum}. Restore a lost disk in its latest state, or "
            "delete all disks and format the cluster again"
        )


def _move_aside(folder: Path, files: RealFiles) -> str:
    filling = folder / f"{ASIDE}.new"
    for name in files.names():
        # Folders are no part of a state: older disks, or a file system's own.
        if name != RECOVERING and (name.startswith("segment") or not (folder / name).is_dir()):
            if not filling.is_dir():
                filling.mkdir()
                files.sync_directory()
            (folder / name).rename(_free(filling / name))
    if not filling.is_dir():
        return ""
    sync_folder(filling)
    kept = filling.rename(_numbered(folder / ASIDE))
    files.sync_directory()
    return kept.name


def _free(path: Path) -> Path:
    """A rename must replace nothing: somebody may have put files back between two tries."""
    return _numbered(path) if path.exists() else path


def _numbered(path: Path) -> Path:
    names = (path.with_name(f"{path.name}-{number}") for number in count(1))
    return next(name for name in names if not name.exists())
