"""Formatting and reading of state directories. A cluster is formatted once, as a whole."""

import json
import secrets
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any

from node.state.failure_codes import DisksInaccessible
from node.state.files import RealFiles, sync_folder
from node.state.inspection import Health, Survey, read_steadily, survey
from node.state.start_records import delete_records
from paxos.multi_protocol.records import Pairs, recover
from paxos.protocol import NodeId, node_name
from paxos.protocols import ProtocolName
from paxos.recorder import stored_fields
from paxos.storage import (
    ForeignDirectory,
    NotFormatted,
    Recovered,
    StorageError,
    StorageFailed,
    format_directory,
)
from paxos.storage.fields import chosen_mark_fields
from paxos.storage.format import IDENTITY_DIGIT_COUNT, original_format
from paxos.storage.formatting import commit_directory, prepare_directory


class DiskLost(StorageError):
    """Some nodes have a state and others have none."""


@contextmanager
def owned(folder: Path) -> Iterator[RealFiles]:
    """Create a directory if it is missing, and lock it for the duration of the context.

    Raises:
        StorageError: the directory is in use or not writable.
    """
    with closing(RealFiles(folder)) as files:
        try:
            files.make()
            files.lock()
            yield files
        except OSError as error:
            raise StorageFailed(
                f"{folder} cannot be created: {error.strerror or error}. Fix the disk and try again"
            ) from error


def format_one(
    folder: Path,
    cluster: str,
    node_id: NodeId,
    members: tuple[NodeId, ...],
    identity: str = "",
    *,
    protocol: ProtocolName = ProtocolName.SINGLE,
) -> None:
    """Format one state directory. The default identity derives from ``cluster`` and ``members``.

    Raises:
        StorageError: the directory is not empty or not writable.
    """
    with owned(folder) as files:
        format_directory(files, cluster, node_id, members, identity, protocol=protocol)


def make_ready(
    root: Path,
    cluster: str,
    members: tuple[NodeId, ...],
    *,
    protocol: ProtocolName = ProtocolName.SINGLE,
) -> Survey:
    """Format a new cluster or finish an interrupted format, and return the survey.

    Args:
        root: parent of the state directories n1, n2, …
        protocol: ``"single"`` or ``"multi"``. A disk of the other protocol is not healthy.

    Raises:
        DiskLost: fewer than a majority of the disks are healthy.
        StorageError: a directory cannot be formatted, or too many are inaccessible.
    """
    disks, _ = _format(root, cluster, members, protocol)
    healthy = disks.having(Health.SOUND)
    if len(healthy) < disks.quorum:
        reasons = "; ".join(f"{node_name(disk.node_id)}: {disk.reason}" for disk in disks.out)
        if disks.having(Health.UNREADABLE, Health.UNWRITABLE):
            raise DisksInaccessible(f"{reasons}. Fix those disks and try again")
        raise DiskLost(
            f"the cluster needs {disks.quorum} healthy disks of {len(members)}, but has "
            f"{len(healthy)}{f' ({names_of(healthy)})' if healthy else ''}. {reasons}. "
            "Restore a disk in its latest state, or format all nodes of the cluster again"
        )
    return disks


def format_all(
    root: Path,
    cluster: str,
    members: tuple[NodeId, ...],
    *,
    protocol: ProtocolName = ProtocolName.SINGLE,
) -> bool:
    """Format like :func:`make_ready`, but require every disk to be healthy.

    Returns:
        Whether this call formatted any directory.

    Raises:
        DiskLost: only some nodes have a state. A node that lost its promises must not
            restart empty, because two values could then be chosen.
        StorageError: a directory belongs to another cluster or protocol, or cannot be used.
    """
    disks, is_new = _format(root, cluster, members, protocol)
    for finding in disks.out:
        folder = root / node_name(finding.node_id)
        if finding.health is Health.FOREIGN:
            raise ForeignDirectory(
                f"{node_name(finding.node_id)} cannot use {folder}, because {finding.reason}: "
                "use another directory for this cluster"
            )
        if finding.health is not Health.LOST:
            # Raise the same storage error that the node would report at start-up.
            read_steadily(RealFiles(folder))
    if lost := disks.having(Health.LOST):
        kept = disks.having(Health.SOUND)
        raise DiskLost(
            f"the state of {names_of(lost)} is lost, but {names_of(kept)} still "
            f"{'has' if len(kept) == 1 else 'have'} state. A node that forgot its promises can "
            "let two values be chosen. Restore the lost directory, recover the node, or delete "
            "all state directories and format the cluster again"
        )
    return is_new


def _format(
    root: Path, cluster: str, members: tuple[NodeId, ...], protocol: ProtocolName
) -> tuple[Survey, bool]:
    """Format in two phases. Return the resulting survey, and whether anything was done.

    No directory is committed until all are prepared. So if n1 is committed and n2 is empty,
    n2 has lost its disk: an interrupted format cannot leave that combination.
    """
    surveyed = survey(root, cluster, members, protocol=protocol, keeps_records=True)
    is_new = len(surveyed.having(Health.LOST, Health.PREPARED)) == len(members)
    due = members if is_new else surveyed.having(Health.PREPARED)
    if not due:
        return surveyed, False
    with ExitStack() as locks:
        disks = {node: locks.enter_context(owned(root / node_name(node))) for node in due}
        if is_new:
            # An interrupted attempt may have created the directories without syncing them.
            sync_folder(root)
            identity = secrets.token_hex(IDENTITY_DIGIT_COUNT // 2)
            for node, files in disks.items():
                # A directory counts as empty even if it has the records of an earlier cluster.
                delete_records(root, members, node)
                prepare_directory(
                    files, original_format(cluster, node, members, identity, protocol)
                )
        for files in disks.values():
            commit_directory(files)
    return survey(root, cluster, members, protocol=protocol), True


def read_directory(folder: Path) -> dict[str, Any]:
    """Return the contents of a state directory as JSON data, without changing it.

    A Multi-Paxos disk has the further keys ``protocol``, ``disk``, ``epoch``, ``checkpoint``,
    ``stored`` and ``recovered``; see ``docs/reference/stored-formats.md``.

    Raises:
        StorageError: the directory is missing or does not hold a readable state.
    """
    if not folder.is_dir():
        raise NotFormatted(f"{folder}: there is no such directory")
    disk = read_steadily(RealFiles(folder))
    return {
        "cluster": disk.cluster,
        "node": node_name(disk.node_id),
        "members": [node_name(member) for member in disk.members],
        "identity": disk.identity,
        "votes": disk.votes,
        "incarnation": disk.incarnation,
        "record_count": disk.record_count,
        "torn": None
        if disk.torn is None
        else {
            "segment": disk.torn.segment,
            "number": disk.torn.number,
            "bytes": disk.torn.byte_count,
        },
        "instances": [stored_fields(number, stored) for number, stored in disk.instances.items()],
        **(_multi_fields(disk) if disk.protocol == ProtocolName.MULTI else {}),
    }


def _multi_fields(recovered: Recovered) -> dict[str, Any]:
    """Return the stored checkpoint, votes and mark, and what a start would recover."""
    state = recover(recovered.checkpoint, recovered.instances, recovered.chosen)
    # The checker tests recovery against the other fields, so only "recovered" may use ``state``.
    checkpoint = recovered.checkpoint
    later = (
        (slot, stored.accepted) for slot, stored in recovered.instances.items() if stored.accepted
    )
    votes = (*(checkpoint.accepted if checkpoint else ()), *later)
    return {
        "protocol": str(recovered.protocol),
        "disk": recovered.disk,
        "epoch": recovered.epoch,
        "checkpoint": None
        if checkpoint is None
        else {"slot": checkpoint.slot, "store": json.loads(checkpoint.store or "null")},
        "stored": {"accepted": _vote_fields(votes), **chosen_mark_fields(recovered.chosen)},
        "recovered": {
            "slot": state.slot,
            "round": state.round,
            "promised": str(state.promised),
            "accepted": _vote_fields(state.accepted),
            **chosen_mark_fields(state.chosen),
        },
    }


def _vote_fields(votes: Pairs) -> list[dict[str, Any]]:
    return [{"slot": slot, "ballot": str(vote.ballot), "value": vote.value} for slot, vote in votes]


def names_of(nodes: Iterable[NodeId]) -> str:
    """Format nodes for use in a sentence: "n1, n2 and n3"."""
    *others, last = [node_name(node) for node in nodes] or ["nobody"]
    return f"{', '.join(others)} and {last}" if others else last
