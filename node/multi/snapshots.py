"""Size limit and validation of the store in a snapshot that a peer has sent."""

import json
from typing import Any, Final

from node.wire.errors import WireError
from paxos.multi_protocol.commands import MAX_TTL_S, MIN_TTL_S, Status, are_voters
from paxos.multi_protocol.data import (
    MAX_KEY_BYTES,
    MAX_VALUE_BYTES,
    InvalidCommand,
    unpacked,
    validate_data,
    validate_lease_id,
)
from paxos.multi_protocol.limits import (
    MAX_CLIENT_SESSION_COUNT,
    MAX_LEASE_COUNT,
    MAX_OPEN_CALL_COUNT,
    MAX_STORE_BYTES,
    Limits,
)
from paxos.protocol import NodeId, node_name

_SESSION_BYTES: Final = 200
"""Upper bound on a session's size in a snapshot, with the longest name and the highest numbers."""
_LEASE_BYTES: Final = 64
"""The same for a lease."""
_STORE_FIELDS: Final = {"revision", "entries", "sessions", "epoch", "disks"}
_ENTRY_FIELDS: Final = {"value", "created", "modified", "version"}
_SESSION_FIELDS: Final = {"number", "status", "revision", "found"}
_STATUSES: Final = tuple(Status)


def snapshot_limit_bytes(member_count: int) -> int:
    """Return the size of a full store with as many sessions and leases as there can be."""
    session_count = MAX_CLIENT_SESSION_COUNT + member_count * MAX_OPEN_CALL_COUNT
    return MAX_STORE_BYTES + session_count * _SESSION_BYTES + MAX_LEASE_COUNT * _LEASE_BYTES


def are_members(voters: Any, members: tuple[NodeId, ...]) -> bool:
    """Return whether this is a valid list of voters, all of which are members."""
    is_valid = type(voters) is list and are_voters(voters)
    return is_valid and set(voters) <= set(map(node_name, members))


def check_store(text: str, max_number: int, members: tuple[NodeId, ...], limits: Limits) -> None:
    """Raise ``WireError`` unless the text is a store that can be loaded and run any command."""
    try:
        store = json.loads(text)
    except ValueError, RecursionError:
        raise WireError("bad snapshot", "the snapshot's store is not JSON") from None

    def need(is_valid: bool, part: str) -> None:
        if not is_valid:
            raise WireError("bad snapshot", f"the snapshot's store has invalid {part}")

    need(_has_fields(store, _STORE_FIELDS, "binary", "stamp", "leases", "voters"), "fields")
    need("voters" not in store or are_members(store["voters"], members), "voters")
    store = {"binary": [], "stamp": 0, "leases": {}} | store
    tables = "entries", "sessions", "disks", "leases"
    need(all(type(store[name]) is dict for name in tables), "fields")
    need(_is_number(store["revision"], max_number), "revision")
    need(_is_number(store["epoch"], limits.epoch_of(max_number)), "epoch")
    need(_is_number(store["stamp"], max_number), "stamp")
    leases = store["leases"]
    binary = store["binary"]
    need(len(leases) <= MAX_LEASE_COUNT, "leases")
    need(all(_is_lease(k, v, store["stamp"]) for k, v in leases.items()), "leases")
    # A stamp names the command that expires its lease, so no two leases may share one.
    need(len({stamp for _, stamp in leases.values()}) == len(leases), "leases")
    need(type(binary) is list and all(map(_is_binary_pair, binary)), "binary keys")
    need(len({unpacked(key) for key, _ in binary}) == len(binary), "binary keys")
    need(all(_is_text(key, MAX_KEY_BYTES) for key in store["entries"]), "entries")
    entries = (*store["entries"].values(), *(entry for _, entry in binary))
    need(all(_is_entry(entry, leases, max_number) for entry in entries), "entries")
    need(all(_is_session(k, v, max_number) for k, v in store["sessions"].items()), "sessions")
    names = (name for pair in store["disks"].items() for name in pair)
    need(all(_is_text(name, MAX_VALUE_BYTES) for name in names), "disks")


def _is_entry(entry: Any, leases: dict[str, Any], max_number: int) -> bool:
    return (
        _has_fields(entry, _ENTRY_FIELDS, "lease")
        and (
            _is_text(entry["value"], MAX_VALUE_BYTES) or _is_binary(entry["value"], MAX_VALUE_BYTES)
        )
        and _is_number(entry["created"], max_number)
        and _is_number(entry["modified"], max_number)
        and _is_number(entry["version"], max_number)
        and ("lease" not in entry or (type(entry["lease"]) is str and entry["lease"] in leases))
    )


def _is_session(name: str, last: Any, max_number: int) -> bool:
    return (
        _is_text(name, MAX_KEY_BYTES)
        and _has_fields(last, _SESSION_FIELDS, "deleted_count", "lease")
        and _is_number(last["number"], 2**63)
        and last["status"] in _STATUSES
        and _is_number(last["revision"], max_number)
        and type(last["found"]) is bool
        and _is_number(last.get("deleted_count", 0), max_number)
        and ("lease" not in last or _is_lease_id(last["lease"]))
    )


def _is_lease(name: str, lease: Any, last_stamp: int) -> bool:
    return (
        _is_lease_id(name)
        and _is_pair(lease)
        and _is_number(lease[0], MAX_TTL_S)
        and lease[0] >= MIN_TTL_S
        and _is_number(lease[1], last_stamp)
    )


def _is_lease_id(name: object) -> bool:
    try:
        validate_lease_id(name)
    except InvalidCommand:
        return False
    return True


def _is_binary_pair(item: Any) -> bool:
    return _is_pair(item) and _is_binary(item[0], MAX_KEY_BYTES)


def _is_binary(item: object, max_bytes: int) -> bool:
    """Return whether this is the JSON of bytes that are not UTF-8."""
    if not _has_fields(item, {"base64"}):
        return False
    try:
        validate_data("data", unpacked(item), max_bytes)
    except ValueError, TypeError:
        return False
    return True


def _is_pair(item: object) -> bool:
    return type(item) is list and len(item) == 2


def _has_fields(item: object, names: set[str], *optional: str) -> bool:
    return type(item) is dict and item.keys() - optional == names


def _is_number(number: object, maximum: int) -> bool:
    return type(number) is int and 0 <= number <= maximum


def _is_text(text: object, max_bytes: int) -> bool:
    try:
        return type(text) is str and len(text.encode()) <= max_bytes
    except UnicodeEncodeError:
        return False
