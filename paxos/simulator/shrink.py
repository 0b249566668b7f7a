"""Reduction of a failing fuzz plan to a minimal one that still fails.

This is delta debugging (Zeller, Hildebrandt: "Simplifying and Isolating Failure-Inducing Input",
2002) on the list of commands: ever smaller chunks are removed as long as the same rule is violated
first. Settings and the gaps between commands are then reduced too.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from paxos.checker import check_lines
from paxos.scenario import parse
from paxos.simulator.fuzz import Outcome, run_plan
from paxos.simulator.implementation import CORRECT, Implementation
from paxos.simulator.plan import Plan, PlanEntry
from paxos.simulator.player import SimulatedRun, play
from paxos.simulator.saved import as_scenario
from paxos.simulator.seed_loop import LIVENESS, rare_collections

RUN_LIMIT: Final = 2_000
"""The maximum number of plans to try."""


@dataclass(frozen=True, slots=True)
class Shrunk:
    """The smallest failing plan that was found.

    Attributes:
        complete: whether shrinking finished within the run limit. If so, removing any one more
            command would make the failure disappear.
    """

    outcome: Outcome
    run_count: int
    complete: bool


class _RunLimitReached(Exception):
    """The run limit was reached."""


def shrink(
    failing: Outcome,
    implementation: Implementation = CORRECT,
    progress: Callable[[int, int], None] = lambda _runs, _commands: None,
    run_limit: int = RUN_LIMIT,
) -> Shrunk:
    """Remove everything from a plan that its violation does not need.

    Args:
        failing: the failing outcome. Its ``rule`` must not be ``None``.
        progress: called with the number of plans tried and of commands left.
        run_limit: the maximum number of plans to try.
    """
    assert failing.rule is not None, "cannot shrink a run that did not fail"
    with rare_collections() as run_done:
        shrinker = _Shrinker(failing, implementation, progress, run_limit, run_done)
        try:
            size = -1
            while size != len(shrinker.best.plan.commands):
                size = len(shrinker.best.plan.commands)
                _ddmin(shrinker.best.plan.commands, shrinker.commands)
                shrinker.conditions()
        except _RunLimitReached:
            return Shrunk(shrinker.best, shrinker.run_count, complete=False)
    return Shrunk(shrinker.best, shrinker.run_count, complete=True)


def replayed(outcome: Outcome, implementation: Implementation) -> SimulatedRun:
    """Save a run as a scenario and run that scenario, as a user would."""
    scenario = parse("found", as_scenario(outcome, implementation))
    return play(scenario, outcome.plan.node_count, outcome.plan.seed, implementation)


def reproduces(outcome: Outcome, implementation: Implementation) -> bool:
    """Return whether the scenario saved from a run fails in the same way.

    The scenario nearly always does. The exception is a run in which a command came while the
    cluster was idle but a paused node still had work to do. The saved scenario runs such a command
    earlier than the original run did.
    """
    run = replayed(outcome, implementation)
    if outcome.rule == LIVENESS:
        return run.failure is not None
    violations = check_lines(run.world.lines, trusted=True).violations
    return bool(violations) and violations[0].rule == outcome.rule


@dataclass(slots=True)
class _Shrinker:
    """A search that keeps the smallest plan that violates the same rule."""

    best: Outcome
    implementation: Implementation
    progress: Callable[[int, int], None]
    run_limit: int
    run_done: Callable[[], None]
    run_count: int = 0

    def plan(self, plan: Plan) -> bool:
        """Try a plan. If it violates the same rule first, keep it and return ``True``."""
        if self.run_count >= self.run_limit:
            raise _RunLimitReached
        self.run_count += 1
        outcome = run_plan(plan, self.implementation)
        self.run_done()
        breaks = outcome.rule == self.best.rule and reproduces(outcome, self.implementation)
        if breaks:
            self.best = outcome
        self.progress(self.run_count, len(self.best.plan.commands))
        return breaks

    def commands(self, commands: Sequence[PlanEntry]) -> bool:
        """Try the best plan so far with these commands."""
        return self.plan(replace(self.best.plan, commands=tuple(commands)))

    def conditions(self) -> None:
        """Try removing each setting and each gap between commands."""
        for setting in self.best.plan.settings:
            remaining = tuple(other for other in self.best.plan.settings if other != setting)
            self.plan(replace(self.best.plan, settings=remaining))
        for position in range(len(self.best.plan.commands)):
            commands = list(self.best.plan.commands)
            if commands[position].after:
                commands[position] = replace(commands[position], after=0)
                self.commands(commands)


def _ddmin[Item](items: Sequence[Item], fails: Callable[[Sequence[Item]], bool]) -> Sequence[Item]:
    """Return a failing subsequence from which no single element can be removed."""
    chunk_count = 2
    while len(items) >= 1:
        size = max(1, len(items) // chunk_count)
        for start in range(0, len(items), size):
            rest = [*items[:start], *items[start + size :]]
            if fails(rest):
                items = rest
                chunk_count = max(2, chunk_count - 1)
                break
        else:
            if size == 1:
                break
            chunk_count = min(len(items), chunk_count * 2)
    return items
