"""The ``whatif`` command, which runs the model checker from an event of a run."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

import click
from rich.console import Console
from rich.text import Text

from orchestrator.console.console import make_console
from orchestrator.console.layout import paragraph
from orchestrator.console.spinner import showing_progress
from orchestrator.results.truncated import as_truncated, is_truncated
from orchestrator.results.whole_run import whole_run_of, worst_verdict
from orchestrator.scenarios.writing import write_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import read_problem
from orchestrator.verification.implementations import implementation_of
from paxos.checker import (
    OK,
    UNKNOWN,
    VIOLATED,
    LogFormatError,
    check_lines,
    check_path,
    log_files,
    torn_ends,
    whole_events,
)
from paxos.checker.input.reader import check_instance_count, read_run_json
from paxos.checker.input.sources import check_limits
from paxos.checker.run_description import Run, run_from_log
from paxos.events import Event, event_id_of, narrate
from paxos.events.rules import rule_label
from paxos.events.wording import display_text
from paxos.protocols import ProtocolName
from paxos.scenario import ScenarioError, parse
from paxos.simulator.player import play
from paxos.variant_lookup import protocol_under_test
from paxos.whatif import WhatIfError, variant_of, whatif
from paxos.whatif.bounds import ALREADY, SAFE, WRONG, counted

_EXIT_CODES: Final = {SAFE: 0, WRONG: 1, ALREADY: 1}
_STYLES: Final = {SAFE: "green", WRONG: "bold red", ALREADY: "bold red"}
_EXIT_UNKNOWN: Final = 3
_SCOPE: Final = "This result covers only one instance, from that event on and within the bounds."
_ABOUT_THE_RUN: Final = {
    VIOLATED: f"{_SCOPE} The recorded run violated safety; `paxos-lab check` shows where.",
    UNKNOWN: f"{_SCOPE} The safety of the recorded run is unknown; `paxos-lab check` says why.",
}


def run_whatif(
    run_name_or_path: str,
    at: str,
    bounds: Mapping[str, Any],
    variant: str | None = None,
    save: Path | None = None,
    *,
    as_json: bool,
) -> int:
    """Run the model checker from an event of a run, and print the result.

    Args:
        run_name_or_path: a run's name, its directory, or a log file.
        at: the value of ``--at``.
        bounds: ``instance``, ``ballots``, ``crashes``, ``disk_faults`` and ``limit``;
            ``None`` for those that were not given.
        variant: the broken variant that ran, if the log does not name it.
        save: where to write the counterexample as a scenario.

    Returns:
        0 if every continuation within the bounds is safe; 1 if a rule can be or has been
        violated; 3 if the result is unknown.

    Raises:
        LabError: there is no such run or event.
    """
    path = _find_run(run_name_or_path)
    events, run_description, torn = _read(path)
    if any(
        event.get("protocol") == ProtocolName.MULTI or event["event"] == "multi_recovered"
        for event in events
    ):
        raise LabError("whatif does not support Multi-Paxos, which this run used")
    variant_name = variant or variant_of(events, run_description)
    given_bounds = {name: number for name, number in bounds.items() if number is not None}
    with showing_progress("Checking every interleaving from that event ...", spinner_only=as_json):
        try:
            result = whatif(
                events,
                at,
                run=run_description,
                under_test=protocol_under_test(implementation_of(variant_name)),
                torn=torn,
                **given_bounds,
            )
        except WhatIfError as error:
            raise LabError(str(error)) from error
        replay = _replay(result)
        run_verdict = _run_verdict(path)
    if save is not None and result["scenario"] is not None:
        write_scenario(save, result["scenario"])
    if as_json:
        click.echo(indented(result | {"played": replay, "run_verdict": run_verdict}))
    else:
        event = next(event for event in events if event_id_of(event) == result["at"])
        console = make_console()
        _print_result(console, event, result, replay)
        if result["verdict"] == SAFE and run_verdict != OK:
            console.print()
            paragraph(console, _ABOUT_THE_RUN[run_verdict], "bold yellow")
        if save is not None and result["scenario"] is None:
            reason = result["no_scenario"] or "no counterexample was found"
            click.echo(f"Nothing was saved: {reason}.")
        elif save is not None:
            click.echo(f"Saved the counterexample to {LabPaths.shown(save)}.")
    return _EXIT_CODES.get(result["verdict"], _EXIT_UNKNOWN)


def _run_verdict(path: Path) -> str:
    """Return the verdict of the recorded run, with all its instances, later events and parts."""
    try:
        verdict = check_path(path)
    except LogFormatError:
        return UNKNOWN
    if is_truncated(path if path.is_dir() else path.parent):
        verdict = as_truncated(verdict)
    whole_run = whole_run_of(path)
    return worst_verdict([verdict.verdict, whole_run.verdict if whole_run else OK])


def _find_run(run_name_or_path: str) -> Path:
    paths = LabPaths.from_environment()
    path = Path(run_name_or_path)
    if not path.exists() and not read_problem(paths, path):
        path = paths.logs / run_name_or_path
    if problem := read_problem(paths, path):
        raise LabError(problem)
    if not path.exists():
        raise LabError(
            f"there is no run {run_name_or_path!r}; give a run name, run directory or .jsonl file"
        )
    return path


def _read(path: Path) -> tuple[list[Event], Mapping[str, Any] | None, dict[str, str]]:
    """Return a run's events, its ``run.json`` if any, and the files that end in a partial line."""
    try:
        files = log_files(path)
        line_count = check_limits(files)
        run_description = _find_run_description(files, line_count)
        run = None if run_description is None else Run.parse(run_description)
        check_instance_count(run, line_count)
        events = list(whole_events(files))
        if run is None:
            check_instance_count(run_from_log(events), len(events))
        return events, run_description, torn_ends(files)
    except LogFormatError as error:
        raise LabError(str(error)) from error


def _find_run_description(files: list[Path], line_count: int | None) -> Mapping[str, Any] | None:
    candidates = sorted({file.parent / "run.json" for file in files})
    for path in candidates:
        if path.is_file():
            try:
                content = read_run_json(path, line_count)
            except LogFormatError:
                raise
            except ValueError as error:
                raise LabError(f"{path} is not a valid run description: {error}") from error
            if not isinstance(content, dict):
                raise LabError(f"{path} is not a valid run description: not a JSON object")
            return content
    return None


def _replay(result: Mapping[str, Any]) -> dict[str, Any] | None:
    """Replay the counterexample in the simulator, and return the checker's finding."""
    if result["scenario"] is None:
        return None
    try:
        scenario = parse("whatif", result["scenario"])
    except ScenarioError as error:
        return {"failure": str(error), "first_broken": None}
    record = play(scenario, scenario.node_counts[0], 1, implementation_of(scenario.variant))
    violations = check_lines(record.world.lines, trusted=True).violations
    return {
        "failure": record.failure,
        "first_broken": violations[0].rule if violations else None,
        "sentence": violations[0].sentence if violations else None,
    }


def _print_result(
    console: Console, event: Event, result: Mapping[str, Any], replay: Mapping[str, Any] | None
) -> None:
    paragraph(console, f"{result['at']}, instance {result['instance']}: {narrate(event)}")
    verdict = result["verdict"]
    sentence = result["sentence"]
    paragraph(console, f"{verdict}: {sentence}.", _STYLES.get(verdict, "bold yellow"))
    console.print()
    for node in result["nodes"]:
        paragraph(console, _node_line(node), indent="  ")
    console.print()
    bounds = result["bounds"]
    proposers = ", ".join(bounds["may_begin"]) or "no node"
    parts = [
        f"{counted(bounds['ballots'], 'further ballot')} ({proposers} may start one)",
        f"{bounds['crashes'] or 'no'} {'crash' if bounds['crashes'] == 1 else 'crashes'}",
    ]
    if bounds["disk_faults"]:
        parts.append(counted(bounds["disk_faults"], "disk fault"))
    extent = "complete" if result["complete"] else "incomplete"
    if result["states"]:
        states = f"Visited {result['states']:,} states; the search is {extent}."
        paragraph(console, f"Bounds: {', '.join(parts)}. {states}")
    for name, outcome in result["properties"].items():
        if outcome in {"broken", "holds"}:
            style = "bold red" if outcome == "broken" else ""
            console.print(Text(f"  {rule_label(name):<26} {outcome}", style))
    if result["way"]:
        console.print()
        console.print(Text("Shortest counterexample:", "bold"))
        for number, move in enumerate(result["way"], start=1):
            paragraph(console, f"{number:3} {move}")
    _print_replay(console, result, replay)
    for kind in ("abstracts", "assumed"):
        if result[kind]:
            console.print()
            heading = "Abstractions" if kind == "abstracts" else "Assumptions"
            paragraph(console, f"{heading}: {'; '.join(result[kind])}.", "dim")


def _print_replay(
    console: Console, result: Mapping[str, Any], replay: Mapping[str, Any] | None
) -> None:
    reason = result["not_playable"] or result["no_scenario"]
    if reason:
        paragraph(console, f"The counterexample cannot be replayed from the start: {reason}.")
    if replay is None:
        return
    console.print()
    if replay["first_broken"] is None:
        paragraph(
            console,
            "The log checker found no violation in the replay. It disagrees with the model "
            "checker, which is a bug in Paxos Lab.",
            "bold red",
        )
        return
    paragraph(console, f"A replay in the simulator confirms it. {found_rule(replay)}")


def found_rule(played: Mapping[str, Any]) -> str:
    """Describe the first violation of a replayed counterexample."""
    return f"{rule_label(played['first_broken'])} was violated: {played['sentence']}."


def _node_line(node: Mapping[str, Any]) -> str:
    memory = node["memory"]
    disk = node["disk"]
    line = f"{node['node']:<3} {node['status']:<8}"
    state = memory or disk
    where = "" if memory is not None else "on disk "
    promised = display_text("promised", state["promised"])
    line += f"{where}promised {promised}, accepted {_proposal_text(state['accepted'])}"
    if memory is not None:
        line += f", {memory['phase']}"
        if memory["learned"] is not None:
            line += ", has learned"
    return line


def _proposal_text(proposal: Mapping[str, Any] | None) -> str:
    if proposal is None:
        return "nothing"
    value = proposal["value"]
    text = value if isinstance(value, str) else f"{value['bytes']} bytes"
    return f"{_printable(text)!r} at {proposal['ballot']}"


def _printable(text: str) -> str:
    """Shorten an untrusted value to one line that is safe to print on a terminal."""
    shortened = text if len(text) <= 24 else f"{text[:23]}…"
    return "".join(c if c.isprintable() else "\N{REPLACEMENT CHARACTER}" for c in shortened)
