"""The driver of the core (``paxos.multi_protocol``) inside :class:`Replica` and :class:`Node`.

It turns requests, messages and time into the core's inputs, and holds the resulting messages and
replies back until the records that they rely on are durable. It does no I/O.

A *machine* is a user's state machine in place of the key-value store, and a *submit* is a request
that it applies a command.
"""

from collections import deque
from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from paxos.multi.arguments import (
    MAX_NODE_COUNT,
    NODE_NUMBERS,
    check_seed,
    check_settings,
    check_time,
    members_of,
    replica_class_of,
    settings_of,
)
from paxos.multi.machine import (
    MAX_SNAPSHOT_BYTES,
    GuardedMachine,
    StateMachine,
    check_kind,
    machine_core_class,
)
from paxos.multi.network.messages import MessageEncoder, decode_message, max_message_bytes
from paxos.multi.open_requests import OpenRequests
from paxos.multi.outputs import Output, UnencodedWrite, Write
from paxos.multi.packs import encode_submit
from paxos.multi.records import encode_record, on_disk, read_records
from paxos.multi.rejoin import Rejoin
from paxos.multi.step_guard import StepGuard
from paxos.multi.voter_check import RollCall
from paxos.multi_protocol import effects
from paxos.multi_protocol.commands import CHANGES, Command
from paxos.multi_protocol.context import CHECKPOINT_SLOT_COUNT, Context
from paxos.multi_protocol.messages import Accept, Accepted, Commit, Message, Ping, Route
from paxos.multi_protocol.records import Checkpoint, Record, recover
from paxos.protocol import AcceptorRecord, Ballot
from paxos.rng import Rng
from paxos.storage.format import FormatRecord
from paxos.storage.records import IncarnationRecord

_TIMERS: Final = tuple(effects.Timer)
"""Every tick goes through these, and iterating over an enum is slow."""


def _starts_with_checkpoint(records: tuple[object, ...]) -> bool:
    return bool(records) and isinstance(records[0], Checkpoint)


class ReplicaDriver:
    """One node's core, with its requests, timers and unsynced records.

    :class:`Replica` documents the arguments and the members of the same names. Here, requests are
    only queued, so that :meth:`start_requests` or :meth:`tick` can start many together.

    Args:
        owner: the record that identifies this node and its cluster.
        founder_count: the number of the cluster's first nodes, if its members may change. Any node
            then becomes a peer with its first message, or with the first report about its link.
        may_batch_submits: whether submits that are queued together share a command.
        may_send_early: whether the caller uses :meth:`take_early_messages`.
        command_number_offset: a random number that is added to this start's command numbers, so that
            two copies of a directory do not give their commands the same numbers.
        trust_restore: as for ``backup_directory``. A running node never sets it, because nodes
            that restore different checkpoints with a changed class can get different states.

    Attributes:
        holds_requests: while the caller sets this, requests stay queued, and can only time out.
    """

    def __init__(
        self,
        owner: FormatRecord,
        records: Iterable[bytes],
        *,
        machine: StateMachine | None,
        founder_count: int | None = None,
        may_batch_submits: bool = False,
        may_send_early: bool = False,
        command_number_offset: int = 0,
        trust_restore: bool = False,
        seed: int = 0,
        variant: str | None = None,
        snapshot_limit_bytes: int = MAX_SNAPSHOT_BYTES,
        **settings: int,
    ) -> None:
        node = owner.node_id
        node_count = len(owner.members)
        if machine is not None and variant is not None:
            raise ValueError("the broken variants run only the store; leave out variant or machine")
        check_seed(seed)
        check_settings(snapshot_limit_bytes=snapshot_limit_bytes)
        self._machine = (
            None
            if machine is None
            else GuardedMachine(machine, node, snapshot_limit_bytes, trust_restore=trust_restore)
        )
        self.max_message_bytes = max_message_bytes(node_count, snapshot_limit_bytes)
        self._reconfigured_message_bytes = max_message_bytes(MAX_NODE_COUNT, snapshot_limit_bytes)
        # Messages carry this identity, so a machine and a store reject each other's messages.
        suffix = "/machine" if self._machine else ""
        senders = NODE_NUMBERS if founder_count else owner.members
        self._address = replace(owner, identity=owner.identity + suffix, members=senders)
        self._encoder = MessageEncoder(self._address)
        stored = read_records(records, owner)
        self._owner = on_disk(owner, stored.disk, stored.directory_id)
        settings.setdefault("checkpoint_slot_count", CHECKPOINT_SLOT_COUNT)
        founders = members_of(founder_count or node_count)
        # An added node does not know the founders' addresses, and they may all be gone.
        members = founders if node in founders else (node,)
        context = Context(node, members, settings_of(**settings), stored.disk, founders=founders)
        state = recover(stored.checkpoint, stored.instances, stored.chosen)
        check_kind(state, has_machine=machine is not None)
        core = machine_core_class(self._machine) if self._machine else replica_class_of(variant)
        self._core = core(context, state)
        self._core.apply_marked_slots()
        self.learner = self._core.learner
        self.roll_call = RollCall(self._core)
        self._incarnation = stored.incarnation + 1
        self._record_count = stored.record_count
        # A directory that was created again counts its starts from 1 again. Its ID gives it other
        # sessions, so that its commands are not taken for repeats of the lost directory's.
        # Those stay in the store until the node next rejoins. The ID does not make such a directory
        # safe, because it still votes without its earlier promises.
        lender = f"{stored.disk}/{stored.directory_id}" if stored.directory_id else stored.disk
        self._requests = OpenRequests(
            f"n{node}",
            lender,
            self._incarnation,
            command_number_offset,
            epoch=lambda: self.learner.epoch,
            has_machine=machine is not None,
            may_batch_submits=may_batch_submits,
        )
        self._rejoin = Rejoin(self._core.learner, self._incarnation)
        self.holds_requests = False
        self._guard = StepGuard(node)
        self._rng = Rng(seed * node_count + node)
        self._now_ms: float = 0
        self._first_input_ms: float | None = None
        self._timers: dict[effects.Timer, float] = {}
        # Each start is recorded, so that commands never reuse the names of an earlier start's.
        self._records: list[Record | IncarnationRecord] = [
            IncarnationRecord(self._incarnation) if stored.record_count else Checkpoint()
        ]
        if self._machine and not state.has_machine:
            # This marks the records as a machine's, before they hold any vote.
            self._records = [Checkpoint(store=self._core.learner.store.dump())]
        self._messages: list[tuple[int, bytes]] = []
        self._may_send_early = may_send_early
        self._early_messages: list[tuple[int, bytes]] = []
        # This node's votes for its own proposals, which it has not counted yet.
        self._unsynced_votes: list[Accepted] = []
        self._synced_votes: deque[Accepted] = deque()
        self._syncing: tuple[Write, Output, list[Accepted]] | None = None
        if stored.record_count:
            self._core.outbox.poll.start()
        # The caller need not report connections, so every peer counts as reachable at first.
        for peer in context.peers:
            self._step(effects.LinkChanged(peer, is_up=True))

    # --- inputs -----------------------------------------------------------------------

    def request(self, now_ms: float, command: Command, timeout_ms: float) -> int:
        """Queue a command of the store, and return the request's number."""
        if self._machine and command.op != "admit" and command.op not in CHANGES:
            raise ValueError(f"a replica with a machine has no keys: use submit, not {command.op}")
        return self._queue(now_ms, command, timeout_ms)

    def submit(self, now_ms: float, command: bytes, timeout_ms: float) -> int:
        """Queue a command of the machine, and return the request's number."""
        if not self._machine:
            raise ValueError(
                "submit needs a state machine, but this node has the key-value store: use put, get, "
                "delete or cas, or create a new cluster with machine="
            )
        return self._queue(now_ms, encode_submit(command), timeout_ms)

    def start_requests(self) -> None:
        """Pass the queued requests to the core, unless the disk still waits for its admission."""
        with self._guard:
            self._start_requests()

    def receive(self, now_ms: float, message: bytes) -> None:
        """Handle a message from a peer's :class:`Output`."""
        received = decode_message(self._address, message)
        self._set_clock(now_ms)
        with self._guard:
            self._add_peer_if_new(received.source)
            if self._core.context.limits.epoch_of(received.message.slot):
                # The members may have changed, so a snapshot may hold the sessions of nodes that
                # this one does not know yet. A peer offers a large snapshot before it sends it, so
                # the limit rises in time.
                self.max_message_bytes = self._reconfigured_message_bytes
            if answer := self.roll_call.answer_to(received.message):
                self._send_for_roll_call(received.source, answer)
                return
            if isinstance(received.message, Route):
                self.roll_call.on_answer(now_ms, received.source, received.message)
            self._step(received)

    def call_roll(self) -> None:
        """Ask each connected peer for an answer, which ``roll_call`` records."""
        for peer in self.reachable_peers():
            self._send_for_roll_call(peer, self.roll_call.question())

    def on_link_changed(self, now_ms: float, change: effects.LinkChanged) -> None:
        """Handle a new connection to a peer, or the lack of one."""
        self._set_clock(now_ms)
        with self._guard:
            self._add_peer_if_new(change.peer)
            self._step(change)

    def tick(self, now_ms: float) -> None:
        """Start the queued requests, and handle the timers and request timeouts that are due."""
        self._set_clock(now_ms)
        with self._guard:
            if links_down := self._core.elector.links_down:
                # A removed node is a peer only while it is connected, to learn of its removal.
                for peer in sorted(links_down & self.learner.membership.removed):
                    self._core.remove_peer(peer)
            while self._synced_votes:
                self._step(effects.Received(self._owner.node_id, self._synced_votes.popleft()))
            self._start_requests()
            for name in self._requests.expire(now_ms, self.why_no_vote()):
                self._step(effects.Abandoned(name))
            for timer in _TIMERS:
                if timer in self._timers and self._timers[timer] <= now_ms:
                    del self._timers[timer]
                    self._step(effects.TimerFired(timer, self.reachable_peers()))

    # --- outputs ----------------------------------------------------------------------

    @property
    def leader(self) -> int | None:
        """The node that this replica takes for the leader, or ``None``. It may be out of date."""
        return self._owner.node_id if self._core.leader.leads else self._core.elector.leading_peer

    @property
    def votes(self) -> bool:
        """Whether this node's disk votes, according to the slots that the node has applied."""
        return self._core.learner.votes

    @property
    def snapshot_bytes(self) -> int:
        """The size of the machine's last snapshot, or 0 without a machine."""
        return self._machine.size.last_bytes if self._machine else 0

    @property
    def has_voted(self) -> bool:
        """Whether this disk has ever promised or accepted a ballot."""
        return self._core.acceptor.promised != Ballot.ZERO

    def reachable_peers(self) -> tuple[int, ...]:
        """Return the peers whose links are not known to be down."""
        links_down = self._core.elector.links_down
        return tuple(peer for peer in self._core.context.peers if peer not in links_down)

    def why_no_vote(self) -> str:
        """Return why this node does not vote and what to do, or an empty text if it votes."""
        return self._rejoin.why_no_vote()

    @property
    def next_tick_ms(self) -> float | None:
        """The time at which to call :meth:`tick`, or ``None``. Any input can change it."""
        if self._synced_votes or self._can_start_requests():
            return self._now_ms
        times = list(self._timers.values())
        if (deadline_ms := self._requests.first_deadline_ms()) is not None:
            times.append(deadline_ms)
        return max(self._now_ms, min(times)) if times else None

    def take_early_messages(self) -> list[tuple[int, bytes]]:
        """Return the leader's messages that need no sync, so that all nodes can sync at once.

        An Accept relies on the leader's round and promise, which were durable before its Prepare
        left. It does not rely on the leader's own vote. That vote counts only after its sync, so
        a slot that the leader applies or reports as chosen has a quorum of durable votes.
        """
        messages, self._early_messages = self._early_messages, []
        return messages

    def to_sync(self, *, encode: bool = False) -> Write:
        """Return the records of the inputs so far, as bytes if ``encode`` is set."""
        self._check_running()
        if self._syncing is not None:
            raise ValueError("the previous write is still open: sync it, then call synced(write)")
        records = tuple(self._records)
        replaces_earlier = _starts_with_checkpoint(records)
        room_bytes = self._rejoin.take_room_bytes()
        write: Write = UnencodedWrite(records, replaces_earlier, room_bytes)
        if encode:
            lines = tuple(
                encode_record(number, record, self._owner, self._incarnation)
                for number, record in enumerate(records, self._record_count + 1)
            )
            write = Write(lines, replaces_earlier, room_bytes)
        with self._guard:
            self._record_count += len(records)
            output = Output(tuple(self._messages), self._requests.take_replies())
            self._syncing = write, output, self._unsynced_votes
            self._records = []
            self._messages = []
            self._unsynced_votes = []
        return write

    def synced(self, write: Write) -> Output:
        """Confirm that a write is durable, and return the output that was waiting for it."""
        self._check_running()
        if self._syncing is None or self._syncing[0] is not write:
            raise ValueError("synced() takes the write of this replica's last to_sync(), once")
        _, output, votes = self._syncing
        with self._guard:
            self._syncing = None
            self._synced_votes += votes
        return output

    def last_write(self) -> Write:
        """Return what a clean stop stores: the unsynced records, and then the chosen mark.

        The mark relies on all earlier records, so an open write must be stored first.
        """
        self._check_running()
        if self.votes and self._core.marker.unstored_slot:
            # Only an acceptor's record can carry the mark, so repeat the state of the next slot.
            slot = self.learner.applied + 1
            acceptor = self._core.acceptor
            record = AcceptorRecord(slot, acceptor.promised, acceptor.accepted.get(slot))
            self._collect(self._core.marker.with_mark(effects.Persist(record)))
        records = tuple(self._records)
        return UnencodedWrite(records, _starts_with_checkpoint(records))

    # --- driving the core -------------------------------------------------------------

    def _check_running(self) -> None:
        if self._machine:
            self._machine.check()
        self._guard.check()

    def _set_clock(self, now_ms: float) -> None:
        self._check_running()
        check_time("now_ms", now_ms)
        if now_ms < self._now_ms:
            raise ValueError(
                f"time went backwards, from {self._now_ms} to {now_ms} ms; use a monotonic clock"
            )
        self._now_ms = now_ms
        if self._first_input_ms is None:
            self._first_input_ms = now_ms

    def _add_peer_if_new(self, peer: int) -> None:
        if peer not in self._core.context.members:
            self._core.add_peer(peer)

    def _send_for_roll_call(self, peer: int, message: Message) -> None:
        self._messages.append((peer, self._encoder.encode(peer, message)))

    def _queue(self, now_ms: float, content: Command | str, timeout_ms: float) -> int:
        check_time("timeout_ms", timeout_ms)
        self._set_clock(now_ms)
        with self._guard:
            return self._requests.add(content, now_ms + timeout_ms)

    def _start_requests(self) -> None:
        while self._can_start_requests():
            if not self.votes:
                self._requests.refuse_queued_writes(self.why_no_vote())
            if commands := self._requests.start_queued():
                self._step(effects.Requested(commands))

    def _can_start_requests(self) -> bool:
        return not (self._rejoin.is_waiting or self.holds_requests) and self._requests.can_start

    def _step(self, step_input: effects.Input) -> None:
        inputs = deque([step_input])
        while inputs:
            step_effects = self._core.step(inputs.popleft())
            if self._rejoin.is_waiting:
                uptime_ms = self._now_ms - (self._first_input_ms or 0)
                inputs.extend(self._rejoin.next_inputs(step_effects, uptime_ms))
            for effect in step_effects:
                if not isinstance(effect, effects.Send) or effect.to != self._owner.node_id:
                    self._collect(effect)
                elif self._may_send_early and isinstance(effect.message, Accepted):
                    self._unsynced_votes.append(effect.message)
                else:
                    # The node may handle its own message before the sync, because nothing that
                    # follows from the message leaves the node until then.
                    inputs.append(effects.Received(effect.to, effect.message))

    def _collect(self, effect: effects.Effect) -> None:
        match effect:
            case effects.Persist() if self._rejoin.is_waiting:
                pass  # It holds no vote, and would stop the disk from asking after a restart.
            case effects.Persist(Checkpoint() as checkpoint):
                self._records = [checkpoint]
            case effects.Persist(record):
                self._records.append(record)
            case effects.Send(to, message):
                # Flow control works best if messages keep their order, so none may overtake.
                may_be_early = self._may_send_early and not self._messages
                is_early = may_be_early and isinstance(message, (Accept, Commit, Ping))
                messages = self._early_messages if is_early else self._messages
                messages.append((to, self._encoder.encode(to, message)))
            case effects.SetTimer(timer, least_ms, most_ms):
                self._timers[timer] = self._now_ms + self._rng.between(least_ms, most_ms)
            case effects.Answer(_, results):
                for name, result in results:
                    self._requests.answer(name, result)
            case _:
                pass  # The other effects exist only for the event log.
