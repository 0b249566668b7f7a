"""A simulated node process, in virtual time, with crashes and pauses.

The node passes each input to the protocol core and carries out the effects that the core returns.
A *step* is the core's cached result for one input, and an *act* is one of its effects. A failpoint
is a place in a step at which the process can be made to crash, such as just before a sync.
"""

from collections import deque
from collections.abc import Callable, Iterable, Mapping
from functools import cache, lru_cache
from typing import Any, Final, Protocol

from paxos import protocol
from paxos.events import Event
from paxos.events.failpoints import SIMULATED_WORDS, Failpoint
from paxos.events.quorums import sizes_field
from paxos.faults.failpoints import Armed, due
from paxos.recorder import recovered_event
from paxos.rng import Rng
from paxos.simulator import steps
from paxos.simulator.conditions import Conditions
from paxos.simulator.disk import CLUSTER, SimulatedDisk
from paxos.simulator.gate import Gate
from paxos.storage import Storage, StorageError

_MS: Final = 1_000_000
EXIT_STOPPED: Final = 0
EXIT_STATE_REFUSED: Final = 3
EXIT_DISK_FAILED: Final = 4
EXIT_KILLED: Final = 137

_logged_settings: Final = lru_cache(maxsize=1)(protocol.Settings.shown)


class Transport(Protocol):
    """The interface that a node needs from :class:`paxos.simulator.network.Network`."""

    awaited: dict[str, tuple[protocol.NodeId, Callable[[], None]]]
    last_lost: str

    def transmit(
        self, sender: Node, message: steps.InternedInput, to: protocol.NodeId, name: str
    ) -> None:
        """Send a message."""

    def received(self, name: str) -> None:
        """Report that the receiver has handled a message."""

    def reachable(self, node: protocol.NodeId) -> tuple[protocol.NodeId, ...]:
        """Return the peers whose links to a node are up."""

    def voters(self, node: protocol.NodeId) -> tuple[protocol.NodeId, ...]:
        """Return the reachable peers that vote."""


class NodeEnvironment(Protocol):
    """The interface that a node needs from :class:`paxos.simulator.World`."""

    rng: Rng
    members: tuple[protocol.NodeId, ...]
    settings: protocol.Settings
    conditions: Conditions
    roles: protocol.Roles
    variant: str | None
    manual: bool
    keeps_log: bool
    lines: list[Event]
    line_count: int
    now_ns: int

    @property
    def network(self) -> Transport:
        """The message transport."""

    def push(self, at_ns: int, action: Callable[..., None], args: tuple[Any, ...]) -> None:
        """Schedule a callback."""

    def sync_ns(self) -> int:
        """Draw the duration of the next sync."""

    def initial_state(self, number: int, node: protocol.NodeId) -> steps.State:
        """Return the initial state of an instance that is new to a node."""

    def stored_by_peers(self, node: protocol.NodeId) -> list[Mapping[int, protocol.Stored]]:
        """Return the stored state of a node's peers."""

    def node_replied(self, node: Node, answer: protocol.Answer) -> None:
        """Report that a node has replied to a client."""

    def node_exited(self, node: Node) -> None:
        """Report that a node's process has exited."""


class Node:
    """One node process and its disk.

    For each input, the node logs an event, adopts the new state and carries out the effects in
    order. It does not handle the next input while a sync is in progress.

    Attributes:
        incarnation: the number of times that it has been started.
        states: its in-memory state of each instance.
        votes: whether it votes, as read from its disk at the last start.
        exit: the exit code and reason of its last exit.
        request_count: the number of client requests received, over all incarnations.
        dying: whether a failpoint has fired and is waiting for one last message to arrive.
    """

    def __init__(
        self, world: NodeEnvironment, node_id: protocol.NodeId, disk: SimulatedDisk
    ) -> None:
        self.world = world
        self.node_id = node_id
        self.name = protocol.node_name(node_id)
        self.disk = disk
        self.incarnation = 0
        self.votes = True
        self.seq = 0
        self.prefix = ""
        self.states: dict[int, steps.State] = {}
        self.up = False
        self.paused = False
        self.busy = False
        self.stopping = False
        self.exit: tuple[int, str] | None = None
        self.armed: list[Armed] = []
        self.dying = False
        self.gate = Gate(self, world.rng, self.later)
        self._storage: Storage | None = None
        self.request_count = 0
        self._inbox: deque[tuple[steps.InternedInput, str | None]] = deque()
        # The number distinguishes the current timer from an earlier one with the same key.
        self._timers: dict[tuple[int, protocol.Timer, int], int] = {}
        self._timer_count = 0
        # The callbacks that came due while the node was paused.
        self._deferred: list[tuple[object, ...]] = []

    # --- inputs ---------------------------------------------------------------

    def enqueue(self, interned: steps.InternedInput, cause: str | None = None) -> None:
        """Queue an input, with the ID of the event that caused it."""
        self._inbox.append((interned, cause))
        if not self.busy:
            self.work()

    def has_queued(self, message: str) -> bool:
        """Return whether the message with this ID has arrived, but has not been handled yet."""
        return any(cause == message for _, cause in self._inbox)

    def withdraw(self, message: str) -> None:
        """Remove every queued copy of the message with this ID."""
        for entry in [entry for entry in self._inbox if entry[1] == message]:
            self._inbox.remove(entry)

    def next_request(self) -> int:
        """Return the next client request number."""
        self.request_count += 1
        return self.request_count

    def work(self) -> None:
        """Handle queued inputs, unless the node is busy, paused or down."""
        inbox = self._inbox
        while inbox and self.up and not self.busy and not self.paused:
            interned, cause = inbox.popleft()
            number = interned.instance
            before = self.states.get(number) or self.world.initial_state(number, self.node_id)
            step = before.steps.get(interned) or steps.TABLE.step(before, interned)
            self._stamp(step.event, "cause", cause)
            self.states[number] = step.after
            self.busy = True
            self._carry_out(step, 0, cause)

    # --- effects --------------------------------------------------------------

    def _carry_out(self, step: steps.CachedStep, start: int, cause: str | None) -> None:
        """Carry out the effects from index ``start``. At a sync, pause until the sync is done."""
        for act in step.acts[start:] if start else step.acts:
            if type(act) is steps.SendAct or type(act) is steps.PassAct:
                self._stamp(act.event)
                self.world.network.transmit(self, act.given, act.to, f"{self.prefix}{self.seq}")
                if self.armed and type(act) is steps.SendAct and self._dies_sending(step, start):
                    return
            elif type(act) is steps.PersistAct:
                if self._persist(step, start, cause):
                    return
            elif type(act) is steps.SetTimerAct:
                self._set_timer(act)
            elif type(act) is steps.CancelTimerAct:
                self._stamp(act.event)
                self._timers.pop(act.key, None)
            elif type(act) is steps.AnswerAct:
                self._stamp(act.event)
                self.world.node_replied(self, act.answer)
            start += 1
        self.busy = False
        if cause is not None and self.world.network.awaited:
            self.world.network.received(cause)
        if self.stopping and self.up:
            self._stop()

    def _persist(self, step: steps.CachedStep, position: int, cause: str | None) -> bool:
        """Write a record. Return whether the remaining effects are postponed or cancelled."""
        act = step.acts[position]
        assert isinstance(act, steps.PersistAct), "the effect to persist must be a PersistAct"
        storage = self._storage
        assert storage is not None, "cannot write a record: the node is down"
        if not act.sync:
            self._stamp(act.event)
            try:
                storage.append(act.records)
            except StorageError as error:
                self._fail(error)
            return not self.up
        if self.armed and self._dies_at(Failpoint.BEFORE_WRITE, step):
            return True
        try:
            number = storage.append(act.records)[0]
        except StorageError as error:
            self._fail(error)
            return True
        if self.armed and self._dies_at(Failpoint.BEFORE_SYNC, step):
            return True
        self.later(self.world.sync_ns(), self._synced, (step, position, number, cause))
        return True

    def _synced(
        self, step: steps.CachedStep, position: int, number: int, cause: str | None
    ) -> None:
        storage = self._storage
        assert storage is not None, "cannot sync: the node is down"
        try:
            storage.sync()
        except StorageError as error:
            self._fail(error)
            return
        self._stamp(step.acts[position].event, "number", number)
        if self.armed and self._dies_at(Failpoint.AFTER_SYNC, step):
            return
        self._carry_out(step, position + 1, cause)
        if self._inbox:
            self.work()

    def _set_timer(self, act: steps.SetTimerAct) -> None:
        after_ms = self.world.rng.between(act.least_ms, act.most_ms)
        self._stamp(act.event, "after_ms", after_ms)
        self._timer_count += 1
        number = self._timer_count
        self._timers[act.key] = number
        if not self.world.manual:
            self.later(after_ms * _MS, self._time_out, (act.key, number))

    def _time_out(self, key: tuple[int, protocol.Timer, int], number: int) -> None:
        if self._timers.get(key) == number:
            del self._timers[key]
            network = self.world.network
            reachable = (network.voters if key[1] is protocol.Timer.PASS else network.reachable)(
                self.node_id
            )
            self.enqueue(steps.TABLE.intern_input(protocol.TimeoutFired(*key, reachable)))

    def pending_timers(self, instance: int) -> list[protocol.Timer]:
        """Return the kinds of the timers that are set in an instance."""
        return [timer for number, timer, _ in self._timers if number == instance]

    def fire(self, timer: protocol.Timer, instance: int) -> bool:
        """Fire the most recently set timer of a kind, and return whether there was one."""
        keys = [key for key in self._timers if key[0] == instance and key[1] is timer]
        if not keys:
            return False
        key = max(keys, key=self._timers.__getitem__)
        self._time_out(key, self._timers[key])
        return True

    # --- start and exit ---------------------------------------------------------

    def start(self) -> bool:
        """Start from the disk. Return ``False`` if the stored state is rejected."""
        world = self.world
        try:
            self._storage, recovered = self.disk.open(lambda: world.stored_by_peers(self.node_id))
        except StorageError as error:
            self.exit = EXIT_STATE_REFUSED, str(error)
            return False
        self.up = True
        self.exit = None
        self.votes = recovered.votes
        roles = world.roles.of_node(votes=self.votes)
        self.incarnation, self.seq = recovered.incarnation, 0
        self.prefix = f"{self.name}/{self.incarnation}/"
        self.write(
            {
                "event": "node_started",
                "cluster": CLUSTER,
                "members": [*map(protocol.node_name, world.members)],
                "settings": _logged_settings(world.settings).copy(),
                "variant": world.variant,
                **({} if self.votes else {"votes": False}),
                **sizes_field(roles.quorums),
            }
        )
        if recovered.torn is not None:
            self.write(recovered.torn.line())
        for number, on_disk in sorted(recovered.instances.items()):
            stored = world.roles.recover(on_disk)
            self.write(recovered_event(number, stored))
            self.states[number] = steps.TABLE.state(
                protocol.Instance.recovered(
                    number, self.node_id, world.members, world.settings, stored, roles
                )
            )
        self.write({"event": "node_ready", "instance_count": len(recovered.instances)})
        for number in sorted(self.states):
            self.enqueue(steps.TABLE.intern_input(protocol.Started(number)))
        return True

    def ask_to_stop(self) -> None:
        """Simulate SIGTERM: finish the current input, log ``node_stopped`` and exit."""
        self.stopping = True
        if not self.busy:
            self._stop()

    def _stop(self) -> None:
        self.write({"event": "node_stopped", "reason": "it was asked to stop"})
        self.end(EXIT_STOPPED, "it was asked to stop")

    def _fail(self, error: StorageError) -> None:
        """Exit after a failed write or sync, which is never retried."""
        self.write({"event": "node_stopped", "reason": str(error)})
        self.end(EXIT_DISK_FAILED, str(error))

    def lose_power(self) -> None:
        """Discard unsynced writes and exit."""
        self.write({"event": "power_lost", "bytes": self.disk.lose_power(), "names": 0})
        self.end(EXIT_KILLED, "power loss")

    def end(self, code: int, reason: str) -> None:
        """End the process, discarding its memory, input queue, timers and held messages."""
        self.disk.end_process()
        self._storage = None
        self.states = {}
        self._timers = {}
        self._inbox.clear()
        self._deferred.clear()
        self.armed.clear()
        self.gate.clear()
        self.up = False
        self.busy = False
        self.paused = False
        self.stopping = False
        self.dying = False
        self.exit = code, reason
        self.world.node_exited(self)

    # --- failpoints -----------------------------------------------------------

    def arm(self, armed: Armed) -> None:
        """Arm a failpoint to fire once."""
        self.armed.append(armed)
        self.write(armed.armed_event(SIMULATED_WORDS))

    def _dies_at(self, point: Failpoint, step: steps.CachedStep) -> bool:
        armed = due(self.armed, point, step.given.instance, step.given.kind)
        if armed is not None:
            self._strike(armed, step.given.instance)
        return armed is not None

    def _dies_sending(self, step: steps.CachedStep, position: int) -> bool:
        """Return whether a failpoint ends the process after this message is sent or arrives."""
        act = step.acts[position]
        assert isinstance(act, steps.SendAct), "the effect to send must be a SendAct"
        instance = step.given.instance
        kind = act.given.kind
        if act.is_last and self._dies_at(Failpoint.AFTER_REPLY, step):
            return True
        armed = due(self.armed, Failpoint.BETWEEN_SENDS, instance, kind)
        has_more_sends = any(
            isinstance(remaining, steps.SendAct) and remaining.given.kind == kind
            for remaining in step.acts[position + 1 :]
        )
        if armed is None or not has_more_sends:
            return False
        self._strike_on_arrival(armed, instance, act.to)
        return True

    def _strike_on_arrival(self, armed: Armed, instance: int, to: protocol.NodeId) -> None:
        """Fire a failpoint when the message that was just sent has been handled or lost."""
        network = self.world.network
        name = f"{self.prefix}{self.seq}"
        # Across a partition, the message is lost immediately, so there is nothing to wait for.
        if self.world.manual or network.last_lost == name:
            self._strike(armed, instance)
            return
        # The node keeps handling inputs until the message arrives, because the message may be to
        # the node itself. The remaining effects of this transition are never carried out.
        self.armed.remove(armed)
        self.dying = True
        incarnation = self.incarnation

        def strike() -> None:
            if self.up and self.incarnation == incarnation:
                self._strike(armed, instance)

        network.awaited[name] = to, strike
        self.busy = False

    def _strike(self, armed: Armed, instance: int) -> None:
        if armed.power:
            self.disk.lose_power()
        self.write(armed.hit_event(instance, SIMULATED_WORDS))
        self.end(EXIT_KILLED, "power loss" if armed.power else "SIGKILL")

    # --- pause ------------------------------------------------------------------

    def pause(self) -> None:
        """Freeze the node. Its memory is kept, and messages and timers wait."""
        self.paused = True

    def resume(self) -> None:
        """Resume the node and run the callbacks that came due during the pause."""
        self.paused = False
        deferred, self._deferred = self._deferred, []
        for args in deferred:
            self.world.push(self.world.now_ns, self._act, args)
        self.work()

    def later(self, after_ns: int, action: object, args: tuple[object, ...]) -> None:
        """Schedule a callback of this process. An exit cancels it, and a pause delays it."""
        world = self.world
        world.push(world.now_ns + after_ns, self._act, (self.incarnation, action, args))

    def _act(self, incarnation: int, action: object, args: tuple[object, ...]) -> None:
        if not self.up or self.incarnation != incarnation:
            return
        if self.paused:
            self._deferred.append((incarnation, action, args))
            return
        action(*args)  # type: ignore[operator]

    # --- the switch to manual delivery --------------------------------------------

    def switch_to_manual(self, queue: Iterable[Any]) -> list[Any]:
        """Give up all work that now needs a command. A write that has begun still finishes.

        Returns:
            The entries of the world's event queue that this node still needs.
        """
        self._put_back_inputs()
        continuing = self._uninterrupted()
        self._deferred = [args for args in self._deferred if args[1] in continuing]
        self.gate.clear()
        # An entry is (time, tie-breaker, self._act, (incarnation, callback, arguments)).
        return [entry for entry in queue if entry[2] == self._act and entry[3][1] in continuing]

    def _uninterrupted(self) -> tuple[object, ...]:
        """Return the callbacks of :meth:`later` that still run under manual delivery."""
        return (self._synced,)

    def _put_back_inputs(self) -> None:
        """Remove the unprocessed messages and timeouts from the queue. Client requests stay."""
        # Nothing is lost: the user can deliver a removed message again, and a removed timeout
        # becomes a pending timer again.
        remaining: deque[tuple[steps.InternedInput, str | None]] = deque()
        for interned, cause in self._inbox:
            match interned.input:
                case protocol.Received():
                    continue
                case protocol.TimeoutFired(instance, timer, token):
                    self._timer_count += 1
                    self._timers[instance, timer, token] = self._timer_count
                case _:
                    remaining.append((interned, cause))
        self._inbox = remaining

    # --- links and log events -----------------------------------------------------

    def jitter_ns(self) -> int:
        """Return a delay that exceeds any difference between two message latencies."""
        conditions = self.world.conditions
        return (conditions.latency_most_us - conditions.latency_least_us + 1) * 1_000

    def link_lost(self, peer: protocol.NodeId) -> None:
        """Log that the link to a peer is down."""
        if self.up:
            self._stamp(_peer_event("link_down", "peer", peer), "reason", "no answer")

    def link_connected(self, peer: protocol.NodeId) -> str:
        """Resend what a reconnected peer missed. Return the ID of the ``status_sent`` event."""
        self._stamp(_peer_event("link_up", "peer", peer))
        for number in sorted(self.states):
            if not self.states[number].settled:
                self.enqueue(steps.TABLE.intern_input(protocol.LinkUp(number, peer)))
        self._stamp(_peer_event("status_sent", "to", peer))
        return f"{self.prefix}{self.seq}"

    def answer_status_request(
        self, source: protocol.NodeId, learned: set[int], request_id: str
    ) -> None:
        """Answer a status request with the values that this node has learned and the peer lacks."""
        self._stamp(_peer_event("status_received", "source", source), "cause", request_id)
        for number, state in sorted(self.states.items()):
            if number not in learned and state.learned:
                self.enqueue(
                    steps.TABLE.intern_input(protocol.Received(source, protocol.Status(number))),
                    request_id,
                )

    def write(self, fields: Event, cause: str | None = None) -> None:
        """Log an event of this node. Its ID is then ``prefix`` followed by ``seq``."""
        self._stamp(steps.BLANK | fields, "cause", cause)

    def _stamp(self, template: Event, name: str = "", field: object = None) -> None:
        """Log a copy of ``template`` with its header filled in, plus ``field`` unless it is None."""
        self.seq += 1
        world = self.world
        world.line_count += 1
        if world.keeps_log:
            event = template.copy()
            event["node"] = self.name
            event["incarnation"] = self.incarnation
            event["seq"] = self.seq
            event["at_ns"] = world.now_ns
            if field is not None:
                event[name] = field
            world.lines.append(event)


@cache
def _peer_event(event: str, name: str, peer: protocol.NodeId) -> Event:
    """Return an event template whose only field names a peer.

    Templates are cached, because every start of a node logs six such events per peer.
    """
    return steps.BLANK | {"event": event, name: protocol.node_name(peer)}
