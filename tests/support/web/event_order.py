"""Helpers for testing the order in which the web UI shows events."""

import random
from typing import Any

from orchestrator.course.assets.stories import story_files
from paxos.events import Event, decode, encode, event_id_of
from tests.support.web.nodejs import ask_node

STORY = [decode(row) for row in story_files("partition")["events.jsonl"].splitlines()]
PATIENCE_MS = 800


def shown(*moments: list[Event], ends: bool = False) -> list[list[Event]]:
    """Return the events shown when these batches arrive, one millisecond apart."""
    asked: list[dict[str, Any]] = [{"at": ms, "lines": events} for ms, events in enumerate(moments)]
    if ends:
        asked[-1]["at"] = None
    batches: list[list[Event]] = ask_node("order.mjs", asked)
    return batches


def make_event(node: str, seq: int, at_ns: int, **more: Any) -> Event:
    return {"node": node, "incarnation": 1, "seq": seq, "at_ns": at_ns, **more}


def named(events: list[Event]) -> list[str]:
    return [f"{event['node']}/{event['seq']}" for event in events]


def mixed(events: list[Event]) -> list[Event]:
    return random.Random(7).sample(events, len(events))


def page_merged(events: list[Event]) -> list[str]:
    """The names of lines in the page's order."""
    rows = [encode(event).decode().rstrip("\n") for event in events]
    return [event_id_of(events[place]) for place in ask_node("order.mjs", {"rows": rows})]
