"""A scenario together with the cluster on which it will run."""

from dataclasses import dataclass

from orchestrator.backends.spec import ClusterSpec, DiskUse, code_of
from orchestrator.utils.classes_file import ClassesFile
from paxos.protocols import ProtocolName
from paxos.scenario import Scenario
from paxos.scenario.model import DiskFault
from paxos.scenario.multi.election import allows_pre_vote
from paxos.worlds import WorldName


@dataclass(frozen=True, slots=True)
class PlannedRun:
    """One run of a scenario. For a simulated run, the spec's world is ``sim``."""

    scenario: Scenario
    spec: ClusterSpec


def plan_run(
    scenario: Scenario, world: WorldName, node_count: int, classes: ClassesFile | None = None
) -> PlannedRun:
    """Plan a run on the ordinary cluster, or on a temporary one if the scenario needs that."""
    if not (classes or needs_own_cluster(scenario)):
        return PlannedRun(scenario, ClusterSpec(world, node_count))
    is_multi = scenario.protocol == ProtocolName.MULTI
    disk_faults = has_disk_faults(scenario)
    spec = ClusterSpec(
        world,
        node_count,
        protocol=scenario.protocol,
        code=code_of(scenario.variant, classes),
        disks=DiskUse.TEMPORARY,
        manual=scenario.manual,
        quorums=scenario.quorums,
        pre_vote=not is_multi or allows_pre_vote(scenario),
        disk_faults=disk_faults,
        run_name=scenario.name if disk_faults or is_multi else "",
    )
    return PlannedRun(scenario, spec)


def needs_own_cluster(scenario: Scenario) -> bool:
    """Return whether a scenario needs unsafe settings or new disks.

    A Multi-Paxos scenario always needs new disks, because its replicated log must start at slot 1.
    """
    is_unsafe = scenario.variant or scenario.manual or scenario.quorums or has_disk_faults(scenario)
    return bool(is_unsafe) or scenario.protocol == ProtocolName.MULTI


def has_disk_faults(scenario: Scenario) -> bool:
    """Return whether a step of the scenario injects a disk fault."""
    return any(isinstance(step.action, DiskFault) for step in scenario.steps)
