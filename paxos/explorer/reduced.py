"""State-space reduction that drops messages which can no longer have an effect.

A message is *dead* if delivering it, now or later, changes nothing that matters. Examples are a
Promise whose proposer is past phase 1, an Accepted for a learner that has learned, and a Prepare
whose ballot is abandoned and whose recipient has already promised that ballot or a higher one. A
state behaves the same with and without its dead messages, so the search treats the two as one.

This argument may be false for a broken protocol (such a reduction once hid a planted bug in a
study). The search therefore tests it as it runs, and raises :class:`NotReducible` if a test fails:

1. Each dropped message is delivered once to the real object, which must not change and may reply
   only with dead messages.
2. No step of a node may make a dead message live again.

The state counts of a reduced search are never reported as those of the full model. The reduced
search uses the plain engine, because few states remain.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass

from paxos import protocol
from paxos.explorer import node as nodes
from paxos.explorer.node import Local, Pair
from paxos.explorer.plain import PlainSearch, State
from paxos.explorer.tables import Envelope, NodeTable, Row, Sent, Tables, bits_of

_Request = protocol.Prepare | protocol.Accept


class NotReducible(Exception):
    """A supposedly dead message had an effect, so this protocol must be checked unreduced."""


@dataclass(slots=True)
class _Masks:
    """A lazily computed bit set over the messages that are addressed to one node.

    Attributes:
        seen: how many of the messages have been examined.
        bits: the messages for which the condition holds.
    """

    seen: int = 0
    bits: int = 0


class ReducedSearch(PlainSearch):
    """A breadth-first search over states without their dead messages.

    It requires whole steps, because a message cannot be test-delivered to a node that has pending
    effects.
    """

    def __init__(self, tables: Tables) -> None:
        super().__init__(tables)
        self._crashes = self.model.crashes > 0
        # For each node and part: the incoming messages that can no longer change it.
        self._done: list[dict[int, _Masks]] = [defaultdict(_Masks) for _ in self.model.members]
        # For each sender, part and recipient: the requests whose ballot the sender has finished.
        self._over: dict[tuple[int, int, int], _Masks] = defaultdict(_Masks)
        self._requests = [_Masks() for _ in self.model.members]
        self._stripped: dict[tuple[int, int, tuple[int, ...]], int] = {}
        self._tested_steps: set[tuple[int, int, int]] = set()

    def rows(self, state: State) -> Iterator[tuple[int, Row, State]]:
        """Yield each transition of a state, with dead messages removed from the next state."""
        for position, row, after in super().rows(state):
            self._test_step(position, state[position], row.target)
            bare = self.without_dead(after)
            # A message may be dead as soon as it is sent. Sending it then changes no state, but may
            # still violate a rule.
            if bare != state or row.broken:
                yield position, row, bare

    def without_dead(self, state: State) -> State:
        """Return a state with its dead messages removed."""
        count = self.model.nodes
        parts = state[:count]
        bare = list(state)
        done = [self._done_with(position, part) for position, part in enumerate(parts)]
        requests = [self._requests_to(position) for position in range(count)]
        for sender, part in enumerate(parts):
            outgoing = self.tables.nodes[sender].outgoing[part]
            dead = tuple(
                outgoing[to] & done[to] & (~requests[to] | self._over_at(sender, part, to))
                for to in range(count)
            )
            if any(dead):
                bare[sender] = self._strip(sender, part, dead)
        return tuple(bare)

    def _strip(self, sender: int, part: int, dead: tuple[int, ...]) -> int:
        key = sender, part, dead
        found = self._stripped.get(key)
        if found is None:
            table = self.tables.nodes[sender]
            drop = 0
            for to, bits in enumerate(dead):
                for bit in bits_of(bits):
                    drop |= 1 << table.leaving.number(self.tables.nodes[to].arriving[bit])
            local, sent = table.parts.items[part]
            bits, outbox = table.sents.items[sent]
            found = self.tables.part(table, local, table.sents.number(Sent(bits & ~drop, outbox)))
            self._stripped[key] = found
        return found

    # Bit sets of dead messages.

    def _requests_to(self, position: int) -> int:
        masks, arriving = self._requests[position], self.tables.nodes[position].arriving
        for bit in range(masks.seen, len(arriving)):
            masks.bits |= isinstance(arriving[bit].message, _Request) << bit
        masks.seen = len(arriving)
        return masks.bits

    def _done_with(self, position: int, part: int) -> int:
        table = self.tables.nodes[position]
        masks = self._done[position][part]
        if masks.seen < len(table.arriving):
            local, sent_accepted = self._local(table, part)
            for bit in range(masks.seen, len(table.arriving)):
                envelope = table.arriving[bit]
                if _is_done_with(local, envelope, sent_accepted, crashes=self._crashes):
                    self._test_delivery(envelope, local, sent_accepted)
                    masks.bits |= 1 << bit
            masks.seen = len(table.arriving)
        return masks.bits

    def _over_at(self, sender: int, part: int, to: int) -> int:
        arriving = self.tables.nodes[to].arriving
        masks = self._over[sender, part, to]
        if masks.seen < len(arriving):
            local, _ = self._local(self.tables.nodes[sender], part)
            for bit in range(masks.seen, len(arriving)):
                envelope = arriving[bit]
                message = envelope.message
                if envelope.source == sender + 1 and isinstance(message, _Request):
                    masks.bits |= _is_over(local, message.ballot) << bit
            masks.seen = len(arriving)
        return masks.bits

    def _local(self, table: NodeTable, part: int) -> tuple[Local, frozenset[Pair]]:
        local, sent = table.parts.items[part]
        return table.locals.items[local], table.sents.items[sent].outbox.accepted

    # Run-time tests of the reduction.

    def _test_delivery(
        self, envelope: Envelope, local: Local, sent_accepted: frozenset[Pair]
    ) -> None:
        """Deliver a supposedly dead message to the real object, and check that it is harmless.

        The node must not change. It may repeat an Accepted that it has already sent. It may also
        answer a Prepare or an Accept with a Promise or a Nack for the same ballot. Such a reply is
        dead too, because a request is dropped only once its proposer has finished that ballot.
        """
        if local.memory is None:
            return
        message = envelope.message
        after = nodes.deliver(local, envelope.source, message)
        harmless = nodes.at_rest(after).key() == local.key()
        for effect in after.pending:
            answer = effect.message if isinstance(effect, protocol.Send) else None
            match answer:
                case protocol.Promise(_, ballot) | protocol.Nack(_, ballot):
                    about = isinstance(message, _Request) and message.ballot == ballot
                    harmless = harmless and about
                case protocol.Accepted(_, ballot, value):
                    harmless = harmless and (ballot, value) in sent_accepted
                case _:
                    harmless = False
        if not harmless:
            raise NotReducible(
                f"{message} to n{envelope.to} was dropped as dead but has an effect; check this "
                "protocol without --reduce"
            )

    def _test_step(self, position: int, before: int, after: int) -> None:
        """Check that a node's step makes no dead message live again."""
        table = self.tables.nodes[position]
        key = position, before, after
        if key in self._tested_steps:
            return
        self._tested_steps.add(key)
        again = self._done_with(position, before) & ~self._done_with(position, after)
        for to in range(self.model.nodes):
            again |= self._over_at(position, before, to) & ~self._over_at(position, after, to)
        if again:
            raise NotReducible(
                f"a step of n{table.node_id} makes a dropped message relevant again; check this "
                "protocol without --reduce"
            )


def _is_done_with(
    local: Local, envelope: Envelope, sent_accepted: frozenset[Pair], *, crashes: bool
) -> bool:
    """Return whether the message leaves its recipient unchanged, no matter when it arrives.

    Args:
        sent_accepted: the pairs that the recipient has sent in an Accepted.
        crashes: whether nodes can crash in this model.
    """
    source, message = envelope.source, envelope.message
    promised = local.disk.durable.promised
    match message:
        case protocol.Prepare(_, ballot):
            return promised >= ballot
        case protocol.Accept(_, ballot, value):
            if promised == ballot:
                accepted = local.disk.durable.accepted == protocol.Proposal(ballot, value)
                return accepted and (ballot, value) in sent_accepted
            return promised > ballot
        case protocol.Promise(_, ballot, accepted_pair):
            if _is_past(local, ballot):
                return True
            if (proposer := _proposer_at(local, ballot)) is None:
                return False
            is_counted = protocol.Report(source, accepted_pair) in proposer.promises
            return is_counted or proposer.phase is not protocol.Phase.PREPARING
        case protocol.Nack(_, ballot, higher):
            if _is_over(local, ballot):
                return True
            if (proposer := _proposer_at(local, ballot)) is None:
                return False
            return source in proposer.refused_by and proposer.highest >= higher
        case protocol.Accepted(_, ballot, value):
            if _knows(local, crashes=crashes):
                return True
            if crashes or local.memory is None:
                return False
            return source in local.memory.learner.counted(protocol.Proposal(ballot, value))
        case protocol.Learn():
            return _knows(local, crashes=crashes)
        case _:
            return True


def _knows(local: Local, *, crashes: bool) -> bool:
    """Return whether a node has learned a value and cannot forget it."""
    if local.disk.durable.learned is not None:
        return True
    return not crashes and local.memory is not None and local.memory.learner.learned is not None


def _is_past(local: Local, ballot: protocol.Ballot) -> bool:
    """Return whether a proposer has left one of its own ballots and can never return to it."""
    last = local.disk.durable.round
    at = local.memory.proposer.ballot if local.memory is not None else protocol.Ballot.ZERO
    return ballot.round < last or (ballot.round == last and at != ballot)


def _is_over(local: Local, ballot: protocol.Ballot) -> bool:
    """Return whether a proposer no longer needs replies for this ballot."""
    if _is_past(local, ballot):
        return True
    proposer = _proposer_at(local, ballot)
    asking = {protocol.Phase.PREPARING, protocol.Phase.ACCEPTING}
    return proposer is not None and proposer.phase not in asking


def _proposer_at(local: Local, ballot: protocol.Ballot) -> protocol.Proposer | None:
    """Return the node's proposer if it is up and at this ballot."""
    memory = local.memory
    return memory.proposer if memory is not None and memory.proposer.ballot == ballot else None
