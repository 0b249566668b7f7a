"""The transition tables that both engines search.

A state of the model is a tuple of small integers, one per node, plus the ballots, crashes and
disk faults used. A node's integer identifies a :class:`Part`: its
:class:`~paxos.explorer.node.Local` state and the set of messages that it has sent. The network is
the union of these sets, so it needs no storage of its own ("collapse compression", Holzmann).

A :class:`Row` is one transition of a part: the message that it needs, its cost, and the next
part. Rows are created when a search first combines a part with a message, so the protocol core is
called once for each (local state, message), however many states share that pair.

A *step* is the core's handling of one input, and its *effects* are the writes and sends that it
asks for. With *whole steps*, one transition carries out all of them, unless a fault interrupts it.
Otherwise each effect is a transition of its own.

A transition that changes nothing gets no row. The tables never assume that a message has no effect:
they deliver it to the real protocol object and compare the states.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from paxos.explorer import node as nodes
from paxos.explorer.model import Model, ProtocolUnderTest
from paxos.explorer.node import Local
from paxos.explorer.rules import broken_by_sending, broken_by_starting
from paxos.explorer.summaries import (
    Facts,
    Outbox,
    facts_key,
    premise_of,
    quorum_size,
    with_premise,
)
from paxos.protocol import Message, NodeId, Persist, Send, Stored
from paxos.storage import LostDisk


class Cost:
    """Bit flags for the budget that an action uses; plain integers, because they are read often."""

    NOTHING: Final = 0
    BALLOT: Final = 1
    CRASH: Final = 2
    DISK_FAULT: Final = 4


PRICES: Final = tuple((cost & 1, cost >> 1 & 1, cost >> 2 & 1) for cost in range(8))
"""For each cost, the number of ballots, crashes and disk faults that it uses."""


@dataclass(frozen=True, slots=True)
class Envelope:
    """A message with its sender and its recipient."""

    source: NodeId
    to: NodeId
    message: Message


@dataclass(frozen=True, slots=True)
class Action:
    """An action at a node.

    Attributes:
        verb: ``start_ballot``, ``give_up``, ``deliver``, ``effect``, ``kill``, ``power_loss``,
            ``start``, or a disk fault: ``fail_sync``, ``torn_write``, ``corrupt``, ``lose_disk``,
            ``copy``, ``recover``.
        value: the client's value, or ``None`` if the proposer retries.
        envelope: the message that is delivered, or the Promise that is copied.
        after: with whole steps, the fault that interrupts this action (``kill``, ``power_loss``,
            ``fail_sync``, ``torn_write``) and the number of effects done before it; ``None`` if
            all effects are carried out.
    """

    verb: str
    value: str | None = None
    envelope: Envelope | None = None
    after: tuple[str, int] | None = None


@dataclass(frozen=True, slots=True)
class Start:
    """The initial state of a node, for a search that does not start with new nodes.

    Attributes:
        network: its messages that may still be delivered, in the order in which they were sent.
        sent: every message that it has ever sent, for the rules.
    """

    local: Local
    network: tuple[Envelope, ...] = ()
    sent: tuple[Envelope, ...] = ()


def new_starts(model: Model, under_test: ProtocolUnderTest) -> list[Start]:
    """Return new nodes that have sent nothing, in order."""
    return [Start(nodes.newborn(model, under_test, member)) for member in model.members]


class Part(NamedTuple):
    """A node within a state: the numbers of its local state and of its :class:`Sent`."""

    local: int
    sent: int


class Sent(NamedTuple):
    """The messages that a node has sent.

    Attributes:
        bits: bit set of its messages that are in the network.
        outbox: a summary of everything that it ever sent, for the rules. The summary can be derived
            from ``bits``, unless dead messages are dropped.
    """

    bits: int
    outbox: Outbox


class Row(NamedTuple):
    """One transition of a node.

    Attributes:
        action: the number of the :class:`Action`.
        need: the message that it receives, as an index into the node's ``arriving``; -1 for none.
        cost: the budget that it uses.
        target: the number of the node's next part.
        broken: the rules that it violates, as bits in the order of ``RULES``.
    """

    action: int
    need: int
    cost: int
    target: int
    broken: int


RULES: Final = ("R1", "R2", "R3", "R4", "R6", "validity")
"""The rules that a single transition can violate, in the order of the bits of ``Row.broken``."""


ALL: Final = -1
"""The value of ``NodeTable.known`` for a part that needs no row for any message."""
UNFILLED: Final = -2
"""The value of ``NodeTable.known`` for a part that has no rows yet."""


class Interned[T]:
    """A table that numbers objects in the order in which they are first seen.

    Args:
        key: returns what distinguishes two objects; by default the object itself.
    """

    def __init__(self, key: Callable[[T], Hashable] | None = None) -> None:
        self.items: list[T] = []
        self._key = key
        self._numbers: dict[Hashable, int] = {}

    def number(self, item: T) -> int:
        """Return an object's number, assigning one if the object is new."""
        key = item if self._key is None else self._key(item)
        number = self._numbers.setdefault(key, len(self.items))
        if number == len(self.items):
            self.items.append(item)
        return number

    def __len__(self) -> int:
        return len(self.items)


class NodeTable:
    """The transition table of one node: its parts, and the rows of each.

    Attributes:
        locals: its local states, by number.
        parts: its parts, by number. Part 0 is the initial one.
        rows: each part's rows; filled by :meth:`Tables.fill`.
        known: for each part, the bit set of messages that its rows cover. It is ``ALL`` if no
            message can have an effect, and ``UNFILLED`` until the part is first filled.
        facts: for each part, the number of its :class:`Facts`.
        outgoing: ``outgoing[part][position]`` is the bit set of the messages sent to the node at
            ``position``. The bits are indexes into that node's ``arriving``.
        arriving: the messages to this node, in bit order.
        deliveries: the number of the action that delivers each of those messages.
        leaving: the messages from this node, in bit order.
        call_count: how many times the protocol core was called for this node.
    """

    def __init__(self, node_id: NodeId) -> None:
        self.node_id = node_id
        self.locals: Interned[Local] = Interned(Local.key)
        self.parts: Interned[Part] = Interned()
        self.rows: list[list[Row]] = []
        self.known: list[int] = []
        self.facts: list[int] = []
        self.outgoing: list[tuple[int, ...]] = []
        self.arriving: list[Envelope] = []
        self.arriving_bit: dict[Envelope, int] = {}
        self.deliveries: list[int] = []
        self.leaving: Interned[Envelope] = Interned()
        self.call_count = 0
        # Caches for results that depend only on the sent messages or only on the local state.
        self.sents: Interned[Sent] = Interned()
        self.nothing_sent = self.sents.number(Sent(0, Outbox()))
        self.outgoing_of: dict[int, tuple[int, ...]] = {}
        self.more_sent: dict[tuple[int, int], int] = {}
        self.delivered: dict[tuple[int, int], int] = {}
        self.local_facts: dict[int, int] = {}
        self.spontaneous_steps: dict[int, tuple[Edge, ...]] = {}
        self.effects: dict[int, Effected] = {}

    def sent_envelopes(self, sent: int) -> Iterator[Envelope]:
        """Return this node's messages in the network, in the order of their bits."""
        return (self.leaving.items[bit] for bit in bits_of(self.sents.items[sent].bits))


class Edge(NamedTuple):
    """A transition of a local state, independent of what the node has sent."""

    action: int
    cost: int
    after: int
    broken: int


class Effected(NamedTuple):
    """The result of carrying out the next effect of a local state.

    ``bit`` identifies the message that is sent, and is -1 for a record.
    """

    after: int
    bit: int


def bits_of(bits: int) -> Iterator[int]:
    """Yield the positions of the set bits, lowest first."""
    while bits:
        lowest_bit = bits & -bits
        yield lowest_bit.bit_length() - 1
        bits ^= lowest_bit


class Tables:
    """The transition tables of all nodes of a model.

    Args:
        starts: the initial nodes in order; by default new nodes that have sent nothing.

    Attributes:
        nodes: the table of each node; node 1 is at index 0.
        broken_at_start: bit set of the rules violated by a step that was already in progress in
            the initial state.
    """

    def __init__(
        self, model: Model, under_test: ProtocolUnderTest, starts: Sequence[Start] = ()
    ) -> None:
        self.model = model
        self.under_test = under_test
        self.actions: Interned[Action] = Interned()
        self.facts: Interned[Facts] = Interned()
        self._facts_with_sent: dict[Hashable, int] = {}
        self.nodes = [NodeTable(member) for member in model.members]
        self.broken_at_start = 0
        for table, start in zip(self.nodes, starts or new_starts(model, under_test), strict=False):
            # With whole steps, a step that is in progress is completed first.
            first = table.locals.number(start.local)
            sent = self._sent(table, start)
            self.broken_at_start |= self._settled(table, first, sent)[1]

    def _sent(self, table: NodeTable, start: Start) -> int:
        """Build the ``Sent`` for what a node sent before the search, and return its index."""
        bits = 0
        outbox = Outbox()
        for envelope in start.network:
            bits |= 1 << self._leaving_bit(table, Send(envelope.to, envelope.message))
        for envelope in start.sent:
            outbox = outbox.plus(
                envelope.to, envelope.message, only_promises_bind=self.under_test.only_promises_bind
            )
        return table.sents.number(Sent(bits, outbox))

    @property
    def call_count(self) -> int:
        """Return how many times the protocol core was called."""
        return sum(table.call_count for table in self.nodes)

    def available(self, position: int, parts: Sequence[int]) -> int:
        """Return the bit set of the messages in the network for a node."""
        bits = 0
        for table, part in zip(self.nodes, parts, strict=True):
            bits |= table.outgoing[part][position]
        return bits

    def fill(self, position: int, part: int, available: int) -> bool:
        """Extend a part's rows to cover the messages in the bit set ``available``.

        Returns:
            Whether anything was new.
        """
        table = self.nodes[position]
        covered = table.known[part]
        rows = table.rows[part]
        if covered == UNFILLED:
            rows += self._spontaneous_rows(table, part)
            covered = ALL if self._cannot_receive(table, part) else 0
            table.known[part] = covered
        elif not available & ~covered:
            return False
        if covered != ALL:
            for bit in bits_of(available & ~covered):
                rows += self._message_rows(table, part, bit)
            table.known[part] = covered | available
        return True

    def _cannot_receive(self, table: NodeTable, part: int) -> bool:
        """Return whether a node cannot receive, because it is down or has pending effects."""
        local = table.locals.items[table.parts.items[part].local]
        if local.memory is None:
            copies = self.under_test.faults.lost is LostDisk.COPIES and not local.refused
            return not (copies and self.model.disk_faults)
        return bool(local.pending)

    # Rows.

    def _spontaneous_rows(self, table: NodeTable, part: int) -> Iterator[Row]:
        """Yield the transitions of a part that need no message."""
        local, sent = table.parts.items[part]
        steps = table.spontaneous_steps.get(local)
        if steps is None:
            steps = tuple(self._spontaneous_steps(table, local))
            table.spontaneous_steps[local] = steps
        for step in steps:
            yield from self._rows(table, part, sent, step, -1)
        if not self.model.whole_steps and table.locals.items[local].pending:
            after, sent_after, broken = self._carried_out(table, local, sent)
            step = Edge(self.actions.number(Action("effect")), Cost.NOTHING, after, broken)
            yield from self._rows(table, part, sent_after, step, -1)

    def _message_rows(self, table: NodeTable, part: int, bit: int) -> Iterator[Row]:
        number, sent = table.parts.items[part]
        after = table.delivered.get((number, bit))
        if after is None:
            after = self._delivered(table, number, bit)
            table.delivered[number, bit] = after
        if after == number:
            return
        local = table.locals.items[number]
        if local.memory is not None:
            step = Edge(table.deliveries[bit], Cost.NOTHING, after, 0)
        else:
            envelope = table.arriving[bit]
            copied = Stored(promised=envelope.message.ballot)  # type: ignore[union-attr]
            broken = _bits(broken_by_starting(local, copied))
            action = self.actions.number(Action("copy", envelope=envelope))
            step = Edge(action, Cost.DISK_FAULT, after, broken)
        yield from self._rows(table, part, sent, step, bit)

    def _rows(self, table: NodeTable, part: int, sent: int, step: Edge, bit: int) -> Iterator[Row]:
        target, broken = self._settled(table, step.after, sent)
        if target != part:
            yield Row(step.action, bit, step.cost, target, broken | step.broken)
        if self.model.whole_steps and (self.model.crashes or self.model.disk_faults):
            yield from self._interrupted_rows(table, sent, step, bit)

    def _interrupted_rows(self, table: NodeTable, sent: int, step: Edge, bit: int) -> Iterator[Row]:
        """Yield the versions of a step in which a crash or a disk fault interrupts its effects."""
        local = step.after
        broken = step.broken
        done = 0
        while table.locals.items[local].pending:
            for verb, cost, after in self._interruptions(table, local, done):
                target, newly_broken = self._settled(table, after, sent)
                action = replace(self.actions.items[step.action], after=(verb, done))
                yield Row(
                    self.actions.number(action),
                    bit,
                    step.cost | cost,
                    target,
                    broken | newly_broken,
                )
            local, sent, newly_broken = self._carried_out(table, local, sent)
            broken |= newly_broken
            done += 1

    def _interruptions(
        self, table: NodeTable, number: int, done: int
    ) -> Iterator[tuple[str, int, int]]:
        local = table.locals.items[number]
        # A crash before the first effect equals a crash before the step.
        crashes = self._crashes(local) if done else ()
        for action, cost, after in (*crashes, *self._disk_faults(local)):
            yield action.verb, cost, table.locals.number(after)

    # Transitions of a local state, independent of what the node has sent.

    def _spontaneous_steps(self, table: NodeTable, number: int) -> Iterator[Edge]:
        local = table.locals.items[number]
        if local.refused:
            return
        possible = self._while_down if local.memory is None else self._while_up
        for action, cost, after in possible(table, local):
            broken = 0
            if action.verb == "start":
                recovered = self.under_test.roles.recover(local.disk.cached)
                broken = _bits(broken_by_starting(local, recovered))
            yield Edge(self.actions.number(action), cost, table.locals.number(after), broken)

    def _while_down(self, table: NodeTable, local: Local) -> Iterator[tuple[Action, int, Local]]:
        model = self.model
        under_test = self.under_test
        table.call_count += 1
        yield Action("start"), Cost.NOTHING, nodes.start(local, under_test, model, table.node_id)
        if model.disk_faults:
            yield Action("corrupt"), Cost.DISK_FAULT, nodes.corrupt(local, under_test)
            yield Action("lose_disk"), Cost.DISK_FAULT, nodes.lose_disk(local, under_test)
        if table.node_id <= model.recovered:
            yield Action("recover"), Cost.DISK_FAULT, nodes.recover(local)

    def _while_up(self, table: NodeTable, local: Local) -> Iterator[tuple[Action, int, Local]]:
        if not local.pending and self.model.may_begin(table.node_id):
            for value in (*self.model.proposable_values, None):
                table.call_count += 1
                if started := nodes.start_ballot(local, value):
                    yield Action("start_ballot", value), Cost.BALLOT, started
            if timed_out := nodes.give_up(local):
                yield Action("give_up"), Cost.NOTHING, timed_out
        yield from self._crashes(local)
        if not self.model.whole_steps:
            yield from self._disk_faults(local)

    def _crashes(self, local: Local) -> Iterator[tuple[Action, int, Local]]:
        if self.model.crashes:
            yield Action("kill"), Cost.CRASH, nodes.kill(local)
            yield Action("power_loss"), Cost.CRASH, nodes.power_loss(local)

    def _disk_faults(self, local: Local) -> Iterator[tuple[Action, int, Local]]:
        """Yield the disk faults that can hit the next effect."""
        if not self.model.disk_faults:
            return
        failed = nodes.failed_sync(local, self.under_test)
        if failed is not None:
            yield Action("fail_sync"), Cost.DISK_FAULT, failed
        torn = nodes.torn_write(local, self.under_test) if self.model.crashes else None
        if torn is not None:
            yield Action("torn_write"), Cost.CRASH | Cost.DISK_FAULT, torn

    def _delivered(self, table: NodeTable, number: int, bit: int) -> int:
        """Return the local state after receiving a message; the same if nothing changes."""
        local = table.locals.items[number]
        envelope = table.arriving[bit]
        if local.memory is not None:
            table.call_count += 1
            return table.locals.number(nodes.deliver(local, envelope.source, envelope.message))
        # A node that lost its disk copies a Promise that a peer sent to it.
        copied = nodes.start_as_copy(
            local, self.under_test, self.model, envelope.to, envelope.message
        )
        return number if copied is None else table.locals.number(copied)

    # Effects.

    def _carried_out(self, table: NodeTable, number: int, sent: int) -> tuple[int, int, int]:
        """Carry out the next effect; return the local state, the sent set and any violations."""
        effected = table.effects.get(number)
        if effected is None:
            effected = self._effected(table, number)
            table.effects[number] = effected
        after, bit = effected
        if bit < 0:
            return after, sent, 0
        local = table.locals.items[number]
        send = local.pending[0]
        assert isinstance(send, Send), f"expected a Send, not {send}"
        bits, outbox = table.sents.items[sent]
        lenient = self.under_test.only_promises_bind
        members = self.model.members
        quorums = self.model.quorums
        broken = broken_by_sending(
            local, outbox, send, table.node_id, members, only_promises_bind=lenient, quorums=quorums
        )
        sent_after = table.more_sent.get((sent, bit))
        if sent_after is None:
            extended = Sent(
                bits | 1 << bit, outbox.plus(send.to, send.message, only_promises_bind=lenient)
            )
            sent_after = table.sents.number(extended)
            table.more_sent[sent, bit] = sent_after
        quorum = quorum_size(1, len(members), quorums)
        if lenient and (premise := premise_of(local, outbox, send.message, quorum)):
            bits, outbox = table.sents.items[sent_after]
            outbox = with_premise(outbox, premise)
            sent_after = table.sents.number(Sent(bits, outbox))
        return after, sent_after, _bits(broken) if broken else 0

    def _effected(self, table: NodeTable, number: int) -> Effected:
        local = table.locals.items[number]
        effect = local.pending[0]
        if isinstance(effect, Persist):
            return Effected(table.locals.number(nodes.persist(local, self.under_test)), -1)
        after = table.locals.number(nodes.sent(local))
        return Effected(after, self._leaving_bit(table, effect))

    def _leaving_bit(self, table: NodeTable, send: Send) -> int:
        envelope = Envelope(table.node_id, send.to, send.message)
        recipient = self.nodes[send.to - 1]
        if envelope not in recipient.arriving_bit:
            recipient.arriving_bit[envelope] = len(recipient.arriving)
            recipient.arriving.append(envelope)
            action = Action("deliver", envelope=envelope)
            recipient.deliveries.append(self.actions.number(action))
        return table.leaving.number(envelope)

    def _settled(self, table: NodeTable, local: int, sent: int) -> tuple[int, int]:
        """Carry out the effects that are not steps; return the part and the rules violated.

        With whole steps, no effect is a step of its own. Otherwise only a repeated ``Send`` is
        carried out, because sending a message again changes nothing.
        """
        broken = 0
        while table.locals.items[local].pending:
            after, sent_after, newly_broken = self._carried_out(table, local, sent)
            if not self.model.whole_steps and (sent_after != sent or table.effects[local].bit < 0):
                break
            local = after
            sent = sent_after
            broken |= newly_broken
        return self.part(table, local, sent), broken

    def part(self, table: NodeTable, number: int, sent: int) -> int:
        """Return the number of the part with this local state and sent set, adding it if new."""
        local = table.locals.items[number]
        outbox = table.sents.items[sent].outbox
        if local.ghost.accepted & outbox.accepted:
            # These accepted pairs follow from the sent messages, so ``Ghost`` need not keep them.
            accepted = local.ghost.accepted - outbox.accepted
            local = replace(local, ghost=replace(local.ghost, accepted=accepted))
            number = table.locals.number(local)
        part = table.parts.number(Part(number, sent))
        if part == len(table.rows):
            table.rows.append([])
            table.known.append(UNFILLED)
            table.facts.append(self._facts(table, number, outbox))
            outgoing = table.outgoing_of.get(sent)
            if outgoing is None:
                outgoing = self._by_recipient(table, sent)
                table.outgoing_of[sent] = outgoing
            table.outgoing.append(outgoing)
        return part

    def _facts(self, table: NodeTable, number: int, outbox: Outbox) -> int:
        local_facts = table.local_facts.get(number)
        if local_facts is None:
            local_facts = self.facts.number(Facts.of(table.locals.items[number]))
            table.local_facts[number] = local_facts
        key = local_facts, *facts_key(outbox)
        facts = self._facts_with_sent.get(key)
        if facts is None:
            facts = self.facts.number(self.facts.items[local_facts].with_sent(outbox))
            self._facts_with_sent[key] = facts
        return facts

    def _by_recipient(self, table: NodeTable, sent: int) -> tuple[int, ...]:
        bit_sets = [0] * len(self.nodes)
        for envelope in table.sent_envelopes(sent):
            bit_sets[envelope.to - 1] |= 1 << self.nodes[envelope.to - 1].arriving_bit[envelope]
        return tuple(bit_sets)


def _bits(broken: Iterable[str]) -> int:
    bits = 0
    for rule in broken:
        bits |= 1 << RULES.index(rule)
    return bits


def rules_of(bits: int) -> tuple[str, ...]:
    """Return the names of the rules whose bits are set."""
    return tuple(RULES[bit] for bit in bits_of(bits))
