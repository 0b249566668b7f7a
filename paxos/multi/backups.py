"""Backups of a stopped node's directory, and new clusters that start from a backup.

A restored cluster starts as if slot 1 had loaded the data. A node that joins later has applied no
slot, so it gets that data in a snapshot. The store keeps the backup's digest as its ``origin``.
Nodes with different origins must not work together: they would apply one log to different data.
"""

from collections.abc import Iterable, Mapping
from os import PathLike
from pathlib import Path

from paxos.multi.backup_file import Backup, read_backup, too_large
from paxos.multi.backup_writer import write_backup
from paxos.multi.disk import Disk, RestoredDisk
from paxos.multi.machine import MAX_SNAPSHOT_BYTES, GuardedMachine, StateMachine
from paxos.multi.network.messages import max_message_bytes
from paxos.multi.survivors import Survivor, latest_state
from paxos.multi_protocol.data import to_json, unpacked
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint
from paxos.storage import ForeignDirectory
from paxos.storage.format import FormatRecord


def backup_directory(
    directory: str | PathLike[str] | Iterable[str | PathLike[str]],
    path: str | PathLike[str],
    *,
    machine: StateMachine | None = None,
    trust_restore: bool = False,
) -> int:
    """Write the data in stopped nodes' directories to a backup file, and leave them as they are.

    The backup includes the slots that the nodes have only accepted, up to the first gap. It lacks the
    writes that all of them have missed, so prefer :meth:`Node.backup` while the cluster answers.

    Args:
        directory: a list of all surviving directories of one cluster, or a single directory.
        machine: your own state machine, in its initial state, if the cluster replicates one.
        trust_restore: whether to save the state that the machine arrives at, although a node refuses
            it because its ``restore`` may have lost data. The file must not exist yet.

    Returns:
        The backup's last slot. It may not be chosen, so it cannot show which of two files is better.

    Raises:
        paxos.storage.StorageError: a directory is missing, in use, damaged, of another kind or of
            another cluster.
        OSError: the file could not be written, or it exists and is not known to be an earlier
            backup of this cluster.
    """
    folders = [directory] if isinstance(directory, str | PathLike) else list(directory)
    if not folders:
        raise ValueError("the list of directories is empty: pass each directory that survives")
    if trust_restore and Path(path).exists():
        raise FileExistsError(
            f"{path} exists, and a backup with trust_restore=True may lack data: give a new file name"
        )
    survivors = [Survivor.read(Path(folder).absolute()) for folder in folders]
    learner = latest_state(survivors, machine, trust_restore=trust_restore)
    known_ids = [name for survivor in survivors for name in survivor.known_directories.values()]
    backup = Backup.of_learner(survivors[0].owner.cluster, learner, known_ids)
    write_backup(path, backup, max(survivor.applied for survivor in survivors))
    return learner.applied


def open_restored(
    directory: str | PathLike[str],
    owner: FormatRecord,
    path: Path,
    machine: StateMachine | None,
    settings: Mapping[str, int],
) -> Disk:
    """Open a founder's disk, and give it the data of a backup file if it is new."""
    limit_bytes = settings.get("snapshot_limit_bytes", MAX_SNAPSHOT_BYTES)
    return RestoredDisk(directory, owner, _first_state(path, owner, machine, limit_bytes))


def _first_state(
    path: Path, owner: FormatRecord, machine: StateMachine | None, snapshot_limit_bytes: int
) -> Checkpoint:
    backup = read_backup(path, max_message_bytes(1, snapshot_limit_bytes))
    if backup.cluster == owner.cluster:
        raise ValueError(
            f"{path} is a backup of the cluster {owner.cluster!r}: give the new cluster another "
            "name, so that no node of the old one can connect to it. To restart a node of "
            f"{owner.cluster!r} instead, leave out backup= and create=True"
        )
    if "machine" in backup.data and machine is None:
        raise ForeignDirectory(f"{path} is a backup of a state machine: pass machine=")
    if machine is not None:
        if "machine" not in backup.data:
            raise ForeignDirectory(f"{path} is a backup of the key-value store: leave out machine=")
        snapshot = unpacked(backup.data["machine"])
        if len(snapshot) > snapshot_limit_bytes:
            raise too_large(path, len(snapshot))
        # A machine that cannot read the snapshot must fail before a directory is formatted.
        GuardedMachine(machine, owner.node_id, snapshot_limit_bytes).restore(snapshot)
    voters = {"epoch": 0, "disks": {}} if machine is None else {}
    return Checkpoint(
        1, to_json(backup.data | {"sessions": {}} | voters | {"origin": backup.digest})
    )


class OriginCheck:
    """The part of the handshake that refuses a peer with another origin.

    A disk without data has no origin yet. It takes that of the first peer that has one, so that it
    cannot pass data between two nodes that would refuse each other. If that was the wrong peer,
    restart the node.
    """

    def __init__(self, learner: Learner) -> None:
        self._learner = learner
        self._first_peers_origin: str | None = None

    def introduce(self, _peer: int) -> str | None:
        """Return this node's origin, which is empty if its cluster started without a backup."""
        learner = self._learner
        has_data = learner.applied or learner.context.disk == ORIGINAL_DISK
        return learner.store.origin if has_data else self._first_peers_origin

    def check(self, peer: int, origin: str | None) -> str:
        """Return the reason to refuse a peer with this origin, or an empty text."""
        own_origin = self.introduce(peer)
        if own_origin is None:
            self._first_peers_origin = origin
        if own_origin is None or origin in (None, own_origin):
            return ""
        sides = sorted([(self._learner.context.node_id, own_origin), (peer, origin)])
        facts = [f"n{node} has {f'backup {name}' if name else 'no backup'}" for node, name in sides]
        return (
            f"the nodes did not start from the same backup ({', '.join(facts)}). If a majority "
            "has the right one, start each other node on a new, empty directory with rejoin=True. "
            "Otherwise restore the backup again, to a cluster with a fresh name"
        )
