"""The search for slips in a scenario that has run, and for their lines in its file.

A slip is a part of a valid scenario that cannot do what its author meant.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.slips.absences import empty_absences, late_absences
from orchestrator.scenarios.slips.conditions import impossible_patterns
from orchestrator.scenarios.slips.idle_faults import idle_faults
from orchestrator.scenarios.slips.inputs import Inputs
from orchestrator.scenarios.slips.leader_repairs import missed_repairs
from orchestrator.scenarios.slips.network_steps import network_slips
from orchestrator.scenarios.slips.node_steps import node_slips
from orchestrator.scenarios.slips.slip import ScenarioWarning, failed_search
from orchestrator.scenarios.slips.spelling import unknown_texts
from orchestrator.scenarios.slips.stale_waits import stale_waits
from orchestrator.scenarios.slips.vacuous_absences import vacuous_absences
from orchestrator.scenarios.slips.vacuous_expectations import vacuous_expectations
from orchestrator.scenarios.slips.voter_steps import voter_slips
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.checker import merge
from paxos.limits import MAX_ERROR_COUNT
from paxos.runner.run import RunRecord
from paxos.scenario import IndexedEvents, Names, Pattern, Patterns, Scenario
from paxos.scenario import Path as DataPath
from paxos.scenario import model as do

_START_EVENTS: Final = ("run_started", "gate_changed", "propose_invoked")


def slips_of_run(scenario: Scenario, record: RunRecord, file: Path | None) -> list[ScenarioWarning]:
    """Return the first slips of a scenario, with their lines. This function never raises.

    Args:
        scenario: the scenario as its file has it. The run may have adapted its steps.
    """
    file_name = None
    try:
        file_name = None if file is None else LabPaths.shown(file)
        log = IndexedEvents(record.instances)
        log.extend(
            merge(event for node_log in record.backend.logs().values() for event in node_log)
        )
        warnings = find_slips(scenario, record.backend.members, log)
        warnings += _skipped_commands(record)
        if file is not None and file.resolve().is_relative_to(FOLDER.resolve()):
            # A note is for a file's author, and the user did not write a bundled scenario.
            warnings = [warning for warning in warnings if not warning.is_note]
        if warnings and file is not None:
            warnings = _with_lines(warnings, file)
    except Exception as error:
        warnings = [failed_search(error)]
    # The repetitions of a step have the same line.
    distinct = list(
        dict.fromkeys(replace(warning, path=(), file=file_name) for warning in warnings)
    )
    distinct.sort(key=lambda warning: (not warning.is_error, warning.is_note, warning.line or 0))
    if (omitted_count := len(distinct) - MAX_ERROR_COUNT) > 0:
        distinct[MAX_ERROR_COUNT:] = [
            ScenarioWarning((), f"{omitted_count} more are not shown", is_note=True, file=file_name)
        ]
    return distinct


def _skipped_commands(record: RunRecord) -> list[ScenarioWarning]:
    """Report each ``sandbox`` command that was not possible, as can happen with another seed."""
    return [
        ScenarioWarning(
            ("sandbox", "commands", skipped.command),
            f"this command was skipped: {skipped.sentence}",
        )
        for skipped in record.skipped_commands
    ]


def find_slips(
    scenario: Scenario, members: tuple[str, ...], log: IndexedEvents
) -> list[ScenarioWarning]:
    """Apply every rule to a scenario and the log of its run."""
    # A pattern may name a node that only the largest of the file's clusters has.
    node_count = max(len(members), *scenario.node_counts)
    largest = tuple(f"n{number + 1}" for number in range(node_count))
    names = Names(largest, scenario.instances, protocol=scenario.protocol)
    inputs = Inputs.of(scenario, len(members))
    warnings = list(vacuous_expectations(scenario, inputs, members, log))
    for path, patterns in _pattern_sequences(scenario):
        warnings += _pattern_slips(path, patterns, scenario, names, inputs, log)
    if scenario.sandbox is not None or _is_recording(scenario):
        return warnings
    warnings += network_slips(scenario, members)
    warnings += voter_slips(scenario, members, log)
    repairs = list(missed_repairs(scenario, members, log))
    # Such a repair has no effect either, and its own warning also gives the cause.
    explained = {warning.path for warning in repairs}
    warnings += repairs
    warnings += [slip for slip in node_slips(scenario, members, log) if slip.path not in explained]
    return [*warnings, *idle_faults(scenario, log), *stale_waits(scenario, log)]


def _pattern_slips(
    path: DataPath,
    patterns: Patterns,
    scenario: Scenario,
    names: Names,
    inputs: Inputs,
    log: IndexedEvents,
) -> Iterator[ScenarioWarning]:
    """Yield the slips in the sequence of patterns at this path."""
    slips = list(impossible_patterns(patterns, names))
    # The spelling of a pattern is checked only if the catalogue allows its conditions.
    impossible = {slip.path[0] for slip in slips if slip.path[1] not in {"count", "each"}}
    possible = tuple(
        replace(pattern, conditions=()) if position in impossible else pattern
        for position, pattern in enumerate(patterns)
    )
    slips += unknown_texts(possible, scenario, log)
    # A pattern that already has an error needs no second one.
    wrong = {slip.path[0] for slip in slips if slip.is_error}
    vacuous = vacuous_absences(possible, scenario, inputs, log)
    slips += [slip for slip in vacuous if slip.path[0] not in wrong]
    slips += empty_absences(patterns)
    is_must_happen = path[0] == "must_happen"
    if is_must_happen:
        slips += late_absences(patterns, log)
    for slip in slips:
        yield replace(
            slip,
            path=(*path, *slip.path),
            is_error=slip.is_error and path[0] != "show",  # `show` checks nothing.
            check_index=len(scenario.expectations) + int(path[1]) if is_must_happen else None,
        )


def _is_recording(scenario: Scenario) -> bool:
    """Return whether a scenario checks only that its run began, as an unedited export does.

    An export repeats what a user or the fuzzer did, including faults that affected nothing.
    """
    sequences = [entry.patterns for entry in scenario.must_happen]
    return not scenario.expectations and any(sequences == [(Pattern(e),)] for e in _START_EVENTS)


def _pattern_sequences(scenario: Scenario) -> Iterator[tuple[DataPath, Patterns]]:
    seen: set[str] = set()
    for number, step in enumerate(scenario.steps):
        # A `repeat` can make thousands of equal waits, and each costs a pass over the log.
        if isinstance(step.action, do.Wait) and (key := repr(step.action.patterns)) not in seen:
            seen.add(key)
            yield ("steps", number, "wait"), step.action.patterns
    for number, entry in enumerate(scenario.must_happen):
        yield ("must_happen", number, "lines"), entry.patterns
    for number, patterns in enumerate(scenario.show):
        yield ("show", number), patterns


def _with_lines(slips: list[ScenarioWarning], file: Path) -> list[ScenarioWarning]:
    """Read the file again, to add line numbers. They are left out if it is gone or has changed."""
    from orchestrator.scenarios.yaml_parser import Document  # noqa: PLC0415 - slow to load

    if not file.is_file():
        return slips
    try:
        document = Document(file)
        data = document.plain(())
        steps = list(_step_paths(data.get("steps", ()), ("steps",)))
        paths = [
            (*steps[int(warning.path[1])], *warning.path[2:])
            if warning.path[0] == "steps"
            else warning.path
            for warning in slips
        ]
        lines = [document.line_of(tuple(_as_written(path, data))) for path in paths]
    except LabError, LookupError, TypeError:
        return slips
    return [replace(warning, line=line) for warning, line in zip(slips, lines, strict=True)]


def _step_paths(steps: Iterable[Any], path: DataPath) -> Iterator[DataPath]:
    """Yield the path of each step in the order of execution, with every ``repeat`` expanded."""
    for position, step in enumerate(steps):
        if "repeat" in step:
            inner = _step_paths(step["repeat"]["steps"], (*path, position, "repeat", "steps"))
            yield from list(inner) * step["repeat"]["times"]
        else:
            yield (*path, position)


def _as_written(path: DataPath, data: Any) -> Iterator[str | int]:
    """Adapt a path to a single pattern that is in no list, and to a pattern inside ``absent``."""
    for part in path:
        if isinstance(part, int) and not isinstance(data, list):
            continue
        if isinstance(data, dict) and "absent" in data:
            yield "absent"
            data = data["absent"]
        yield part
        data = data[part]
