"""The client side of a node: it gets each command to the leader, and the result to the client.

A command waits at the node that its client called until that node applies it. The node forwards the
command to the leader, and again to each new leader. So a client need not find the leader, and a
change of leader loses no command. Reads go through the log too, which makes them linearizable
without a clock.

If the route to the leader is not direct, peers relay the commands and send back the chosen values.
``timeout`` says what a node does if a command gets no result.

Which client gets which result affects safety. The route of a command affects only progress:
``election`` says which node is believed to lead, and whether this node should take over.

A peer's command can be late too, because the only node that reaches a majority may have no client.
So can a command whose client has given up, because clients may have short deadlines.

A node without a vote still forwards commands, and asks its peers for the chosen values if they are
overdue. It may have missed the end of the epoch, which an idle cluster would never report.
"""

from collections.abc import Iterable, Sequence

from paxos.multi_protocol.commands import WRITES, Command, Name, Result, decode_batch
from paxos.multi_protocol.context import Context
from paxos.multi_protocol.effects import Answer, Timer
from paxos.multi_protocol.election import Elector
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.messages import Forward
from paxos.protocol import Ballot, NodeId


class Clients:
    """The commands that wait at one node, and those that it has relayed for its peers.

    Attributes:
        waiting: the admitted commands of this node's clients that have no result yet.
    """

    def __init__(
        self, context: Context, learner: Learner, leader: Leader, elector: Elector
    ) -> None:
        self.context = context
        self.learner = learner
        self.leader = leader
        self.elector = elector
        self.waiting: dict[Name, Command] = {}
        self.must_resubmit = False
        # The commands that have had no result since the election timer was last started, and newer
        # ones that a peer has sent or that have no next hop. Their clients may have given up.
        # Those that came by a relay map to ``None``, so that they are not handed over forever.
        self._unanswered: dict[Name, Command | None] = {}
        # For commands that this node relayed to the leader: the peer that each command came from,
        # and the last slot that each of those peers has applied.
        self._relayed: dict[Name, NodeId] = {}
        self._relayed_applied: dict[NodeId, int] = {}

    @property
    def is_overdue(self) -> bool:
        """Whether a command has had no result since the election timer was last started."""
        return bool(self._unanswered)

    # --- commands and results ---------------------------------------------------------

    def on_requested(self, commands: Sequence[Command]) -> None:
        """Take new commands. A write that the store has already applied is answered at once."""
        self.waiting.update({command.name: command for command in commands})
        self.answer_from_sessions(commands)
        unanswered = [command for command in commands if command.name in self.waiting]
        if unanswered:
            self._submit(unanswered, self.context.node_id)
            self._time_new_commands()

    def answer_from_sessions(self, commands: Iterable[Command]) -> None:
        """Answer each write that must not run (again). See ``Store.earlier_result``."""
        store = self.learner.store
        earlier = [(cmd.name, store.earlier_result(cmd)) for cmd in commands if cmd.op in WRITES]
        self.answer([(name, result) for name, result in earlier if result is not None])

    def answer(self, results: Iterable[tuple[Name, Result]]) -> None:
        """Reply to the clients that wait for these results, once each."""
        due = tuple(pair for pair in results if self.waiting.pop(pair[0], None) is not None)
        if due:
            self._note_results(name for name, _ in due)
            self.context.emit(Answer(self.learner.applied, due))

    def _note_results(self, names: Iterable[Name]) -> None:
        """Stop timing these commands. If the timer was running for one of them, reset the age."""
        for name in names:
            if name in self._unanswered:
                del self._unanswered[name]
                self.elector.reset_age()

    def on_applied(self, value: str) -> None:
        """Send a peer the slots that it lacks, if this batch holds a command relayed for that peer.

        For example, n3 is cut off from the leader n1, so this node relayed n3's command to n1.
        n1's Commit cannot reach n3, so n3 would otherwise not learn the result.
        """
        self.elector.reset_stall_count()
        if not self.is_overdue:
            self.elector.reset_age()  # No command is left that the age could belong to.
        # An abandoned command gets no answer, so only its slot shows that it is no longer overdue.
        if not self._relayed and self._unanswered.keys() <= self.waiting.keys():
            return
        names = [command.name for command in decode_batch(value)]
        self._note_results(names)
        for peer in sorted({self._relayed.pop(name) for name in names if name in self._relayed}):
            self._relayed_applied[peer] = self.learner.catch_up(peer, self._relayed_applied[peer])

    # --- the way to the leader --------------------------------------------------------

    def _submit(self, commands: Sequence[Command], source: NodeId, hop_count: int = 0) -> None:
        """Queue commands here or send them on. ``source`` is this node, or the peer that sent them."""
        elector = self.elector
        if self._is_lost and elector.may_lead_now():
            self.take_over()
        if self.leader.ballot is not None:
            self.leader.enqueue(commands, source)
        elif elector.next_hop is not None:
            # A peer sends its commands here because of the route that this node has just offered.
            offered_hop = elector.first_peer_on_path if hop_count else None
            self.forward(commands, [offered_hop or elector.next_hop], hop_count)
        else:
            self._unanswered |= {command.name: command for command in commands}

    @property
    def _is_lost(self) -> bool:
        return self.elector.next_hop is None and self.leader.ballot is None

    def find_leader(self) -> None:
        """If commands wait here without a next hop, run a pre-vote, and act as soon as it allows."""
        if self._is_lost and self.is_overdue:
            self.elector.start_pre_vote()
            if self.elector.may_lead_now():
                self.take_over()

    def on_route_found(self) -> None:
        """Send the commands that have waited for a next hop, at the end of this step."""
        self.must_resubmit = True

    def on_link_changed(self, peer: NodeId, *, is_up: bool) -> None:
        """Resubmit the commands if they may have been lost on this link."""
        self.must_resubmit |= peer in (self.elector.next_hop, self.elector.leading_peer)
        self.elector.on_link_changed(peer, is_up=is_up)

    def on_round_trip(self, peer: NodeId) -> None:
        """Stop using a relay if the link to the leader has just worked in both directions."""
        self.elector.use_direct_link(peer)

    def forward(
        self, commands: Iterable[Command], peers: Iterable[NodeId], hop_count: int = 0
    ) -> None:
        """Send commands to peers, in messages of one batch each."""
        batches = self.context.batches(commands)
        messages = [Forward(self.learner.applied, batch, hop_count) for batch in batches]
        for peer in peers:
            for message in messages:
                self.context.send(peer, message)

    def on_forward(self, source: NodeId, message: Forward) -> None:
        """Treat a peer's commands like this node's own, for one timeout."""
        if self.leader.leads:
            self.leader.enqueue(message.commands, source)
            return
        commands = message.commands
        if not commands or message.hop_count >= len(self.context.peers):
            self.context.ignore("this node does not lead")
            return
        if len(self._relayed) > self.context.limits.queued_command_count:
            self._relayed = {}
            self._unanswered = dict(self.waiting)
        self._relayed.update({command.name: source for command in commands})
        self._relayed_applied[source] = message.slot
        self._submit(commands, source, message.hop_count + 1)
        if Timer.ELECTION not in self.context.timers:
            self.restart_timer()
        self._unanswered |= {cmd.name: None if message.hop_count else cmd for cmd in commands}

    # --- a change of leader -----------------------------------------------------------

    def hear_of(self, ballot: Ballot, source: NodeId, *, is_prepare: bool = False) -> None:
        """If this ballot is the highest so far, follow its owner and resubmit the commands."""
        # A rival candidate may have no majority, so its Prepare does not show a route.
        is_rival = is_prepare and self.leader.election is not None
        if ballot > self.elector.highest:
            self._follow(ballot)
        if self.elector.next_hop is None and not is_rival:
            self.elector.use_direct_link(source)

    def _follow(self, ballot: Ballot) -> None:
        self.resign(f"it heard of the higher ballot {ballot}")
        self.elector.follow(ballot)

    def take_over(self) -> None:
        """Start a ballot, and a timeout with its back-off. Every ballot starts here."""
        self.elector.follow(self.leader.start_election(self.elector.highest))
        self.leader.enqueue(self.waiting.values(), self.context.node_id)
        self.must_resubmit = False
        self.elector.end_pre_vote()
        self.restart_timer()

    def on_outdated_election(self) -> None:
        """Give up a ballot whose first slot was chosen without it.

        Another leader may be at work, so the next ballot needs a pre-vote like any other.
        """
        self.resign("its commands were chosen without it")

    def resign(self, reason: str) -> None:
        """Give up this node's ballot, if any, and resubmit all commands at the end of this step."""
        if self.leader.ballot is not None:
            self.elector.withdraw_route()
        self.leader.resign(reason)
        self.must_resubmit = True

    def resubmit(self) -> None:
        """Submit the waiting commands again, because the leader may have dropped them."""
        if self.waiting:
            self._submit(list(self.waiting.values()), self.context.node_id)
        self.must_resubmit = False

    # --- timeouts ---------------------------------------------------------------------

    @property
    def late_commands(self) -> list[Command]:
        """The commands of this node's clients that have had no result since the timeout began."""
        return [command for name, command in self.waiting.items() if name in self._unanswered]

    def stop_timing(self) -> None:
        """Forget which commands are late. If a peer's client still waits, that peer sends again."""
        self._unanswered = {}

    def hand_over(self, peers: Sequence[NodeId]) -> None:
        """Give the late commands to peers, because one of them may have a route, or may lead."""
        self.forward(self.waiting.values(), peers)
        # One of the others suffices to cause an election, after which they are sent again.
        others = [cmd for name, cmd in self._unanswered.items() if cmd and name not in self.waiting]
        self.forward(others[:1], peers, hop_count=1)

    def _time_new_commands(self) -> None:
        """Start the timer, or halve a long timeout whose commands were all answered in time."""
        if Timer.ELECTION in self.context.timers:
            if self.is_overdue or self.elector.attempt_count <= 1:
                return
            self.elector.reduce_back_off()
        self.restart_timer()

    def restart_timer(self) -> None:
        """Begin a timeout for the commands that wait now, and for those that are already late."""
        self._unanswered |= self.waiting
        self.elector.begin_timeout()
        self.elector.restart_timer()
