"""The sentences that explain which cluster a scenario runs on, and why."""

from collections.abc import Iterable
from typing import Final

from orchestrator.admin.spec_wording import describe_cluster
from orchestrator.backends.docker.probe import engine_problem
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness.cluster_choice import (
    ClusterChoice,
    ClusterOptions,
    KnownClusters,
    NamesTaken,
    Obstacle,
    WorldReason,
)
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from paxos.scenario import Scenario
from paxos.worlds import WorldName

_OBSTACLES: Final = {
    Obstacle.NEEDS_NEW_DISKS: "a Multi-Paxos scenario needs new disks",
    Obstacle.OTHER_PROTOCOL: "the scenario runs single-decree Paxos",
    Obstacle.NEEDS_VARIANT: "the scenario runs a broken variant",
    Obstacle.OTHER_CLASSES: "its nodes do not run the code of --classes",
    Obstacle.UNKNOWN_CLASSES: "state/current.json has no record of its classes",
    Obstacle.NEEDS_MANUAL: "the scenario needs new nodes with manual delivery",
    Obstacle.NEEDS_AUTOMATIC: "its messages wait for manual delivery",
    Obstacle.NEEDS_DISK_FAULTS: "the scenario injects disk faults",
    Obstacle.NEEDS_QUORUMS: "the scenario has its own quorum sizes",
    Obstacle.OTHER_SIZE: "the scenario needs {sizes} nodes",
    Obstacle.NOT_SELECTED: "the options select other nodes",
}
_PLACES: Final = {
    WorldName.SIM: "in the simulator",
    WorldName.LOCAL: "on local processes",
    WorldName.DOCKER: "on other containers",
}


def reason_sentence(
    choice: ClusterChoice, clusters: KnownClusters, options: ClusterOptions, scenario: Scenario
) -> str:
    """Name the chosen world, and give the reason."""
    match choice.reason:
        case WorldReason.CURRENT_CLUSTER:
            assert clusters.current is not None, "the chosen cluster must exist"
            current = describe_cluster(clusters.current)
            return f"World: {choice.world} (the current cluster, {current})."
        case WorldReason.REQUESTED:
            return f"World: {choice.world}, as requested."
        case WorldReason.USERS_CLASSES:
            return "World: local processes, the default for your classes."
        case WorldReason.NEW_DISKS:
            return "World: local processes, on new disks."
        case WorldReason.UNSAFE_NODES:
            return "World: local processes, the default for unsafe nodes."
        case WorldReason.NO_CONTAINERS:
            if problem := engine_problem():
                return f"World: local processes. Containers were not checked ({problem})."
            return "World: local processes (no containers are up; `make up` starts them)."
        case WorldReason.CONTAINERS_OF_OTHER_SIZE:
            up = _joined(", ", (spec.node_count for spec in clusters.ordinary_containers))
            needed = _joined(" or ", options.sizes_for(scenario))
            return (
                f"World: local processes (a cluster of {up} is up; this run needs {needed} nodes)."
            )
        case WorldReason.CONTAINERS_OF_OTHER_PROTOCOL:
            return "World: local processes (the containers run Multi-Paxos)."
        case WorldReason.CONTAINERS_ARE_UP:
            return f"World: docker (a cluster of {_joined(', ', choice.counts)} is up)."


def skipped_sentence(choice: ClusterChoice, scenario: Scenario) -> str:
    """Name the sizes for which no containers exist."""
    sizes = _joined(", ", choice.skipped)
    return f"Skipped: {scenario.name} with {sizes} nodes, because no such cluster is up."


def unused_cluster_notice(
    unused: ClusterSpec,
    obstacle: Obstacle,
    options: ClusterOptions,
    scenario: Scenario,
    world: WorldName,
) -> str:
    """Say why a scenario does not use the current cluster, and what it uses instead."""
    reason = _OBSTACLES[obstacle].format(sizes=_joined(" or ", options.sizes_for(scenario)))
    code = f"the variant {scenario.variant}" if scenario.variant else "the built-in code"
    return (
        f"Not using the current cluster ({describe_cluster(unused)}), because {reason}. "
        f"Instead, {options.classes.name if options.classes else code} runs {_PLACES[world]}."
    )


def names_taken_error(taken: NamesTaken, scenario: Scenario) -> LabError:
    """Return the error for a scenario whose temporary containers cannot be created."""
    down = ClusterHints(WorldName.DOCKER, taken.cluster.node_count).make("down")
    return LabError(
        f"{scenario.name} needs new temporary containers, but the "
        f"{describe_cluster(taken.cluster)} have their names; remove those with `{down}`, "
        f"or use {local_processes()}"
    )


def _joined(separator: str, counts: Iterable[int]) -> str:
    return separator.join(map(str, counts))
