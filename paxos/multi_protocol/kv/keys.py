"""The keys of the store with their revisions and leases, and how a transaction changes them."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from paxos.multi_protocol.commands import Entry, Found, Result, Status
from paxos.multi_protocol.data import (
    MAX_KEY_BYTES,
    MAX_VALUE_BYTES,
    Data,
    bytes_of,
    covers,
    json_bytes,
)
from paxos.multi_protocol.kv.history import Change, History
from paxos.multi_protocol.kv.transactions import RELATIONS, Comparison, Operation, Txn
from paxos.multi_protocol.limits import Limits

ENTRY_OVERHEAD_BYTES: Final = 100
LEASE_OVERHEAD_BYTES: Final = 32
_ENTRY_BOUND_BYTES: Final = 7 * (MAX_KEY_BYTES + MAX_VALUE_BYTES)
"""More than any entry counts, because JSON needs at most 6 bytes for each byte."""


def entry_bytes(key: Data, value: Data, lease: str | None = None) -> int:
    """Return how much a key counts towards the limit: about its size in a snapshot."""
    overhead = ENTRY_OVERHEAD_BYTES + (LEASE_OVERHEAD_BYTES if lease else 0)
    return json_bytes(key) + json_bytes(value) + overhead


class Lease(NamedTuple):
    """A lease's time to live, and the stamp of its grant or last renewal (see ``leases``)."""

    ttl_s: int
    stamp: int


class Keys:
    """The entries and the leases.

    Attributes:
        revision: 1 plus the number of commands that have changed an entry, as in etcd.
        leases: the leases that exist, by their IDs.
        stamp: the last stamp that a lease has got. No stamp is used twice.
        leased: the keys of each lease. This follows from the entries.
        history: the latest changes. It differs between nodes.
    """

    def __init__(self, limits: Limits, revision: int = 1) -> None:
        self.limits = limits
        self.revision = revision
        self.entries: dict[Data, Entry] = {}
        self.byte_count = 0
        self.leases: dict[str, Lease] = {}
        self.stamp = 0
        self.leased: dict[str, set[Data]] = {}
        self.history = History(limits, revision)

    def find(self, key: Data, end: Data | None = None) -> Found:
        """Return one key or those of a range, sorted, with their entries."""
        if end is None:
            return ((key, self.entries[key]),) if key in self.entries else ()
        keys = sorted((stored for stored in self.entries if covers(key, end, stored)), key=bytes_of)
        return tuple((stored, self.entries[stored]) for stored in keys)

    def insert(self, key: Data, entry: Entry) -> int:
        """Add a key that is missing, and return its size."""
        size = entry_bytes(key, entry.value, entry.lease)
        self.entries[key] = entry
        self.byte_count += size
        if entry.lease:
            self.leased[entry.lease].add(key)
        return size

    def change(self, key: Data, value: Data | None, lease: str | None = None) -> Change:
        """Write a key, or delete it if ``value`` is ``None``. :meth:`commit` must follow."""
        old = self.entries.pop(key, None)
        new = None
        size = 0
        revision = self.revision + 1
        if old:
            size = entry_bytes(key, old.value, old.lease)
            self.byte_count -= size
            if old.lease:
                self.leased[old.lease].remove(key)
        if value is not None:
            created, version = (old.created, old.version) if old else (revision, 0)
            new = Entry(value, created, revision, version + 1, lease or "")
            size += self.insert(key, new)
        return Change(key, old, new, size)

    def commit(self, changes: list[Change]) -> None:
        """Make the changes of one command a new revision, if there are any."""
        if changes:
            self.revision += 1
            self.history.add(changes)

    def transact(self, txn: Txn) -> Result:
        """Run a transaction. All checks precede its first write, so it needs no rollback."""
        holds = all(map(self._holds, txn.comparisons))
        operations = txn.then if holds else txn.otherwise
        status = Status.OK if holds else Status.MISMATCH
        if any(operation.revision for operation in operations):
            return self._read_history(operations, status)
        for op in operations:
            if (op.ignore_value or op.ignore_lease) and op.key not in self.entries:
                return Result(Status.NO_KEY, self.revision)
            if op.lease and op.lease not in self.leases:
                return Result(Status.NO_LEASE, self.revision)
        operations = tuple(map(self._with_kept_fields, operations))
        if not self.has_room(operations):
            return Result(Status.STORE_FULL, self.revision)
        changes = []
        parts = []
        for op in operations:
            parts.append(self.find(op.key, op.end))
            if op.op == "put":
                changes.append(self.change(op.key, op.value, op.lease))
            elif op.op == "delete":
                changes += [self.change(key, None) for key, _ in parts[-1]]
        self.commit(changes)
        deleted_count = sum(change.new is None for change in changes)
        return Result(status, self.revision, parts=tuple(parts), deleted_count=deleted_count)

    def _with_kept_fields(self, put: Operation) -> Operation:
        """Fill in what a put keeps. No other operation of its branch may change the same key."""
        if put.ignore_value:
            put = put._replace(value=self.entries[put.key].value)
        if put.ignore_lease:
            put = put._replace(lease=self.entries[put.key].lease)
        return put

    def _read_history(self, gets: Sequence[Operation], status: Status) -> Result:
        """Run each ``get`` at its revision, in one pass backwards through the history."""
        wanted = [get.revision or self.revision for get in gets]
        if max(wanted) > self.revision:
            return Result(Status.FUTURE_REVISION, self.revision)
        if min(wanted) < self.history.first - 1:
            return Result(Status.COMPACTED, self.revision)
        parts: list[Found] = [()] * len(gets)
        past = Keys(self.limits, self.revision)
        past.entries = self.entries.copy()
        for index in sorted(range(len(gets)), key=wanted.__getitem__, reverse=True):
            while past.revision > wanted[index]:
                for change in self.history.changes[past.revision]:
                    if change.old:
                        past.entries[change.key] = change.old
                    else:
                        del past.entries[change.key]
                past.revision -= 1
            parts[index] = past.find(gets[index].key, gets[index].end)
        return Result(status, self.revision, parts=tuple(parts))

    def _holds(self, comparison: Comparison) -> bool:
        key, field, relation, expected = comparison
        entry = self.entries.get(key)
        holds = RELATIONS[relation]
        if isinstance(expected, int):
            return holds(getattr(entry, field) if entry else 0, expected)
        if field == "lease":
            return holds(int((entry and entry.lease) or "0", 16), int(expected or "0", 16))
        return entry is not None and holds(bytes_of(entry.value), bytes_of(expected))

    def has_room(self, operations: Sequence[Operation]) -> bool:
        """Return whether the store is within its limit after these operations."""
        # Usually there is so much room that the entries need not be encoded.
        if self.byte_count + len(operations) * _ENTRY_BOUND_BYTES <= self.limits.store_bytes:
            return True
        puts = [op for op in operations if op.value is not None]
        size = self.byte_count + sum(entry_bytes(op.key, op.value or "", op.lease) for op in puts)
        if size > self.limits.store_bytes:
            # The entries that are overwritten or deleted make room. Two ranges may overlap.
            writes = [op for op in operations if op.op != "get"]
            removed = dict(pair for op in writes for pair in self.find(op.key, op.end))
            size -= sum(entry_bytes(key, old.value, old.lease) for key, old in removed.items())
        return size <= self.limits.store_bytes
