"""The client side of a node: it gets each command to the leader, and the result to the client.

A command waits at the node that its client called until that node applies it. The node forwards the
command to the leader, and again to each new leader. So a client need not find the leader, and a
change of leader loses no command. Reads go through the log too, which makes them linearizable
without a clock.

Which client gets which result affects safety. The route of a command affects only progress:
``election`` says which node is believed to lead, and whether this node should take over.
"""

from collections.abc import Iterable, Sequence
from typing import Final

from paxos._multi.commands import WRITES, Command, Name, Result, decode_batch, split_into_batches
from paxos._multi.context import Context
from paxos._multi.effects import Answer, Timer
from paxos._multi.election import Elector
from paxos._multi.leader import MAX_QUEUED_COMMAND_COUNT, Leader
from paxos._multi.learner import Learner
from paxos._multi.messages import Forward, Have
from paxos.protocol import Ballot, NodeId

DETOUR_COMMAND_COUNT: Final = 1000
"""How many commands a node sends to all peers after a timeout, instead of only to the leader."""


class Clients:
    """The commands that wait at one node, and those that it has relayed for its peers.

    Attributes:
        waiting: the commands of this node's clients that have no result yet.
    """

    def __init__(
        self, context: Context, learner: Learner, leader: Leader, elector: Elector
    ) -> None:
        self.context = context
        self.learner = learner
        self.leader = leader
        self.elector = elector
        self.waiting: dict[Name, Command] = {}
        self._must_resubmit = False
        # The commands that were waiting when the election timer was last started.
        self._waiting_before: frozenset[Name] = frozenset()
        self._detour_count = 0
        # For commands that this node relayed to the leader: the peer that each command came from,
        # and the last slot that each of those peers has applied.
        self._relayed: dict[Name, NodeId] = {}
        self._relayed_applied: dict[NodeId, int] = {}

    # --- commands and results ---------------------------------------------------------

    def on_requested(self, commands: Sequence[Command]) -> None:
        """Take new commands. A write that the store has already applied is answered at once."""
        self.waiting.update({command.name: command for command in commands})
        self.answer_from_sessions(commands)
        unanswered = [command for command in commands if command.name in self.waiting]
        if unanswered:
            self._submit(unanswered)
            if Timer.ELECTION not in self.context.timers:
                self._restart_timer()

    def answer_from_sessions(self, commands: Iterable[Command]) -> None:
        """Answer each write that must not run (again). See ``Store.earlier_result``."""
        store = self.learner.store
        earlier = [(one.name, store.earlier_result(one)) for one in commands if one.op in WRITES]
        self.answer([(name, result) for name, result in earlier if result is not None])

    def answer(self, results: Iterable[tuple[Name, Result]]) -> None:
        """Reply to the clients that wait for these results, once each."""
        due = tuple(pair for pair in results if self.waiting.pop(pair[0], None) is not None)
        if due:
            self.context.emit(Answer(self.learner.applied, due))

    def on_applied(self, value: str) -> None:
        """Send a peer the slots that it lacks, if this batch holds a command relayed for that peer.

        For example, n3 is cut off from the leader n1, so this node relayed n3's command to n1.
        n1's Commit cannot reach n3, so n3 would otherwise not learn the result.
        """
        if not self._relayed:
            return
        names = [command.name for command in decode_batch(value)]
        for peer in sorted({self._relayed.pop(name) for name in names if name in self._relayed}):
            self._relayed_applied[peer] = self.learner.catch_up(peer, self._relayed_applied[peer])

    # --- the way to the leader --------------------------------------------------------

    def _submit(self, commands: Sequence[Command]) -> None:
        context, believed = self.context, self.elector.leading_peer
        if self.leader.ballot is not None:
            self.leader.enqueue(commands, context.node_id)
        elif self._detour_count == 0 and self.elector.should_lead():
            self.take_over()
        elif self._detour_count > 0 or believed is None or believed in self.elector.links_down:
            # The leader may be cut off from this node only, so let the peers relay the commands.
            self._detour_count = max(0, self._detour_count - len(commands))
            self.forward(commands, context.peers)
        else:
            self.forward(commands, [believed])

    def forward(
        self, commands: Iterable[Command], peers: Iterable[NodeId], *, relayed: bool = False
    ) -> None:
        """Send commands to peers, in messages of at most one batch."""
        batches = list(split_into_batches(commands, self.context.settings.batch_command_count))
        for peer in peers:
            for batch in batches:
                self.context.send(peer, Forward(self.learner.applied, batch, relayed))

    def on_forward(self, source: NodeId, message: Forward) -> None:
        """Queue a peer's commands if this node leads or should lead; otherwise relay them once."""
        if self.leader.ballot is None and self.elector.should_lead():
            self.take_over()
        if self.leader.ballot is not None:
            self.leader.enqueue(message.commands, source)
        elif message.relayed or (believed := self.elector.leading_peer) is None:
            self.context.ignore("this node does not lead")
        else:
            if len(self._relayed) > MAX_QUEUED_COMMAND_COUNT:
                self._relayed.clear()
            self._relayed.update({command.name: source for command in message.commands})
            self._relayed_applied[source] = message.slot
            self.forward(message.commands, [believed], relayed=True)
            if Timer.ELECTION not in self.context.timers:
                self._restart_timer()

    # --- a change of leader -----------------------------------------------------------

    def hear_of(self, ballot: Ballot) -> None:
        """If this ballot is the highest so far, send the waiting commands to its owner."""
        if self.elector.hear_of(ballot):
            self._detour_count = 0
            self._relayed.clear()
            self.resign(f"it heard of the higher ballot {ballot}")

    def take_over(self) -> None:
        """Start an election, so that this node can propose its waiting commands itself."""
        self.elector.start(self.waiting.values())
        self._must_resubmit = False
        self._relayed.clear()
        self._restart_timer()

    def resign(self, reason: str) -> None:
        """Give up this node's ballot, if any, and resubmit all commands at the end of this step."""
        self.leader.resign(reason)
        self._must_resubmit = True

    def resubmit(self) -> None:
        """Submit the waiting commands again, if the leader may have dropped them."""
        if self._must_resubmit and self.waiting:
            self._restart_timer()
            self._submit(list(self.waiting.values()))
        self._must_resubmit = False

    def on_link_changed(self, peer: NodeId, *, is_up: bool) -> None:
        """Resubmit the commands if this is the link to the leader. A new link ends a detour."""
        if is_up:
            self._detour_count = 0
        self._must_resubmit |= peer == self.elector.leading_peer

    # --- timeouts ---------------------------------------------------------------------

    def on_election_timer(self) -> None:
        """Act on the commands that have waited for a full timeout.

        If this node should not take over, a leader is active but these commands do not reach it.
        They are then sent through the peers.
        """
        context, should_take_over = self.context, self.elector.should_take_over()
        if not self.waiting:
            if self.leader.election is not None:
                self.leader.resign("its election timed out, and none of its clients is waiting")
            elif self._relayed and should_take_over:
                # This node relayed a peer's commands, and the log has not grown. That peer may be
                # a non-voting node, which cannot start an election, so this node starts one.
                self.take_over()
            return
        overdue = [one for name, one in self.waiting.items() if name in self._waiting_before]
        if overdue and not self.leader.leads:
            if should_take_over:
                self.take_over()
                return
            self.take_detour(overdue, context.peers)
            for peer in context.peers:
                context.send(peer, Have(self.learner.applied, lacks=True))
        elif overdue:
            # This node is the leader, and may have dropped the commands because its queue was full.
            self._submit(overdue)
        self._restart_timer()

    def take_detour(self, commands: Iterable[Command], peers: Iterable[NodeId]) -> None:
        """Send commands to these peers, which relay them to the leader.

        ``_submit`` then sends up to ``DETOUR_COMMAND_COUNT`` further commands to all peers,
        instead of only to the leader.
        """
        self._detour_count = DETOUR_COMMAND_COUNT
        self.forward(commands, peers)

    def _restart_timer(self) -> None:
        self._waiting_before = frozenset(self.waiting)
        self.elector.restart_timer()
