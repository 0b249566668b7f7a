"""The headings, tables and verdicts of runs, formatted for the width of the console."""

import shlex
from collections.abc import Mapping, Sequence
from typing import Final

from rich.console import Console
from rich.table import Column, Table
from rich.text import Text

from orchestrator.console.layout import new_table, paragraph, show_table, whole
from orchestrator.console.verdict_report import details_text
from orchestrator.results.metrics import Figures
from orchestrator.results.stopped import StoppedResult
from orchestrator.results.store import SAFETY
from orchestrator.results.writer import Result
from orchestrator.utils.command_hints import command, typed
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import wrapped, wrapped_list
from paxos.checker import OK, RULES, UNKNOWN, VIOLATED
from paxos.events import event_id_of
from paxos.events.multi.rules import LOG_RULES
from paxos.events.multi.slots import with_slot_names
from paxos.events.rules import OWN_CLASSES, rule_label
from paxos.events.wording import display_text, unmet_text
from paxos.quorums import overlap_warning
from paxos.scenario import Scenario
from paxos.worlds import WorldName

_STYLES: Final = {OK: "green", VIOLATED: "bold red", UNKNOWN: "yellow"}

_FIGURE_HEADINGS: Final = {
    "ok": "ok",
    "failed": "failed",
    "unknown": "unknown",
    "success_percent": "success\n%",
    "p50_ms": "p50\nms",
    "windows_percent": "uptime\n%",
    "messages_per_decision": "messages",
    "syncs_per_decision": "syncs",
}


def show_opening(
    console: Console, scenario: Scenario, world: WorldName, node_count: int, *, asks: bool = True
) -> None:
    """Print the title of a scenario and, if ``asks`` is set, its question to the reader."""
    console.print()
    console.rule(Text(f"{scenario.name}, {node_count} nodes, {world}", "bold"), align="left")
    paragraph(console, scenario.title + ".", "bold")
    if scenario.variant not in {None, OWN_CLASSES}:
        goal = f", which should violate {rule_label(scenario.breaks)}" if scenario.breaks else ""
        text = f"UNSAFE: every node runs the broken variant {scenario.variant}{goal}."
        paragraph(console, text, "bold red")
    if sizes := scenario.quorums:
        paragraph(console, f"Quorum sizes: {sizes[0]} in phase 1 and {sizes[1]} in phase 2.")
    if warning := overlap_warning(sizes, node_count):
        paragraph(console, warning, "bold red")
    if scenario.manual:
        paragraph(
            console, "Manual delivery: the scenario delivers each message and fires each timer."
        )
    if asks and scenario.predict:
        paragraph(console, "Predict: " + scenario.predict, "italic")


def show_closing(
    console: Console,
    scenario: Scenario,
    result: Result,
    *,
    in_full: bool = False,
    with_notice: bool = True,
) -> None:
    """Print the expectations (all, or only unmet), the measurements and the scenario's lesson."""
    findings = result.findings if in_full else result.unmet
    if isinstance(result, StoppedResult):
        findings = [finding for finding in findings if finding.met]
    if findings:
        console.print()
    for finding in findings:
        mark = ("  yes  ", "green") if finding.met else ("  NO   ", "bold red")
        text = display_text("expectation", finding.expectation)
        if not finding.met:
            text = unmet_text(finding.expectation, finding.evidence)
        for number, row in enumerate(wrapped(text, console.width - 7)):
            line = Text.assemble(mark if number == 0 else " " * 7, row)
            console.print(line, soft_wrap=True)
    if result.figures:
        show_table(console, figures_table(result.figures))
    if with_notice and scenario.notice:
        console.print()
        paragraph(console, "Notice: " + scenario.notice, "italic")


def show_verdict(
    console: Console, result: Result, *, in_full: bool = False, with_proof: bool = True
) -> None:
    """Print whether safety held, in one sentence or rule by rule, and what a variant violated."""
    verdict = result.verdict
    style = _STYLES[verdict.verdict]
    if in_full:
        details = details_text(verdict, "in verdict.json", console.width, is_verbose=False)
        whole(console, f"{details}\n", style)
        paragraph(console, verdict.sentence(), style)
    else:
        evidence = verdict.breaches_text(1, width=console.width)
        # A violation that has no name of its own is headed by the first sentence of its evidence.
        is_repeated = with_proof and " ".join(evidence.split()).startswith(verdict.headline)
        if verdict.headline and not is_repeated:
            whole(console, "\n".join(wrapped(verdict.headline, console.width)), style)
            if with_proof:
                console.print()
        evidence_texts = [
            evidence,
            verdict.conformance_text(console.width) if verdict.departed else "",
        ]
        for text in filter(None, evidence_texts if with_proof else ()):
            whole(console, text + "\n", style)
        for uncertainty in verdict.unknown[:3] if with_proof else ():
            paragraph(console, f"- {uncertainty.reason}", "yellow")
        if not isinstance(result, StoppedResult):
            text = "Not every step completed. " if result.failure else ""
            if result.expectations:
                text += f"{_met_count_text(result)} expectations were met. "
            paragraph(console, text + verdict.sentence(), "red" if result.unmet else style)
        else:
            paragraph(console, verdict.sentence(), style)
    if isinstance(result, StoppedResult):
        _show_stop(console, result)
    elif result.breaks is not None:
        paragraph(console, _caught_sentence(result), "bold")


def _show_stop(console: Console, result: StoppedResult) -> None:
    """Print why a run stopped early, in place of the expectations that it could not meet."""
    verb = "timed out" if result.timed_out else "was aborted"
    paragraph(
        console, f"{result.scenario} {verb}: {with_slot_names(str(result.failure))}", "yellow"
    )
    whole(console, f"The run so far is saved in {LabPaths.shown(result.folder)}/", "yellow")


def _met_count_text(result: Result) -> str:
    met_count = sum(finding.met for finding in result.expectations)
    return f"{met_count} of {len(result.expectations)}"


def _caught_sentence(result: Result) -> str:
    first = rule_label(result.first_broken or "no rule")
    if result.breaks not in (*RULES, *LOG_RULES) and result.first_broken:
        return f"Caught: {first} was violated first."
    if result.caught:
        return f"Caught: {first} was violated first, as expected."
    if result.first_broken == result.breaks:
        return f"NOT as expected: {first} was violated first, but an expectation was not met."
    expected = rule_label(result.breaks or "a rule")
    return f"NOT caught: {expected} should have been violated first, but {first} was."


def show_row(console: Console, result: Result, name_width: int) -> None:
    """Print the result of one of several runs in a single row."""
    name = f"{f'{result.scenario}, {result.node_count} nodes':<{name_width}}"
    if isinstance(result, StoppedResult):
        whole(console, f"{name}  {SAFETY[result.verdict.verdict]:<8}  {result.label}", "yellow")
        return
    if result.breaks is not None:
        caught = (
            f"caught: {rule_label(result.breaks)}" if result.caught else _caught_sentence(result)
        )
        whole(console, f"{name}  {caught}", "" if result.caught else "bold red")
        return
    safety = SAFETY[result.verdict.verdict]
    met = f"{_met_count_text(result)} as expected"
    whole(console, f"{name}  {safety:<8}  {met}", "bold red" if result.exit_code else "")


def show_results(console: Console, results: Sequence[Result], *, with_table: bool = True) -> None:
    """Print a table with a row for each run, then the measurements and unmet expectations."""
    numbers = [Column(name, justify="right") for name in ("rules", "events", "as expected", "time")]
    table = new_table(Column("scenario", no_wrap=True), "safety", *numbers)
    for result in results:
        verdict = result.verdict
        held_count = sum(rule.verdict == OK for rule in verdict.rules.values())
        safety = SAFETY[verdict.verdict]
        table.add_row(
            _name(result, results),
            Text(safety, _STYLES[verdict.verdict]),
            f"{held_count} of {len(verdict.rules)}",
            f"{verdict.event_count:,}",
            Text(result.label, "yellow")
            if isinstance(result, StoppedResult)
            else Text(_met_count_text(result), "red" if result.unmet else "green"),
            f"{result.elapsed_s:.1f} s",
        )
    if with_table:
        show_table(console, table)
    by_size = {
        f"{result.scenario} {result.node_count}"
        + (f", {row}" if len(result.figures) > 1 else ""): figures
        for result in results
        for row, figures in result.figures.items()
        if _name(result, results) != result.scenario
    }
    if by_size:
        show_table(console, figures_table(by_size))
    for result in results:
        if isinstance(result, StoppedResult):
            _show_stop(console, result)
            continue
        for finding in result.unmet:
            text = unmet_text(finding.expectation, finding.evidence)
            paragraph(console, f"{result.scenario}: {text}", "red")


def show_caught(console: Console, results: Sequence[Result], *, with_table: bool = True) -> None:
    """Print which rule each scenario of a broken variant violated first."""
    headings = "scenario", "expected", "violated first", "agreement", "caught"
    table = new_table(*(Column(heading, no_wrap=True) for heading in headings))
    for result in results:
        agreement = result.verdict.rules["agreement"].verdict
        table.add_row(
            result.scenario,
            result.breaks,
            result.first_broken or "none",
            "held" if agreement == OK else agreement,
            Text("yes", "green") if result.caught else Text("NO", "bold red"),
        )
    if with_table:
        show_table(console, table)
        rules = sorted({result.breaks for result in results if result.breaks})
        paragraph(console, f"Rules: {', '.join(map(rule_label, rules))}.")
    for result in results:
        if isinstance(result, StoppedResult):
            _show_stop(console, result)
    caught = sum(result.caught for result in results)
    console.print(f"{caught} of {len(results)} caught.")


def _name(result: Result, results: Sequence[Result]) -> str:
    """Return a scenario's name, with the number of nodes if it ran on several sizes."""
    sizes = {other.node_count for other in results if other.scenario == result.scenario}
    return result.scenario if len(sizes) == 1 else f"{result.scenario} ({result.node_count})"


def show_sum(console: Console, results: Sequence[Result]) -> None:
    """Print the verdict over all runs in one sentence, after any other problems."""
    departed = [result.scenario for result in results if result.verdict.departed]
    if departed:
        text = f"The log DIFFERS from a replay of the protocol core in {', '.join(departed)}."
        paragraph(console, text, "bold red")
    stopped = [f"{run.scenario} ({run.label})" for run in results if isinstance(run, StoppedResult)]
    if stopped:
        text = f"{len(stopped)} of {len(results)} runs stopped early: {', '.join(stopped)}."
        paragraph(console, text, "yellow")
    failed = sum(bool(result.unmet) for result in results if not isinstance(result, StoppedResult))
    if failed:
        text = f"{failed} of {len(results)} runs FAILED a step or an expectation."
        paragraph(console, text, "bold red")
    events = sum(result.verdict.event_count for result in results)
    verdicts = {result.verdict.verdict for result in results}
    rules = max((len(result.verdict.rules) for result in results), default=0)
    if VIOLATED in verdicts:
        broken = [r.scenario for r in results if r.verdict.verdict == VIOLATED]
        paragraph(console, f"Safety was VIOLATED in {', '.join(broken)}.", "bold red")
    elif UNKNOWN in verdicts:
        unknown = [r.scenario for r in results if r.verdict.verdict == UNKNOWN]
        paragraph(console, f"The verdict is unknown for {', '.join(unknown)}.", "yellow")
    else:
        runs = f" in {len(results)} runs" if len(results) > 1 else ""
        text = f"Safety held: {rules} rules checked over {events:,} events{runs}."
        paragraph(console, text, "bold green")


def figures_table(figures: Mapping[str, Figures]) -> Table:
    """Return a table of the measurements of a run."""
    numbers = [Column(name, justify="right", no_wrap=True) for name in _FIGURE_HEADINGS.values()]
    table = new_table("", *numbers)
    for row, row_figures in figures.items():
        table.add_row(row, *(_figure(name, row_figures[name]) for name in _FIGURE_HEADINGS))
    return table


def _figure(name: str, number: float | None) -> str:
    if number is None:
        return "-"
    return f"{number:.1f}" if name.endswith("_ms") else f"{number:g}"


def show_places(console: Console, results: Sequence[Result], state_places: Sequence[str]) -> None:
    """Print where the logs and the disks are."""
    folder = results[-1].folder
    whole(
        console, f"Logs: saved in {LabPaths.shown(folder.parent if len(results) > 1 else folder)}/"
    )
    for place in dict.fromkeys(state_places):
        for row in wrapped_list(typed(f"{place}."), console.width, first="Disks: ", later="  "):
            whole(console, row)


def show_next(console: Console, results: Sequence[Result]) -> None:
    """Suggest a next command: the evidence if something went wrong, otherwise the web UI."""
    failed = next((result for result in results if result.exit_code), None)
    if failed is None:
        paragraph(console, "Next: `make web` shows every message in your browser.")
    else:
        hint = f"make check RUN={shlex.quote(LabPaths.shown(failed.folder))}"
        if failed.verdict.violations:
            hint += f" WHY={event_id_of(failed.verdict.violations[0].at)}"
        whole(console, f"Next: {command(hint)}")
