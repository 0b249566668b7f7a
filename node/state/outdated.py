"""Handling of an outdated disk in the node's commands; see :mod:`node.state.start_records`.

A node sees only its own disk, and Compose starts every node. So ``format-all`` lists the outdated
disks in a file beside the identity file, and a node that finds its disk there refuses to start.
"""

import re
from contextlib import suppress
from pathlib import Path
from typing import Final

from node.state.files import RealFiles
from node.state.inspection import Health, Survey, read_steadily, survey
from node.state.start_records import delete_records, recorded_incarnation
from node.state.text_files import replace_text
from paxos.protocol import NodeId, node_name
from paxos.protocols import ProtocolName
from paxos.storage import StorageError, StorageFailed

_LIST_NAME: Final = "outdated-disks"
_LINE: Final = re.compile(r"^(n[0-9]+) ([0-9]{1,10})$", re.MULTILINE)


class OutdatedDisk(StorageError):
    """The directory is an older copy of the node's disk."""


def write_outdated_list(identity_file: Path, root: Path, disks: Survey) -> None:
    """List each node with an outdated disk, and the incarnation that its disk must have.

    Raises:
        StorageFailed: the file cannot be written.
    """
    members = [finding.node_id for finding in disks.findings]
    lines = (
        f"{node_name(node)} {recorded_incarnation(root, members, node)}\n"
        for node in disks.having(Health.OUTDATED)
    )
    replace_text(identity_file.with_name(_LIST_NAME), "".join(lines))


def check_not_outdated(identity_file: Path, node: NodeId, folder: Path) -> None:
    """Check that a node's disk is not listed as outdated, or has been exchanged since.

    Raises:
        StorageError: the disk is outdated, or the list or the disk cannot be read.
    """
    path = identity_file.with_name(_LIST_NAME)
    incarnations: dict[str, str] = {}
    try:
        with suppress(FileNotFoundError):
            incarnations.update(_LINE.findall(path.read_text(encoding="utf-8", errors="replace")))
    except OSError as error:
        raise StorageFailed(f"{path} cannot be read: {error.strerror}") from error
    needed = int(incarnations.get(node_name(node), 0))
    if needed and (stored := read_steadily(RealFiles(folder)).incarnation) < needed:
        raise OutdatedDisk(
            f"{folder} is an older copy of this node's disk: it ends at incarnation {stored}, but "
            f"the node has run as incarnation {needed}. For the next step, run `paxos-lab status`"
        )


def allow_outdated(
    root: Path, cluster: str, members: tuple[NodeId, ...], *, protocol: ProtocolName
) -> list[NodeId]:
    """Delete the records that show disks to be outdated, and return those disks' nodes. Unsafe.

    Raises:
        StorageFailed: a record cannot be deleted.
    """
    nodes = survey(root, cluster, members, protocol=protocol).having(Health.OUTDATED)
    for node in nodes:
        delete_records(root, members, node)
    return nodes
