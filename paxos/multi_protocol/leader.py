"""The leader: phase 1 once for all later slots, then phase 2 for each ("Paxos Made Simple" §3).

Several nodes may believe that they lead. As in single-decree Paxos, that can delay progress, but
the acceptors' promises keep it safe.
"""

from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass, field
from itertools import islice
from typing import Final

from paxos.multi_protocol.commands import (
    NO_OP,
    Command,
    Name,
    decode_batch,
    encode_batch,
    encoded_bytes,
)
from paxos.multi_protocol.context import Context
from paxos.multi_protocol.data import byte_count
from paxos.multi_protocol.effects import Elected, Learned, Opened, Origin, Persist, Resigned, Timer
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.messages import Accept, Accepted, Commit, Prepare, Promise
from paxos.multi_protocol.records import Checkpoint
from paxos.protocol import Ballot, NodeId, Proposal, RoundRecord

_MAX_RESEND_DOUBLING_COUNT: Final = 4
_FULL_BATCH_WINDOW_FACTOR: Final = 8


@dataclass(slots=True)
class Election:
    """Phase 1 of one ballot.

    Attributes:
        first: the first slot that the candidate had not applied when it started.
        awaited: maps each acceptor that has not finished reporting to the first slot that its next
            Promise must cover. A long report is split over several Promises.
        reported: the highest-numbered proposal reported for each slot.
    """

    first: int
    awaited: dict[NodeId, int]
    reported: dict[int, Proposal] = field(default_factory=dict)


@dataclass(slots=True)
class OpenSlot:
    """A slot in phase 2.

    Attributes:
        names: the names of the commands in ``value``.
        senders: the nodes from which the leader got these commands, for their own clients or
            relayed for a peer.
        acceptors: the nodes that have accepted ``value``.
    """

    value: str
    names: frozenset[Name]
    senders: set[NodeId]
    acceptors: set[NodeId] = field(default_factory=set)


class Leader:
    """One node's proposer. Only ``round`` is on disk.

    Attributes:
        round: the highest round that this node has used.
        ballot: the current ballot, if the node is a candidate or the leader.
        election: the state of phase 1, while the node is a candidate.
        backlog: the reported values and no-ops that must be proposed before any new command.
        queue: the commands that wait for a slot, each with the node that sent it and its size.
        open: the slots that are proposed and not yet applied.
        peers_applied: the last slot that each peer has reported as applied.
    """

    def __init__(self, context: Context, learner: Learner, stored: Checkpoint) -> None:
        self.context = context
        self.learner = learner
        self.round = stored.round
        self.ballot: Ballot | None = None
        self.election: Election | None = None
        self.backlog: deque[tuple[str, Origin]] = deque()
        self.queue: dict[Name, tuple[Command, NodeId, int]] = {}
        self.open: dict[int, OpenSlot] = {}
        self.next_slot = 0
        self.peers_applied: dict[NodeId, int] = {}
        # The size of the queue's first commands, as many as a batch may have.
        self._front_bytes = 0
        self._resend_below = 0
        self._resend_count = 0

    @property
    def leads(self) -> bool:
        """Whether this node has completed phase 1 of its current ballot."""
        return self.ballot is not None and self.election is None

    # --- phase 1 ----------------------------------------------------------------------

    def start_election(self, highest: Ballot) -> Ballot:
        """Send Prepare, at a ballot above ``highest``, for all slots that are not yet applied."""
        context = self.context
        first = self.learner.applied + 1
        self.round = max(self.round, highest.round) + 1
        self.ballot = Ballot(self.round, context.node_id)
        # A voter that this node cannot address yet is awaited too, or it would count as a Promise.
        acceptors = sorted(self.learner.membership.voters.union(context.members))
        self.election = Election(first, dict.fromkeys(acceptors, first))
        # The round is persisted first, so that a restart cannot use the ballot again.
        context.emit(Persist(RoundRecord(first, self.round)))
        for member in context.members:
            context.send(member, Prepare(first, self.ballot))
        self._expect_replies()
        return self.ballot

    def on_promise(self, source: NodeId, message: Promise) -> None:
        """Collect an acceptor's report, and become the leader once a quorum has fully reported."""
        context = self.context
        election = self.election
        if election is None or message.ballot != self.ballot:
            context.ignore("this node is not in phase 1 of that ballot")
            return
        if election.awaited.get(source) != message.slot:
            context.ignore("this Promise is a duplicate")
            return
        for slot, proposal in message.accepted:
            if slot not in election.reported or self.outranks(proposal, election.reported[slot]):
                election.reported[slot] = proposal
        if message.last is not None:
            election.awaited[source] = message.last + 1
            context.send(source, Prepare(message.last + 1, message.ballot))
            return
        del election.awaited[source]
        membership = self.learner.membership
        promised = tuple(sorted(membership.voters.difference(election.awaited)))
        if membership.is_quorum(promised):
            context.emit(
                Elected(election.first, message.ballot, promised, membership.logged_voters)
            )
            self.election = None
            self.next_slot = election.first
            self.peers_applied = {}
            self.backlog = deque(self.unfinished_values(election))
            self._expect_replies()

    def outranks(self, proposal: Proposal, other: Proposal) -> bool:
        """Return whether ``proposal`` is the higher-numbered of two proposals for a slot (§2.2)."""
        return proposal.ballot > other.ballot

    def unfinished_values(self, election: Election) -> list[tuple[str, Origin]]:
        """Return what a new leader must propose before any new command.

        A reported value may already be chosen, so it is proposed again. If a slot has no report but
        a later slot has one, the earlier slot is a gap. No later slot can be applied until the gap
        is filled. A majority has promised and reported nothing for the gap, so no lower ballot can
        choose a value there, and the leader proposes a no-op (§3).
        """
        reported = election.reported
        return [
            (reported[slot].value, Origin.REPORTED) if slot in reported else (NO_OP, Origin.GAP)
            for slot in range(election.first, max(reported, default=0) + 1)
        ]

    def resign(self, reason: str) -> None:
        """Give up the ballot. No command is lost: each still waits at its client's node."""
        if self.ballot is not None:
            self.context.emit(Resigned(self.ballot, reason))
        self.ballot = None
        self.election = None
        self.backlog = deque()
        self.queue = {}
        self.open = {}
        self._front_bytes = 0

    # --- phase 2 ----------------------------------------------------------------------

    def enqueue(self, commands: Iterable[Command], sender: NodeId) -> None:
        """Queue the commands that are not in an open slot yet.

        If the queue is full, a command is dropped. The client's node sends the command again after
        a timeout.
        """
        for command in commands:
            name = command.name
            for slot in self.open.values():
                if name in slot.names:
                    slot.senders.add(sender)
                    break
            else:
                self._append(command, sender)

    def _append(self, command: Command, sender: NodeId) -> None:
        context = self.context
        queue = self.queue
        if len(queue) < context.limits.queued_command_count:
            size_bytes = encoded_bytes(command)
            if command.name not in queue and len(queue) < context.settings.batch_command_count:
                self._front_bytes += size_bytes
            queue[command.name] = command, sender, size_bytes

    def propose(self) -> None:
        """Open as many slots as the *window*, the limit on slots in phase 2, allows.

        The leader does not wait for one slot before it opens the next (pipelining). While the
        window is full, commands collect in the queue, so batches grow with the load.
        """
        if not self.leads:
            return
        settings = self.context.settings
        limits = self.context.limits
        while self.backlog and len(self.open) < limits.recovery_window_slot_count:
            if sum(byte_count(slot.value) for slot in self.open.values()) >= limits.window_bytes:
                break
            self._open_slot(*self.backlog.popleft(), senders=set())
        max_open_count = _FULL_BATCH_WINDOW_FACTOR * settings.window_slot_count
        while self.queue and not self.backlog and len(self.open) < max_open_count:
            if not self.has_free_slot():
                break
            # A full batch cannot grow, so holding it back would only leave a long link idle.
            is_full = self._front_bytes >= limits.batch_bytes
            if len(self.open) >= settings.window_slot_count and not is_full:
                break
            batch = self._next_batch()
            senders = self._dequeue(command.name for command in batch)
            self._open_slot(encode_batch(batch), Origin.CLIENTS, senders)

    def has_free_slot(self) -> bool:
        """Return whether the next slot is still in the epoch for which phase 1 ran.

        The next epoch may have other voters, which have promised this ballot nothing. An Accept
        there could displace a chosen value. So the commands wait until the epoch has ended.
        """
        return self.learner.is_in_epoch(self.next_slot)

    def _next_batch(self) -> list[Command]:
        """Return as many of the queue's first commands as fit in one slot."""
        batch: list[Command] = []
        free_bytes = self.context.limits.batch_bytes - 1  # The opening bracket takes one.
        for command, _, size_bytes in self._front():
            if batch and size_bytes > free_bytes:
                break
            batch.append(command)
            free_bytes -= size_bytes
        return batch

    def _dequeue(self, names: Iterable[Name]) -> set[NodeId]:
        """Remove these commands from the queue, and return the senders of those that were in it."""
        senders = {self.queue.pop(name)[1] for name in names if name in self.queue}
        self._front_bytes = sum([size_bytes for _, _, size_bytes in self._front()])
        return senders

    def _front(self) -> Iterable[tuple[Command, NodeId, int]]:
        return islice(self.queue.values(), self.context.settings.batch_command_count)

    def _open_slot(self, value: str, origin: Origin, senders: set[NodeId]) -> None:
        assert self.ballot is not None, "only the leader may open a slot"
        slot, self.next_slot = self.next_slot, self.next_slot + 1
        names = frozenset(command.name for command in decode_batch(value))
        self.open[slot] = OpenSlot(value, names, senders)
        voters = self.learner.membership.logged_voters
        self.context.emit(Opened(slot, self.ballot, value, origin, voters))
        accept = Accept(slot, self.ballot, value, chosen=self.learner.applied)
        for member in self.context.members:
            self.context.send(member, accept)
        self._expect_replies()
        if origin is Origin.REPORTED:
            # Nodes resubmit their commands to a new leader, so this batch's commands may be in the
            # queue too. Remove them, so that they are not proposed in a second slot.
            senders |= self._dequeue(names)

    def on_accepted(self, source: NodeId, message: Accepted) -> None:
        """Count a vote. The slot's value is chosen when a quorum has accepted it."""
        slot = self.open.get(message.slot)
        if slot is None or self._is_chosen(slot):
            self.context.ignore("this node is not waiting for votes in that slot")
        elif not self.counts(message):
            self.context.ignore("it is a vote for another ballot")
        else:
            slot.acceptors.add(source)
            if self._is_chosen(slot):
                acceptors = tuple(sorted(slot.acceptors))
                self.context.emit(Learned(message.slot, slot.value, self.ballot, acceptors))

    def counts(self, vote: Accepted) -> bool:
        """Return whether a vote is for the current ballot, and so for the value proposed now."""
        return vote.ballot == self.ballot

    def _is_chosen(self, slot: OpenSlot) -> bool:
        return self.learner.membership.is_quorum(slot.acceptors)

    def chosen_value(self, number: int) -> str | None:
        """Return the value of an open slot, if a quorum has accepted it."""
        slot = self.open.get(number)
        return slot.value if slot is not None and self._is_chosen(slot) else None

    def is_contradicted(self, number: int, chosen: str) -> bool:
        """Return whether this node leads, but did not propose ``chosen`` in slot ``number``.

        The leader must then resign. For example, it proposed x in slot 7, but another leader got y
        chosen there. Its next Commit would cover slot 7, and nodes that accepted x would apply x.
        """
        return self.leads and (number not in self.open or self.open[number].value != chosen)

    def on_applied(self, number: int, value: str) -> None:
        """Close an applied slot, and send Commit to the peers that sent its commands.

        The other peers get the Commit later, with the next Accept or from the resend timer. If the
        slot ends the epoch, all peers get the Commit now. Under load, learning then needs few extra
        messages.
        """
        if self.queue:
            self._dequeue(command.name for command in decode_batch(value))
        slot = self.open.pop(number, None)
        if slot is None or self.ballot is None:
            return
        for peer in self.context.peers:
            if peer in slot.senders or self.learner.has_epoch_ended():
                self.context.send(peer, Commit(number, self.ballot))
        self._expect_replies()

    # --- lost messages ----------------------------------------------------------------

    def on_resend_timer(self, reachable: tuple[NodeId, ...]) -> None:
        """Repeat unanswered messages, less often each time. Stop when all are answered."""
        context = self.context
        is_unanswered = False
        for member in (context.node_id, *reachable):
            for accept in self.unanswered_accepts(member):
                # An Accept is repeated only when its slot has been open for a full interval.
                if accept.slot < self._resend_below:
                    context.send(member, accept)
                    is_unanswered = True
            if reminder := self._reminder(member):
                context.send(member, reminder)
                is_unanswered = True
        if is_unanswered or (self.open and self._resend_below < self.next_slot):
            self._set_resend_timer(min(self._resend_count, _MAX_RESEND_DOUBLING_COUNT))
            self._resend_count += 1
        self._resend_below = self.next_slot

    def unanswered_accepts(self, member: NodeId) -> list[Accept]:
        """Return the Accepts of the open slots in which a member has not voted."""
        if self.ballot is None:
            return []
        return [
            Accept(number, self.ballot, slot.value, self.learner.applied)
            for number, slot in self.open.items()
            if member not in slot.acceptors
        ]

    def _reminder(self, member: NodeId) -> Prepare | Commit | None:
        """Return the Prepare or the Commit that a member has not answered, if any."""
        ballot = self.ballot
        applied = self.learner.applied
        if ballot is None:
            return None
        if self.election is not None:
            awaited = self.election.awaited
            return Prepare(awaited[member], ballot) if member in awaited else None
        is_behind = member != self.context.node_id and self.peers_applied.get(member, 0) < applied
        return Commit(applied, ballot) if is_behind else None

    def on_link_up(self, peer: NodeId) -> None:
        """Resume resending to a peer. It may have restarted, so forget which slots it applied."""
        self.peers_applied.pop(peer, None)
        if self.ballot is not None:
            self._expect_replies()

    def _expect_replies(self) -> None:
        """Make sure that the resend timer runs, at its shortest interval."""
        if Timer.RESEND not in self.context.timers or self._resend_count > 1:
            self._set_resend_timer(0)
        self._resend_count = 0

    def _set_resend_timer(self, doubling_count: int) -> None:
        delay_ms = self.context.settings.resend_interval_ms << doubling_count
        self.context.set_timer(Timer.RESEND, delay_ms, delay_ms)
