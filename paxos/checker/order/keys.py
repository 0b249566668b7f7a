"""An event's position in its writer's log, and its ID."""

from functools import lru_cache
from typing import Final

from paxos.events import Event

Key = int
"""An event's position in its writer's log: incarnation and ``seq`` packed into one integer."""

_SEQ_BITS: Final = 53
TOO_LARGE: Final = 1 << _SEQ_BITS
"""The smallest incarnation or sequence number that is rejected as too large."""

START: Final[Key] = 0
"""A key that precedes every event."""


def key_at(incarnation: int, seq: int) -> Key:
    """Return the key for an incarnation and a sequence number."""
    return incarnation << _SEQ_BITS | seq


def key_of(event: Event) -> Key:
    """Return an event's position in its writer's log."""
    key: Key = event["incarnation"] << _SEQ_BITS | event["seq"]
    return key


def incarnation_of(key: Key) -> int:
    """Return the incarnation of a key."""
    return key >> _SEQ_BITS


@lru_cache(maxsize=4096)
def parse_event_id(name: str) -> tuple[str, Key]:
    """Split an event ID such as ``n1/2/417`` into its writer and key."""
    node, incarnation, seq = name.split("/")
    return node, key_at(int(incarnation), int(seq))


def event_id_at(node: str, key: Key) -> str:
    """Format an event ID. This is the inverse of :func:`parse_event_id`."""
    return f"{node}/{key >> _SEQ_BITS}/{key & (1 << _SEQ_BITS) - 1}"
