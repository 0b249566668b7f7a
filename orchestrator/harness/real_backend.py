"""The :class:`paxos.runner.backend.Backend` interface for real nodes: local processes or containers."""

import contextlib
import math
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final, Protocol, Self

from node.wire import control_pb2
from node.wire.control_pb2 import InfoReply
from orchestrator.backends.base import Cluster, Condition, is_reachable
from orchestrator.backends.readiness import SERVE_LIMIT_S, await_serving, running
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.backends.state_directory import corrupt_directory, empty_directory
from orchestrator.backends.timeouts import WAIT_LIMIT_S, LabTimeout
from orchestrator.harness.injected_exits import has_injected_exit, retry_after_injected_exits
from orchestrator.harness.log_watcher import Watch
from orchestrator.harness.manual_network import ManualNetwork
from orchestrator.harness.message_filters import rules_of
from orchestrator.harness.multi.kv_calls import KvCalls
from orchestrator.harness.multi.leader import find_leader
from orchestrator.harness.multi.replacement_actions import RealReplacing
from orchestrator.harness.network_faults import NetworkFaults
from orchestrator.results.journal import Journal
from orchestrator.utils.errors import LabError
from orchestrator.utils.signals import undisturbed
from orchestrator.utils.threads import at_once
from paxos.events import Event, event_id_of
from paxos.protocols import ProtocolName
from paxos.runner.backend import KILLED, MS, SECOND, Backend, Position
from paxos.runner.multi.interfaces import MultiInterfaces
from paxos.runner.outcomes import ClientAnswer, Exit
from paxos.scenario import IndexedEvents
from paxos.scenario import model as do
from paxos.scenario.verb import DOWN

POWER_LIMIT_S: Final = WAIT_LIMIT_S
_POLL_EVERY_NS: Final = 200 * MS
_REFUSAL_POLL_S: Final = 5.0
_CONTROL_SERVICE_FAULTS: Final = frozenset({"power_loss", "fail_sync", "tear"})
_DISK_DAMAGE: Final = {"corrupt": corrupt_directory, "lose": empty_directory}


class WatchedBackend(Backend):
    """The clock and log of a real-time backend, whose events and replies come from other threads."""

    def __init__(self, watch: Watch, journal: Journal | None = None) -> None:
        self.instances = watch.events.instances
        self._answered = threading.Condition()
        self.answering = self._answered
        self.watch = watch
        self.journal = journal or Journal(watch.put)
        self._polls: list[Callable[[int], None]] = []

    def now_ns(self) -> int:
        return self.journal.now_ns()

    def write(self, event: str, **fields: Any) -> str:
        return event_id_of(self.journal.write(event, **fields))

    def events(self) -> IndexedEvents:
        return self.watch.events

    def logs(self) -> dict[str, list[Event]]:
        return {node: self.watch.of_node(node) for node in self.watch.nodes()}

    def until_events(self, seen: Callable[[IndexedEvents], bool], until_ns: int) -> bool:
        return self.polling(partial(self._await_events, seen), until_ns)

    def until(self, done: Callable[[], bool], until_ns: int) -> bool:
        return self.polling(partial(self._await_replies, done), until_ns)

    def add_poll(self, poll: Callable[[int], None]) -> None:
        """Have ``poll`` called regularly during every wait, on the thread that waits.

        It gets the time at which the wait began, and may raise to end the wait.
        """
        self._polls.append(poll)

    def polling(self, wait: Callable[[int], bool], until_ns: int) -> bool:
        """Return whether ``wait`` succeeds by ``until_ns``. With polls, it gets short deadlines."""
        if not self._polls:
            return wait(until_ns)
        began_ns = self.now_ns()
        while not wait(min(until_ns, self.now_ns() + _POLL_EVERY_NS)):
            for poll in self._polls:
                poll(began_ns)
            if self.now_ns() >= until_ns:
                return wait(until_ns)
        return True

    def _await_events(self, seen: Callable[[IndexedEvents], bool], until_ns: int) -> bool:
        left_s = (until_ns - self.now_ns()) / SECOND
        return bool(self.watch.wait_for(lambda events: seen(events) or None, left_s))

    def _await_replies(self, done: Callable[[], bool], until_ns: int) -> bool:
        with self._answered:
            return self._answered.wait_for(done, (until_ns - self.now_ns()) / SECOND)

    def pass_reply(self, answer: Callable[[ClientAnswer], None], reply: ClientAnswer) -> None:
        """Call ``answer`` with a node's reply to a client, and wake the step that waits for it."""
        with self._answered:
            answer(reply)
            self._answered.notify_all()


class StartPolicy(Protocol):
    """How a run starts nodes, if it must continue after a node has refused its disk."""

    def prepare(self, nodes: Sequence[str]) -> Sequence[str]:
        """Check the disks of the nodes that must be launched, and return those nodes."""

    def log_refusals(self, nodes: Sequence[str]) -> None:
        """Log the exit of each node that refused its disk, after a start has failed."""

    def exit_details(self, node: str, exit_code: int) -> dict[str, str]:
        """Return further fields for a node's ``node_exited`` event."""


class RealBackend(WatchedBackend):
    """Injects faults through the cluster and the control service, and verifies each of them.

    Args:
        watch: holds the run's instances, and receives the nodes' events from a follower.
        journal: receives the orchestrator's events. By default they go to ``watch``.
        start_policy: replaces the default, which refuses outdated disks and logs no failed start.
        restarts_nodes: restart nodes when the faults are undone, if the cluster outlives the run.

    Attributes:
        settings: the settings that the run has changed.
        tracks_positions: whether :meth:`positions` will be called.
    """

    def __init__(
        self,
        cluster: Cluster,
        clients: Clients,
        watch: Watch,
        journal: Journal | None = None,
        *,
        manual: bool = False,
        start_policy: StartPolicy | None = None,
        restarts_nodes: bool = True,
    ) -> None:
        super().__init__(watch, journal)
        self.name = cluster.world
        self.members = cluster.members
        self.absent = tuple(cluster.membership.out)
        self.errors = LabError, NodeSilent
        self._cluster = cluster
        self._clients = clients
        self._manual = manual
        self._start_policy = start_policy
        self._restarts_nodes = restarts_nodes
        self._network = NetworkFaults(cluster, clients, self.instances)
        self._manual_network = ManualNetwork(cluster, clients, self.instances)
        self.settings: dict[str, Any] = {}
        self.tracks_positions = False
        self._reported_positions: dict[str, Position] = {}
        self._with_outdated_settings: set[str] = set()
        self._armed_power: dict[str, bool] = {}
        self._store = None
        self._replacer = None
        if cluster.membership.protocol == ProtocolName.MULTI:
            self._store = KvCalls(clients, watch, self._answered, manual=manual)
            log_disk = partial(write_disk_read, cluster, self.journal)
            self._replacer = RealReplacing(cluster, clients, watch, self._answered, log_disk)
            # Number the writes from the current time in microseconds. No run sends a million writes
            # a second, so the next run starts above every number that this run has used.
            self.multi = MultiInterfaces(
                self._store,
                self._replacer,
                partial(find_leader, cluster, clients),
                time.time_ns() // 1000,
            )

    @property
    def manual(self) -> bool:
        return self._manual

    @property
    def links(self) -> NetworkFaults:
        return self._network

    @property
    def manual_control(self) -> ManualNetwork:
        return self._manual_network

    @property
    def control(self) -> Self:
        return self

    disks = control

    def write(self, event: str, **fields: Any) -> str:
        if event == "node_exited" and self._start_policy is not None:
            fields |= self._start_policy.exit_details(fields["of"], fields["exit_code"])
        return super().write(event, **fields)

    def check(self, action: do.Action) -> None:
        if isinstance(action, do.GateRule):
            rules_of(action, self.instances)

    def undisturbed(self) -> contextlib.AbstractContextManager[None]:
        return undisturbed()

    def positions(self) -> dict[str, Position]:
        # Events arrive with a delay, so the nodes are asked how many they have written.
        at_once(self._ask_position, running(self._cluster))
        positions = super().positions()
        for node, reported in self._reported_positions.items():
            positions[node] = max(reported, positions.get(node, reported))
        return {
            node: position._replace(seq=math.inf) if self.condition(node) == DOWN else position
            for node, position in positions.items()
        }

    def _ask_position(self, node: str) -> None:
        if self.tracks_positions:
            # A node that does not answer is exiting on an injected fault.
            with contextlib.suppress(NodeSilent):
                info = self._clients.info(node)
                self._reported_positions[node] = Position(info.incarnation, info.seq)

    # --- processes --------------------------------------------------------------------

    @property
    def outlives_run(self) -> bool:
        return self._restarts_nodes and self._cluster.outlives_run

    def mechanism(self, fault: str) -> str:
        if fault == "cut":
            return "gate" if self._cluster.link_networks is None else "cable"
        if fault in _CONTROL_SERVICE_FAULTS:
            return "control"
        return "disk" if fault in _DISK_DAMAGE else self._cluster.process_mechanism

    def condition(self, node: str) -> str:
        condition = self._cluster.condition(node)
        return DOWN if condition is Condition.EXITED else condition.value

    def end(self, verb: str, nodes: Sequence[str]) -> list[Exit]:
        cluster = self._cluster
        actions = {"kill": cluster.kill, "stop": cluster.stop, "power_loss": self._lose_power}
        return at_once(actions[verb], nodes)

    def _lose_power(self, node: str) -> Exit:
        self._clients.lose_power(node)
        exit_ = self._cluster.wait_exit(node, POWER_LIMIT_S)
        if exit_ is None:
            raise LabTimeout(f"{node} was still running {POWER_LIMIT_S:g} s after its power loss")
        if exit_.code != KILLED:
            raise LabError(
                f"{node} should have lost power, but exited with code {exit_.code} "
                f"({exit_.reason}): {self.complaint(node)}"
            )
        return replace(exit_, lost_power=True)

    def start(self, nodes: Sequence[str]) -> list[int]:
        try:
            return self._start(nodes)
        except LabError:
            if self._start_policy is not None:
                self._start_policy.log_refusals(nodes)
            raise

    def _start(self, nodes: Sequence[str]) -> list[int]:
        self._launch(nodes)
        at_once(self._configure_after_start, nodes)
        infos = at_once(self._clients.info, nodes)
        incarnations = {node: info.incarnation for node, info in zip(nodes, infos, strict=True)}
        self._cluster.disk_guard.record_starts(incarnations)
        if self._replacer is not None:
            for node, info in zip(nodes, infos, strict=True):
                self._replacer.note_start(node, info.incarnation)
        self._network.await_links()
        at_once(self._ask_position, nodes)
        for node in nodes if self.manual else ():
            self._manual_network.started(node, SERVE_LIMIT_S)
        return [info.incarnation for info in infos]

    def _launch(self, nodes: Sequence[str]) -> None:
        if self._start_policy is None:
            self._cluster.disk_guard.need_current(nodes)
        else:
            nodes = self._start_policy.prepare(nodes)
        self._network.prepare_to_run(nodes)
        self._cluster.start(nodes)

    def _configure_after_start(self, node: str) -> None:
        # Each node is configured as soon as it serves, because it must apply the run's settings
        # even while the other nodes are still starting. An older node ignores pending rules.
        await_serving(self._cluster, self._clients, [node], SERVE_LIMIT_S)
        self._network.bring_up_to_date([node])
        self.give_settings(node)

    def catch_up(self, node: str, info: InfoReply, *, is_restarted: bool) -> list[str]:
        """Update a node that came back without a command, and return the faults that it lacked."""
        missed = self._network.catch_up(node, [rule.name for rule in info.gate])
        if is_restarted:
            self._cluster.disk_guard.record_starts({node: info.incarnation})
        if is_restarted or node in self._with_outdated_settings:
            self.give_settings(node)
        if self._replacer is not None:
            self._replacer.note_start(node, info.incarnation)
        if multi := self.multi:
            multi.incarnations[node] = info.incarnation
        if is_restarted and self.manual:
            self._manual_network.started(node, SERVE_LIMIT_S)
        return missed

    def pause(self, nodes: Sequence[str]) -> list[str]:
        at_once(self._ask_position, nodes)
        return at_once(self._cluster.pause, nodes)

    def resume(self, nodes: Sequence[str], on_resumed: Callable[[str, str], None]) -> None:
        self._network.prepare_to_run(nodes)
        confirmations = at_once(self._resume, nodes)
        retry_after_injected_exits(self._cluster, partial(self._update_resumed, nodes))
        self._network.await_links()
        for node, confirmation in zip(nodes, confirmations, strict=True):
            on_resumed(node, confirmation)

    def _resume(self, node: str) -> str:
        condition = self._cluster.condition(node)
        if condition is Condition.RUNNING:
            # An earlier attempt resumed the node, and failed afterwards.
            return ""
        try:
            return self._cluster.resume(node)
        except LabError:
            # A message that was waiting for the node may fire its failpoint at once.
            if condition is Condition.PAUSED and has_injected_exit(self._cluster, node):
                return ""
            raise

    def _update_resumed(self, nodes: Sequence[str]) -> None:
        reachable = [node for node in nodes if is_reachable(self._cluster, node)]
        self._network.bring_up_to_date(reachable)
        at_once(self.give_settings, self._with_outdated_settings.intersection(reachable))

    def wait_exit(self, node: str, limit_s: float) -> Exit | None:
        exit_ = self._cluster.wait_exit(node, limit_s)
        return exit_ and replace(exit_, lost_power=self._armed_power.pop(node, False))

    def evidence(self, verb: str, exit_: Exit) -> str:
        undone = ", what was not synced is undone" if verb == "power_loss" else ""
        return f"exit code {exit_.code} ({exit_.reason}){undone}"

    def complaint(self, node: str) -> str:
        return self._cluster.complaint(node)

    def ask(self, proposal: do.Propose, cause: str, answer: Callable[[ClientAnswer], None]) -> None:
        _, incarnation, seq = cause.split("/")
        instance = self.instances[proposal.instance]
        cause_position = (int(incarnation), int(seq))

        def call() -> None:
            reply = self._clients.propose(
                proposal.at,
                instance,
                proposal.value,
                proposal.timeout_ms,
                cause_position,
                is_manual=self.manual,
            )
            self.pass_reply(answer, reply)

        def is_received(events: IndexedEvents) -> bool:
            causes = (event.get("cause") for event in events.of("propose_received"))
            return cause in causes or not client.is_alive()

        # A daemon thread, so that an interrupted run does not wait for the reply.
        client = threading.Thread(target=call, name=f"client {cause}", daemon=True)
        client.start()
        if self.manual and not self.until_events(is_received, self.deadline(SERVE_LIMIT_S)):
            raise LabTimeout(f"{proposal.at} did not receive the proposal {proposal.name}")

    # --- control and disks --------------------------------------------------------------

    def configure(self, changes: Mapping[str, Any]) -> None:
        self.settings.update(changes)
        self._with_outdated_settings.update(self.members)
        at_once(lambda node: self._configure(node, changes), running(self._cluster))

    def give_settings(self, node: str) -> None:
        """Apply all of the run's settings to a node, in all of the run's instances."""
        if self.settings:
            self._configure(node, self.settings)

    def _configure(self, node: str, settings: Mapping[str, Any]) -> None:
        numbers = self.instances.values()
        self._clients.configure(
            node, min(numbers, default=1), max(numbers, default=1), dict(settings)
        )
        self._with_outdated_settings.discard(node)

    def set_next_round(self, choice: do.NextRound) -> None:
        number = self.instances[choice.instance]
        request = control_pb2.SetNextRoundRequest(instance=number, round=choice.round)
        if refusal := self._clients.call_control(choice.node, "SetNextRound", request).refusal:
            raise LabError(refusal)

    def arm(self, failpoint: do.Failpoint) -> None:
        node = failpoint.node
        instance = (failpoint.slot or 0) if self._store else self.instances[failpoint.instance]
        power = failpoint.power
        self._armed_power[node] = power
        self._clients.arm_failpoint(node, failpoint.point, instance, failpoint.kind, power=power)

    def disarm(self, node: str) -> bool:
        if self._cluster.condition(node) is Condition.RUNNING:
            with contextlib.suppress(NodeSilent):
                self._clients.disarm_failpoints(node)
                return True
        return False

    def is_about_to_exit(self, node: str) -> bool:
        """Return whether a node had reached a failpoint before the call that disarmed it."""
        try:
            return bool(self._clients.info(node).failpoints)
        except NodeSilent:
            # It has just answered the request to disarm, so it is exiting.
            return True

    def refusal(self, node: str, limit_s: float) -> Exit | None:
        self._launch([node])
        until_ns = self.deadline(limit_s)
        poll_s = min(limit_s, _REFUSAL_POLL_S)
        while (exit_ := self._cluster.wait_exit(node, poll_s)) is None:
            # A node that has not exited may still be starting. Only a reply shows that it serves.
            with contextlib.suppress(NodeSilent):
                self._clients.info(node, poll_s)
                return None
            if self.now_ns() > until_ns and self.condition(node) != DOWN:
                raise LabTimeout(f"{node} neither exited nor began to serve within {limit_s:g} s")
        return exit_

    def inject_disk_fault(self, fault: do.DiskFault) -> str:
        node = fault.node
        if fault.fault in _CONTROL_SERVICE_FAULTS:
            self._clients.fail_disk(node, fault.fault)
            torn = "of what its next power loss takes, the first byte stays"
            return torn if fault.fault == "tear" else ""
        if self._cluster.condition(node) is not Condition.EXITED:
            raise LabError(f"{node} is running; kill or stop it before this disk fault")
        # Log the disk's contents first: the fault destroys the last incarnation's final state.
        write_disk_read(self._cluster, self.journal, node)
        return self._cluster.damage_disk(node, _DISK_DAMAGE[fault.fault])


def write_disk_read(cluster: Cluster, journal: Journal, node: str) -> None:
    """Log the contents of the disk of a node that is down.

    Raises:
        LabError: the disk cannot be read.
    """
    contents = cluster.read_disk(node)
    if cluster.condition(node) is not Condition.EXITED:
        raise LabError(f"{node} was started while its disk was being read")
    journal.write(
        "disk_read",
        of=node,
        incarnation_read=contents["incarnation"],
        instances=contents["instances"],
    )
