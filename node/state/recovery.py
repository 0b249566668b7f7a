"""Replacement of a lost or damaged disk.

A single-decree node then learns values but never votes again. A Multi-Paxos node votes again
once the cluster has admitted the new disk; see :mod:`node.state._replacement`.

The old disk held promises, accepted proposals and used rounds, which cannot be
reconstructed. Its files are kept in a subdirectory of the state directory, because a
Docker volume offers no other place.

1. Write the new first record to the file :data:`RECOVERING`. No node starts while that
   file exists, so a half-moved disk is never mistaken for an older healthy one.
2. Move everything else aside.
3. Rename that file to the first segment.

After a crash between these steps the node refuses to start. Repeating the call finishes the job.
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
"""Name prefix of a directory that holds an old disk, such as ``aside-1``."""

INCARNATION_LIMIT: Final = 2**31
"""The maximum of ``--above``: half the range of a uint32, which leaves room for more restarts."""


class NotReplaced(StorageError):
    """The disk does not need replacing, or must not be replaced. Nothing was changed."""


@dataclass(frozen=True, slots=True)
class Replacement:
    """The result of replacing a disk.

    Attributes:
        incarnation: the incarnation of the node's next start.
        aside: the subdirectory that holds the old disk, or "" if nothing was left of it.
        voters: the nodes whose healthy disks were formatted to vote.
    """

    incarnation: int
    aside: str
    voters: tuple[NodeId, ...]


def replace_disk(
    root: Path, cluster: str, members: tuple[NodeId, ...], node_id: NodeId, above: int
) -> Replacement:
    """Give a stopped single-decree node a new disk that marks it as non-voting.

    Args:
        root: parent of the state directories. The other nodes may be running.
        above: the node's highest incarnation known to any log or peer.

    Raises:
        NotReplaced: the disk is healthy, or too few voting nodes remain for a majority.
        StorageError: the node is running, or its directory is not writable.
    """
    folder = root / node_name(node_id)
    need_replacement(survey(root, cluster, members), node_id)
    with owned(folder) as files:
        # Check again under the lock. The first check only avoids creating a needless directory.
        found = survey(root, cluster, members)
        need_replacement(found, node_id)
        starts = max(above, starts_of(files))
        record = FormatRecord(cluster, node_id, members, found.identity, votes=False, starts=starts)
        aside = _swap_disk(folder, files, record)
    return Replacement(starts + 1, aside, tuple(found.voters))


def need_replacement(found: Survey, node_id: NodeId) -> None:
    """Check that a single-decree node's disk may be replaced.

    Raises:
        NotReplaced: the disk needs no replacement, or too few voting nodes remain for a majority.
    """
    name = node_name(node_id)
    if node_id in found.having(Health.SOUND):
        raise NotReplaced(
            f"the disk of {name} is healthy, so there is nothing to recover: start the node"
        )
    _need_replaceable(found, node_id)
    if len(found.voters) < found.quorum:
        raise NotReplaced(
            f"cannot recover {name}: {names_of(found.voters)} would be left to vote, but a "
            f"majority needs {found.quorum}. Restore a lost disk in its latest state, or "
            "delete all disks and format the cluster again"
        )


def _need_replaceable(found: Survey, node_id: NodeId) -> None:
    """Reject a disk whose problem a new disk in the same place would not solve."""
    refusals = {
        Health.UNWRITABLE: "has lost nothing: free some space on it, or make it writable",
        Health.PREPARED: "was never used: start the cluster to finish formatting it",
        Health.UNSUPPORTED: "was written by another version of Paxos Lab: run that version",
    }
    for health, refusal in refusals.items():
        if node_id in found.having(health):
            raise NotReplaced(f"the disk of {node_name(node_id)} {refusal}")


def _swap_disk(folder: Path, files: RealFiles, record: FormatRecord) -> str:
    """Carry out the three steps. Return the subdirectory with the old disk, or "" if none."""
    make_segment(files, RECOVERING, first_line(record))
    aside = _move_aside(folder, files)
    files.rename(RECOVERING, segment_name(1))
    files.sync_directory()
    return aside


def _move_aside(folder: Path, files: RealFiles) -> str:
    filling = folder / f"{ASIDE}.new"
    for name in files.names():
        # Subdirectories are not state: they hold older disks or belong to the file system.
        if name != RECOVERING and (name.startswith("segment") or not (folder / name).is_dir()):
            if not filling.is_dir():
                filling.mkdir()
                files.sync_directory()
            (folder / name).rename(_free(filling / name))
    if not filling.is_dir():
        return ""
    sync_folder(filling)
    kept = filling.rename(folder / f"{ASIDE}-{_last_aside(folder) + 1}")
    files.sync_directory()
    return kept.name


def _last_aside(folder: Path) -> int:
    """Return the number of the disk that was set aside last, or 0."""
    suffixes = (path.name.removeprefix(f"{ASIDE}-") for path in folder.glob(f"{ASIDE}-*"))
    return max((int(suffix) for suffix in suffixes if suffix.isdecimal()), default=0)


def _free(path: Path) -> Path:
    """Return ``path``, or a numbered variant if it exists.

    ``path`` can exist if an interrupted replacement moved the file aside, and someone then restored
    a copy to the state directory.
    """
    if not path.exists():
        return path
    names = (path.with_name(f"{path.name}-{number}") for number in count(1))
    return next(name for name in names if not name.exists())
