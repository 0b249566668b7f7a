"""Scripts: lists of commands, each with the moment at which to run it.

Every source of commands is converted to a script:

==========  ==========================================================================
scenario    each step at once; a ``wait`` is a separate step with a number and heading
recipe      after a given number of events in the run
fuzz plan   a given number of events after the previous command
live run    at once
==========  ==========================================================================

Any run can be saved as a scenario, because :func:`sight_of` turns an event into a ``wait`` step.
"""

from collections.abc import Iterable
from typing import Final, NamedTuple

from paxos.events import Event
from paxos.scenario import Scenario, Step
from paxos.scenario import model as do
from paxos.scenario.pattern import Is, Pattern

"""The command type: ``Step``, unless a format has commands that scenarios lack."""

LONGEST_WAIT_S: Final = 600
"""The time limit of a ``wait`` from :func:`sight_of`. Long waits are free in virtual time."""


class AtEvent(NamedTuple):
    """The moment when the run has logged ``event_count`` events, or when that wait times out.

    Attributes:
        since_command: count only node events since the last command.
    """

    event_count: int
    limit_ms: int
    since_command: bool = False


class TimedCommand[AnyStep](NamedTuple):
    """A command and its moment. ``None`` means right after the previous command."""

    command: AnyStep
    moment: AtEvent | None = None


def script_of(steps: Iterable[Step]) -> list[TimedCommand[Step]]:
    """Return a script that runs the steps one after another."""
    return [TimedCommand(step) for step in steps]


def sight_of(event: Event) -> Step:
    """Return a step that waits for exactly this event."""
    place = tuple((name, Is((event[name],))) for name in ("node", "incarnation", "seq"))
    return Step(do.Wait((Pattern(event["event"], place),)), limit_s=LONGEST_WAIT_S)


def is_recorded_wait(step: Step) -> bool:
    """Return whether a step waits for one event of a simulated run, as :func:`sight_of` does."""
    if not isinstance(step.action, do.Wait) or step.limit_s != LONGEST_WAIT_S:
        return False
    return any(name == "seq" for pattern in step.action.patterns for name, _ in pattern.conditions)


def row_names(measure: do.Measure) -> list[str]:
    """Return the names of the instances of a ``measure`` step, one for each proposal."""
    return [f"{measure.row} {number}" for number in range(1, measure.proposals + 1)]


def rows_of(scenario: Scenario | None) -> dict[str, list[str]]:
    """Return the instance names of every ``measure`` step, by its row in the results table."""
    return {step.row: row_names(step) for step in scenario.measurements()} if scenario else {}


def number_instances(scenario: Scenario, first: int) -> dict[str, int]:
    """Number the scenario's named instances, then one instance per measured proposal."""
    names = [*scenario.instances, *(name for row in rows_of(scenario).values() for name in row)]
    return {name: number for number, name in enumerate(names, start=first)}
