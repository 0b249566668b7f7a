"""The rules that choose a scenario's world and cluster sizes. They do no I/O, and word nothing."""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Protocol

from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness.planned_run import has_disk_faults, needs_own_cluster
from orchestrator.utils.classes_file import ClassesFile
from paxos.events.rules import OWN_CLASSES
from paxos.protocols import ProtocolName
from paxos.scenario import Scenario
from paxos.worlds import WorldName


@dataclass(frozen=True, slots=True)
class ClusterOptions:
    """The user's ``--world`` and ``--nodes``, and the classes that the scenarios run."""

    world: WorldName | None = None
    counts: Sequence[int] = ()
    classes: ClassesFile | None = None

    def sizes_for(self, scenario: Scenario) -> Sequence[int]:
        """Return the requested cluster sizes, or else all that the scenario supports."""
        return self.counts or scenario.node_counts


class KnownClusters(Protocol):
    """The clusters that exist. A list is read only if it matters, because Docker may be slow."""

    @property
    def current(self) -> ClusterSpec | None:
        """The first running cluster that matches the options."""

    @property
    def ordinary_containers(self) -> Sequence[ClusterSpec]:
        """The running clusters of containers on kept disks, smallest first."""

    @property
    def throwaway_containers(self) -> Sequence[ClusterSpec]:
        """The throwaway clusters of containers that ``up`` has created."""

    @property
    def existing_sizes(self) -> Sequence[int]:
        """The sizes of the ordinary clusters that have containers, even if all have exited."""


class Obstacle(Enum):
    """A reason why a scenario cannot use a running cluster."""

    NEEDS_NEW_DISKS = auto()
    OTHER_PROTOCOL = auto()
    NEEDS_VARIANT = auto()
    OTHER_CLASSES = auto()
    UNKNOWN_CLASSES = auto()
    NEEDS_MANUAL = auto()
    NEEDS_AUTOMATIC = auto()
    NEEDS_DISK_FAULTS = auto()
    NEEDS_QUORUMS = auto()
    OTHER_SIZE = auto()
    NOT_SELECTED = auto()


class WorldReason(Enum):
    """The reason why a world was chosen."""

    CURRENT_CLUSTER = auto()
    REQUESTED = auto()
    USERS_CLASSES = auto()
    NEW_DISKS = auto()
    UNSAFE_NODES = auto()
    NO_CONTAINERS = auto()
    CONTAINERS_OF_OTHER_SIZE = auto()
    CONTAINERS_OF_OTHER_PROTOCOL = auto()
    CONTAINERS_ARE_UP = auto()


@dataclass(frozen=True, slots=True)
class ClusterChoice:
    """The world in which a scenario runs.

    Attributes:
        counts: the cluster sizes to run, or empty for the scenario's default.
        skipped: the scenario's other sizes, if they are left out for lack of containers.
    """

    world: WorldName
    counts: Sequence[int]
    reason: WorldReason
    skipped: Sequence[int] = ()


@dataclass(frozen=True, slots=True)
class NamesTaken:
    """A refusal: the scenario needs temporary containers, and those of ``up`` have their names."""

    cluster: ClusterSpec


def choose_cluster(
    clusters: KnownClusters, options: ClusterOptions, scenario: Scenario
) -> ClusterChoice | NamesTaken:
    """Choose the current cluster, the requested world, running containers or local processes.

    The first of these that suits the scenario wins.
    """
    counts = options.counts
    current = clusters.current
    if current and not current.is_ordinary_docker and not obstacle_to(current, options, scenario):
        # Local processes of a scenario's other sizes need no `up`, so they run too.
        own_size = [current.node_count] if current.world == WorldName.DOCKER else []
        return ClusterChoice(current.world, counts or own_size, WorldReason.CURRENT_CLUSTER)
    if options.world == WorldName.DOCKER:
        return _requested_containers(clusters, options, scenario)
    if options.world is not None:
        return ClusterChoice(options.world, counts, WorldReason.REQUESTED)
    if options.classes:
        return ClusterChoice(WorldName.LOCAL, counts, WorldReason.USERS_CLASSES)
    if scenario.protocol == ProtocolName.MULTI:
        return ClusterChoice(WorldName.LOCAL, counts, WorldReason.NEW_DISKS)
    if needs_own_cluster(scenario):
        return ClusterChoice(WorldName.LOCAL, counts, WorldReason.UNSAFE_NODES)
    return _running_containers_or_local(clusters.ordinary_containers, options, scenario)


def _requested_containers(
    clusters: KnownClusters, options: ClusterOptions, scenario: Scenario
) -> ClusterChoice | NamesTaken:
    if options.classes or needs_own_cluster(scenario):
        for cluster in clusters.throwaway_containers:
            if cluster.node_count in options.sizes_for(scenario):
                return NamesTaken(cluster)
    elif not options.counts:
        # Usually only some sizes exist, because `make up` creates one cluster at a time.
        sizes = [count for count in scenario.node_counts if count in clusters.existing_sizes]
        skipped = _other_sizes(scenario, sizes) if sizes else []
        return ClusterChoice(WorldName.DOCKER, sizes, WorldReason.REQUESTED, skipped)
    return ClusterChoice(WorldName.DOCKER, options.counts, WorldReason.REQUESTED)


def _running_containers_or_local(
    running: Sequence[ClusterSpec], options: ClusterOptions, scenario: Scenario
) -> ClusterChoice:
    if not running:
        return ClusterChoice(WorldName.LOCAL, options.counts, WorldReason.NO_CONTAINERS)
    fitting = [spec for spec in running if spec.node_count in options.sizes_for(scenario)]
    if not fitting:
        return ClusterChoice(WorldName.LOCAL, options.counts, WorldReason.CONTAINERS_OF_OTHER_SIZE)
    sizes = [spec.node_count for spec in fitting if spec.protocol != ProtocolName.MULTI]
    if not sizes:
        return ClusterChoice(
            WorldName.LOCAL, options.counts, WorldReason.CONTAINERS_OF_OTHER_PROTOCOL
        )
    skipped = [] if options.counts else _other_sizes(scenario, sizes)
    return ClusterChoice(WorldName.DOCKER, sizes, WorldReason.CONTAINERS_ARE_UP, skipped)


def _other_sizes(scenario: Scenario, sizes: Sequence[int]) -> list[int]:
    return [count for count in scenario.node_counts if count not in sizes]


def obstacle_to(
    cluster: ClusterSpec, options: ClusterOptions, scenario: Scenario
) -> Obstacle | None:
    """Return the reason why a scenario cannot use a running cluster, or ``None`` if it can."""
    if scenario.protocol == ProtocolName.MULTI:
        return Obstacle.NEEDS_NEW_DISKS
    if cluster.protocol == ProtocolName.MULTI:
        return Obstacle.OTHER_PROTOCOL
    if not can_run_classes(scenario):
        return Obstacle.NEEDS_VARIANT
    if options.classes != cluster.classes:
        return Obstacle.OTHER_CLASSES
    if cluster.variant and not cluster.classes:
        return Obstacle.UNKNOWN_CLASSES
    if scenario.manual != cluster.manual:
        return Obstacle.NEEDS_MANUAL if scenario.manual else Obstacle.NEEDS_AUTOMATIC
    if has_disk_faults(scenario):
        return Obstacle.NEEDS_DISK_FAULTS
    if scenario.quorums:
        return Obstacle.NEEDS_QUORUMS
    if cluster.node_count not in options.sizes_for(scenario):
        return Obstacle.OTHER_SIZE
    return None


def can_run_classes(scenario: Scenario) -> bool:
    """Return whether a user's classes can replace the code that a scenario names."""
    return scenario.protocol != ProtocolName.MULTI and scenario.variant in {None, OWN_CLASSES}
