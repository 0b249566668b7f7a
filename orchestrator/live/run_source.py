"""The cluster that a live run uses.

A run either uses the containers that ``make up`` started, or creates its own local processes or
containers. Unless the user chooses with ``--world``, a run uses the ``make up`` containers if they
are up, and local processes otherwise. Disk faults are allowed only on a cluster with throwaway
disks.
"""

from dataclasses import replace
from typing import TYPE_CHECKING, Final

from orchestrator.admin.current import container_sizes, is_borrowed, throwaway_containers
from orchestrator.backends.base import Cluster
from orchestrator.backends.docker.containers import containers_protocol
from orchestrator.backends.docker.probe import engine_problem
from orchestrator.backends.selection import clusters_up, engine_answers
from orchestrator.backends.spec import ClusterSpec, DiskUse, code_of
from orchestrator.backends.topology import DEFAULT_NODE_COUNT
from orchestrator.live.bells import Bells
from orchestrator.live.choice import Choice, check_containers_run
from orchestrator.live.controller import Offer
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.command_hints import typed
from orchestrator.utils.container import IN_CONTAINER, need_host
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.protocols import MULTI, SINGLE, protocol_info

if TYPE_CHECKING:
    from orchestrator.admin.records.disks import Disks
    from orchestrator.live.run import LiveRun

# Slow imports are deferred until a run starts.
# ruff: noqa: PLC0415

_THROWAWAY_NOTE: Final = (
    "They start on empty, throwaway disks, so the next run knows none of their data. "
    "The disks of your other clusters are kept, and are not used."
)


class ClusterRunSource:
    """Running containers, or local processes. Implements ``RunSource``.

    Args:
        world: ``docker``, ``local``, or ``None`` for containers if any are up, and else local.
        node_count: the cluster size; ``None`` for 5, or the size of the cluster that is up.
        disk_faults: create containers for each run, so that disk faults are allowed.
            Temporary local processes always allow them.
        protocol: the protocol of the nodes that a run creates.
        is_strict: whether a cluster that is already up is used only if it runs ``protocol``.
        spec: the cluster of a daemon. Local processes with a port base keep their disks, unless
            it asks for throwaway disks.
    """

    def __init__(
        self,
        paths: LabPaths,
        world: str | None,
        node_count: int | None,
        *,
        disk_faults: bool = False,
        protocol: str = SINGLE.name,
        is_strict: bool = False,
        spec: ClusterSpec | None = None,
    ) -> None:
        self._paths = paths
        self._world = world
        self._count = node_count
        spec = spec or ClusterSpec(
            world or "docker", node_count or DEFAULT_NODE_COUNT, protocol=protocol
        )
        self._spec = spec
        self._disk_faults = disk_faults or spec.is_throwaway
        if spec.is_throwaway and is_borrowed(paths, spec):
            # The daemon that a scenario starts after borrowing a cluster continues on its disks.
            spec = spec.borrowed()
        elif disk_faults or (world != "docker" and spec.port_base is None):
            spec = replace(spec, disks=DiskUse.THROWAWAY)
        # This applies only to nodes that a run creates, never to the containers of `make up`.
        is_docker = world != "local" and self._disk_faults
        self._own_nodes = replace(spec, world="docker" if is_docker else "local")
        self._protocol = protocol
        self._is_strict = is_strict
        self.disks: Disks | None = None
        """The disks of the latest run."""
        self._choice: Choice | None = None
        self._up_command = f"`{ClusterHints('docker', node_count, protocol).up}`"
        local = (
            f"; `{ClusterHints('local', node_count, protocol).make('web')}` uses local processes"
        )
        self._start_hint = typed(
            f"{self._up_command} starts a cluster{'' if IN_CONTAINER else local}"
        )

    def choose_implementation(self, protocol: str = "", variant: str = "") -> None:
        """Set the next run's protocol and broken variant; see ``Offer.has_choice``.

        Without a protocol, the run uses the one that the constructor was given.
        """
        self._choice = Choice(protocol, variant) if protocol else None

    def means(self, spec: ClusterSpec) -> bool:
        """Return whether another process's live run is on the kind of cluster requested."""
        fits = self._world in {None, spec.world} and self._count in {None, spec.node_count}
        is_wanted = not self._is_strict or spec.protocol == self._protocol
        return fits and is_wanted and not self._disk_faults

    def containers_up(self) -> int | None:
        """Return the size of the ``make up`` cluster, or ``None`` if a run creates its own nodes.

        Raises:
            LabError: Docker was requested, and no cluster is up.
        """
        if self._world == "local" or self._disk_faults:
            return None
        try:
            return self._up()
        except LabError:
            if self._world is None:
                return None
            raise

    def offer(self) -> Offer:
        """Describe the cluster that a live run would use."""
        count = self._count or DEFAULT_NODE_COUNT
        world = "docker"
        up = None
        protocol = self._protocol
        local = f"A live run starts {count} local processes, and stops them when it ends."
        if self._own_nodes.is_throwaway:
            local += f" {_THROWAWAY_NOTE}"
        if self._world == "local":
            world = "local"
            why = local
        elif self._disk_faults:
            if not engine_answers():
                return Offer(False, f"{self._no_engine()}.")
            why = (
                f"A live run starts {count} containers that allow disk faults, and removes them "
                f"when it ends. That takes a while. {_THROWAWAY_NOTE}"
            )
        else:
            try:
                up = self.containers_up()
            except LabError as error:
                return Offer(False, typed(f"{error}.".replace("..", ".")))
            if up is None:
                instead = f"To use Docker containers instead, run {self._up_command} first."
                if problem := engine_problem():
                    instead = f"Containers were not checked ({problem})."
                world = "local"
                why = f"{local} {typed(instead)}"
            else:
                count = up
                why = f"A cluster of {up} containers is up."
                protocol = containers_protocol(up) or SINGLE.name
        if protocol == MULTI.name:
            why += " The nodes run Multi-Paxos." if up else " The default protocol is Multi-Paxos."
        members = tuple(f"n{number}" for number in range(1, count + 1))
        return Offer(True, why, world, members, protocol=protocol, has_choice=up is None)

    def begin(self, bells: Bells) -> LiveRun:
        """Start a live run."""
        from orchestrator.admin.records.disks import disks_in_use
        from orchestrator.backends.rpc import Clients
        from orchestrator.live.run import LiveRun

        up = self.containers_up()
        spec = self._own_nodes
        if up is not None:
            check_containers_run(up, self._choice)
            spec = ClusterSpec("docker", up)
        elif (choice := self._choice) and spec.is_throwaway:
            # Only temporary nodes can switch, because other nodes keep the disks of their protocol.
            spec = replace(spec, protocol=choice.protocol, code=code_of(choice.variant, None))
        cluster = self._cluster(spec)
        self.disks = disks_in_use(cluster, spec)
        return LiveRun(
            self._paths,
            cluster,
            Clients(cluster),
            bells,
            variant=spec.variant,
            classes=spec.classes,
            hurts_disks=spec.is_throwaway,
            manual=spec.manual,
        )

    def _no_engine(self) -> str:
        """Say why the Docker engine cannot be used, and what to do."""
        problem = engine_problem() or "Docker is not responding: start it"
        return f"{problem[0].upper()}{problem[1:]} ({self._start_hint})"

    def _up(self) -> int:
        """Return the size of the cluster that is up.

        Raises:
            LabError: no cluster of the requested size is up.
        """
        if not engine_answers():
            raise LabError(self._no_engine())
        matching_sizes = [count for count in clusters_up() if self._count in {None, count}]
        if self._is_strict:
            matching_sizes = [
                size for size in matching_sizes if containers_protocol(size) == self._protocol
            ]
        if not matching_sizes:
            qualifier = "" if self._count is None else f"{self._count} "
            qualifier += f"{protocol_info(self._protocol).title} " if self._is_strict else ""
            raise LabError(f"No cluster of {qualifier}containers is up: {self._start_hint}")
        return min(matching_sizes, key=container_sizes(self._paths).index)

    def _cluster(self, spec: ClusterSpec) -> Cluster:
        if spec.world == "docker":
            from orchestrator.backends.docker.cluster import DockerCluster
            from orchestrator.backends.docker.engine import layout_for
            from orchestrator.backends.docker.provision import start_temporary

            if spec.is_throwaway:
                if self._spec not in throwaway_containers(self._paths).values():
                    return start_temporary(self._paths, spec, lambda _step: None, is_tracked=True)
                need_host(
                    "a live run on throwaway containers",
                    "its daemon runs on the host",
                    "repeat this command there",
                )
            layout = layout_for(spec)
            return DockerCluster(self._paths, spec.node_count, layout=layout, is_tracked=True)
        from orchestrator.backends.local.cluster import LocalCluster

        cluster = LocalCluster(self._paths, spec)
        try:
            cluster.open()
        except BaseException:
            cluster.close()
            raise
        return cluster
