"""Parsing of one event, validated as far as the rules rely on it."""

import json
from collections.abc import Collection
from typing import Any, Final

from paxos import events
from paxos.checker.log import ORCHESTRATOR
from paxos.checker.multi.kinds import is_other_timer
from paxos.checker.order.keys import TOO_LARGE
from paxos.events.event_format import KINDS
from paxos.limits import shortened

_ID_AND_BALLOT_FIELDS: Final = (
    "cause",
    "message",
    "ballot",
    "promised",
    "reported_ballot",
    "learned_from",
    "read_at",
)
_PROPOSAL_FIELDS: Final = ("accepted", "learned")
_NO_PAIR: Final = {"ballot": ""}
# No valid ID or ballot is longer: rounds, seqs and incarnations have at most 18 digits.
_MAX_ID_CHARS: Final = 48
# The usual node names need only a look-up; other names are validated in full.
_WRITERS: Final = frozenset({ORCHESTRATOR, *(f"n{number}" for number in range(1, 100))})
_decoder: Final = json.JSONDecoder()


def parse_line(raw: bytes, used: Collection[str]) -> events.Event:
    """Parse an event. If its type is not in ``used``, validate only its header.

    Raises:
        LogFormatError: the line is not a valid event.
    """
    try:
        event = _decoder.decode(raw.decode("utf-8"))
    except ValueError, RecursionError:
        return events.decode(raw)  # raises an error that says what is wrong
    if events.has_half_character(raw, event):
        return events.decode(raw)
    if isinstance(event, dict) and isinstance(event.get("event"), str):
        event_type = event["event"]
        if event_type in used and not is_other_timer(event):
            event.pop("before", None)
            event.pop("after", None)
        elif event_type in events.CATALOGUE["events"] and _has_header(event):
            return event
    return checked_event(event)


def checked_event(line: Any) -> events.Event:
    """Validate an event and return it.

    Raises:
        LogFormatError: it is not a valid event.
    """
    problems = events.problems(line) or _more_problems(line)
    if problems:
        raise events.LogFormatError(shortened("; ".join(problems)))
    checked: events.Event = line
    return checked


def _has_header(event: events.Event) -> bool:
    """Return whether the header is valid. This suffices for events that are only counted."""
    counts = (event.get("incarnation"), event.get("seq"))
    return (
        event.get("v") == events.SCHEMA_VERSION
        and isinstance(event.get("node"), str)
        and event["node"] in _WRITERS
        and KINDS["int"](event.get("at_ns"))
        and all(type(count) is int and 0 < count < TOO_LARGE for count in counts)
    )


def _more_problems(event: events.Event) -> list[str]:
    """Validate what the event catalogue does not check: sizes, and the items of a ``disk_read``."""
    if max(event["incarnation"], event["seq"]) >= TOO_LARGE:
        return ["incarnation or seq is too large"]
    for name in _ID_AND_BALLOT_FIELDS:
        if len(event.get(name) or "") > _MAX_ID_CHARS:
            return [f"{event['event']}.{name} is too long to be an event ID or a ballot"]
    for name in _PROPOSAL_FIELDS:
        pair = event.get(name) or _NO_PAIR
        # Multi-Paxos lists a pair for each slot.
        if type(pair) is list:
            pair = max(pair, key=lambda vote: len(vote["ballot"]))
        if len(pair["ballot"]) > _MAX_ID_CHARS:
            return [f"{event['event']}.{name}.ballot is too long to be a ballot"]
    return _disk_problems(event) if event["event"] == "disk_read" else []


def _disk_problems(event: events.Event) -> list[str]:
    """Validate each item of a ``disk_read`` as a ``state_recovered`` without a header."""
    header = {name: event[name] for name in events.HEADER}
    for item in event["instances"]:
        if not isinstance(item, dict):
            return ["disk_read.instances is not a list of objects"]
        recovered = {**item, **header, "event": "state_recovered"}
        problems = events.problems(recovered) or _more_problems(recovered)
        if problems:
            return [f"disk_read.instances: {'; '.join(problems)}"]
    return []
