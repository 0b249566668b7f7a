"""The process that turns a part of a live run into a run directory, and checks it.

``python -m orchestrator.live.recording.close_part JOB STAGING`` prints the results as JSON.

A long live run is split into consecutive parts. An instance that started in a part is checked on
that part's log, which holds all of the instance's events so far. An instance that started earlier,
and has events in this part, is checked on the joined logs of several parts. A part of a Multi-Paxos
run is checked from the state that the part before it passed on.

A part's description is the content of its ``run.json``. Its ``pieces`` are the ranges of each
node's log that the part covers, one range for each incarnation (start) of the node.
"""

import contextlib
import json
import os
import shutil
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from orchestrator.admin.clients.replies import PartOutcome
from orchestrator.live.recording.closer import NO_SPACE
from orchestrator.live.recording.outcomes import outcome_of
from orchestrator.live.scenario_export import write_scenario
from orchestrator.results.checking import check_and_explain
from orchestrator.results.gc import collect_rarely
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.run_folder import (
    EventWithLine,
    write_history,
    write_json,
    write_logs,
    write_verdict,
)
from orchestrator.results.streaming.moving_cut import At
from orchestrator.results.streaming.part_logs import EventWindow, Pieces, events_in, in_causal_order
from orchestrator.utils import json_io
from paxos.check import check_part
from paxos.checker import OK, UNKNOWN, VIOLATED, Verdict
from paxos.checker.input.sources import MERGED
from paxos.checker.multi.start import START_FILE
from paxos.events import Event, encode
from paxos.protocols import ProtocolName

_NICE: Final = 5
_MAX_JOINED_PARTS: Final = 8
"""The most earlier parts to join, which limits the work that one old instance can cause."""
_BOUNDARY_EVENTS: Final = frozenset(
    {"run_started", "run_finished", "log_closed", "expectation_checked"}
)

Table = dict[str, Any]


def close_part(job_file: Path, staging: Path) -> list[PartOutcome]:
    """Write and check the part whose directory contains ``job_file``, and return the results."""
    job = json.loads(job_file.read_bytes())
    folder = job_file.parent
    description: Table = job["table"]
    earlier = _earlier_parts(folder.parent, description)
    highest_before = description["part"]["highest_before"]
    window = _event_window(description, description)
    # A restart reads every instance from the disk. Checking all of them again would take too long,
    # so watch only the instances that started in the previous part.
    if earlier:
        window.watched = range(earlier[0]["part"]["highest_before"] + 1, highest_before + 1)

    def events() -> Iterator[EventWithLine]:
        return events_in(folder / MERGED)

    _write_run(staging, description, events, window, lambda number: number > highest_before, job)
    write_history(staging, job["history"])
    is_multi = description.get("protocol") == ProtocolName.MULTI
    verdict, explanations = (
        _check_multi(folder, staging, job) if is_multi else check_and_explain(staging, is_long=True)
    )
    outcome = _save(staging, description["run"], verdict, explanations, job["expectations"])
    if job["scenario"]:
        write_scenario(staging, job["scenario"], description["variant"], verdict)
    if is_multi:
        return [outcome]

    older = {number for number in window.active | window.recovered if number <= highest_before}
    older -= set(description["instances"].values())
    # An instance from before the run is checked only if a command has addressed it.
    addressed = set(description["part"].get("earlier", {}).values())
    joined, continued = _parts_to_join(older, earlier, addressed)
    unchecked = [
        number
        for number in older - continued
        if number >= description["part"]["first_instance"] or number in addressed
    ]
    if unchecked:
        outcome["note"] = (
            f"{len(unchecked):,} of its instances were not checked again, because they started "
            f"more than {_MAX_JOINED_PARTS} parts earlier or in a part that is not available"
        )
        if outcome["verdict"] == OK:
            outcome |= {"verdict": UNKNOWN, "exit_code": outcome["exit_code"] or 3}
    if not continued:
        return [outcome]
    sources = [(part, folder.parent / part["run"]) for part in reversed(joined)]
    return [outcome, *_check_continued([*sources, (description, staging)], continued)]


def _check_multi(
    folder: Path, staging: Path, job: Mapping[str, Any]
) -> tuple[Verdict, dict[str, Any]]:
    """Check a Multi-Paxos part from its start, and give the next part its own start."""
    with contextlib.suppress(FileNotFoundError):
        shutil.copyfile(folder / START_FILE, staging / START_FILE)
    verdict, explanations, next_start = check_part(staging)
    if run := job.get("next_run"):
        next_start.write(folder.with_name(run), run)
    return verdict, explanations


def _earlier_parts(logs: Path, description: Table) -> list[Table]:
    """Return the ``run.json`` of the closed parts before this one, newest first."""
    descriptions: list[Table] = []
    while description.get("previous_part") and len(descriptions) < _MAX_JOINED_PARTS:
        description = json_io.object_in(logs / description["previous_part"] / "run.json")
        if "ends" not in description.get("part", {}):
            break
        descriptions.append(description)
    return descriptions


def _parts_to_join(
    instances: set[int], earlier: Sequence[Table], from_before_run: set[int]
) -> tuple[list[Table], set[int]]:
    """Return the earlier parts to join, and those of ``instances`` that started in them.

    The parts reach back to the oldest part in ``earlier`` in which one of the instances started.
    The instances in ``from_before_run`` count as started in the first part.
    """
    count = 0
    covered = set[int]()
    for index, description in enumerate(earlier, 1):
        part_instances = set(description["instances"].values())
        if not description.get("previous_part"):
            part_instances |= from_before_run
        highest_before = description["part"]["highest_before"]
        if started := {n for n in instances - covered if n in part_instances or n > highest_before}:
            count = index
            covered |= started
    return list(earlier[:count]), covered


def _check_continued(parts: list[tuple[Table, Path]], instances: set[int]) -> list[PartOutcome]:
    """Check instances on the joined logs. Save these logs as a run unless they pass in full."""
    first = parts[0][0]
    last, staging = parts[-1]
    run = f"{last['run']}-joined"
    names = {
        name: n
        for part_description, _ in parts
        for name, n in part_description["instances"].items()
        if n in instances
    }
    names |= {name: n for name, n in last["part"].get("earlier", {}).items() if n in instances}
    title = f"Instances that continue in {last['run']}, with their earlier events"
    description = {**first, "run": run, "title": title, "instances": names}
    del description["part"]

    def events() -> Iterator[EventWithLine]:
        for part, folder in parts:
            for event, line in events_in(folder / MERGED):
                if event["node"] != LAB or _belongs_in_joined_log(
                    event, part, is_first=part is first
                ):
                    yield event, line

    folder = staging / "joined"
    folder.mkdir()
    _write_run(folder, description, events, _event_window(first, last), instances.__contains__)
    outcome = (
        _save(folder, run, *check_and_explain(folder, is_long=True), [])
        if description["instances"]
        else None
    )
    if outcome is None or not (outcome["exit_code"] or outcome.get("not_checked")):
        shutil.rmtree(folder)
        return []
    folder.rename(staging.with_name(run))
    return [outcome | {"note": "these joined logs cover the instances that span several parts"}]


def _belongs_in_joined_log(event: Event, description: Table, *, is_first: bool) -> bool:
    """Leave out the orchestrator's events that only mark a boundary or repeat an active fault."""
    if event["seq"] <= description["part"]["preamble_last"]:
        return is_first
    return event["event"] not in _BOUNDARY_EVENTS or (is_first and event["event"] == "run_started")


def _event_window(first: Table, last: Table) -> EventWindow:
    def positions(listed: Mapping[str, Sequence[int]]) -> dict[str, At]:
        return {node: (position[0], position[1]) for node, position in listed.items()}

    return EventWindow(positions(first["part"]["starts"]), positions(last["part"]["ends"]))


def _write_run(
    folder: Path,
    description: Table,
    events: Callable[[], Iterable[EventWithLine]],
    window: EventWindow,
    may_check: Callable[[int], bool],
    job: Mapping[str, Any] | None = None,
) -> None:
    """Complete ``description``, and write it and the logs.

    Args:
        may_check: takes an instance that an external client used, and returns whether the logs hold
            all of that instance's events.
    """
    # The events are read twice. The first pass finds the instances and log ranges that run_started
    # must list.
    is_admitted = bytes(window.admits(event) for event, _ in events())
    external = filter(may_check, window.proposed - set(description["instances"].values()))
    description["instances"] = description["instances"] | {
        f"external:{n}": n for n in sorted(external)
    }
    pieces = window.pieces()
    description["pieces"] = {node: pieces.get(node, []) for node in description["members"]}
    admitted = (event for event, is_kept in zip(events(), is_admitted, strict=False) if is_kept)
    ended = window.pieces(with_all_ends=True)
    framed = _with_boundary_events(admitted, description, ended, job["expectations"] if job else [])
    write_logs(folder, [*window.starts, LAB], in_causal_order(framed, window.starts))
    write_json(folder / "run.json", description)


def _with_boundary_events(
    events: Iterable[EventWithLine], description: Table, pieces: Pieces, expectations: list[Event]
) -> Iterator[EventWithLine]:
    """Yield the events, with ``run_started`` matching ``description``, and then ``log_closed``."""
    pieces = {node: ranges for node, ranges in pieces.items() if ranges}
    last: Event = {}
    for event, line in events:
        if event["node"] == LAB:
            last = event
        if event["event"] == "run_started":
            begins = {
                n: f"{n}/{ranges[0]['incarnation']}/{ranges[0]['first']}"
                for n, ranges in pieces.items()
            }
            names = event["instances"].items() & description["instances"].items()
            event.update(run=description["run"], begins=begins, instances=dict(names))
            yield event, encode(event)
        else:
            yield event, line
    behind = [
        f"{node}/{ranges[-1]['incarnation']}/{ranges[-1]['last']}"
        for node, ranges in pieces.items()
    ]
    header = {name: last[name] for name in ("v", "node", "incarnation", "at_ns")}
    closing = {"event": "log_closed", "instances": description["instances"], "pieces": pieces}
    checked = ({"event": "expectation_checked", **check} for check in expectations)
    for seq, fields in enumerate([closing, *checked], last["seq"] + 1):
        event = {**header, "seq": seq, **fields, "behind": behind}
        yield event, encode(event)


def _save(
    folder: Path,
    run: str,
    log_verdict: Verdict,
    explanations: dict[str, Any],
    expectations: list[Event],
) -> PartOutcome:
    verdict = log_verdict.with_expectations(
        {**check, "kind": "expectation"} for check in expectations
    )
    write_verdict(folder, verdict, explanations)
    is_met = all(check["met"] for check in expectations)
    return outcome_of(run, verdict, _exit_code(verdict, is_met=is_met))


def _exit_code(verdict: Verdict, *, is_met: bool) -> int:
    if verdict.verdict == VIOLATED or verdict.departed or not is_met:
        return 1
    return 0 if verdict.verdict == OK else 3


if __name__ == "__main__":
    with contextlib.suppress(OSError):
        # The nodes get the CPU first.
        os.nice(_NICE)
    collect_rarely()
    try:
        print(json.dumps(close_part(Path(sys.argv[1]), Path(sys.argv[2]))))
    except OSError as failure:
        if failure.errno not in NO_SPACE:
            raise
        sys.exit(failure.errno)
