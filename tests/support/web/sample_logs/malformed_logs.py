"""Logs whose events contain unexpected proposer state."""

import json
from typing import Any, Final

from orchestrator.course.assets.stories import story_files
from paxos.events import Event, decode, encode

LINES: Final = [decode(row) for row in story_files("basic")["events.jsonl"].splitlines()]
DEEP: Final[Any] = json.loads("[" * 40 + "]" * 40)
ODD: Final[list[dict[str, Any]]] = [
    {"phase": {"name": "waiting"}},
    {"phase": {"toString": 1}},
    {"ballot": {"bytes": "many", "sha256": 7}},
    {"promises": {"ballot": "1.n1", "value": "x", "acceptors": "n1"}},
    {"promises": [{"ballot": 3, "value": {"of": [1, None, True]}, "acceptors": [[]]}]},
    {"refused_by": {"node": {"node": 1}}},
    {"refused_by": DEEP},
    {"phase": 12, "ballot": False, "promises": "all"},
    {"wishes": [{"value": 7}]},
]


def text_of(events: list[Event]) -> str:
    return b"".join(map(encode, events)).decode()


def with_proposer(odd: dict[str, Any]) -> tuple[list[Event], int]:
    """Return a run in which one proposer state is changed, and where."""
    index = next(
        i
        for i, event in enumerate(LINES)
        if i > 20 and event["event"].endswith("_received") and "proposer" in event.get("after", {})
    )
    after = LINES[index]["after"]
    event = {**LINES[index], "after": {**after, "proposer": {**after["proposer"], **odd}}}
    return [*LINES[:index], event, *LINES[index + 1 :]], index
