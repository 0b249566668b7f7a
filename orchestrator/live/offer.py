"""The cluster that the web UI offers for a live run.

A run either uses the containers that ``make up`` started, or creates its own local processes or
containers. Unless the user chooses with ``--world``, a run uses the ``make up`` containers if they
are up, and local processes otherwise. Disk faults are allowed only on a cluster with throwaway
disks.
"""

import contextlib
from dataclasses import dataclass, field
from typing import Final

from orchestrator.admin.clients.replies import LiveState, Phase
from orchestrator.admin.discovery import FoundCluster, list_clusters, usable_containers
from orchestrator.admin.spec_wording import describe_cluster
from orchestrator.backends.docker.probe import engine_answers, engine_problem
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, Layout
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.command_hints import typed
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.protocols import ProtocolName, protocol_info
from paxos.worlds import WorldName

_THROWAWAY_NOTE: Final = (
    "They start on empty, throwaway disks, so the next run knows none of their data. "
    "The disks of your other clusters are kept, and are not used."
)


@dataclass(frozen=True, slots=True)
class Offer:
    """The cluster that is available for a live run.

    Attributes:
        available: whether a live run can be started.
        why: a message that describes the cluster, or says what is missing and what to do.
        world: ``docker`` or ``local``; ``None`` if neither is available.
        protocol: the protocol of the nodes, unless the request to start the run names another.
        has_choice: whether that request may choose the protocol and a broken variant. It may if
            the run creates its own nodes.
    """

    available: bool
    why: str
    world: WorldName | None = None
    members: tuple[str, ...] = ()
    protocol: ProtocolName = field(default=ProtocolName.SINGLE, kw_only=True)
    has_choice: bool = field(default=False, kw_only=True)

    def as_state(self, phase: Phase = "none") -> LiveState:
        """Return the content of ``live.json`` while no run is active."""
        state: LiveState = {
            "v": 1,
            "available": self.available,
            "why": self.why,
            "world": self.world,
            "members": list(self.members),
            "run": None,
            "state": phase,
            "line_count": 0,
            "epoch": None,
            "instances": {},
            "instance": None,
            "down": [],
            "paused": [],
            "faults": [],
            "commands": [],
        }
        if protocol := protocol_info(self.protocol).json_fields.get("protocol"):
            state["protocol"] = protocol
        if self.has_choice:
            state["has_choice"] = True
        return state


class WantedCluster:
    """The cluster that the options of ``web`` ask for: running containers, or new nodes.

    Args:
        world: ``docker``, ``local``, or ``None`` for containers if any are up, and else local.
        node_count: the cluster size; ``None`` for 5, or the size of the cluster that is up.
        disk_faults: create containers for each run, so that disk faults are allowed.
            Temporary local processes always allow them.
        protocol: the protocol of the nodes that a run creates.
        is_strict: whether a cluster that is already up is used only if it runs ``protocol``.
    """

    def __init__(
        self,
        paths: LabPaths,
        world: WorldName | None,
        node_count: int | None,
        *,
        disk_faults: bool = False,
        protocol: ProtocolName = ProtocolName.SINGLE,
        is_strict: bool = False,
    ) -> None:
        self._paths = paths
        self._world = world
        self._count = node_count
        self._disk_faults = disk_faults
        self._protocol = protocol
        self._is_strict = is_strict
        self.own_nodes = ClusterSpec(
            WorldName.DOCKER if disk_faults and world != WorldName.LOCAL else WorldName.LOCAL,
            node_count or DEFAULT_NODE_COUNT,
            protocol=protocol,
            disks=DiskUse.THROWAWAY,
        )
        """The nodes that a run creates if it uses no cluster that is up."""
        self._up_command = f"`{ClusterHints(WorldName.DOCKER, node_count, protocol).up}`"
        local = f"; `{ClusterHints(WorldName.LOCAL, node_count, protocol).make('web')}` uses local processes"
        self._start_hint = typed(
            f"{self._up_command} starts a cluster{'' if IN_CONTAINER else local}"
        )

    def means(self, spec: ClusterSpec) -> bool:
        """Return whether a cluster that is up is of the kind requested."""
        protocol = self._protocol if self._is_strict else None
        return spec.matches(self._world, self._count, protocol) and not self._disk_faults

    def current(self) -> FoundCluster | None:
        """Return the first running cluster of the kind requested."""
        clusters = list_clusters(self._paths, tidies=False)
        return next((cluster for cluster in clusters if self.means(cluster.spec)), None)

    def throwaway_up(self) -> ClusterSpec | None:
        """Return the current cluster if it consists of throwaway containers."""
        cluster = self.current()
        if cluster and cluster.world == WorldName.DOCKER and cluster.spec.is_throwaway:
            return cluster.spec
        return None

    def containers_up(self) -> ClusterSpec | None:
        """Return the ordinary containers, or ``None`` if a run creates its own nodes.

        Raises:
            LabError: Docker was requested, and no cluster is up.
        """
        if self._world == WorldName.LOCAL or self._disk_faults:
            return None
        try:
            return self._up()
        except LabError:
            if self._world is None:
                return None
            raise

    def offer(self) -> Offer:
        """Describe the cluster that a live run would use."""
        # An engine that fails is reported below.
        with contextlib.suppress(LabError):
            if spec := self.throwaway_up():
                why = f"A cluster of {describe_cluster(spec)} is up."
                members = Layout(spec.node_count).members
                return Offer(True, why, spec.world, members, protocol=spec.protocol)
        count = self._count or DEFAULT_NODE_COUNT
        world = WorldName.DOCKER
        up = None
        protocol = self._protocol
        local = (
            f"A live run starts {count} local processes, and stops them when it ends. "
            f"{_THROWAWAY_NOTE}"
        )
        if self._world == WorldName.LOCAL:
            world = WorldName.LOCAL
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
                world = WorldName.LOCAL
                why = f"{local} {typed(instead)}"
            else:
                count = up.node_count
                why = f"A cluster of {count} containers is up."
                protocol = up.protocol
        if protocol == ProtocolName.MULTI:
            why += " The nodes run Multi-Paxos." if up else " The default protocol is Multi-Paxos."
        members = Layout(count).members
        return Offer(True, why, world, members, protocol=protocol, has_choice=up is None)

    def _no_engine(self) -> str:
        """Say why the Docker engine cannot be used, and what to do."""
        problem = engine_problem() or "Docker is not responding: start it"
        return f"{problem[0].upper()}{problem[1:]} ({self._start_hint})"

    def _up(self) -> ClusterSpec:
        """Return the preferred ordinary containers of the kind requested.

        Raises:
            LabError: no cluster of the requested size is up.
        """
        if not engine_answers():
            raise LabError(self._no_engine())
        if spec := next(filter(self.means, usable_containers(self._paths)), None):
            return spec
        qualifier = "" if self._count is None else f"{self._count} "
        qualifier += f"{protocol_info(self._protocol).title} " if self._is_strict else ""
        raise LabError(f"No cluster of {qualifier}containers is up: {self._start_hint}")
