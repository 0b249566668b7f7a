"""The differences between the nodes of 0.8.0 and those of 0.9.0, also used for older releases."""

from typing import override

from paxos.multi_protocol.effects import Effect, Timer
from paxos.multi_protocol.flow_control import outbox, peer_progress
from paxos.multi_protocol.flow_control.link import Link, message_bytes
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.marker import ChosenMarkTracker
from paxos.multi_protocol.messages import Entries
from paxos.protocol import Ballot, NodeId
from paxos.simulator.old_elections.v0_9 import clients, election, replica


class NoMarker(ChosenMarkTracker):
    """A marker that stores no chosen mark, so a restarted node has to learn its log again."""

    @override
    def with_mark(self, effect: Effect) -> Effect:
        """Return the effect unchanged."""
        return effect


class Elector(election.Elector):
    """An elector that does not suspect a link of flapping, and keeps its back-off while idle."""

    @override
    def should_lead(self) -> bool:
        """Return whether this node votes and knows of no other leader that it can reach."""
        return self.learner.votes and (self.leading_peer is None or self._has_lost_leader)

    @override
    def on_detour(self, peer: NodeId) -> None:
        """Ignore that a peer misses the leader too."""

    @property
    @override
    def _counts_other_elections(self) -> bool:
        return True

    @override
    def end_back_off(self) -> None:
        """Keep the timeout."""


class Clients(clients.Clients):
    """A client side in which every new ballot ends a detour."""

    @override
    def hear_of(self, ballot: Ballot, source: NodeId, *, is_prepare: bool = False) -> None:
        """If this ballot is the highest so far, follow its owner and resubmit the commands."""
        self._bypassed_ballot = None
        super().hear_of(ballot, source, is_prepare=is_prepare)

    @override
    def _time_new_commands(self) -> None:
        if Timer.ELECTION not in self.context.timers:
            self._begin_timeout()


class PeerProgress(peer_progress.PeerProgress):
    """A peer to which the leader sends up to a batch of missing values without an offer."""

    def __init__(self, learner: Learner, link: Link, leader: Leader) -> None:
        super().__init__(learner, link)
        self._leader = leader

    @override
    def _needs_offer(self, entries: Entries, *, is_source: bool) -> bool:
        is_short = not entries.more and message_bytes(entries) <= self.link.limits.batch_bytes
        is_repair = self._leader.leads and is_short and not self.has_other_source
        return not is_source and not is_repair


class Outbox(outbox.Outbox):
    """An outbox with the transfers of 0.8.0."""

    @override
    def _new_progress(self, link: Link) -> PeerProgress:
        return PeerProgress(self.learner, link, self.leader)


class Replica(replica.Replica):
    """A node of 0.8.0."""

    elector_class = Elector  # type: ignore[mutable-override]
    clients_class = Clients  # type: ignore[mutable-override]
    outbox_class = Outbox  # type: ignore[mutable-override]
    marker_class = NoMarker  # type: ignore[mutable-override]
