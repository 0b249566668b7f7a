"""The plan of a command's runs: which scenarios run, in which world, and on how many nodes."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace

from orchestrator.cli import other_parts
from orchestrator.cli.commands.scenario_cluster import Placement
from orchestrator.cli.commands.scenario_cluster_wording import skipped_sentence
from orchestrator.harness.planned_run import PlannedRun
from orchestrator.harness.session import counts_for
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import option
from orchestrator.utils.seeds import new_seed
from paxos.events.rules import OWN_CLASSES
from paxos.quorums import NOT_WITH_VARIANT
from paxos.runner.script import is_recorded_wait
from paxos.scenario import Scenario
from paxos.worlds import WorldName


@dataclass
class Plan:
    """The runs that a command has planned, and what to print before them.

    Attributes:
        notices: warnings that are printed at every verbosity.
        remarks: the chosen worlds and the skipped sizes.
    """

    runs: list[PlannedRun] = field(default_factory=list)
    notices: list[str] = field(default_factory=list)
    remarks: list[str] = field(default_factory=list)


def choose_world_and_seed(
    scenarios: Sequence[Scenario], world: WorldName | None, seed: int | None
) -> tuple[WorldName | None, int | None]:
    """Fill in the options that the user did not give, from the file if there is only one.

    Raises:
        LabError: a seed was given for real nodes, or a scenario needs the simulator.
    """
    default_seed = None
    if len(scenarios) == 1:
        world = world or scenarios[0].world
        default_seed = scenarios[0].seed
    if world == WorldName.SIM:
        seed = default_seed if seed is None else seed
        return world, new_seed() if seed is None else seed
    for scenario in scenarios:
        if scenario.sandbox is not None or any(map(is_recorded_wait, scenario.steps)):
            its_seed = " and the seed of that run" if scenario.seed is None else ""
            raise LabError(
                f"{scenario.name} repeats a simulated run event by event, which real nodes "
                f"cannot do; run it with {option('world', WorldName.SIM)}{its_seed}"
            )
    if seed is not None:
        raise LabError(
            f"a seed only applies to the simulator; add {option('world', WorldName.SIM)}"
        )
    return world, None


def plan_runs(
    scenarios: Sequence[Scenario],
    placement: Placement,
    world: WorldName | None,
    adapt: Callable[[Scenario, int], Scenario] | None,
) -> Plan:
    """Choose the world and sizes of each scenario, and skip the scenarios that cannot run.

    Args:
        adapt: adapts a scenario, for a number of nodes, to the user's classes, if there are any.

    Raises:
        LabError: none of them can run, or one needs a user's classes that were not given.
    """
    plan = Plan()
    errors = []
    skipped_for_size = []
    for scenario in scenarios:
        if scenario.variant == OWN_CLASSES and placement.classes is None:
            raise LabError(
                f"{scenario.name} was saved from a run of a user's own classes; "
                f"give their file with {option('classes', 'FILE')}"
            )
        choice = placement.choose(scenario)
        try:
            node_counts = counts_for(scenario, choice.counts)
        except LabError as error:
            errors.append(error)
            skipped_for_size.append(scenario.name)
            continue
        try:
            for node_count in node_counts:
                adapted = scenario
                if adapt and scenario.sandbox is None:
                    adapted = adapt(scenario, node_count)
                plan.runs.append(placement.plan(adapted, choice.world, node_count))
        except LabError as error:
            errors.append(error)
            plan.notices.append(str(error))
            continue
        if notice := placement.notice(scenario, choice.world):
            plan.notices.append(notice)
        elif world is None:
            plan.remarks.append(placement.explain(scenario, choice))
        if choice.skipped:
            plan.remarks.append(skipped_sentence(choice, scenario))
    if not plan.runs:
        raise errors[0]
    if skipped_for_size:
        names = ", ".join(skipped_for_size)
        plan.remarks.append(f"Skipped, because they need a different number of nodes: {names}.")
    return plan


def with_variant(scenario: Scenario, variant: str) -> Scenario:
    """Return the scenario with a broken variant of Paxos, which is expected to violate a rule.

    Raises:
        LabError: the variant is unknown or belongs to the other protocol, or the scenario has its
            own quorum sizes.
    """
    # ``breaks`` marks a violation as expected. If the scenario names no rule, any rule will do.
    changed = replace(scenario, variant=variant, breaks=scenario.breaks or "a rule")
    # Look the variant up now, so that a wrong name fails before any node starts.
    other_parts.check_variant(variant, scenario.protocol)
    if scenario.quorums:
        raise LabError(f"{scenario.name} has quorum sizes, but {NOT_WITH_VARIANT}")
    return changed
