"""What the harness needs from the simulator. It imports none of it: a command passes it in."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from orchestrator.backends.membership import Membership
from paxos.runner.run import RunRecord
from paxos.scenario import Scenario
from paxos.worlds import WorldName


@dataclass(frozen=True, slots=True)
class SimulatedPlace:
    """The description of the simulated cluster in a run directory."""

    members: tuple[str, ...]
    world: WorldName = WorldName.SIM


class Simulate(Protocol):
    """A function that runs a scenario in the simulator."""

    def __call__(
        self,
        scenario: Scenario,
        node_count: int,
        seed: int,
        run: str,
        *,
        on_stop: Callable[[RunRecord], None] | None = None,
    ) -> tuple[SimulatedPlace, RunRecord]:
        """Run the scenario, and return what is needed to save the run.

        Args:
            run: the name of the run directory. It appears in no event.
            on_stop: called with the run so far after each step that has ``look``.
        """


class DryRun(Protocol):
    """A function that simulates a scenario with the same nodes missing as in a real cluster."""

    def __call__(self, scenario: Scenario, membership: Membership, seed: int) -> set[int]:
        """Return a set of numbers that identify what failed.

        The set contains 0 if a step failed, and the position (from 1) of each unmet expectation.
        """
