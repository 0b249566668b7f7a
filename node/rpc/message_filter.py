"""The gate: what stands between the core and the wire.

It carries out in real time what ``paxos/faults/gate.py`` decides.

A request is gated at its sender, before its call starts; a reply is gated at
its addressee, after its call has returned. So no call is open while a message
waits here, and a deadline covers the wire only. Packets can't show any of
this: a one-way cut of a TCP connection kills both ways, and a lost packet is
only a delay.
"""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass, field

from node.wire import control_pb2
from paxos.chance import Chance
from paxos.events import Line
from paxos.faults import gate
from paxos.faults.gate import Passage, Rule
from paxos.protocol.ballot import NodeId


def wire_rule(rule: Rule) -> control_pb2.GateRule:
    """A rule as the control service takes and tells it: fields and actions have the same names."""
    return control_pb2.GateRule(**{**asdict(rule), "action": rule.action.name})


@dataclass(frozen=True, slots=True)
class Held:
    """A message that waits, and the rule that holds it."""

    number: int
    passage: Passage
    rule: str
    let_go: asyncio.Future[None] = field(compare=False, repr=False)


class Gate:
    """The rules in force, and the messages that they hold.

    Args:
        write: takes a line without its header.
        chance: decides whom a share befalls, and how long a delay is.
        held_limit_count: how many messages may wait; one more is dropped.
    """

    def __init__(
        self, write: Callable[[Line], object], chance: Chance, held_limit_count: int
    ) -> None:
        self._write = write
        self._chance = chance
        self._held_limit_count = held_limit_count
        self._rules: tuple[Rule, ...] = ()
        self._held: dict[int, Held] = {}
        self._held_count = 0
        self._overtaking: gate.Overtaking[asyncio.Future[str | None]] = gate.Overtaking(chance)

    @property
    def rules(self) -> tuple[Rule, ...]:
        """The rules in force, in the order in which they are asked."""
        return self._rules

    def set_rules(self, rules: Sequence[Rule], identity: str = "") -> None:
        """Replace all rules. What a removed rule held stays held.

        Args:
            identity: of a run that begins with this line.
        """
        self._rules = tuple(rules)
        told = {"identity": identity} if identity else {}
        self._write({"event": "gate_changed", "rules": [rule.fields() for rule in rules], **told})

    def unplugged(self, one: NodeId, other: NodeId) -> str | None:
        """The rule that loses all that ``one`` sends to ``other``, if there is one."""
        for rule in self._rules:
            if rule.unplugs(one, other):
                return rule.name
        return None

    async def admits(self, passage: Passage) -> int:
        """Wait as long as the rules say; how many times the message goes on after that."""
        fate = gate.fate_of(passage, self._rules, self._chance)
        for line in fate.lines:
            self._write(line)
        if fate.holder is not None and not await self._hold(passage, fate.holder):
            return 0
        if fate.delay_ms is not None:
            await asyncio.sleep(fate.delay_ms / 1000)
        if fate.mixer is not None:
            await self._mix(passage, fate.mixer)
        return fate.count

    def held(self) -> tuple[Held, ...]:
        """The messages that wait now, oldest first."""
        return tuple(self._held.values())

    def release(self, numbers: Sequence[int]) -> None:
        """Let held messages go on, in this order.

        Args:
            numbers: of messages that are held, each once.
        """
        for number in numbers:
            held = self._held.pop(number)
            self._write(held.passage.line("message_released", held.rule))
            # Whoever waited may be gone: a node that stops.
            if not held.let_go.done():
                held.let_go.set_result(None)

    async def _hold(self, passage: Passage, rule: Rule) -> bool:
        if len(self._held) >= self._held_limit_count:
            self._write(passage.line("message_dropped", f"{rule.name} (it holds no more messages)"))
            return False
        self._held_count += 1
        number = self._held_count
        let_go = asyncio.get_running_loop().create_future()
        self._held[number] = Held(number, passage, rule.name, let_go)
        self._write(passage.line("message_held", rule.name))
        await let_go
        return True

    async def _mix(self, passage: Passage, rule: Rule) -> None:
        """Overtake the message that waits for one, or wait for one to overtake this."""
        waiting = self._overtaking.overtaken_by(passage, rule)
        if waiting is not None:
            # It wakes in a later turn of the loop: this one is on its way by then.
            waiting.set_result(passage.message)
            return
        loop = asyncio.get_running_loop()
        overtaken: asyncio.Future[str | None] = loop.create_future()
        if not self._overtaking.keeps(passage, rule, overtaken):
            return

        def give_up() -> None:
            if self._overtaking.give_up(passage, rule, overtaken):
                overtaken.set_result(None)

        alarm = loop.call_later(rule.delay_most_ms / 1000, give_up)
        behind = await overtaken
        alarm.cancel()
        self._write(passage.line("message_reordered", rule.name, behind=behind))
