"""The start of a live run: a daemon attaches to its containers, or creates its nodes."""

from typing import TYPE_CHECKING

from orchestrator.admin.current import is_borrowed
from orchestrator.backends.base import Cluster
from orchestrator.backends.docker import inventory
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.bells import Bells
from orchestrator.live.offer import WantedCluster
from orchestrator.utils.container import need_host
from orchestrator.utils.paths import LabPaths
from paxos.worlds import WorldName

if TYPE_CHECKING:
    from orchestrator.admin.records.disks import Disks
    from orchestrator.live.run import LiveRun

# Slow imports are deferred until a run starts.
# ruff: noqa: PLC0415


def start_run(
    paths: LabPaths, spec: ClusterSpec, bells: Bells, *, is_new: bool = False
) -> tuple[LiveRun, Disks]:
    """Start a live run. Disk faults are allowed only on throwaway disks.

    Args:
        is_new: create the nodes on empty disks, even if ``up`` has started a cluster like this.

    Raises:
        LabError: the cluster is not usable.
    """
    from orchestrator.admin.records.disks import disks_in_use
    from orchestrator.backends.rpc import Clients
    from orchestrator.live.run import LiveRun

    if spec.world == WorldName.DOCKER:
        cluster = _containers(paths, spec, is_new=is_new)
    elif spec.is_throwaway and not is_new and is_borrowed(paths, spec):
        # The daemon that a scenario starts after borrowing a cluster continues on its disks.
        cluster = _local_nodes(paths, spec.borrowed())
    else:
        cluster = _local_nodes(paths, spec)
    disks = disks_in_use(cluster, spec)
    run = LiveRun(
        paths,
        cluster,
        Clients(cluster),
        bells,
        variant=spec.variant,
        classes=spec.classes,
        hurts_disks=spec.is_throwaway,
        manual=spec.manual,
    )
    return run, disks


def _containers(paths: LabPaths, spec: ClusterSpec, *, is_new: bool) -> Cluster:
    from orchestrator.backends.docker.cluster import DockerCluster
    from orchestrator.backends.docker.engine import layout_for
    from orchestrator.backends.docker.provision import start_temporary

    count = spec.node_count
    if not spec.is_throwaway:
        # This raises an error with the next command if they are not up.
        WantedCluster(paths, WorldName.DOCKER, count, protocol=spec.protocol).containers_up()
        return DockerCluster(paths, count, is_tracked=True)
    if is_new or spec not in inventory.throwaway_containers(paths).values():
        return start_temporary(paths, spec, lambda _step: None, is_tracked=True)
    need_host(
        "a live run on throwaway containers",
        "its daemon runs on the host",
        "repeat this command there",
    )
    return DockerCluster(paths, count, layout=layout_for(spec), is_tracked=True)


def _local_nodes(paths: LabPaths, spec: ClusterSpec) -> Cluster:
    from orchestrator.backends.local.cluster import LocalCluster

    cluster = LocalCluster(paths, spec)
    try:
        cluster.open()
    except BaseException:
        cluster.close()
        raise
    return cluster
