"""Swarm testing of Multi-Paxos: the faults, settings and requests that a seed draws.

A run that mixes all faults and operations rarely repeats any of them often enough to reach an
extreme state. So a run is divided into rounds of ``ROUND_MS``, which are unrelated to ballots. Each
round has only some of the faults and operations, and its own settings.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from orchestrator.verification.real_fuzz.plan import MULTI_KINDS, shuffled
from paxos.rng import Rng

ROUND_MS: Final = 10_000
OPERATIONS: Final = ("put", "get", "delete", "cas", "range", "txn", "lease", "watch")

_FILL_PERCENT: Final = 15
_LOWERED_PERCENT: Final = 30
_LOWERED_LIMITS: Final = {
    "store_bytes": (300, 2_000),
    "client_session_count": (1, 4),
    # Any command fits in the smaller size, unless the texts are large.
    "message_bytes": (600, 2_000),
    "open_call_count": (2, 4),
    "queued_command_count": (2, 4),
    "recovery_window_slot_count": (1, 2),
    "unapplied_vote_count": (4, 16),
    "window_bytes": (2_000, 50_000),
    "lease_count": (2, 8),
    "history_revision_count": (2, 20),
}
_SETTINGS: Final = {
    "election_timeout_ms": (50, 200, 200, 500),
    "resend_interval_ms": (20, 100, 400),
    "window_slot_count": (1, 2, 8, 64),
    "batch_command_count": (1, 2, 256),
    "message_value_count": (1, 2, 256),
    "checkpoint_slot_count": (1, 3, 10, 10, 50, 500),
    "checkpoint_bytes": (1, 2**20, 2**30),
}
_MIN_CHECKPOINT_SLOT_COUNTS: Final = {"full": 50, "large": 10}
"""A large store takes so long to write that more checkpoints would leave no time for requests."""
_MIN_KIND_COUNT: Final = 3
# These keep a seed's draws independent of its plan of faults, and of each other.
_FILL_SALT: Final = 0x66696C6C
_LIMITS_SALT: Final = 0x6C696D697473
_ROUND_SALT: Final = 0x726F756E64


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
    """The draw for ``ROUND_MS`` of the plan. Rounds are numbered from 1.

    Attributes:
        interval_ms: the interval at which each client sends requests.
    """

    number: int
    faults: tuple[str, ...]
    settings: Mapping[str, int]
    requests: Mix
    interval_ms: int


def fills_store(seed: int) -> bool:
    """Return whether the run begins by filling a store of the usual size."""
    return Rng(seed ^ _FILL_SALT).percent(_FILL_PERCENT)


def draw_limits(seed: int, *, has_procedures: bool = False) -> dict[str, int]:
    """Return the limits that are lowered for the whole run.

    Args:
        has_procedures: whether the run replaces disks or changes the voters.
    """
    rng = Rng(seed ^ _LIMITS_SALT)
    names = () if fills_store(seed) else _subset(rng, list(_LOWERED_LIMITS), 0, _LOWERED_PERCENT)
    limits = {name: rng.among(_LOWERED_LIMITS[name]) for name in names}
    if has_procedures:
        # The clients could take all calls, and a procedure gives up if its own are refused.
        limits.pop("open_call_count", None)
    return limits


def draw_round(seed: int, at_ms: int) -> Round:
    """Return the round that contains a time of the plan."""
    number = at_ms // ROUND_MS + 1
    fill = "full" if fills_store(seed) else ""
    rng = Rng(Rng(seed ^ _ROUND_SALT).word() + number)
    large = () if "message_bytes" in draw_limits(seed) else ("large", "large", "large")
    # Without puts the store would stay empty.
    requests = Mix(
        ("put", *_subset(rng, OPERATIONS[1:], 1, 70)),
        rng.among((3, 8) if fill else (1, 3, 8)),
        rng.among(("plain", "unusual", "unusual", *large)),
        rng.among((0, 50, 100, 100)),
    )
    settings = {name: rng.among(values) for name, values in _SETTINGS.items()}
    settings["checkpoint_slot_count"] = max(
        settings["checkpoint_slot_count"],
        *(_MIN_CHECKPOINT_SLOT_COUNTS.get(mode, 1) for mode in (fill, requests.texts)),
    )
    faults = _subset(rng, MULTI_KINDS, _MIN_KIND_COUNT, rng.among((25, 50, 75)))
    # Only a power loss shows a missing sync, so no round goes without.
    faults = tuple(kind for kind in MULTI_KINDS if kind in faults or kind == "power_loss")
    # Only under load do several steps share a sync. With large texts, the log would be too long.
    interval_ms = 200 if requests.texts == "large" else rng.among((10, 10, 200))
    return Round(number, faults, settings, requests, interval_ms)


def _subset[Item](
    rng: Rng, items: Sequence[Item], min_count: int, percent: int
) -> tuple[Item, ...]:
    """Return each item with a chance of ``percent`` in 100, but at least ``min_count`` items."""
    count = max(min_count, sum(rng.percent(percent) for _ in items))
    chosen = shuffled(rng, items)[:count]
    return tuple(item for item in items if item in chosen)
