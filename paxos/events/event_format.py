"""Log events: schema validation, canonical encoding and event IDs."""

import hashlib
import json
import re
from collections.abc import Callable
from functools import lru_cache
from pathlib import Path
from typing import Any, Final

from paxos.limits import MAX_ERROR_COUNT, shortened

Event = dict[str, Any]
"""One log event: the header fields, then the fields of its event type."""

# importlib.resources would add zipfile and tempfile to the start of every node and command.
CATALOGUE: Final[dict[str, Any]] = json.loads(
    Path(__file__).with_name("catalogue.json").read_text(encoding="utf-8")
)
"""``catalogue.json``: every event with its fields, its meaning and its sentences."""

SCHEMA_VERSION: Final[int] = CATALOGUE["version"]
HEADER: Final[tuple[str, ...]] = tuple(CATALOGUE["header"])

NO_BALLOT: Final = "0.n0"
"""The logged form of "no ballot", which is lower than every ballot."""
LONG_VALUE_BYTES: Final = 256
"""A value longer than this in UTF-8 is logged as its length and digest."""

# The web UI reads integers as doubles, and integers from INT_LIMIT up round to 2^63 or more.
# With this limit, Python and JavaScript reject the same integers.
INT_LIMIT: Final = 2**63 - 512

# Limit the number of digits, because Python refuses to parse an integer with thousands of digits.
_NODE = re.compile(r"n[1-9][0-9]{0,15}|g[1-9]|orchestrator")
_BALLOT = re.compile(r"(0|[1-9][0-9]{0,15})\.(n(?:0|[1-9][0-9]{0,15})|g[1-9])")
_LINE = re.compile(rf"({_NODE.pattern})/[1-9][0-9]{{0,15}}/[1-9][0-9]{{0,15}}")

# The order of each event's fields when encoded. Optional fields keep their position.
_FIELDS: Final[dict[str, dict[str, str]]] = {
    event: {name.removesuffix("?"): kind for name, kind in entry["fields"].items()}
    for event, entry in CATALOGUE["events"].items()
}
_REQUIRED: Final[dict[str, frozenset[str]]] = {
    event: frozenset(name for name in entry["fields"] if not name.endswith("?"))
    for event, entry in CATALOGUE["events"].items()
}
_ORDER: Final[dict[str, tuple[str, ...]]] = {
    event: HEADER + tuple(fields) for event, fields in _FIELDS.items()
}
_encoder = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), allow_nan=False)


class LogFormatError(ValueError):
    """An event that does not match the log format. The message says what is wrong."""


def encode(event: Event) -> bytes:
    """Return the canonical bytes of an event, including the newline.

    Fields are written in the catalogue's order, without spaces, in UTF-8, so equal
    events give equal bytes on every Python version.

    Raises:
        LogFormatError: the event or a field is not in the catalogue, or a value has
            no canonical JSON form (a lone surrogate, NaN or infinity).
    """
    try:
        order = _ORDER[event["event"]]
    except KeyError:
        raise LogFormatError(f"no such event: {event.get('event')!r}") from None
    ordered = {name: event[name] for name in order if name in event}
    if len(ordered) != len(event):
        extra = sorted(set(event) - set(order))
        raise LogFormatError(f"{event['event']} has no field {', '.join(extra)}")
    try:
        return _encoder.encode(ordered).encode("utf-8") + b"\n"
    except ValueError as error:
        raise LogFormatError(f"{event['event']} cannot be written: {error}") from error


def decode(data: bytes | str) -> Event:
    """Parse one line of a log and validate it against the catalogue.

    Raises:
        LogFormatError: it is not a JSON object or does not match the schema. The
            message lists every problem.
    """
    try:
        line = json.loads(data)
    except (ValueError, RecursionError) as error:
        what = f"not JSON: {error}" if data.strip() else "it is blank"
        raise LogFormatError(what) from error
    if has_half_character(data, line):
        raise LogFormatError("it contains a lone surrogate, which is not valid Unicode")
    errors = problems(line)
    if errors:
        raise LogFormatError(shortened("; ".join(errors)))
    checked: Event = line
    return checked


def has_half_character(data: bytes | str, line: object) -> bool:
    """Return whether ``line``, parsed from the JSON ``data``, contains a lone surrogate.

    Such a character cannot be printed, and JSON can produce it only through an escape.
    """
    if isinstance(data, str):
        spelt = "\\ud" in data or "\\uD" in data
    else:
        spelt = b"\\ud" in data or b"\\uD" in data
    if not spelt:
        return False
    try:
        json.dumps(line, ensure_ascii=False).encode("utf-8")
    except UnicodeEncodeError:
        return True
    return False


def problems(event: object) -> list[str]:
    """Return the ways in which an event violates the schema; empty if it is valid."""
    if _is_valid(event):
        return []
    if not isinstance(event, dict):
        return ["a line must be a JSON object"]
    event_type = event.get("event")
    if not isinstance(event_type, str) or event_type not in _FIELDS:
        return [f"no such event: {_shown(event_type)}"]
    fields = _FIELDS[event_type]
    errors = []
    for name, kind in CATALOGUE["header"].items():
        if name not in event:
            errors.append(f"{event_type} lacks {name}")
        elif not _is(kind, event[name]):
            errors.append(f"{event_type}.{name} is not a valid {kind}: {_shown(event[name])}")
    if event.get("v") != SCHEMA_VERSION and not errors:
        errors.append(f"version {event['v']} is not {SCHEMA_VERSION}, the supported log version")
    if not errors and (event["incarnation"] < 1 or event["seq"] < 1):
        errors.append(f"{event_type}: incarnation and seq count from 1")
    errors.extend(
        f"{event_type} lacks {name}" for name in sorted(_REQUIRED[event_type] - event.keys())
    )
    for name, value in event.items():
        if len(errors) >= MAX_ERROR_COUNT:
            break
        if name in fields:
            if not _is(fields[name], value):
                errors.append(f"{event_type}.{name} is not a valid {fields[name]}: {_shown(value)}")
        elif name not in CATALOGUE["header"]:
            errors.append(f"{event_type} has no field {name}")
    return errors


def event_id_of(event: Event) -> str:
    """Return an event's ID, such as ``n1/2/417``, which other events use in ``cause``."""
    return f"{event['node']}/{event['incarnation']}/{event['seq']}"


def logged_value(value: str) -> str | dict[str, Any]:
    """Return a value as it is logged: unchanged, or as length and SHA-256 if it is long."""
    if len(value) <= LONG_VALUE_BYTES and value.isascii():
        return value
    data = value.encode("utf-8")
    if len(data) <= LONG_VALUE_BYTES:
        return value
    return {"bytes": len(data), "sha256": hashlib.sha256(data).hexdigest()}


@lru_cache(maxsize=256)
def node_key(name: str) -> int:
    """Return the integer by which a node name sorts: n5 is 5, and g1 is 101.

    Raises:
        LogFormatError: it is not a node name.
    """
    if not _NODE.fullmatch(name) and name != "n0":
        raise LogFormatError(f"invalid node name: {name!r:.80}")
    if name == "orchestrator":
        return 0
    return int(name[1:]) + (100 if name[0] == "g" else 0)


def ballot_key(ballot: str) -> tuple[int, int]:
    """Return the (round, node) pair by which a ballot sorts.

    Raises:
        LogFormatError: it is not a ballot.
    """
    match = _BALLOT.fullmatch(ballot)
    if match is None:
        raise LogFormatError(f"invalid ballot: {ballot!r:.80}")
    return int(match[1]), node_key(match[2])


def _shown(value: object) -> str:
    """Return a short representation of an invalid value, for an error message."""
    try:
        return f"{value!r:.80}"
    except RecursionError:
        return "something nested too deeply"


def _is_int(value: object) -> bool:
    return isinstance(value, int) and not isinstance(value, bool) and -INT_LIMIT < value < INT_LIMIT


def _is_instance(value: object) -> bool:
    return isinstance(value, int) and _is_int(value) and value >= 1


def _is_ballot(value: object) -> bool:
    return isinstance(value, str) and _BALLOT.fullmatch(value) is not None


def _is_node(value: object) -> bool:
    return isinstance(value, str) and _NODE.fullmatch(value) is not None


def _is_nodes(value: object) -> bool:
    if not isinstance(value, list) or not all(_is_node(name) for name in value):
        return False
    keys = [node_key(name) for name in value]
    return keys == sorted(set(keys))


def _is_value(value: object) -> bool:
    if isinstance(value, str):
        return True
    return (
        isinstance(value, dict)
        and value.keys() == {"bytes", "sha256"}
        and _is_int(value["bytes"])
        and isinstance(value["sha256"], str)
        and re.fullmatch("[0-9a-f]{64}", value["sha256"]) is not None
    )


def _is_proposal(value: object) -> bool:
    return (
        isinstance(value, dict)
        and value.keys() == {"ballot", "value"}
        and _is_ballot(value["ballot"])
        and _is_value(value["value"])
    )


def _is_learned(value: object) -> bool:
    return (
        isinstance(value, dict)
        and value.keys() == {"ballot", "value", "acceptors"}
        and _is_ballot(value["ballot"])
        and _is_value(value["value"])
        and _is_nodes(value["acceptors"])
    )


def _is_state(value: object) -> bool:
    if not isinstance(value, dict) or not value.keys() <= {"acceptor", "proposer", "learner"}:
        return False
    acceptor = value.get("acceptor")
    return acceptor is None or (
        isinstance(acceptor, dict)
        and acceptor.keys() == {"promised", "accepted"}
        and _is_ballot(acceptor["promised"])
        and _is("proposal?", acceptor["accepted"])
    )


def _is_text(value: object) -> bool:
    return isinstance(value, str)


def _lists(fits: Callable[[Any], bool]) -> Callable[[object], bool]:
    """Return a validator for a list whose items all satisfy ``fits``."""
    return lambda value: isinstance(value, list) and all(map(fits, value))


def _is_node_pair(value: object) -> bool:
    return isinstance(value, list) and len(value) == 2 and all(map(_is_node, value))


def _is_endpoint(value: object) -> bool:
    """Validate the source or destination of a filter rule: a node name, a number or null."""
    return value is None or _is_int(value) or _is_node(value)


_FAULT_FIELDS: Final[dict[str, Callable[[Any], bool]]] = {
    "pairs": _lists(_is_node_pair),
    "ways": _lists(_is_node_pair),
    "groups": _lists(_lists(_is_node)),
    "sides": _lists(_lists(_is_node)),
    "from": _lists(_is_node),
    "to": _lists(_is_node),
    "kinds": _lists(_is_text),
    "fault": _is_text,
}
_RULE_FIELDS: Final[dict[str, Callable[[Any], bool]]] = {
    "action": _is_text,
    "source": _is_endpoint,
    "to": _is_endpoint,
    "kinds": _lists(_is_text),
    "first_instance": _is_int,
}


def _has(parts: dict[str, Callable[[Any], bool]], value: object) -> bool:
    """Return whether ``value`` is an object whose keys in ``parts``, if present, are valid."""
    return isinstance(value, dict) and all(
        fits(value[name]) for name, fits in parts.items() if name in value
    )


def _is_event_id(value: object) -> bool:
    return isinstance(value, str) and _LINE.fullmatch(value) is not None


def _is_bool(value: object) -> bool:
    return isinstance(value, bool)


def _is_expected(value: object) -> bool:
    return _is_value(value) or _is_int(value)


def _object(
    required: dict[str, Callable[[Any], bool]], **optional: Callable[[Any], bool]
) -> Callable[[object], bool]:
    """Return a validator for an object with all of the required keys and no unknown ones."""
    known = required | optional
    required_names = required.keys()

    # A loop, because every command and result of a log passes through here.
    def is_valid(value: object) -> bool:
        if not isinstance(value, dict) or not required_names <= value.keys():
            return False
        for name, field in value.items():
            if name not in known or not known[name](field):
                return False
        return True

    return is_valid


_NAME: Final[dict[str, Callable[[Any], bool]]] = {"session": _is_text, "number": _is_int}
_is_pair: Final = _object({"slot": _is_instance, "ballot": _is_ballot, "value": _is_value})
_is_binary: Final = _object({"base64": _is_text})


def _is_key(key: object) -> bool:
    return _is_text(key) or _is_binary(key)


def _is_list_of(is_item: Callable[[Any], bool], items: object) -> bool:
    return isinstance(items, list) and all(map(is_item, items))


_is_comparison: Final = _object(
    {
        "key": _is_key,
        "field": _is_text,
        "relation": _is_text,
        "expected": lambda data: type(data) is int or _is_value(data) or _is_binary(data),
    }
)
_is_operation: Final = _object(
    {"op": _is_text, "key": _is_key},
    value=lambda data: _is_value(data) or _is_binary(data),
    end=_is_key,
    lease=_is_text,
    revision=_is_int,
    ignore_value=_is_bool,
    ignore_lease=_is_bool,
)
_is_txn: Final = _object(
    {
        "comparisons": lambda part: _is_list_of(_is_comparison, part),
        "then": lambda part: _is_list_of(_is_operation, part),
        "otherwise": lambda part: _is_list_of(_is_operation, part),
    }
)
_is_command: Final = _object(
    _NAME | {"op": _is_text, "key": _is_text},
    value=_is_value,
    compare=_is_text,
    expected=_is_expected,
    end=_is_text,
    txn=_is_txn,
    lease=_is_text,
    ttl_s=_is_int,
    cause=_is_event_id,
)
_is_result: Final = _object(
    _NAME | {"status": _is_text, "revision": _is_int, "found": _is_bool},
    entry=_object(
        {"value": _is_value, "created": _is_int, "modified": _is_int, "version": _is_int},
        lease=_is_text,
    ),
    deleted_count=_is_int,
    lease=_is_text,
    ttl_s=_is_int,
    lease_count=_is_int,
    key_count=_is_int,
    digest=_is_text,
    repeated=_is_bool,
)

KINDS: Final[dict[str, Callable[[Any], bool]]] = {
    "int": _is_int,
    "key": _is_key,
    "instance": _is_instance,
    "bool": _is_bool,
    "text": _is_text,
    "node": _is_node,
    "nodes": _is_nodes,
    "ballot": _is_ballot,
    "value": _is_value,
    "proposal": _is_proposal,
    "learned": _is_learned,
    "state": _is_state,
    "line": _is_event_id,
    "fault": lambda value: _has(_FAULT_FIELDS, value),
    "rules": _lists(lambda rule: _has(_RULE_FIELDS, rule)),
    "numbers": lambda value: isinstance(value, dict) and all(map(_is_instance, value.values())),
    "slot": lambda value: _is_int(value) and value >= 0,
    "pairs": _lists(_is_pair),
    "slot_values": _lists(_object({"slot": _is_instance, "value": _is_value})),
    "expected": _is_expected,
    "txn": _is_txn,
    "commands": _lists(_is_command),
    "results": _lists(_is_result),
    "object": lambda value: isinstance(value, dict | list),
}
"""The validator of each field type. In the catalogue, a ``?`` after a type also allows null."""


def _is(kind: str, value: object) -> bool:
    if kind.endswith("?"):
        return value is None or KINDS[kind[:-1]](value)
    return KINDS[kind](value)


def _check(kind: str) -> Callable[[Any], bool]:
    fits = KINDS[kind.removesuffix("?")]
    return fits if fits is KINDS.get(kind) else lambda value: value is None or fits(value)


_CHECKS: Final[dict[str, dict[str, Callable[[Any], bool]]]] = {
    event: {name: _check(kind) for name, kind in {**CATALOGUE["header"], **fields}.items()}
    for event, fields in _FIELDS.items()
}
_NEEDED: Final[dict[str, frozenset[str]]] = {
    event: required.union(HEADER) for event, required in _REQUIRED.items()
}


def _is_valid(event: object) -> bool:
    """Return whether an event is valid. This is a fast path: nearly all events are valid."""
    if not isinstance(event, dict) or not isinstance(event_type := event.get("event"), str):
        return False
    checks = _CHECKS.get(event_type)
    if checks is None or not event.keys() >= _NEEDED[event_type]:
        return False
    for name, value in event.items():
        fits = checks.get(name)
        if fits is None or not fits(value):
            return False
    counts: bool = event["v"] == SCHEMA_VERSION and event["incarnation"] >= 1 and event["seq"] >= 1
    return counts
