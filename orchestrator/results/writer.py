"""The end of a run: checking its events and writing its directory."""

import time
from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Final, Protocol

from orchestrator.results.checking import check_and_explain
from orchestrator.results.end_state import end_state
from orchestrator.results.flow_options import FlowOptions
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.metrics import Figures, figures
from orchestrator.results.run_folder import (
    ALL_UNDONE,
    LONG_COUNT,
    new_folder,
    write_history,
    write_json,
    write_logs,
    write_verdict,
)
from orchestrator.results.staging import clear_leftovers
from orchestrator.utils.classes_file import ClassesFile, classes_field
from orchestrator.utils.paths import LabPaths
from paxos.checker import OK, RULES, VIOLATED, Verdict, merge
from paxos.checker.multi.start import Start
from paxos.events import Event, encode
from paxos.events.multi.rules import LOG_RULES
from paxos.runner import run_table
from paxos.runner.run import RunRecord
from paxos.scenario import Finding, IndexedEvents, Run, check_expectations
from paxos.worlds import WorldName

ALL_STEPS: Final = "every step came to its end"


class Place(Protocol):
    """The cluster on which a run took place: containers, local processes or the simulator."""

    @property
    def world(self) -> WorldName:
        """The world's name."""

    @property
    def members(self) -> tuple[str, ...]:
        """The nodes, in order."""


@dataclass(frozen=True, slots=True)
class Result:
    """The result of a run.

    Attributes:
        findings: whether every step completed, and then the results of the expectations.
        figures: the measured rows, by name.
        breaks: the rule that a broken variant is expected to violate first, if any.
        failure: why the steps stopped early, if they did.
    """

    scenario: str
    node_count: int
    folder: Path
    verdict: Verdict
    findings: tuple[Finding, ...]
    figures: dict[str, Figures]
    breaks: str | None
    failure: str | None
    elapsed_s: float

    @property
    def expectations(self) -> tuple[Finding, ...]:
        """The results of the file's own expectations and ``must_happen`` entries."""
        return self.findings[1:]

    @property
    def unmet(self) -> list[Finding]:
        """The expectations that were not met."""
        return [finding for finding in self.findings if not finding.met]

    @property
    def first_broken(self) -> str | None:
        """The rule that was violated first, or ``None``."""
        return self.verdict.violations[0].rule if self.verdict.violations else None

    @property
    def caught(self) -> bool:
        """Whether a broken variant violated the expected rule first, with all expectations met."""
        return self.breaks is not None and self.first_broken == self.breaks and not self.unmet

    @property
    def exit_code(self) -> int:
        """The exit code: 0 ok; 1 violation, unmet expectation or failed conformance; 3 unknown.

        A broken variant that violated no rule also gives 1, because its scenario expects a
        violation.
        """
        missed = self.breaks in (*RULES, *LOG_RULES) and self.verdict.verdict == OK
        if missed or self.verdict.verdict == VIOLATED or self.unmet or self.verdict.departed:
            return 1
        return 0 if self.verdict.verdict == OK else 3


def new_run_name(paths: LabPaths, scenario: str) -> str:
    """Return an unused name for a run that starts now."""
    stamp = time.strftime("%Y%m%d-%H%M%S", time.gmtime())
    name = f"{stamp}-{scenario}"
    count = 1
    while (paths.logs / name).exists():
        count += 1
        name = f"{stamp}-{scenario}-{count}"
    return name


def collect(
    paths: LabPaths,
    place: Place,
    record: RunRecord,
    report_progress: Callable[[str], None] = lambda _: None,
    *,
    classes: ClassesFile | None = None,
    extras: Mapping[str, Any] | None = None,
    amend: Callable[[list[Finding]], list[Finding]] = list,
) -> Result:
    """Check a run, write its directory and point ``logs/latest`` at it.

    The directory is written under a staging name and renamed, so it appears atomically.

    Args:
        report_progress: receives a message before each stage, since a long run takes a while.
        classes: the user's role classes, if the nodes ran them.
        extras: further keys for ``run.json``.
        amend: corrects the results of the expectations before they are logged.
    """
    clear_leftovers(paths.logs)
    log_events = merge(
        event for node_events in record.backend.logs().values() for event in node_events
    )
    rows = {row: figures(operations, log_events) for row, operations in record.rows.items()}
    findings = amend(_check_expectations(place, record, log_events, rows))
    for finding in findings:
        record.backend.write(
            "expectation_checked",
            expectation=finding.expectation,
            met=finding.met,
            evidence=finding.evidence,
        )
    events = f"{len(log_events):,} events"
    report_progress(f"Merging and writing {events}.")
    with new_folder(paths, record.run) as staging:
        _write_events(staging, {node: [] for node in record.pieces} | record.backend.logs())
        description = _run_description(place, record) | classes_field(classes)
        description |= extras or {}
        description["flow"] = asdict(FlowOptions.of(record, log_events))
        write_json(staging / "run.json", description)
        report_progress(f"Checking {events}.")
        verdict = _write_folder(staging, record, findings, rows, len(log_events))
    return Result(
        scenario=record.scenario.name,
        node_count=len(place.members),
        folder=paths.logs / record.run,
        verdict=verdict,
        findings=tuple(findings),
        figures=rows,
        breaks=record.scenario.breaks,
        failure=record.failure,
        elapsed_s=record.elapsed_s,
    )


def keep_log(
    paths: LabPaths, logs: dict[str, list[Event]], *, texts: dict[str, str] | None = None
) -> Path:
    """Save a run without a scenario. Its first and last events supply ``run.json``.

    Args:
        texts: further files for the run directory, by name.
    """
    clear_leftovers(paths.logs)
    first, last = logs[LAB][0], logs[LAB][-1]
    run_description = run_table.table_from_event(first, last["pieces"])
    with new_folder(paths, first["run"]) as staging:
        _write_events(staging, logs)
        write_json(staging / "run.json", run_description)
        for name, text in (texts or {}).items():
            (staging / name).write_bytes(text.encode())
        write_history(staging, [])
        write_verdict(staging, *check_and_explain(staging, is_long=False))
    return paths.logs / str(first["run"])


def _write_folder(
    folder: Path,
    record: RunRecord,
    findings: list[Finding],
    rows: dict[str, Figures],
    event_count: int,
) -> Verdict:
    if record.initial_stores or record.kept_disks:
        Start(record.initial_stores, **record.kept_disks).write(folder, record.run)
    write_history(folder, record.operations.history())
    if rows:
        write_json(folder / "figures.json", rows)
    safety, explanations = check_and_explain(folder, is_long=event_count >= LONG_COUNT)
    must_happen = {must.fact for must in record.scenario.must_happen}
    verdict = safety.with_expectations(
        {
            "expectation": finding.expectation,
            "met": finding.met,
            "evidence": finding.evidence,
            "kind": "must_happen" if finding.expectation in must_happen else "expectation",
        }
        for finding in findings
    )
    write_verdict(folder, verdict, explanations)
    return verdict


def _check_expectations(
    place: Place, record: RunRecord, merged: list[Event], rows: dict[str, Figures]
) -> list[Finding]:
    events = IndexedEvents(record.instances)
    events.extend(merged)
    operations = {operation.name: operation.number for operation in record.operations.all}
    run = Run(place.members, events, operations, rows, end_state(record, merged))
    count = len(record.scenario.steps)
    noun = "step"
    expected = ALL_STEPS
    if record.command_count is not None:
        # A live run has no planned steps, so the only expectation is that faults were undone.
        count = record.command_count
        noun = "command"
        expected = ALL_UNDONE
    problems = [record.failure] if record.failure is not None else []
    problems.extend(record.left)
    evidence = "; ".join(problems) or f"{count} {noun}{'' if count == 1 else 's'}"
    end = Finding(expected, met=not problems, evidence=evidence)
    return [end, *check_expectations(record.scenario, run)]


def _write_events(folder: Path, logs: dict[str, list[Event]]) -> None:
    merged = merge(event for events in logs.values() for event in events)
    write_logs(folder, logs, ((event, encode(event)) for event in merged))


def _run_description(place: Place, record: RunRecord) -> dict[str, Any]:
    return run_table.run_table(
        run=record.run,
        scenario=record.scenario.name,
        title=record.scenario.title,
        world=place.world,
        members=place.members,
        guests=[node for node in record.backend.logs() if node.startswith("g")],
        instances=record.instances,
        pieces=record.pieces,
        settings=record.settings,
        variant=record.scenario.variant,
        quorums=record.scenario.quorums,
        election=record.election,
        protocol=record.scenario.protocol,
    )
