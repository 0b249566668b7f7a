"""The loop of both fuzzers: run seeds until one fails, and count what the runs reached."""

import gc
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Final, Protocol

from paxos.checker import VIOLATED, Verdict
from paxos.events import Event
from paxos.simulator.steps import TABLE

LIVENESS: Final = "liveness"
"""The name of the failure in which a run is safe but does not decide."""

# Let the garbage collector run automatically only on young objects, and only rarely.
_THRESHOLDS: Final = (30_000, 2, 1_000_000)
_RUNS_PER_YOUNG_COLLECTION: Final = 2
_RUNS_PER_COLLECTION: Final = 50
_MAX_RUNS_PER_COLLECTION: Final = 5_000


class SeedOutcome(Protocol):
    """The result of one seed, in either protocol."""

    @property
    def rule(self) -> str | None:
        """The first violated rule, another kind of failure, or ``None``."""

    @property
    def verdict(self) -> Verdict:
        """The log checker's verdict."""

    @property
    def events(self) -> list[Event]:
        """The run's log."""

    @property
    def counts(self) -> Counter[str]:
        """How often the run reached each coverage goal, without those that it never reached."""

    @property
    def settled_s(self) -> float | None:
        """The time that the nodes took to make progress after all faults were healed."""


@dataclass(slots=True)
class Tally:
    """Statistics over many seeds.

    Attributes:
        facts: the coverage goals.
        line_count: the total number of events.
        unknown_count: the number of seeds in which some rule could not be fully checked.
        stalled_count: the number of seeds that were safe but violated liveness.
        seen: the number of seeds that reached each coverage goal.
        totals: the sum of each goal's count over all seeds.
        slowest_s: the longest time that a seed took to make progress after healing.
    """

    facts: tuple[str, ...]
    seed_count: int = 0
    line_count: int = 0
    unknown_count: int = 0
    stalled_count: int = 0
    seen: Counter[str] = field(default_factory=Counter)
    totals: Counter[str] = field(default_factory=Counter)
    slowest_s: float = 0.0

    def add(self, outcome: SeedOutcome) -> None:
        """Count one seed."""
        self.seed_count += 1
        self.line_count += len(outcome.events)
        self.unknown_count += outcome.verdict.verdict not in {"ok", VIOLATED}
        self.stalled_count += outcome.rule == LIVENESS
        self.seen.update(outcome.counts.keys())
        self.totals.update(outcome.counts)
        self.slowest_s = max(self.slowest_s, outcome.settled_s or 0.0)

    def merge(self, other: Tally) -> None:
        """Add the counts of another tally."""
        self.seed_count += other.seed_count
        self.line_count += other.line_count
        self.unknown_count += other.unknown_count
        self.stalled_count += other.stalled_count
        self.seen.update(other.seen)
        self.totals.update(other.totals)
        self.slowest_s = max(self.slowest_s, other.slowest_s)

    @property
    def unseen(self) -> tuple[str, ...]:
        """The coverage goals that no seed reached."""
        return tuple(fact for fact in self.facts if not self.seen[fact])


def first_failure[Outcome: SeedOutcome](
    seeds: Iterable[int],
    run_seed: Callable[[int], Outcome],
    tally: Tally | None = None,
    *,
    skips: Callable[[Outcome], bool] = lambda _failure: False,
) -> Outcome | None:
    """Return the outcome of the first failing seed, other than those that ``skips`` selects."""
    with rare_collections() as run_done:
        for seed in seeds:
            outcome = run_seed(seed)
            if tally is not None:
                tally.add(outcome)
            if outcome.rule is not None and not skips(outcome):
                return outcome
            run_done()
    return None


class _CollectionSchedule:
    """A counter of runs that triggers garbage collections.

    There is one counter per process, because a single batch has too few seeds to trigger a full
    collection.
    """

    def __init__(self) -> None:
        self._run_count = 0
        self._cleared_count = 0

    def run_done(self) -> None:
        self._run_count += 1
        was_cache_cleared = self._cleared_count != TABLE.cleared_count
        if self._run_count >= (
            _RUNS_PER_COLLECTION if was_cache_cleared else _MAX_RUNS_PER_COLLECTION
        ):
            self._run_count = 0
            self._cleared_count = TABLE.cleared_count
            gc.collect()
        elif self._run_count % _RUNS_PER_YOUNG_COLLECTION == 0:
            gc.collect(1)


_COLLECTION_SCHEDULE: Final = _CollectionSchedule()


@contextmanager
def rare_collections() -> Iterator[Callable[[], None]]:
    """Collect garbage only once per several runs, because collecting can take half the time.

    A simulation's objects all become garbage together, when its run ends. The old generation
    consists mostly of cached transitions, which stay alive until their cache is cleared. Until
    then, a full collection would free little, so nearly all collections scan only young objects.

    Yields:
        A function to call after each run.
    """
    thresholds = gc.get_threshold()
    gc.set_threshold(*_THRESHOLDS)
    try:
        yield _COLLECTION_SCHEDULE.run_done
    finally:
        gc.set_threshold(*thresholds)
