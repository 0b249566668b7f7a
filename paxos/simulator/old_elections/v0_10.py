"""The differences between the nodes of 0.10.0 and those of 0.11.0. A late command had no age."""

from typing import override

from paxos.multi_protocol import election, without_pre_vote
from paxos.multi_protocol.messages import Have, Route
from paxos.multi_protocol.timeout import MAX_STALL_COUNT, TimeoutAction
from paxos.protocol import Ballot, NodeId
from paxos.simulator.old_elections import v0_11


class Elector(election.Elector):
    """An elector that counts only consecutive stalls."""

    # Today's `stall_count` is also reset by each applied slot.
    stalled_timeout_count = 0

    @property
    @override
    def has_new_ballot(self) -> bool:
        """Never, because the client side itself decides whether a ballot restarts the timeout."""
        return False

    @override
    def follow(self, ballot: Ballot) -> None:
        """Also forget the stalls if the same node has started another ballot."""
        super().follow(ballot)
        self.stalled_timeout_count = 0

    @override
    def on_route(self, peer: NodeId, reply: Route) -> None:
        """Record a reply. Each reply that completes a majority restarts the timer."""
        if self.replies is None or peer in self.links_down:
            super().on_route(peer, reply)
            return
        other_count = len(self.replies) + 1
        if peer not in self.replies and other_count + 1 == self.learner.membership.quorum:
            self.restart_timer()
        self.replies[peer] = reply
        self._choose_next_hop(peer, reply)
        if self.next_hop is None and reply.slot > self.learner.applied:
            self.context.send(peer, Have(self.learner.applied, lacks=True))

    @override
    def _has_missed_request(self, peer: NodeId) -> bool:
        return False

    @override
    def on_timeout(self, *, is_late: bool) -> None:
        """Take the best route that the pre-vote has found, and count the stalls."""
        if self.replies is not None:
            self._take_best_route()
        if self.replies is None or not is_late:
            self.stalled_timeout_count = 0
            return
        is_stalled = not self.has_log_grown and self._is_majority(self.replies.values())
        self.stalled_timeout_count = self.stalled_timeout_count + 1 if is_stalled else 0


class Timeout(without_pre_vote.RetryingTimeout):
    """A timeout that sends late commands along any route, until a ballot is due."""

    elector: Elector  # type: ignore[mutable-override]

    @override
    def _choose_step(self) -> TimeoutAction:
        elector = self.elector
        limit_count = MAX_STALL_COUNT if elector.path else 1
        if elector.stalled_timeout_count >= limit_count and not self.leader.leads:
            return TimeoutAction.START_BALLOT
        return (
            TimeoutAction.RESEND
            if elector.path or self._is_working_leader
            else TimeoutAction.HAND_OVER
        )


class ElectorWithoutPreVote(without_pre_vote.ElectorWithoutPreVote, Elector):
    """An elector under manual delivery, which may still get the replies to a pre-vote."""

    @override
    def on_timeout(self, *, is_late: bool) -> None:
        """Forget the stalls if no command is late."""
        if not is_late:
            self.stalled_timeout_count = 0


class Replica(v0_11.Replica):
    """A node of 0.10.0."""

    elector_class = Elector  # type: ignore[mutable-override]
    clients_class = without_pre_vote.RestartingClients  # type: ignore[mutable-override]
    timeout_class = Timeout  # type: ignore[mutable-override]


class WithoutPreVote(v0_11.WithoutPreVote):
    """A node of 0.10.0 under manual delivery."""

    elector_class = ElectorWithoutPreVote  # type: ignore[mutable-override]
