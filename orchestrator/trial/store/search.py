"""The search for a failing run in one set of runs."""

import itertools
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from orchestrator.trial.report import Outcome, PartResult
from orchestrator.trial.store import story
from orchestrator.trial.store.cluster import NodeRaised, RunSetup, SimulatedCluster
from orchestrator.trial.store.loading import StoreCode
from orchestrator.trial.store.network import (
    StoppedServing,
    await_write,
    connecting,
)
from orchestrator.trial.store.runs import FailedRun, FaultLevel, random_run, repeated, shrunk
from orchestrator.trial.store.stages import RunSet
from orchestrator.trial.store.surroundings import EndlessCall, NotSimulated, Surroundings

MESSAGE_LIMIT_COUNT: Final = 18
"""The messages between five nodes for each request. Both phases for each request need 20."""

_SEED_COUNT: Final = 10**9
_COUNTED_REQUEST_COUNT: Final = 50
_IDLE_S: Final = 2


@dataclass(frozen=True)
class _Plan:
    level: FaultLevel
    run_count: int
    description: str


_PLANS: Final = {
    RunSet.NO_FAULTS: _Plan(FaultLevel.NONE, 50, "without faults"),
    RunSet.NETWORK_FAULTS: _Plan(FaultLevel.NETWORK, 900, "with network faults and early timers"),
    RunSet.POWER_LOSSES: _Plan(FaultLevel.POWER, 1_200, "with power losses too"),
}


@dataclass(frozen=True)
class SearchOutcome:
    """The result of a set of runs. A search from the seed of the ``failed`` run starts with it."""

    result: PartResult
    failed: FailedRun | None = None


def search(
    code: StoreCode, surroundings: Surroundings, runs: RunSet, seed: int, time_s: float
) -> SearchOutcome:
    """Play a fixed number of runs, and then further ones until ``time_s`` has passed."""
    if runs is RunSet.MESSAGE_COUNT:
        return _count_messages(RunSetup(code, surroundings, 5, seed))
    plan = _PLANS[runs]
    end_s = time.process_time() + (time_s if plan.level is not FaultLevel.NONE else 0)
    seeds = _seeds_from(seed)
    first, *others = itertools.islice(seeds, plan.run_count)
    further = itertools.takewhile(lambda _: time.process_time() < end_s, seeds)
    run_count = 0
    # Three nodes come before five, because their failures are shorter.
    for run_seed in itertools.chain([first], sorted(others, key=_node_count), further):
        setup = RunSetup(code, surroundings, _node_count(run_seed), run_seed)
        if failed := random_run(setup, plan.level):
            return _explained(failed)
        run_count += 1
    return SearchOutcome(PartResult(Outcome.KEPT, f"{run_count:,} runs {plan.description}"))


def _seeds_from(seed: int) -> Iterator[int]:
    """Yield a sequence of seeds. Unlike with ``seed + 1``, another start gives other runs."""
    while True:
        yield seed
        seed = (seed * 314_159_261 + 271_828_183) % _SEED_COUNT


def _node_count(seed: int) -> int:
    return 5 if seed % 4 == 0 else 3


def _explained(failed: FailedRun) -> SearchOutcome:
    """Shrink a failed run, and repeat it to record what happens."""
    if failed.kind not in (EndlessCall, NotSimulated):
        failed = shrunk(failed)
    if again := repeated(failed, failed.steps, describe=True):
        return SearchOutcome(story.described(again), again)
    sentence = (
        "A run failed, but passed when the same steps were repeated. So the store depends on "
        "something outside its own modules, or on the addresses of objects, as the order of a set "
        f"of objects does. Remove that, or test real processes with {story.REAL_PROCESSES}."
    )
    return SearchOutcome(PartResult(Outcome.UNUSABLE, sentence=sentence))


def _count_messages(setup: RunSetup) -> SearchOutcome:
    """Send one request at a time, so that a batch saves nothing. Leave out the idle messages."""
    cluster = SimulatedCluster(setup, is_described=True)
    try:
        cluster.start()
        network = connecting(cluster, cluster.names)
        await_write(network, cluster.names)
        network.wait(_IDLE_S)
        count_before, began_s = cluster.sent_counts.total(), cluster.now_s
        network.wait(_IDLE_S)
        idle_rate = (cluster.sent_counts.total() - count_before) / max(cluster.now_s - began_s, 1)
        counts_before, began_s = cluster.sent_counts.copy(), cluster.now_s
        network = connecting(cluster, cluster.names)
        for number in range(_COUNTED_REQUEST_COUNT):
            first = number % len(cluster.names)
            await_write(network, cluster.names[first:] + cluster.names[:first])
            network.wait(0.01)
    except NodeRaised as raised:
        return _explained(FailedRun(cluster, raised, cluster.steps))
    except StoppedServing as stopped:
        failed = FailedRun(cluster, stopped, [])
        return SearchOutcome(story.described(failed))
    counts = cluster.sent_counts - counts_before
    cost = (counts.total() - idle_rate * (cluster.now_s - began_s)) / _COUNTED_REQUEST_COUNT
    detail = f"{cost:.1f} messages for each request; the limit is {MESSAGE_LIMIT_COUNT}"
    if cost <= MESSAGE_LIMIT_COUNT:
        return SearchOutcome(PartResult(Outcome.KEPT, detail))
    sentence = (
        f"Five nodes served {_COUNTED_REQUEST_COUNT} writes, one at a time and without faults. "
        f"They sent these messages to each other: {story.by_kind(counts)}. A leader runs phase 1 "
        "once, and then needs only phase 2 for each request."
    )
    return SearchOutcome(PartResult(Outcome.BROKEN, detail, sentence=sentence))
