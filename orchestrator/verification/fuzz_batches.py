"""Parallel fuzzing: blocks of seeds run on all cores or on a cluster.

The blocks' results are processed in seed order. The reported failure is therefore always that of
the lowest failing seed, whatever the number of processes.
"""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from functools import cache, partial
from typing import Final

from orchestrator.utils.classes_file import ClassesError, ClassesFile
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import option
from orchestrator.verification import parallel
from orchestrator.verification.implementations import UserClasses, implementation_of, running_parts
from orchestrator.verification.parallel.base import go_on
from paxos.protocols import ProtocolName
from paxos.simulator.fuzz import SOMETIMES, SOMETIMES_RECOVERED, find
from paxos.simulator.implementation import with_sizes
from paxos.simulator.multi import fuzz as multi_fuzz
from paxos.simulator.multi import plan as multi_plan
from paxos.simulator.multi.coverage import COUNTED, COUNTED_CHANGES, COUNTED_FULL_EPOCHS
from paxos.simulator.plan import NODE_COUNTS
from paxos.simulator.seed_loop import LIVENESS, Tally

BLOCK: Final = 10
"""The number of seeds in a task. Such a task takes about a second at most."""

CLUSTER_BLOCK: Final = 40
"""The larger task size for a cluster, where scheduling a task takes as long as running a seed."""

_MULTI_SEED_COST: Final = 10
"""A Multi-Paxos seed takes at least as long as this many others, so its tasks have fewer seeds."""

_cached_implementation_of: Final = cache(implementation_of)


@dataclass(slots=True)
class FuzzResult:
    """The result of fuzzing so far.

    Attributes:
        seed: the lowest failing seed, if there is one.
    """

    first: int
    tally: Tally
    seed: int | None = None
    seconds: float = 0.0
    interrupted: bool = False


@dataclass(frozen=True, slots=True)
class FuzzOrder:
    """The options of a fuzzing run.

    Attributes:
        node_counts: the possible cluster sizes; empty for the plans' default.
        variant: the broken variant to run, if any.
        seconds: the run ends with the first block that finishes after this time; ``None`` for
            no limit.
        jobs: the number of processes; with 1, seeds run in this process.
        recovers: whether nodes lose their disks and are recovered.
        scheduler: the address of a Dask cluster to use instead of local processes.
        protocol: ``single`` or ``multi``.
        replaces: whether the disks of Multi-Paxos nodes are replaced.
        reconfigures: whether the voters of Multi-Paxos change.
        has_short_epochs: whether a few slots fill an epoch of Multi-Paxos.
        quorums: the quorum sizes of phase 1 and phase 2; ``None`` for majorities.
        classes: the user's role classes, if they are to run.
    """

    first: int
    count: int
    node_counts: Sequence[int]
    variant: str | None
    seconds: float | None
    jobs: int
    recovers: bool = False
    scheduler: str | None = None
    protocol: ProtocolName = field(default=ProtocolName.SINGLE, kw_only=True)
    replaces: bool = field(default=False, kw_only=True)
    reconfigures: bool = field(default=False, kw_only=True)
    has_short_epochs: bool = field(default=False, kw_only=True)
    quorums: tuple[int, int] | None = field(default=None, kw_only=True)
    classes: UserClasses | None = field(default=None, kw_only=True)

    @property
    def classes_file(self) -> ClassesFile | None:
        """The file of the user's role classes, if they are to run."""
        return None if self.classes is None else self.classes.file


def fuzz(order: FuzzOrder, progress: Callable[[FuzzResult], None]) -> FuzzResult:
    """Run seeds until one fails, all are done, or the time is up.

    Ctrl-C stops the run, and the partial result is returned.
    """
    result = FuzzResult(order.first, Tally(_coverage_goals(order)))
    started_s = time.monotonic()
    with closing(
        parallel.results(_blocks(order), order.jobs, order.scheduler, order.seconds)
    ) as results:
        try:
            for tally, seed in results:
                result.tally.merge(tally)
                result.seconds = time.monotonic() - started_s
                result.seed = seed
                progress(result)
                # Leaving the loop also cancels the blocks that are queued in the workers.
                if seed is not None or (
                    order.seconds is not None and result.seconds >= order.seconds
                ):
                    break
        except KeyboardInterrupt:
            result.interrupted = True
        except LabError as error:
            if not result.tally.seed_count or isinstance(error, ClassesError):
                raise
            last = order.first + result.tally.seed_count - 1
            raise LabError(f"{error}. Nothing was found in seeds {order.first}..{last}") from error
    result.seconds = time.monotonic() - started_s
    return result


def _coverage_goals(order: FuzzOrder) -> tuple[str, ...]:
    """Return the rare events that the plans of a run can reach."""
    if order.protocol == ProtocolName.SINGLE:
        return SOMETIMES_RECOVERED if order.recovers else SOMETIMES
    if order.has_short_epochs:
        return *COUNTED, *COUNTED_CHANGES, *COUNTED_FULL_EPOCHS
    return (*COUNTED, *COUNTED_CHANGES) if order.reconfigures else tuple(COUNTED)


def _blocks(order: FuzzOrder) -> Iterator[Callable[[], tuple[Tally, int | None]]]:
    size = BLOCK if order.scheduler is None else CLUSTER_BLOCK
    run_block = _run_single_block
    if order.protocol == ProtocolName.MULTI:
        size = max(1, size // _MULTI_SEED_COST)
        run_block = _run_multi_block
    end = order.first + order.count
    for start in range(order.first, end, size):
        yield partial(run_block, order, range(start, min(start + size, end)))


def _run_multi_block(order: FuzzOrder, seeds: range) -> tuple[Tally, int | None]:
    tally = Tally(_coverage_goals(order))
    outcome = multi_fuzz.find(
        filter(go_on, seeds),
        _cached_implementation_of(order.variant, protocol=order.protocol),
        tuple(order.node_counts) or multi_plan.NODE_COUNTS,
        tally,
        replaces=order.replaces,
        reconfigures=order.reconfigures,
        has_short_epochs=order.has_short_epochs,
    )
    return tally, None if outcome is None else outcome.plan.seed


def _run_single_block(order: FuzzOrder, seeds: range) -> tuple[Tally, int | None]:
    tally = Tally(_coverage_goals(order))
    node_counts = tuple(order.node_counts) or NODE_COUNTS
    try:
        with running_parts(order.variant, order.classes) as implementation:
            with_quorums = with_sizes(implementation, order.quorums)
            remaining_seeds = filter(go_on, seeds)
            while outcome := find(
                remaining_seeds, with_quorums, node_counts, tally, recovers=order.recovers
            ):
                if not (outcome.rule == LIVENESS and order.classes and order.classes.may_be_slow()):
                    break
                tally.unknown_count += 1
    except ClassesError as error:
        seed = seeds.start + tally.seed_count
        repeat_option = option("seeds", f"{seed}..{seed}")
        raise ClassesError(f"{error}\nTo repeat this, use {repeat_option}.") from error
    return tally, None if outcome is None else outcome.plan.seed
