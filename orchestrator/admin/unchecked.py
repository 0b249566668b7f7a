"""The places where a cluster may exist unseen, because a command could not look there.

Each function returns a sentence for each such place, with the cause and the remedy.
"""

from collections.abc import Sequence
from itertools import takewhile

from orchestrator.admin.current import started_clusters
from orchestrator.backends.docker.probe import engine_problem
from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import read_problem
from paxos.worlds import WorldName


def unchecked_clusters(paths: LabPaths, world: WorldName | None) -> list[str]:
    """Say which running clusters of a world, or of both worlds, cannot be seen."""
    live_runs = _sentences("Live runs", read_problem(paths, paths.state / "live"))
    return live_runs + _unchecked_containers(world)


def unchecked_disks(paths: LabPaths, world: WorldName | None) -> list[str]:
    """Say whether the disks of local processes cannot be seen."""
    if world == WorldName.DOCKER:
        return []
    problem = read_problem(paths, paths.state / "local", "[0-9]*", "[0-9]*/n[0-9]")
    return _sentences("Local disks", problem)


def unchecked_newer_containers(
    paths: LabPaths, world: WorldName | None, spec: ClusterSpec
) -> list[str]:
    """Say whether unseen containers, which ``up`` started later, may be the current cluster."""
    later = takewhile(
        lambda other: (other.world, other.node_count) != (spec.world, spec.node_count),
        started_clusters(paths),
    )
    return (
        _unchecked_containers(world)
        if any(other.world == WorldName.DOCKER for other in later)
        else []
    )


def incomplete_search_error(unchecked: Sequence[str], how_to_start: str) -> LabError:
    """Return the error for a command that needs a cluster, and could not look everywhere."""
    return LabError(
        f"cannot tell whether there is a cluster. {' '.join(unchecked)} "
        f"If there is none, {how_to_start}"
    )


def _unchecked_containers(world: WorldName | None) -> list[str]:
    return [] if world == WorldName.LOCAL else _sentences("Containers", engine_problem())


def _sentences(subject: str, problem: str) -> list[str]:
    return [f"{subject} were not checked ({problem})."] if problem else []
