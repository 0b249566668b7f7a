"""Replay of a scenario that was exported from the sandbox, the web UI's interactive simulator.

Such a scenario lists the user's commands in its field ``sandbox``. They become a *recipe*, the
input from which the simulator reproduces the run. A command may be impossible when its turn comes,
for example because the node that it needs is down.
"""

from dataclasses import dataclass

from paxos.runner.run import RunRecord
from paxos.sandbox.play import Play, Refused
from paxos.sandbox.recipe import recipe_of_export
from paxos.sandbox.running import played
from paxos.scenario import Scenario
from paxos.simulator.implementation import Implementation
from paxos.simulator.multi.election_choice import non_default_election


@dataclass(slots=True, kw_only=True)
class ReplayRecord(RunRecord):
    """The record of a replayed scenario, with the run of its recipe."""

    play: Play


def replay(
    scenario: Scenario, node_count: int, seed: int, implementation: Implementation
) -> ReplayRecord:
    """Simulate the scenario and return its record. As in the sandbox, skip impossible commands.

    Raises:
        ScenarioError: ``sandbox`` is invalid.
    """
    simulation = played(recipe_of_export(scenario, node_count, seed, implementation))
    record = ReplayRecord(
        scenario,
        simulation.run_name,
        simulation.instances,
        simulation.player,
        play=simulation,
        settings=simulation.settings,
    )
    # The range of each node's log that belongs to this run. `end` fills in the last event.
    record.pieces = {
        node: [{"incarnation": incarnation, "first": seq, "last": None}]
        for node, (incarnation, seq) in simulation.starts.items()
    }
    record.end(
        {node.name: node.seq if node.up else None for node in simulation.world.nodes.values()}
    )
    # A Multi-Paxos scenario may select the leader election of an earlier release, or no pre-vote.
    record.election = non_default_election(scenario, is_simulated=True)
    record.elapsed_s = simulation.world.now_ns / 1e9
    record.failure = simulation.failure
    return record


def skipped_commands(record: RunRecord) -> list[Refused]:
    """Return the commands of a replayed scenario that were not possible."""
    assert isinstance(record, ReplayRecord), "the record must come from replay()"
    return record.play.refused
