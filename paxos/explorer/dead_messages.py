"""Detection of *dead* messages, which can have no effect, and run-time tests of that claim.

See ``reduced`` for the argument. A node's *part* is its share of a global state: its local state
and the messages that it has sent. A *pair* is a ballot with a value.
"""

from collections import defaultdict
from dataclasses import dataclass

from paxos import protocol
from paxos.explorer import node as nodes
from paxos.explorer.actions import Envelope
from paxos.explorer.node import Local, Pair
from paxos.explorer.node_table import Sent
from paxos.explorer.numbering import Interned, bits_of
from paxos.explorer.tables import Tables

_Request = protocol.Prepare | protocol.Accept


class NotReducible(Exception):
    """A supposedly dead message had an effect, so this protocol must be checked unreduced."""


@dataclass(slots=True)
class _Mask:
    """A lazily computed bit set over the messages that are addressed to one node.

    Attributes:
        seen: how many of the messages have been examined.
        bits: the messages for which the condition holds.
    """

    seen: int = 0
    bits: int = 0


class DeadMessages:
    """Removes dead messages from the nodes' parts. Both engines use it.

    Whether a message is dead depends only on the *views* of its sender and its recipient. A view is
    a node's local state and the pairs that it has sent in an Accepted. Many parts share one view,
    so results are cached by view.
    """

    def __init__(self, tables: Tables) -> None:
        self._tables = tables
        self._crashes = tables.model.crashes > 0
        self._views: list[Interned[tuple[int, frozenset[Pair]]]] = [
            Interned() for _ in tables.nodes
        ]
        self._view_of: list[list[int]] = [[] for _ in tables.nodes]
        # By node and view: the incoming messages that can no longer change the node.
        self._ignored: dict[tuple[int, int], _Mask] = defaultdict(_Mask)
        # By sender, view and recipient: the messages whose replies the sender does not need.
        self._unneeded: dict[tuple[int, int, int], _Mask] = defaultdict(_Mask)
        self._stripped: dict[tuple[int, int, int, int], int] = {}
        self._steps: set[tuple[int, int, int]] = set()
        self._tested_message_count = 0

    def views(self, position: int) -> list[int]:
        """Return the number of the view of each of a node's parts."""
        table = self._tables.nodes[position]
        numbers = self._view_of[position]
        for local, sent in table.parts.items[len(numbers) :]:
            view = local, table.sents.items[sent].outbox.accepted
            numbers.append(self._views[position].number(view))
        return numbers

    def view(self, position: int, part: int) -> int:
        """Return the number of a part's view."""
        numbers = self._view_of[position]
        return numbers[part] if part < len(numbers) else self.views(position)[part]

    def ignored_by(self, position: int, view: int) -> int:
        """Return the bit set of the messages that can no longer change a node in this view."""
        mask = self._ignored[position, view]
        arriving = self._tables.nodes[position].arriving
        if mask.seen < len(arriving):
            local, sent_accepted = self._local(position, view)
            for bit, envelope in enumerate(arriving[mask.seen :], mask.seen):
                if _is_done_with(local, envelope, sent_accepted, crashes=self._crashes):
                    _test_delivery(envelope, local, sent_accepted)
                    mask.bits |= 1 << bit
            mask.seen = len(arriving)
        return mask.bits

    def strip(self, sender: int, part: int, to: int, ignored: int) -> int:
        """Return a sender's part without its dead messages to one recipient.

        Args:
            ignored: the messages that the recipient ignores; see :meth:`ignored_by`.
        """
        table = self._tables.nodes[sender]
        dead = table.outgoing[part][to] & ignored
        if not dead or not (dead := dead & self._unneeded_by(sender, self.view(sender, part), to)):
            return part
        key = sender, part, to, dead
        if key not in self._stripped:
            arriving = self._tables.nodes[to].arriving
            drop = sum(1 << table.leaving.number(arriving[bit]) for bit in bits_of(dead))
            local, sent = table.parts.items[part]
            bits, outbox = table.sents.items[sent]
            remaining = table.sents.number(Sent(bits & ~drop, outbox))
            self._stripped[key] = self._tables.part(table, local, remaining)
        return self._stripped[key]

    def test_step(self, position: int, before: int, after: int) -> None:
        """Check that a node's step from one view to another makes no dead message live again."""
        if (position, before, after) not in self._steps:
            self._steps.add((position, before, after))
            self._test_step(position, before, after)

    def test_new_messages(self) -> None:
        """Repeat the tests of all steps so far, if there are messages that they did not cover."""
        count = sum(len(table.arriving) for table in self._tables.nodes)
        if count > self._tested_message_count:
            self._tested_message_count = count
            for step in self._steps:
                self._test_step(*step)

    def _test_step(self, position: int, before: int, after: int) -> None:
        revived = self.ignored_by(position, before) & ~self.ignored_by(position, after)
        for to in range(len(self._views)):
            revived |= self._unneeded_by(position, before, to) & ~self._unneeded_by(
                position, after, to
            )
        if revived:
            raise NotReducible(
                f"a step of n{position + 1} makes a dropped message relevant again; check this "
                "protocol without --reduce"
            )

    def _unneeded_by(self, sender: int, view: int, to: int) -> int:
        mask = self._unneeded[sender, view, to]
        arriving = self._tables.nodes[to].arriving
        if mask.seen < len(arriving):
            local, _ = self._local(sender, view)
            for bit, envelope in enumerate(arriving[mask.seen :], mask.seen):
                if envelope.source == sender + 1:
                    message = envelope.message
                    is_over = not isinstance(message, _Request) or _is_over(local, message.ballot)
                    mask.bits |= is_over << bit
            mask.seen = len(arriving)
        return mask.bits

    def _local(self, position: int, view: int) -> tuple[Local, frozenset[Pair]]:
        local, sent_accepted = self._views[position].items[view]
        return self._tables.nodes[position].locals.items[local], sent_accepted


def _test_delivery(envelope: Envelope, local: Local, sent_accepted: frozenset[Pair]) -> None:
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
                is_for_same_ballot = isinstance(message, _Request) and message.ballot == ballot
                harmless = harmless and is_for_same_ballot
            case protocol.Accepted(_, ballot, value):
                harmless = harmless and (ballot, value) in sent_accepted
            case _:
                harmless = False
    if not harmless:
        raise NotReducible(
            f"{message} to n{envelope.to} was dropped as dead but has an effect; check this "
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
    source = envelope.source
    message = envelope.message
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
    current = local.memory.proposer.ballot if local.memory is not None else protocol.Ballot.ZERO
    return ballot.round < last or (ballot.round == last and current != ballot)


def _is_over(local: Local, ballot: protocol.Ballot) -> bool:
    """Return whether a proposer no longer needs replies for this ballot."""
    if _is_past(local, ballot):
        return True
    proposer = _proposer_at(local, ballot)
    active_phases = {protocol.Phase.PREPARING, protocol.Phase.ACCEPTING}
    return proposer is not None and proposer.phase not in active_phases


def _proposer_at(local: Local, ballot: protocol.Ballot) -> protocol.Proposer | None:
    """Return the node's proposer if it is up and at this ballot."""
    memory = local.memory
    return memory.proposer if memory is not None and memory.proposer.ballot == ballot else None
