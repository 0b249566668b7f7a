"""The transition tables that both engines search.

A state of the model is a tuple of small integers, one per node, plus the ballots, crashes and
disk faults used. A node's integer identifies a ``Part`` in its ``NodeTable``: its
``Local`` state and the set of messages that it has sent. The network is
the union of these sets, so it needs no storage of its own ("collapse compression", Holzmann).

A ``Row`` is one transition of a part: the message that it needs, its cost, and the next
part. Rows are created when a search first combines a part with a message, so the protocol core is
called once for each (local state, message), however many states share that pair.

A *step* is the core's handling of one input, and its *effects* are the writes and sends that it
asks for. With *whole steps*, one transition carries out all of them, unless a fault interrupts it.
Otherwise each effect is a transition of its own.

A transition that changes nothing gets no row. The tables never assume that a message has no effect:
they deliver it to the real protocol object and compare the states.

Whole steps reach the same states without pending effects, with two exceptions: a ballot that is
interrupted before its first effect, which leaves no trace, and a second interruption of a step
after an unnoticed failed sync, which needs a broken storage.
"""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from paxos.explorer import node as nodes
from paxos.explorer.actions import Action, Cost, Envelope, Interruption
from paxos.explorer.local_steps import LocalSteps
from paxos.explorer.model import Model, ProtocolUnderTest
from paxos.explorer.node import Local
from paxos.explorer.node_table import (
    ALL,
    UNFILLED,
    ActionId,
    ArrivingId,
    ArrivingSet,
    Edge,
    Effected,
    Fault,
    LeavingId,
    LocalId,
    NodeTable,
    Part,
    PartId,
    Row,
    RuleSet,
    Sent,
    SentId,
    rule_set,
)
from paxos.explorer.numbering import Interned, bits_of
from paxos.explorer.rules import broken_by_sending, broken_by_starting
from paxos.explorer.summaries import (
    Facts,
    Outbox,
    facts_key,
    premise_of,
    quorum_size,
    with_premise,
)
from paxos.protocol import Persist, Send, Stored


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


class _AfterEffect(NamedTuple):
    """A node after one effect, and the rules that the effect violates."""

    local: LocalId
    sent: SentId
    broken: RuleSet


class Tables:
    """The transition tables of all nodes of a model.

    Args:
        starts: the initial nodes in order; by default new nodes that have sent nothing.

    Attributes:
        nodes: the table of each node; node 1 is at index 0.
        broken_at_start: the rules violated by a step that was already in progress in the
            initial state.
    """

    def __init__(
        self, model: Model, under_test: ProtocolUnderTest, starts: Sequence[Start] = ()
    ) -> None:
        self.model = model
        self.under_test = under_test
        self._steps = LocalSteps(model, under_test)
        self._members = model.members
        self._promise_quorum = quorum_size(1, model.nodes, model.quorums)
        self.actions: Interned[Action, ActionId] = Interned()
        self.facts: Interned[Facts] = Interned()
        self._facts_with_sent: dict[Hashable, int] = {}
        self.nodes = [NodeTable(member) for member in model.members]
        self.broken_at_start: RuleSet = 0
        for table, start in zip(self.nodes, starts or new_starts(model, under_test), strict=False):
            # With whole steps, a step that is in progress is completed first.
            first = table.locals.number(start.local)
            sent = self._sent(table, start)
            _, broken = self._settle(table, first, sent)
            self.broken_at_start |= broken

    def _sent(self, table: NodeTable, start: Start) -> SentId:
        """Build the ``Sent`` for what a node sent before the search, and return its index."""
        bits = 0
        outbox = Outbox()
        for envelope in start.network:
            bits |= 1 << self._leaving_id(table, Send(envelope.to, envelope.message))
        for envelope in start.sent:
            outbox = outbox.plus(
                envelope.to, envelope.message, only_promises_bind=self.under_test.only_promises_bind
            )
        return table.sents.number(Sent(bits, outbox))

    @property
    def call_count(self) -> int:
        """Return how many times the protocol core was called."""
        return self._steps.call_count

    def available(self, position: int, parts: Sequence[PartId]) -> ArrivingSet:
        """Return the messages in the network for a node."""
        bits = 0
        for table, part in zip(self.nodes, parts, strict=True):
            bits |= table.outgoing[part][position]
        return bits

    def fill(self, position: int, part: PartId, available: ArrivingSet) -> bool:
        """Extend a part's rows to cover the messages in ``available``.

        Returns:
            Whether anything was new.
        """
        table = self.nodes[position]
        covered = table.known[part]
        rows = table.rows[part]
        if covered == UNFILLED:
            rows += self._spontaneous_rows(table, part)
            local = table.locals.items[table.parts.items[part].local]
            covered = 0 if self._steps.can_receive(local) else ALL
            table.known[part] = covered
        elif not available & ~covered:
            return False
        if covered != ALL:
            for bit in bits_of(available & ~covered):
                rows += self._message_rows(table, part, ArrivingId(bit))
            table.known[part] = covered | available
        return True

    # Rows.

    def _spontaneous_rows(self, table: NodeTable, part: PartId) -> Iterator[Row]:
        """Yield the transitions of a part that need no message."""
        local, sent = table.parts.items[part]
        edges = table.spontaneous_edges.get(local)
        if edges is None:
            edges = tuple(self._spontaneous_edges(table, table.locals.items[local]))
            table.spontaneous_edges[local] = edges
        for edge in edges:
            yield from self._rows(table, part, sent, edge, need=None)
        if not self.model.whole_steps and table.locals.items[local].pending:
            after = self._carry_out(table, local, sent)
            action = self.actions.number(Action("effect"))
            edge = Edge(action, Cost.NOTHING, after.local, after.broken)
            yield from self._rows(table, part, after.sent, edge, need=None)

    def _spontaneous_edges(self, table: NodeTable, local: Local) -> Iterator[Edge]:
        for action, cost, after in self._steps.spontaneous(table.node_id, local):
            broken = 0
            if action.verb == "start":
                recovered = self.under_test.roles.recover(local.disk.cached)
                broken = rule_set(broken_by_starting(local, recovered))
            yield Edge(self.actions.number(action), cost, table.locals.number(after), broken)

    def _message_rows(self, table: NodeTable, part: PartId, message: ArrivingId) -> Iterator[Row]:
        """Yield the transitions in which a part receives a message."""
        before, sent = table.parts.items[part]
        local = table.locals.items[before]
        after = table.delivered.get((before, message))
        if after is None:
            received = self._steps.receive(local, table.arriving[message])
            after = before if received is None else table.locals.number(received)
            table.delivered[before, message] = after
        if after == before:
            return
        if local.memory is not None:
            edge = Edge(table.deliveries[message], Cost.NOTHING, after, 0)
        else:
            envelope = table.arriving[message]
            copied = Stored(promised=envelope.message.ballot)  # type: ignore[union-attr]
            broken = rule_set(broken_by_starting(local, copied))
            action = self.actions.number(Action("copy", envelope=envelope))
            edge = Edge(action, Cost.DISK_FAULT, after, broken)
        yield from self._rows(table, part, sent, edge, message)

    def _rows(
        self, table: NodeTable, part: PartId, sent: SentId, edge: Edge, need: ArrivingId | None
    ) -> Iterator[Row]:
        """Yield the row of a step, and a row for each fault that can interrupt the step."""
        target, broken = self._settle(table, edge.after, sent)
        if target != part:
            yield Row(edge.action, need, edge.cost, target, broken | edge.broken)
        if self.model.whole_steps and (self.model.crashes or self.model.disk_faults):
            yield from self._interrupted_rows(table, sent, edge, need)

    def _interrupted_rows(
        self, table: NodeTable, sent: SentId, edge: Edge, need: ArrivingId | None
    ) -> Iterator[Row]:
        step = self.actions.items[edge.action]
        local = edge.after
        broken = edge.broken
        done_count = 0
        while table.locals.items[local].pending:
            for fault in self._faults(table, local, is_first_effect=done_count == 0):
                target, newly_broken = self._settle(table, fault.after, sent)
                interruption = Interruption(fault.verb, done_count)
                action = self.actions.number(
                    Action(step.verb, step.value, step.envelope, interruption)
                )
                yield Row(action, need, edge.cost | fault.cost, target, broken | newly_broken)
            local, sent, newly_broken = self._carry_out(table, local, sent)
            broken |= newly_broken
            done_count += 1

    def _faults(
        self, table: NodeTable, local: LocalId, *, is_first_effect: bool
    ) -> tuple[Fault, ...]:
        faults = table.faults.get((local, is_first_effect))
        if faults is None:
            steps = self._steps.interruptions(
                table.locals.items[local], is_first_effect=is_first_effect
            )
            faults = tuple(
                Fault(action.verb, cost, table.locals.number(after))
                for action, cost, after in steps
            )
            table.faults[local, is_first_effect] = faults
        return faults

    # Effects.

    def _carry_out(self, table: NodeTable, before: LocalId, sent: SentId) -> _AfterEffect:
        """Carry out the next effect of a local state."""
        local = table.locals.items[before]
        effected = table.effects.get(before)
        if effected is None:
            effected = self._effected(table, local)
            table.effects[before] = effected
        after, message = effected
        if message is None:
            return _AfterEffect(after, sent, 0)
        send = local.pending[0]
        assert isinstance(send, Send), f"expected a Send, not {send}"
        bits, outbox = table.sents.items[sent]
        lenient = self.under_test.only_promises_bind
        members = self._members
        quorums = self.model.quorums
        broken = broken_by_sending(
            local, outbox, send, table.node_id, members, only_promises_bind=lenient, quorums=quorums
        )
        sent_after = table.more_sent.get((sent, message))
        if sent_after is None:
            summary = outbox.plus(send.to, send.message, only_promises_bind=lenient)
            sent_after = table.sents.number(Sent(bits | 1 << message, summary))
            table.more_sent[sent, message] = sent_after
        if lenient and (premise := premise_of(local, outbox, send.message, self._promise_quorum)):
            bits, outbox = table.sents.items[sent_after]
            sent_after = table.sents.number(Sent(bits, with_premise(outbox, premise)))
        return _AfterEffect(after, sent_after, rule_set(broken) if broken else 0)

    def _effected(self, table: NodeTable, local: Local) -> Effected:
        effect = local.pending[0]
        if isinstance(effect, Persist):
            return Effected(table.locals.number(nodes.persist(local, self.under_test)), None)
        return Effected(table.locals.number(nodes.sent(local)), self._leaving_id(table, effect))

    def _leaving_id(self, table: NodeTable, send: Send) -> LeavingId:
        """Return a message's number at its sender, and number it at its recipient too."""
        envelope = Envelope(table.node_id, send.to, send.message)
        recipient = self.nodes[send.to - 1]
        if envelope not in recipient.arriving_bit:
            recipient.arriving_bit[envelope] = ArrivingId(len(recipient.arriving))
            recipient.arriving.append(envelope)
            action = Action("deliver", envelope=envelope)
            recipient.deliveries.append(self.actions.number(action))
        return table.leaving.number(envelope)

    def _settle(self, table: NodeTable, local: LocalId, sent: SentId) -> tuple[PartId, RuleSet]:
        """Carry out the effects that are not steps; return the part and the rules violated.

        With whole steps, no effect is a step of its own. Otherwise only a repeated ``Send`` is
        carried out, because sending a message again changes nothing.
        """
        broken = 0
        while table.locals.items[local].pending:
            after = self._carry_out(table, local, sent)
            if not self.model.whole_steps:
                is_repeated_send = after.sent == sent and table.effects[local].message is not None
                if not is_repeated_send:
                    break
            local = after.local
            sent = after.sent
            broken |= after.broken
        return self.part(table, local, sent), broken

    # Parts.

    def part(self, table: NodeTable, number: LocalId, sent: SentId) -> PartId:
        """Return the part with this local state and sent set, adding it if it is new."""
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

    def _facts(self, table: NodeTable, number: LocalId, outbox: Outbox) -> int:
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

    def _by_recipient(self, table: NodeTable, sent: SentId) -> tuple[ArrivingSet, ...]:
        bit_sets = [0] * len(self.nodes)
        for envelope in table.sent_envelopes(sent):
            bit_sets[envelope.to - 1] |= 1 << self.nodes[envelope.to - 1].arriving_bit[envelope]
        return tuple(bit_sets)
