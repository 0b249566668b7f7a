"""The message filter (gate): rules that drop, hold, delay, duplicate or reorder messages.

This module makes the decisions. ``node/rpc/message_filter.py`` executes them in real time
and ``paxos/simulator/gate.py`` in virtual time. Keep the order of random draws unchanged,
because the log of a given seed depends on it.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Final

from paxos.events import Event
from paxos.protocol import NodeId, kinds, node_name
from paxos.rng import Rng

PROBE: Final = "probe"
"""The kind of a connectivity probe, which is not a protocol message."""

KINDS: Final = frozenset({*kinds.KINDS, PROBE})
"""The kinds that a rule may name."""


class Action(StrEnum):
    """The action of a rule on the messages that it matches."""

    CUT = "cut"
    DROP = "drop"
    DELAY = "delay"
    HOLD = "hold"
    DUPLICATE = "duplicate"
    REORDER = "reorder"


_NUMERIC_FIELDS: Final = {
    "percent": {Action.DROP, Action.DUPLICATE, Action.REORDER},
    "delay_ms": {Action.DELAY},
    "delay_most_ms": {Action.DELAY, Action.REORDER},
    "copies": {Action.DUPLICATE},
}
"""The numeric fields of a rule, each with the actions that use it."""

PERCENT_ACTIONS: Final = frozenset(_NUMERIC_FIELDS["percent"])
"""The actions that apply to a percentage of the matching messages."""


@dataclass(frozen=True, slots=True)
class FilteredMessage:
    """The properties of a message that the filter can match.

    Attributes:
        kind: one of :data:`KINDS`, or ``propose`` for a forwarded client request.
        instance: 0 if the message belongs to no instance.
        message: the ID of the event that sent it; ``None`` for a probe.
    """

    source: NodeId
    to: NodeId
    kind: str
    instance: int
    message: str | None

    def fields(self) -> Event:
        """Return the event fields that identify this message."""
        fields: Event = {
            "message": self.message,
            "source": node_name(self.source),
            "to": node_name(self.to),
            "kind": self.kind,
        }
        if self.instance:
            fields["instance"] = self.instance
        return fields

    def log_event(self, event: str, rule: str, **extra_fields: int | str | None) -> Event:
        """Return an event that records what a rule did to this message."""
        return {"event": event, **self.fields(), "rule": rule, **extra_fields}


@dataclass(frozen=True, slots=True)
class Rule:
    """One rule of the message filter.

    Attributes:
        action: what to do with a matching message.
        source: the sender to match; 0 for any.
        to: the destination to match; 0 for any.
        kinds: the message kinds to match; empty for all.
        first_instance: the first instance to match; 0 for all, including
            messages without an instance.
        last_instance: the last instance to match.
        percent: for ``DROP``, ``DUPLICATE`` and ``REORDER``: the percentage of
            matching messages that are affected.
        delay_ms: for ``DELAY``: the shortest delay.
        delay_most_ms: for ``DELAY`` and ``REORDER``: the longest delay.
        copies: for ``DUPLICATE``: the number of extra copies.
    """

    name: str
    action: Action
    source: NodeId = 0
    to: NodeId = 0
    kinds: tuple[str, ...] = ()
    first_instance: int = 0
    last_instance: int = 0
    percent: int = 0
    delay_ms: int = 0
    delay_most_ms: int = 0
    copies: int = 0

    def fits(self, filtered_message: FilteredMessage) -> bool:
        """Return whether the rule matches this message."""
        return (
            self.source in (0, filtered_message.source)
            and self.to in (0, filtered_message.to)
            and (not self.kinds or filtered_message.kind in self.kinds)
            and (
                not self.first_instance
                or self.first_instance <= filtered_message.instance <= self.last_instance
            )
        )

    def unplugs(self, source: NodeId, to: NodeId) -> bool:
        """Return whether the rule drops everything that ``source`` sends to ``to``."""
        return (
            self.action is Action.CUT
            and self.source in (0, source)
            and self.to in (0, to)
            and not self.kinds
            and not self.first_instance
        )

    def fields(self, *, simulated: bool = False) -> Event:
        """Return the rule as it is logged in ``gate_changed``.

        A real node logs the numeric fields that the rule's action uses. A simulated node logs the
        numeric fields that are not zero.
        """
        fields: Event = {"name": self.name, "action": str(self.action)}
        if self.source:
            fields["source"] = node_name(self.source)
        if self.to:
            fields["to"] = node_name(self.to)
        if self.kinds:
            fields["kinds"] = list(self.kinds)
        if self.first_instance:
            fields["first_instance"] = self.first_instance
            fields["last_instance"] = self.last_instance
        for name, actions in _NUMERIC_FIELDS.items():
            number = getattr(self, name)
            if number if simulated else self.action in actions:
                fields[name] = number
        return fields


@dataclass(slots=True)
class FilterDecision:
    """The combined decision of all rules about one message, in the order of execution.

    Attributes:
        events: the events to log immediately.
        count: the number of copies to deliver; 0 if the message is dropped.
        holder: the rule that holds the message until it is released. No delay applies then.
        delay_ms: the sum of all delays; ``None`` if no rule delays it.
        mixer: the rule that reorders it; see :class:`ReorderBuffer`.
    """

    events: list[Event] = field(default_factory=list)
    count: int = 1
    holder: Rule | None = None
    delay_ms: int | None = None
    mixer: Rule | None = None


def fate_of(filtered_message: FilteredMessage, rules: Iterable[Rule], rng: Rng) -> FilterDecision:
    """Apply every matching rule, in order.

    Dropping takes precedence over holding. A message that is neither dropped nor held
    waits for the sum of its delays, and then for a later message to overtake it.
    """
    decision = FilterDecision()
    delays: list[Event] = []
    for rule in rules:
        if not rule.fits(filtered_message):
            continue
        match rule.action:
            case Action.CUT | Action.DROP:
                if rule.action is Action.CUT or rng.percent(rule.percent):
                    return FilterDecision(
                        [filtered_message.log_event("message_dropped", rule.name)], count=0
                    )
            case Action.DELAY:
                delay_ms = rng.between(rule.delay_ms, rule.delay_most_ms)
                decision.delay_ms = (decision.delay_ms or 0) + delay_ms
                delays.append(
                    filtered_message.log_event("message_delayed", rule.name, delay_ms=delay_ms)
                )
            case Action.HOLD:
                decision.holder = decision.holder or rule
            case Action.DUPLICATE:
                if filtered_message.kind != PROBE and rng.percent(rule.percent):
                    decision.count += rule.copies
                    decision.events.append(
                        filtered_message.log_event(
                            "message_duplicated", rule.name, copies=rule.copies
                        )
                    )
            case Action.REORDER:
                if filtered_message.kind != PROBE:
                    decision.mixer = decision.mixer or rule
    if decision.holder is not None:
        return FilterDecision(decision.events, decision.count, decision.holder)
    decision.events += delays
    return decision


"""The handle with which a filter releases a waiting message."""


class ReorderBuffer[Waiter]:
    """Messages that wait to be overtaken: at most one per rule, source and destination."""

    def __init__(self, rng: Rng) -> None:
        self._rng = rng
        self._waiting: dict[tuple[str, NodeId, NodeId], Waiter] = {}

    def overtaken_by(self, filtered_message: FilteredMessage, rule: Rule) -> Waiter | None:
        """Remove and return the waiting message that this one overtakes, if any."""
        return self._waiting.pop((rule.name, filtered_message.source, filtered_message.to), None)

    def keeps(self, filtered_message: FilteredMessage, rule: Rule, waiter: Waiter) -> bool:
        """Decide at random whether this message waits, for up to ``rule.delay_most_ms``."""
        if not self._rng.percent(rule.percent):
            return False
        self._waiting[rule.name, filtered_message.source, filtered_message.to] = waiter
        return True

    def give_up(self, filtered_message: FilteredMessage, rule: Rule, waiter: Waiter) -> bool:
        """End a message's wait after its timeout; return whether it was still waiting."""
        key = rule.name, filtered_message.source, filtered_message.to
        if self._waiting.get(key) is not waiter:
            return False
        del self._waiting[key]
        return True

    def clear(self) -> None:
        """Forget all waiting messages."""
        self._waiting.clear()
