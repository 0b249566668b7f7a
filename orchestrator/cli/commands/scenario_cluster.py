"""The choice of a scenario's cluster and code, given the lab directory's current cluster."""

from collections.abc import Sequence
from contextlib import AbstractContextManager

from orchestrator.admin.current import (
    RunningCluster,
    current_cluster,
    running_clusters,
    started_clusters,
)
from orchestrator.admin.live_session import borrowed
from orchestrator.admin.spec_wording import describe_cluster
from orchestrator.admin.unchecked import unchecked_newer_containers
from orchestrator.backends.base import Unsafe
from orchestrator.backends.selection import Choice, choose_world, needs_own_cluster
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import DEFAULT_NODE_COUNT
from orchestrator.cli.commands.current_code import need_current_code
from orchestrator.harness.placement import DefaultPlacement
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.classes_warning import classes_warning
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.paths import LabPaths
from paxos.events.rules import OWN_CLASSES
from paxos.protocols import MULTI
from paxos.scenario import Scenario


class Placement:
    """The cluster and the code for the scenarios of one command.

    Args:
        world: the user's ``--world``, if given.
        counts: the user's ``--nodes``, if given.
        classes: the user's ``--classes``, if given.

    Attributes:
        cluster: the running cluster that the options select. Without options, the current one.
        classes: the classes that the scenarios run. By default, those of that cluster.

    Raises:
        LabError: the scenarios would run that cluster's classes, whose file has since been edited.
    """

    def __init__(
        self,
        paths: LabPaths,
        scenarios: Sequence[Scenario],
        world: str | None,
        counts: Sequence[int],
        classes: ClassesFile | None,
    ) -> None:
        self._paths = paths
        self._world = world
        self._counts = counts
        node_count = counts[0] if len(counts) == 1 else None
        self.cluster = None if world == "sim" else current_cluster(paths, world, node_count)
        self.classes = classes
        if classes is None and self.cluster and all(map(_can_run_classes, scenarios)):
            self.classes = self.cluster.spec.classes
            if self.classes and (outdated := classes_warning(self.classes, "")):
                raise LabError(outdated)

    def throwaway_cluster(self, scenario: Scenario, node_count: int) -> ClusterSpec | None:
        """Return the running cluster with throwaway disks that a run uses, if any."""
        if self.cluster is None or self._obstacle(self.cluster, scenario):
            return None
        spec = self.cluster.spec
        return spec if spec.is_throwaway and spec.node_count == node_count else None

    def unsafe_for(self, scenario: Scenario, node_count: int) -> Unsafe:
        """Return the settings of a run's cluster, which may be one with throwaway disks."""
        spec = self.throwaway_cluster(scenario, node_count)
        if spec is None:
            return DefaultPlacement(self.classes).unsafe_for(scenario, node_count)
        return spec.borrowed().unsafe

    def state_hints(self, world: str, node_count: int, unsafe: Unsafe) -> ClusterHints | None:
        """Return the options with which ``state`` reads a run's disks, or ``None`` if it cannot."""
        if unsafe and not unsafe.reuses_disks:
            return None
        selected = current_cluster(self._paths, world, node_count)
        if selected and selected.spec.is_throwaway != bool(unsafe):
            # Even with options, `state` would show another cluster of this world and size.
            return None
        current = current_cluster(self._paths)
        if current is None:
            return DefaultPlacement(self.classes).state_hints(world, node_count, unsafe)
        if current == selected:
            return ClusterHints()
        if node_count == DEFAULT_NODE_COUNT and current_cluster(self._paths, world) == selected:
            return ClusterHints(world)
        return ClusterHints(world, node_count)

    def borrow(self, runs: Sequence[tuple[Scenario, str, int]]) -> AbstractContextManager[None]:
        """Free the running clusters that these runs use, as :func:`borrowed` does.

        Raises:
            LabError: the containers of one of them have older code.
        """
        ordinary = []
        throwaway = None
        for scenario, world, count in runs:
            if spec := self.throwaway_cluster(scenario, count):
                throwaway = spec
            elif not needs_own_cluster(scenario):
                ordinary.append((world, count))
        for world, count in dict.fromkeys(ordinary):
            need_current_code(world, count)
        if throwaway:
            need_current_code(throwaway.world, throwaway.node_count, throwaway.unsafe)
        return borrowed(self._paths, ordinary, throwaway=throwaway)

    def choose(self, scenario: Scenario) -> Choice:
        """Choose a scenario's world and cluster sizes.

        Raises:
            LabError: the scenario needs temporary containers, and those of ``up`` have their names.
        """
        cluster = self.cluster
        world = self._world
        if (
            cluster
            and not self._obstacle(cluster, scenario)
            and not cluster.spec.is_ordinary_docker
        ):
            spec = cluster.spec
            # Local processes of a scenario's other sizes need no `up`, so they run too.
            counts = self._counts or ([spec.node_count] if spec.world == "docker" else [])
            why = f"World: {spec.world} (the current cluster, {describe_cluster(cluster.spec)})."
            unchecked = unchecked_newer_containers(self._paths, world, spec)
            return Choice(spec.world, counts, " ".join([why, *unchecked]))
        if world == "docker" and (self.classes or needs_own_cluster(scenario)):
            self._require_free_containers(scenario)
        if self.classes:
            why = "World: local processes, the default for your classes."
            return Choice(world or "local", self._counts, why)
        return choose_world(world, scenario, self._counts)

    def notice(self, scenario: Scenario, world: str) -> str:
        """Say why a scenario does not use the current cluster, and what it uses; else return ""."""
        if self.cluster and (obstacle := self._obstacle(self.cluster, scenario)):
            unused = self.cluster
        elif (current := current_with_other_code(self._paths)) and current != self.cluster:
            unused = current
            obstacle = "the options select other nodes"
        else:
            return ""
        place = {"sim": "in the simulator", "local": "on local processes"}
        code = f"the variant {scenario.variant}" if scenario.variant else "the built-in code"
        return (
            f"Not using the current cluster ({describe_cluster(unused.spec)}), because {obstacle}. "
            f"Instead, {self.classes.name if self.classes else code} runs "
            f"{place.get(world, 'on other containers')}."
        )

    def _obstacle(self, cluster: RunningCluster, scenario: Scenario) -> str:
        """Return the reason why a scenario cannot use a cluster, or "" if it can."""
        if scenario.protocol == MULTI.name:
            return "a Multi-Paxos scenario needs new disks"
        spec = cluster.spec
        needed = Unsafe.of(scenario)
        counts = self._counts or scenario.node_counts
        if spec.protocol == MULTI.name:
            return "the scenario runs single-decree Paxos"
        if not _can_run_classes(scenario):
            return "the scenario runs a broken variant"
        if self.classes != spec.classes:
            return "its nodes do not run the code of --classes"
        if spec.variant and not spec.classes:
            return "state/current.json has no record of its classes"
        if needed.manual and not spec.manual:
            return "the scenario needs new nodes with manual delivery"
        if spec.manual and not needed.manual:
            return "its messages wait for manual delivery"
        if needed.faults:
            return "the scenario injects disk faults"
        if needed.quorums:
            return "the scenario has its own quorum sizes"
        if spec.node_count not in counts:
            return f"the scenario needs {' or '.join(map(str, counts))} nodes"
        return ""

    def _require_free_containers(self, scenario: Scenario) -> None:
        counts = self._counts or scenario.node_counts
        for cluster in running_clusters(self._paths, "docker"):
            if cluster.spec.is_throwaway and cluster.spec.node_count in counts:
                down = ClusterHints("docker", cluster.spec.node_count).make("down")
                raise LabError(
                    f"{scenario.name} needs new temporary containers, but the "
                    f"{describe_cluster(cluster.spec)} have their names; remove those with `{down}`, "
                    f"or use {local_processes()}"
                )


def _can_run_classes(scenario: Scenario) -> bool:
    return scenario.protocol != MULTI.name and scenario.variant in {None, OWN_CLASSES}


def current_with_other_code(paths: LabPaths) -> RunningCluster | None:
    """Return the current cluster if it runs a user's classes or a broken variant."""
    # Read the record first, so that a simulated run does not usually wait for the Docker engine.
    specs = [spec for spec in started_clusters(paths) if spec.variant]
    current = current_cluster(paths) if specs else None
    return current if current and current.spec in specs else None
