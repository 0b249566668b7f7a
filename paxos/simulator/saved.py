"""Export of a fuzzer run as a scenario that reproduces it."""

from typing import Any

from paxos.events.quorums import sizes_field
from paxos.events.rules import rule_label
from paxos.quorums import overlap_warning
from paxos.scenario import VERSION, Names
from paxos.scenario.steps import write_step
from paxos.simulator.fuzz import Outcome
from paxos.simulator.implementation import Implementation
from paxos.simulator.seed_loop import LIVENESS
from paxos.worlds import WorldName


def as_scenario(outcome: Outcome, implementation: Implementation) -> dict[str, Any]:
    """Return the plain data of a scenario that repeats the run and has the same result.

    It names the simulator and the plan's seed, with which each command follows exactly the same
    event as in the original run.
    """
    plan = outcome.plan
    rule = rule_label(str(outcome.rule))
    failure = "does not decide in time" if outcome.rule == LIVENESS else f"violates {rule}"
    subject = "The protocol" if implementation.name is None else implementation.name
    data: dict[str, Any] = {
        "version": VERSION,
        "title": f"{subject} {failure} (found by the fuzzer with seed {plan.seed})",
        "predict": "Which event is the first that should not happen?",
        "world": WorldName.SIM.value,
        "seed": plan.seed,
        "nodes": plan.node_count,
        **sizes_field(implementation.roles.quorums),
        "instances": list(plan.instances),
    }
    if outcome.rule == "agreement" and overlap_warning(
        implementation.roles.quorums, plan.node_count
    ):
        data["breaks"] = outcome.rule
    if implementation.name is not None:
        data["variant"] = implementation.name
        data["breaks"] = outcome.rule
    if plan.settings:
        data["settings"] = dict(plan.settings)
    names = Names(plan.members, plan.instances)
    data["steps"] = [write_step(step, names) for step in outcome.steps]
    data["expectations"] = []
    data["must_happen"] = [
        {"fact": "a client proposed a value", "lines": {"event": "propose_invoked"}},
    ]
    classes = "Run it with --classes FILE. " if implementation.is_user_code else ""
    data["notice"] = (
        f"{classes}Each command waits for a particular event "
        "of the original run, and that event may never occur with another seed."
    )
    return data
