"""The disk operations of a Multi-Paxos node's replacement. The node must be stopped.

A new disk has a random name, and does not vote until the cluster has admitted that name. The old
disk is set aside in the crash-safe steps of :mod:`node.state.recovery`.
"""

import re
from contextlib import suppress
from pathlib import Path
from typing import Final

from node.state.aside import (
    ASIDE,
    finish_swap,
    last_aside,
    move_aside,
    subdirectory,
    swap_disk,
    why_not_replaceable,
)
from node.state.files import LOCK, RealFiles
from node.state.formatting import names_of, owned
from node.state.inspection import Health, Survey, survey
from node.state.recovery import NotReplaced
from node.state.start_records import recorded_incarnation
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.protocol import NodeId, node_name
from paxos.protocols import ProtocolName
from paxos.storage import StorageError, open_storage, read_storage
from paxos.storage.damage import starts_of
from paxos.storage.format import FormatRecord
from paxos.storage.segment_names import RECOVERING
from paxos.storage.segments import make_segment

_DISK_NAME: Final = re.compile(r"[A-Za-z0-9._-]{1,32}")
_RECOVER_ADVICE: Final = "the `recover` command brings it back as a non-voting node"
_MAX_SKIPPED_START_COUNT: Final = 10_000
_RESTORE_NOTE: Final = re.compile(rb"restore ([0-9]{1,9})\n")
"""How ``RECOVERING`` begins during a restore. The number is that of the disk that comes back."""
_RETURNING: Final = f"{ASIDE}.returning"
"""The name of that disk's directory once the disk that it replaces is completely set aside."""


def with_replace_advice(message: str, node: str) -> str:
    """Rewrite the error about a lost or damaged disk, so that it suits a Multi-Paxos node."""
    advice = f"`paxos-lab replace {node}` gives the node a new disk and its vote back"
    if _RECOVER_ADVICE in message:
        return message.replace(_RECOVER_ADVICE, advice)
    return f"{message.rstrip('.')}. If the disk is lost, {advice}."


def new_disk(
    root: Path,
    cluster: str,
    members: tuple[NodeId, ...],
    node_id: NodeId,
    *,
    disk: str,
    epoch: int,
    above: int,
) -> str:
    """Set a node's disk aside, whether or not it is healthy, and format a new one.

    Args:
        root: parent of the state directories. The other nodes may be running.
        disk: the new disk's name, which no disk of this node has had before.
        epoch: the cluster's current epoch.
        above: the node's highest incarnation known to any log or peer.

    Returns:
        The subdirectory that holds the old disk, or "" if nothing was left of it.

    Raises:
        NotReplaced: the name is invalid, a new disk would not help, or too few disks are healthy.
        StorageError: the node is running, or its directory is not writable.
    """
    if disk == ORIGINAL_DISK or not _DISK_NAME.fullmatch(disk):
        raise NotReplaced(
            f"a new disk cannot be named {disk!r:.40}: use 1 to 32 letters, digits, dots, - or _, "
            f"and not the name {ORIGINAL_DISK!r}"
        )
    disks = survey(root, cluster, members, protocol=ProtocolName.MULTI)
    if reason := why_not_replaceable(disks, node_id):
        raise NotReplaced(reason)
    _need_known_identity(disks, node_id)
    folder = root / node_name(node_id)
    with owned(folder) as files:
        # During a restore, the files in the state directory are only a part of a disk.
        if note := _RESTORE_NOTE.match(_unfinished(files)):
            _finish_restore(files, int(note[1]))
        record = FormatRecord(
            cluster,
            node_id,
            members,
            disks.identity,
            votes=False,
            starts=max(above, starts_of(files), recorded_incarnation(root, members, node_id)),
            protocol=ProtocolName.MULTI,
            disk=disk,
            epoch=epoch,
        )
        return swap_disk(files, record)


def _need_known_identity(disks: Survey, node_id: NodeId) -> None:
    """Require a majority of healthy disks, because only they prove the cluster's identity."""
    healthy = disks.having(Health.SOUND)
    if len(healthy) < disks.quorum:
        raise NotReplaced(
            f"cannot give {node_name(node_id)} a new disk: a majority needs {disks.quorum} healthy "
            f"disks, but there are {len(healthy)}{f' ({names_of(healthy)})' if healthy else ''}. "
            "Restore a lost disk in its latest state"
        )


def restore_disk(folder: Path, *, above: int) -> str:
    """Exchange a node's disk with the one that was set aside last. This is a fault, for tests.

    If an earlier call was interrupted, this call only finishes that exchange.

    Args:
        above: the node's highest incarnation known to any log or peer.

    Returns:
        The subdirectory that holds the disk that was taken out, or "" if there was none.

    Raises:
        NotReplaced: no disk was set aside, or an unfinished exchange cannot be continued.
        StorageError: the node is running, or its directory is not writable.
    """
    with owned(folder) as files:
        unfinished = _unfinished(files)
        if note := _RESTORE_NOTE.match(unfinished):
            return _finish_restore(files, int(note[1]))
        if unfinished.startswith(b"{"):
            # An interrupted replacement may have set aside only a part of the disk to restore.
            finish_swap(files)
        elif unfinished:
            raise NotReplaced(
                f"{folder / RECOVERING} does not say which disks were being exchanged; "
                f"`paxos-lab replace {folder.name}` gives the node a new disk"
            )
        number = last_aside(files)
        previous = f"{ASIDE}-{number}"
        if not files.directory.is_dir(previous):
            raise NotReplaced(f"{folder.name} has no old disk to restore: none was set aside")
        # This comes first, so that no node can start from the restored disk with its old count.
        _skip_starts(files, previous, max(above, starts_of(files)))
        # A node refuses to start while this file exists, so it never sees a half-moved disk.
        make_segment(files, RECOVERING, b"restore %d\n" % number)
        return _finish_restore(files, number)


def _unfinished(files: RealFiles) -> bytes:
    """Return the content of the file that marks an unfinished exchange, if there is one."""
    return files.read(RECOVERING) if RECOVERING in files.names() else b""


def _finish_restore(files: RealFiles, number: int) -> str:
    """Exchange the disk with old disk ``number``. The directories show which steps are done."""
    directory = files.directory
    previous = f"{ASIDE}-{number}"
    taken_out = f"{ASIDE}-{number + 1}"
    if directory.is_dir(previous):
        if not directory.is_dir(taken_out):
            move_aside(files)
        directory.rename(previous, _RETURNING)
    files.sync_directory()
    if directory.is_dir(_RETURNING):
        # The state directory keeps its own lock file.
        with suppress(FileNotFoundError):
            directory.unlink(f"{_RETURNING}/{LOCK}")
        with subdirectory(files, _RETURNING) as returning:
            names = returning.directory.names()
        for name in sorted(names):
            directory.rename(f"{_RETURNING}/{name}", name)
        files.sync_directory()
        directory.rmdir(_RETURNING)
        files.sync_directory()
    files.remove(RECOVERING)
    files.sync_directory()
    return taken_out if directory.is_dir(taken_out) else ""


def _skip_starts(parent: RealFiles, name: str, starts: int) -> None:
    """Raise the restored disk's incarnation to ``starts``, so that no event ID is used twice.

    Each opening of the storage adds one incarnation, up to ``_MAX_SKIPPED_START_COUNT`` in all.
    """
    # A damaged disk needs no count, because no node starts from it.
    with suppress(StorageError, OSError), subdirectory(parent, name) as files:
        files.lock()
        stored = read_storage(files)
        for _ in range(min(starts - stored.incarnation, _MAX_SKIPPED_START_COUNT)):
            open_storage(
                files, stored.cluster, stored.node_id, stored.members, protocol=ProtocolName.MULTI
            )
