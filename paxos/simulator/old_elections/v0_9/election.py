"""The elector of 0.9.0, which had no pre-vote.

A node starts an election when a command waits and either the node knows of no leader that it can
reach, or the log has not grown for a timeout.
"""

from collections.abc import Iterable
from typing import Final, override

from paxos.multi_protocol import election
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.context import Context
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.protocol import Ballot, NodeId

_MAX_ATTEMPT_COUNT: Final = 4
_MAX_RESTART_COUNT: Final = 3
_LONG_TIMEOUT_COUNT: Final = 10


class Elector(election.Elector):
    """One node's belief about the leader, and its election timer.

    Attributes:
        deposed: the peers against which this node has started an election while its link to them
            was down.
        is_seconded: whether another follower has sent its commands here instead of only to the
            leader, since the last new ballot or slot.
        attempt_count: sets the length of the timeout. While the timer runs, it grows with each
            election that this node starts or hears of, and shrinks when commands are answered in
            time. It is 0 while no timer runs.
        restart_count: how often this candidate has fallen behind since its last timeout.
        applied_before: the last applied slot when the election timer was last started, or when
            the commands were last resubmitted.
    """

    def __init__(self, context: Context, learner: Learner, leader: Leader, highest: Ballot) -> None:
        super().__init__(context, learner, leader, highest)
        self.deposed: set[NodeId] = set()
        self.is_seconded = False
        self.restart_count = 0
        self._has_lost_leader = False
        self._has_heard_leader = True
        self._is_timer_moved = False
        self._has_hurried = False

    @property
    @override
    def has_new_ballot(self) -> bool:
        """Never, because the client side itself decides whether a ballot restarts the timeout."""
        return False

    def should_lead(self) -> bool:
        """Return whether this node votes and knows of no other leader that it can reach.

        A link that goes down again may be flapping, with a healthy leader behind it. So this node
        acts on its own only once for each peer. Later, a second node must miss the leader too.
        """
        peer = self.leading_peer
        may_flap = peer in self.deposed and peer in self.links_down and not self.is_seconded
        return self.learner.votes and (peer is None or (self._has_lost_leader and not may_flap))

    def on_detour(self, peer: NodeId) -> None:
        """Note that a peer has sent its own commands to this node instead of only to the leader."""
        self.is_seconded |= self.leading_peer not in (None, peer)

    @property
    def reaches_leader(self) -> bool:
        """Whether another node leads, and nothing suggests that commands get lost there."""
        peer = self.leading_peer
        return peer is not None and peer not in self.links_down and self._has_heard_leader

    def is_stalled_at_timeout(self, *, is_overdue: bool) -> bool:
        """Return whether the log is stalled: it has not grown, although a command is overdue.

        The leader is then probably gone. If the log has grown, a leader is active, and an election
        would only disturb it.
        """
        has_grown = self.learner.applied > self.applied_before
        self.restart_count = 0
        if has_grown and not is_overdue:
            self.attempt_count = max(0, self.attempt_count - 1)
        is_stalled = is_overdue and not has_grown
        # If the command's client has given up, the next command starts the election.
        self._has_lost_leader |= is_stalled
        return is_stalled

    def start(self, commands: Iterable[Command]) -> None:
        """Become a candidate, with these commands in the queue."""
        if self.leader.election is None:
            self.restart_count = 0
        if self.highest.node_id in self.links_down:
            self.deposed.add(self.highest.node_id)
        self.highest = self.leader.start_election(self.highest)
        self.leader.enqueue(commands, self.context.node_id)
        self._has_lost_leader = False
        self.is_seconded = False
        self.attempt_count = min(self.attempt_count + 1, _MAX_ATTEMPT_COUNT)

    def may_restart(self) -> bool:
        """Return whether a candidate that has fallen behind should try a new ballot."""
        return self.restart_count < _MAX_RESTART_COUNT

    def withdraw(self, promised: Ballot) -> None:
        """Forget this node's own ballot, unless its acceptor has promised it."""
        self.highest = promised
        self._has_heard_leader = False
        # The leader was only slow, so keep the longest timeout for a while.
        self.attempt_count = _MAX_ATTEMPT_COUNT + _LONG_TIMEOUT_COUNT

    def hear_of(self, ballot: Ballot, source: NodeId, *, is_prepare: bool) -> bool:
        """Treat a ballot's owner as the leader if it is the highest so far. Return whether it is."""
        is_higher = ballot > self.highest
        is_preempted = is_higher and self.leader.election is not None
        if is_preempted and source != ballot.node_id:
            self._hurry_timer()
        if is_higher:
            self.highest = ballot
            self._has_lost_leader = False
            self._has_heard_leader = False
            self.is_seconded = False
            if self._counts_other_elections:
                self.attempt_count += self.attempt_count < _MAX_ATTEMPT_COUNT - 1
        # A Nack reports another node's ballot, and that node may be out of reach. A rival
        # candidate is within reach, but may have no majority either.
        is_rival = is_preempted and is_prepare
        self._has_heard_leader |= source == self.highest.node_id and not is_rival
        return is_higher

    @property
    def _counts_other_elections(self) -> bool:
        return Timer.ELECTION in self.context.timers

    def on_applied(self) -> None:
        """Note that the log has grown, so some leader is active."""
        self._has_lost_leader &= self.highest.node_id in self.links_down
        self.is_seconded = False

    @override
    def on_link_changed(self, peer: NodeId, *, is_up: bool) -> None:
        """Record that the link to a peer came up or went down.

        If the link to the leader goes down, this node may start an election as soon as it has a
        command, without waiting for the election timeout.
        """
        is_leader = peer == self.leading_peer
        if is_up:
            self.links_down.discard(peer)
            self._has_lost_leader &= not is_leader
        elif peer not in self.links_down:
            self.links_down.add(peer)
            self._has_lost_leader |= is_leader

    def _hurry_timer(self) -> None:
        """Cut a long timeout short, after every second ballot that a Nack showed to be too low.

        Candidates that this node cannot hear keep raising its peers' promises. After a long
        timeout, its next ballot would be too low again.
        """
        if self.attempt_count < _MAX_ATTEMPT_COUNT - 1:
            return
        self._has_hurried = not self._has_hurried
        if self._has_hurried:
            least_ms = self.context.settings.election_timeout_ms
            self.context.set_timer(Timer.ELECTION, least_ms, 2 * least_ms)
            self._is_timer_moved = True

    def postpone_timer(self) -> None:
        """Give a new leader a full timeout, unless the running timeout was already moved.

        Without that limit, candidates that cannot win could keep this node from ever trying.
        """
        self.applied_before = self.learner.applied
        if not self._is_timer_moved or Timer.ELECTION not in self.context.timers:
            self.restart_timer()
            self._is_timer_moved = True

    def shorten_timeout(self) -> bool:
        """Take back one step of the back-off, and return whether there was one."""
        has_grown = self.attempt_count > 1
        self.attempt_count -= has_grown
        return has_grown

    def end_back_off(self) -> None:
        """Return to the shortest timeout, because no command waits any more."""
        self.attempt_count = 0

    @override
    def restart_timer(self) -> None:
        """Start the election timeout again."""
        self.applied_before = self.learner.applied
        self._is_timer_moved = False
        # The timeout is random and doubles with each election, so that candidates do not keep
        # pre-empting each other, even if their disks are slow.
        doubling_count = min(max(self.attempt_count, 1), _MAX_ATTEMPT_COUNT) - 1
        least_ms = self.context.settings.election_timeout_ms << doubling_count
        self.context.set_timer(Timer.ELECTION, least_ms, 2 * least_ms)
