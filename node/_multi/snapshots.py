"""Size limit and validation of the store in a snapshot that a peer has sent."""

import json
from typing import Any, Final

from node.codec import WireError
from paxos._multi.commands import Entry, Status
from paxos._multi.data import MAX_KEY_BYTES, MAX_VALUE_BYTES
from paxos._multi.limits import MAX_CLIENT_SESSION_COUNT, MAX_OPEN_CALL_COUNT, MAX_STORE_BYTES
from paxos._multi.messages import EPOCH_SLOT_COUNT

_SESSION_BYTES: Final = 200
"""Upper bound on a session's size in a snapshot, with the longest name and the highest numbers."""
_STORE_FIELDS: Final = {"revision", "entries", "sessions", "epoch", "disks"}
_ENTRY_FIELDS: Final = set(Entry._fields) - {"lease"}
_SESSION_FIELDS: Final = {"number", "status", "revision", "found"}
_STATUSES: Final = tuple(Status)


def snapshot_limit_bytes(member_count: int) -> int:
    """Return the size of a full store in which all clients and nodes use all their sessions."""
    session_count = MAX_CLIENT_SESSION_COUNT + member_count * MAX_OPEN_CALL_COUNT
    return MAX_STORE_BYTES + session_count * _SESSION_BYTES


def check_store(text: str, max_number: int) -> None:
    """Raise ``WireError`` unless the text is a store that can be loaded and run any command."""
    try:
        store = json.loads(text)
    except (ValueError, RecursionError):
        raise WireError("bad snapshot", "the snapshot's store is not JSON") from None

    def need(is_valid: bool, part: str) -> None:
        if not is_valid:
            raise WireError("bad snapshot", f"the snapshot's store has invalid {part}")

    need(_has_fields(store, _STORE_FIELDS), "fields")
    need(all(type(store[name]) is dict for name in ("entries", "sessions", "disks")), "fields")
    need(_is_number(store["revision"], max_number), "revision")
    need(_is_number(store["epoch"], max_number // EPOCH_SLOT_COUNT), "epoch")
    need(all(_is_entry(k, v, max_number) for k, v in store["entries"].items()), "entries")
    need(all(_is_session(k, v, max_number) for k, v in store["sessions"].items()), "sessions")
    names = (name for pair in store["disks"].items() for name in pair)
    need(all(_is_text(name, MAX_VALUE_BYTES) for name in names), "disks")


def _is_entry(key: str, entry: Any, max_number: int) -> bool:
    return (
        _is_text(key, MAX_KEY_BYTES)
        and _has_fields(entry, _ENTRY_FIELDS)
        and _is_text(entry["value"], MAX_VALUE_BYTES)
        and _is_number(entry["created"], max_number)
        and _is_number(entry["modified"], max_number)
        and _is_number(entry["version"], max_number)
    )


def _is_session(name: str, last: Any, max_number: int) -> bool:
    return (
        _is_text(name, MAX_KEY_BYTES)
        and _has_fields(last, _SESSION_FIELDS)
        and _is_number(last["number"], 2**63)
        and last["status"] in _STATUSES
        and _is_number(last["revision"], max_number)
        and type(last["found"]) is bool
    )


def _has_fields(item: object, names: set[str]) -> bool:
    return type(item) is dict and item.keys() == names


def _is_number(number: object, most: int) -> bool:
    return type(number) is int and 0 <= number <= most


def _is_text(text: object, max_bytes: int) -> bool:
    try:
        return type(text) is str and len(text.encode()) <= max_bytes
    except UnicodeEncodeError:
        return False
