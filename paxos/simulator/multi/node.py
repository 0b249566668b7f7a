"""A simulated Multi-Paxos process: a replica, its storage and its clients' open calls."""

from collections import deque
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from typing import Final, Protocol

from paxos.events import Event
from paxos.events.failpoints import Failpoint
from paxos.faults.failpoints import due
from paxos.multi_protocol import effects, recorder
from paxos.multi_protocol.calls import CallRefused, Calls, TooManyCalls
from paxos.multi_protocol.commands import Command, Name, Result, Status
from paxos.multi_protocol.context import Context, Settings
from paxos.multi_protocol.data import Data, InvalidCommand
from paxos.multi_protocol.election_mixins import switch_election
from paxos.multi_protocol.invariants import broken_invariants
from paxos.multi_protocol.kv.lease_clock import TICK_MS
from paxos.multi_protocol.limits import Limits
from paxos.multi_protocol.messages import KINDS
from paxos.multi_protocol.records import Checkpoint, recover
from paxos.multi_protocol.replica import Replica
from paxos.protocol import NodeId, node_name
from paxos.protocols import ProtocolName
from paxos.simulator.disk import CLUSTER
from paxos.simulator.multi.audit import Audit
from paxos.simulator.multi.disk import MultiDisk
from paxos.simulator.multi.watching import OnEnd, OnReply, Watches
from paxos.simulator.node import EXIT_STATE_REFUSED, Node, NodeEnvironment
from paxos.simulator.steps import InternedInput
from paxos.storage import StorageError

_MS: Final = 1_000_000
_INPUT_KINDS: Final = {
    effects.Requested: "propose",
    effects.Abandoned: "abandoned",
    effects.TimerFired: "timeout",
    effects.Campaign: "timeout",
    effects.LinkChanged: "link_up",
}
"""The names by which failpoints select the inputs that are not messages."""


class MultiEnvironment(NodeEnvironment, Protocol):
    """The interface that a Multi-Paxos node needs from its world."""

    replica_settings: Settings
    limits: Limits
    reports_links: bool
    is_correct: bool
    is_audited: bool
    on_store: Callable[[str], None]

    @property
    def replica_class(self) -> type[Replica]:
        """The replica, with the election for the present kind of delivery."""


class Packet(InternedInput):
    """A Multi-Paxos message, wrapped for the simulated network. ``instance`` holds its slot.

    The network filters a request at its sender and a reply at its receiver. Multi-Paxos sends
    every message, even a Promise, as a one-way request, so all are filtered at their sender.
    """

    __slots__ = ("received",)

    def __init__(self, received: effects.Received) -> None:
        self.input = received  # type: ignore[assignment]
        self.received = received
        self.source = received.source
        self.instance = received.message.slot
        self.kind = KINDS[type(received.message)]
        self.is_reply = False
        self.timer = None


@dataclass(frozen=True, slots=True)
class NoResult:
    """The end of a call without a result.

    Attributes:
        outcome: ``failed`` if the call had no effect, and otherwise ``unknown``.
        refusal: the error with which a running node refused the call, if it did.
    """

    outcome: str
    reason: str
    refusal: Exception | None = field(default=None, compare=False, repr=False)


@dataclass(slots=True, eq=False)
class Call:
    """A client's call to one node.

    Attributes:
        cause: the ID of the call's ``command_invoked`` event; ``None`` for an external client.
        name: the command's name in the replicated log, once the node has admitted the call.
    """

    request: Command
    cause: str | None
    answer: Callable[[Result | NoResult], None]
    name: Name | None = None
    is_over: bool = False

    def finish(self, result: Result | NoResult) -> None:
        """Reply to the client, unless the call is already over."""
        if not self.is_over:
            self.is_over = True
            self.answer(result)


@dataclass(slots=True)
class _Step:
    """An input whose effects are being carried out.

    Attributes:
        kind, slot: the input's kind and slot, which failpoints match against. ``slot`` is 0 if
            the input has no slot.
        pending_effects: the effects that are not carried out yet.
    """

    kind: str
    slot: int
    cause: str | None
    pending_effects: deque[effects.Effect]


class MultiNode(Node):
    """One Multi-Paxos process. It handles no further input while a sync is in progress.

    Attributes:
        replica: the protocol state; ``None`` while the node is down.
        timer_numbers: the running timers. The number distinguishes each from an earlier timer of
            the same kind.
    """

    world: MultiEnvironment  # type: ignore[mutable-override]
    disk: MultiDisk  # type: ignore[mutable-override]

    def __init__(self, world: MultiEnvironment, node_id: NodeId, disk: MultiDisk) -> None:
        super().__init__(world, node_id, disk)
        self.replica: Replica | None = None
        self._audit = Audit(Checkpoint())
        self._inputs: deque[tuple[effects.Input, str | None]] = deque()
        self._calls: Calls[Call] = Calls(self.name, "", 0)
        self._open_calls: dict[Call, None] = {}
        self._answered_in_queue: set[Name] = set()
        self._command_causes: dict[Name, str] = {}
        self.timer_numbers: dict[effects.Timer, int] = {}
        self.watches = Watches(self.write)

    # --- inputs -----------------------------------------------------------------------

    def enqueue(self, message: InternedInput, cause: str | None = None) -> None:
        """Queue a message, with the ID of the event that sent it."""
        assert isinstance(message, Packet), "a Multi-Paxos node receives only Multi-Paxos messages"
        self._queue(message.received, cause)

    def has_queued(self, message: str) -> bool:
        """Return whether the message with this ID has arrived, but has not been handled yet."""
        return any(cause == message for _, cause in self._inputs)

    def withdraw(self, message: str) -> None:
        """Remove every queued copy of the message with this ID."""
        self._inputs = deque(entry for entry in self._inputs if entry[1] != message)

    def _queue(self, core_input: effects.Input, cause: str | None = None) -> None:
        if self.up:
            self._inputs.append((core_input, cause))
            self.work()

    def link_lost(self, peer: NodeId) -> None:
        """Report that the link to a peer is down."""
        if self.world.reports_links:
            self._queue(effects.LinkChanged(peer, is_up=False))

    def link_gained(self, peer: NodeId) -> None:
        """Report that the link to a peer is up."""
        if self.world.reports_links:
            self._queue(effects.LinkChanged(peer, is_up=True))

    def work(self) -> None:
        """Handle queued inputs, unless the node is busy, paused or down."""
        while self._inputs and self.replica and not self.busy and not self.paused:
            core_input, cause = self._inputs.popleft()
            if type(self.replica) is not self.world.replica_class:
                switch_election(self.replica, self.world.replica_class)
            produced = self.replica.step(core_input)
            if self.world.is_correct:
                broken = broken_invariants(self.replica, produced)
                if self.world.is_audited:
                    broken += self._audit.broken_invariants(self.replica, core_input, produced)
                assert not broken, (
                    f"{self.name} broke an invariant on {core_input!s:.200}: {'; '.join(broken)}"
                )
                waiting = [
                    command
                    for command in self.replica.clients.waiting.values()
                    if command.op != "expire" and command.name not in self._answered_in_queue
                ]
                assert self._inputs or len(waiting) <= len(self._open_calls), (
                    f"{self.name} keeps a command for which no client waits"
                )
            self._log_input(core_input, produced, cause)
            if isinstance(core_input, effects.Received):
                kind = KINDS[type(core_input.message)]
                slot = core_input.message.slot
            else:
                kind = _INPUT_KINDS[type(core_input)]
                slot = 0
            self.busy = True
            self._continue(_Step(kind, slot, cause, deque(produced)))

    def _write_timed(self, event: Event) -> None:
        if event["event"] in recorder.TIMED:
            event |= {"clock": "virtual", "clock_ns": self.world.now_ns}
        self.write(event)

    def _log_input(
        self, core_input: effects.Input, produced: list[effects.Effect], cause: str | None
    ) -> None:
        if event := recorder.input_event(core_input, produced, cause, self._command_causes):
            self._write_timed(event)
        if isinstance(core_input, effects.Requested):
            for command in core_input.commands:
                self._command_causes.pop(command.name, None)
        elif isinstance(core_input, effects.LinkChanged):
            down = {"event": "link_down", "peer": node_name(core_input.peer), "reason": "no answer"}
            self.write({"event": "link_up", "peer": down["peer"]} if core_input.is_up else down)

    # --- clients ----------------------------------------------------------------------

    def take(self, call: Call) -> None:
        """Take a client's call. Calls that arrive while the node is busy become one input."""
        if self.replica is None:
            call.finish(NoResult("failed", f"{self.name} is down"))
            return
        self._open_calls[call] = None
        if self.paused:
            self.later(0, self._take_after_pause, (call,))
            return
        try:
            votes = self.replica.learner.has_voting_disk
            command = self._calls.open(call.request, call, votes=votes)
        except (InvalidCommand, CallRefused) as refusal:
            del self._open_calls[call]
            if isinstance(refusal, TooManyCalls):
                assert self._is_full(), f"{self.name} refused a call below its limit"
            call.finish(NoResult("failed", str(refusal), refusal))
            return
        assert not self._is_full(), f"{self.name} took a call beyond its limit"
        call.name = command.name
        earlier: tuple[Command, ...] = ()
        if self._inputs and isinstance(last := self._inputs[-1][0], effects.Requested):
            earlier = last.commands
            self._inputs.pop()
        if call.cause is not None:
            self._command_causes[command.name] = call.cause
        self._queue(effects.Requested(earlier if command in earlier else (*earlier, command)))

    def _is_full(self) -> bool:
        admitted_count = sum(call.name is not None for call in self._open_calls)
        return admitted_count >= self.world.limits.open_call_count

    def _take_after_pause(self, call: Call) -> None:
        if not call.is_over:
            self.take(call)

    def cancel(self, call: Call) -> None:
        """End a call whose client has stopped waiting. Its command may still take effect."""
        if call.is_over:
            return
        self._open_calls.pop(call, None)
        if call.name is not None and self._calls.cancel(call.name, call):
            self._queue(effects.Abandoned(call.name))
        call.finish(NoResult("unknown", "no answer came in time"))

    def watch(
        self,
        key: Data,
        end: Data | None,
        start: int,
        on_reply: OnReply,
        on_end: OnEnd,
        *,
        with_old: bool = False,
    ) -> int:
        """Open a watch from revision ``start`` on this running node, and return its number."""
        assert self.replica is not None, "only a running node takes a watch"
        watch = self.replica.watch_class(key, end, start, with_old=with_old)
        number = self.watches.add(watch, on_reply, on_end)
        if not (self.busy or self.paused):
            self.watches.serve(self.replica.learner.store)
        return number

    # --- effects ----------------------------------------------------------------------

    def _continue(self, step: _Step) -> None:
        """Carry out a step's remaining effects. After a write, pause until the write is durable."""
        while step.pending_effects:
            effect = step.pending_effects.popleft()
            event = recorder.effect_event(effect, step.cause)
            if event is None:
                continue
            if isinstance(effect, effects.Persist):
                self._begin_write(step, effect, event)
                return
            if isinstance(effect, effects.SetTimer):
                event["after_ms"] = self._start_timer(effect)
            self._write_timed(event)
            if isinstance(effect, effects.Send):
                packet = Packet(effects.Received(self.node_id, effect.message))
                self.world.network.transmit(self, packet, effect.to, f"{self.prefix}{self.seq}")
                if not self.up or (self.armed and self._fails_sending(step, packet, effect.to)):
                    return
            elif isinstance(effect, effects.Answer):
                self._answer(effect)
        if self.replica is not None:
            self.watches.serve(self.replica.learner.store)
        self.busy = False
        if step.cause is not None and self.world.network.awaited:
            self.world.network.received(step.cause)
        if self.stopping and self.up:
            self._stop()

    def _answer(self, answer: effects.Answer) -> None:
        for name, result in answer.results:
            # A duplicate call that is still queued gets this answer too. No session remembers this
            # refusal, so the replica will run the duplicate although its client has left.
            if result.status is Status.TOO_MANY_SESSIONS and self._is_queued(name):
                self._answered_in_queue.add(name)
            else:
                self._answered_in_queue.discard(name)
            for call in self._calls.close(name):
                del self._open_calls[call]
                call.finish(result)

    def _is_queued(self, name: Name) -> bool:
        requests = (
            core_input
            for core_input, _ in self._inputs
            if isinstance(core_input, effects.Requested)
        )
        return any(command.name == name for request in requests for command in request.commands)

    def _begin_write(self, step: _Step, persist: effects.Persist, event: Event) -> None:
        assert self._storage is not None, "only a node that is up carries out effects"
        if self._fails_at(Failpoint.BEFORE_WRITE, step):
            return
        record = persist.record
        if isinstance(record, Checkpoint):
            self.world.on_store(record.store)
            # A checkpoint is atomic. Time passes before and after it becomes durable, so that a
            # crash can leave either the old records or a checkpoint that was never logged.
            if not self._fails_at(Failpoint.BEFORE_SYNC, step):
                self.later(self.world.sync_ns(), self._write_checkpoint, (step, record, event))
            return
        try:
            event["number"] = self._storage.append((record,))[0]
        except StorageError as error:
            self._fail(error)
            return
        if not self._fails_at(Failpoint.BEFORE_SYNC, step):
            self.later(self.world.sync_ns(), self._sync, (step, event))

    def _write_checkpoint(self, step: _Step, record: Checkpoint, event: Event) -> None:
        assert self._storage is not None, "a node that is down writes nothing"
        try:
            event["number"] = self._storage.checkpoint(record)
        except StorageError as error:
            self._fail(error)
            return
        self.later(self.world.sync_ns(), self._end_write, (step, event))

    def _sync(self, step: _Step, event: Event) -> None:
        assert self._storage is not None, "a node that is down syncs nothing"
        try:
            self._storage.sync()
        except StorageError as error:
            self._fail(error)
            return
        self._end_write(step, event)

    def _end_write(self, step: _Step, event: Event) -> None:
        self.write(event)
        if not self._fails_at(Failpoint.AFTER_SYNC, step):
            self._continue(step)
            self.work()

    # --- timers -----------------------------------------------------------------------

    def _start_timer(self, effect: effects.SetTimer) -> int:
        after_ms = self.world.rng.between(effect.least_ms, effect.most_ms)
        # As on a real node, restarting a timer discards any expiry of it that is still queued.
        for entry in list(self._inputs):
            if isinstance(entry[0], effects.TimerFired) and entry[0].timer is effect.timer:
                self._inputs.remove(entry)
        self._timer_count += 1
        self.timer_numbers[effect.timer] = self._timer_count
        if not self.world.manual:
            self.later(after_ms * _MS, self._expire, (effect.timer, self._timer_count))
        return after_ms

    def _expire(self, timer: effects.Timer, number: int) -> None:
        if self.timer_numbers.get(timer) == number:
            self.fire_timer(timer)

    def fire_timer(self, timer: effects.Timer) -> bool:
        """Fire a timer now if it is running, and return whether it was."""
        if self.timer_numbers.pop(timer, None) is None:
            return False
        reachable = self.world.network.reachable(self.node_id)
        if self.replica is not None and not self.world.reports_links:
            reachable = self.replica.context.peers
        self._queue(effects.TimerFired(timer, reachable))
        return True

    def force_election(self) -> bool:
        """Make the node start phase 1 without a pre-vote. Return ``False`` if it is down."""
        was_up = self.up
        self._queue(effects.Campaign())
        return was_up

    # --- switches between automatic and manual delivery -------------------------------

    def _uninterrupted(self) -> tuple[object, ...]:
        return self._sync, self._write_checkpoint, self._end_write, self._take_after_pause

    def _put_back_inputs(self) -> None:
        remaining: deque[tuple[effects.Input, str | None]] = deque()
        for core_input, cause in self._inputs:
            if isinstance(core_input, effects.TimerFired):
                self._timer_count += 1
                self.timer_numbers[core_input.timer] = self._timer_count
            elif not isinstance(core_input, effects.Received):
                remaining.append((core_input, cause))
        self._inputs = remaining

    def restart_timers(self, call_timeout_ms: int) -> None:
        """Schedule the timers and the timeouts of open calls, which manual delivery suspended."""
        world = self.world
        settings = self.world.replica_settings
        for timer, number in self.timer_numbers.items():
            least_ms = settings.resend_interval_ms
            most_ms = least_ms
            if timer is effects.Timer.LEASE:
                least_ms = TICK_MS
                most_ms = TICK_MS
            elif timer is effects.Timer.ELECTION:
                least_ms, most_ms = (settings.election_timeout_ms * n for n in (1, 2))
            self.later(world.rng.between(least_ms, most_ms) * _MS, self._expire, (timer, number))
        for call in self._open_calls:
            world.push(world.now_ns + call_timeout_ms * _MS, self.cancel, (call,))

    # --- start and exit ---------------------------------------------------------------

    def start(self) -> bool:
        """Start from the disk. Return ``False`` if the stored state is rejected."""
        world = self.world
        try:
            self._storage, recovered = self.disk.open(list)
        except StorageError as error:
            self.exit = EXIT_STATE_REFUSED, str(error)
            return False
        self.up = True
        self.exit = None
        self.votes = recovered.votes
        self.incarnation, self.seq = recovered.incarnation, 0
        self.prefix = f"{self.name}/{self.incarnation}/"
        stored = recover(recovered.checkpoint, recovered.instances, recovered.chosen)
        context = Context(
            self.node_id, world.members, world.replica_settings, recovered.disk, world.limits
        )
        self.replica = world.replica_class(context, stored)
        self._audit = Audit(stored)
        self._calls = Calls(self.name, recovered.disk, self.incarnation, world.limits)
        self.write(
            {
                "event": "node_started",
                "cluster": CLUSTER,
                "members": [node_name(member) for member in world.members],
                "settings": asdict(world.replica_settings),
                "variant": world.variant,
                "protocol": ProtocolName.MULTI.value,
                "disk": recovered.disk,
                **world.limits.event_fields(),
            }
        )
        if recovered.torn is not None:
            self.write(recovered.torn.line())
        self.write(recorder.recovered_event(stored))
        self.write({"event": "node_ready", "instance_count": len(stored.accepted)})
        for note in self.replica.apply_marked_slots():
            if event := recorder.effect_event(note):
                self.write(event)
        for peer in () if world.reports_links else context.peers:
            self._queue(effects.LinkChanged(peer, is_up=True))
        return True

    def end(self, code: int, reason: str) -> None:
        """End the process. Its clients cannot know whether their commands will take effect."""
        calls, self._open_calls = self._open_calls, {}
        self.replica = None
        self._inputs.clear()
        self._command_causes.clear()
        self._answered_in_queue.clear()
        self.timer_numbers.clear()
        super().end(code, reason)
        self.watches.end_all()
        for call in calls:
            call.finish(NoResult("unknown", f"{self.name} ended before it answered"))

    # --- failpoints -------------------------------------------------------------------

    def _fails_at(self, point: Failpoint, step: _Step) -> bool:
        armed = due(self.armed, point, step.slot, step.kind)
        if armed is not None:
            self._strike(armed, step.slot)
        return armed is not None

    def _fails_sending(self, step: _Step, sent: Packet, to: NodeId) -> bool:
        """Return whether a failpoint ends the process after this message is sent or arrives."""
        remaining_kinds = [
            KINDS[type(out.message)]
            for out in step.pending_effects
            if isinstance(out, effects.Send)
        ]
        if not remaining_kinds:
            return self._fails_at(Failpoint.AFTER_REPLY, step)
        armed = due(self.armed, Failpoint.BETWEEN_SENDS, sent.instance, sent.kind)
        if armed is None or sent.kind not in remaining_kinds:
            return False
        self._strike_on_arrival(armed, sent.instance, to)
        return True
