"""The opening of the cluster on which a scenario runs, and its reuse by the next scenario."""

from orchestrator.backends.base import Cluster, Unsafe
from orchestrator.backends.docker.containers import containers_protocol
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.console.reporters import Reporter
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.protocol_errors import need_single
from paxos.protocols import MULTI


def is_temporary(unsafe: Unsafe) -> bool:
    """Return whether these settings get a cluster of their own, and not one that ``up`` started."""
    return bool(unsafe) and not unsafe.reuses_disks


class ClusterCache:
    """At most one open cluster of real nodes, with its gRPC clients."""

    def __init__(self) -> None:
        self._key: tuple[str, int, Unsafe] | None = None
        self._cluster: Cluster | None = None
        self._clients: Clients | None = None

    def can_reuse(self, world: str, node_count: int, unsafe: Unsafe) -> bool:
        """Return whether the open cluster fits. One with disk faults is used for one run only."""
        return self._key == (world, node_count, unsafe) and not unsafe.apart

    def open(
        self,
        paths: LabPaths,
        world: str,
        node_count: int,
        unsafe: Unsafe,
        reporter: Reporter,
        *,
        keeps_disks: bool,
    ) -> None:
        """Start local processes, or connect to containers. No cluster may be open."""
        if world == "local":
            from orchestrator.backends.local.cluster import LocalCluster  # noqa: PLC0415 - loaded only if used

            reporter.on_processes_starting(node_count)
            local = LocalCluster(paths, node_count, unsafe, keeps_disks=keeps_disks)
            # Set before opening, so that close() stops the nodes if the start fails half-way.
            self._cluster = local
            local.open()
        else:
            self._cluster = _open_containers(paths, node_count, unsafe, reporter)
        self._clients = Clients(self._cluster)
        self._key = world, node_count, unsafe

    def prepare_run(self, reporter: Reporter) -> tuple[Cluster, Clients]:
        """Undo the faults that the open cluster still has, and return it.

        Raises:
            LabError: a node does not answer.
        """
        assert self._cluster is not None, "a cluster must be open"
        assert self._clients is not None, "an open cluster must have clients"
        try:
            repairs = repair_cluster(self._cluster, self._clients)
        except NodeSilent as silent:
            raise LabError(f"the run could not start: {silent}") from silent
        reporter.on_cluster_ready(repairs, self._cluster.membership.sentences())
        return self._cluster, self._clients

    def close(self) -> None:
        """Close the cluster, if one is open."""
        if self._clients is not None:
            self._clients.close()
        if self._cluster is not None:
            self._cluster.close()
        self._key = None
        self._cluster = None
        self._clients = None


def _open_containers(
    paths: LabPaths, node_count: int, unsafe: Unsafe, reporter: Reporter
) -> Cluster:
    from orchestrator.backends.docker.cluster import DockerCluster  # noqa: PLC0415 - slow to load
    from orchestrator.backends.docker.provision import start_temporary  # noqa: PLC0415
    from orchestrator.backends.docker.throwaway import layout_for  # noqa: PLC0415

    if is_temporary(unsafe):
        reporter.on_temporary_containers_starting(node_count, unsafe.protocol)
        return start_temporary(paths, node_count, unsafe, reporter.show_progress, is_tracked=True)
    if not unsafe and containers_protocol(node_count) == MULTI.name:
        need_single("a single-decree scenario", MULTI.name, f"run it on {local_processes()}")
    return DockerCluster(paths, node_count, layout=layout_for(node_count, unsafe), is_tracked=True)
