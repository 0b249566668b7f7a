"""What the rules of a gate make of a message: lost, held, delayed, repeated, overtaken.

All deciding is here. The waiting is done by ``node/rpc/message_filter.py`` in real time and
by ``paxos/simulator/gate.py`` in virtual time. A seed's log depends on the
order in which chance is asked.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Final, Generic, TypeVar

from paxos.chance import Chance
from paxos.events import Line
from paxos.protocol import NodeId, kinds, node_name

PROBE: Final = "probe"
"""The kind of what is no message of the protocol: it asks whether a link carries."""

KINDS: Final = frozenset({*kinds.KINDS, PROBE})
"""The kinds that a rule may name."""


class Action(StrEnum):
    """What a rule does to the messages that it fits."""

    CUT = "cut"
    DROP = "drop"
    DELAY = "delay"
    HOLD = "hold"
    DUPLICATE = "duplicate"
    REORDER = "reorder"


_MEASURES: Final = {
    "percent": {Action.DROP, Action.DUPLICATE, Action.REORDER},
    "delay_ms": {Action.DELAY},
    "delay_most_ms": {Action.DELAY, Action.REORDER},
    "copies": {Action.DUPLICATE},
}
"""The numbers of a rule, and the actions that go by each."""

SHARED: Final = frozenset(_MEASURES["percent"])
"""What a rule does to a share of the messages that it fits."""


@dataclass(frozen=True, slots=True)
class Passage:
    """What the gate sees of a message.

    Attributes:
        kind: one of :data:`KINDS`, or ``propose`` for a wish that is passed on.
        instance: 0 for a message of none.
        message: the line that sent it; ``None`` for one without (a probe).
    """

    source: NodeId
    to: NodeId
    kind: str
    instance: int
    message: str | None

    def fields(self) -> Line:
        """The fields that tell of this message on a line."""
        fields: Line = {
            "message": self.message,
            "source": node_name(self.source),
            "to": node_name(self.to),
            "kind": self.kind,
        }
        if self.instance:
            fields["instance"] = self.instance
        return fields

    def line(self, event: str, rule: str, **more: int | str | None) -> Line:
        """The line that tells what a rule did to this message."""
        return {"event": event, **self.fields(), "rule": rule, **more}


@dataclass(frozen=True, slots=True)
class Rule:
    """One rule of the gate.

    Attributes:
        action: what becomes of a message that it fits.
        source: whose messages; 0 for anybody's.
        to: messages for whom; 0 for anybody.
        kinds: of which kinds; empty for all.
        first_instance: 0 for every instance, and messages of none.
        last_instance: the last of the range that ``first_instance`` begins.
        percent: for ``DROP``, ``DUPLICATE`` and ``REORDER``: in how many cases
            of 100.
        delay_ms: for ``DELAY``: the least wait.
        delay_most_ms: for ``DELAY`` and ``REORDER``: the longest wait.
        copies: for ``DUPLICATE``: how many times more the message passes.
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

    def fits(self, passage: Passage) -> bool:
        """Whether the rule is about this message."""
        return (
            self.source in (0, passage.source)
            and self.to in (0, passage.to)
            and (not self.kinds or passage.kind in self.kinds)
            and (
                not self.first_instance
                or self.first_instance <= passage.instance <= self.last_instance
            )
        )

    def unplugs(self, one: NodeId, other: NodeId) -> bool:
        """Whether it loses all that ``one`` sends to ``other``, as an unplugged cable does."""
        return (
            self.action is Action.CUT
            and self.source in (0, one)
            and self.to in (0, other)
            and not self.kinds
            and not self.first_instance
        )

    def fields(self, *, simulated: bool = False) -> Line:
        """The rule as it stands in ``gate_changed``.

        A real node tells the numbers that the action goes by, a simulated one those that are not 0.
        """
        fields: Line = {"name": self.name, "action": str(self.action)}
        if self.source:
            fields["source"] = node_name(self.source)
        if self.to:
            fields["to"] = node_name(self.to)
        if self.kinds:
            fields["kinds"] = list(self.kinds)
        if self.first_instance:
            fields["first_instance"] = self.first_instance
            fields["last_instance"] = self.last_instance
        for measure, actions in _MEASURES.items():
            number = getattr(self, measure)
            if number if simulated else self.action in actions:
                fields[measure] = number
        return fields


@dataclass(slots=True)
class Fate:
    """What the rules together want of one message, in the order in which it is done.

    Attributes:
        lines: to be written at once.
        count: how many times it goes on in the end; 0 if it is lost.
        holder: the rule that holds it until it is released; then it waits for nothing else.
        delay_ms: all delays together; ``None`` if no rule delays it.
        mixer: the rule by which it meets :class:`Overtaking`.
    """

    lines: list[Line] = field(default_factory=list)
    count: int = 1
    holder: Rule | None = None
    delay_ms: int | None = None
    mixer: Rule | None = None


def fate_of(passage: Passage, rules: Iterable[Rule], chance: Chance) -> Fate:
    """Ask every rule that fits, in order.

    A message that one of them loses is lost; else it is held if one of them
    holds it; else it waits for all delays together, and then for the one that
    is to overtake it.
    """
    fate = Fate()
    delays: list[Line] = []
    for rule in rules:
        if not rule.fits(passage):
            continue
        match rule.action:
            case Action.CUT | Action.DROP:
                if rule.action is Action.CUT or chance.percent(rule.percent):
                    return Fate([passage.line("message_dropped", rule.name)], count=0)
            case Action.DELAY:
                delay_ms = chance.between(rule.delay_ms, rule.delay_most_ms)
                fate.delay_ms = (fate.delay_ms or 0) + delay_ms
                delays.append(passage.line("message_delayed", rule.name, delay_ms=delay_ms))
            case Action.HOLD:
                fate.holder = fate.holder or rule
            case Action.DUPLICATE:
                if passage.kind != PROBE and chance.percent(rule.percent):
                    fate.count += rule.copies
                    fate.lines.append(
                        passage.line("message_duplicated", rule.name, copies=rule.copies)
                    )
            case Action.REORDER:
                if passage.kind != PROBE:
                    fate.mixer = fate.mixer or rule
    if fate.holder is not None:
        return Fate(fate.lines, fate.count, fate.holder)
    fate.lines += delays
    return fate


Waiter = TypeVar("Waiter")
"""What a gate needs to let a waiting message go on."""


class Overtaking(Generic[Waiter]):
    """Who waits to be overtaken: one message at most for each rule, source and addressee."""

    def __init__(self, chance: Chance) -> None:
        self._chance = chance
        self._waiting: dict[tuple[str, NodeId, NodeId], Waiter] = {}

    def overtaken_by(self, passage: Passage, rule: Rule) -> Waiter | None:
        """Who has waited for this message, and is to go on behind it."""
        return self._waiting.pop((rule.name, passage.source, passage.to), None)

    def keeps(self, passage: Passage, rule: Rule, waiter: Waiter) -> bool:
        """Whether a message that overtakes none is to wait, ``rule.delay_most_ms`` at most."""
        if not self._chance.percent(rule.percent):
            return False
        self._waiting[rule.name, passage.source, passage.to] = waiter
        return True

    def give_up(self, passage: Passage, rule: Rule, waiter: Waiter) -> bool:
        """That time is over; whether the message was still waiting."""
        way = rule.name, passage.source, passage.to
        if self._waiting.get(way) is not waiter:
            return False
        del self._waiting[way]
        return True

    def clear(self) -> None:
        """Forget who waits."""
        self._waiting.clear()
