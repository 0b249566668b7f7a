"""Patterns that cannot match as they are written, according to the event catalogue."""

from collections.abc import Iterator
from typing import Any, Final

from orchestrator.scenarios.slips import field_types as types
from orchestrator.scenarios.slips.slip import ScenarioWarning, passes_unmatched, quoted
from paxos.events import LONG_VALUE_BYTES, logged_value
from paxos.events.event_format import KINDS, NO_BALLOT
from paxos.protocols import ProtocolName, protocol_info
from paxos.scenario import Names, Pattern, Patterns
from paxos.scenario import pattern as fit
from paxos.scenario.reading import closest, hint

_ORCHESTRATOR: Final = "orchestrator"
_FORMS: Final = {
    "int": "a whole number, without quotes",
    "instance": "a whole number from 1 on, without quotes",
    "slot": "a whole number, without quotes",
    "bool": "true or false, without quotes",
    "ballot": "a round and a node of this cluster, such as 2.n1",
    "line": "an event's ID, such as n1/1/20",
    "text": "a string, in quotes",
    "key": "a string, in quotes",
    "value": "a string, in quotes",
}
_STRINGS: Final = frozenset({"text", "key", "value"})
_UNKNOWN: Final = frozenset({types.ANY, "object", "expected"})
"""The types that allow several kinds of value."""


def impossible_patterns(patterns: Patterns, names: Names) -> Iterator[ScenarioWarning]:
    """Yield the slips in a sequence of patterns. Each path begins with a pattern's position."""
    for position, pattern in enumerate(patterns):
        if protocol := _other_protocol(pattern.event, names.protocol):
            text = f"this pattern never matches, because {protocol}"
            yield ScenarioWarning((position, "event"), text, is_error=pattern.absent)
            continue
        for path, condition in pattern.conditions:
            try:
                kind = types.type_at(pattern.event, path)
            except ValueError as error:
                text = f"`{path}` of {pattern.event} does not exist, because {error}"
                is_error = passes_unmatched(pattern, path)
                yield ScenarioWarning((position, path), text, is_error=is_error)
                continue
            for reason in _reasons(pattern.event, path, kind, condition, names):
                yield ScenarioWarning((position, path), reason, is_error=pattern.absent)
        if problem := _counting(pattern, names):
            # One event satisfies such an `each`, whereas the other slips make a pattern stricter.
            is_error = pattern.count == 1 and not pattern.absent
            place = (position, "each" if pattern.each else "count")
            yield ScenarioWarning(place, problem, is_error=is_error)
    yield from _variables(patterns)


def _other_protocol(event: str, protocol: ProtocolName) -> str | None:
    owner = types.protocol_of(event)
    if owner in {None, protocol}:
        return None
    own = [name for name in types.EVENTS if types.protocol_of(name) == protocol]
    counterparts = [e for e in (f"multi_{event}", event.removeprefix("multi_")) if e in own]
    advice = hint(event, own) or "; docs/reference/log-format.md lists the events"
    if counterparts:
        advice = f"; write {counterparts[0]}"
    return f"only {protocol_info(str(owner)).title} logs {event}{advice}"


def _reasons(
    event: str, path: str, kind: str, condition: fit.Condition, names: Names
) -> Iterator[str]:
    """Yield the reason why a condition, or one of its alternatives, never matches."""
    is_orchestrator = path == "node" and types.EVENTS[event]["by"] != "node"
    match condition:
        case fit.Is((None,)) if types.is_always_given(event, path):
            yield f'`{path}` of {event} is never null; write a value, or "*" for any'
        # The parser has checked the names of instances.
        case fit.Is(values) if path != "instance" or names.protocol == ProtocolName.MULTI:
            for value in values:
                if value is not None and (advice := _advice(event, path, kind, value, names)):
                    yield f"`{path}` of {event} is never {quoted(value)}; {advice}"
                    break
        case fit.Contains(part) if is_orchestrator and part not in _ORCHESTRATOR:
            advice = _advice_on_writer(event, part if part in names.members else names.members[0])
            yield f"`node` of {event} never contains {quoted(part)}; {advice}"
        case fit.Contains(part):
            if advice := _advice_on_contains(path, kind, part, names):
                yield f"`{path}` of {event} never contains {quoted(part)}; {advice}"
        case fit.Above(name) if kind not in {*types.INTEGERS, *_UNKNOWN, "ballot"}:
            yield f"`{path}` of {event} is never above ${name}; compare a ballot or a number"
        case _:
            pass


def _advice(event: str, path: str, kind: str, value: Any, names: Names) -> str | None:
    """Say what to write instead of a value that a field cannot have, or return ``None``."""
    if kind in _UNKNOWN or (kind in types.ENTRIES and isinstance(value, list)):
        return None
    if kind == "nodes":
        member = value if value in names.members else names.members[0]
        return f"it is a list, so write {{contains: {member}}}"
    if kind in types.ENTRIES or kind in types.OBJECTS:
        return f"it has nested fields, so write a condition on {types.example_paths(path, kind)}"
    if path == "node" and types.EVENTS[event]["by"] != "node":
        node = value if value in names.members else names.members[0]
        return None if value == _ORCHESTRATOR else _advice_on_writer(event, node)
    if kind == "node":
        return None if value in names.members else _advice_on_node(value, names)
    return _advice_on_form(kind, value, names)


def _advice_on_form(kind: str, value: Any, names: Names) -> str | None:
    if not KINDS[kind](value) and not (kind == "value" and isinstance(value, str)):
        return f"write {_FORMS[kind]}"
    if kind == "ballot" and value != NO_BALLOT and value.partition(".")[2] not in names.members:
        return f"write {_FORMS[kind]}"
    if kind == "value" and logged_value(value) != value:
        return f"the log has only bytes and sha256 of a value above {LONG_VALUE_BYTES} bytes"
    return None


def _advice_on_writer(event: str, node: str) -> str:
    """Name the field that has the affected node. ``node`` is a node's name or a variable."""
    forms = {"node": node, "nodes": f"{{contains: {'NODE' if node[0] == '$' else node}}}"}
    for name, kind in types.fields_of(event).items():
        if name != "node" and kind in forms:
            return f"the orchestrator logs this event, so write `{name}: {forms[kind]}`"
    return "the orchestrator logs this event, so leave out `node`"


def _advice_on_node(value: Any, names: Names) -> str:
    first, last = names.members[0], names.members[-1]
    for spelling in (f"n{value}", closest(value, names.members)):
        if spelling in names.members and str(value).endswith(str(spelling)[1:]):
            return f"write {spelling}"
    return (
        f"write one of {first} to {last}, or a list such as [{first}, {last}] for either; "
        "for any node, leave out the field"
    )


def _advice_on_contains(path: str, kind: str, part: str, names: Names) -> str | None:
    if kind == "nodes":
        return None if part in names.members else _advice_on_node(part, names)
    if kind in types.ENTRIES or kind in types.OBJECTS:
        return f"write a condition on {types.example_paths(path, kind)}"
    if kind in types.INTEGERS or kind == "bool":
        return f"write {_FORMS[kind]}"
    return None


def _counting(pattern: Pattern, names: Names) -> str | None:
    """Return the reason why ``count`` and ``each`` do not work as written."""
    field = pattern.each
    count = pattern.count
    if pattern.absent and (count > 1 or field):
        return "`absent` ignores `count` and `each`, and fails on one match; leave them out"
    if field is None:
        return None
    if count == 1:
        return (
            f"one event satisfies `each: {field}`; add `count`, the number of events that must "
            f"differ in {field}"
        )
    try:
        kind = types.type_at(pattern.event, field)
    except ValueError as error:
        return f"`each: {field}` never matches, because {error}"
    most = len(names.members) if kind == "node" else count
    if field == "node" and types.EVENTS[pattern.event]["by"] != "node":
        most = 1
    match dict(pattern.conditions).get(field):
        case fit.Is(values):
            most = min(most, len(values))
        case fit.Named():
            most = 1
        case _:
            pass
    if count <= most:
        return None
    return (
        f"this pattern never matches, because {count} events must differ in {field}, which has at "
        f"most {most} here; lower `count`, or change `each`"
    )


def _variables(patterns: Patterns) -> Iterator[ScenarioWarning]:
    """Yield the uses of a variable that has another type, or that only an ``absent`` has set."""
    bound: dict[str, str] = {}
    only_in_absent: set[str] = set()
    for position, pattern in enumerate(patterns):
        for path, condition in pattern.conditions:
            if not isinstance(condition, fit.Named | fit.Above):
                continue
            name = condition.name
            kind = _comparable_type(pattern.event, path)
            is_needed = not pattern.absent or isinstance(condition, fit.Above)
            if name in bound:
                if kind != bound[name] and not {kind, bound[name]} & _UNKNOWN:
                    reason = _mismatch(pattern.event, kind, name, bound[name])
                    text = f"`{path}` of {pattern.event} never matches ${name}{reason}"
                    yield ScenarioWarning((position, path), text, is_error=pattern.absent)
                continue
            if name in only_in_absent and is_needed:
                yield ScenarioWarning(
                    (position, path),
                    f"${name} has no value here, because `absent` sets no variable; "
                    "set it in a pattern before the `absent`",
                    is_error=pattern.absent,
                )
            if pattern.absent:
                only_in_absent.add(name)
            else:
                bound[name] = kind


def _mismatch(event: str, kind: str, name: str, bound_kind: str) -> str:
    """Explain why a field never equals a variable, and say what to write instead."""
    if (kind, bound_kind) == (_ORCHESTRATOR, "node"):
        return f"; {_advice_on_writer(event, f'${name}')}"
    if bound_kind == _ORCHESTRATOR:
        return (
            ", which is `orchestrator`, the `node` of the event that sets it; set it from the "
            "field that has the affected node, such as `of` or `to`"
        )
    return (
        f", because its type is {kind} and that of ${name} is {bound_kind}; "
        "use another field or variable"
    )


def _comparable_type(event: str, path: str) -> str:
    if path == "node" and types.EVENTS[event]["by"] != "node":
        return _ORCHESTRATOR
    if path == "path":
        return types.ANY  # A route of one hop equals a node's name.
    try:
        kind = types.type_at(event, path)
    except ValueError:
        return types.ANY  # The path has its own warning.
    return "int" if kind in types.INTEGERS else "text" if kind in _STRINGS else kind
