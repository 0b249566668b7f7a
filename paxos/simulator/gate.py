"""The gate of a simulated node: carries out in virtual time what ``paxos/faults/gate.py`` decides.

A request is judged at its sender, before it travels; a reply at its
addressee, once it has arrived. The lines of a judgment are those of the node
that judges, and what it holds is lost when it ends.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, Final, Protocol

from paxos.chance import Chance
from paxos.events import Line
from paxos.faults import gate
from paxos.faults.gate import Passage
from paxos.simulator import _legacy

# Released under these names.
Rule, rules_of = _legacy.Rule, _legacy.rules_of

_MS: Final = 1_000_000

Go = Callable[[], None]
"""Lets a message go on."""


@dataclass(slots=True, eq=False)
class Held:
    """A message that waits in a gate: under which rule, and how it goes on."""

    passage: Passage
    rule: str
    go: Go


class Owner(Protocol):
    """What a gate needs of its node."""

    def write(self, fields: Line) -> None:
        """Write a line."""

    def jitter_ns(self) -> int:
        """A head start that no message of it can make up for on its way."""


class Gate:
    """The gate of one node.

    Args:
        node: whose gate; it writes the lines.
        chance: decides drops, delays, copies and order.
        later: lets something happen at the node after so many nanoseconds.
    """

    def __init__(
        self, node: Owner, chance: Chance, later: Callable[[int, Callable[..., None], Any], None]
    ) -> None:
        self._node = node
        self._chance = chance
        self._later = later
        self._overtaking: gate.Overtaking[Held] = gate.Overtaking(chance)
        self.held: list[Held] = []
        """What waits under a rule that holds, oldest first."""

    def clear(self) -> None:
        """Lose all that waits: the process has ended."""
        self.held.clear()
        self._overtaking.clear()

    def judge(self, rules: Sequence[gate.Rule], passage: Passage, go: Go) -> bool:
        """Let a message go on at once, later, several times or never; whether it is lost."""
        fate = gate.fate_of(passage, rules, self._chance)
        for line in fate.lines:
            self._node.write(line)

        def go_on() -> None:
            for _ in range(fate.count):
                go()

        mixed = go_on if fate.mixer is None else partial(self._mix, passage, fate.mixer, go_on)
        if fate.holder is not None:
            self.held.append(Held(passage, fate.holder.name, go_on))
            self._node.write(passage.line("message_held", fate.holder.name))
        elif fate.delay_ms is not None:
            self._later(fate.delay_ms * _MS, mixed, ())
        else:
            mixed()
        return fate.count == 0

    def release(self, held: Held) -> None:
        """Let a held message go on."""
        self.held.remove(held)
        self._node.write(held.passage.line("message_released", held.rule))
        held.go()

    def _mix(self, passage: Passage, rule: gate.Rule, go: Go) -> None:
        """Overtake the message that waits for one, or wait for one to overtake this."""
        waiting = self._overtaking.overtaken_by(passage, rule)
        if waiting is not None:
            go()
            self._node.write(
                waiting.passage.line("message_reordered", rule.name, behind=passage.message)
            )
            # Each message travels for a time of its own: it must not overtake again.
            self._later(self._node.jitter_ns(), waiting.go, ())
        elif self._overtaking.keeps(passage, rule, held := Held(passage, rule.name, go)):
            self._later(rule.delay_most_ms * _MS, self._give_up, (held, rule))
        else:
            go()

    def _give_up(self, held: Held, rule: gate.Rule) -> None:
        if self._overtaking.give_up(held.passage, rule, held):
            self._node.write(held.passage.line("message_reordered", rule.name, behind=None))
            held.go()
