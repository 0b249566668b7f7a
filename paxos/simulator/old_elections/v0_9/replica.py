"""The replica, the timeout and the admission control of 0.9.0."""

from typing import override

from paxos.multi_protocol import replica, timeout
from paxos.multi_protocol.flow_control import admission
from paxos.multi_protocol.messages import Entries
from paxos.protocol import NodeId
from paxos.simulator.old_elections.v0_9.clients import Clients
from paxos.simulator.old_elections.v0_9.election import Elector


class Admission(admission.Admission):
    """Admission control that does not count a candidate's wait for Promises as traffic."""

    @property
    @override
    def _awaits_promises(self) -> bool:
        return False


class Timeout(timeout.ElectionTimeout):
    """A timeout that starts no pre-vote."""

    clients: Clients  # type: ignore[mutable-override]

    @override
    def on_timer(self) -> None:
        """Let the node act on the commands that have no result, unless busy links explain that."""
        is_excused = self.admission.are_links_busy()
        self.admission.count_timeout(is_excused=is_excused)
        if is_excused:
            self.clients.extend_timeout()
            return
        if self.clients.is_overdue:
            self.admission.shrink_window()
        self.clients.on_election_timer()
        self.admission.release_abandoned()


class Replica(replica.Replica):
    """A node whose candidate withdraws if it keeps falling behind."""

    elector_class = Elector  # type: ignore[mutable-override]
    clients_class = Clients  # type: ignore[mutable-override]
    admission_class = Admission  # type: ignore[mutable-override]
    timeout_class = Timeout  # type: ignore[mutable-override]
    elector: Elector  # type: ignore[mutable-override]
    clients: Clients  # type: ignore[mutable-override]

    @override
    def restart_outdated_election(self) -> None:
        """Start a new ballot if this candidate has since applied the first slot of its Prepare."""
        phase_1 = self.leader.election
        if phase_1 is None or phase_1.first > self.learner.applied:
            return
        if not (self.clients.waiting or self.leader.queue):
            self.clients.withdraw("its commands were chosen without it", self.acceptor.promised)
        elif self.elector.may_restart():
            self.elector.restart_count += 1
            self.clients.take_over()
        else:
            self.clients.withdraw("another leader is at work", self.acceptor.promised)

    @override
    def on_entries(self, source: NodeId, message: Entries) -> None:
        """Also ask a peer that was ahead to relay a candidate's commands."""
        before = self.learner.applied
        super().on_entries(source, message)
        if message.more:
            self.elector.restart_count = 0
        has_advanced = self.learner.applied > before
        if has_advanced and self.leader.election is not None and self.clients.waiting:
            self.clients.take_detour(self.clients.waiting.values(), [source])
