"""One node without I/O: a driver of the core that leaves disk, network and clock to its caller."""

import heapq
from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from paxos._multi import effects
from paxos._multi.calls import CallRefused, Calls
from paxos._multi.commands import Command
from paxos._multi.context import CHECKPOINT_SLOT_COUNT, Context, Settings
from paxos._multi.records import Checkpoint, Record, recover
from paxos.chance import Chance
from paxos.multi._arguments import check_settings, check_time, core_class, owner_of, settings_of
from paxos.multi._machine import (
    MAX_SNAPSHOT_BYTES,
    GuardedMachine,
    StateMachine,
    check_kind,
    machine_command,
    machine_core_class,
    machine_reply,
)
from paxos.multi._messages import decode_message, encode_message
from paxos.multi._records import encode_record, on_disk, read_records
from paxos.multi._rejoin import Rejoin
from paxos.multi._requests import TIMEOUT_MS, Reply, command_of, reply_to
from paxos.storage.records import IncarnationRecord

_DEFAULTS: Final = Settings()
_SESSIONS_BYTES: Final = 2 << 20


@dataclass(frozen=True, slots=True)
class Write:
    """The records that must be durable before the replica's next output.

    Attributes:
        records: opaque bytes, to be appended in order to the earlier records. Often empty.
        replaces_earlier: whether all earlier records may be deleted once these are durable.
    """

    records: tuple[bytes, ...]
    replaces_earlier: bool


@dataclass(frozen=True, slots=True)
class Output:
    """The messages and replies that are now safe to send.

    Attributes:
        messages: pairs of a peer and opaque bytes. They may be lost, reordered or duplicated.
        replies: the outcomes of requests, one for each request that has ended.
    """

    messages: tuple[tuple[int, bytes], ...]
    replies: tuple[Reply, ...]


class Replica:
    """One node of a cluster. It does no I/O, reads no clock, and is not thread-safe.

    After one or more inputs (a request, ``receive`` or ``tick``), do this::

        write = replica.to_sync()
        disk.sync(write)
        output = replica.synced(write)

    Each input takes the time of a monotonic clock first. An invalid input raises ``ValueError``
    and changes nothing.

    Args:
        node: this node's number, from 1 to ``node_count``.
        records: this node's durable records, in order. Empty only if it has never synced any.
            If they are lost, pass those of a :class:`Disk` with ``rejoin=True``.
        cluster: a name that all nodes share. Messages and records with another name are rejected.
            Give each new cluster a fresh name, or a node of an earlier one can overwrite its state.
        machine: your own state machine, in its initial state, to replicate instead of the store.
        seed: seeds the random election timeouts. All nodes may use the same seed.
        variant: one of ``VARIANTS``, to run a deliberately broken protocol.
        checkpoint_slot_count: the most slots between two checkpoints, which replace all earlier
            records. It may differ between nodes and between starts. If it is left out, a state
            above 2 MB gets one slot for each 4 KiB of its last checkpoint.
        election_timeout_ms: the least time for which a request waits without progress before its
            node starts an election. Raise it for links below 2 Mbit/s or round trips above 300 ms.
        resend_interval_ms: how soon the leader first repeats an unanswered message.
        snapshot_limit_bytes: the largest snapshot of the machine. Give all nodes the same.

    Attributes:
        max_message_bytes: a size that no message between the nodes exceeds.

    Raises:
        paxos.storage.StorageError: the records are damaged, or are those of another node, or
            are a store's although there is a machine, or the reverse.
        MachineError: the machine failed. Any input can raise this, and all later calls then do.
    """

    def __init__(
        self,
        node: int,
        node_count: int,
        records: Iterable[bytes],
        *,
        cluster: str = "paxos",
        machine: StateMachine | None = None,
        seed: int = 0,
        variant: str | None = None,
        checkpoint_slot_count: int = CHECKPOINT_SLOT_COUNT,
        election_timeout_ms: int = _DEFAULTS.election_timeout_ms,
        resend_interval_ms: int = _DEFAULTS.resend_interval_ms,
        snapshot_limit_bytes: int = MAX_SNAPSHOT_BYTES,
    ) -> None:
        self._owner = owner_of(node, node_count, cluster)
        if machine is not None and variant is not None:
            raise ValueError("the broken variants run only the store; leave out variant or machine")
        check_settings(snapshot_limit_bytes=snapshot_limit_bytes)
        self._machine = (
            None if machine is None else GuardedMachine(machine, node, snapshot_limit_bytes)
        )
        # Encoding at most doubles a snapshot, which also has the sessions of every node.
        state_bytes = max(snapshot_limit_bytes, MAX_SNAPSHOT_BYTES)
        self.max_message_bytes = 2 * state_bytes + node_count * _SESSIONS_BYTES
        # Messages carry this identity, so a machine and a store reject each other's messages.
        suffix = "/machine" if self._machine else ""
        self._address = replace(self._owner, identity=self._owner.identity + suffix)
        stored = read_records(records, self._owner)
        self._owner = on_disk(self._owner, stored.disk, stored.directory_id)
        settings = settings_of(
            checkpoint_slot_count=checkpoint_slot_count,
            election_timeout_ms=election_timeout_ms,
            resend_interval_ms=resend_interval_ms,
        )
        context = Context(node, self._owner.members, settings, stored.disk)
        state = recover(stored.checkpoint, stored.instances)
        check_kind(state, has_machine=machine is not None)
        core = machine_core_class(self._machine) if self._machine else core_class(variant)
        self._core = core(context, state)
        self._incarnation, self._record_count = stored.incarnation + 1, stored.record_count
        # A directory that was created again counts its starts from 1 again. Its ID gives it other
        # sessions, so that its commands are not taken for repeats of the lost directory's.
        lender = f"{stored.disk}/{stored.directory_id}" if stored.directory_id else stored.disk
        self._calls: Calls[int] = Calls(f"n{node}", lender, self._incarnation)
        self._rejoin = Rejoin(self._core.learner, is_first_start=self._incarnation == 1)
        self._chance = Chance(seed * node_count + node)
        self._now_ms: float = 0
        self._first_input_ms: float | None = None
        self._timers: dict[effects.Timer, float] = {}
        self._request_count = 0
        # The deadline and the command of each request that has no reply yet.
        self._open: dict[int, tuple[float, Command]] = {}
        # A heap of deadlines with their requests, some of which may have ended.
        self._deadlines: list[tuple[float, int]] = []
        # Each start is recorded, so that commands never reuse the names of an earlier start's.
        self._records: list[Record | IncarnationRecord] = [
            IncarnationRecord(self._incarnation) if stored.record_count else Checkpoint()
        ]
        if self._machine and not state.has_machine:
            # This marks the records as a machine's, before they hold any vote.
            self._records = [Checkpoint(store=self._core.learner.store.dump())]
        self._messages: list[tuple[int, bytes]] = []
        self._replies: list[Reply] = []
        self._syncing: tuple[Write, Output] | None = None
        if stored.record_count:
            self._core.outbox.restart_poll.start()
        # The caller reports no connections, so every peer always counts as reachable.
        for peer in context.peers:
            self._step(effects.LinkChanged(peer, is_up=True))

    # --- inputs -----------------------------------------------------------------------

    def put(self, now_ms: float, key: str, value: str, *, timeout_ms: float = TIMEOUT_MS) -> int:
        """Request a write. Return the request's number, which its reply will carry."""
        return self._request(now_ms, command_of("put", key, value), timeout_ms)

    def get(self, now_ms: float, key: str, *, timeout_ms: float = TIMEOUT_MS) -> int:
        """Request a linearizable read, and return the request's number."""
        return self._request(now_ms, command_of("get", key), timeout_ms)

    def delete(self, now_ms: float, key: str, *, timeout_ms: float = TIMEOUT_MS) -> int:
        """Request the deletion of a key, and return the request's number."""
        return self._request(now_ms, command_of("delete", key), timeout_ms)

    def cas(
        self,
        now_ms: float,
        key: str,
        expected: str | None,
        value: str,
        *,
        timeout_ms: float = TIMEOUT_MS,
    ) -> int:
        """Request a compare-and-swap, and return its number. ``None`` expects a missing key."""
        return self._request(now_ms, command_of("cas", key, value, expected), timeout_ms)

    def submit(self, now_ms: float, command: bytes, *, timeout_ms: float = TIMEOUT_MS) -> int:
        """Request that the machine applies a command of up to 24 KiB. Return the request's number.

        Each call takes effect at most once. A second call with the same bytes is a new command.
        """
        if not self._machine:
            raise ValueError("submit needs a state machine: create the node with machine=")
        return self._open_request(now_ms, machine_command(command), timeout_ms)

    def receive(self, now_ms: float, message: bytes) -> None:
        """Handle a message from a peer's :class:`Output`."""
        received = decode_message(self._address, message)
        self._set_clock(now_ms)
        self._step(received)

    def tick(self, now_ms: float) -> None:
        """Handle the timers and request timeouts that are due. An early call does no harm."""
        self._set_clock(now_ms)
        while (first := self._first_deadline()) and first[0] <= now_ms:
            _, request = first
            _, command = self._open.pop(request)
            self._calls.close(command.name)
            if self._rejoin.is_waiting:
                self._replies.append(Reply(request, "failed", reason=self._rejoin.why_no_vote()))
            else:
                self._replies.append(Reply(request, "unknown", reason="the request timed out"))
                self._step(effects.Abandoned(command.name))
        for timer in effects.Timer:
            if timer in self._timers and self._timers[timer] <= now_ms:
                del self._timers[timer]
                self._step(effects.TimerFired(timer, self._core.context.peers))

    # --- outputs ----------------------------------------------------------------------

    @property
    def leader(self) -> int | None:
        """The node that this replica takes for the leader, or ``None``. It may be out of date."""
        return self._owner.node_id if self._core.leader.leads else self._core.elector.leading_peer

    @property
    def votes(self) -> bool:
        """Whether this node's disk votes, according to the slots that the node has applied.

        A disk that rejoins has no vote until it is admitted, and requests wait for that. A disk
        that was replaced never votes in later slots, and writes through it fail.
        """
        return self._core.learner.votes

    @property
    def next_tick_ms(self) -> float | None:
        """The time at which to call :meth:`tick`, or ``None``. Any input can change it."""
        times = list(self._timers.values())
        if first := self._first_deadline():
            times.append(first[0])
        return max(self._now_ms, min(times)) if times else None

    def to_sync(self) -> Write:
        """Return the records of the inputs so far. Make them durable, then call :meth:`synced`.

        More inputs may arrive meanwhile; their records and output belong to the next write.
        """
        self._check_machine()
        if self._syncing is not None:
            raise ValueError("the previous write is still open: sync it, then call synced(write)")
        records = tuple(
            encode_record(number, record, self._owner, self._incarnation)
            for number, record in enumerate(self._records, self._record_count + 1)
        )
        write = Write(records, bool(records) and isinstance(self._records[0], Checkpoint))
        self._record_count += len(records)
        self._syncing = write, Output(tuple(self._messages), tuple(self._replies))
        self._records, self._messages, self._replies = [], [], []
        return write

    def synced(self, write: Write) -> Output:
        """Confirm that a write is durable, and return the output that was waiting for it.

        If the write failed, do not call this. Discard the replica, as if it had crashed.
        """
        self._check_machine()
        if self._syncing is None or self._syncing[0] is not write:
            raise ValueError("synced() takes the write of this replica's last to_sync(), once")
        output, self._syncing = self._syncing[1], None
        return output

    # --- driving the core -------------------------------------------------------------

    def _check_machine(self) -> None:
        if self._machine:
            self._machine.check()

    def _set_clock(self, now_ms: float) -> None:
        self._check_machine()
        check_time("now_ms", now_ms)
        if now_ms < self._now_ms:
            raise ValueError(
                f"time went backwards, from {self._now_ms} to {now_ms} ms; use a monotonic clock"
            )
        self._now_ms = now_ms
        if self._first_input_ms is None:
            self._first_input_ms = now_ms

    def _request(self, now_ms: float, command: Command, timeout_ms: float) -> int:
        if self._machine:
            raise ValueError(f"a replica with a machine has no keys: use submit, not {command.op}")
        return self._open_request(now_ms, command, timeout_ms)

    def _open_request(self, now_ms: float, command: Command, timeout_ms: float) -> int:
        check_time("timeout_ms", timeout_ms)
        self._set_clock(now_ms)
        request = self._request_count = self._request_count + 1
        try:
            may_write = self._rejoin.is_waiting or self._core.learner.votes
            command = self._calls.open(command, request, votes=may_write)
        except CallRefused as refusal:
            reason = self._rejoin.why_no_vote() or str(refusal)
            self._replies.append(Reply(request, "failed", reason=reason))
        else:
            self._open[request] = now_ms + timeout_ms, command
            if len(self._deadlines) < 2 * len(self._open):
                heapq.heappush(self._deadlines, (now_ms + timeout_ms, request))
            else:
                self._deadlines = sorted((due_ms, one) for one, (due_ms, _) in self._open.items())
            if not self._rejoin.is_waiting:
                self._start(command)
        return request

    def _start(self, command: Command) -> None:
        self._step(effects.Requested((command,)))

    def _first_deadline(self) -> tuple[float, int] | None:
        """Return the earliest deadline of an open request, and that request."""
        while self._deadlines and self._deadlines[0][1] not in self._open:
            heapq.heappop(self._deadlines)
        return self._deadlines[0] if self._deadlines else None

    def _step(self, given: effects.Input) -> None:
        inputs = deque([given])
        while inputs:
            caused = self._core.step(inputs.popleft())
            if self._rejoin.is_waiting:
                inputs.extend(self._rejoin.next_inputs(self._now_ms - (self._first_input_ms or 0)))
                inputs.extend(self._release_requests())
            for effect in caused:
                if isinstance(effect, effects.Send) and effect.to == self._owner.node_id:
                    # The node may count its own vote before the sync, because nothing that
                    # follows from the vote leaves the node until then.
                    inputs.append(effects.Received(effect.to, effect.message))
                else:
                    self._collect(effect)

    def _release_requests(self) -> list[effects.Input]:
        """Start or refuse the requests that have waited for the admission, if that is decided."""
        if self._rejoin.is_waiting:
            return []
        if self.votes:
            return [effects.Requested(tuple(command for _, command in self._open.values()))]
        for request, (_, command) in self._open.items():
            self._calls.close(command.name)
            self._replies.append(Reply(request, "failed", reason=self._rejoin.why_no_vote()))
        self._open.clear()
        return []

    def _collect(self, effect: effects.Effect) -> None:
        match effect:
            case effects.Persist() if self._rejoin.is_waiting:
                pass  # It holds no vote, and would stop the disk from asking after a restart.
            case effects.Persist(Checkpoint() as checkpoint):
                self._records = [checkpoint]
            case effects.Persist(record):
                self._records.append(record)
            case effects.Send(to, message):
                self._messages.append((to, encode_message(self._address, to, message)))
            case effects.SetTimer(timer, least_ms, most_ms):
                self._timers[timer] = self._now_ms + self._chance.between(least_ms, most_ms)
            case effects.Answer(_, results):
                for name, result in results:
                    for request in self._calls.close(name):
                        _, command = self._open.pop(request)
                        self._replies.append(
                            machine_reply(request, result)
                            if self._machine
                            else reply_to(request, command, result)
                        )
            case _:
                pass  # The other effects exist only for the event log.


class BatchingReplica(Replica):
    """A replica whose requests start together at the next :meth:`tick`, which costs far less."""

    def why_no_vote(self) -> str:
        """Return why this node does not vote and what to do, or an empty text if it votes."""
        return self._rejoin.why_no_vote()

    @cached_property
    def _batch(self) -> list[Command]:
        return []

    def _start(self, command: Command) -> None:
        self._batch.append(command)

    def on_link_up(self, now_ms: float, peer: int) -> None:
        """Handle a new connection to a peer, which may have missed the earlier messages."""
        self._set_clock(now_ms)
        self._step(effects.LinkChanged(peer, is_up=True))

    def tick(self, now_ms: float) -> None:
        """Start the new requests, and handle the timers and request timeouts that are due."""
        self._set_clock(now_ms)
        if commands := tuple(self._batch):
            self._batch.clear()
            self._step(effects.Requested(commands))
        super().tick(now_ms)
