"""The faults of :mod:`paxos.lab.faults`, called as they were released."""

from collections.abc import Callable, Mapping

from orchestrator import real_world
from orchestrator.clients import Clients
from orchestrator.cluster import Cluster
from orchestrator.journal import Journal
from orchestrator.watch import Watch
from paxos.lab import faults, world

KILLED, REFUSED, POWER_LIMIT_S = world.KILLED, world.REFUSED, real_world.POWER_LIMIT_S
SERVE_LIMIT_S, write_disk_read = real_world.SERVE_LIMIT_S, real_world.write_disk_read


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
        super().__init__(real := real_world.RealWorld(cluster, clients, Watch(instances), journal))
        real.give_settings = settle  # type: ignore[method-assign,assignment]
        self.network, self.exits = self, self.await_exit
