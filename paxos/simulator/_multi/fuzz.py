"""The Multi-Paxos fuzzer: for each seed, run a random plan, heal all faults, and check the log.

Only the log checker decides whether a run is safe, for the correct protocol and for broken variants
alike. The correct protocol has three more requirements: its invariants must hold, every node must
answer a client after the faults are healed, and the cluster must then become idle.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from paxos._multi.commands import WRITES
from paxos.checker import VIOLATED, Verdict, check_lines
from paxos.events import Line
from paxos.simulator._delta_debugging import ddmin
from paxos.simulator._multi.moves import Move, MultiPlan
from paxos.simulator._multi.plan import NODE_COUNTS, make_plan
from paxos.simulator._multi.run import PlanRun
from paxos.simulator._multi.world import MultiParts
from paxos.simulator.fuzz import LIVENESS, Tally, rare_collections
from paxos.simulator.parts import CORRECT, Parts

INVARIANT: Final = "invariant"
"""The name of the failure in which an assertion about a replica's state does not hold."""

SHRINK_RUN_LIMIT: Final = 400

COUNTED: Final = {
    "slots": "slots applied",
    "ballots": "ballots started",
    "reproposals": "reported values proposed again",
    "no_ops": "gaps filled with a no-op",
    "checkpoints": "checkpoints written",
    "snapshots": "snapshots installed",
    "paged_promises": "Promises sent in pages",
    "repeated_writes": "writes applied in several slots",
    "external_calls": "calls of external clients",
    "late_messages": "stalled messages delivered",
    "restarts": "restarts",
    "failpoints": "failpoints hit",
    "disk_faults": "disk faults",
    "operations": "operations checked",
}
"""The display text of each count, by its JSON key. Each must be above 0 in some seed."""

COUNTED_WITH_REPLACEMENTS: Final = COUNTED | {
    "replacements": "replacements finished",
    "unfinished_replacements": "replacements left unfinished",
    "failed_replacements": "replacements refused or failed",
    "kept_disks": "new disks kept by a rerun",
    "restored_disks": "previous disks put back",
    "epochs": "epochs started",
}

_REPLACEMENT_COUNTS: Final = {
    "ok": "replacements",
    "unknown": "unfinished_replacements",
    "failed": "failed_replacements",
}
_COUNTED_EVENTS: Final = {
    "multi_round_persisted": "ballots",
    "checkpoint_persisted": "checkpoints",
    "snapshot_installed": "snapshots",
    "failpoint_hit": "failpoints",
}


@dataclass(frozen=True, slots=True)
class MultiOutcome:
    """The result of running one plan.

    Attributes:
        rule: the first violated rule, ``invariant``, ``liveness``, or ``None``.
        problem: a description of the invariant or liveness failure, or an empty string.
        counts: how often each thing in :data:`COUNTED` happened.
        steps: one sentence for each command that ran.
        settled_s: the time from healing until every running node had answered, if all did.
    """

    plan: MultiPlan
    rule: str | None
    problem: str
    verdict: Verdict
    counts: Counter[str]
    lines: list[Line]
    steps: list[str]
    settled_s: float | None


@dataclass(slots=True)
class MultiTally(Tally):
    """Statistics over many seeds.

    Attributes:
        totals: the sum of each count over all seeds.
        stalled_count: the number of seeds that were safe but violated liveness.
    """

    facts: tuple[str, ...] = tuple(COUNTED)
    totals: Counter[str] = field(default_factory=Counter)
    stalled_count: int = 0

    def count(self, outcome: MultiOutcome) -> None:
        """Count one seed."""
        self.seed_count += 1
        self.line_count += len(outcome.lines)
        self.unknown_count += outcome.verdict.verdict not in {"ok", VIOLATED}
        self.stalled_count += outcome.rule == LIVENESS
        self.seen.update(outcome.counts.keys())
        self.totals.update(outcome.counts)
        self.slowest_s = max(self.slowest_s, outcome.settled_s or 0.0)

    def merge(self, other: Tally) -> None:
        """Add the counts of another tally."""
        assert isinstance(other, MultiTally), "all seeds of a run use the same protocol"
        Tally.merge(self, other)
        self.totals.update(other.totals)
        self.stalled_count += other.stalled_count


def needs_replacement(parts: Parts) -> bool:
    """Return whether this is a variant whose plans always replace disks."""
    return isinstance(parts, MultiParts) and parts.needs_replacement


def run_seed(
    seed: int,
    parts: Parts = CORRECT,
    node_counts: Sequence[int] = NODE_COUNTS,
    *,
    replaces: bool = False,
) -> MultiOutcome:
    """Run and check one seed's plan. With ``replaces``, the plan also replaces disks."""
    plan = make_plan(seed, node_counts, replaces=replaces or needs_replacement(parts))
    return run_plan(plan, parts)


def run_plan(plan: MultiPlan, parts: Parts = CORRECT) -> MultiOutcome:
    """Run a plan, heal all faults, and check the log."""
    run = PlanRun(plan, parts)
    try:
        problem = run.perform()
        rule = LIVENESS if problem else None
    except AssertionError as error:
        problem, rule = str(error), INVARIANT
    except Exception as error:
        error.add_note(f"seed {plan.seed}, {plan.node_count} nodes, variant {parts.name}")
        raise
    lines = run.close(problem)
    verdict = check_lines(lines, trusted=True)
    if verdict.violations:
        rule = verdict.violations[0].rule
    counts = _count(lines) + _count_replacements(lines)
    counts["late_messages"] = run.stalls.late_count
    counts["operations"] = verdict.rules["linearizable"].judged
    return MultiOutcome(plan, rule, problem, verdict, +counts, lines, run.steps, run.settled_s)


def find(
    seeds: Iterable[int],
    parts: Parts = CORRECT,
    node_counts: Sequence[int] = NODE_COUNTS,
    tally: MultiTally | None = None,
    *,
    replaces: bool = False,
) -> MultiOutcome | None:
    """Return the outcome of the first failing seed, if any.

    Every variant violates safety, but some stall a cluster far more often. For a variant, the
    search therefore continues after a seed that violates only liveness.
    """
    with rare_collections() as run_done:
        for seed in seeds:
            outcome = run_seed(seed, parts, node_counts, replaces=replaces)
            if tally is not None:
                tally.count(outcome)
            if outcome.rule is not None and (outcome.rule != LIVENESS or parts.name is None):
                return outcome
            run_done()
    return None


def shrink(
    found: MultiOutcome,
    parts: Parts = CORRECT,
    progress: Callable[[int, int], None] = lambda _runs, _commands: None,
    run_limit: int = SHRINK_RUN_LIMIT,
) -> tuple[MultiOutcome, int]:
    """Remove commands for as long as the same rule is violated first.

    Returns:
        The smallest failing run, and the number of plans that were tried.
    """
    best, run_count = found, 0

    def still_fails(commands: Sequence[Move]) -> bool:
        nonlocal best, run_count
        if run_count == run_limit:
            return False
        run_count += 1
        outcome = run_plan(replace(found.plan, commands=tuple(commands)), parts)
        run_done()
        if outcome.rule == found.rule:
            best = outcome
        progress(run_count, len(best.plan.commands))
        return best is outcome

    with rare_collections() as run_done:
        # Removing a command changes the timing of all later commands, which may hide the failure.
        # Commands at the end of the plan have no such effect, so remove those first.
        size = len(best.plan.commands) // 2
        while size:
            if size > len(best.plan.commands) or not still_fails(best.plan.commands[:-size]):
                size //= 2
        ddmin(best.plan.commands, still_fails)
    return best, run_count


def _count_replacements(lines: Iterable[Line]) -> Counter[str]:
    counts: Counter[str] = Counter()
    for line in lines:
        if line["event"] == "replacement_finished":
            counts[_REPLACEMENT_COUNTS[line["outcome"]]] += 1
        elif line["event"] == "disk_changed" and line["change"] != "new":
            counts[f"{line['change']}_disks"] += 1
        elif line["event"] == "epoch_started":
            counts["epochs"] = max(counts["epochs"], line["epoch"])
    return counts


def _count(lines: Iterable[Line]) -> Counter[str]:
    counts: Counter[str] = Counter()
    writes: dict[str, list[tuple[str, int]]] = {}
    applied: dict[int, str] = {}
    for line in lines:
        event = line["event"]
        if event in _COUNTED_EVENTS:
            counts[_COUNTED_EVENTS[event]] += 1
        elif event == "slot_opened":
            counts["no_ops"] += line["origin"] == "gap"
            counts["reproposals"] += line["origin"] == "reported"
            writes[str(line["value"])] = [
                (one["session"], one["number"]) for one in line["commands"] if one["op"] in WRITES
            ]
        elif event == "slot_applied" and line["slot"] not in applied:
            applied[line["slot"]] = str(line["value"])
        elif event == "multi_promise_sent":
            counts["paged_promises"] += "last" in line
        elif event == "commands_received":
            counts["external_calls"] += sum("cause" not in one for one in line["commands"])
        elif event == "node_started":
            counts["restarts"] += line["incarnation"] > 1
        elif event == "fault_applied":
            counts["disk_faults"] += line["fault"] == "disk_fault"
    names = Counter(name for value in applied.values() for name in writes.get(value, ()))
    counts["slots"] = len(applied)
    counts["repeated_writes"] = sum(count > 1 for count in names.values())
    return counts
