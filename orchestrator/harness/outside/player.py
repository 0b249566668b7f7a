"""The steps of a scenario on containers that a user may change at any time.

The scenario continues after a change, because Paxos tolerates most of them. But its steps were not
written for that change, and in general nothing shows whether an awaited event can still happen. So
from then on, waits have a short time limit.
"""

import contextlib
import threading
from collections.abc import Iterator
from typing import Final

from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.logs import ContainerFollower
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.harness.outside.polled_backend import PolledBackend
from orchestrator.harness.outside.reconciler import Reconciler
from orchestrator.harness.outside.record import Record
from orchestrator.harness.preflight import commanded
from orchestrator.utils.errors import LabError
from paxos.events.faults import OUTSIDE
from paxos.runner.backend import SECOND
from paxos.runner.errors import StepFailed, StepTimedOut
from paxos.runner.run import Player
from paxos.runner.script import rows_of
from paxos.scenario import model as do
from paxos.scenario.multi.actions import LEADER, NewDisk, Replace

SHORT_LIMIT_S: Final = 10.0
_MAX_SHORTENED_S: Final = 120.0
"""A step with a higher limit keeps it, so that a scenario can wait for a user's Docker commands."""
_EXIT_TIMEOUT_S: Final = 0.2


class ReconcilingPlayer(Player):
    """A player that records outside changes before each step and during each wait.

    Attributes:
        crashes: a description of each exit that neither a step nor a Docker command explains.
    """

    def __init__(
        self,
        scenario: do.Scenario,
        cluster: DockerCluster,
        clients: Clients,
        follower: ContainerFollower,
        backend: PolledBackend,
    ) -> None:
        super().__init__(backend, rows_of(scenario))
        self.crashes: list[str] = []
        self._cluster = cluster
        self._polled = backend
        self._faults = self.executor.faults
        self.reconciler = Reconciler(
            Record(cluster, clients, follower, backend, self._faults, self._log_crash)
        )
        self._may_exit = {
            step.action.node
            for step in scenario.steps
            if isinstance(step.action, do.Failpoint | do.DiskFault | do.Exits)
        }
        # For each node that is not in the state in which the steps left it, that state.
        self._planned: dict[str, str] = {}
        self._changed_ns: int | None = None
        self._keeps_limit = False
        self._is_half_done = False
        self._has_engine_events = threading.Event()
        backend.poll = self._poll
        cluster.tracker.events.on_change = self._has_engine_events.set
        cluster.tracker.note_processes()

    @property
    def changes(self) -> list[str]:
        """The outside changes so far, such as ``kill n2``."""
        return [
            f"{'end of ' * (event['event'] == 'fault_undone')}{event['fault']} "
            + " ".join(event["targets"])
            for event in self._backend.events().of("fault_applied", "fault_undone")
            if event["mechanism"] == OUTSIDE
        ]

    @contextlib.contextmanager
    def undoing(self) -> Iterator[None]:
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
            if self.changes:
                self.reconciler.prepare_end()

    def _run_step(self, number: int, step: do.Step) -> None:
        """Run a step once its nodes are ready. If it fails, look for an outside change."""
        self._keeps_limit = step.limit_s > _MAX_SHORTENED_S
        try:
            self._await_nodes(step)
        except (LabError, NodeSilent, StepFailed) as error:
            raise StepFailed(f"step {number}: {error}") from error
        try:
            self.executor.tick_and_run(number, step)
        except StepFailed:
            with self._backend.undisturbed(), contextlib.suppress(LabError, NodeSilent):
                self._find_cause(step.action)
            raise

    def _await_nodes(self, step: do.Step) -> None:
        """Wait until a step's nodes are in the state that it expects."""
        backend = self._polled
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
                self.reconciler.processes.compare(node, containers.get(node))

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
        before = self.changes + self.crashes
        planned = {node: self._state(node) for node in self._backend.members} | self._planned
        self.reconciler.compare()
        if self.changes:
            # This also calls the nodes, so an undisturbed run leaves it out.
            self.reconciler.reconcile()
        self._planned = {node: s for node, s in planned.items() if s != self._state(node)}
        if before != self.changes + self.crashes:
            self._changed_ns = self._backend.now_ns()

    def _state(self, node: str) -> str:
        states = {
            "removed": self.reconciler.processes.removed,
            "off the control network": self.reconciler.networks.off_control,
            "down": set(self._faults.down),
            "paused": set(self._faults.paused),
        }
        return next((state for state, nodes in states.items() if node in nodes), "running")

    def _log_crash(self, node: str) -> None:
        # The step `exits` logs an exit that the scenario has planned.
        if node not in self._may_exit and (exit_ := self._faults.notice(node, _EXIT_TIMEOUT_S)):
            self.crashes.append(
                f"{node} has exited: {self._cluster.complaint(node) or exit_.reason}"
            )
