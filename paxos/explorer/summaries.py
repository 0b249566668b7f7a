"""Summaries of a node and of its sent messages, which :mod:`paxos.explorer.rules` checks."""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, replace

from paxos import protocol
from paxos.explorer.node import Local, Pair, heard, pairs_of

_Premise = tuple[protocol.Ballot, protocol.Ballot, str]
"""The condition that justifies an Accept: ``(least, ballot, value)`` holds if some node proposed
``value`` at a ballot b with ``least <= b < ballot``."""


@dataclass(frozen=True, slots=True)
class Outbox:
    """A summary of the messages that a node has sent, as the rules need it.

    The private fields stay empty unless ``only_promises_bind`` is set. That option checks the
    weaker rules of "Paxos Made Simple", where only a Promise binds an acceptor, not an Accepted.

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
    ) -> Outbox:
        """Return a copy with one more message."""
        match message:
            case protocol.Prepare(_, ballot):
                return replace(self, prepares=self.prepares | {(to, ballot)})
            case protocol.Promise(_, ballot, report):
                reported = self._reported
                if only_promises_bind and self.replied <= ballot_of(report):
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


def accepted_on_disk(local: Local) -> frozenset[Pair]:
    """Return the (ballot, value) pairs that are, or ever were, durable at a node."""
    accepted = local.disk.durable.accepted
    if accepted is None:
        return local.ghost.accepted
    return local.ghost.accepted | {(accepted.ballot, accepted.value)}


def quorum_size(phase: int, node_count: int, quorums: tuple[int, int] | None) -> int:
    """Return the quorum size of phase 1 or 2, without asking the roles under test."""
    return quorums[phase - 1] if quorums else protocol.majority(node_count)


def broken_by_first_accept(local: Local, value: str, quorum: int) -> list[str]:
    """Return the rules that a ballot's first Accept violates, given the size of phase 1 quorums."""
    assert local.memory is not None, "a node that is down cannot send an Accept"
    reports = heard(local)
    by_node: dict[protocol.NodeId, list[protocol.Proposal | None]] = {}
    for report in reports:
        by_node.setdefault(report.node, []).append(report.accepted)
    requested = value in {request.value for request in local.memory.proposer.pending}
    pairs = pairs_of(*(report.accepted for report in reports))
    reported_at = [ballot for ballot, reported in pairs if reported == value]
    broken = [] if requested or reported_at else ["validity"]
    # Some quorum of the Promises received must justify the value. For each ballot at which the
    # value was reported, count the acceptors that reported nothing higher.
    lowest = [min(map(ballot_of, answers)) for answers in by_node.values()]
    is_justified_by_report = any(
        sum(low <= ballot for low in lowest) >= quorum for ballot in reported_at
    )
    may_pick_any_value = sum(None in answers for answers in by_node.values()) >= quorum
    return (
        broken if is_justified_by_report or (may_pick_any_value and requested) else ["R4", *broken]
    )


def premise_of(
    local: Local, outbox: Outbox, message: protocol.Message, quorum: int
) -> _Premise | None:
    """Return the condition that would justify a ballot's first Accept, if it needs one.

    An Accept needs such a condition if a quorum has promised but those Promises do not justify its
    value. A user's proposer may remember the value from an earlier ballot. Whether the value was
    proposed at an earlier ballot depends on other nodes, so :func:`premises_hold` decides.
    """
    if not isinstance(message, protocol.Accept) or message.ballot in dict(outbox.accepts):
        return None
    lowest: dict[protocol.NodeId, protocol.Ballot] = {}
    for report in heard(local):
        ballot = ballot_of(report.accepted)
        lowest[report.node] = min(ballot, lowest.get(report.node, ballot))
    if len(lowest) < quorum or not broken_by_first_accept(local, message.value, quorum):
        return None
    return sorted(lowest.values())[quorum - 1], message.ballot, message.value


def ballot_of(proposal: protocol.Proposal | None) -> protocol.Ballot:
    """Return a proposal's ballot, or ``Ballot.ZERO`` if there is no proposal."""
    return protocol.Ballot.ZERO if proposal is None else proposal.ballot


@dataclass(frozen=True, slots=True)
class Facts:
    """A summary of one node, for the properties that involve several nodes.

    Attributes:
        accepted: the pairs that it ever made durable or sent in an ``Accepted``.
        learned: the pairs that it has learned, in memory or on disk.
        refused: whether its current ballot has received a Nack.
        answered_chosen: pairs that it reported to clients as chosen without having learned them.
        answered_failed: pairs that it proposed with a client's value (not a value from a Promise),
            and then reported to that client as failed.
        votes: false once it has been recovered as a non-voting node.
        _proposed, _premises: see :class:`Outbox`.
    """

    accepted: frozenset[Pair]
    learned: frozenset[Pair]
    refused: bool
    answered_chosen: frozenset[Pair] = frozenset()
    answered_failed: frozenset[Pair] = frozenset()
    votes: bool = True
    _proposed: frozenset[Pair] = frozenset()
    _premises: frozenset[_Premise] = frozenset()

    @classmethod
    def of(cls, local: Local) -> Facts:
        """Summarise a node, ignoring the messages that it has sent."""
        memory = local.memory
        disk = local.disk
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
            ghost.answered_chosen,
            ghost.answered_failed,
            disk.votes,
        )

    def with_sent(self, outbox: Outbox) -> Facts:
        """Return a copy that includes the messages that the node has sent."""
        return replace(
            self,
            accepted=self.accepted | outbox.accepted,
            _proposed=outbox._proposed,
            _premises=outbox._premises,
        )


def _holds(premise: _Premise, facts: Sequence[Facts]) -> bool:
    least, ballot, value = premise
    return any(
        least <= proposed_at < ballot and proposed == value
        for node in facts
        for proposed_at, proposed in node._proposed
    )


def premises_hold(facts: Sequence[Facts]) -> bool:
    """Return whether each Accept that needs an earlier proposal of its value has one."""
    return all(_holds(premise, facts) for node in facts for premise in node._premises)


def with_premise(outbox: Outbox, premise: _Premise) -> Outbox:
    """Return a copy of an outbox with one more premise."""
    return replace(outbox, _premises=outbox._premises | {premise})


def acknowledged(outbox: Outbox) -> frozenset[Pair]:
    """Return the pairs that a node has sent in an Accepted, and those in ``Outbox._reported``."""
    return outbox.accepted | outbox._reported


def facts_key(outbox: Outbox) -> tuple[Hashable, ...]:
    """Return the fields of an outbox that :meth:`Facts.with_sent` uses."""
    return outbox.accepted, outbox._proposed, outbox._premises
