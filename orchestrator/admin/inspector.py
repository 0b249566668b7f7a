"""Read-only access to the nodes of an existing cluster, whether they are running or not."""

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Final

from orchestrator.admin.clients.replies import LookReply
from orchestrator.admin.discovery import FoundCluster
from orchestrator.backends.base import Endpoints
from orchestrator.backends.docker.names import LABEL
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.membership import NO_CONTAINER
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.topology import Layout
from orchestrator.utils.paths import LabPaths
from paxos.events import node_key

if TYPE_CHECKING:
    import docker

# The Docker backend is slow to import, and local clusters do not need it.
# ruff: noqa: PLC0415

NO_PROCESS: Final = "no process"
IN_A_RUN: Final = "in a run"


def local_nodes(
    paths: LabPaths, cluster: FoundCluster, inside: LookReply | None = None
) -> LocalCluster:
    """Return a local cluster that was found, for inspection.

    Args:
        inside: the daemon's reply to ``look``, which has the addresses of running nodes.
    """
    addresses = inside.get("endpoints", {}) if inside else {}
    endpoints = {node: Endpoints(**ports) for node, ports in addresses.items()}
    return LocalCluster(paths, cluster.spec, endpoints=endpoints)


@dataclass(slots=True)
class ClusterInspector:
    """A view of one cluster's containers and volumes, whether they are running or not.

    Attributes:
        containers: the engine's description of each node's container, if it has one.
    """

    api: docker.APIClient
    layout: Layout
    members: tuple[str, ...]
    containers: dict[str, dict[str, Any]] = field(default_factory=dict)

    def condition(self, node: str) -> str:
        """Return a node's :class:`Condition`, or ``NO_CONTAINER``."""
        from orchestrator.backends.docker import engine

        if node not in self.containers:
            return NO_CONTAINER
        return engine.condition_of(self.containers[node]["State"])

    @property
    def removed(self) -> list[str]:
        """The nodes that have no container."""
        return [node for node in self.members if node not in self.containers]

    @property
    def has_containers(self) -> bool:
        """Whether any node has a container, so that the cluster can be queried."""
        return bool(self.containers)

    @contextlib.contextmanager
    def reader(self, node: str) -> Iterator[tuple[str, str] | None]:
        """Yield the container and path from which to copy a node's disk, or ``None`` if no disk.

        For a node without a container, this creates a temporary container. That container is
        never started, but the engine can still copy files from the volume that it mounts.
        """
        from orchestrator.backends.docker import engine
        from orchestrator.backends.docker.images.builder import NODE_IMAGE

        if node in self.containers:
            yield self.layout.container_name(node_key(node)), "/state"
            return
        volume = self.layout.volume_name(node_key(node))
        if volume not in engine.volumes_of(self.api, self.layout):
            yield None
            return
        name = f"{self.layout.project}_reader-{node}"
        with engine.doing(f"reading the volume {volume}"):
            self._remove_reader(name)
            self.api.create_container(
                NODE_IMAGE,
                command=["read", "/state"],
                name=name,
                labels={LABEL: "1", engine.COUNT_LABEL: str(self.layout.node_count)},
                host_config=self.api.create_host_config(
                    binds={volume: {"bind": "/state", "mode": "ro"}}, network_mode="none"
                ),
            )
        try:
            yield name, "/state"
        finally:
            self._remove_reader(name)

    def _remove_reader(self, name: str) -> None:
        from docker.errors import APIError

        with contextlib.suppress(APIError):
            self.api.remove_container(name, force=True)


@contextlib.contextmanager
def open_inspector(spec: ClusterSpec) -> Iterator[ClusterInspector]:
    """Open an inspector for a cluster of containers.

    Raises:
        LabError: the Docker engine does not answer.
    """
    from orchestrator.backends.docker import engine
    from orchestrator.backends.docker.containers import protocol_of, with_current_names
    from orchestrator.backends.docker.throwaway import temporary_layout

    layout = temporary_layout(spec) if spec.disks is DiskUse.TEMPORARY else engine.layout_for(spec)
    with engine.connect() as api:
        containers = engine.containers_of(api, layout)
        if protocol_of(layout, containers) != layout.protocol:
            # Containers of the other protocol have the same names, but other volumes.
            containers = {}
        layout = with_current_names(layout, containers)
        inspector = ClusterInspector(api, layout, layout.members)
        for node in layout.members:
            name = layout.container_name(node_key(node))
            if name in containers:
                inspector.containers[node] = engine.inspect(api, name)
        yield inspector
