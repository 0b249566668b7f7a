"""The runner of scenarios on containers."""

import contextlib
from collections.abc import Iterator

from orchestrator.backends.base import Follower
from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.logs import ContainerFollower
from orchestrator.harness.log_watcher import Watch
from orchestrator.harness.outside.player import ReconcilingPlayer
from orchestrator.harness.outside.polled_backend import PolledBackend
from orchestrator.harness.recording import RealRun
from orchestrator.harness.runner import Runner
from paxos.events.faults import DONE_OUTSIDE
from paxos.limits import shortened
from paxos.scenario import Scenario


class ReconcilingRunner(Runner):
    """A runner that logs and undoes what Docker's own commands do during a scenario."""

    def _new_backend(self, watch: Watch, scenario: Scenario) -> PolledBackend:
        self._backend = PolledBackend(self._cluster, self._clients, watch, manual=scenario.manual)
        return self._backend

    def _prepare(self, record: RealRun, follower: Follower) -> None:
        assert isinstance(self._cluster, DockerCluster), "only tracked containers can be compared"
        assert isinstance(follower, ContainerFollower), "containers have their own follower"
        self._cluster.tracker.identity = self._clients.greet(
            self._cluster.membership.present[0]
        ).identity
        record.player = ReconcilingPlayer(
            record.scenario, self._cluster, self._clients, follower, self._backend
        )
        self._player = record.player

    @contextlib.contextmanager
    def _undoing(self, record: RealRun) -> Iterator[None]:
        try:
            with self._player.undoing():
                yield
        finally:
            causes = list(self._player.crashes)
            if changes := self._player.changes:
                causes.append(f"{DONE_OUTSIDE}: {shortened(', '.join(changes))}")
            causes += self._player.reconciler.processes.policy_restarts.values()
            record.is_disturbed = bool(causes)
            if causes and record.failure is not None:
                record.failure = "; ".join([record.failure, *causes])
                record.timed_out = False

    def _removed(self) -> set[str]:
        return self._player.reconciler.processes.removed
