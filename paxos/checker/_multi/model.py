"""The checker's own model of the key-value store. It shares no code with the nodes' store.

Commands and results have the form that they have in the event log.
"""

import hashlib
import json
from collections.abc import Mapping
from typing import Any, Final, Self

from paxos.checker._multi.kinds import ORIGINAL_DISK
from paxos.events import Line, logged_value, show

MAX_STORE_BYTES: Final = 8 * 1024 * 1024
BYTES_PER_KEY: Final = 100
MAX_CLIENT_SESSION_COUNT: Final = 4096

COMMAND_FIELDS: Final = ("session", "number", "op", "key", "value", "compare", "expected", "end")
_REQUIRED: Final = {
    "put": ("value",),
    "delete": (),
    "cas": ("compare", "expected"),
    "get": (),
    "range": (),
    "admit": ("value", "expected"),
}
OPERATIONS: Final = frozenset(_REQUIRED)
WRITES: Final = frozenset({"put", "delete", "cas"})
_NO_ENTRY: Final = {"value": None, "created": 0, "modified": 0, "version": 0}
_SESSION_FIELDS: Final = {"number": int, "status": str, "revision": int, "found": bool}
_ENTRY_FIELDS: Final = {"value": str, "created": int, "modified": int, "version": int}
_compact: Final = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode


def sha256(text: str) -> str:
    """Return the digest by which events refer to a store or to the result of a range."""
    return hashlib.sha256(text.encode()).hexdigest()


def batch_text(commands: list[Line]) -> str:
    """Return the value of a slot that holds these commands."""
    return _compact([{key: one[key] for key in COMMAND_FIELDS if key in one} for one in commands])


def can_run(command: Line) -> bool:
    """Return whether a command is a known operation with its arguments in full."""
    return (
        command["op"] in _REQUIRED
        and all(name in command for name in _REQUIRED[command["op"]])
        and command.get("compare", "value") in _NO_ENTRY
        and not any(isinstance(one, dict) for one in command.values())
    )


def _size(key: str, value: str) -> int:
    return len(_compact(key).encode()) + len(_compact(value).encode()) + BYTES_PER_KEY


def _typed(found: Any, fields: dict[str, type]) -> Line:
    if any(type(found[name]) is not kind for name, kind in fields.items()):
        raise TypeError("a field has the wrong type")
    return {name: found[name] for name in fields}


class Model:
    """The store that results from running commands on an empty one, or on a saved one.

    Args:
        limits: the limits that the fuzzer has lowered, as in ``node_started``.

    Attributes:
        epoch: how many replacement disks ``admit`` commands have allowed to vote.
        disks: the admitted disk of each node that has one.
        entries: each key's value, version, and revisions of creation and last change.
    """

    def __init__(self, limits: Mapping[str, int] | None = None) -> None:
        self._limits = {} if limits is None else limits
        self.epoch = 0
        self.disks: dict[str, str] = {}
        self.revision = 1
        self.entries: dict[str, Line] = {}
        self._last_writes: dict[str, Line] = {}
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
            for key, entry in data["entries"].items():
                model.entries[key] = _typed(entry, _ENTRY_FIELDS)
                model._byte_count += _size(key, entry["value"])
            for session, last in data["sessions"].items():
                model._last_writes[session] = _typed(last, _SESSION_FIELDS)
                model._client_count += "/" not in session
        except (KeyError, TypeError, AttributeError, RecursionError) as error:
            raise ValueError("a field of a store is missing or has the wrong type") from error
        return model

    def run(self, command: Line) -> Line:
        """Run a command, and return its result without the session and the number."""
        match command["op"]:
            case "get":
                return self._result("ok", self.entries.get(command["key"]))
            case "range":
                return self._range(command["key"], command.get("end"))
            case "admit":
                return self._admit(command["key"], command["value"], command["expected"])
            case _:
                earlier = self.repeated_result(command["session"], command["number"])
                return earlier or self.write(command)

    def repeated_result(self, session: str, number: int) -> Line | None:
        """Return the result of a repeated or superseded write, or ``None`` if the write is new."""
        last = self._last_writes.get(session)
        if last is not None and number == last["number"]:
            return {key: last[key] for key in ("status", "revision", "found")} | {"repeated": True}
        node, *lent = session.split("/")
        is_of_replaced_disk = lent and lent[0] != self._disk(node)
        if is_of_replaced_disk or (last is not None and number < last["number"]):
            return self._result("superseded")
        return None

    def dump(self, *, with_sessions: bool = True) -> str:
        """Return the text that a checkpoint of this store has."""
        sessions = sorted(self._last_writes) if with_sessions else ()
        parts: dict[str, Any] = {
            "revision": self.revision,
            "entries": {key: self.entries[key] for key in sorted(self.entries)},
            "sessions": {name: self._last_writes[name] for name in sessions},
            "epoch": self.epoch,
            "disks": {node: self.disks[node] for node in sorted(self.disks)},
        }
        return _compact(parts)

    def first_difference(self, other: "Model") -> str:
        """Name the first key, or else session, that differs in another store. "" if none does."""
        for what, mine, theirs in (
            ("key", self.entries, other.entries),
            ("session", self._last_writes, other._last_writes),
        ):
            for name in sorted(mine.keys() | theirs.keys()):
                if mine.get(name) != theirs.get(name):
                    return f"the {what} {show('value', name)}"
        return ""

    def _limit(self, name: str, usual: int) -> int:
        limit = self._limits.get(name)
        return limit if type(limit) is int else usual

    def _disk(self, node: str) -> str:
        return self.disks.get(node, ORIGINAL_DISK)

    def _result(self, status: str, entry: Line | None = None) -> Line:
        result = {"status": status, "revision": self.revision, "found": entry is not None}
        if entry is not None:
            result["entry"] = entry | {"value": logged_value(entry["value"])}
        return result

    def _range(self, first: str, end: str | None) -> Line:
        rows = [
            [key, *self.entries[key].values()]
            for key in sorted(self.entries)
            if key >= first and (end is None or key < end)
        ]
        listed = {"key_count": len(rows), "digest": sha256(_compact(rows))} if rows else {}
        return self._result("ok") | listed

    def _admit(self, node: str, disk: str, epoch: object) -> Line:
        old = self._disk(node)
        if epoch == self.epoch and disk not in {old, ORIGINAL_DISK}:
            for session in list(self._last_writes):
                if session.split("/")[:2] == [node, old]:
                    del self._last_writes[session]
            self.disks[node] = disk
            self.epoch += 1
        return self._result("ok" if self._disk(node) == disk else "mismatch")

    def write(self, command: Line) -> Line:
        """Run a write, even if it is a repeat."""
        session = command["session"]
        if "/" not in session and session not in self._last_writes:
            if self._client_count >= self._limit("client_session_count", MAX_CLIENT_SESSION_COUNT):
                return self._result("too_many_sessions")
            self._client_count += 1
        old = self.entries.get(command["key"])
        if "compare" in command and (old or _NO_ENTRY)[command["compare"]] != command["expected"]:
            status = "mismatch"
        else:
            status = self._set(command["key"], command.get("value"), old)
        self._last_writes[session] = {
            "number": command["number"],
            "status": status,
            "revision": self.revision,
            "found": old is not None,
        }
        return self._result(status, old)

    def _set(self, key: str, value: str | None, old: Line | None) -> str:
        """Store a value, or delete the key if ``value`` is ``None``. Return the status."""
        if value is None and old is None:
            return "ok"
        growth = 0 if value is None else _size(key, value)
        growth -= 0 if old is None else _size(key, old["value"])
        if self._byte_count + growth > self._limit("store_bytes", MAX_STORE_BYTES):
            return "store_full"
        self._byte_count += growth
        self.revision += 1
        if value is None:
            del self.entries[key]
        else:
            self.entries[key] = {
                "value": value,
                "created": self.revision if old is None else old["created"],
                "modified": self.revision,
                "version": 1 if old is None else old["version"] + 1,
            }
        return "ok"
