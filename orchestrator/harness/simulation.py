"""The third world: scenarios in virtual time, judged and kept as those of the other two."""

from dataclasses import dataclass, replace

from orchestrator.harness.variants import parts_of
from paxos.lab.run import RunRecord
from paxos.scenario import Scenario
from paxos.simulator.player import WORLD
from paxos.simulator.player import play as play_in_virtual_time


@dataclass(frozen=True, slots=True)
class Place:
    """Where a run in virtual time was played, as far as its folder tells."""

    members: tuple[str, ...]
    world: str = WORLD


def play_sim(scenario: Scenario, node_count: int, seed: int, run: str) -> tuple[Place, RunRecord]:
    """Play a scenario in virtual time.

    Args:
        run: the name of the run's folder; no line speaks of it.

    Raises:
        LabError: there is no such variant.
    """
    played = play_in_virtual_time(scenario, node_count, seed, parts_of(scenario.variant))
    return Place(played.members), replace(played.record, run=run)
