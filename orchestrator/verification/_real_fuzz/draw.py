"""Swarm testing of Multi-Paxos: the faults, settings and requests that a seed draws.

A run that has everything at once rarely stays in one corner for long. So each round of a run has
only some of the faults and operations, and its own settings.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final, TypeVar

from orchestrator.verification._real_fuzz.plan import MULTI_KINDS, shuffled
from paxos.chance import Chance

ROUND_MS: Final = 10_000
OPERATIONS: Final = ("put", "get", "delete", "cas", "range")

_FILLS: Final = (None, None, None, None, "store", "sessions")
_SETTINGS: Final = {
    "election_timeout_ms": (50, 200, 200, 500),
    "resend_interval_ms": (20, 100, 400),
    "window_slot_count": (1, 2, 8, 64),
    "batch_command_count": (1, 2, 256),
    "message_value_count": (1, 2, 256),
    "checkpoint_slot_count": (1, 3, 10, 10, 50, 500),
    "checkpoint_bytes": (1, 2**20, 2**30),
}
_MIN_CHECKPOINT_SLOT_COUNTS: Final = {"store": 50, "sessions": 10, "large": 10}
"""A large store takes so long to write that more checkpoints would leave no time for requests."""
_MIN_KIND_COUNT: Final = 3
# These keep a seed's draws independent of its plan of faults, and of each other.
_FILL_SALT: Final = 0x66696C6C
_ROUND_SALT: Final = 0x726F756E64

_Item = TypeVar("_Item")


@dataclass(frozen=True, slots=True)
class Mix:
    """The requests that the clients send.

    Attributes:
        texts: the keys and values. ``plain`` is short ASCII. ``unusual`` adds empty texts,
            non-ASCII characters and those that JSON escapes. ``large`` also adds the longest texts.
        session_percent: the share of the writes that have a session.
    """

    operations: tuple[str, ...] = ("put", "get", "delete", "cas")
    key_count: int = 3
    texts: str = "plain"
    session_percent: int = 100


@dataclass(frozen=True, slots=True)
class Round:
    """The draw for ``ROUND_MS`` of the plan. Rounds are numbered from 1."""

    number: int
    faults: tuple[str, ...]
    settings: Mapping[str, int]
    requests: Mix


def draw_fill(seed: int) -> str | None:
    """Return what is nearly full from the start of the run: ``store``, ``sessions`` or nothing."""
    return Chance(seed ^ _FILL_SALT).among(_FILLS)


def draw_round(seed: int, at_ms: int) -> Round:
    """Return the round that contains a time of the plan."""
    number, fill = at_ms // ROUND_MS + 1, draw_fill(seed)
    chance = Chance(Chance(seed ^ _ROUND_SALT).word() + number)
    # Without puts the store would stay empty.
    requests = Mix(
        ("put", *_subset(chance, OPERATIONS[1:], 1, 70)),
        chance.among((3, 8) if fill == "store" else (1, 3, 8)),
        chance.among(("plain", "unusual", "unusual", "large", "large")),
        chance.among((50, 100) if fill == "sessions" else (0, 50, 100, 100)),
    )
    settings = {name: chance.among(values) for name, values in _SETTINGS.items()}
    settings["checkpoint_slot_count"] = max(
        settings["checkpoint_slot_count"],
        *(_MIN_CHECKPOINT_SLOT_COUNTS.get(one, 1) for one in (fill or "", requests.texts)),
    )
    faults = _subset(chance, MULTI_KINDS, _MIN_KIND_COUNT, chance.among((25, 50, 75)))
    return Round(number, faults, settings, requests)


def _subset(chance: Chance, items: Sequence[_Item], least: int, percent: int) -> tuple[_Item, ...]:
    """Return each item with a probability of ``percent`` in 100, but at least ``least`` items."""
    count = max(least, sum(chance.percent(percent) for _ in items))
    chosen = shuffled(chance, items)[:count]
    return tuple(item for item in items if item in chosen)
