"""The script player and the record of a finished run."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from paxos.events.election import OtherElection
from paxos.events.quorums import sizes_field
from paxos.protocols import ProtocolName
from paxos.runner.backend import MS, Backend, Position
from paxos.runner.errors import StepFailed
from paxos.runner.multi.leader import await_logged_election
from paxos.runner.new_waits import commands_before_new_waits
from paxos.runner.operations import Operation, Operations
from paxos.runner.script import AtEvent, TimedCommand, script_of
from paxos.runner.step_executor import StepExecutor
from paxos.scenario import Scenario, Step

Starts = Mapping[str, tuple[int, int]]
"""For each node, the incarnation and sequence number of its first event in the run."""
RunStep = Callable[[int, Step], None]
"""Performs a step, given its number, or raises ``StepFailed``."""


class Player:
    """A runner that performs each command of a script when the command is due.

    Args:
        rows: maps each ``measure`` step's row name to the names of the step's instances.
        executor: carries out the steps on ``backend``, if the default one does not fit.
    """

    def __init__(
        self,
        backend: Backend,
        rows: Mapping[str, list[str]] | None = None,
        *,
        executor: StepExecutor | None = None,
    ) -> None:
        self.executor = executor or StepExecutor(backend, rows or {})
        self._backend = backend
        self._count_at_last_command = 0

    def begin(
        self,
        run: str,
        heading: tuple[str, str, str],
        starts: Starts,
        settings: Mapping[str, Mapping[str, Any]],
        **extra_fields: object,
    ) -> None:
        """Log ``run_started``. ``heading`` is the scenario's name, title and ``predict`` text."""
        backend = self._backend
        name, title, predict = heading
        if backend.multi is not None:
            extra_fields["protocol"] = ProtocolName.MULTI.value
        backend.write(
            "run_started",
            run=run,
            scenario=name,
            title=title,
            world=str(backend.name),
            members=list(backend.members),
            instances=dict(backend.instances),
            predict=predict,
            # This makes the merged log self-contained, without run.json.
            begins={node: f"{node}/{start[0]}/{start[1]}" for node, start in starts.items()},
            settings=dict(settings),
            fresh=True,
            **{name: text for name, text in extra_fields.items() if text is not None},
        )

    def run_when_due[AnyStep](
        self,
        script: Iterable[TimedCommand[AnyStep]],
        run_command: Callable[[int, AnyStep], bool],
        *,
        on_progress: Callable[[], None] = lambda: None,
        on_due: Callable[[int], None] = lambda _began_ns: None,
    ) -> None:
        """Run a script, and wait before each command that has a moment.

        Args:
            run_command: takes a command's number and the command, and returns whether it ran.
            on_progress: called when a wait begins, and whenever the backend progresses during it.
            on_due: called when a wait ends, with the time at which it began.
        """
        for number, (command, moment) in enumerate(script, start=1):
            if moment is not None:
                began_ns = self._wait_until_due(moment, on_progress)
                on_due(began_ns)
            if run_command(number, command):
                self._count_at_last_command = self._backend.line_count(include_runner=False)

    def run_until_failure(
        self,
        steps: Sequence[Step],
        on_stop: Callable[[], None] | None = None,
        run_step: RunStep | None = None,
    ) -> StepFailed | None:
        """Run steps until one fails, and return that failure, if any.

        Args:
            on_stop: called after each step that has ``look``, once that sentence is logged.
            run_step: performs each step, if the caller must act before or after the executor.

        Raises:
            NotPossible: the backend does not support one of the steps. No step was run.
        """
        before_new_waits = set(commands_before_new_waits(steps))
        announce_and_run = partial(self.announce_and_run, run_step=run_step)

        def run_and_stop(number: int, step: Step) -> bool:
            if number in before_new_waits:
                await_logged_election(self._backend, step.limit_s)
            has_run = announce_and_run(number, step)
            if step.look and on_stop is not None:
                self._backend.begin_step()
                self._backend.write("step_started", step=number, say=step.look, stop=True)
                on_stop()
            return has_run

        for step in steps:
            self._backend.check(step.action)
        run_command = run_and_stop if on_stop or before_new_waits else announce_and_run
        try:
            self.run_when_due(script_of(steps), run_command)
        except StepFailed as failed:
            return failed
        return None

    def announce_and_run(self, number: int, step: Step, run_step: RunStep | None = None) -> bool:
        """Log a step's ``say`` text, if any, and perform the step."""
        if step.say:
            self._backend.begin_step()
            self._backend.write("step_started", step=number, say=step.say)
        run_step = run_step or self.executor.tick_and_run
        try:
            run_step(number, step)
        except StepFailed as failed:
            failed.step_number = number
            raise
        return True

    def finish(self, failure: str | None) -> None:
        """Abandon pending client requests and log ``run_finished``."""
        self._backend.begin_step()
        self.executor.operations.give_up()
        self._backend.write("run_finished", completed=failure is None, reason=failure or "")

    def _wait_until_due(self, moment: AtEvent, on_progress: Callable[[], None]) -> int:
        """Wait for a command's moment, and return the time at which the wait began."""
        backend = self._backend
        backend.tick()
        on_progress()
        began_ns = backend.now_ns()
        include_runner = not moment.since_command
        until_ns = began_ns + moment.limit_ms * MS
        count = moment.event_count + (self._count_at_last_command if moment.since_command else 0)
        while backend.line_count(
            include_runner=include_runner
        ) < count and backend.wait_for_progress(until_ns):
            on_progress()
        return began_ns


@dataclass(frozen=True, slots=True)
class SkippedCommand:
    """A command that was skipped, because it was not possible when its turn came.

    Attributes:
        command: the command's index, from 0.
        after: the number of events in the log at that point.
        sentence: why the command was not possible.
    """

    command: int
    after: int
    sentence: str


@dataclass(slots=True)
class RunRecord:
    """The record of a run, whether or not its steps succeeded.

    Attributes:
        instances: the instance number for each of the scenario's instance names.
        pieces: for each node, the ranges of its log that belong to the run.
        settings: each node's initial settings, named as in ``node_started``.
        command_count: the number of user commands, if the run had no scenario.
        failure: why the run stopped early; ``None`` if every step completed.
        left: a short description of each user-injected fault that is still active.
        is_interrupted: the user interrupted the run. The part before that is still recorded.
        elapsed_s: the time from the first event to the last.
        initial_stores: the stores that a Multi-Paxos run began with, by their last slot.
        kept_disks: ``chosen`` and ``memories`` for ``start.json``, if the disks were not empty.
        election: the Multi-Paxos election that the nodes ran, unless it is the current one.
        after_steps: where each node's log ended after the last step, if an expectation needs that.
        skipped_commands: the commands in the scenario's ``sandbox`` that were not possible.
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
    initial_stores: dict[int, str] = field(default_factory=dict)
    kept_disks: dict[str, Any] = field(default_factory=dict)
    election: OtherElection | None = field(default=None, repr=False, kw_only=True)
    after_steps: dict[str, Position] = field(default_factory=dict, repr=False, kw_only=True)
    skipped_commands: tuple[SkippedCommand, ...] = field(default=(), repr=False, kw_only=True)

    @property
    def backend(self) -> Backend:
        """The backend in which the run took place, which holds its events."""
        return self.player.executor.backend

    @property
    def operations(self) -> Operations:
        """The run's client requests."""
        return self.player.executor.operations

    @property
    def rows(self) -> dict[str, list[Operation]]:
        """The client requests of each ``measure`` step, by its row name."""
        return self.player.executor.measured

    def begin(self, starts: Starts, identity: str | None = None) -> None:
        """Record where each node's log begins, and log ``run_started``."""
        for node, (incarnation, seq) in starts.items():
            self.pieces[node] = [{"incarnation": incarnation, "first": seq, "last": None}]
        # Absent nodes have no events in the run, so a reference to one counts as missing.
        self.pieces.update({node: [] for node in self.backend.absent})
        scenario = self.scenario
        heading = scenario.name, scenario.title, scenario.predict
        extra_fields = {
            "identity": identity,
            "variant": scenario.variant,
            **sizes_field(scenario.quorums),
        }
        self.player.begin(self.run, heading, starts, self.settings, **extra_fields)

    def end_steps(self) -> None:
        """Record where the steps end in each node's log. Call this before the faults are undone."""
        if self.scenario.expects_state:
            self.after_steps = self.backend.positions()

    def end(self, last_seqs: Mapping[str, int | None]) -> None:
        """Record each node's restarts in the run and its last event (``None`` if it is down)."""
        logs = self.backend.logs()
        for node, last in last_seqs.items():
            log_ranges = self.pieces[node]
            for event in logs.get(node, ()):
                if event["incarnation"] != log_ranges[-1]["incarnation"]:
                    log_ranges.append(
                        {"incarnation": event["incarnation"], "first": 1, "last": None}
                    )
            log_ranges[-1]["last"] = last
