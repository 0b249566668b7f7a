"""Expectations that are met whatever the nodes do."""

import math
from collections.abc import Iterator
from typing import Final

from orchestrator.scenarios.slips.inputs import Inputs
from orchestrator.scenarios.slips.slip import ScenarioWarning
from paxos.events import logged_value
from paxos.events.event_format import NO_BALLOT
from paxos.scenario import IndexedEvents, Scenario
from paxos.scenario import model as do
from paxos.scenario.multi.actions import Reply

_PERCENTAGES: Final = ("success_percent", "windows_percent")


def vacuous_expectations(
    scenario: Scenario, inputs: Inputs, members: tuple[str, ...], log: IndexedEvents
) -> Iterator[ScenarioWarning]:
    """Yield an error for each entry of ``expectations`` that cannot fail."""
    for number, expectation in enumerate(scenario.expectations):
        if reason := _why_always_met(expectation.what, inputs, members, log):
            text = f"this expectation tests nothing, because {reason}"
            yield ScenarioWarning(("expectations", number), text, is_error=True, check_index=number)


def _why_always_met(
    expected: do.Expected, inputs: Inputs, members: tuple[str, ...], log: IndexedEvents
) -> str | None:
    match expected:
        case do.NotChosen(value, instance) if not _was_accepted(log, instance, value):
            return inputs.why_unproposed(instance, value)
        case do.Acceptor(promised=None, accepted=None, value=None):
            return "it names no state; add `promised`, `accepted` or `value`"
        case do.Acceptor(_, promised, accepted, None, instance):
            is_empty = {promised, accepted} <= {None, NO_BALLOT}
            return inputs.why_unproposed(instance) if is_empty else None
        case do.Answer(_, outcomes, None, None, None) | Reply(
            _, outcomes, None, None, None, None, None
        ) if set(outcomes) == set(do.OUTCOMES):
            # A request without a reply ends as `unknown` when the run ends.
            return "every request ends as ok, failed or unknown; leave out an outcome"
        case do.Measured():
            return _why_within_bounds(expected, inputs)
        case do.Voters(nodes) if set(nodes) == set(members) and not inputs.changes_membership:
            return "no step changes the voters; use `add` or `remove` in a step, or leave it out"
        case _:
            return None


def _was_accepted(log: IndexedEvents, instance: str, value: str | None) -> bool:
    """Return whether an acceptor stored a value, or any value. A user's class may invent one."""
    number = log.instances[instance]
    stored = (e.get("accepted") for e in log.of("state_persisted") if e["instance"] == number)
    return any(
        proposal and (value is None or proposal["value"] == logged_value(value))
        for proposal in stored
    )


def _why_within_bounds(measured: do.Measured, inputs: Inputs) -> str | None:
    if measured.figure in _PERCENTAGES:
        highest = 100
    elif measured.figure in do.OUTCOMES:
        measures = (action for action in inputs.actions if isinstance(action, do.Measure))
        highest = max(measure.proposals for measure in measures if measure.row == measured.row)
    else:
        return None  # The other statistics are missing unless a value is chosen, so they can fail.
    least = 0 if measured.least is None else measured.least
    most = math.inf if measured.most is None else measured.most
    if least <= 0 and most >= highest:
        return (
            f"{measured.figure} is always from 0 to {highest} in this row; "
            f"write a `least` above 0, or a `most` below {highest}"
        )
    return None
