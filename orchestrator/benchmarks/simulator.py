"""The simulator's speed on one core: without a log, with a log, and with the checker as well.

An *event* is anything that has an entry in the log, whether or not the log is kept: a step of
the core, an effect, a start, or a change to a link or a message filter. The clock is process
time, so the load from other processes does not count.

There are two workloads. In *rivals*, three of five nodes propose under each seed. If a step already
occurred under an earlier seed, its result comes from a cache, so the first measurement includes
the time to fill that cache. In *fuzz*, every seed has its own settings, faults and message order,
and most steps are not in the cache.
"""

import time
from collections.abc import Callable
from dataclasses import asdict, dataclass
from typing import Final

from paxos.checker import check_lines
from paxos.simulator import World
from paxos.simulator.fuzz import run_seed
from paxos.simulator.seed_loop import rare_collections

_WARM_UP_SEEDS: Final = 400
_RIVALS: Final = ((1, "apple"), (3, "pear"), (5, "kiwi"))
_UNTIL_MS: Final = 20_000


@dataclass(frozen=True, slots=True)
class WorkloadRate:
    """The figures for one workload.

    Attributes:
        event_count: the total number of events over all seeds.
        seconds: the process time.
    """

    work: str
    seed_count: int
    event_count: int
    seconds: float
    seeds_per_s: int
    events_per_s: int

    def as_json(self) -> dict[str, object]:
        """Return all figures as JSON data."""
        return asdict(self)


def measure(seed_count: int, progress: Callable[[int], None]) -> list[WorkloadRate]:
    """Measure each workload over ``seed_count`` seeds."""
    return [
        _rate("rivals, no log", seed_count, lambda seed: _rivals(seed, keeps_log=False), progress),
        _rate("rivals, log", seed_count, lambda seed: _rivals(seed, keeps_log=True), progress),
        _rate("rivals, log and checks", seed_count, _checked, progress),
        _rate(
            "fuzz, log and checks", seed_count, lambda seed: len(run_seed(seed).events), progress
        ),
    ]


def _rate(
    work: str, seed_count: int, run: Callable[[int], int], progress: Callable[[int], None]
) -> WorkloadRate:
    with rare_collections() as run_done:
        for seed in range(_WARM_UP_SEEDS):
            run(seed)
        events = 0
        began = time.process_time()
        for seed in range(_WARM_UP_SEEDS, _WARM_UP_SEEDS + seed_count):
            events += run(seed)
            run_done()
        seconds = time.process_time() - began
    progress(seed_count)
    return WorkloadRate(
        work,
        seed_count,
        events,
        round(seconds, 3),
        round(seed_count / seconds),
        round(events / seconds),
    )


def _rivals(seed: int, *, keeps_log: bool) -> int:
    return _world(seed, keeps_log=keeps_log).line_count


def _checked(seed: int) -> int:
    world = _world(seed, keeps_log=True)
    verdict = check_lines(world.lines, trusted=True)
    assert verdict.verdict == "ok", f"seed {seed}: {verdict.summary()}"
    return world.line_count


def _world(seed: int, *, keeps_log: bool) -> World:
    world = World(seed, keeps_log=keeps_log)
    for node, value in _RIVALS:
        world.propose(2, node, value)
    world.run(_UNTIL_MS)
    world.close()
    return world
