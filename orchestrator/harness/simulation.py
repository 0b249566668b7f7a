"""Runs a scenario in the simulator. The run is checked and saved like one on real nodes."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from orchestrator.harness.variants import parts_of
from paxos.lab.run import RunRecord
from paxos.scenario import Scenario
from paxos.simulator.player import WORLD
from paxos.simulator.player import play as play_in_virtual_time


@dataclass(frozen=True, slots=True)
class Place:
    """What a run directory records about the simulated cluster."""

    members: tuple[str, ...]
    world: str = WORLD


def play_sim(
    scenario: Scenario,
    node_count: int,
    seed: int,
    run: str,
    *,
    on_stop: Callable[[RunRecord], None] | None = None,
) -> tuple[Place, RunRecord]:
    """Run a scenario in the simulator.

    Args:
        run: the name of the run directory. It appears in no event.
        on_stop: called with the run so far after each step that has ``look``.

    Raises:
        LabError: there is no such variant.
    """
    parts = parts_of(scenario.variant, protocol=scenario.protocol)
    result = play_in_virtual_time(scenario, node_count, seed, parts, on_stop=on_stop)
    return Place(result.members), replace(result.record, run=run)
