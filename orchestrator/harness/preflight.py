"""Preflight check that a scenario can run while some nodes are unavailable.

No single step says which nodes a scenario needs. The answer depends on the messages that the
scenario holds back, the links that it cuts and the results that it expects. So the scenario is
first run in the simulator with the same nodes missing. There, waiting for a timeout takes no real
time.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from orchestrator.backends.membership import Membership
from orchestrator.harness.simulator import DryRun
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import option
from paxos.scenario import model as do
from paxos.scenario.multi.actions import NewDisk, RestoreDisk
from paxos.worlds import WorldName

ONLY_VIRTUAL: Final = (
    f"only the simulator can recover a node during a run; use {option('world', WorldName.SIM)}"
)
_SEEDS: Final = range(3)


class NodesUnavailable(LabError):
    """A scenario needs a node that is unavailable, or the vote of a non-voting node.

    Attributes:
        lack: a sentence that says what is needed, without the advice.
    """

    def __init__(
        self, scenario: do.Scenario, membership: Membership, needed: Iterable[str]
    ) -> None:
        needs = ", and ".join(
            f"{node}, which is unavailable"
            if node in membership.out
            else f"the vote of {node}, "
            + ("which is a spare" if node in membership.spares else "whose disk was replaced")
            for node in needed
        )
        self.lack = f"{scenario.name} needs {needs}."
        self.way_out = (
            f"The simulator always has all nodes ({option('world', WorldName.SIM)}). "
            f"{membership.repair_advice()}"
        )
        super().__init__(f"{self.lack} Nothing was run. {self.way_out}")


def cast(scenario: do.Scenario, membership: Membership, dry_run: DryRun | None) -> do.Scenario:
    """Return the scenario with "all" narrowed to the available nodes.

    Without ``dry_run``, a scenario is refused only if a step acts on an unavailable node.

    Raises:
        NodesUnavailable: the available nodes are not enough to run the scenario.
    """
    if membership.is_complete:
        return scenario
    commanded_nodes = {node for step in scenario.steps for node in commanded(step.action)}
    if needed := [node for node in membership.out if node in commanded_nodes]:
        raise NodesUnavailable(scenario, membership, needed)
    if dry_run and _fails_for_missing_nodes(scenario, membership, dry_run):
        lacking = [node for node in membership.members if node not in membership.voters]
        indispensable = [
            node
            for node in lacking
            if _fails_for_missing_nodes(scenario, _lacking_only(node, membership), dry_run)
        ]
        raise NodesUnavailable(scenario, membership, indispensable or lacking)
    return _narrowed(scenario, membership)


def is_virtual(action: do.Action) -> bool:
    """Return whether only the simulator can carry out an action; see :data:`ONLY_VIRTUAL`."""
    return isinstance(action, do.DiskFault) and action.fault == "recover"


def commanded(action: do.Action) -> tuple[str, ...]:
    """Return the nodes whose processes a step acts on."""
    match action:
        case do.Propose() | do.Measure():
            return (action.at,)
        case do.Command():
            return action.nodes
        case (
            do.Failpoint() | do.DiskFault() | do.Exits() | do.Refuses() | NewDisk() | RestoreDisk()
        ):
            return (action.node,)
        case _:
            return ()


def _fails_for_missing_nodes(
    scenario: do.Scenario, membership: Membership, dry_run: DryRun
) -> bool:
    """Return whether a step or expectation fails that would pass with all nodes available."""
    all_available = Membership(membership.world, membership.members)
    for seed in _SEEDS:
        failed = dry_run(_narrowed(scenario, membership), membership, seed)
        if failed and failed - dry_run(scenario, all_available, seed):
            return True
    return False


def _lacking_only(node: str, membership: Membership) -> Membership:
    """Return a membership in which only this node is unavailable or non-voting."""
    if node in membership.out:
        return replace(membership, out={node: membership.out[node]}, non_voting=(), spares=())
    if node in membership.spares:
        return replace(membership, out={}, non_voting=(), spares=(node,))
    return replace(membership, out={}, non_voting=(node,), spares=())


def _narrowed(scenario: do.Scenario, membership: Membership) -> do.Scenario:
    def step(original: do.Step) -> do.Step:
        match original.action:
            case do.Learned(by=()):
                return replace(original, action=replace(original.action, by=membership.present))
            case do.Command(nodes=()):
                return replace(original, action=replace(original.action, nodes=membership.present))
            case _:
                return original

    def expectation(original: do.Expectation) -> do.Expectation:
        if (
            membership.out
            and isinstance(original.what, do.LearnedExpectation)
            and not original.what.by
        ):
            fact = f"{original.fact} (without {', '.join(membership.out)})"
            return do.Expectation(replace(original.what, by=membership.present), fact)
        return original

    return replace(
        scenario,
        steps=tuple(map(step, scenario.steps)),
        expectations=tuple(map(expectation, scenario.expectations)),
    )
