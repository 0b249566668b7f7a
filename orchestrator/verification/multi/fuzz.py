"""``fuzz --protocol multi``: runs the seeds, then shrinks, saves and reports the first failure."""

from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from orchestrator.console.console import make_console
from orchestrator.console.layout import paragraph, whole
from orchestrator.harness.variants import implementation_of
from orchestrator.results.writer import keep_log, new_run_name
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.fuzz import EXIT_INTERRUPTED
from orchestrator.verification.fuzz_batches import FuzzOrder, FuzzResult, fuzz
from orchestrator.verification.fuzz_output import (
    progress_bar,
    repeat_command,
    result_json,
    shrinking,
)
from paxos.events import Event
from paxos.events.rules import rule_label
from paxos.events.subject import subject_of, subject_sentence
from paxos.multi_protocol.context import Settings
from paxos.simulator.conditions import CALM
from paxos.simulator.fuzz import LIVENESS
from paxos.simulator.implementation import Implementation
from paxos.simulator.multi.coverage import COUNTED, COUNTED_CHANGES, COUNTED_FULL_EPOCHS, SUMMARY
from paxos.simulator.multi.fuzz import (
    EXCEPTION,
    INVARIANT,
    NOT_CHECKED,
    MultiOutcome,
    MultiTally,
    needs_reconfiguration,
    needs_replacement,
    run_seed,
    shrink,
)
from paxos.simulator.multi.liveness import LIVENESS_S
from paxos.simulator.multi.plan import NODE_COUNTS


def run_multi_fuzz(order: FuzzOrder, paths: LabPaths, *, as_json: bool) -> int:
    """Run the fuzzer, print the result, and return the exit code.

    Raises:
        LabError: there is no such variant.
    """
    implementation = implementation_of(order.variant, protocol=order.protocol)
    order = replace(
        order,
        replaces=order.replaces or needs_replacement(implementation),
        reconfigures=order.reconfigures or needs_reconfiguration(implementation),
    )
    # With --json, progress goes to stderr and the report is suppressed.
    console = make_console(stderr=as_json)
    output = make_console(quiet=as_json)
    last = "" if order.seconds is not None else f" to {order.first + order.count - 1}"
    extras = ["disk replacements"] * order.replaces + ["changes of voters"] * order.reconfigures
    extras += ["short epochs"] * order.has_short_epochs
    faults = f" with {' and '.join(extras)}" if extras else ""
    paragraph(output, f"Multi-Paxos{faults}, seeds {order.first}{last}.")
    with progress_bar(console, order) as progress:
        result = fuzz(order, progress)
    tally = result.tally
    saved = None
    assert isinstance(tally, MultiTally), "a Multi-Paxos fuzzing run must produce a MultiTally"
    if result.seed is not None:
        node_counts = order.node_counts or NODE_COUNTS
        outcome = run_seed(
            result.seed,
            implementation,
            node_counts,
            replaces=order.replaces,
            reconfigures=order.reconfigures,
            has_short_epochs=order.has_short_epochs,
        )
        paragraph(output, f"Seed {result.seed} {_describe_failure(outcome)}.", "bold red")
        saved = _save(console, paths, outcome, implementation)
    is_inconclusive = bool(tally.unknown_count or tally.stalled_count or not tally.seen["slots"])
    if as_json:
        totals = {name: tally.totals[name] for name in tally.facts}
        multi_fields = {
            "protocol": order.protocol,
            "totals": totals,
            "stalled": tally.stalled_count,
        }
        multi_fields |= {"liveness_s": LIVENESS_S, "found": saved}
        click.echo(indented(result_json(result) | multi_fields))
    else:
        _print_tally(console, result, tally)
        if saved is None:
            _print_no_failure(console, order, tally, is_inconclusive=is_inconclusive)
        else:
            _print_failure(console, order, saved)
    if saved is not None:
        return 1
    if result.interrupted:
        return EXIT_INTERRUPTED
    return 3 if is_inconclusive else 0


def _describe_failure(outcome: MultiOutcome) -> str:
    if outcome.rule == LIVENESS:
        return f"violates liveness: {outcome.problem}"
    if outcome.rule == INVARIANT:
        return "fails an assertion"
    if outcome.rule == EXCEPTION:
        return "fails with an exception"
    if outcome.rule == NOT_CHECKED:
        return "fails because its log cannot be checked completely"
    return f"violates {', '.join(map(rule_label, _violated_rules(outcome)))}"


def _violated_rules(outcome: MultiOutcome) -> list[str]:
    return list(dict.fromkeys(violation.rule for violation in outcome.verdict.violations))


def _save(
    console: Console, paths: LabPaths, outcome: MultiOutcome, implementation: Implementation
) -> dict[str, Any]:
    """Shrink a failing plan, save its run directory, and return its JSON description."""
    with shrinking(console) as progress:
        minimal, run_count = shrink(outcome, implementation, progress)
    logs: dict[str, list[Event]] = {}
    for event in minimal.events:
        if event["event"] == "run_started":
            event["run"] = new_run_name(paths, event["run"])
        logs.setdefault(event["node"], []).append(event)
    steps = "".join(f"{step}\n" for step in minimal.steps)
    folder = keep_log(paths, logs, texts={"steps.txt": steps})
    first_violation_only = replace(minimal.verdict, violations=minimal.verdict.violations[:1])
    return {
        "seed": outcome.plan.seed,
        "rule": outcome.rule,
        "rules": _violated_rules(outcome),
        "nodes": minimal.plan.node_count,
        "nodes_before": outcome.plan.node_count,
        "settings": dict(minimal.plan.settings),
        "limits": minimal.plan.limits.event_fields().get("limits", {}),
        "conditions": asdict(minimal.plan.conditions),
        "commands_before": len(outcome.plan.commands),
        "commands": len(minimal.plan.commands),
        "plans_tried": run_count,
        "folder": str(folder),
        "evidence": first_violation_only.as_text()
        if first_violation_only.violations
        else minimal.problem,
        "violation": first_violation_only.breaches_text(),
        "difference": minimal.difference,
        "steps": minimal.steps,
    }


def _print_tally(console: Console, result: FuzzResult, tally: MultiTally) -> None:
    seconds = max(result.seconds, 0.001)
    paragraph(
        console,
        f"{tally.seed_count:,} seeds, {tally.line_count:,} events checked in {seconds:.1f} s: "
        f"{tally.seed_count / seconds:,.0f} seeds/s, {tally.line_count / seconds:,.0f} events/s.",
    )
    labels = COUNTED | COUNTED_CHANGES | COUNTED_FULL_EPOCHS
    for name in filter(tally.facts.__contains__, (*SUMMARY, "voter_changes", "full_epochs")):
        label = labels[name]
        line = f"  {label:<32} {tally.totals[name]:>11,} in {tally.seen[name]:>7,} seeds"
        console.print(line, style="dim")
    if tally.slowest_s and result.seed is None:
        paragraph(
            console,
            f"After all faults were healed, the slowest node took {tally.slowest_s:.1f} s of "
            f"virtual time to answer; the limit is {LIVENESS_S} s.",
        )
    if tally.unseen and result.seed is None:
        unseen = "; ".join(labels[name] for name in tally.unseen)
        paragraph(console, f"Not seen in any seed: {unseen}. Run more seeds.", "yellow")
    if tally.stalled_count:
        paragraph(console, f"Safe, but not live: {tally.stalled_count:,} seeds.", "yellow")
    if tally.unknown_count:
        paragraph(console, f"Not completely checked: {tally.unknown_count:,} seeds.", "yellow")
    if result.interrupted:
        paragraph(console, "Interrupted: the results so far are shown.", "yellow")


def _print_no_failure(
    console: Console, order: FuzzOrder, tally: MultiTally, *, is_inconclusive: bool
) -> None:
    if is_inconclusive:
        text = (
            "Inconclusive: no safety violation was found, but no seed applied a slot, or some "
            "seeds were not live or not completely checked."
        )
        paragraph(console, text, "yellow")
    else:
        text = (
            f"Nothing found in {tally.seed_count:,} seeds: safety held, and the nodes answered "
            "under lasting faults and after healing."
        )
        paragraph(console, text, "bold green")
    paragraph(console, subject_sentence(subject_of(order.variant)))
    _print_repeat(console, order, tally.seed_count)


def _print_failure(console: Console, order: FuzzOrder, saved: dict[str, Any]) -> None:
    console.print()
    paragraph(
        console,
        f"Shrunk from {saved['commands_before']} commands to {saved['commands']} after trying "
        f"{saved['plans_tried']} plans. The remaining steps, on {saved['nodes']} nodes:",
        "bold",
    )
    if setup := _describe_setup(saved):
        paragraph(console, setup, "dim")
    for step in saved["steps"]:
        console.print(f"  {step}", soft_wrap=True)
    console.print()
    # The rest of the verdict is in the run directory and in --json.
    console.print(saved["violation"] or saved["evidence"], soft_wrap=True, style="red")
    if saved["difference"]:
        console.print(saved["difference"], style="red")
    paragraph(console, subject_sentence(subject_of(order.variant)))
    console.print()
    paragraph(console, f"Log: {LabPaths.shown(Path(saved['folder']))}")
    _print_repeat(console, replace(order, first=saved["seed"]), 1)


def _describe_setup(saved: dict[str, Any]) -> str:
    """Name the settings, limits and network conditions that differ from the defaults."""
    defaults = asdict(Settings()) | asdict(CALM)
    drawn = saved["settings"] | saved["limits"] | saved["conditions"]
    non_default = [
        f"{name}={value}" for name, value in drawn.items() if value != defaults.get(name)
    ]
    return f"With {', '.join(non_default)}." if non_default else ""


def _print_repeat(console: Console, order: FuzzOrder, seed_count: int) -> None:
    whole(console, f"Again: {repeat_command(order, seed_count)}")
