"""The choice of a scenario's cluster and code, given the lab directory's current cluster."""

from collections.abc import Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import cached_property

from orchestrator.admin.current import started_clusters
from orchestrator.admin.discovery import FoundCluster, current_cluster, list_clusters
from orchestrator.admin.live_session import borrowed
from orchestrator.admin.unchecked import unchecked_newer_containers
from orchestrator.backends.docker import inventory
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.backends.topology import DEFAULT_NODE_COUNT
from orchestrator.cli.commands import scenario_cluster_wording as wording
from orchestrator.cli.commands.current_code import need_current_code
from orchestrator.harness.cluster_choice import (
    ClusterChoice,
    ClusterOptions,
    NamesTaken,
    Obstacle,
    WorldReason,
    can_run_classes,
    choose_cluster,
    obstacle_to,
)
from orchestrator.harness.planned_run import PlannedRun, plan_run
from orchestrator.harness.session import default_state_hints
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.classes_warning import classes_warning
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.scenario import Scenario
from paxos.worlds import WorldName


class _LabClusters:
    """The clusters of a lab directory, each list read at most once. Implements ``KnownClusters``."""

    def __init__(self, paths: LabPaths, world: WorldName | None, counts: Sequence[int]) -> None:
        self._paths = paths
        node_count = counts[0] if len(counts) == 1 else None
        cluster = None if world == WorldName.SIM else current_cluster(paths, world, node_count)
        self.current = cluster.spec if cluster else None

    @cached_property
    def ordinary_containers(self) -> list[ClusterSpec]:
        return inventory.running_containers()

    @cached_property
    def throwaway_containers(self) -> list[ClusterSpec]:
        specs = (cluster.spec for cluster in list_clusters(self._paths, WorldName.DOCKER))
        return [spec for spec in specs if spec.is_throwaway]

    @cached_property
    def existing_sizes(self) -> list[int]:
        return inventory.sizes_with_containers()


class Placement:
    """The cluster and the code for the scenarios of one command.

    Args:
        world: the user's ``--world``, if given.
        counts: the user's ``--nodes``, if given.
        classes: the user's ``--classes``, if given.

    Attributes:
        classes: the classes that the scenarios run. By default, those of the running cluster that
            the options select.

    Raises:
        LabError: the scenarios would run that cluster's classes, whose file has since been edited.
    """

    def __init__(
        self,
        paths: LabPaths,
        scenarios: Sequence[Scenario],
        world: WorldName | None,
        counts: Sequence[int],
        classes: ClassesFile | None,
    ) -> None:
        self._paths = paths
        self._clusters = _LabClusters(paths, world, counts)
        current = self._clusters.current
        if classes is None and current and all(map(can_run_classes, scenarios)):
            classes = current.classes
            if classes and (outdated := classes_warning(classes, "")):
                raise LabError(outdated)
        self.classes = classes
        self._options = ClusterOptions(world, counts, classes)

    def plan(self, scenario: Scenario, world: WorldName, node_count: int) -> PlannedRun:
        """Plan a run, on the throwaway disks of the current cluster if the scenario fits it."""
        current = self._clusters.current
        if (
            current
            and current.is_throwaway
            and current.node_count == node_count
            and not obstacle_to(current, self._options, scenario)
        ):
            # The local nodes of a scenario always take free ports.
            return PlannedRun(scenario, replace(current.borrowed(), port_base=None))
        return plan_run(scenario, world, node_count, self.classes)

    def state_hints(self, spec: ClusterSpec) -> ClusterHints | None:
        """Return the options with which ``state`` reads a run's disks, or ``None`` if it cannot."""
        if spec.disks is DiskUse.TEMPORARY:
            return None
        world = spec.world
        node_count = spec.node_count
        selected = current_cluster(self._paths, world, node_count)
        if selected and selected.spec.is_throwaway != spec.is_throwaway:
            # Even with options, `state` would show another cluster of this world and size.
            return None
        current = current_cluster(self._paths)
        if current is None:
            return default_state_hints(spec)
        if current == selected:
            return ClusterHints()
        if node_count == DEFAULT_NODE_COUNT and current_cluster(self._paths, world) == selected:
            return ClusterHints(world)
        return ClusterHints(world, node_count)

    def borrow(self, runs: Sequence[PlannedRun]) -> AbstractContextManager[None]:
        """Free the running clusters that these runs use, as :func:`borrowed` does.

        Raises:
            LabError: the containers of one of them have older code.
        """
        specs = dict.fromkeys(run.spec for run in runs if run.spec.disks is not DiskUse.TEMPORARY)
        for spec in specs:
            need_current_code(spec)
        ordinary = [(spec.world, spec.node_count) for spec in specs if not spec.is_throwaway]
        throwaway = self._clusters.current if any(spec.is_throwaway for spec in specs) else None
        return borrowed(self._paths, ordinary, throwaway=throwaway)

    def choose(self, scenario: Scenario) -> ClusterChoice:
        """Choose a scenario's world and cluster sizes.

        Raises:
            LabError: the scenario needs temporary containers, and those of ``up`` have their names.
        """
        choice = choose_cluster(self._clusters, self._options, scenario)
        if isinstance(choice, NamesTaken):
            raise wording.names_taken_error(choice, scenario)
        return choice

    def explain(self, scenario: Scenario, choice: ClusterChoice) -> str:
        """Say why a scenario runs in its world."""
        sentences = [wording.reason_sentence(choice, self._clusters, self._options, scenario)]
        if choice.reason is WorldReason.CURRENT_CLUSTER and (current := self._clusters.current):
            sentences += unchecked_newer_containers(self._paths, self._options.world, current)
        return " ".join(sentences)

    def notice(self, scenario: Scenario, world: WorldName) -> str:
        """Say why a scenario does not use the current cluster, and what it uses; else return ""."""
        selected = self._clusters.current
        if selected and (obstacle := obstacle_to(selected, self._options, scenario)):
            unused = selected
        elif (current := current_with_other_code(self._paths)) and current.spec != selected:
            unused = current.spec
            obstacle = Obstacle.NOT_SELECTED
        else:
            return ""
        return wording.unused_cluster_notice(unused, obstacle, self._options, scenario, world)


def current_with_other_code(paths: LabPaths) -> FoundCluster | None:
    """Return the current cluster if it runs a user's classes or a broken variant."""
    # Read the record first, so that a simulated run does not usually wait for the Docker engine.
    specs = [spec for spec in started_clusters(paths) if spec.variant]
    current = current_cluster(paths) if specs else None
    return current if current and current.spec in specs else None
