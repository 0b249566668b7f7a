"""Swarm testing: each seed of the fuzzer has its own features, settings and limits.

A mix of everything makes every particular combination rare. For example, a store never fills if
deletes are as common as puts (Groce et al., "Swarm Testing", ISSTA 2012).
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Final

from paxos.multi_protocol.limits import Limits
from paxos.rng import Rng
from paxos.simulator.conditions import CALM, Conditions

_SETTINGS: Final = {
    "election_timeout_ms": (80, 150, 500, 500, 500),
    "resend_interval_ms": (10, 15, 20, 30, 100),
    "window_slot_count": (1, 2, 2, 4, 8),
    "batch_command_count": (1, 1, 2, 256, 256),
    "message_value_count": (1, 2, 3, 256, 256),
    "checkpoint_slot_count": (1, 2, 3, 5, 12, 500, 500),
    "checkpoint_bytes": (300, 1 << 20, 1 << 20, 1 << 20),
}
_LOWERED_LIMITS: Final[dict[str, tuple[int, ...]]] = {
    # A short key with a short value counts 107 or 108 bytes, so these fit exactly or just do not.
    "store_bytes": (107, 108, 214, 215, 216, 323, 324, 800),
    "client_session_count": (1, 2, 3),
    "message_bytes": (400, 600, 1_500),
    "open_call_count": (2, 3, 5),
    "queued_command_count": (1, 2, 4),
    "recovery_window_slot_count": (1, 2, 4),
    "unapplied_vote_count": (1, 2, 4),
    "window_bytes": (300, 4_000),
}
_LOWERED_LOCK_LIMITS: Final[dict[str, tuple[int, ...]]] = {
    "lease_count": (1, 2),
    "history_revision_count": (1, 3),
    "history_bytes": (250, 700),
    "watch_reply_bytes": (230, 500),
}
_SHORT_EPOCH_SLOT_COUNTS: Final = (3, 4, 4, 6, 6, 10)
"""A leader's window can span the shorter of these, and a checkpoint can fall within the longer."""
_CONDITIONS: Final = {
    # With the shortest election timeout, the slowest of these still let an election finish.
    "latency_most_us": (500, 4_000, 4_000, 12_000),
    "sync_most_us": (300, 2_000, 2_000, 8_000),
    "loss_percent": (0, 0, 0, 3, 15),
    "duplicate_percent": (0, 0, 0, 10),
}


def subset[Option](rng: Rng, options: Sequence[Option], percent: int = 50) -> tuple[Option, ...]:
    """Draw a subset of the options that is not empty."""
    return tuple(opt for opt in options if rng.percent(percent)) or (rng.among(options),)


def draw_settings(rng: Rng) -> dict[str, Any]:
    """Draw the settings of all nodes."""
    return {name: rng.among(values) for name, values in _SETTINGS.items()}


def draw_limits(rng: Rng, *, uses_locks: bool) -> Limits:
    """Draw the cluster's limits. Some are so low that a few commands reach them."""
    percent = rng.among((0, 20, 50))
    choices = _LOWERED_LIMITS | (_LOWERED_LOCK_LIMITS if uses_locks else {})
    names = [name for name in choices if rng.percent(percent)]
    return Limits(**{name: rng.among(choices[name]) for name in names})


def with_short_epochs(rng: Rng, limits: Limits) -> Limits:
    """Draw a length of an epoch that a few commands fill."""
    return replace(limits, epoch_slot_count=rng.among(_SHORT_EPOCH_SLOT_COUNTS))


def draw_conditions(rng: Rng) -> Conditions:
    """Draw how the network and the disks behave between the planned faults."""
    if rng.percent(40):
        return CALM
    return Conditions(**{name: rng.among(values) for name, values in _CONDITIONS.items()})
