"""Leader election: where this node sends commands, and when it tries to lead itself.

There are no heartbeats, so an idle cluster sends nothing. A node whose command is late runs a
*pre-vote*: it asks its peers for their route to the leader, and they ask theirs. A leader stops
offering a route if no majority follows it. **The node sends its commands along the shortest
route. It starts a ballot only if a majority answers and has no route that works.** The exceptions
are a node that has never heard of a ballot, and a leader that enters a new epoch.

Two majorities share a node, so a node that could win finds every leader that has a majority.
``timeout`` has the rule for the end of a pre-vote. These choices affect only progress: any
node may run phase 1 at any time ("Paxos Made Simple" §2.4). Phase 1 itself is in ``leader``.

The reasons for the smaller rules:

- A node that is asked starts a pre-vote too, so every route rests on recent round trips. A chain of
  pre-votes is at most as long as the cluster has nodes, so the cluster falls silent again.
- A node takes no route that contains itself. Two nodes could otherwise offer each other a route to
  a dead leader.
- A node does not wait for a stall if a majority, including itself, is *cut off* from the leader. So
  a killed leader is replaced in milliseconds, but one flapping link deposes no leader.
- A node that has never heard of a ballot skips the pre-vote, so that the first election looks as in
  the paper. The cost is that a node that starts for the first time can depose a leader.
"""

from collections.abc import Iterable
from dataclasses import replace
from enum import Enum, auto
from typing import Final

from paxos.multi_protocol.context import Context
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.messages import Have, PreVote, Route
from paxos.protocol import Ballot, NodeId

_MAX_ATTEMPT_COUNT: Final = 4


class Phase(Enum):
    """The two parts of an election timeout. The same timer measures one after the other."""

    WAIT = auto()
    """The node waits for results. The commands that have none at the end are late."""
    PRE_VOTE = auto()
    """The node collects its peers' routes. At the end it takes the next step for late commands."""


class Elector:
    """One node's route to the leader, its pre-vote, and its election timer.

    Attributes:
        highest: the highest ballot that this node has heard of. Its owner counts as the leader.
        links_down: the peers to which the driver has reported that the link is down.
        next_hop: the node that gets this node's commands, which may be itself.
        replies: each peer's latest reply in the running pre-vote; ``None`` if none is running.
        askers: the peers that have asked during this pre-vote, with the last reply to each.
        attempt_count: the recent elections. Each one after the first doubles the timeout.
        age, stall_count: see ``timeout``.
        applied_before, ballot_before: the last applied slot and the highest ballot when the
            timeout began.
    """

    def __init__(self, context: Context, learner: Learner, leader: Leader, highest: Ballot) -> None:
        self.context = context
        self.learner = learner
        self.leader = leader
        self.highest = highest
        self.links_down: set[NodeId] = set()
        self.next_hop = self.leading_peer
        self.replies: dict[NodeId, Route] | None = None
        self.askers: dict[NodeId, Route | None] = {}
        self.attempt_count = 0
        self.age = 0
        self.stall_count = 0
        self.applied_before = 0
        self.ballot_before = Ballot.ZERO
        # For the running pre-vote: whether a majority has answered, and the slots that this node
        # had open as the leader when it asked.
        self._has_majority_answered = False
        self._slots_open_before = range(0)

    # --- the route --------------------------------------------------------------------

    @property
    def leading_peer(self) -> NodeId | None:
        """The peer that this node believes to be the leader, if any."""
        owner = self.highest.node_id
        is_removed = self.learner.membership.has_left(owner)
        return owner if owner in self.context.peers and not is_removed else None

    @property
    def path(self) -> tuple[NodeId, ...]:
        """The nodes from this one to the leader, as the replies show them; empty without a route."""
        me = self.context.node_id
        if self.next_hop == me:
            return (me,)
        paths = [r.path for r in self._current_replies() if r.path and me not in r.path]
        return (me, *min(sorted(paths), key=len)) if paths else ()

    @property
    def first_peer_on_path(self) -> NodeId | None:
        """The peer with which the shortest route begins; ``None`` at the leader, or without one."""
        path = self.path
        return path[1] if len(path) > 1 else None

    @property
    def uses_relay(self) -> bool:
        """Whether this node's commands go to a peer other than the leader."""
        return self.leading_peer is not None and self.next_hop not in (None, self.leading_peer)

    @property
    def is_cut_off(self) -> bool:
        """Whether the link to the leader is known to be down, or the leader has no ballot."""
        if (peer := self.leading_peer) is None:
            return self.leader.ballot is None
        reply = (self.replies or {}).get(peer)
        has_no_ballot = reply is not None and reply.ballot == self.highest and reply.is_cut_off
        return peer in self.links_down or has_no_ballot

    def _current_replies(self) -> list[Route]:
        """Return the replies that are about the highest ballot."""
        return [reply for reply in (self.replies or {}).values() if reply.ballot == self.highest]

    def follow(self, ballot: Ballot) -> None:
        """Take the owner of a higher ballot, which may be this node, for the leader."""
        if ballot.node_id != self.highest.node_id:
            self.stall_count = 0  # The stalls were another leader's.
        self.highest = ballot
        self.next_hop = None if self.leader.ballot is None else self.context.node_id
        if self.leader.ballot is not None or Timer.ELECTION in self.context.timers:
            self.attempt_count = min(self.attempt_count + 1, _MAX_ATTEMPT_COUNT)

    def withdraw_route(self) -> None:
        """Stop offering a route to this node itself."""
        self.next_hop = None

    def on_link_changed(self, peer: NodeId, *, is_up: bool) -> None:
        """Record that the link to a peer came up or went down."""
        if self.replies is not None:
            self.replies.pop(peer, None)
            if is_up:
                self.context.send(peer, PreVote(self.learner.applied, 0))
        if is_up:
            self.links_down.discard(peer)
            self.use_direct_link(peer)
        else:
            self.links_down.add(peer)
            if peer == self.next_hop:
                self.next_hop = self.first_peer_on_path

    def use_direct_link(self, peer: NodeId) -> None:
        """Send commands straight to a peer whose link has just worked, if it is the leader."""
        if peer == self.leading_peer and not self.is_cut_off:
            self.next_hop = peer

    # --- the pre-vote -----------------------------------------------------------------

    @property
    def needs_pre_vote(self) -> bool:
        """Whether a late command must first start a pre-vote."""
        return self.phase is Phase.WAIT

    def start_pre_vote(self, hop_count: int = 0) -> None:
        """Ask all peers, unless a pre-vote is running. The hop count limits a chain of them."""
        context = self.context
        leader = self.leader
        if not self.needs_pre_vote or hop_count >= len(context.members):
            return
        if hop_count and Timer.ELECTION not in context.timers:
            self.begin_timeout()
        self.replies = {}
        self._has_majority_answered = False
        self._slots_open_before = range(leader.next_slot if leader.leads else 0)
        for peer in context.peers:
            context.send(peer, PreVote(self.learner.applied, hop_count))
        self.restart_timer()

    def on_pre_vote(self, peer: NodeId, message: PreVote) -> None:
        """Look for a route on behalf of a peer."""
        self.askers[peer] = None
        self.start_pre_vote(message.hop_count + 1)

    def route(self) -> Route:
        """Return this node's reply to a pre-vote."""
        learner = self.learner
        return Route(learner.applied, self.highest, self.path, self.is_cut_off, learner.votes)

    def reply(self) -> None:
        """Send this node's route to each peer that has asked, and again whenever it changes."""
        if not self.askers:
            return
        route = self.route()
        for peer, last in self.askers.items():
            # A new slot alone is not worth another reply.
            if last is None or route != replace(last, slot=route.slot):
                self.askers[peer] = route
                self.context.send(peer, route)

    def on_route(self, peer: NodeId, reply: Route) -> None:
        """Record a reply, and use it without waiting for the end of the pre-vote."""
        if self.replies is None or peer in self.links_down:
            self.context.ignore("this node is not waiting for that reply")
            return
        membership = self.learner.membership
        if peer not in membership.voters:
            reply = replace(reply, votes=False)  # The peer may not know yet that it was removed.
        self.replies[peer] = reply
        answered = [self.context.node_id, *self.replies]
        if membership.is_quorum(answered) and not self._has_majority_answered:
            # Those nodes now need time to ask their own peers.
            self._has_majority_answered = True
            self.restart_timer()
        self._choose_next_hop(peer, reply)
        awaits_slots = self.next_hop is None or (peer == self.next_hop and not self.has_log_grown)
        if awaits_slots and reply.slot > self.learner.applied:
            # The late command may be chosen already.
            self.context.send(peer, Have(self.learner.applied, lacks=True))

    def _choose_next_hop(self, peer: NodeId, reply: Route) -> None:
        if peer == self.next_hop and reply.is_cut_off and not reply.votes:
            self.next_hop = None
        if self._is_followed_by_majority():
            self.next_hop = self.context.node_id
        elif (best := self.first_peer_on_path) is not None:
            # The present next hop is kept until it has failed, or the leader itself has answered.
            is_direct = self.path == (self.context.node_id, peer)
            if is_direct or self.next_hop is None or self.age > 0:
                self.next_hop = best

    def end_pre_vote(self) -> None:
        """Send the last replies, and forget the pre-vote."""
        self.reply()
        self.replies = None
        self.askers = {}

    # --- majorities -------------------------------------------------------------------

    def _is_majority(self, replies: Iterable[Route]) -> bool:
        """Return whether these peers could elect this node. One that is ahead would not promise."""
        count = sum(reply.votes and reply.slot <= self.learner.applied for reply in replies)
        return self.learner.votes and 1 + count >= self.learner.membership.quorum

    def _is_followed_by_majority(self) -> bool:
        """Return whether this node has a ballot, and a majority answers and supports it."""
        replies = (self.replies or {}).items()
        followers = (reply for peer, reply in replies if not self._has_missed_request(peer))
        return self.leader.ballot is not None and self._is_majority(followers)

    def _has_missed_request(self, peer: NodeId) -> bool:
        """Return whether a peer has not answered the Prepare or Accept that preceded the pre-vote.

        Links keep the order of messages, and replies wait for the disk. So a peer that is only
        slow sends its vote before its route. If only the route arrives, a message was lost.
        """
        if self.leader.election is not None:
            return peer in self.leader.election.awaited
        slot = self.learner.applied + 1
        oldest = self.leader.open.get(slot)
        return (
            oldest is not None and slot in self._slots_open_before and peer not in oldest.acceptors
        )

    def may_lead_now(self) -> bool:
        """Return whether no timeout is needed: there never was a leader, or a majority has lost it."""
        if self.highest == Ballot.ZERO:
            return self.is_cut_off and self.learner.votes
        cut_off = (reply for reply in self._current_replies() if reply.is_cut_off)
        return self.is_cut_off and self._is_majority(cut_off)

    # --- the timer --------------------------------------------------------------------

    @property
    def phase(self) -> Phase:
        """The part of the election timeout that the timer measures, or would measure if started."""
        return Phase.WAIT if self.replies is None else Phase.PRE_VOTE

    @property
    def timeout_ms(self) -> int:
        """The timeout. It doubles with each election, so that rivals stop pre-empting each other."""
        return self.context.settings.election_timeout_ms << max(0, self.attempt_count - 1)

    @property
    def has_log_grown(self) -> bool:
        """Whether this node has applied a slot since the timeout began."""
        return self.learner.applied > self.applied_before

    @property
    def has_new_ballot(self) -> bool:
        """Whether a ballot has appeared since the timeout began."""
        return self.highest != self.ballot_before

    def begin_timeout(self) -> None:
        """Remember the state with which the end of the timeout is compared."""
        self.applied_before = self.learner.applied
        self.ballot_before = self.highest

    def restart_timer(self) -> None:
        """Start the time for the present phase."""
        half_ms = (self.timeout_ms + 1) // 2
        if self.phase is Phase.WAIT:
            self.context.set_timer(Timer.ELECTION, half_ms, half_ms)
        else:
            # The time is random, so that two nodes rarely start ballots at once.
            self.context.set_timer(Timer.ELECTION, half_ms, 2 * half_ms)

    def reduce_back_off(self) -> None:
        """Take back one election's doubling of the timeout, because no command was late."""
        self.attempt_count = max(0, self.attempt_count - 1)

    def reset_back_off(self) -> None:
        """Return to the shortest timeout, because no command waits any more."""
        self.attempt_count = 0

    # --- the age and the stalls -------------------------------------------------------

    def reset_age(self) -> None:
        """Forget the age, because the command that it belonged to is no longer late."""
        self.age = 0

    def reset_stall_count(self) -> None:
        """Forget the stalls, because the log has grown."""
        self.stall_count = 0

    def on_timeout(self, *, is_late: bool) -> None:
        """Take the best route that the pre-vote has found, and count the age and the stalls."""
        if self.replies is None:
            return
        self._take_best_route()
        if self.has_log_grown or not self._is_majority(self.replies.values()):
            self.stall_count = 0
        if is_late:
            self.age += 1
            self.stall_count += self.is_stall

    def _take_best_route(self) -> None:
        if (best := self.first_peer_on_path) is not None:
            self.next_hop = best
        elif self.path and not self.has_log_grown and not self._is_followed_by_majority():
            self.withdraw_route()

    @property
    def is_stall(self) -> bool:
        """Whether nothing has happened in this timeout, and a ballot could change that."""
        if self.replies is None or self.has_log_grown or self.has_new_ballot:
            return False
        # A node that has a ballot repeats its messages. A second ballot would achieve no more, and
        # would keep its peers from trying.
        return self.leader.ballot is None and self._is_majority(self.replies.values())
