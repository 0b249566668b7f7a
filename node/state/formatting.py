"""State directories while no node runs: made once, for all nodes together, and looked at."""

import secrets
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any

from node.state.files import RealFiles, sync_folder
from node.state.inspection import Health, Survey, read_steadily, survey
from paxos.protocol import NodeId, node_name
from paxos.recorder import stored_fields
from paxos.storage import (
    ForeignDirectory,
    NotFormatted,
    StorageError,
    StorageFailed,
    format_directory,
)
from paxos.storage.formatting import commit_directory, prepare_directory
from paxos.storage.records import IDENTITY_DIGIT_COUNT, FormatRecord


class DiskLost(StorageError):
    """Some nodes have a state and others have none."""


@contextmanager
def owned(folder: Path) -> Iterator[RealFiles]:
    """A directory, made if it is missing, and locked.

    Raises:
        StorageError: it is in use, or can't be written.
    """
    with closing(RealFiles(folder)) as files:
        try:
            files.make()
            files.lock()
            yield files
        except OSError as error:
            raise StorageFailed(
                f"{folder} cannot be created: {error.strerror}. Fix the disk and try again"
            ) from error


def format_one(
    folder: Path, cluster: str, node_id: NodeId, members: tuple[NodeId, ...], identity: str = ""
) -> None:
    """Make one state directory; without an identity it has that of its name and members.

    Raises:
        StorageError: it holds something already, or can't be written.
    """
    with owned(folder) as files:
        format_directory(files, cluster, node_id, members, identity)


def make_ready(root: Path, cluster: str, members: tuple[NodeId, ...]) -> Survey:
    """Format a new cluster, or finish its format; say who can start.

    Args:
        root: holds a directory for each node, n1, n2, …

    Raises:
        DiskLost: no majority of the disks is sound.
        StorageError: a directory can't be formatted, or too many can't be used.
    """
    found, _ = _format(root, cluster, members)
    sound = found.having(Health.SOUND)
    if len(sound) < found.quorum:
        reasons = "; ".join(f"{node_name(one.node_id)}: {one.reason}" for one in found.out)
        if found.having(Health.UNREADABLE, Health.UNWRITABLE):
            raise StorageFailed(f"{reasons}. Fix those disks and try again")
        raise DiskLost(
            f"the cluster needs {found.quorum} healthy disks of {len(members)}, but has "
            f"{len(sound)}{f' ({names_of(sound)})' if sound else ''}. {reasons}. "
            "Restore a disk in its latest state, or format all nodes of the cluster again"
        )
    return found


def format_all(root: Path, cluster: str, members: tuple[NodeId, ...]) -> bool:
    """As :func:`make_ready`, for who needs every node.

    Returns:
        Whether any directory was made now.

    Raises:
        DiskLost: some have a state and some have none. A node that lost what
            it promised must not come back empty: two values could be chosen.
        StorageError: a directory is another cluster's, or can't be used.
    """
    found, is_new = _format(root, cluster, members)
    for one in found.out:
        folder = root / node_name(one.node_id)
        if one.health is Health.FOREIGN:
            whose = one.reason.removeprefix("its disk ")
            raise ForeignDirectory(f"{folder} {whose}: use another directory for this cluster")
        if one.health is not Health.LOST:
            # It is refused in the words of storage, as its node would be.
            read_steadily(RealFiles(folder))
    if lost := found.having(Health.LOST):
        kept = found.having(Health.SOUND)
        raise DiskLost(
            f"the state of {names_of(lost)} is lost, but {names_of(kept)} still "
            f"{'has' if len(kept) == 1 else 'have'} state. A node that forgot its promises can "
            "let two values be chosen. Restore the lost directory, recover the node, or delete "
            "all state directories and format the cluster again"
        )
    return is_new


def _format(root: Path, cluster: str, members: tuple[NodeId, ...]) -> tuple[Survey, bool]:
    """Prepare all, then commit each; how they are then, and whether there was anything to do.

    None is committed before all are prepared. So an empty directory beside a
    committed one is lost, and never a format that was cut off.
    """
    found = survey(root, cluster, members)
    is_new = len(found.having(Health.LOST, Health.PREPARED)) == len(members)
    due = members if is_new else found.having(Health.PREPARED)
    if not due:
        return found, False
    with ExitStack() as locks:
        disks = {node: locks.enter_context(owned(root / node_name(node))) for node in due}
        if is_new:
            # A try that was killed may have made the folders, and not their names durable.
            sync_folder(root)
            identity = secrets.token_hex(IDENTITY_DIGIT_COUNT // 2)
            for node, files in disks.items():
                prepare_directory(files, FormatRecord(cluster, node, members, identity))
        for files in disks.values():
            commit_directory(files)
    return survey(root, cluster, members), True


def read_directory(folder: Path) -> dict[str, Any]:
    """What a state directory holds, ready for JSON; nothing is changed.

    Raises:
        StorageError: it can't be read as a state.
    """
    if not folder.is_dir():
        raise NotFormatted(f"{folder}: there is no such directory")
    found = read_steadily(RealFiles(folder))
    return {
        "cluster": found.cluster,
        "node": node_name(found.node_id),
        "members": [node_name(member) for member in found.members],
        "identity": found.identity,
        "votes": found.votes,
        "incarnation": found.incarnation,
        "record_count": found.record_count,
        "torn": None
        if found.torn is None
        else {
            "segment": found.torn.segment,
            "number": found.torn.number,
            "bytes": found.torn.byte_count,
        },
        "instances": [stored_fields(number, stored) for number, stored in found.instances.items()],
    }


def names_of(nodes: Iterable[NodeId]) -> str:
    """Nodes as they stand in a sentence."""
    *others, last = [node_name(node) for node in nodes] or ["nobody"]
    return f"{', '.join(others)} and {last}" if others else last
