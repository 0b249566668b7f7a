"""The simulator's implementation of :class:`paxos.runner.backend.Backend`.

In a fuzz plan or a shared sandbox URL, each command runs after a given number of events. Changing
the order of actions or clock ticks in this module would make stored seeds and URLs produce
different runs.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Final, Self

from paxos.events import Event, node_key
from paxos.faults.failpoints import armed_at
from paxos.next_round import UnusableRound, next_round_event, with_next_round
from paxos.protocol import Answer, Outcome, Received, Timer, majority
from paxos.recorder import carried_by
from paxos.runner.ambiguity import check_unambiguous
from paxos.runner.backend import KILLED, MS, SECOND, Backend, Way, both_ways
from paxos.runner.errors import NotPossible
from paxos.runner.faults import Faults
from paxos.runner.outcomes import ClientAnswer, Exit
from paxos.scenario import IndexedEvents
from paxos.scenario import model as do
from paxos.scenario.obstacles import DYING, NOTHING_IN_FORCE, ClusterState, obstacles
from paxos.scenario.verb import DOWN, PAUSED, RUNNING
from paxos.simulator.conditions import changed
from paxos.simulator.gate import Held
from paxos.simulator.network import Sent
from paxos.simulator.node import Node
from paxos.simulator.steps import TABLE
from paxos.simulator.world import World
from paxos.worlds import WorldName

_GRACE_MS: Final = 1_000
"""How long a client waits beyond its timeout, because the reply may be in transit."""


class SimulatedBackend(Backend):
    """One run on a simulated cluster. The run begins when this object is created.

    The object also implements the optional interfaces of a backend: ``links``, ``control``,
    ``disks`` and ``manual_control`` (manual delivery).

    Attributes:
        starts: for each node, the incarnation and sequence number of its first event.
        settings: each node's settings at the start of the run.
    """

    name = WorldName.SIM
    self_exit_fault = "kill"

    def __init__(self, world: World, instances: Mapping[str, int]) -> None:
        self._world = world
        self._nodes = {node.name: node for node in world.nodes.values()}
        self.members = tuple(self._nodes)
        self.instances = instances
        self.starts = {name: (node.incarnation, node.seq + 1) for name, node in self._nodes.items()}
        self.settings = dict.fromkeys(self.members, world.settings.shown())
        self._events = IndexedEvents(instances)
        self._first = len(world.lines)
        self._indexed_count = self._first
        self._initial_node_event_count = world.line_count
        self._waiting: dict[tuple[str, int], tuple[str, Callable[[ClientAnswer], None]]] = {}

    def begin(self, settings: Sequence[tuple[str, Any]]) -> None:
        """Log one event per node, and then apply the settings.

        The event ensures that every node has a log, even a node that the first step kills.
        """
        for node in self._world.running():
            node.write({"event": "gate_changed", "rules": []})
        if settings:
            self.configure(dict(settings))

    @property
    def links(self) -> Self:
        return self

    control = links
    disks = links
    manual_control = links

    @property
    def manual(self) -> bool:
        return self._world.manual

    # --- preconditions --------------------------------------------------------------

    def state(self, faults: Faults) -> ClusterState:
        """Return the current state of the nodes and faults."""
        nodes = {name: self.condition(name) for name in self.members}
        dying = [name for name, node in self._nodes.items() if node.dying]
        return ClusterState(nodes, faults.cuts, faults.rules, dying)

    def allows(self, action: do.Action, faults: Faults) -> bool:
        """Return whether a command is possible now."""
        # A plan may heal when no fault is active, and may pause a node that is about to exit.
        pauses = isinstance(action, do.Command) and action.verb == "pause"
        harmless = DYING if pauses else NOTHING_IN_FORCE
        if any(obstacle.reason != harmless for obstacle in obstacles(action, self.state(faults))):
            return False
        match action:
            case do.DiskFault(name, "recover"):
                return not self._recovery_obstacle(self._nodes[name])
            case do.DiskFault(name, "corrupt" | "lose" as fault):
                return self._nodes[name].disk.is_sound(with_promise=fault == "corrupt")
            case do.Release(first=int(first)):
                return len(self._held(action)) >= first
            case _:
                return True

    # --- clock and log ----------------------------------------------------------------

    def now_ns(self) -> int:
        return self._world.now_ns

    def took_ms(self, began_ns: int) -> int:
        return 0

    def tick(self) -> None:
        self._world.tick()

    def write(self, event: str, **fields: Any) -> str:
        return self._world.log_event({"event": event, **fields})

    def events(self) -> IndexedEvents:
        self._events.extend(self._world.lines[self._indexed_count :])
        self._indexed_count = len(self._world.lines)
        return self._events

    def logs(self) -> dict[str, list[Event]]:
        logs: dict[str, list[Event]] = {}
        for event in self._world.lines[self._first :]:
            logs.setdefault(event["node"], []).append(event)
        return dict(sorted(logs.items()))

    def line_count(self, *, include_runner: bool) -> int:
        world = self._world
        return (
            len(world.lines) - self._first
            if include_runner
            else world.line_count - self._initial_node_event_count
        )

    def until(self, done: Callable[[], bool], until_ns: int) -> bool:
        while not done():
            if not self._world.advance(until_ns):
                return False
        return True

    def until_events(self, seen: Callable[[IndexedEvents], bool], until_ns: int) -> bool:
        written = self._world.lines
        return seen(self.events()) or self.until(
            lambda: len(written) > self._indexed_count and seen(self.events()), until_ns
        )

    def wait_for_progress(self, until_ns: int) -> bool:
        next_ns = self._world.next_ns()
        return next_ns is not None and next_ns <= until_ns and self._world.advance(next_ns)

    # --- processes --------------------------------------------------------------------

    def together(self, nodes: Sequence[str]) -> Iterable[Sequence[str]]:
        return [[node] for node in nodes]

    def mechanism(self, fault: str) -> str:
        return "simulator"

    def condition(self, node: str) -> str:
        process = self._nodes[node]
        return PAUSED if process.paused else RUNNING if process.up else DOWN

    def end(self, verb: str, nodes: Sequence[str]) -> list[Exit]:
        node = self._up(*nodes)
        if verb == "kill":
            node.end(KILLED, "SIGKILL")
        elif verb == "power_loss":
            node.lose_power()
        elif node.paused:
            raise NotPossible(f"cannot stop {node.name} while it is paused; resume or kill it")
        else:
            node.ask_to_stop()
            if self.wait_exit(node.name, 1.0) is None:
                raise NotPossible(f"{node.name} did not stop")
        return [_exit_of(node)]

    def start(self, nodes: Sequence[str]) -> list[int | Exit]:
        (name,) = nodes
        if refusal := self.refusal(name, 0.0):
            return [refusal]
        self.tick()
        return [self._nodes[name].incarnation]

    def pause(self, nodes: Sequence[str]) -> list[str]:
        node = self._up(*nodes)
        if node.paused:
            raise NotPossible(f"{node.name} is already paused")
        node.pause()
        return [""]

    def resume(self, nodes: Sequence[str], on_resumed: Callable[[str, str], None]) -> None:
        (name,) = nodes
        if not self._nodes[name].paused:
            raise NotPossible(f"{name} is not paused")
        on_resumed(name, "")
        self._nodes[name].resume()

    def wait_exit(self, node: str, limit_s: float) -> Exit | None:
        proc = self._nodes[node]
        return _exit_of(proc) if self.until(lambda: not proc.up, self.deadline(limit_s)) else None

    def _up(self, name: str) -> Node:
        if not self._nodes[name].up:
            raise NotPossible(f"{name} is down")
        return self._nodes[name]

    # --- clients ----------------------------------------------------------------------

    def ask(self, proposal: do.Propose, cause: str, answer: Callable[[ClientAnswer], None]) -> None:
        world = self._world
        node = self._nodes[proposal.at]
        if not node.up:
            answer(ClientAnswer("failed", reason=f"{node.name} is down"))
            return
        # Register first, because the node may reply immediately.
        world.on_answer = self._answered
        world.on_end = self._ended
        self._waiting[node.name, node.request_count + 1] = proposal.value, answer
        world.submit_proposal(
            node, self.instances[proposal.instance], proposal.value, proposal.timeout_ms, cause
        )
        if not world.manual:
            late = ClientAnswer("unknown", reason="no answer came in time")
            world.after((proposal.timeout_ms + _GRACE_MS) * MS, answer, late)

    def _answered(self, node: Node, answer: Answer) -> None:
        if (node.name, answer.request) not in self._waiting:
            return
        proposed, reply = self._waiting.pop((node.name, answer.request))
        if answer.outcome is Outcome.CHOSEN:
            assert answer.learned is not None, "a reply of CHOSEN must include the value"
            value = answer.learned.value
            reply(ClientAnswer("ok", value, value == proposed, answer.reason))
        else:
            reply(ClientAnswer(str(answer.outcome), reason=answer.reason))

    def _ended(self, node: Node) -> None:
        for key in [key for key in self._waiting if key[0] == node.name]:
            _, reply = self._waiting.pop(key)
            reply(ClientAnswer("unknown", reason=f"{node.name} ended before it answered"))

    # --- links ------------------------------------------------------------------------

    def cut(self, name: str, pairs: Sequence[Way]) -> None:
        self._world.network.cut(name, [(node_key(a), node_key(b)) for a, b in both_ways(pairs)])

    def remove_cut(self, name: str, pairs: Sequence[Way]) -> list[Way]:
        self._world.network.remove_cut(name)
        return [way for way in both_ways(pairs) if self._passes(*way)]

    def probe(self, ways: Sequence[Way], *, answered: bool) -> int:
        probed = [(a, b) for a, b in ways if self._nodes[a].up and self._nodes[b].up]
        assert all(self._passes(*way) is answered for way in probed), (
            f"each of the directions {probed} must be {'open' if answered else 'blocked'}"
        )
        return len(probed)

    def set_rule(self, rule: do.GateRule) -> int:
        instance = 0 if rule.instance is None else self.instances[rule.instance]
        self._world.network.set_rule(rule, instance)
        return len(self._world.running())

    def end_rule(self, rule: do.GateRule) -> int:
        return self._world.network.end_rule(rule.name)

    def release(self, release: do.Release) -> int:
        first = self._held(release)[: release.first]
        for node, held in first:
            node.gate.release(held)
        return len(first)

    def _held(self, release: do.Release) -> list[tuple[Node, Held]]:
        return [
            (node, held)
            for node, held in self._world.network.held_by(release.name)
            if release.fits(
                held.filtered_message.kind, held.filtered_message.source, held.filtered_message.to
            )
        ]

    def _passes(self, source: str, to: str) -> bool:
        return self._world.network.passes(self._nodes[source].node_id, self._nodes[to].node_id)

    # --- control and disks --------------------------------------------------------------

    def configure(self, changes: Mapping[str, Any]) -> None:
        self._world.configure(changed(self._world.settings, changes))
        numbers = self.instances.values()
        instance_range = {"first_instance": min(numbers), "last_instance": max(numbers)}
        for node in self._world.running():
            node.write({"event": "settings_changed", **instance_range, "settings": dict(changes)})

    def set_next_round(self, choice: do.NextRound) -> None:
        node = self._up(choice.node)
        number = self.instances[choice.instance]
        before = node.states.get(number) or self._world.initial_state(number, node.node_id)
        try:
            node.states[number] = TABLE.state(with_next_round(before.instance, choice.round))
        except UnusableRound as error:
            raise NotPossible(str(error)) from error
        node.write(next_round_event(number, choice.round))

    def arm(self, failpoint: do.Failpoint) -> None:
        node = self._up(failpoint.node)
        instance = self.instances[failpoint.instance]
        node.arm(armed_at(failpoint.point, instance, failpoint.kind, failpoint.power))

    def disarm(self, node: str) -> bool:
        self._nodes[node].armed.clear()
        return True

    def refusal(self, node: str, limit_s: float) -> Exit | None:
        process = self._nodes[node]
        if process.up:
            raise NotPossible(f"{node} is already running")
        return None if self._world.start_now(process.node_id) else _exit_of(process)

    def inject_disk_fault(self, fault: do.DiskFault) -> str:
        node = self._nodes[fault.node]
        if node.up != (fault.fault in {"fail_sync", "tear"}):
            state = "is running; kill or stop it" if node.up else "is down; start it"
            raise NotPossible(f"{node.name} {state} before the disk fault {fault.fault}")
        match fault.fault:
            case "fail_sync":
                node.disk.fail_sync()
            case "tear":
                node.disk.tears = True
            case "corrupt":
                self._world.read_disk(node)
                try:
                    return f"{node.disk.corrupt()} is another byte"
                except LookupError as error:
                    raise NotPossible(str(error)) from error
            case "lose":
                self._world.read_disk(node)
                node.disk.lose()
            case "recover":
                if refusal := self._recovery_obstacle(node):
                    raise NotPossible(f"cannot recover {node.name}: {refusal}")
                node.disk.replace(node.incarnation)
            case unknown:
                raise AssertionError(f"unknown disk fault: {unknown}")
        return ""

    def _recovery_obstacle(self, node: Node) -> str:
        """Return why a node's disk cannot be replaced, or an empty string if it can."""
        if node.up or node.disk.is_sound(with_promise=False):
            return "its disk is healthy"
        nodes = self._nodes.values()
        voter_count = sum(member.disk.can_vote() for member in nodes)
        quorum = majority(len(nodes))
        return (
            f"{voter_count} would be left to vote, but a majority needs {quorum}"
            if voter_count < quorum
            else ""
        )

    # --- manual delivery ----------------------------------------------------------------

    def deliver(self, deliver: do.Deliver, limit_s: float) -> None:
        until_ns = self.deadline(limit_s)
        while (sent := self._oldest(deliver)) is None:
            if not self._world.advance(until_ns):
                raise NotPossible(deliver.lacking())
        if not self._nodes[deliver.to].up:
            raise NotPossible(f"{deliver.to} is down, so nothing can be delivered to it")
        sent.delivered = True
        self._nodes[deliver.to].enqueue(sent.given, sent.name)
        self.settle(deliver.to, (until_ns - self.now_ns()) / SECOND)

    def fire(self, fire: do.Fire, limit_s: float) -> None:
        node = self._nodes[fire.node]
        instance = self.instances[fire.instance]
        if not node.fire(Timer(fire.timer), instance):
            raise NotPossible(fire.lacking(node.pending_timers(instance)))
        self.settle(fire.node, limit_s)

    def settle(self, node: str, limit_s: float) -> None:
        if not self.until(lambda: not self._nodes[node].busy, self.deadline(limit_s)):
            raise NotPossible(f"{node} did not become idle")

    def _oldest(self, deliver: do.Deliver) -> Sent | None:
        envelope = deliver.envelope(self.instances)
        matching = []
        for sent in self._world.network.sent:
            message = sent.given
            if (
                sent.delivered,
                message.kind,
                message.source,
                sent.to,
                message.instance,
            ) == envelope:
                assert isinstance(message.input, Received), "the sent input must be a message"
                if deliver.fits(fields := carried_by(message.input.message)):
                    matching.append((sent, fields))
        check_unambiguous(deliver, (fields for _, fields in matching))
        return matching[0][0] if matching else None


def _exit_of(node: Node) -> Exit:
    assert node.exit is not None, f"{node.name} has no exit code"
    code, reason = node.exit
    return Exit(code, reason, lost_power=reason == "power loss")
