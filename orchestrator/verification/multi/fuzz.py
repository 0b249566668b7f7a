"""The parts of ``fuzz`` for Multi-Paxos, whose failures are saved as run directories."""

from dataclasses import asdict, dataclass, replace
from typing import Any

from rich.console import Console

from orchestrator.console.layout import paragraph
from orchestrator.results.writer import keep_log, new_run_name
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.fuzz import SavedFailure, run_fuzz
from orchestrator.verification.fuzz_batches import FuzzOrder
from orchestrator.verification.fuzz_output import repeat_command, shrinking
from orchestrator.verification.implementations import implementation_of
from paxos.events import Event
from paxos.events.rules import rule_label
from paxos.multi_protocol.context import Settings
from paxos.simulator.conditions import CALM
from paxos.simulator.implementation import Implementation
from paxos.simulator.multi.coverage import COUNTED, COUNTED_CHANGES, COUNTED_FULL_EPOCHS, SUMMARY
from paxos.simulator.multi.fuzz import (
    EXCEPTION,
    INVARIANT,
    NOT_CHECKED,
    MultiOutcome,
    needs_reconfiguration,
    needs_replacement,
    run_seed,
    shrink,
    violated_rules,
)
from paxos.simulator.multi.liveness import LIVENESS_S
from paxos.simulator.multi.plan import NODE_COUNTS
from paxos.simulator.seed_loop import LIVENESS, Tally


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
    return run_fuzz(order, _MultiFuzzer(order, paths, implementation), as_json=as_json)


@dataclass(frozen=True, slots=True)
class _MultiFuzzer:
    """The ``Fuzzer`` of Multi-Paxos."""

    order: FuzzOrder
    paths: LabPaths
    implementation: Implementation

    def print_heading(self, console: Console, seeds: str) -> None:
        order = self.order
        extras = ["disk replacements"] * order.replaces + ["changes of voters"] * order.reconfigures
        extras += ["short epochs"] * order.has_short_epochs
        faults = f" with {' and '.join(extras)}" if extras else ""
        paragraph(console, f"Multi-Paxos{faults}, seeds {seeds}.")

    def run_seed(self, seed: int) -> MultiOutcome:
        return run_seed(
            seed,
            self.implementation,
            self.order.node_counts or NODE_COUNTS,
            replaces=self.order.replaces,
            reconfigures=self.order.reconfigures,
            has_short_epochs=self.order.has_short_epochs,
        )

    def describe(self, failure: MultiOutcome) -> str:
        if failure.rule == LIVENESS:
            return f"violates liveness: {failure.problem}"
        if failure.rule == INVARIANT:
            return "fails an assertion"
        if failure.rule == EXCEPTION:
            return "fails with an exception"
        if failure.rule == NOT_CHECKED:
            return "fails because its log cannot be checked completely"
        return f"violates {', '.join(map(rule_label, violated_rules(failure.verdict)))}"

    def violated_rules(self, failure: MultiOutcome) -> tuple[str, ...]:
        return violated_rules(failure.verdict)

    def shrink_and_save(self, console: Console, failure: MultiOutcome) -> SavedFailure:
        with shrinking(console) as progress:
            minimal, run_count = shrink(failure, self.implementation, progress)
        logs: dict[str, list[Event]] = {}
        for event in minimal.events:
            if event["event"] == "run_started":
                event["run"] = new_run_name(self.paths, event["run"])
            logs.setdefault(event["node"], []).append(event)
        steps = "".join(f"{step}\n" for step in minimal.steps)
        folder = keep_log(self.paths, logs, texts={"steps.txt": steps})
        first_violation_only = replace(minimal.verdict, violations=minimal.verdict.violations[:1])
        found: dict[str, Any] = {
            "seed": failure.plan.seed,
            "rule": failure.rule,
            "rules": violated_rules(failure.verdict),
            "nodes": minimal.plan.node_count,
            "nodes_before": failure.plan.node_count,
            "settings": dict(minimal.plan.settings),
            "limits": minimal.plan.limits.event_fields().get("limits", {}),
            "conditions": asdict(minimal.plan.conditions),
            "commands_before": len(failure.plan.commands),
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
        return SavedFailure(
            found=found,
            # The rest of the verdict is in the run directory and in --json.
            evidence=found["violation"] or found["evidence"],
            repeat=repeat_command(replace(self.order, first=failure.plan.seed), 1),
            steps_title=f"The remaining steps, on {minimal.plan.node_count} nodes",
            setup=_describe_setup(found),
            difference=minimal.difference,
        )

    def json_fields(self, tally: Tally) -> dict[str, Any]:
        return {
            "protocol": self.order.protocol,
            "totals": {name: tally.totals[name] for name in tally.facts},
            "stalled": tally.stalled_count,
            "liveness_s": LIVENESS_S,
        }

    def print_tally(self, console: Console, tally: Tally) -> None:
        labels = COUNTED | COUNTED_CHANGES | COUNTED_FULL_EPOCHS
        for name in (*SUMMARY, "voter_changes", "full_epochs"):
            if name not in tally.facts or not tally.seen[name]:
                continue
            label = labels[name]
            line = f"  {label:<32} {tally.totals[name]:>11,} in {tally.seen[name]:>7,} seeds"
            console.print(line, style="dim")
        if tally.slowest_s:
            paragraph(
                console,
                f"After all faults were healed, the slowest node took {tally.slowest_s:.1f} s of "
                f"virtual time to answer; the limit is {LIVENESS_S} s.",
            )
        if tally.unseen:
            unseen = "; ".join(labels[name] for name in tally.unseen)
            paragraph(console, f"Not seen in any seed: {unseen}. Run more seeds.", "yellow")
        if tally.stalled_count:
            paragraph(console, f"Safe, but not live: {tally.stalled_count:,} seeds.", "yellow")
        if tally.unknown_count:
            paragraph(console, f"Not completely checked: {tally.unknown_count:,} seeds.", "yellow")

    def why_inconclusive(self, tally: Tally) -> str | None:
        if tally.seen["slots"] and not (tally.unknown_count or tally.stalled_count):
            return None
        return (
            "no safety violation was found, but no seed applied a slot, or some seeds were not "
            "live or not completely checked."
        )

    def what_held(self) -> str:
        return "The nodes answered under lasting faults, and after all faults were healed."


def _describe_setup(saved: dict[str, Any]) -> str:
    """Name the settings, limits and network conditions that differ from the defaults."""
    defaults = asdict(Settings()) | asdict(CALM)
    drawn = saved["settings"] | saved["limits"] | saved["conditions"]
    non_default = [
        f"{name}={value}" for name, value in drawn.items() if value != defaults.get(name)
    ]
    return f"With {', '.join(non_default)}." if non_default else ""
