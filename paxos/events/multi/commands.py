"""Descriptions of transactions and of the commands on leases, from their logged fields.

``web/log/commands.js`` is the JavaScript port. Each function takes ``data``, which formats a key or
a value, because a sentence quotes all of them and a table does not.
"""

from collections.abc import Callable
from typing import Any, Final

from paxos.events.event_format import Event

Format = Callable[[Any], str]

_NO_END: Final = "\0"
_ON_ONE_LEASE: Final = frozenset({"renew", "revoke", "expire"})


def binary_size(data: Event) -> int:
    """Return the number of bytes in ``{"base64": ...}``."""
    return len(str(data["base64"]).replace("=", "")) * 3 // 4


def lease_text(command: Event) -> str | None:
    """Describe ``voters`` or a command on leases, or return ``None`` for any other command."""
    op = command.get("op")
    lease = command.get("lease")
    if op == "voters" and "value" in command:
        return f"voters {command['value']}"
    if op == "grant":
        return f"grant {f'lease {lease}' if lease else 'a lease'} of {command.get('ttl_s', 0)} s"
    if op == "leases":
        return f"read lease {lease}" if lease else "list the leases"
    return f"{op} lease {lease}" if op in _ON_ONE_LEASE and lease else None


def txn_text(txn: Event, data: Format, equals: str) -> str:
    """Describe a transaction by the main operation of each branch and by its comparison."""
    text = _branch_text(txn["then"], data, equals)
    comparisons = txn["comparisons"]
    if not comparisons:
        return text
    own_key = main_operation(txn["then"]).get("key")
    text += f" if {_comparison_text(comparisons[0], own_key, data)}"
    if len(comparisons) > 1:
        text += f" (+{len(comparisons) - 1})"
    otherwise = txn["otherwise"]
    return f"{text}, else {_branch_text(otherwise, data, equals)}" if otherwise else text


def main_operation(operations: list[Event]) -> Event:
    """Return the first write, or else the first read, or else an empty mapping."""
    return next((op for op in operations if op["op"] != "get"), next(iter(operations), {}))


def range_text(operation: Event, data: Format) -> str:
    """Describe the key, or the range of keys, of an operation or a watch."""
    key, end = operation["key"], operation.get("end")
    if end is None:
        return data(key)
    if end == _NO_END:
        return "all keys" if key == _NO_END else f"keys from {data(key)}"
    are_texts = isinstance(key, str) and isinstance(end, str) and key and end
    if are_texts and key[:-1] == end[:-1] and ord(key[-1]) + 1 == ord(end[-1]):
        return f"prefix {data(key)}"
    return f"keys from {data(key)} below {data(end)}"


def _branch_text(operations: list[Event], data: Format, equals: str) -> str:
    if not operations:
        return "do nothing"
    operation = main_operation(operations)
    text = f"{operation['op']} {range_text(operation, data)}"
    text += f"{equals}{data(operation['value'])}" if "value" in operation else ""
    text += f" with lease {operation['lease']}" if "lease" in operation else ""
    text += f" at revision {operation['revision']}" if "revision" in operation else ""
    return text if len(operations) == 1 else f"{text} (+{len(operations) - 1})"


def _comparison_text(comparison: Event, own_key: object, data: Format) -> str:
    key, field, relation, expected = (
        comparison[name] for name in ("key", "field", "relation", "expected")
    )
    if field in {"created", "modified", "version"} and (relation, expected) == ("=", 0):
        return "missing" if key == own_key else f"{data(key)} is missing"
    shown = expected if isinstance(expected, int) else data(expected)
    return f"{field}({data(key)}) {relation} {shown}"
