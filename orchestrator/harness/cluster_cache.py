"""The opening of the cluster on which a scenario runs, and its reuse by the next scenario."""

from orchestrator.backends.base import Cluster
from orchestrator.backends.docker.containers import containers_protocol
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.console.reporters import Reporter
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.protocol_errors import need_single
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName


class ClusterCache:
    """At most one open cluster of real nodes, with its gRPC clients."""

    def __init__(self) -> None:
        self._spec: ClusterSpec | None = None
        self._cluster: Cluster | None = None
        self._clients: Clients | None = None

    def can_reuse(self, spec: ClusterSpec) -> bool:
        """Return whether the open cluster fits. One with disk faults is used for one run only."""
        return self._spec == spec and not spec.reserved_for

    def open(
        self, paths: LabPaths, spec: ClusterSpec, reporter: Reporter, *, keeps_disks: bool
    ) -> None:
        """Start local processes, or connect to containers. No cluster may be open."""
        if spec.world == WorldName.LOCAL:
            from orchestrator.backends.local.cluster import LocalCluster  # noqa: PLC0415 - loaded only if used

            reporter.on_processes_starting(spec.node_count)
            local = LocalCluster(paths, spec, keeps_disks=keeps_disks)
            # Set before opening, so that close() stops the nodes if the start fails half-way.
            self._cluster = local
            local.open()
        else:
            self._cluster = _open_containers(paths, spec, reporter)
        self._clients = Clients(self._cluster)
        self._spec = spec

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
        self._spec = None
        self._cluster = None
        self._clients = None


def _open_containers(paths: LabPaths, spec: ClusterSpec, reporter: Reporter) -> Cluster:
    from orchestrator.backends.docker.cluster import DockerCluster  # noqa: PLC0415 - slow to load
    from orchestrator.backends.docker.engine import layout_for  # noqa: PLC0415
    from orchestrator.backends.docker.provision import start_temporary  # noqa: PLC0415

    if spec.disks is DiskUse.TEMPORARY:
        reporter.on_temporary_containers_starting(spec.node_count, spec.protocol)
        return start_temporary(paths, spec, reporter.show_progress, is_tracked=True)
    if not spec.is_throwaway and containers_protocol(spec.node_count) == ProtocolName.MULTI:
        need_single(
            "a single-decree scenario", ProtocolName.MULTI, f"run it on {local_processes()}"
        )
    return DockerCluster(paths, spec.node_count, layout=layout_for(spec), is_tracked=True)
