"""A run from its first line to its last: the player of scripts, and what is left in the end."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from paxos.lab.errors import StepFailed
from paxos.lab.operations import Operation, Operations
from paxos.lab.script import AnyStep, AtLine, Cue, script_of
from paxos.lab.stage import Stage
from paxos.lab.world import MS, World
from paxos.scenario import Scenario, Step

Starts = Mapping[str, tuple[int, int]]
"""For each node, incarnation and number of the run's first line."""


class Player:
    """Gives each command of a script at its moment.

    Args:
        rows: the names of the instances of each measured row.
    """

    def __init__(self, world: World, rows: Mapping[str, list[str]] | None = None) -> None:
        self.stage = Stage(world, rows or {})
        self._world = world
        self._commanded_at = 0

    def begin(
        self,
        run: str,
        heading: tuple[str, str, str],
        starts: Starts,
        settings: Mapping[str, Mapping[str, Any]],
        **more: str | None,
    ) -> None:
        """Write the first line; ``heading`` is name, title and question of what is played."""
        world = self._world
        name, title, predict = heading
        world.write(
            "run_started",
            run=run,
            scenario=name,
            title=title,
            world=world.name,
            members=list(world.members),
            instances=dict(world.instances),
            predict=predict,
            # So that the merged log is whole by itself, without the run's table.
            begins={node: f"{node}/{at[0]}/{at[1]}" for node, at in starts.items()},
            settings=dict(settings),
            fresh=True,
            **{name: text for name, text in more.items() if text is not None},
        )

    def play(self, script: Iterable[Cue[AnyStep]], give: Callable[[int, AnyStep], bool]) -> None:
        """Play a script; ``give`` gets each command with its number, and says if it was done."""
        for number, (command, moment) in enumerate(script, start=1):
            if moment is not None:
                self._reach(moment)
            if give(number, command):
                self._commanded_at = self._world.line_count(of_lab=False)

    def play_steps(self, steps: Sequence[Step]) -> StepFailed | None:
        """Play steps until one fails; that failure.

        Raises:
            NotPossible: the world lacks what one of them needs; none was played.
        """
        for step in steps:
            self._world.check(step.action)
        try:
            self.play(script_of(steps), self.give)
        except StepFailed as failed:
            return failed
        return None

    def give(self, number: int, step: Step) -> bool:
        """Say a step's heading, and perform it."""
        if step.say:
            self._world.begin_step()
            self._world.write("step_started", step=number, say=step.say)
        self._perform(number, step)
        return True

    def finish(self, failure: str | None) -> None:
        """Give up the clients that still wait, and say how the run ended."""
        self._world.begin_step()
        self.stage.operations.give_up()
        self._world.write("run_finished", completed=failure is None, reason=failure or "")

    def _reach(self, moment: AtLine) -> None:
        world = self._world
        world.tick()
        self._look()
        began_ns, of_lab = world.now_ns(), not moment.since_command
        until_ns = began_ns + moment.limit_ms * MS
        count = moment.line + (self._commanded_at if moment.since_command else 0)
        while world.line_count(of_lab=of_lab) < count and world.go_on(until_ns):
            self._look()
        self._note_wait(began_ns)

    # --- for a player that writes down what it does ---------------------------------

    def _perform(self, number: int, step: Step) -> None:
        self.stage.perform(number, step)

    def _look(self) -> None:
        """Something has happened on the way to a moment."""

    def _note_wait(self, began_ns: int | None = None, /) -> None:
        """A moment is reached."""


@dataclass(slots=True)
class RunRecord:
    """What is left when the steps are done, well or badly.

    Attributes:
        instances: the scenario's names of instances, and their numbers.
        pieces: for each node, the stretches of its log that belong to the run.
        settings: with which settings each node began it, as ``node_started`` names them.
        command_count: how many commands a person gave, where no scenario was played.
        failure: why it stopped early; ``None`` when every step came to its end.
        left: what is in force still of what a person commanded, each in a clause.
        is_interrupted: a person broke it off; what had happened is a run nevertheless.
        elapsed_s: from the first line to the last.
    """

    scenario: Scenario
    run: str
    instances: dict[str, int]
    player: Player
    pieces: dict[str, list[dict[str, int | None]]] = field(default_factory=dict)
    settings: dict[str, dict[str, Any]] = field(default_factory=dict)
    command_count: int | None = None
    failure: str | None = None
    left: tuple[str, ...] = ()
    is_interrupted: bool = False
    elapsed_s: float = 0.0

    @property
    def world(self) -> World:
        """Where it was played; it has the lines."""
        return self.player.stage.world

    @property
    def operations(self) -> Operations:
        """What clients asked for."""
        return self.player.stage.operations

    @property
    def rows(self) -> dict[str, list[Operation]]:
        """The operations of each measured row, by its name."""
        return self.player.stage.measured

    def begin(self, starts: Starts, identity: str | None = None) -> None:
        """Note where the log of each node begins, and write the first line."""
        for node, (incarnation, seq) in starts.items():
            self.pieces[node] = [{"incarnation": incarnation, "first": seq, "last": None}]
        # No line of theirs belongs to the run; should one be quoted, it is missing.
        self.pieces.update({node: [] for node in self.world.absent})
        scenario = self.scenario
        heading = scenario.name, scenario.title, scenario.predict
        self.player.begin(
            self.run, heading, starts, self.settings, identity=identity, variant=scenario.variant
        )

    def end(self, lasts: Mapping[str, int | None]) -> None:
        """Note each node's later incarnations, and its last line; ``None`` if it is down."""
        logs = self.world.logs()
        for node, last in lasts.items():
            pieces = self.pieces[node]
            for line in logs.get(node, ()):
                if line["incarnation"] != pieces[-1]["incarnation"]:
                    pieces.append({"incarnation": line["incarnation"], "first": 1, "last": None})
            pieces[-1]["last"] = last
