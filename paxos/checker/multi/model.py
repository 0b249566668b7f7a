"""The checker's own model of the key-value store. It shares no code with the nodes' store.

Commands and results have the form that they have in the event log.
"""

import copy
import json
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Final, NamedTuple, Self

from paxos.checker.multi.commands import RELATIONS, WRITES
from paxos.checker.multi.data import (
    Data,
    Key,
    Range,
    bytes_of,
    compact,
    data_of,
    is_in_full,
    json_size,
    key_of,
    sha256,
    shortened,
)
from paxos.checker.multi.kinds import ORIGINAL_DISK
from paxos.checker.multi.labels import quoted_key
from paxos.events import Event

MAX_STORE_BYTES: Final = 8 * 1024 * 1024
BYTES_PER_KEY: Final = 100
BYTES_PER_LEASED_KEY: Final = 132
MAX_CLIENT_SESSION_COUNT: Final = 4096
MAX_LEASE_COUNT: Final = 1024
FIRST_LEASE_ID: Final = 1 << 32

_NO_ENTRY: Final[Event] = {"value": None, "created": 0, "modified": 0, "version": 0}
_SESSION_FIELDS: Final = {"number": int, "status": str, "revision": int, "found": bool}
_OPTIONAL_SESSION_FIELDS: Final = {"deleted_count": int, "lease": str}
_ENTRY_NUMBERS: Final = {"created": int, "modified": int, "version": int}

Replaced = dict[Key, Event | None]
"""Former entries. ``None`` means that the key was missing."""


class Change(NamedTuple):
    """A write or a delete of one key, with its entries before and after."""

    key: Key
    old: Event | None
    new: Event | None


class Lease(NamedTuple):
    """A lease's time to live, and the stamp of its grant or last renewal."""

    ttl_s: int
    stamp: int


def entry_size(key: Key, entry: Event) -> int:
    """Return how much an entry counts towards a limit."""
    overhead = BYTES_PER_LEASED_KEY if "lease" in entry else BYTES_PER_KEY
    return json_size(data_of(key)) + json_size(entry["value"]) + overhead


def _typed(
    decoded: Any, fields: Mapping[str, type], optional: Mapping[str, type] | None = None
) -> Event:
    if optional:
        fields = {**fields, **{name: kind for name, kind in optional.items() if name in decoded}}
    if any(type(decoded[name]) is not kind for name, kind in fields.items()):
        raise TypeError("a field has the wrong type")
    return {name: decoded[name] for name in fields}


class Model:
    """The store that results from running commands on an empty one, or on a saved one.

    Args:
        limits: the limits that the fuzzer has lowered, as in ``node_started``.

    Attributes:
        epoch: how many epochs have ended. An ``admit`` or ``voters`` that takes effect ends one.
            The model knows no slots, so its user advances this after an epoch's last slot.
        voters: the nodes that the last effective ``voters`` command named; none before the first.
        disks: the admitted disk of each node that has one.
        entries: each key's value, version, revisions of creation and last change, and any lease.
        changes: what the latest revision changed, if this model made it.
        replaced_since: returns the entry at a revision of each key in a range that has changed
            since, or ``None`` if that is unknown. The model itself keeps no history.
    """

    def __init__(self, limits: Mapping[str, int] | None = None) -> None:
        self._limits = {} if limits is None else limits
        self.epoch = 0
        self.disks: dict[str, str] = {}
        self.voters: list[str] = []
        self.revision = 1
        self.entries: dict[Key, Event] = {}
        self.leases: dict[str, Lease] = {}
        self.changes: list[Change] = []
        self.replaced_since: Callable[[Range, int], Replaced | None] = lambda _keys, _at: None
        self._stamp = 0
        self._attached: defaultdict[str, set[Key]] = defaultdict(set)
        self._last_writes: dict[str, Event] = {}
        self._byte_count = 0
        self._client_count = 0

    @classmethod
    def load(cls, text: str, limits: Mapping[str, int] | None = None) -> Self:
        """Return the store that :meth:`dump` or a node wrote, or an empty one for an empty text.

        Raises:
            ValueError: the text is not a store.
        """
        model = cls(limits)
        if not text:
            return model
        try:
            data = json.loads(text)
            model.revision, model.epoch = _typed(data, {"revision": int, "epoch": int}).values()
            model.disks = _typed(data["disks"], dict.fromkeys(data["disks"], str))
            model.voters = list(map(str, data.get("voters", ())))
            model._stamp = int(data.get("stamp", 0))
            for name, lease in data.get("leases", {}).items():
                model.leases[name] = Lease(*map(int, lease))
            for key, entry in (*data["entries"].items(), *data.get("binary", ())):
                is_binary = type(entry["value"]) is dict and is_in_full(entry["value"])
                value = _typed(entry, {"value": dict if is_binary else str})
                model._replace(key_of(key), value | _typed(entry, _ENTRY_NUMBERS, {"lease": str}))
            for session, last in data["sessions"].items():
                model._last_writes[session] = _typed(
                    last, _SESSION_FIELDS, _OPTIONAL_SESSION_FIELDS
                )
                model._client_count += "/" not in session
        except (KeyError, TypeError, AttributeError, OverflowError, RecursionError) as error:
            raise ValueError("a field of a store is missing or has the wrong type") from error
        return model

    def run(self, command: Event) -> Event:
        """Run a command, and return its result without the session and the number."""
        if command["op"] in WRITES:
            earlier = self.repeated_result(command["session"], command["number"])
            return earlier or self.write(command)
        return self.execute(command)

    def repeated_result(self, session: str, number: int) -> Event | None:
        """Return the result of a repeated or superseded write, or ``None`` if the write is new."""
        last = self._last_writes.get(session)
        if last is not None and number == last["number"]:
            return {key: v for key, v in last.items() if key != "number"} | {"repeated": True}
        node, *lent = session.split("/")
        is_of_replaced_disk = lent and lent[0] != self._disk(node)
        if is_of_replaced_disk or (last is not None and number < last["number"]):
            return self._result("superseded")
        return None

    def refuses_session(self, session: str) -> bool:
        """Return whether this is a client's new session, and the store has no room for it."""
        if "/" in session or session in self._last_writes:
            return False
        return self._client_count >= self._limit("client_session_count", MAX_CLIENT_SESSION_COUNT)

    def write(self, command: Event) -> Event:
        """Run a write, even if it is a repeat."""
        session = command["session"]
        if self.refuses_session(session):
            return self._result("too_many_sessions")
        if "/" not in session and session not in self._last_writes:
            self._client_count += 1
        result = self.execute(command)
        self._last_writes[session] = {"number": command["number"]} | {
            name: result[name]
            for name in (*_SESSION_FIELDS, *_OPTIONAL_SESSION_FIELDS)
            if name in result
        }
        return result

    def dump(self, *, with_sessions: bool = True) -> str:
        """Return the text that a checkpoint of this store has."""
        sessions = sorted(self._last_writes) if with_sessions else ()
        texts = sorted(key for key in self.entries if isinstance(key, str))
        binary = sorted(key for key in self.entries if isinstance(key, bytes))
        parts: dict[str, Any] = {
            "revision": self.revision,
            "entries": {key: self.entries[key] for key in texts},
            "sessions": {name: self._last_writes[name] for name in sessions},
            "epoch": self.epoch,
            "disks": {node: self.disks[node] for node in sorted(self.disks)},
        }
        optional = {
            "binary": [[data_of(key), self.entries[key]] for key in binary],
            "stamp": self._stamp,
            "leases": {name: self.leases[name] for name in sorted(self.leases)},
            "voters": self.voters,
        }
        return compact(parts | {name: part for name, part in optional.items() if part})

    def first_difference(self, other: Model) -> str:
        """Name the first key, lease, session or list that differs in another store, if any does."""
        parts: list[tuple[str, Mapping[Any, object], Mapping[Any, object]]] = [
            ("key", self.entries, other.entries),
            ("lease", self.leases, other.leases),
            ("session", self._last_writes, other._last_writes),
        ]
        for what, mine, theirs in parts:
            for name in sorted(mine.keys() | theirs.keys(), key=bytes_of):
                if mine.get(name) != theirs.get(name):
                    return f"the {what} {quoted_key(name)}"
        return "" if self.voters == other.voters else "the list of voters"

    def copy(self) -> Self:
        """Return a store for :meth:`execute`. It has its own keys and leases, but not sessions."""
        other = copy.copy(self)
        other.entries = dict(self.entries)
        other.leases = dict(self.leases)
        other._attached = defaultdict(set, {k: set(keys) for k, keys in self._attached.items()})
        return other

    def execute(self, command: Event) -> Event:
        """Run a command without regard to its session."""
        match command["op"]:
            case "get":
                return self._result("ok", self.entries.get(command["key"]))
            case "range":
                return self._range(command["key"], command.get("end"))
            case "admit":
                return self._admit(command["key"], command["value"], command["expected"])
            case "voters":
                return self._set_voters(command["value"], command["expected"])
            case "txn" | "query":
                return self._transact(command["txn"])
            case "grant":
                return self._grant(command.get("lease"), command["ttl_s"])
            case "renew" | "revoke" | "expire":
                return self._change_lease(command)
            case "leases":
                return self._list_leases(command.get("lease"))
            case _:
                return self._write_key(command)

    def _limit(self, name: str, usual: int) -> int:
        limit = self._limits.get(name)
        return limit if type(limit) is int else usual

    def _disk(self, node: str) -> str:
        return self.disks.get(node, ORIGINAL_DISK)

    def _result(self, status: str, entry: Event | None = None) -> Event:
        result = {"status": status, "revision": self.revision, "found": entry is not None}
        if entry is not None:
            result["entry"] = entry | {"value": shortened(entry["value"])}
        return result

    def _admit(self, node: str, disk: str, epoch: object) -> Event:
        old = self._disk(node)
        if epoch == self.epoch and disk not in {old, ORIGINAL_DISK}:
            for session in list(self._last_writes):
                if session.split("/")[:2] == [node, old]:
                    del self._last_writes[session]
            self.disks[node] = disk
            self.epoch += 1
        return self._result("ok" if self._disk(node) == disk else "mismatch")

    def _set_voters(self, names: str, epoch: object) -> Event:
        if epoch != self.epoch:
            return self._result("mismatch")
        self.voters = names.split()
        self.epoch += 1
        return self._result("ok")

    # --- keys -----------------------------------------------------------------------------

    def _find(self, keys: Range) -> list[Key]:
        if keys.only is not None:
            return [keys.only] if keys.only in self.entries else []
        return sorted(filter(keys.__contains__, self.entries), key=bytes_of)

    def _rows(self, keys: Iterable[Key]) -> list[list[object]]:
        return [[data_of(key), *self.entries[key].values()] for key in keys]

    def _range(self, first: str, end: str | None) -> Event:
        is_empty = end is not None and end <= first
        rows = [] if is_empty else self._rows(self._find(Range({"key": first, "end": end or "\0"})))
        listed = {"key_count": len(rows), "digest": sha256(compact(rows))} if rows else {}
        return self._result("ok") | listed

    def _write_key(self, command: Event) -> Event:
        key = command["key"]
        old = self.entries.get(command["key"])
        if "compare" in command and (old or _NO_ENTRY)[command["compare"]] != command["expected"]:
            return self._result("mismatch", old)
        if "value" in command:
            changes = [self._put(key, command["value"])]
        else:
            changes = [self._replace(key, None)] if old else []
        return self._result("ok" if self._commit(changes) else "store_full", old)

    def _transact(self, txn: Event) -> Event:
        holds = all(map(self._holds, txn["comparisons"]))
        operations = txn["then" if holds else "otherwise"]
        if refusal := next(filter(None, map(self._refusal, operations)), None):
            return self._result(refusal)
        changes = []
        parts = []
        for op in operations:
            keys = self._find(Range(op))
            rows = self._old_rows(op, keys) if op.get("revision") else self._rows(keys)
            if rows is None:
                return self._result("compacted")
            parts.append(rows)
            if op["op"] == "put":
                old = self.entries.get(key := key_of(op["key"]), _NO_ENTRY)
                value = (old if op.get("ignore_value") else op)["value"]
                lease = (old if op.get("ignore_lease") else op).get("lease")
                changes.append(self._put(key, value, lease))
            elif op["op"] == "delete":
                changes += [self._replace(key, None) for key in keys]
        if not self._commit(changes):
            return self._result("store_full")
        result = self._result("ok" if holds else "mismatch")
        if parts:
            result |= {"key_count": sum(map(len, parts)), "digest": sha256(compact(parts))}
        if deleted_count := sum(change.new is None for change in changes):
            result["deleted_count"] = deleted_count
        return result

    def _refusal(self, operation: Event) -> str | None:
        needs_key = operation.get("ignore_value") or operation.get("ignore_lease")
        if needs_key and key_of(operation["key"]) not in self.entries:
            return "no_key"
        if "lease" in operation and operation["lease"] not in self.leases:
            return "no_lease"
        return "future_revision" if operation.get("revision", 0) > self.revision else None

    def _old_rows(self, get: Event, current: list[Key]) -> list[list[object]] | None:
        """Return what a read finds at its revision, or ``None`` if that is unknown."""
        is_old = get["revision"] < self.revision
        replaced = self.replaced_since(Range(get), get["revision"]) if is_old else {}
        if replaced is None:
            return None
        entries = {key: self.entries[key] for key in current} | replaced
        keys = sorted(entries, key=bytes_of)
        return [[data_of(key), *entry.values()] for key in keys if (entry := entries[key])]

    def _holds(self, comparison: Event) -> bool:
        entry = self.entries.get(key_of(comparison["key"]), _NO_ENTRY)
        field = comparison["field"]
        expected = comparison["expected"]
        actual = entry.get(field)
        if field == "lease":
            actual, expected = (int(lease or "0", 16) for lease in (actual, expected))
        elif field == "value":
            if actual is None:
                return False
            actual, expected = (bytes_of(key_of(data)) for data in (actual, expected))
        return RELATIONS[comparison["relation"]](actual, expected)

    def _put(self, key: Key, value: Data, lease: str | None = None) -> Change:
        old = self.entries.get(key, _NO_ENTRY)
        revision = self.revision + 1
        entry = {
            "value": value,
            "created": old["created"] or revision,
            "modified": revision,
            "version": old["version"] + 1,
        }
        return self._replace(key, entry | {"lease": lease} if lease else entry)

    def _replace(self, key: Key, new: Event | None) -> Change:
        old = self.entries.pop(key, None)
        if old is not None:
            self._byte_count -= entry_size(key, old)
            if "lease" in old:
                self._attached[old["lease"]].remove(key)
        if new is not None:
            self.entries[key] = new
            self._byte_count += entry_size(key, new)
            if "lease" in new:
                self._attached[new["lease"]].add(key)
        return Change(key, old, new)

    def _commit(self, changes: list[Change]) -> bool:
        """Make the changes a revision, or undo them if they do not fit. Return whether they fit."""
        if not changes:
            return True
        if self._byte_count > self._limit("store_bytes", MAX_STORE_BYTES):
            for change in reversed(changes):
                self._replace(change.key, change.old)
            return False
        self.revision += 1
        self.changes = changes
        return True

    # --- leases ---------------------------------------------------------------------------

    def _grant(self, chosen: str | None, ttl_s: int) -> Event:
        if chosen in self.leases:
            return self._result("lease_exists")
        if len(self.leases) >= self._limit("lease_count", MAX_LEASE_COUNT):
            return self._result("too_many_leases")
        self._stamp += 1
        while (name := chosen or f"{FIRST_LEASE_ID + self._stamp:x}") in self.leases:
            self._stamp += 1
        self.leases[name] = Lease(ttl_s, self._stamp)
        return self._result("ok") | {"lease": name}

    def _change_lease(self, command: Event) -> Event:
        name = command["lease"]
        if (lease := self.leases.get(name)) is None:
            return self._result("no_lease")
        if command["op"] == "renew":
            self._stamp += 1
            self.leases[name] = Lease(lease.ttl_s, self._stamp)
            return self._result("ok") | {"ttl_s": lease.ttl_s}
        # The number of an ``expire`` is the stamp that its node has timed.
        if command["op"] == "expire" and command["number"] != lease.stamp:
            return self._result("mismatch")
        self._commit([self._replace(key, None) for key in self._keys_of(name)])
        del self.leases[name], self._attached[name]
        return self._result("ok")

    def _keys_of(self, lease: str) -> list[Key]:
        return sorted(self._attached[lease], key=bytes_of)

    def _list_leases(self, only: str | None) -> Event:
        rows = [
            [name, *self.leases[name], [data_of(key) for key in self._keys_of(name) if only]]
            for name in (sorted(self.leases) if only is None else self.leases.keys() & {only})
        ]
        listed = {"lease_count": len(rows), "digest": sha256(compact(rows))} if rows else {}
        return self._result("ok") | listed
