"""Replay of a scenario that was exported from the sandbox, the web UI's interactive simulator.

Such a scenario lists the user's commands in its field ``sandbox``. They become a *recipe*, the
input from which the simulator reproduces the run. A command may be impossible when its turn comes,
for example because the node that it needs is down.
"""

from paxos.runner.run import RunRecord
from paxos.sandbox.recipe import recipe_of_export
from paxos.sandbox.running import played
from paxos.scenario import Scenario
from paxos.simulator.implementation import Implementation
from paxos.simulator.multi.election_choice import simulated_election


def replay(
    scenario: Scenario, node_count: int, seed: int, implementation: Implementation
) -> RunRecord:
    """Simulate the scenario and return its record. As in the sandbox, skip impossible commands.

    Raises:
        ScenarioError: ``sandbox`` is invalid.
    """
    simulation = played(recipe_of_export(scenario, node_count, seed, implementation))
    record = RunRecord(
        scenario,
        simulation.run_name,
        simulation.instances,
        simulation.player,
        settings=simulation.settings,
        skipped_commands=tuple(simulation.refused),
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
    record.election = simulated_election(scenario)
    record.elapsed_s = simulation.world.now_ns / 1e9
    record.failure = simulation.failure
    return record
