"""The parts of ``fuzz`` for single-decree Paxos, whose failures are saved as scenarios."""

import json
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Final

from rich.console import Console

from orchestrator.console.layout import paragraph
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.writing import write_scenario
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.repeat_hints import command_to_repeat
from orchestrator.verification.fuzz import SavedFailure, run_fuzz
from orchestrator.verification.fuzz_batches import FuzzOrder
from orchestrator.verification.fuzz_output import shrinking
from orchestrator.verification.implementations import running_parts
from orchestrator.verification.simulation import play_sim
from paxos.checker import Verdict
from paxos.events.rules import rule_label
from paxos.scenario import parse
from paxos.simulator.fuzz import LIVENESS_S, SOMETIMES, Outcome, run_seed
from paxos.simulator.implementation import Implementation, with_sizes
from paxos.simulator.plan import NODE_COUNTS
from paxos.simulator.saved import as_scenario
from paxos.simulator.seed_loop import LIVENESS, Tally
from paxos.simulator.shrink import RUN_LIMIT, reproduces, shrink
from paxos.worlds import WorldName

_STALLED_SHRINK_EVENT_COUNT: Final = 100_000
"""Limits the shrinking for a user's classes, whose runs are very long if they never decide."""

_COVERAGE_LABELS: Final = {
    "an acceptor refused": "an acceptor sent a Nack",
    "two ballots met": "two ballots competed",
    "a proposer gave way to a reported value": "a proposer adopted a reported value",
    "a node started again": "a node restarted",
    "a message was lost at a gate": "a message filter dropped a message",
    "a message passed more than once": "a message was duplicated",
    "a power loss took bytes": "a power loss discarded unsynced data",
    "a disk was hurt": "a disk fault was injected",
    "a start was refused": "a node refused to start",
    "a recovered node passed a wish on": "a recovered node forwarded a request",
}
"""Display text for the situations that the fuzzer counts. The keys are fixed by the JSON output."""

_NOT_REPRODUCED: Final = "The saved scenario does NOT reproduce this, which is a Paxos Lab bug."


def run_single_fuzz(order: FuzzOrder, paths: LabPaths, *, as_json: bool) -> int:
    """Run the fuzzer, print the result, and return the exit code.

    Raises:
        LabError: there is no such variant, or the user's classes failed.
    """
    with running_parts(order.variant, order.classes) as implementation:
        fuzzer = _SingleFuzzer(order, paths, with_sizes(implementation, order.quorums))
        return run_fuzz(order, fuzzer, as_json=as_json)


@dataclass(frozen=True, slots=True)
class _SingleFuzzer:
    """The ``Fuzzer`` of single-decree Paxos."""

    order: FuzzOrder
    paths: LabPaths
    implementation: Implementation

    def print_heading(self, console: Console, seeds: str) -> None:
        paragraph(console, f"Seeds {seeds}.")
        if classes := self.order.classes_file:
            paragraph(console, classes.sentence)
            if "print(" in classes.text:
                paragraph(console, "What they print is shown only for a run that fails.")

    def run_seed(self, seed: int) -> Outcome:
        node_counts = self.order.node_counts or NODE_COUNTS
        return run_seed(seed, self.implementation, node_counts, recovers=self.order.recovers)

    def describe(self, failure: Outcome) -> str:
        if failure.rule == LIVENESS:
            return (
                f"violates liveness: not every node learned a value within {LIVENESS_S} s of "
                "virtual time after all faults were healed"
            )
        return f"violates {rule_label(str(failure.rule))}"

    def violated_rules(self, failure: Outcome) -> list[str]:
        return [violation.rule for violation in failure.verdict.violations]

    def shrink_and_save(self, console: Console, failure: Outcome) -> SavedFailure:
        classes = self.order.classes_file
        is_stalled = classes is not None and failure.rule == LIVENESS
        run_limit = _STALLED_SHRINK_EVENT_COUNT // len(failure.events) if is_stalled else RUN_LIMIT
        with shrinking(console) as progress:
            shrunk = shrink(failure, self.implementation, progress, run_limit)
        minimal = shrunk.outcome
        name = f"fuzz-{self.implementation.name or 'default'}-seed-{minimal.plan.seed}"
        data = as_scenario(minimal, self.implementation)
        simulate = partial(play_sim, classes=self.order.classes)
        session = Session(
            self.paths, 0, silent=True, seed=minimal.plan.seed, classes=classes, simulate=simulate
        )
        result = session.run_and_print(
            plan_run(parse(name, data), WorldName.SIM, minimal.plan.node_count)
        )
        path = result.folder / f"{name}.yaml"
        write_scenario(path, data)
        found: dict[str, Any] = {
            "seed": minimal.plan.seed,
            "rule": failure.rule,
            "nodes": minimal.plan.node_count,
            "commands_before": len(failure.plan.commands),
            "commands": len(minimal.plan.commands),
            "plans_tried": shrunk.run_count,
            "least": shrunk.complete,
            "reproduces": reproduces(minimal, self.implementation),
            "scenario": str(path),
            "folder": str(result.folder),
            "evidence": _evidence(minimal) or result.failure,
            "steps": [_step_text(step) for step in data["steps"]],
        }
        options = {
            "world": WorldName.SIM,
            "seed": minimal.plan.seed,
            "classes": classes and classes.path,
        }
        return SavedFailure(
            found=found,
            # The rest of the verdict is in the run directory and in --json.
            evidence=_first_violation(minimal).breaches_text() or found["evidence"],
            repeat=command_to_repeat(["scenario", LabPaths.shown(path)], options),
            warning="" if found["reproduces"] else _NOT_REPRODUCED,
        )

    def json_fields(self, _tally: Tally) -> dict[str, Any]:
        return {}

    def print_tally(self, console: Console, tally: Tally) -> None:
        order = self.order
        for situation in filter(tally.seen.__getitem__, tally.facts):
            label = _COVERAGE_LABELS.get(situation, situation)
            console.print(f"  {label:<42} in {tally.seen[situation]:>9,} seeds", style="dim")
        if tally.slowest_s:
            paragraph(
                console,
                f"After all faults were healed, the slowest seed took {tally.slowest_s:.1f} s of "
                f"virtual time to decide; the limit is {LIVENESS_S} s.",
            )
        if tally.unseen:
            unseen = "; ".join(
                _COVERAGE_LABELS.get(situation, situation) for situation in tally.unseen
            )
            advice = "Run more seeds" + (
                ", unless your code never does that" if order.classes else ""
            )
            paragraph(console, f"Not seen in any seed: {unseen}. {advice}.", "yellow")
        if tally.unknown_count:
            paragraph(console, f"Not completely checked: {tally.unknown_count} seeds.", "yellow")
            if order.classes is not None and order.classes.omits_nacks():
                text = (
                    f"{order.classes.file.name} rejects some requests without a Nack. Paxos allows that, "
                    f"but the limit of {LIVENESS_S} s assumes Nacks, so slower seeds are counted here."
                )
                paragraph(console, text, "yellow")

    def why_inconclusive(self, tally: Tally) -> str | None:
        if tally.seen[SOMETIMES[0]] and not tally.unknown_count:
            return None
        return (
            "no violation was found, but no seed chose a value or some seeds were not completely "
            "checked."
        )

    def what_held(self) -> str:
        text = (
            "Whenever a client proposed after the faults were healed, every running "
            "node learned a value in time."
        )
        if quorums := self.order.quorums:
            text += f" Progress was checked only with {max(quorums)} or more voting nodes up."
        return text


def _evidence(outcome: Outcome) -> str:
    """Return the verdict as text with only its first violation, or "" if there is none."""
    return _first_violation(outcome).as_text() if outcome.verdict.violations else ""


def _first_violation(outcome: Outcome) -> Verdict:
    return replace(outcome.verdict, violations=outcome.verdict.violations[:1])


def _step_text(step: dict[str, Any]) -> str:
    (verb, data), *_ = step.items()
    return f"{verb}: {json.dumps(data, ensure_ascii=False)}".replace('"', "")
