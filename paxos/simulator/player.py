"""A scenario, played in virtual time from its first line to its last."""

from dataclasses import dataclass, field

from paxos.events import Line, closing_fields
from paxos.lab import script
from paxos.lab.operations import Operation
from paxos.lab.run import Player, RunRecord
from paxos.scenario import Scenario
from paxos.simulator import _legacy
from paxos.simulator.conditions import CALM, Conditions
from paxos.simulator.parts import CORRECT, Parts
from paxos.simulator.virtual import VirtualWorld
from paxos.simulator.world import World

WORLD = VirtualWorld.name
"""What this world is called on the command line and in a run's table."""


@dataclass(slots=True)
class SimulatedRun:
    """What is left when the steps are done, well or badly.

    Attributes:
        instances: the scenario's names of instances, and their numbers.
        starts: for each node, incarnation and number of the run's first line.
        settings: those of each node when the run began, by name.
        lines: the run's lines, in the order in which they were written.
        rows: the operations of each measured row.
        failure: why it stopped early; ``None`` when every step came to its end.
        record: what a folder is made from, as in any world.
    """

    scenario: Scenario
    world: World
    instances: dict[str, int]
    starts: dict[str, tuple[int, int]]
    settings: dict[str, dict[str, object]]
    lines: list[Line]
    operations: list[Operation]
    rows: dict[str, list[Operation]] = field(default_factory=dict)
    failure: str | None = None
    record: RunRecord = field(init=False, repr=False, compare=False)

    @property
    def members(self) -> tuple[str, ...]:
        """The nodes, by name."""
        return tuple(node.name for node in self.world.nodes.values())

    @property
    def elapsed_s(self) -> float:
        """How much virtual time has passed."""
        return self.world.now_ns / 1e9


def play(
    scenario: Scenario,
    node_count: int,
    seed: int,
    parts: Parts = CORRECT,
    conditions: Conditions = CALM,
) -> SimulatedRun:
    """Play a scenario.

    Args:
        parts: what runs; the variant that the scenario names, if it names one.
    """
    assert parts.name == scenario.variant, f"{scenario.name} is for {scenario.variant}"
    world = World(
        seed,
        node_count,
        parts.core_settings(),
        conditions,
        parts.roles,
        keeping=parts.keeping,
        variant=parts.name,
        manual=scenario.manual,
    )
    # The run begins when every node serves and every link is ready, as in any world.
    world.run()
    first = len(world.lines)
    instances = script.number_instances(scenario, 1)
    virtual = VirtualWorld(world, instances)
    player = Player(virtual, script.rows_of(scenario))
    # No clock in its name: the same seed and commands are the same bytes.
    name = f"{scenario.name}-{node_count}-seed-{seed}"
    record = RunRecord(scenario, name, instances, player, settings=virtual.settings)
    record.begin(virtual.starts)
    virtual.begin(scenario.settings)
    if failed := player.play_steps(scenario.steps):
        record.failure = str(failed)
    world.tick()
    player.stage.faults.undo_all()
    player.finish(record.failure)
    world.read_disks()
    world.tell(closing_fields(world.lines[first:], virtual.starts, instances))
    record.end({node.name: node.seq if node.up else None for node in world.nodes.values()})
    played = SimulatedRun(
        scenario=scenario,
        world=world,
        instances=instances,
        starts=virtual.starts,
        settings=virtual.settings,
        lines=world.lines[first:],
        operations=record.operations.all,
        rows=record.rows,
        failure=record.failure,
    )
    played.record, record.elapsed_s = record, played.elapsed_s
    return played


# Released under these names.
Played, row_names, begin_fields = SimulatedRun, script.row_names, _legacy.begin_fields
