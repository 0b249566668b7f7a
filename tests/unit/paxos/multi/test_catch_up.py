"""A node that is behind catches up, at a cost in proportion to the state. Times are virtual."""

import random

import pytest

from paxos.multi_protocol.limits import LIMITS
from paxos.multi_protocol.marker import ChosenMarkTracker
from tests.support.multi.catch_up import LoadedCluster
from tests.support.thorough import THOROUGH, if_thorough


@pytest.mark.parametrize("seed", range(24) if THOROUGH else (3, 12, 15, 19))
def test_node_catches_up_if_its_link_is_faster_than_the_load(seed):
    draw = random.Random(seed)
    command_bytes = (1, 2_000, 12_000)[seed % 3]
    # A snapshot takes as long as 100 to 300 commands.
    state_bytes = draw.randint(100, 300) * (200 + command_bytes)
    share, interval_ms = draw.uniform(0.55, 0.9), draw.choice((5, 10, 30))
    cluster = LoadedCluster(
        seed,
        state_bytes,
        has_machine=seed % 2 == 0,
        round_trip_ms=draw.choice((2, 30, 100)),
        **draw.choice(({}, {"checkpoint_slot_count": 50})),
        size=(5, 3, 7, 5, 3)[seed % 5],
    )
    cluster.fall_behind(command_bytes, interval_ms, share)
    # The snapshot and the log after it must fit into the part of the link that the load leaves.
    missing_bytes = 3 * state_bytes
    limit_ms = 10_000 + missing_bytes / (cluster.bytes_per_ms * (1 - share))
    assert cluster.catch_up(command_bytes, interval_ms, limit_ms, has_client=seed % 4 == 3)
    request = cluster.put(cluster.size, 1, 10_000)
    cluster.load(100, command_bytes, interval_ms)
    assert cluster.wait_for(request) == {"ok"}
    assert 1 <= cluster.snapshots.total() <= 2


def restart_behind(size, snapshot_ms, cut=()):
    """Return a quiet cluster whose last node has just restarted, and needs a snapshot."""
    cluster = LoadedCluster(0, 300_000, size=size, checkpoint_slot_count=5)
    cluster.fall_behind(1, 5, 0.5)
    cluster.load(10, 1, 5)
    cluster.run(5_000)
    cluster.bytes_per_ms, cluster.cut = 400_000 / snapshot_ms, set(cut)
    cluster.start(size)
    return cluster


def is_up_to_date(cluster):
    counts = [machine.count for machine in cluster.machines.values()]
    return counts[-1] == max(counts)


@pytest.mark.parametrize("size", [3, 7, *if_thorough(5)])
@pytest.mark.parametrize(("snapshot_ms", "count"), [(1_000, 1), (12_000, 2)])
def test_slow_snapshot_costs_one_more_and_then_the_cluster_is_silent(size, snapshot_ms, count):
    cluster = restart_behind(size, snapshot_ms)
    cluster.run(40_000)
    assert is_up_to_date(cluster)
    assert cluster.snapshots.total() == count
    assert {node.next_tick_ms for node in cluster.nodes.values()} == {None}


@pytest.mark.parametrize("size", [3, 5] if THOROUGH else [3])
@pytest.mark.parametrize("has_client", [False, True])
@pytest.mark.parametrize("fault", ["stop", "restart", "cut"])
def test_source_that_fails_during_its_snapshot_is_replaced(fault, has_client, size):
    cluster = restart_behind(size, 1_000)
    requests = [cluster.put(size, 1, 15_000)] if has_client else []
    cluster.run(500)
    (source,) = cluster.snapshots
    if fault == "stop":
        cluster.down.add(source)
    elif fault == "restart":
        cluster.start(source)
    else:
        cluster.cut.add((source, size))
    cluster.run(5_000)
    assert cluster.learner(size).applied >= cluster.learner(source).snapshot.slot
    assert cluster.wait_for(*requests, cluster.put(size, 1, 15_000)) == {"ok"}
    assert cluster.snapshots.total() == 2


def test_node_outlasts_several_sources_that_fail():
    cluster = restart_behind(7, 1_000)
    while len(cluster.down) < 3 and cluster.now_ms < 100_000:
        cluster.run(100)
        cluster.down.update(cluster.snapshots)
    cluster.run(40_000)
    assert is_up_to_date(cluster)
    assert cluster.snapshots.total() == 4


@pytest.mark.parametrize("directions", [(1,), (-1,), (1, -1)], ids=["in", "out", "both"])
def test_node_catches_up_and_serves_through_its_only_neighbour(directions):
    cut = [(peer, 5)[::step] for peer in (1, 2, 3) for step in directions]
    cluster = restart_behind(5, 1_000, cut)
    for _ in range(3):
        request = cluster.put(5, 10_000, 15_000)
        cluster.load(3, 10_000, 100)
        assert cluster.wait_for(request) == {"ok"}
    assert cluster.snapshots == {4: 1}


def test_log_that_is_kept_for_a_peer_is_bounded_and_released():
    cluster = LoadedCluster(0, 300_000)
    cluster.fall_behind(24_000, 5, 0.5)
    cluster.catch_up(24_000, 5, limit_ms=1)
    cluster.down.add(3)
    sizes = []
    for _ in range(30):
        cluster.load(10, 24_000, 5)
        sizes.append(sum(map(len, cluster.learner(1).log.values())))
    window_bytes = LIMITS.window_bytes
    assert 4 * window_bytes < max(sizes) < 4 * 400_000 + 5.1 * window_bytes
    assert sizes[-1] < 2.1 * window_bytes
    cluster.down.clear()
    cluster.run(10_000)
    assert cluster.machines[3].count == cluster.machines[1].count


@pytest.mark.parametrize(
    ("state_bytes", "options", "slot"),
    [(100, {}, 1_000), (2_000_000, {}, 651), (2_000_000, {"checkpoint_slot_count": 500}, 1_000)],
)
def test_only_the_default_checkpoint_interval_grows_with_the_state(state_bytes, options, slot):
    cluster = LoadedCluster(0, state_bytes, size=1, **options)
    cluster.start(1)
    cluster.load(1_100, 1, 1)
    assert cluster.learner(1).snapshot.slot == slot


def test_upgrade_recovers_more_slots_than_a_node_may_accept_while_behind(monkeypatch):
    monkeypatch.setattr(ChosenMarkTracker, "with_mark", lambda _, effect: effect)
    cluster = LoadedCluster(0, 100, checkpoint_slot_count=5_000)
    cluster.load(1_300, 1, 3)
    cluster.run(5_000)
    for node in cluster.nodes:
        cluster.start(node)
    assert cluster.wait_for(cluster.put(2, 1, 90)) == {"ok"}


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("slot_count", [7, 500])
def test_restarted_follower_catches_up_in_a_quiet_cluster_despite_loss(slot_count, seed):
    cluster = LoadedCluster(seed, 10_000, checkpoint_slot_count=slot_count)
    cluster.load(30, 1, 3)
    cluster.run(10_000)
    cluster.loss_percent = 100
    cluster.start(3)
    cluster.run(60_000)
    assert cluster.machines[3].count < 31
    cluster.loss_percent = 30
    cluster.run(60_000)
    assert cluster.machines[3].count == 31
    assert [node.next_tick_ms for node in cluster.nodes.values()] == [None] * 3
