"""The epoch of a slot, for the readers of a log. ``web/log/epochs.js`` does the same."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Final, Self

from paxos.events.event_format import Event

EPOCH_SLOT_COUNT: Final = 1_000_000_000
"""The length of an epoch, unless ``node_started`` lists a lower one."""


@dataclass(frozen=True, slots=True)
class Epochs:
    """The division of a cluster's slots into epochs of equal length."""

    slot_count: int = EPOCH_SLOT_COUNT

    @classmethod
    def from_limits(cls, limits: Mapping[str, Any]) -> Self:
        """Return the epochs of a cluster with these lowered limits."""
        slot_count = limits.get("epoch_slot_count")
        return cls(slot_count) if type(slot_count) is int and slot_count >= 2 else cls()

    @classmethod
    def from_events(cls, events: Iterable[Event]) -> Self:
        """Return the epochs of the cluster that wrote these events."""
        starts = (event for event in events if event["event"] == "node_started")
        return cls.from_limits(next(starts, {}).get("limits", {}))

    def of(self, slot: int) -> int:
        """Return the epoch of a slot."""
        return slot // self.slot_count

    def start_of(self, epoch: int) -> int:
        """Return the number before an epoch's first slot. It has a store, but never a value."""
        return epoch * self.slot_count

    def is_start(self, slot: int) -> bool:
        """Return whether a number is the one before an epoch's first slot."""
        return slot % self.slot_count == 0

    def is_last(self, slot: int) -> bool:
        """Return whether a slot is the last that its epoch has room for."""
        return self.is_start(slot + 1)
