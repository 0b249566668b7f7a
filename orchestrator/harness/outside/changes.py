"""The changes that a user makes to the containers while a scenario runs on them.

The scenario continues after a change, because Paxos tolerates most of them. But its steps were not
written for that change, and in general nothing shows whether an awaited event can still happen. So
from then on, waits have a short time limit.
"""

import contextlib
import threading
from collections.abc import Iterator
from typing import Final

from orchestrator.backends.base import Cluster, Follower
from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.logs import ContainerFollower
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.harness.outside.reconciler import Reconciler
from orchestrator.harness.outside.record import Record
from orchestrator.harness.preflight import commanded
from orchestrator.harness.real_backend import RealBackend
from orchestrator.harness.recording import RealRun
from orchestrator.utils.errors import LabError
from paxos.events.faults import DONE_OUTSIDE, OUTSIDE
from paxos.limits import shortened
from paxos.runner.backend import SECOND
from paxos.runner.errors import StepFailed, StepTimedOut
from paxos.scenario import model as do
from paxos.scenario.multi.actions import LEADER, NewDisk, Replace

SHORT_LIMIT_S: Final = 10.0
_MAX_SHORTENED_S: Final = 120.0
"""A step with a higher limit keeps it, so that a scenario can wait for a user's Docker commands."""
_EXIT_TIMEOUT_S: Final = 0.2


class OutsideChanges:
    """Records a scenario's outside changes before each step and during each wait, and undoes them.

    Create it before the run's recording begins.
    """

    def __init__(
        self,
        cluster: Cluster,
        clients: Clients,
        follower: Follower,
        backend: RealBackend,
        record: RealRun,
    ) -> None:
        assert isinstance(cluster, DockerCluster), "only containers can be compared"
        assert isinstance(follower, ContainerFollower), "containers have their own follower"
        cluster.tracker.identity = clients.greet(cluster.membership.present[0]).identity
        # A description of each exit that neither a step nor a Docker command explains.
        self._crashes: list[str] = []
        self._cluster = cluster
        self._backend = backend
        self._record = record
        self._executor = record.player.executor
        self._faults = self._executor.faults
        self._reconciler = Reconciler(
            Record(cluster, clients, follower, backend, self._faults, self._log_crash)
        )
        self._may_exit = {
            step.action.node
            for step in record.scenario.steps
            if isinstance(step.action, do.Failpoint | do.DiskFault | do.Exits)
        }
        # For each node that is not in the state in which the steps left it, that state.
        self._planned: dict[str, str] = {}
        self._changed_ns: int | None = None
        self._keeps_limit = False
        self._is_half_done = False
        self._has_engine_events = threading.Event()
        backend.add_poll(self._poll)
        cluster.tracker.events.on_change = self._has_engine_events.set
        cluster.tracker.note_processes()

    @property
    def removed(self) -> set[str]:
        """The nodes whose containers were removed."""
        return self._reconciler.processes.removed

    @property
    def _changes(self) -> list[str]:
        """The outside changes so far, such as ``kill n2``."""
        return [
            f"{'end of ' * (event['event'] == 'fault_undone')}{event['fault']} "
            + " ".join(event["targets"])
            for event in self._backend.events().of("fault_applied", "fault_undone")
            if event["mechanism"] == OUTSIDE
        ]

    @contextlib.contextmanager
    def undoing(self) -> Iterator[None]:
        """Undo all faults after the block, and add the outside changes to the run's failure."""
        try:
            with self._undoing_faults():
                yield
        finally:
            self._note_disturbance()

    def _note_disturbance(self) -> None:
        record = self._record
        causes = list(self._crashes)
        if changes := self._changes:
            causes.append(f"{DONE_OUTSIDE}: {shortened(', '.join(changes))}")
        causes += self._reconciler.processes.policy_restarts.values()
        record.is_disturbed = bool(causes)
        if causes and record.failure is not None:
            record.failure = "; ".join([record.failure, *causes])
            record.timed_out = False

    @contextlib.contextmanager
    def _undoing_faults(self) -> Iterator[None]:
        """Undo all faults after the block, including those from outside."""
        # The outer context undoes the changes that are found only after the inner one has ended.
        with self._faults:
            try:
                with self._faults:
                    try:
                        yield
                    finally:
                        if not self._is_half_done:
                            self._prepare_undo()
            finally:
                if not self._faults.cuts:
                    self._prepare_undo()

    def _prepare_undo(self) -> None:
        # If the engine does not answer, the undo fails too and reports that.
        with self._backend.undisturbed(), contextlib.suppress(LabError, NodeSilent):
            self._compare()
            if self._changes:
                self._reconciler.prepare_end()

    def run_step(self, number: int, step: do.Step) -> None:
        """Run a step once its nodes are ready. If it fails, look for an outside change."""
        self._keeps_limit = step.limit_s > _MAX_SHORTENED_S
        try:
            self._await_nodes(step)
        except (LabError, NodeSilent, StepFailed) as error:
            raise StepFailed(f"step {number}: {error}") from error
        try:
            self._executor.tick_and_run(number, step)
        except StepFailed:
            with self._backend.undisturbed(), contextlib.suppress(LabError, NodeSilent):
                self._find_cause(step.action)
            raise

    def _await_nodes(self, step: do.Step) -> None:
        """Wait until a step's nodes are in the state that it expects."""
        backend = self._backend
        action = step.action
        self._poll(backend.now_ns())
        needed = self._targets(action)
        until_ns = backend.deadline(step.limit_s)
        if not backend.until(lambda: needed.isdisjoint(self._planned), until_ns):
            node = min(needed.intersection(self._planned))
            raise StepFailed(f"{node} is {self._state(node)}, but should be {self._planned[node]}")
        if isinstance(action, do.Exits):
            # The step's own wait is a single call to the engine, which nothing could interrupt.
            node = action.node
            if not backend.polling(
                lambda _: bool(self._cluster.wait_exit(node, _EXIT_TIMEOUT_S)), until_ns
            ):
                raise StepTimedOut(
                    f"{node} did not exit within {step.limit_s:g} s; check that its fault is triggered"
                )

    def _targets(self, action: do.Action) -> set[str]:
        if isinstance(action, do.Command):
            return set(action.nodes or self._backend.members)
        return {action.node} if isinstance(action, Replace) else set(commanded(action))

    def _find_cause(self, action: do.Action) -> None:
        """Record the changes that may have made a step fail."""
        self._is_half_done = isinstance(action, do.Cut | do.Heal | do.Command | Replace | NewDisk)
        if not self._is_half_done:
            self._compare()
            return
        # Leave out what the step itself may have changed without logging it.
        containers = self._cluster.tracker.inspect()
        targets = self._targets(action)
        if LEADER in targets:
            targets = set(self._backend.members)
        for node in self._cluster.membership.present:
            if node not in targets or node not in containers:
                self._reconciler.processes.compare(node, containers.get(node))

    def _poll(self, began_ns: int) -> None:
        if self._has_engine_events.is_set():
            with self._backend.undisturbed():
                self._compare()
        if self._changed_ns is None or self._keeps_limit:
            return
        if self._backend.now_ns() > max(began_ns, self._changed_ns) + SHORT_LIMIT_S * SECOND:
            raise StepFailed(f"stopped waiting after {SHORT_LIMIT_S:g} s")

    def _compare(self) -> None:
        self._has_engine_events.clear()
        before = self._changes + self._crashes
        planned = {node: self._state(node) for node in self._backend.members} | self._planned
        self._reconciler.compare()
        if self._changes:
            # This also calls the nodes, so an undisturbed run leaves it out.
            self._reconciler.reconcile()
        self._planned = {node: s for node, s in planned.items() if s != self._state(node)}
        if before != self._changes + self._crashes:
            self._changed_ns = self._backend.now_ns()

    def _state(self, node: str) -> str:
        states = {
            "removed": self._reconciler.processes.removed,
            "off the control network": self._reconciler.networks.off_control,
            "down": set(self._faults.down),
            "paused": set(self._faults.paused),
        }
        return next((state for state, nodes in states.items() if node in nodes), "running")

    def _log_crash(self, node: str) -> None:
        # The step `exits` logs an exit that the scenario has planned.
        if node not in self._may_exit and (exit_ := self._faults.notice(node, _EXIT_TIMEOUT_S)):
            self._crashes.append(
                f"{node} has exited: {self._cluster.complaint(node) or exit_.reason}"
            )
