"""The simulated cluster behind the sandbox, in which a user can take over a running scenario.

The user picks an event, say the 50th, in the log of an earlier run. The sandbox runs the scenario
again until the new log has 50 events. It then interrupts the scenario and runs the user's commands
instead. The user's commands can also act on messages in flight.

Events with the same timestamp need care. The log that the user sees is sorted by timestamp, and
within one timestamp it lists the events of the orchestrator (which injects the faults) before the
events of the nodes. The 50th event in that log is therefore not always the 50th to happen. To be
sure that the picked event has happened, the sandbox lets all events of the current timestamp happen
before it interrupts the scenario. :attr:`SandboxWorld.is_cut_between` describes the exception.

This module has two kinds of step. A *scenario step* is an entry of the scenario, such as ``kill``.
A *simulator step* runs one scheduled action, such as delivering a message or firing a timer.
In this module's names, *cut* means an interruption of the scenario, not a network cut.
"""

import contextlib
import heapq
from collections.abc import Iterator, Mapping, Sequence
from itertools import takewhile
from typing import Any, Final

from paxos.faults.gate import FilteredMessage
from paxos.protocol import ProposeRequested
from paxos.runner.backend import MS
from paxos.runner.errors import NotPossible
from paxos.runner.outcomes import Exit
from paxos.runner.recipe_commands import OnMessage
from paxos.sandbox.recipe import Recipe
from paxos.sandbox.takeover import Entry, RememberingNetwork
from paxos.simulator.backend import SimulatedBackend
from paxos.simulator.network import Network
from paxos.simulator.node import Node
from paxos.simulator.steps import InternedInput
from paxos.simulator.world import World

_TICK_NS: Final = 1_000
_STEPS_PER_EVENT: Final = 20
"""Simulator steps allowed per log event, on average.

The limit stops a run that keeps taking steps without logging anything.
"""

_SETTLE_S: Final = 15.0

BY_HAND: Final = "by hand"
"""The fault name in the log when the user drops, delays or duplicates a single message."""


class ScenarioCut(Exception):
    """Raised to interrupt the scenario at the point where the user takes over."""


class Full(Exception):
    """The log has reached its size limit."""


class SandboxWorld(World):
    """A simulated cluster that limits the size of its log and can interrupt its scenario.

    Attributes:
        first: the index in ``lines`` of the run's first event. The earlier events were logged
            while the nodes started, and are not part of the run.
        cut_at: the scenario is interrupted once the run has logged this many events.
        remembering: the same object as ``network``, but typed as a ``RememberingNetwork``.
        wait_count: the number of simulator steps taken while the scenario was waiting for
            something, such as a reply. Steps taken to inject a fault are not counted.
        end_count: the number of process exits.
    """

    def __init__(self, recipe: Recipe) -> None:
        self._create_cluster(recipe)
        assert isinstance(self.network, RememberingNetwork), "_new_network must return one"
        self.remembering = self.network
        self.first = 0
        self.cut_at: int | None = None
        self.wait_count = 0
        self.end_count = 0
        self._uncut_depth = 0
        self._unfinished_tick_ns: int | None = None
        self._remaining_step_count = recipe.most_lines * _STEPS_PER_EVENT
        self._max_event_count = recipe.most_lines
        # Let the nodes start and connect. As on a real cluster, the run begins only after that.
        self.run()
        self.first = len(self.lines)

    def _create_cluster(self, recipe: Recipe) -> None:
        implementation = recipe.implementation
        super().__init__(
            recipe.seed,
            recipe.node_count,
            implementation.core_settings(),
            roles=implementation.roles,
            storage_ops=implementation.storage_ops,
            variant=implementation.name,
            manual=recipe.manual,
        )

    def _new_network(self) -> Network:
        return RememberingNetwork(self)

    @property
    def log_count(self) -> int:
        """The number of events in the run so far."""
        return len(self.lines) - self.first

    @property
    def is_cut(self) -> bool:
        """Whether the scenario must be interrupted now."""
        return self.cut_at is not None and self._uncut_depth == 0 and self.log_count >= self.cut_at

    def advance(self, until_ns: int) -> bool:
        """Take the next simulator step; return ``False`` if none is due by ``until_ns``.

        Raises:
            ScenarioCut: the scenario is interrupted.
            Full: the log has reached its size limit.
        """
        if self.is_cut and self.now_ns < until_ns:
            raise ScenarioCut
        self._remaining_step_count -= 1
        if self.log_count >= self._max_event_count or self._remaining_step_count < 0:
            raise Full
        self.wait_count += self._uncut_depth == 0
        return super().advance(until_ns)

    def node_exited(self, node: Node) -> None:
        """Record that a node's process has exited."""
        self.end_count += 1
        super().node_exited(node)

    @property
    def is_cut_between(self) -> bool:
        """Whether to interrupt the scenario in the middle of a step that names several nodes.

        For example, the user can take over ``kill n1 n2`` after n1 is killed and before n2 is.
        """
        if not self.is_cut:
            return False
        # Suppose that a node logged an event at the same timestamp as `kill n1 n2`, and the user
        # picked that event. The sorted log lists both kills before the picked event, so the user
        # expects both nodes to be down. To meet that expectation, finish the scenario step if any
        # node has logged an event at the current timestamp.
        now = takewhile(lambda event: event["at_ns"] == self.now_ns, reversed(self.lines))
        return all(event["node"] == "orchestrator" for event in now)

    def begin_step(self) -> None:
        """Advance the clock by one microsecond, as is done before every scenario step.

        Raises:
            ScenarioCut: the scenario was interrupted.
        """
        # Save the target time. If the scenario is interrupted in the loop below, the next tick()
        # completes this microsecond instead of adding another.
        until_ns = self.now_ns + _TICK_NS
        self._unfinished_tick_ns = until_ns
        waited = self.wait_count
        while self.advance(until_ns):
            pass
        self._unfinished_tick_ns = None
        self.wait_count = waited

    def tick(self) -> None:
        """Advance one microsecond for a user's command. This never raises ``ScenarioCut``."""
        until_ns = (
            self.now_ns + _TICK_NS if self._unfinished_tick_ns is None else self._unfinished_tick_ns
        )
        self._unfinished_tick_ns = None
        with self.uncut():
            while self.advance(until_ns):
                pass

    @contextlib.contextmanager
    def uncut(self) -> Iterator[None]:
        """Do not interrupt the scenario during the block."""
        self._uncut_depth += 1
        try:
            yield
        finally:
            self._uncut_depth -= 1

    # --- messages in flight ---------------------------------------------------------

    def on_message(self, command: OnMessage) -> None:
        """Drop, delay, duplicate or deliver a message in flight.

        The log shows no arrival, so a message is in flight until its receiver handles it.

        Raises:
            NotPossible: the message is not in flight.
        """
        arrivals = [entry for entry in self.queue if _carries(entry, command.message)]
        if not arrivals:
            self._on_queued_message(command)
            return
        first = min(arrivals)
        # An entry is (time, tie-breaker, callback, arguments).
        node, _, message, name = first[3]
        if command.verb in {"drop_message", "delay_message", "deliver_message"}:
            moved = arrivals if command.verb == "drop_message" else [first]
            self.queue[:] = [entry for entry in self.queue if entry not in moved]
            heapq.heapify(self.queue)
        match command.verb:
            case "drop_message":
                self._log_message_fault("message_dropped", node, message, name)
                self.network.mark_lost(name)
            case "delay_message":
                self._log_message_fault(
                    "message_delayed", node, message, name, delay_ms=command.delay_ms
                )
                self.push(first[0] + command.delay_ms * MS, first[2], first[3])
            case "duplicate_message":
                self._log_message_fault("message_duplicated", node, message, name, copies=1)
                self.push(first[0] + self.latency_ns(), first[2], first[3])
            case _:
                # Schedule the message for the current time. It arrives right after this command
                # and is logged like any other message.
                self.push(self.now_ns, first[2], first[3])

    def _on_queued_message(self, command: OnMessage) -> None:
        """Act on a message that waits in the queue of a busy or paused receiver."""
        name = command.message
        sent = self.remembering.queued(name)
        if sent is None or isinstance(sent.given.input, ProposeRequested):
            raise NotPossible(f"no message {name} is in flight now")
        node = self.nodes[sent.to]
        arrival = node, node.incarnation, sent.given, name
        match command.verb:
            case "drop_message":
                node.withdraw(name)
                self._log_message_fault("message_dropped", node, sent.given, name)
                self.network.mark_lost(name)
            case "delay_message":
                node.withdraw(name)
                self._log_message_fault(
                    "message_delayed", node, sent.given, name, delay_ms=command.delay_ms
                )
                self.push(self.now_ns + command.delay_ms * MS, self.network.arrive, arrival)
            case "duplicate_message":
                self._log_message_fault("message_duplicated", node, sent.given, name, copies=1)
                self.push(self.now_ns + self.latency_ns(), self.network.arrive, arrival)
            case _:
                until = "is resumed" if node.paused else "has finished its earlier work"
                raise NotPossible(
                    f"message {name} has already arrived, and waits until {node.name} {until}"
                )

    def _log_message_fault(
        self, event: str, node: Node, message: InternedInput, name: str, **extra_fields: Any
    ) -> None:
        """Log what the user did to a message. The event goes into the recipient's log."""
        if not node.up:
            raise NotPossible(f"{node.name} is down, so message {name} will be lost anyway")
        filtered_message = FilteredMessage(
            message.source, node.node_id, message.kind, message.instance, name
        )
        node.write(filtered_message.log_event(event, BY_HAND, **extra_fields))


def _carries(entry: Entry, name: str) -> bool:
    """Return whether a queue entry is the arrival of the named message."""
    if getattr(entry[2], "__name__", None) != Network.arrive.__name__:
        return False
    message = entry[3][2]
    return entry[3][3] == name and not isinstance(message.input, ProposeRequested)


class InterruptibleBackend(SimulatedBackend):
    """A ``SimulatedBackend`` whose scenario can be interrupted.

    The interruption can come while the scenario waits, or part-way through a scenario step (in
    ``kill n1 n2``, after n1 and before n2). An operation on a single node always finishes.

    Attributes:
        applied_to: the nodes that the latest scenario step has acted on so far.
    """

    def __init__(self, world: SandboxWorld, instances: Mapping[str, int]) -> None:
        super().__init__(world, instances)
        self._sandbox = world
        self.applied_to: tuple[str, ...] = ()

    def begin_step(self) -> None:
        """Start a step, unless the scenario is interrupted."""
        self._sandbox.begin_step()

    def together(self, nodes: Sequence[str]) -> Iterator[Sequence[str]]:
        """Yield the nodes one at a time, until the scenario is interrupted."""
        self.applied_to = ()
        for name in nodes:
            if self.applied_to and self._sandbox.is_cut_between:
                raise ScenarioCut
            yield [name]
            self.applied_to += (name,)

    def end(self, verb: str, nodes: Sequence[str]) -> list[Exit]:
        """Kill or stop nodes, and wait for them to exit. The wait cannot be interrupted."""
        with self._sandbox.uncut():
            return super().end(verb, nodes)

    def settle(self, node: str, limit_s: float) -> None:
        """Wait, without interruption, until a node has finished handling a delivered message.

        A user's ``deliver`` command has a ``limit_s`` of zero, which would end this wait before
        the node had handled the message. The timeout is therefore raised to at least ``_SETTLE_S``.
        """
        with self._sandbox.uncut():
            super().settle(node, max(limit_s, _SETTLE_S))
