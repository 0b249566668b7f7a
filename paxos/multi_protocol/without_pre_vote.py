"""An election without the pre-vote: a timeout in which the log has not grown starts a ballot.

Manual delivery, the model checker and the broken variants use it, because they need the rival
leaders that a pre-vote would prevent. It is just as safe, but the progress guarantee does not apply.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import ClassVar, override

from paxos.multi_protocol.clients import Clients
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.election import Elector, Phase
from paxos.multi_protocol.messages import Entries, Forward
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.timeout import ElectionTimeout, TimeoutAction
from paxos.protocol import Ballot, NodeId


class ElectorWithoutPreVote(Elector):
    """An elector that never asks its peers, and keeps no age."""

    @property
    @override
    def needs_pre_vote(self) -> bool:
        """Never."""
        return False

    @override
    def may_lead_now(self) -> bool:
        """Return whether this node votes, and knows of no leader that it can reach."""
        return self.is_cut_off and self.learner.votes

    @property
    @override
    def has_new_ballot(self) -> bool:
        """Never, because the client side itself decides whether a ballot restarts the timeout."""
        return False

    @override
    def begin_timeout(self) -> None:
        """Remember only the last applied slot."""
        self.applied_before = self.learner.applied

    @override
    def restart_timer(self) -> None:
        """Start one random timeout, instead of two phases."""
        self.context.set_timer(Timer.ELECTION, self.timeout_ms, 2 * self.timeout_ms)

    @override
    def on_timeout(self, *, is_late: bool) -> None:
        """Do nothing, because this elector counts neither the age nor stalls."""


class RetryingTimeout(ElectionTimeout):
    """A timeout at which a candidate hands its commands over before it tries another ballot."""

    @override
    def _take_step(self, step: TimeoutAction) -> None:
        election = self.leader.election
        peers = self.context.peers
        has_promise = election is not None and any(peer not in election.awaited for peer in peers)
        if step is TimeoutAction.START_BALLOT and has_promise:
            # A peer has promised the failed ballot, and may reach more nodes than this one.
            self.clients.hand_over(peers)
        super()._take_step(step)


class TimeoutWithoutPreVote(RetryingTimeout):
    """A timeout that starts a ballot if the log has not grown."""

    @override
    def _choose_step(self) -> TimeoutAction:
        elector = self.elector
        if not elector.has_log_grown and self.learner.votes and not self.leader.leads:
            return TimeoutAction.START_BALLOT
        # A pre-vote may have been running when the user took over the delivery.
        has_route = elector.phase is Phase.PRE_VOTE and bool(elector.path)
        return (
            TimeoutAction.RESEND
            if has_route or self._is_working_leader
            else TimeoutAction.HAND_OVER
        )


class RestartingClients(Clients):
    """A client side whose timeout starts again with each ballot, and whose candidate retries."""

    @override
    def _follow(self, ballot: Ballot) -> None:
        super()._follow(ballot)
        if self.waiting or self.elector.phase is Phase.PRE_VOTE:
            self.restart_timer()

    @override
    def restart_timer(self) -> None:
        """Begin a timeout for the commands of this node's clients only."""
        self._unanswered = {}
        super().restart_timer()

    @override
    def on_outdated_election(self) -> None:
        """Start the next ballot at once, if a command needs it."""
        if self.waiting or self.leader.queue:
            self.take_over()
        else:
            super().on_outdated_election()


class ClientsWithoutPreVote(RestartingClients):
    """A client side that sends commands to all peers if it has no next hop."""

    @override
    def _submit(self, commands: Sequence[Command], source: NodeId, hop_count: int = 0) -> None:
        if not self._is_lost or self.elector.may_lead_now():
            super()._submit(commands, source, hop_count)
        elif hop_count <= 1:
            self.forward(commands, [n for n in self.context.peers if n != source], hop_count)

    @override
    def on_forward(self, source: NodeId, message: Forward) -> None:
        """Pass a relayed command on only once, because it can arrive from every peer."""
        if message.hop_count and not self.leader.leads:
            new = tuple(cmd for cmd in message.commands if cmd.name not in self._relayed)
            message = replace(message, commands=new)
        super().on_forward(source, message)

    @override
    def find_leader(self) -> None:
        """Do nothing, because no command waits for a route."""

    @override
    def on_route_found(self) -> None:
        """Do nothing, because no command has waited for a route."""


class WithoutPreVote(Replica):
    """A node that starts a ballot without asking its peers."""

    elector_class: ClassVar[type[Elector]] = ElectorWithoutPreVote
    clients_class: ClassVar[type[Clients]] = ClientsWithoutPreVote
    timeout_class: ClassVar[type[ElectionTimeout]] = TimeoutWithoutPreVote

    @override
    def on_entries(self, source: NodeId, message: Entries) -> None:
        """Also send a candidate's commands to a peer that was ahead."""
        before = self.learner.applied
        super().on_entries(source, message)
        if self.learner.applied > before and self.leader.election is not None:
            # No pre-vote has ruled out a working leader, to which `source` could relay commands.
            self.clients.forward(self.clients.waiting.values(), [source])
