"""The message filter (the "gate"), which injects message faults between core and network.

``paxos/faults/gate.py`` decides what happens to a message; this module carries out that
decision in real time.

A request is filtered at its sender before the call starts, and a reply at its
recipient after the call returns. No call is open while a message waits here, so an injected
delay does not count towards the call's deadline. Faults injected into packets could not drop
single messages: cutting one direction of a TCP connection breaks both, and TCP resends a lost
packet, so the message is only delayed.
"""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass, field

from node.wire import control_pb2
from paxos.events import Event
from paxos.faults import gate
from paxos.faults.gate import FilteredMessage, Rule
from paxos.protocol.ballot import NodeId
from paxos.rng import Rng


def wire_rule(rule: Rule) -> control_pb2.GateRule:
    """Convert a rule to its protobuf form, in which fields and actions have the same names."""
    return control_pb2.GateRule(**{**asdict(rule), "action": rule.action.name})


@dataclass(frozen=True, slots=True)
class Held:
    """A held message and the rule that holds it."""

    number: int
    filtered_message: FilteredMessage
    rule: str
    let_go: asyncio.Future[None] = field(compare=False, repr=False)


class Gate:
    """The message filter: its active rules and the messages that they hold.

    Args:
        write: logs an event.
        rng: random source for percentages and delay lengths.
        held_limit_count: maximum number of held messages. Further ones are dropped.
    """

    def __init__(self, write: Callable[[Event], object], rng: Rng, held_limit_count: int) -> None:
        self._write = write
        self._rng = rng
        self._held_limit_count = held_limit_count
        self._rules: tuple[Rule, ...] = ()
        self._held: dict[int, Held] = {}
        self._held_count = 0
        self._overtaking: gate.ReorderBuffer[asyncio.Future[str | None]] = gate.ReorderBuffer(rng)

    @property
    def rules(self) -> tuple[Rule, ...]:
        """The active rules, in evaluation order."""
        return self._rules

    def set_rules(self, rules: Sequence[Rule], identity: str = "") -> None:
        """Replace all rules. Messages held by a removed rule stay held.

        Args:
            identity: identity of the run that begins with this change, if any.
        """
        self._rules = tuple(rules)
        run = {"identity": identity} if identity else {}
        self._write({"event": "gate_changed", "rules": [rule.fields() for rule in rules], **run})

    def unplugged(self, source: NodeId, to: NodeId) -> str | None:
        """Return the name of a rule that drops everything from ``source`` to ``to``, if any."""
        for rule in self._rules:
            if rule.unplugs(source, to):
                return rule.name
        return None

    async def admits(self, filtered_message: FilteredMessage) -> int:
        """Wait as the rules require, then return how many copies to deliver (0 if dropped)."""
        decision = gate.fate_of(filtered_message, self._rules, self._rng)
        for event in decision.events:
            self._write(event)
        if decision.holder is not None and not await self._hold(filtered_message, decision.holder):
            return 0
        if decision.delay_ms is not None:
            await asyncio.sleep(decision.delay_ms / 1000)
        if decision.mixer is not None:
            await self._reorder(filtered_message, decision.mixer)
        return decision.count

    def held(self) -> tuple[Held, ...]:
        """Return the held messages, oldest first."""
        return tuple(self._held.values())

    def release(self, numbers: Sequence[int]) -> None:
        """Release held messages in the given order.

        Args:
            numbers: distinct numbers of currently held messages.
        """
        for number in numbers:
            held = self._held.pop(number)
            self._write(held.filtered_message.log_event("message_released", held.rule))
            _resume(held.let_go, None)

    async def _hold(self, filtered_message: FilteredMessage, rule: Rule) -> bool:
        if len(self._held) >= self._held_limit_count:
            self._write(
                filtered_message.log_event(
                    "message_dropped", f"{rule.name} (it holds no more messages)"
                )
            )
            return False
        self._held_count += 1
        number = self._held_count
        let_go = asyncio.get_running_loop().create_future()
        self._held[number] = Held(number, filtered_message, rule.name, let_go)
        self._write(filtered_message.log_event("message_held", rule.name))
        await let_go
        return True

    async def _reorder(self, filtered_message: FilteredMessage, rule: Rule) -> None:
        """Let this message overtake a waiting message, or else make it wait to be overtaken."""
        waiting = self._overtaking.overtaken_by(filtered_message, rule)
        if waiting is not None:
            # The waiting message resumes in a later loop iteration, after this one has left.
            _resume(waiting, filtered_message.message)
            return
        loop = asyncio.get_running_loop()
        overtaken: asyncio.Future[str | None] = loop.create_future()
        if not self._overtaking.keeps(filtered_message, rule, overtaken):
            return

        def give_up() -> None:
            if self._overtaking.give_up(filtered_message, rule, overtaken):
                _resume(overtaken, None)

        timer = loop.call_later(rule.delay_most_ms / 1000, give_up)
        behind = await overtaken
        timer.cancel()
        self._write(filtered_message.log_event("message_reordered", rule.name, behind=behind))


def _resume[Result](waiting: asyncio.Future[Result], result: Result) -> None:
    """Resume a waiting message, unless a shutdown has cancelled its task."""
    if not waiting.done():
        waiting.set_result(result)
