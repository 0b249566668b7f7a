"""The checker's own model of the key-value store. It shares no code with the nodes' store.

Commands and results have the form that they have in the event log.
"""

import hashlib
import json
from typing import Any, Final

from paxos.checker._multi.kinds import ORIGINAL_DISK
from paxos.events import Line, logged_value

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
_NO_ENTRY: Final = {"value": None, "created": 0, "modified": 0, "version": 0}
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


class Model:
    """The store that results from running commands on an empty one.

    Attributes:
        epoch: how many replacement disks ``admit`` commands have allowed to vote.
        disks: the admitted disk of each node that has one.
    """

    def __init__(self) -> None:
        self.epoch = 0
        self.disks: dict[str, str] = {}
        self._revision = 1
        self._entries: dict[str, Line] = {}
        self._last_writes: dict[str, Line] = {}
        self._byte_count = 0
        self._client_count = 0

    def run(self, command: Line) -> Line:
        """Run a command, and return its result without the session and the number."""
        match command["op"]:
            case "get":
                return self._result("ok", self._entries.get(command["key"]))
            case "range":
                return self._range(command["key"], command.get("end"))
            case "admit":
                return self._admit(command["key"], command["value"], command["expected"])
            case _:
                earlier = self.repeated_result(command["session"], command["number"])
                return earlier or self._first_write(command)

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

    def digest(self) -> str:
        """Return the digest that a checkpoint of this store has."""
        parts: dict[str, Any] = {
            "revision": self._revision,
            "entries": {key: self._entries[key] for key in sorted(self._entries)},
            "sessions": {name: self._last_writes[name] for name in sorted(self._last_writes)},
            "epoch": self.epoch,
            "disks": {node: self.disks[node] for node in sorted(self.disks)},
        }
        return sha256(_compact(parts))

    def _disk(self, node: str) -> str:
        return self.disks.get(node, ORIGINAL_DISK)

    def _result(self, status: str, entry: Line | None = None) -> Line:
        result = {"status": status, "revision": self._revision, "found": entry is not None}
        if entry is not None:
            result["entry"] = entry | {"value": logged_value(entry["value"])}
        return result

    def _range(self, first: str, end: str | None) -> Line:
        rows = [
            [key, *self._entries[key].values()]
            for key in sorted(self._entries)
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

    def _first_write(self, command: Line) -> Line:
        session = command["session"]
        if "/" not in session and session not in self._last_writes:
            if self._client_count == MAX_CLIENT_SESSION_COUNT:
                return self._result("too_many_sessions")
            self._client_count += 1
        old = self._entries.get(command["key"])
        if "compare" in command and (old or _NO_ENTRY)[command["compare"]] != command["expected"]:
            status = "mismatch"
        else:
            status = self._set(command["key"], command.get("value"), old)
        self._last_writes[session] = {
            "number": command["number"],
            "status": status,
            "revision": self._revision,
            "found": old is not None,
        }
        return self._result(status, old)

    def _set(self, key: str, value: str | None, old: Line | None) -> str:
        """Store a value, or delete the key if ``value`` is ``None``. Return the status."""
        if value is None and old is None:
            return "ok"
        growth = 0 if value is None else _size(key, value)
        growth -= 0 if old is None else _size(key, old["value"])
        if self._byte_count + growth > MAX_STORE_BYTES:
            return "store_full"
        self._byte_count += growth
        self._revision += 1
        if value is None:
            del self._entries[key]
        else:
            self._entries[key] = {
                "value": value,
                "created": self._revision if old is None else old["created"],
                "modified": self._revision,
                "version": 1 if old is None else old["version"] + 1,
            }
        return "ok"
