"""The client side of 0.9.0, which had no routes.

If a command has no result, the node takes a *detour*: it sends its commands to all peers. A peer
relays them, sends back the chosen values, and acts on a timeout as it would for its own clients.
So the commands reach a working leader, or else a node that can become one.

A new ballot is not progress, because nodes without a majority can start ballots forever. So other
nodes' ballots postpone a timeout only once, and a candidate that a rival pre-empts sends its
commands to all peers, as it would after a timeout.
"""

from collections.abc import Iterable, Sequence
from typing import Final, override

from paxos.multi_protocol import clients
from paxos.multi_protocol.commands import Command, Name, decode_batch
from paxos.multi_protocol.context import Context
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.messages import Forward, Have
from paxos.protocol import Ballot, NodeId
from paxos.simulator.old_elections.v0_9.election import Elector

_DETOUR_COMMAND_COUNT: Final = 1000


class Clients(clients.Clients):
    """The commands that wait at one node, and its detours."""

    elector: Elector  # type: ignore[mutable-override]

    def __init__(
        self, context: Context, learner: Learner, leader: Leader, elector: Elector
    ) -> None:
        super().__init__(context, learner, leader, elector)
        self._detour_count = 0
        # If a detour began although the log was growing: the highest ballot at that time.
        self._bypassed_ballot: Ballot | None = None
        # The peers' commands that are not applied yet. Those that came straight from their
        # client's node may be sent again at one timeout; the others map to ``None``, and are
        # dropped at their timeout.
        self._held: dict[Name, Command | None] = {}

    @override
    def on_applied(self, value: str) -> None:
        """Also end a leader's detour, and forget the peers' commands in this batch."""
        self.elector.on_applied()
        if self.leader.leads:
            self._detour_count = 0
        for command in decode_batch(value) if self._held else ():
            self._held.pop(command.name, None)
        super().on_applied(value)

    # --- the way to the leader --------------------------------------------------------

    @override
    def _submit(self, commands: Sequence[Command], source: NodeId, hop_count: int = 0) -> None:
        context = self.context
        elector = self.elector
        is_own = source == self.context.node_id
        may_detour = hop_count <= 1
        sent_hop_count = min(hop_count, 1)
        # If a peer forwarded these commands, it found no leader either, so this node may lead.
        may_lead = self._detour_count == 0 or not is_own
        if self.leader.ballot is None and may_lead and elector.should_lead():
            self.take_over()
        if self.leader.ballot is not None:
            self.leader.enqueue(commands, source)
        is_lost = self.leader.ballot is None and not elector.reaches_leader
        if may_detour and (self._detour_count > 0 or is_lost):
            self._detour_count = max(0, self._detour_count - len(commands))
            self.forward(commands, [n for n in context.peers if n != source], sent_hop_count)
        elif self.leader.ballot is None and elector.leading_peer is not None:
            self.forward(commands, [elector.leading_peer], sent_hop_count)

    @override
    def find_leader(self) -> None:
        """Do nothing, because no command waits for a route."""

    @override
    def on_round_trip(self, peer: NodeId) -> None:
        """End a detour if the link to the leader has just worked in both directions."""
        if self._detour_count and peer == self.elector.leading_peer:
            self._detour_count = 0

    @override
    def on_forward(self, source: NodeId, message: Forward) -> None:
        """Treat a peer's commands like this node's own, but pass each on only once."""
        if self.leader.leads:
            self.leader.enqueue(message.commands, source)
            return
        # A node passes a relayed command on only once, so none can go round in a circle.
        new = [
            cmd for cmd in message.commands if not (message.hop_count and cmd.name in self._relayed)
        ]
        if not new:
            self.context.ignore("this node does not lead")
            return
        if len(self._relayed) > self.context.limits.queued_command_count:
            self._relayed = {}
            self._held = {}
        self._relayed.update({command.name: source for command in new})
        self._held.update({cmd.name: None if message.hop_count else cmd for cmd in new})
        self._relayed_applied[source] = message.slot
        if not message.hop_count:
            self.elector.on_detour(source)
        self._submit(new, source, message.hop_count + 1)
        self._time_new_commands()

    def take_detour(self, commands: Iterable[Command], peers: Iterable[NodeId]) -> None:
        """Send commands to these peers, and the following ones to all peers."""
        self._detour_count = _DETOUR_COMMAND_COUNT
        self.forward(commands, peers)

    # --- a change of leader -----------------------------------------------------------

    @override
    def hear_of(self, ballot: Ballot, source: NodeId, *, is_prepare: bool = False) -> None:
        """If this ballot is the highest so far, follow its owner and resubmit the commands.

        A new ballot also ends a detour. But if the log was growing, the detour may be the only route
        to a working leader. A Prepare does not end it, because the candidate may have no majority.
        """
        is_higher = self.elector.hear_of(ballot, source, is_prepare=is_prepare)
        ends_detour = is_higher
        if self._bypassed_ballot is not None:
            ends_detour = not is_prepare and ballot > self._bypassed_ballot
        if ends_detour:
            self._detour_count = 0
            self._bypassed_ballot = None
        if is_higher:
            self.resign(f"it heard of the higher ballot {ballot}")

    @override
    def take_over(self) -> None:
        """Start an election, so that this node can propose its waiting commands itself."""
        self.elector.start(self.waiting.values())
        self.must_resubmit = False
        self._begin_timeout()

    def withdraw(self, reason: str, promised: Ballot) -> None:
        """End this node's election, and follow the owner of the ballot that it has promised."""
        self.resign(reason)
        if self.elector.restart_count:
            # The log grew twice during the election, so its leader is active, but out of reach.
            self._detour_count = _DETOUR_COMMAND_COUNT
        self.elector.withdraw(promised)

    @override
    def resubmit(self) -> None:
        """Submit the waiting commands again, if the leader may have dropped them."""
        if self.must_resubmit and self.waiting:
            self._unanswered = dict.fromkeys([*self.waiting, *self._held])
            self.elector.postpone_timer()
            self._submit(list(self.waiting.values()), self.context.node_id)
        self.must_resubmit = False

    @override
    def on_link_changed(self, peer: NodeId, *, is_up: bool) -> None:
        """Resubmit the commands if this is the link to the leader. A new link ends a detour."""
        self.elector.on_link_changed(peer, is_up=is_up)
        if is_up:
            self._detour_count = 0
        self.must_resubmit |= peer == self.elector.leading_peer
        # A peer may have noticed the loss of the leader first, and sent its commands here.
        if self.elector.is_seconded and self._held and self.elector.should_lead():
            self.take_over()

    # --- timeouts ---------------------------------------------------------------------

    def on_election_timer(self) -> None:
        """Act on the commands that have had no result for a full timeout.

        If the log is stalled, a follower or a candidate starts an election. Otherwise this node
        takes a detour. So does a candidate that got a Promise from a peer but no quorum, because
        that peer may reach more nodes than it does.
        """
        context = self.context
        leader = self.leader
        is_overdue = self.is_overdue
        has_demand = bool(self.waiting or self._held)
        is_stalled = self.elector.is_stalled_at_timeout(is_overdue=is_overdue)
        overdue = [cmd for name, cmd in self.waiting.items() if name in self._unanswered]
        held = [self._held.pop(name) for name in list(self._held) if name in self._unanswered]
        self._unanswered = {}
        should_elect = is_stalled and self.learner.votes and not leader.leads
        if leader.election is not None and not has_demand:
            leader.resign("its election timed out, and none of its clients is waiting")
            self._detour_count = _DETOUR_COMMAND_COUNT
        elif leader.leads and not is_stalled:
            # The leader may have dropped the commands because its queue was full.
            leader.enqueue(overdue, context.node_id)
        elif is_overdue and (not should_elect or self._has_peer_promise()):
            self.take_detour(self.waiting.values() if is_stalled else overdue, context.peers)
            self._bypassed_ballot = None if is_stalled else self.elector.highest
            self.forward(filter(None, held), context.peers, hop_count=1)
            for peer in () if should_elect else context.peers:
                context.send(peer, Have(self.learner.applied, lacks=True))
        if should_elect and has_demand:
            # The peers' commands also justify a second ballot, in case this one is too low.
            self._held.update({cmd.name: None for cmd in held if cmd is not None})
            self.take_over()
        elif has_demand:
            self._begin_timeout()
        else:
            self.elector.end_back_off()

    def extend_timeout(self) -> None:
        """Wait for another timeout instead of acting on this one, because the links are busy."""
        if not self.is_overdue:
            self.elector.is_stalled_at_timeout(is_overdue=False)
        self._begin_timeout()

    @override
    def _time_new_commands(self) -> None:
        """Start the timer, or replace a long timeout whose commands were all answered in time."""
        is_running = Timer.ELECTION in self.context.timers
        if not is_running or (not self.is_overdue and self.elector.shorten_timeout()):
            self._begin_timeout()

    def _has_peer_promise(self) -> bool:
        election = self.leader.election
        return election is not None and not election.awaited.keys() >= {*self.context.peers}

    @override
    def restart_timer(self) -> None:
        """Start the timer for the held-back commands, without counting others as unanswered."""
        self.elector.restart_timer()

    def _begin_timeout(self) -> None:
        self._unanswered = dict.fromkeys([*self.waiting, *self._held])
        self.elector.restart_timer()
