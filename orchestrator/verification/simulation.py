"""Runs a scenario in the simulator. The run is checked and saved like one on real nodes."""

from collections.abc import Callable
from dataclasses import replace

from orchestrator.harness.simulator import SimulatedPlace
from orchestrator.verification.implementations import UserClasses, running_parts
from paxos.runner.run import RunRecord
from paxos.scenario import Scenario
from paxos.simulator.implementation import Implementation
from paxos.simulator.player import play as play_in_virtual_time


def play_sim(
    scenario: Scenario,
    node_count: int,
    seed: int,
    run: str,
    *,
    on_stop: Callable[[RunRecord], None] | None = None,
    classes: UserClasses | None = None,
    replay: Callable[[Scenario, int, int, Implementation], RunRecord] | None = None,
) -> tuple[SimulatedPlace, RunRecord]:
    """Run a scenario in the simulator. Implements ``Simulate``.

    Args:
        classes: the user's role classes, which every node runs.
        replay: runs a scenario that was exported from the sandbox. Only such a scenario needs it.

    Raises:
        LabError: there is no such variant, or the user's classes failed.
    """
    with running_parts(
        scenario.variant, classes, protocol=scenario.protocol, prints=True
    ) as implementation:
        if scenario.sandbox is not None:
            assert replay, f"{scenario.name} has sandbox commands, so the caller must pass `replay`"
            record = replay(scenario, node_count, seed, implementation)
            return SimulatedPlace(record.backend.members), replace(record, run=run)
        result = play_in_virtual_time(scenario, node_count, seed, implementation, on_stop=on_stop)
    return SimulatedPlace(result.members), replace(result.record, run=run)
