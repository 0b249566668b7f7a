"""Lookup of an event's protocol and the types of its fields in the event catalogue."""

from typing import Final

from paxos.events import CATALOGUE, messages
from paxos.protocols import ProtocolName

EVENTS: Final = CATALOGUE["events"]
ANY: Final = "any"
"""The type of a nested field that the catalogue does not describe."""

PARTS: Final = {
    "value": {"bytes": "int", "sha256": "text"},
    "proposal": {"ballot": "ballot", "value": "value"},
    "learned": {"ballot": "ballot", "value": "value", "acceptors": "nodes"},
    "pair": {"slot": "instance", "ballot": "ballot", "value": "value"},
    "slot_value": {"slot": "instance", "value": "value"},
}
"""The nested fields of each type that always has the same ones."""
ENTRIES: Final = {
    "nodes": "node",
    "pairs": "pair",
    "slot_values": "slot_value",
    "commands": "object",
    "results": "object",
    "rules": "object",
}
"""The type of the entries of each type of list."""
INTEGERS: Final = frozenset({"int", "instance", "slot"})
OBJECTS: Final = frozenset({*PARTS, "state", "fault", "numbers", "txn"} - {"value"})
_WITHOUT_PARTS: Final = INTEGERS | {"bool", "text", "node", "ballot", "line"}

_NAMES: Final = list(EVENTS)
_MULTI_EVENTS: Final = frozenset(_NAMES[_NAMES.index("multi_recovered") :])
"""The catalogue lists the events of Multi-Paxos last."""


def protocol_of(event: str) -> ProtocolName | None:
    """Return the only protocol that logs an event, or ``None`` if both do."""
    if event in _MULTI_EVENTS:
        return ProtocolName.MULTI
    is_message = event in messages.SENT or event in messages.RECEIVED
    return ProtocolName.SINGLE if is_message or "instance" in EVENTS[event]["fields"] else None


def fields_of(event: str) -> dict[str, str]:
    """Return the type of each field of an event, including those of the header."""
    fields = CATALOGUE["header"] | EVENTS[event]["fields"]
    return {name.removesuffix("?"): kind.removesuffix("?") for name, kind in fields.items()}


def is_always_given(event: str, path: str) -> bool:
    """Return whether every such event has a field that is not null at this path."""
    kind = (CATALOGUE["header"] | EVENTS[event]["fields"]).get(path, "?")
    return not kind.endswith("?")


def type_at(event: str, path: str) -> str:
    """Return the type of the field at a dotted path.

    Raises:
        ValueError: there is no such nested field. The message says what to write instead.
    """
    parent, *names = path.split(".")
    kind = fields_of(event)[parent]
    for name in names:
        if kind in ENTRIES:
            if not name.isdecimal():
                raise ValueError(f"{parent} is a list; write {parent}.0 for its first entry")
            kind = ENTRIES[kind]
        elif kind in PARTS:
            if name not in PARTS[kind]:
                raise ValueError(
                    f"{parent} has no field {name!r}; use {example_paths(parent, kind)}"
                )
            kind = PARTS[kind][name]
        elif kind in _WITHOUT_PARTS:
            raise ValueError(f"{parent} has no nested fields; write a condition on {parent} itself")
        else:
            return ANY
        parent += f".{name}"
    return kind


def is_batch(event: str, path: str) -> bool:
    """Return whether a field of a Multi-Paxos event is the value of a slot."""
    return "slot" in fields_of(event) and type_at(event, path) == "value"


def example_paths(path: str, kind: str) -> str:
    """Suggest paths into a list or an object."""
    if kind in ENTRIES:
        return example_paths(f"{path}.0", ENTRIES[kind])
    return " or ".join(f"{path}.{name}" for name in PARTS.get(kind, ["FIELD"]))
