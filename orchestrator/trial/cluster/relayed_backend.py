"""A backend that consists of the nodes under test and the proxies between them.

The proxies (``Relays``) run in an event loop on their own thread. A gate is the message filter for
one node's calls, and a ``Way`` is one direction of a link, as (from, to).
"""

import asyncio
import contextlib
import signal
import threading
from collections.abc import Callable, Coroutine, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final, Protocol, Self, runtime_checkable

from node.wire import paxos_pb2 as wire
from orchestrator.harness.log_watcher import Start, Watch
from orchestrator.harness.real_backend import WatchedBackend
from orchestrator.trial import crashes
from orchestrator.trial.capture.proxies import Relays
from orchestrator.trial.capture.recorder import TrafficRecorder
from orchestrator.trial.targets.base import MECHANISMS, ExitText, Program, ProgramNode, TrialError
from orchestrator.utils.signals import undisturbed
from orchestrator.utils.threads import at_once
from paxos.events import Event, node_key
from paxos.faults import scripted
from paxos.faults.gate import Action, Rule
from paxos.runner.backend import KILLED, Way, both_ways
from paxos.runner.outcomes import ClientAnswer, Exit
from paxos.scenario import IndexedEvents
from paxos.scenario import model as do
from paxos.scenario.verb import DOWN
from paxos.worlds import WorldName

_STOP_TIMEOUT_S: Final = 1.0
_REQUESTS: Final = ("prepare", "accept", "learn")


@runtime_checkable
class LinkedNode(Protocol):
    """A node with a real network link to each peer. A cut both filters and disconnects the link."""

    def unplug(self, peer: str) -> None:
        """Disconnect the link to a peer."""

    def plug(self, peer: str) -> None:
        """Reconnect the link to a peer."""


@contextlib.contextmanager
def relayed(program: Program, node_count: int, seed: int, until: float) -> Iterator[RelayedBackend]:
    """Create a backend of unstarted nodes. ``until`` is the deadline for any node to start."""
    members = [f"n{number}" for number in range(1, node_count + 1)]
    with contextlib.ExitStack() as stack:
        nodes = {name: stack.enter_context(program.node(name)) for name in members}
        backend = RelayedBackend(program.world, nodes, seed, until)
        yield stack.enter_context(contextlib.closing(backend))


class RelayedBackend(WatchedBackend):
    """A backend that controls processes and links, but has no access to the nodes' internals."""

    def __init__(
        self, world: WorldName, nodes: Mapping[str, ProgramNode], seed: int, until: float
    ) -> None:
        super().__init__(Watch({}))
        self.name = world
        self.members = tuple(nodes)
        self.watch.begin({node: Start(1, 1) for node in self.members})
        self.recorder: Final = TrafficRecorder(self.members, self.watch.put)
        self._nodes = nodes
        self._linked_nodes = {
            member: node for member, node in nodes.items() if isinstance(node, LinkedNode)
        }
        self._start_deadline = until
        self._relays = Relays(self.recorder, seed)
        self._conditions = dict.fromkeys(self.members, DOWN)
        self._rules: dict[str, list[Rule]] = {}
        self._cuts: dict[str, Sequence[Way]] = {}
        self._loop = asyncio.new_event_loop()
        self._closed = asyncio.Event()
        self._thread = threading.Thread(target=self._serve, name="relays", daemon=True)
        self._thread.start()

    def close(self) -> None:
        """Kill the nodes and close the proxies."""
        with undisturbed():
            try:
                at_once(lambda node: node.kill(), self._nodes.values())
            finally:
                self._loop.call_soon_threadsafe(self._closed.set)
                self._thread.join()

    def turn_to(self, instances: Mapping[str, int]) -> None:
        """Switch to these named instances. From now on, waits match only their new events."""
        self.instances = instances
        self.watch.events = IndexedEvents(instances)

    def look(self) -> None:
        """Raise ``TrialError`` if a node has exited unexpectedly or has sent an invalid message."""
        for name, node in self._nodes.items():
            if self._conditions[name] != DOWN and (why := node.ended()):
                unanswered = crashes.unanswered(self._relays.unanswered.get(name, []))
                sentence = f"{name} {why} in a cluster of {len(self.members)}.{unanswered}"
                raise TrialError(sentence, node.output())
            if why := self._relays.wire_errors.get(name):
                raise TrialError(f"{name} sent a message that cannot be read: {why}.")

    def logs(self) -> dict[str, list[Event]]:
        if self._relays.bug is not None:
            raise self._relays.bug
        # Read in the event loop, between two messages, so that no event lacks its cause.
        return super().logs() if self._loop.is_closed() else self._call_in_loop(super().logs)

    def line_count(self, *, include_runner: bool) -> int:
        return len(self.watch.events.all)

    def undisturbed(self) -> contextlib.AbstractContextManager[None]:
        # Do not defer Ctrl-C. The nodes are removed after the run, so a half-applied fault does no
        # harm, and a node that hangs during its start must not delay the interrupt.
        return contextlib.nullcontext()

    # --- processes and clients ----------------------------------------------------------

    def mechanism(self, fault: str) -> str:
        if fault == "cut":
            return "cable" if self._linked_nodes else "gate"
        return MECHANISMS[self.name]

    def condition(self, node: str) -> str:
        return self._conditions[node]

    def end(self, verb: str, nodes: Sequence[str]) -> list[Exit]:
        def end(name: str) -> Exit:
            node = self._nodes[name]
            exit_ = None
            if verb == "stop":
                node.stop()
                exit_ = self.wait_exit(name, _STOP_TIMEOUT_S)
            node.kill()
            self._await(self._relays.end(name))
            self._conditions[name] = DOWN
            return exit_ or Exit(KILLED, "SIGKILL")

        self.look()
        return at_once(end, nodes)

    def start(self, nodes: Sequence[str]) -> list[int]:
        def start(name: str) -> int:
            acceptors = self._await(self._relays.open(name))
            incarnation = self.recorder.started(name)
            self._nodes[name].start(acceptors)
            return incarnation

        incarnations = at_once(start, nodes)
        for name in nodes:
            self._nodes[name].await_ready(self._start_deadline)
            self._await(self._relays.connect(name, self._nodes[name].address))
            self._conditions[name] = "running"
        return incarnations

    def pause(self, nodes: Sequence[str]) -> list[str]:
        for node in nodes:
            self._nodes[node].pause()
            self._conditions[node] = "paused"
        return [""] * len(nodes)

    def resume(self, nodes: Sequence[str], on_resumed: Callable[[str, str], None]) -> None:
        for node in nodes:
            self._nodes[node].resume()
            self._conditions[node] = "running"
            on_resumed(node, "")

    def wait_exit(self, node: str, limit_s: float) -> Exit | None:
        if not (why := self._nodes[node].await_end(limit_s)):
            return None
        return Exit(why.code if isinstance(why, ExitText) else 128 + signal.SIGTERM, str(why))

    def complaint(self, node: str) -> str:
        return self._nodes[node].output()

    def ask(self, proposal: do.Propose, cause: str, answer: Callable[[ClientAnswer], None]) -> None:
        instance = self.instances[proposal.instance]
        value = proposal.value.encode()
        request = wire.ProposeRequest(
            instance=instance, value=value, timeout_ms=proposal.timeout_ms
        )

        async def call() -> None:
            self.pass_reply(answer, await self._relays.propose(proposal.at, request, cause))

        self._loop.call_soon_threadsafe(self._relays.spawn, call())

    # --- links --------------------------------------------------------------------------

    @property
    def links(self) -> Self:
        return self

    def cut(self, name: str, pairs: Sequence[Way]) -> None:
        ways = both_ways(pairs)
        self._set_rules(name, [Rule(name, Action.CUT, node_key(a), node_key(b)) for a, b in ways])
        self._cuts[name] = pairs
        if self._linked_nodes:
            at_once(lambda way: self._linked_nodes[way[0]].unplug(way[1]), ways)

    def remove_cut(self, name: str, pairs: Sequence[Way]) -> list[Way]:
        self._cuts.pop(name, None)
        restored = [pair for pair in pairs if not any(pair in cut for cut in self._cuts.values())]
        if self._linked_nodes:
            at_once(lambda way: self._linked_nodes[way[0]].plug(way[1]), both_ways(restored))
        self._set_rules(name, [])
        return both_ways(restored)

    def probe(self, ways: Sequence[Way], *, answered: bool) -> int:
        gates = self._relays.gates
        are_open = [gates[a].unplugged(node_key(a), node_key(b)) is None for a, b in ways]
        return are_open.count(answered)

    def set_rule(self, rule: do.GateRule) -> int:
        if rule.action == "duplicate" and not rule.kinds:
            # Duplicate only requests, because a call has a single reply.
            rule = replace(rule, kinds=_REQUESTS)
        instance = 0 if rule.instance is None else self.instances[rule.instance]
        self._set_rules(rule.name, scripted.rules_of(rule, instance))
        return len(self.members)

    def end_rule(self, rule: do.GateRule) -> int:
        ended = self._rules.get(rule.name, [])
        self._set_rules(rule.name, [])
        return self._call_in_loop(lambda: self._release(ended, do.Release(rule.name)))

    def release(self, release: do.Release) -> int:
        return self._call_in_loop(lambda: self._release(self._rules[release.name], release))

    def _release(self, rules: Sequence[Rule], release: do.Release) -> int:
        names = {rule.name for rule in rules}
        held = [
            (gate, message.number)
            for gate in self._relays.gates.values()
            for message in gate.held()
            if message.rule in names
            and release.fits(
                message.filtered_message.kind,
                message.filtered_message.source,
                message.filtered_message.to,
            )
        ][: release.first]
        for gate, number in held:
            gate.release([number])
        return len(held)

    def _set_rules(self, name: str, rules: list[Rule]) -> None:
        def update_gates() -> None:
            for gate in self._relays.gates.values():
                gate.set_rules([rule for group in self._rules.values() for rule in group])

        self._rules.pop(name, None)
        self._rules[name] = rules
        self._call_in_loop(update_gates)

    # --- the proxies' thread ------------------------------------------------------------

    def _serve(self) -> None:
        with asyncio.Runner(loop_factory=lambda: self._loop) as runner:
            runner.run(self._closed.wait())
            runner.run(self._relays.close())

    def _await[Result](self, work: Coroutine[Any, Any, Result]) -> Result:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result()

    def _call_in_loop[Result](self, work: Callable[[], Result]) -> Result:
        async def call() -> Result:
            return work()

        return self._await(call())
