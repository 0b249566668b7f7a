"""The model checker's implementation of the safety rules and reachability properties.

R1 to R4 and R6 concern a single node, so they are checked once per transition, when a table is
filled. Agreement, validity, R5 and R7 involve several nodes, and use a summary of each node
(:class:`Facts`). This module shares only the rule names with :mod:`paxos.checker`, which checks
the counterexample's log independently.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Final

from paxos import protocol
from paxos.events.rules import RULEBOOK
from paxos.explorer.node import Local, Pair, heard, pairs_of

ALWAYS: Final = ("R1", "R2", "R3", "R4", "R5", "R6", "R7", "agreement", "validity")
"""The safety properties, which must hold in every state, in display order.

The list is not derived from ``RULEBOOK``, because a search must not report that a rule holds unless
this module checks that rule.
"""
TITLES: Final = {
    **{name: RULEBOOK[name].title for name in ALWAYS},
    "agreement": "at most one value is chosen or learned",
    "validity": "a chosen value was proposed",
    "chosen": "a value can be chosen",
    "learned": "every node can learn it",
    "duel": "two proposers can compete",
    "recovered": "a non-voting node can learn",
}
_NEEDS_A_VOTE: Final[dict[type, str]] = {
    protocol.Promise: "R1",
    protocol.Accepted: "R1",
    protocol.Prepare: "R3",
    protocol.Accept: "R3",
}
"""Messages that a non-voting node must not send, because it forgot its promises and ballots."""

_Premise = tuple[protocol.Ballot, protocol.Ballot, str]
"""The condition that justifies an Accept: ``(least, ballot, value)`` holds if some node proposed
``value`` at a ballot b with ``least <= b < ballot``."""


@dataclass(frozen=True, slots=True)
class Outbox:
    """A summary of the messages that a node has sent, as the rules need it.

    The private fields stay empty unless ``only_promises_bind`` is set.

    Attributes:
        _reported: the pairs that the node reported in a Promise before it had promised any ballot
            above the pair's own.
        _proposed: the same as ``accepts``.
        _premises: one ``_Premise`` for each Accept whose value the Promises of its ballot do not
            justify.
    """

    replied: protocol.Ballot = protocol.Ballot.ZERO
    prepares: frozenset[tuple[protocol.NodeId, protocol.Ballot]] = frozenset()
    accepts: frozenset[Pair] = frozenset()
    accepted: frozenset[Pair] = frozenset()
    _reported: frozenset[Pair] = frozenset()
    _proposed: frozenset[Pair] = frozenset()
    _premises: frozenset[_Premise] = frozenset()

    def plus(
        self, to: protocol.NodeId, message: protocol.Message, *, only_promises_bind: bool = False
    ) -> "Outbox":
        """Return a copy with one more message."""
        match message:
            case protocol.Prepare(_, ballot):
                return replace(self, prepares=self.prepares | {(to, ballot)})
            case protocol.Promise(_, ballot, report):
                reported = self._reported
                if only_promises_bind and self.replied <= _number(report):
                    reported |= pairs_of(report) - self.accepted
                return replace(self, replied=max(self.replied, ballot), _reported=reported)
            case protocol.Accept(_, ballot, value):
                accepts = self.accepts | {(ballot, value)}
                proposed = accepts if only_promises_bind else self._proposed
                return replace(self, accepts=accepts, _proposed=proposed)
            case protocol.Accepted(_, ballot, value):
                accepted = self.accepted | {(ballot, value)}
                replied = self.replied if only_promises_bind else max(self.replied, ballot)
                return replace(self, replied=replied, accepted=accepted)
            case _:
                return self


def broken_by_sending(
    local: Local,
    outbox: Outbox,
    send: protocol.Send,
    node_id: protocol.NodeId,
    members: Sequence[protocol.NodeId],
    *,
    only_promises_bind: bool = False,
) -> tuple[str, ...]:
    """Return the rules that a node violates by sending a message, in order.

    Args:
        local: the sender's state before it sends.
        outbox: what it has sent before.
    """
    if not local.disk.votes and type(send.message) in _NEEDS_A_VOTE:
        return (_NEEDS_A_VOTE[type(send.message)],)
    broken = []
    match send.message:
        case protocol.Promise(_, ballot, accepted):
            if ballot < outbox.replied:
                broken.append("R1")
            if not _is_honest(local, outbox, accepted, ballot if only_promises_bind else None):
                broken.append("R2")
            if not _is_durable(local, ballot, accepted):
                broken.append("R6")
        case protocol.Accepted(_, ballot, value):
            is_again = only_promises_bind and (ballot, value) in outbox.accepted | outbox._reported
            if ballot < outbox.replied and not is_again:
                broken.append("R1")
            elif (ballot, value) not in accepted_on_disk(local) and not (
                only_promises_bind and ballot < _number(local.disk.durable.accepted)
            ):
                broken.append("R6")
        case protocol.Prepare(_, ballot):
            # The core sends each Prepare once, so a repeated Prepare means a reused ballot.
            if (send.to, ballot) in outbox.prepares or ballot.node_id != node_id:
                broken.append("R3")
        case protocol.Accept(_, ballot, value):
            asked = {other for at, other in outbox.accepts if at == ballot}
            if ballot.node_id != node_id or asked - {value}:
                broken.append("R3")
            if not asked and not (
                only_promises_bind and _premise_of(local, outbox, send.message, len(members))
            ):
                broken += _broken_by_first_accept(local, value, len(members))
        case _:
            pass
    return tuple(broken)


def broken_by_starting(before: Local, recovered: protocol.Stored) -> tuple[str, ...]:
    """Check R6 (b): a node recovers state at least as new as what it last made durable."""
    last = before.ghost.kept or before.disk.durable
    older = recovered.promised < last.promised or _number(recovered.accepted) < _number(
        last.accepted
    )
    return ("R6",) if older else ()


def accepted_on_disk(local: Local) -> frozenset[Pair]:
    """Return the (ballot, value) pairs that are, or ever were, durable at a node."""
    accepted = local.disk.durable.accepted
    if accepted is None:
        return local.ghost.accepted
    return local.ghost.accepted | {(accepted.ballot, accepted.value)}


def _is_honest(
    local: Local, outbox: Outbox, reported: protocol.Proposal | None, below: protocol.Ballot | None
) -> bool:
    accepted = accepted_on_disk(local) | outbox.accepted
    if below is not None:
        accepted = frozenset(
            pair for pair in accepted if pair[0] < below or pair[0] == _number(reported)
        )
    if not accepted:
        return reported is None
    highest = max(ballot for ballot, _ in accepted)
    return (
        reported is not None
        and reported.ballot == highest
        and (reported.ballot, reported.value) in accepted
    )


def _is_durable(local: Local, ballot: protocol.Ballot, reported: protocol.Proposal | None) -> bool:
    durable = local.disk.durable
    if max(durable.promised, _number(durable.accepted)) < ballot:
        return False
    # Reporting a proposal that the acceptor never held violates R2, not R6.
    memory = local.memory
    if reported is None or memory is None or memory.acceptor.accepted != reported:
        return True
    return (reported.ballot, reported.value) in accepted_on_disk(local)


def _broken_by_first_accept(local: Local, value: str, members: int) -> list[str]:
    assert local.memory is not None, "a node that is down cannot send an Accept"
    quorum = protocol.majority(members)
    reports = heard(local)
    by_node: dict[protocol.NodeId, list[protocol.Proposal | None]] = {}
    for report in reports:
        by_node.setdefault(report.node, []).append(report.accepted)
    requested = value in {wish.value for wish in local.memory.proposer.wishes}
    pairs = pairs_of(*(report.accepted for report in reports))
    reported_at = [ballot for ballot, reported in pairs if reported == value]
    broken = [] if requested or reported_at else ["validity"]
    # Some quorum of the Promises received must justify the value. For each ballot at which the
    # value was reported, count the acceptors that reported nothing higher.
    lowest = [min(map(_number, answers)) for answers in by_node.values()]
    dictated = any(sum(one <= ballot for one in lowest) >= quorum for ballot in reported_at)
    free = sum(None in answers for answers in by_node.values()) >= quorum
    return broken if dictated or (free and requested) else ["R4", *broken]


def _premise_of(
    local: Local, outbox: Outbox, message: protocol.Message, members: int
) -> _Premise | None:
    """Return the condition that would justify a ballot's first Accept, if it needs one.

    An Accept needs such a condition if a quorum has promised but those Promises do not justify its
    value. A user's proposer may remember the value from an earlier ballot. Whether the value was
    proposed at an earlier ballot depends on other nodes, so :func:`judge` decides.
    """
    if not isinstance(message, protocol.Accept) or message.ballot in dict(outbox.accepts):
        return None
    lowest: dict[protocol.NodeId, protocol.Ballot] = {}
    for report in heard(local):
        ballot = _number(report.accepted)
        lowest[report.node] = min(ballot, lowest.get(report.node, ballot))
    quorum = protocol.majority(members)
    if len(lowest) < quorum or not _broken_by_first_accept(local, message.value, members):
        return None
    return sorted(lowest.values())[quorum - 1], message.ballot, message.value


def _number(proposal: protocol.Proposal | None) -> protocol.Ballot:
    return protocol.Ballot.ZERO if proposal is None else proposal.ballot


@dataclass(frozen=True, slots=True)
class Facts:
    """A summary of one node, for the properties that involve several nodes.

    Attributes:
        accepted: the pairs that it ever made durable or sent in an ``Accepted``.
        learned: the pairs that it has learned, in memory or on disk.
        refused: whether its current ballot has received a Nack.
        told_chosen: pairs that it reported to clients as chosen without having learned them.
        told_failed: pairs that it proposed with a client's value (not a value from a Promise), and
            then reported to that client as failed.
        votes: false once it has been recovered as a non-voting node.
        _proposed, _premises: see :class:`Outbox`.
    """

    accepted: frozenset[Pair]
    learned: frozenset[Pair]
    refused: bool
    told_chosen: frozenset[Pair] = frozenset()
    told_failed: frozenset[Pair] = frozenset()
    votes: bool = True
    _proposed: frozenset[Pair] = frozenset()
    _premises: frozenset[_Premise] = frozenset()

    @classmethod
    def of(cls, local: Local) -> "Facts":
        """Summarise a node, ignoring the messages that it has sent."""
        memory, disk = local.memory, local.disk
        in_memory = None if memory is None else memory.learner.learned
        refused = (
            memory is not None
            and bool(memory.proposer.refused_by)
            and memory.proposer.phase is not protocol.Phase.DONE
        )
        ghost = local.ghost
        return cls(
            accepted_on_disk(local),
            pairs_of(disk.durable.learned, disk.cached.learned, in_memory),
            refused,
            ghost.told_chosen,
            ghost.told_failed,
            disk.votes,
        )

    def told(self, outbox: Outbox) -> "Facts":
        """Return a copy that includes the messages that the node has sent."""
        return replace(
            self,
            accepted=self.accepted | outbox.accepted,
            _proposed=outbox._proposed,
            _premises=outbox._premises,
        )


def chosen_pairs(facts: Sequence[Facts]) -> set[Pair]:
    """Return the pairs that a quorum has accepted."""
    quorum = protocol.majority(len(facts))
    counts = Counter(pair for one in facts for pair in one.accepted)
    return {pair for pair, count in counts.items() if count >= quorum}


def _holds(premise: _Premise, facts: Sequence[Facts]) -> bool:
    least, ballot, value = premise
    return any(
        least <= at < ballot and proposed == value
        for one in facts
        for at, proposed in one._proposed
    )


def judge(facts: Sequence[Facts], wishes: Sequence[str]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the safety properties that a state violates and the reachability ones that it reaches.

    Args:
        facts: the summary of each node.
        wishes: all values that clients may propose. Whether a client proposed a value *before* it
            was used is checked when a proposer sends its Accept.
    """
    pairs = chosen_pairs(facts)
    chosen = {value for _, value in pairs}
    learned = {pair for one in facts for pair in one.learned}
    values = {value for _, value in learned}
    broken = []
    if not all(_holds(premise, facts) for one in facts for premise in one._premises):
        broken.append("R4")
    if learned - pairs:
        broken.append("R5")
    if any(one.told_chosen - pairs or one.told_failed & pairs for one in facts):
        broken.append("R7")
    if len(chosen | values) > 1:
        broken.append("agreement")
    if chosen - set(wishes):
        broken.append("validity")
    shown = []
    if chosen:
        shown.append("chosen")
    if all(one.learned for one in facts):
        shown.append("learned")
    if any(one.refused for one in facts) and not chosen:
        shown.append("duel")
    if any(one.learned and not one.votes for one in facts):
        shown.append("recovered")
    return tuple(broken), tuple(shown)
