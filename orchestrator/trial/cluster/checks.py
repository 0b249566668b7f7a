"""The parts of a trial that run a cluster of complete nodes and check its traffic.

Each part runs fault schedules (``schedules.py``). A round is one random schedule, not the round of
a ballot. The outcomes ``KEPT`` and ``BROKEN`` mean passed and failed.
"""

import contextlib
import time
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Final

from orchestrator.results.journal import NODE as LAB
from orchestrator.results.store_trials import TRIAL_FILE
from orchestrator.results.writer import keep_log, new_run_name
from orchestrator.scenarios import catalog
from orchestrator.scenarios.reading import read_scenario
from orchestrator.trial.cluster import schedules
from orchestrator.trial.cluster.relayed_backend import RelayedBackend, relayed
from orchestrator.trial.cluster.schedules import FaultSchedule
from orchestrator.trial.proposer.failures import sentence_of
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.trial.runner import Part, Trial, troubled
from orchestrator.trial.targets.base import TimeIsUp, TrialError
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from paxos.checker import Verdict, Violation, check_lines
from paxos.events import Event, closing_fields, event_id_of
from paxos.events.rules import rule_label
from paxos.runner.errors import StepFailed
from paxos.runner.run import Player
from paxos.runner.script import TimedCommand
from paxos.scenario import model as do

SEED: Final = 1
"""A fixed seed, so that every submission in a course meets the same faults."""

_SCENARIO_NODE_COUNT: Final = 5
_MIN_ROUNDS: Final = 2
_MAX_ROUNDS: Final = 200
_RANDOM_S: Final = 30.0
_RESERVE_S: Final = 4.0
"""Time reserved for the last round and for the checker."""
_LONG_ROUND_S: Final = 15.0
"""A round that starts with less time left than this need not finish."""
_READ_TIMEOUT_MS: Final = 5_000
_READ_PAUSE_S: Final = 0.2
_MAX_EVIDENCE_EVENTS: Final = 6
_RULES_ABOUT_ACCEPTANCES: Final = ("R5", "R7", "agreement")
_WITHOUT_RESTART: Final = {
    "kill": "pause",
    "stop": "pause",
    "power_loss": "pause",
    "start": "resume",
}
"""The replacement of each fault for ``try --no-restarts``, under which no node loses its memory."""


def _step_timeout_s(trial: Trial) -> float:
    """Return how long a step waits for an event that may never come, based on the time left."""
    return min(max(trial.left_s() / 40, 1.0), 10.0)


def traps(trial: Trial) -> PartResult:
    """Run each trap, which is a fault schedule that exposes one known mistake."""
    return check_schedules(
        trial, "traps", schedules.TRAP_NODE_COUNT, schedules.traps(_step_timeout_s(trial))
    )


def scenarios(trial: Trial) -> PartResult:
    """Run the built-in scenarios that do not need access to a node's internals."""
    built_in = [read_scenario(catalog.FOLDER / f"{name}.yaml") for name in catalog.ORDER]
    # An implementation under test uses majorities.
    built_in = [scenario for scenario in built_in if scenario.quorums is None]
    needing_internals = [scenario.name for scenario in built_in if schedules.needs_inside(scenario)]
    planned = [
        schedules.of_scenario(s, _step_timeout_s(trial))
        for s in built_in
        if s.name not in needing_internals
    ]
    result = check_schedules(trial, "scenarios", _SCENARIO_NODE_COUNT, planned)
    if result.outcome is not Outcome.KEPT:
        return result
    skipped = f"Skipped, because they need a node's internals: {', '.join(needing_internals)}"
    return replace(result, detail=f"{result.detail}. {skipped}")


def random_faults(trial: Trial) -> PartResult:
    """Run rounds of random faults while there is time for another round."""
    # This part is the last one, so it may use the trial's reserve of time to run for 30 seconds.
    end_time = max(trial.share_ends, time.monotonic() + _RANDOM_S) if trial.has_time() else 0

    def rounds() -> Iterator[FaultSchedule]:
        for count, schedule in zip(
            range(_MAX_ROUNDS), schedules.random_schedules(SEED), strict=False
        ):
            left_s = trial.deadline - time.monotonic()
            if count < _MIN_ROUNDS:
                yield schedule
            elif left_s > _RESERVE_S and time.monotonic() < end_time:
                yield replace(schedule, is_extra=left_s < _LONG_ROUND_S)

    planned = rounds() if trial.restarts else map(_with_pauses, rounds())
    return check_schedules(trial, "rounds", len(schedules.RANDOM_MEMBERS), planned)


_NEEDS: Final = frozenset({"Prepare", "Accept", "Propose"})
PARTS: Final = (
    Part("cluster.traps", traps, 8, _NEEDS),
    Part("cluster.scenarios", scenarios, 17, _NEEDS),
    Part("cluster.random", random_faults, _RANDOM_S, _NEEDS),
)


def check_schedules(
    trial: Trial, what: str, node_count: int, planned: Iterable[FaultSchedule]
) -> PartResult:
    """Run schedules on one cluster and check the log. ``what`` is a plural noun for them."""
    if not trial.restarts:
        planned = filter(_keeps_nodes_alive, planned)
    run = _run_schedules(trial, what, node_count, planned)
    verdict = run.verdict()
    if verdict.violations:
        schedule = run.schedule_of[verdict.violations[0].instance]
        # Rerun the failing schedule alone to get a short log. If the rerun passes, the first log
        # still proves the violation.
        with contextlib.suppress(TrialError):
            alone = (
                _run_schedules(trial, what, node_count, [schedule]) if len(run.names) > 1 else run
            )
            if (rerun_verdict := alone.verdict()).violations:
                run = alone
                verdict = rerun_verdict
        first = verdict.violations[0]
        sentence = f"In instance {first.instance}, {sentence_of(first)}."
        detail = f"in {schedule.name!r}, on {node_count} nodes"
        story = _story(first, run.backend.logs())
        return PartResult(Outcome.BROKEN, detail, first.rule, sentence, story, run.keep())
    if run.trouble is not None:
        return replace(troubled(run.trouble), run=run.keep())
    if not verdict.ok:
        return PartResult(Outcome.NOT_CHECKED, verdict.unknown[0].reason, run=run.keep())
    detail = f"{len(run.names)} {what} on {node_count} nodes"
    if run.ended_early:
        detail += (
            f"; ended early because an expected event never came: {', '.join(run.ended_early)}"
        )
    unchecked = (
        f"{', '.join(map(rule_label, rules))}, because {why}"
        for why, rules in verdict.unchecked_rules.items()
    )
    # Agreement is the purpose of a cluster, so the part cannot pass if it was not checked.
    is_agreement_unchecked = any("agreement" in rules for rules in verdict.unchecked_rules.values())
    outcome = Outcome.NOT_CHECKED if is_agreement_unchecked else Outcome.KEPT
    return PartResult(outcome, f"{detail}. Not checked: {'; '.join(unchecked)}", run=run.keep())


def _run_schedules(
    trial: Trial, what: str, node_count: int, planned: Iterable[FaultSchedule]
) -> _Run:
    trial.left_s()
    with relayed(trial.program, node_count, SEED, trial.deadline) as backend:
        run = _Run(trial, backend, what)
        backend.start(backend.members)
        for schedule in planned:
            try:
                run.play(schedule)
            except TrialError as error:
                if isinstance(error, TimeIsUp) and schedule.is_extra:
                    run.names.pop()
                else:
                    run.trouble = error
                break
    run.finish()
    return run


class _Run:
    """Fault schedules that share one cluster, because starting nodes takes longer than most runs.

    Attributes:
        schedule_of: the schedule for each instance number.
        names: the names of the schedules that were started.
        ended_early: the names of the schedules in which a step timed out.
    """

    def __init__(self, trial: Trial, backend: RelayedBackend, what: str) -> None:
        self.backend = backend
        self.schedule_of: dict[int, FaultSchedule] = {}
        self.names: list[str] = []
        self.ended_early: list[str] = []
        self.trouble: TrialError | None = None
        self._trial = trial
        self._starts = dict.fromkeys(backend.members, (1, 1))
        self._player = Player(backend)
        heading = f"try-{what}", f"Your own nodes: {what}", ""
        self._player.begin(heading[0], heading, self._starts, {})
        # The instances of this `run_started` event are filled in as the schedules run.
        self._run_started = backend.logs()[LAB][0]

    def play(self, schedule: FaultSchedule) -> None:
        """Run a schedule as far as possible, then undo all faults and query every node."""
        backend = self.backend
        executor = self._player.executor
        numbers = {
            name: number
            for number, name in enumerate(schedule.instances, len(self.schedule_of) + 1)
        }
        self._run_started["instances"].update(
            {f"{schedule.name}: {name}": n for name, n in numbers.items()}
        )
        self.schedule_of.update(dict.fromkeys(numbers.values(), schedule))
        self.names.append(schedule.name)
        backend.turn_to(numbers)
        backend.write("step_started", step=len(self.names), say=schedule.name)
        try:
            self._player.run_when_due(schedule.script, self._run_step)
        except StepFailed:
            self.ended_early.append(schedule.name)
        executor.faults.undo_all()
        executor.faults.start(executor.faults.down)
        for node in backend.members:
            self._read(node, schedule)
        executor.operations.give_up()
        backend.look()

    def finish(self) -> None:
        """Write the final events."""
        self._player.finish(None if self.trouble is None else str(self.trouble) or "time is up")
        events = [
            event for node in self.backend.members for event in self.backend.watch.of_node(node)
        ]
        self.backend.write(**closing_fields(events, self._starts, self._run_started["instances"]))

    def verdict(self) -> Verdict:
        """Check all events so far."""
        return check_lines(
            [event for node_events in self.backend.logs().values() for event in node_events]
        )

    def keep(self) -> Path:
        """Write the run directory."""
        paths = LabPaths.from_environment()
        self._run_started["run"] = new_run_name(paths, self._run_started["scenario"])
        return keep_log(
            paths, self.backend.logs(), texts={TRIAL_FILE: indented({"seed": SEED}) + "\n"}
        )

    def _run_step(self, number: int, step: do.Step) -> bool:
        self._trial.left_s()
        return self._player.announce_and_run(number, step)

    def _read(self, node: str, schedule: FaultSchedule) -> None:
        """Propose another value in each instance until the node reports a chosen one.

        Reading the value in this way needs neither ``Learn`` nor ``Status``. It also ensures that a
        cluster cannot pass by doing nothing, which would violate no safety rule.
        """
        backend = self.backend
        operations = self._player.executor.operations
        unread = schedule.instances
        reason = None
        while time.monotonic() < self._trial.deadline:
            request = do.Propose("", node, f"plum of {node}", "", timeout_ms=_READ_TIMEOUT_MS)
            requests = {name: operations.begin(replace(request, instance=name)) for name in unread}
            operations.wait(
                requests.values(), backend.deadline(self._trial.deadline - time.monotonic())
            )
            if not (unread := [name for name in unread if requests[name].outcome != "ok"]):
                return
            backend.look()
            if reason is None and self.verdict().violations:
                break
            reason = requests[unread[0]].reason or reason or ""
            time.sleep(_READ_PAUSE_S)
        raise TimeIsUp(
            f"After the schedule {schedule.name!r}, all nodes were running and all links were working, "
            f"but the time limit expired before {node} replied to a client with a chosen value."
            + (f" Its last answer: {reason[:200]!r}." if reason else "")
        )


def _story(violation: Violation, logs: Mapping[str, list[Event]]) -> list[str]:
    """List the steps that led to a violation: client requests, evidence and crashes."""
    last = violation.at
    before = [
        event
        for node_events in logs.values()
        for event in node_events
        if event["at_ns"] < last["at_ns"]
    ]
    before.sort(key=lambda event: event["at_ns"])

    def events_of(event_type: str) -> list[Event]:
        return [
            e for e in before if e["event"] == event_type and e["instance"] == violation.instance
        ]

    # Show each message once. Show an acceptance by its reply, because storage events are guessed.
    causes = {event.get("cause") for event in violation.lines}
    proof = [
        event
        for event in violation.lines
        if event["at_ns"] < last["at_ns"]
        and event_id_of(event) not in causes
        and "guessed" not in event
    ]
    if violation.rule in _RULES_ABOUT_ACCEPTANCES:
        proof += reversed(events_of("accepted_sent"))
    proof = [last, *proof[:_MAX_EVIDENCE_EVENTS]]
    requests = events_of("propose_received")
    steps = {
        event["at_ns"]: violation.describe_event(event)
        for event in (*requests[:2], *requests[-1:], *proof)
    }
    since_ns = min(event["at_ns"] for event in proof)
    nodes = {event["node"] for event in proof}
    for event in before:
        if (
            event["event"] == "node_started"
            and event["node"] in nodes
            and event["at_ns"] > since_ns
        ):
            steps[event["at_ns"]] = f"{event['node']} goes down and restarts."
            nodes.remove(event["node"])
    return [steps[at_ns] for at_ns in sorted(steps)]


def _keeps_nodes_alive(schedule: FaultSchedule) -> bool:
    """Return whether a schedule never ends a node's process, which would force a restart."""
    return all(_with_pause(command) is command for command in schedule.script)


def _with_pauses(schedule: FaultSchedule) -> FaultSchedule:
    """Return a schedule that pauses and resumes nodes where ``schedule`` ends and restarts them."""
    return replace(schedule, script=[_with_pause(command) for command in schedule.script])


def _with_pause(timed: TimedCommand[do.Step]) -> TimedCommand[do.Step]:
    action = timed.command.action
    if not isinstance(action, do.Command) or action.verb not in _WITHOUT_RESTART:
        return timed
    paused = replace(action, verb=_WITHOUT_RESTART[action.verb])
    return TimedCommand(replace(timed.command, action=paused), timed.moment)
