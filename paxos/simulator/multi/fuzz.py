"""The Multi-Paxos fuzzer: for each seed, run a random plan, check liveness, and check the log.

Only the log checker decides whether a run is safe, for the correct protocol and for broken variants
alike. The correct protocol has more requirements: its invariants must hold, it must raise no
exception, it must make progress (see ``liveness``), and its log must be checked completely.
"""

import traceback
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from functools import partial
from pathlib import PurePath
from typing import Final

from paxos.checker import Verdict, check_lines
from paxos.events import Event
from paxos.simulator.implementation import CORRECT, Implementation
from paxos.simulator.multi.coverage import count_changes, count_events, count_full_epochs
from paxos.simulator.multi.liveness import LivenessCheck, NotLive
from paxos.simulator.multi.lock_progress import check_lock_progress
from paxos.simulator.multi.moves import Move, MultiPlan
from paxos.simulator.multi.plan import NODE_COUNTS, make_plan
from paxos.simulator.multi.run import PlanRun
from paxos.simulator.multi.simplify import simpler_plans, without_features
from paxos.simulator.multi.store_difference import describe_wrong_store
from paxos.simulator.multi.world import MultiImplementation
from paxos.simulator.seed_loop import LIVENESS, Tally, first_failure, rare_collections

INVARIANT: Final = "invariant"
"""The name of the failure in which an assertion about a replica's state does not hold."""
EXCEPTION: Final = "exception"
"""The name of the failure in which a node raises an exception. A real node would exit."""
NOT_CHECKED: Final = "not checked"
"""The name of the failure in which the log checker cannot give a complete verdict."""

SHRINK_EVENT_LIMIT: Final = 1_500_000
"""Shrinking stops after runs with this many events in all, which take about a minute."""


@dataclass(frozen=True, slots=True)
class MultiOutcome:
    """The result of running one plan.

    Attributes:
        rule: the first violated rule, another kind of failure, or ``None``.
        problem: a description of a failure that is not a violated rule, or an empty string.
        counts: how often each thing in ``coverage.COUNTED`` happened.
        steps: one sentence for each command that ran, up to the first violation.
        settled_s: the longest time that a node took to answer after all faults were healed.
        difference: what is wrong in a store, if that is the first violation.
    """

    plan: MultiPlan
    rule: str | None
    problem: str
    verdict: Verdict
    counts: Counter[str]
    events: list[Event]
    steps: list[str]
    settled_s: float
    difference: str = ""


def violated_rules(verdict: Verdict) -> tuple[str, ...]:
    """Return the rules that a run violates, in the order of their first violations."""
    return tuple(dict.fromkeys(violation.rule for violation in verdict.violations))


def needs_replacement(implementation: Implementation) -> bool:
    """Return whether this is a variant whose plans always replace disks."""
    return isinstance(implementation, MultiImplementation) and implementation.needs_replacement


def needs_reconfiguration(implementation: Implementation) -> bool:
    """Return whether this is a variant whose plans always change the voters."""
    return isinstance(implementation, MultiImplementation) and implementation.needs_reconfiguration


def run_seed(
    seed: int,
    implementation: Implementation = CORRECT,
    node_counts: Sequence[int] = NODE_COUNTS,
    *,
    replaces: bool = False,
    reconfigures: bool = False,
    has_short_epochs: bool = False,
) -> MultiOutcome:
    """Run and check one seed's plan. See ``make_plan`` for the options."""
    plan = make_plan(
        seed,
        node_counts,
        replaces=replaces or needs_replacement(implementation),
        reconfigures=reconfigures or needs_reconfiguration(implementation),
        has_short_epochs=has_short_epochs,
    )
    return run_plan(plan, implementation)


def run_plan(plan: MultiPlan, implementation: Implementation = CORRECT) -> MultiOutcome:
    """Run a plan, check liveness, and check the log."""
    run = PlanRun(plan, implementation)
    liveness = LivenessCheck(run)
    rule = None
    problem = ""
    try:
        run.perform()
        if plan.checks_liveness:
            liveness.perform()
            check_lock_progress(run)
    except NotLive as error:
        rule = LIVENESS
        problem = str(error)
    except AssertionError as error:
        rule = INVARIANT
        problem = str(error)
    except Exception as error:
        rule = EXCEPTION
        problem = _describe_exception(error)
    events = run.close(problem)
    verdict = check_lines(events, trusted=True)
    steps = run.steps
    difference = ""
    if verdict.violations:
        rule = verdict.violations[0].rule
        at_ns = verdict.violations[0].at["at_ns"]
        steps = [step for step in steps if step[0] <= at_ns]
        if rule == "L2":
            limits = asdict(plan.limits)
            difference = describe_wrong_store(verdict.violations[0].at, events, run.stores, limits)
    elif rule is None and plan.checks_liveness and (verdict.not_checked or not verdict.ok):
        rule = NOT_CHECKED
        problem = verdict.as_text()
    counts = count_events(events) + run.stalls.counts + run.clients.counts + run.watchers.counts
    if plan.reconfigures:
        counts += count_changes(events, run.voters.everyone, plan.limits)
    counts += count_full_epochs(events, plan.limits)
    counts["lasting_answers"] = liveness.lasting_answer_count
    counts["operations"] = verdict.rules["linearizable"].judged
    sentences = [f"{at_ns / 1e6:7.1f} ms  {sentence}" for at_ns, sentence in steps]
    return MultiOutcome(
        plan, rule, problem, verdict, +counts, events, sentences, liveness.settled_s, difference
    )


def _describe_exception(error: Exception) -> str:
    frames = traceback.extract_tb(error.__traceback__)
    own = [frame for frame in frames if "paxos" in PurePath(frame.filename).parts]
    frame = (own or frames)[-1]
    place = f"{PurePath(frame.filename).name}, line {frame.lineno}, in {frame.name}"
    return f"{type(error).__name__}: {error!s:.300} ({place})"


def find(
    seeds: Iterable[int],
    implementation: Implementation = CORRECT,
    node_counts: Sequence[int] = NODE_COUNTS,
    tally: Tally | None = None,
    *,
    replaces: bool = False,
    reconfigures: bool = False,
    has_short_epochs: bool = False,
) -> MultiOutcome | None:
    """Return the outcome of the first failing seed, if any.

    Every variant violates safety, but some stall a cluster far more often. For a variant, the
    search therefore continues after a seed that is only not live or not completely checked.
    """
    run = partial(
        run_seed,
        implementation=implementation,
        node_counts=node_counts,
        replaces=replaces,
        reconfigures=reconfigures,
        has_short_epochs=has_short_epochs,
    )
    skipped = () if implementation.name is None else (LIVENESS, NOT_CHECKED)
    return first_failure(seeds, run, tally, skips=lambda failure: failure.rule in skipped)


def shrink(
    failure: MultiOutcome,
    implementation: Implementation = CORRECT,
    progress: Callable[[int, int], None] = lambda _runs, _commands: None,
    event_limit: int = SHRINK_EVENT_LIMIT,
) -> tuple[MultiOutcome, int]:
    """Remove commands, nodes and features for as long as the same rule is violated first.

    Returns:
        The smallest failing run, and the number of plans that were tried.
    """
    best = failure
    run_count = 0
    event_count = 0

    def still_fails(plan: MultiPlan) -> bool:
        nonlocal best, run_count, event_count
        if event_count >= event_limit or plan == best.plan:
            return False
        run_count += 1
        outcome = run_plan(plan, implementation)
        event_count += len(outcome.events)
        run_done()
        if outcome.rule == failure.rule:
            best = outcome
        progress(run_count, len(best.plan.commands))
        return best is outcome

    def best_plan() -> MultiPlan:
        return best.plan

    def still_fails_with(commands: Sequence[Move]) -> bool:
        return still_fails(replace(best.plan, commands=tuple(commands)))

    # Ctrl-C ends the shrinking, but the best run so far is still reported.
    with rare_collections() as run_done, suppress(KeyboardInterrupt):
        # Each simplification changes the timing, so one that failed may succeed in a later pass.
        before = None
        while best is not before:
            before = best
            for plan in without_features(best_plan):
                still_fails(plan)
            # Removing a command changes the timing of all later commands, which may hide the
            # failure. Commands at the end of the plan have no such effect, so remove those first.
            size = len(best.plan.commands) // 2
            while size:
                commands = best.plan.commands
                if size > len(commands) or not still_fails_with(commands[:-size]):
                    size //= 2
            # One sweep for each size of a block, from the end. Delta debugging would start over
            # after each success, and most of its attempts would fail for the timing again.
            size = len(best.plan.commands) // 2
            while size:
                for end in range(len(best.plan.commands), 0, -size):
                    commands = best.plan.commands
                    still_fails_with(commands[: max(end - size, 0)] + commands[end:])
                size //= 2
            # These come last, because a short plan is cheap to run and depends less on timing.
            for plan in simpler_plans(best_plan):
                still_fails(plan)
    return best, run_count
