"""Seeds in bulk on all cores or a cluster: blocks of them go out, and come back in order.

The order makes the result the same however many processes there are: the
first finding that is told is that of the lowest seed.
"""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from functools import cache, partial
from typing import Final

from orchestrator.harness.variants import parts_of
from orchestrator.utils.errors import LabError
from orchestrator.verification import parallel
from orchestrator.verification.parallel.base import go_on
from paxos.simulator.fuzz import SOMETIMES, SOMETIMES_RECOVERED, Tally, find
from paxos.simulator.plan import NODE_COUNTS

BLOCK: Final = 10
"""How many seeds a process takes at a time: less than a second's work."""

CLUSTER_BLOCK: Final = 40
"""The same on a cluster, where handing out a task costs as much as a seed."""

_parts_of: Final = cache(parts_of)


@dataclass(slots=True)
class FuzzResult:
    """What a fuzz has shown so far.

    Attributes:
        seed: the lowest seed that shows something wrong, if there is one.
    """

    first: int
    tally: Tally = field(default_factory=Tally)
    seed: int | None = None
    seconds: float = 0.0
    interrupted: bool = False


@dataclass(frozen=True, slots=True)
class FuzzOrder:
    """What to fuzz.

    Attributes:
        node_counts: how many nodes there may be; empty: those of the plans.
        variant: the broken variant that runs, if one does.
        seconds: after how long no further block is begun; ``None``: never.
        jobs: how many processes; with 1 there is none but this.
        recovers: whether nodes lose their disks and are recovered.
        scheduler: the address of a Dask cluster that works instead of the processes.
    """

    first: int
    count: int
    node_counts: Sequence[int]
    variant: str | None
    seconds: float | None
    jobs: int
    recovers: bool = False
    scheduler: str | None = None


def fuzz(wish: FuzzOrder, progress: Callable[[FuzzResult], None]) -> FuzzResult:
    """Run the seeds until one shows something wrong, or all are run, or the time is up.

    Ctrl-C ends it, and what is known is returned.
    """
    found = FuzzResult(wish.first, Tally(facts=SOMETIMES_RECOVERED if wish.recovers else SOMETIMES))
    began = time.monotonic()
    with closing(
        parallel.results(_blocks(wish), wish.jobs, wish.scheduler, wish.seconds)
    ) as results:
        try:
            for tally, seed in results:
                found.tally.merge(tally)
                found.seconds = time.monotonic() - began
                found.seed = seed
                progress(found)
                if seed is not None:
                    break
        except KeyboardInterrupt:
            found.interrupted = True
        except LabError as error:
            if not found.tally.seed_count:
                raise
            last = wish.first + found.tally.seed_count - 1
            raise LabError(f"{error}. Nothing was found in seeds {wish.first}..{last}") from error
    found.seconds = time.monotonic() - began
    return found


def _blocks(wish: FuzzOrder) -> Iterator[Callable[[], tuple[Tally, int | None]]]:
    size = BLOCK if wish.scheduler is None else CLUSTER_BLOCK
    end = wish.first + wish.count
    for start in range(wish.first, end, size):
        yield partial(_run_block, wish, range(start, min(start + size, end)))


def _run_block(wish: FuzzOrder, seeds: range) -> tuple[Tally, int | None]:
    tally, parts = Tally(), _parts_of(wish.variant)
    node_counts = tuple(wish.node_counts) or NODE_COUNTS
    outcome = find(filter(go_on, seeds), parts, node_counts, tally, recovers=wish.recovers)
    return tally, None if outcome is None else outcome.plan.seed
