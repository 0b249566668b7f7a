"""The faults of :mod:`paxos.lab.faults`, called as they were released."""

from collections.abc import Callable, Mapping

from orchestrator.backends.base import Cluster
from orchestrator.backends.rpc import Clients
from orchestrator.harness import world
from orchestrator.harness.log_watcher import Watch
from orchestrator.results.journal import Journal
from paxos.lab import faults


class Faults(faults.Faults):
    """Those of real nodes; ``settle`` gives one that was started again its settings."""

    def __init__(
        self,
        cluster: Cluster,
        clients: Clients,
        journal: Journal,
        instances: Mapping[str, int],
        settle: Callable[[str], None],
    ) -> None:
        super().__init__(real := world.RealWorld(cluster, clients, Watch(instances), journal))
        real.give_settings = settle  # type: ignore[method-assign,assignment]
        self.network, self.exits = self, self.await_exit
