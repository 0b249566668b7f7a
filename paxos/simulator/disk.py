"""The disk of a simulated node: the real storage code on in-memory files."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache, partial
from typing import Final

from paxos.protocol import Ballot, NodeId, Stored
from paxos.protocols import ProtocolName, protocol_info
from paxos.rng import Rng
from paxos.storage import (
    STORAGE_OPS,
    Recovered,
    Storage,
    StorageError,
    StorageOps,
    format_directory,
    open_storage,
    read_storage,
)
from paxos.storage.damage import corrupt, emptied
from paxos.storage.format import FormatRecord, derived_identity
from paxos.storage.formatting import first_line
from paxos.storage.records import Entry, encode_line
from paxos.storage.recovery import VerifiedDirectory, read_disk
from paxos.storage.segment_names import segment_name
from paxos.storage.segments import make_segment
from paxos.storage.virtual import Verb, VirtualFiles

CLUSTER = "simulated"
"""The cluster name with which simulated disks are formatted."""

StoredByPeers = Callable[[], list[Mapping[int, Stored]]]
"""A function that returns the stored state of each reachable peer, by instance."""


@lru_cache(maxsize=256)
def _for_multi(storage_ops: StorageOps) -> StorageOps:
    """Return ``storage_ops`` with the standard ``format`` and ``open`` set to Multi-Paxos."""
    if storage_ops.format is format_directory:
        storage_ops = replace(
            storage_ops, format=partial(format_directory, protocol=ProtocolName.MULTI)
        )
    if storage_ops.open is open_storage:
        storage_ops = replace(storage_ops, open=partial(open_storage, protocol=ProtocolName.MULTI))
    return storage_ops


@lru_cache(maxsize=256)
def _formatted(
    storage_ops: StorageOps, node_id: NodeId, members: tuple[NodeId, ...]
) -> tuple[tuple[str, bytes], ...]:
    """Return the files of a freshly formatted directory, which are always the same."""
    files = VirtualFiles()
    storage_ops.format(files, CLUSTER, node_id, members)
    return tuple((name, files.read(name)) for name in files.names())


_ENCODED: Final[dict[tuple[int, Entry, int | None], bytes]] = {}
"""Encoded records, keyed by the three inputs of the encoding: number, entry and ``synced``."""
_ENCODED_LIMIT_COUNT: Final = 20_000
_ENCODED_LINE_LIMIT_BYTES: Final = 512


class _CachingStorage(Storage):
    """The real storage, with a process-wide cache of encoded records."""

    def _encode(self, entries: Sequence[Entry]) -> list[bytes]:
        lines = []
        for number, entry in enumerate(entries, self._record_count + 1):
            key = number, entry, self._synced
            line = _ENCODED.get(key)
            if line is None:
                line = encode_line(*key)
                if len(_ENCODED) >= _ENCODED_LIMIT_COUNT:
                    _ENCODED.clear()
                if len(line) <= _ENCODED_LINE_LIMIT_BYTES:
                    _ENCODED[key] = line
            lines.append(line)
        return lines


@lru_cache(maxsize=256)
def _first_open(
    node_id: NodeId, members: tuple[NodeId, ...]
) -> tuple[tuple[tuple[str, bytes], ...], VerifiedDirectory, Recovered]:
    """Return the result of a node's first start, which is deterministic and can be cached."""
    files = VirtualFiles(dict(_formatted(STORAGE_OPS, node_id, members)))
    _, recovered = STORAGE_OPS.open(files, CLUSTER, node_id, members)
    return tuple((name, files.read(name)) for name in files.names()), read_disk(files), recovered


class SimulatedDisk:
    """A node's storage, which outlives its process, and the faults that it can suffer.

    Args:
        storage_ops: the functions that format and open storage, possibly from a broken variant.
        members: the cluster members for which the disk is formatted.
        rng: the random source that decides how much of a torn write survives.
        protocol: ``"single"`` or ``"multi"``. It is passed only to the standard ``format`` and
            ``open``. A replacement for either function must set the protocol itself.

    Attributes:
        tears: whether the next power loss keeps a prefix of the unsynced data.
        lost_byte_count: the total number of bytes lost to power losses.
    """

    def __init__(
        self,
        storage_ops: StorageOps,
        node_id: NodeId,
        members: tuple[NodeId, ...],
        rng: Rng,
        *,
        protocol: ProtocolName = ProtocolName.SINGLE,
    ) -> None:
        protocol_info(protocol)  # Reject an unknown name.
        self._protocol = protocol
        self._files: VirtualFiles | None = None
        self.tears = False
        self.sync_fails = False
        self.lost_byte_count = 0
        self._storage_ops = (
            _for_multi(storage_ops) if protocol == ProtocolName.MULTI else storage_ops
        )
        self._node_id = node_id
        self._members = members
        self._rng = rng

    @property
    def files(self) -> VirtualFiles:
        """The state directory, which is formatted on first use."""
        if self._files is None:
            formatted = _formatted(self._storage_ops, self._node_id, self._members)
            self._files = VirtualFiles(dict(formatted), self._name)
        return self._files

    @property
    def _name(self) -> str:
        return f"n{self._node_id}'s disk"

    def open(self, stored_by_peers: StoredByPeers) -> tuple[Storage, Recovered]:
        """Open the storage for the node's next incarnation.

        Raises:
            StorageError: the stored state is rejected, or reading or writing failed.
        """
        if self._files is None and self._storage_ops is STORAGE_OPS:
            return self._open_first()
        storage, recovered = self._storage_ops.open(
            self.files, CLUSTER, self._node_id, self._members
        )
        if type(storage) is Storage:
            storage.__class__ = _CachingStorage
        if self._storage_ops.copy is not None:
            recovered = self._storage_ops.copy(storage, recovered, stored_by_peers())
        return storage, recovered

    def _open_first(self) -> tuple[Storage, Recovered]:
        """Open the storage for the first time, using a cache that all simulations share."""
        contents, opened, recovered = _first_open(self._node_id, self._members)
        self._files = VirtualFiles(dict(contents), self._name)
        return _CachingStorage(self._files, opened), recovered

    def read(self) -> Recovered:
        """Return the stored state.

        Raises:
            StorageError: the disk is unreadable.
        """
        return read_storage(self.files)

    def is_sound(self, *, with_promise: bool) -> bool:
        """Return whether the disk is readable and, if ``with_promise``, holds a promise."""
        try:
            recovered = self.read()
        except StorageError:
            return False
        promises = [stored.promised for stored in recovered.instances.values()]
        if recovered.checkpoint is not None:
            promises.append(recovered.checkpoint.promised)
        return not with_promise or any(promised != Ballot.ZERO for promised in promises)

    def can_vote(self) -> bool:
        """Return whether the disk is readable and is not a non-voting replacement."""
        try:
            return self.read().votes
        except StorageError:
            return False

    def lose_power(self) -> int:
        """Discard unsynced writes and return the number of bytes lost."""
        lost = 0

        def keep(count: int) -> int:
            nonlocal lost
            kept = self._rng.between(0, count) if self.tears else 0
            lost += count - kept
            return kept

        self.files.power_loss(keep)
        self.tears = False
        self.lost_byte_count += lost
        return lost

    def end_process(self) -> None:
        """Close the files of a process that has exited. Written data is kept."""
        self.files.kill()
        self.sync_fails = False

    def fail_sync(self) -> None:
        """Make the next sync fail and mark its unwritten pages as clean, as Linux may."""
        self.files.fail(Verb.SYNC)
        self.sync_fails = True

    def corrupt(self) -> str:
        """Change a byte of the last acceptor record or checkpoint, and return its location.

        Raises:
            LookupError: there is no acceptor record.
        """
        return corrupt(self.files)

    def lose(self) -> None:
        """Replace the disk with an empty one."""
        self.files.lose(emptied(self.files))

    def replace(self, starts: int, *, disk: str = "", epoch: int = 0) -> None:
        """Install a non-voting disk for a node that has been started ``starts`` times.

        A Multi-Paxos disk also records its name, which is random by default, and the epoch.
        """
        identity = derived_identity(CLUSTER, self._members)
        record = FormatRecord(
            CLUSTER, self._node_id, self._members, identity, votes=False, starts=starts
        )
        if self._protocol == ProtocolName.MULTI:
            disk = disk or f"{self._rng.between(0, 2**32 - 1):08x}"
            record = replace(record, protocol=ProtocolName.MULTI, disk=disk, epoch=epoch)
        self.files.lose({})
        make_segment(self.files, segment_name(1), first_line(record))
