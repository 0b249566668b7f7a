"""A script: commands, each with its moment. All that is played is read into one.

==========  ==========================================================================
scenario    now, or at a sight: a ``wait``, which has a number and a heading of its own
recipe      at a line of the run
fuzz plan   so many lines after the command before
live run    now
==========  ==========================================================================

Whatever was played can be written as a scenario: :func:`sight_of` makes a sight of a line.
"""

from collections.abc import Iterable
from typing import Final, Generic, NamedTuple, TypeVar

from paxos.events import Line
from paxos.scenario import Scenario, Step
from paxos.scenario import model as do
from paxos.scenario.pattern import Is, Pattern

AnyStep = TypeVar("AnyStep")
"""A step, unless a format has commands that no scenario has."""

LONGEST_WAIT_S: Final = 600
"""How long a written command waits for its line: virtual time costs nothing."""


class AtLine(NamedTuple):
    """When there are so many lines; or earlier, if nothing happens any more within the limit.

    Attributes:
        since_command: only the nodes' lines since the last command are counted.
    """

    line: int
    limit_ms: int
    since_command: bool = False


class Cue(NamedTuple, Generic[AnyStep]):
    """A command and its moment; ``None``: as soon as the one before it is done."""

    command: AnyStep
    moment: AtLine | None = None


def script_of(steps: Iterable[Step]) -> list[Cue[Step]]:
    """Steps that follow one another."""
    return [Cue(step) for step in steps]


def sight_of(line: Line) -> Step:
    """The step that waits for this very line."""
    place = tuple((name, Is((line[name],))) for name in ("node", "incarnation", "seq"))
    return Step(do.Wait((Pattern(line["event"], place),)), limit_s=LONGEST_WAIT_S)


def row_names(measure: do.Measure) -> list[str]:
    """The names of a measured row's instances."""
    return [f"{measure.row} {number}" for number in range(1, measure.proposals + 1)]


def rows_of(scenario: Scenario | None) -> dict[str, list[str]]:
    """The names of the instances of each row that is measured."""
    return {one.row: row_names(one) for one in scenario.measurements()} if scenario else {}


def number_instances(scenario: Scenario, first: int) -> dict[str, int]:
    """Fresh instances: those that the scenario names, then one for each measured proposal."""
    names = [*scenario.instances, *(name for row in rows_of(scenario).values() for name in row)]
    return {name: number for number, name in enumerate(names, start=first)}
