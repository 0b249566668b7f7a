"""Library nodes whose epochs are so short that many of them run out of slots."""

import asyncio
from collections import Counter
from functools import cache

import pytest

from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.limits import Limits
from tests.support.multi.node_simulation.checker import Violation
from tests.support.multi.node_simulation.reconfiguration.cluster import simulate
from tests.support.multi.node_simulation.reconfiguration.random_run import run_seed
from tests.support.thorough import THOROUGH

SITUATIONS = {
    "full epoch",
    "full epoch during a change",
    "full epoch during an invitation",
    "change in an epoch's last slot",
}


@cache
def seen_in(seed):
    return +run_seed(seed, Limits(epoch_slot_count=7)).seen


@pytest.mark.parametrize("seed", range(100 if THOROUGH else 6))
def test_random_changes_and_faults_break_no_rule_in_short_epochs(seed):
    seen = seen_in(seed)
    assert seen["bare majority answered"] or seen["majority at risk"]


def test_random_runs_fill_epochs_in_every_situation():
    seen = Counter()
    for seed in range(100):
        if SITUATIONS - set(seen):
            seen += seen_in(seed)
    assert not SITUATIONS - set(seen)


def write_through_epochs():
    """Let a client at each node write, without any fault. Return what the checker has seen."""

    async def client(cluster, host):
        for _ in range(12):
            # This is less than an election timeout, so no write may have to wait for one.
            is_acknowledged = await cluster.write(host, 240)
            cluster.checker.require(is_acknowledged, "each write is acknowledged")

    async def scenario(cluster):
        assert await cluster.write(cluster.hosts[1], 5000)
        await asyncio.gather(*(client(cluster, host) for host in cluster.hosts.values()))
        await cluster.check_convergence()

    options = {"founder_count": 3, "longest_sync_s": 0.002, "checkpoint_slot_count": 50}
    return simulate(scenario, 1, limits=Limits(epoch_slot_count=4), **options).checker.seen


def test_no_write_fails_or_waits_for_a_timeout_when_an_epoch_is_full():
    assert write_through_epochs()["full epoch"] >= 4


def test_epoch_that_does_not_end_is_caught(monkeypatch):
    monkeypatch.setattr(Learner, "is_epoch_full", lambda _: False)
    with pytest.raises(Violation, match="each write is acknowledged"):
        write_through_epochs()
