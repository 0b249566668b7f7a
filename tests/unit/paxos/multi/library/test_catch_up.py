"""A node that is behind catches up, at a cost in proportion to the state. Times are virtual."""

import random

import pytest

from paxos._multi.limits import LIMITS
from tests.support.multi.catch_up import LoadedCluster
from tests.support.thorough import THOROUGH


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(24) if THOROUGH else (0, 2, 3, 7))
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
    )
    cluster.fall_behind(command_bytes, interval_ms, share)
    # The snapshot and the log after it must fit into the part of the link that the load leaves.
    missing_bytes = 3 * state_bytes
    limit_ms = 10_000 + missing_bytes / (cluster.bytes_per_ms * (1 - share))
    assert cluster.catch_up(command_bytes, interval_ms, limit_ms, has_client=seed % 4 == 3)
    request = cluster.put(3, 1, 10_000)
    cluster.load(100, command_bytes, interval_ms)
    assert cluster.wait_for(request) == {"ok"}
    assert 1 <= cluster.snapshots.total() <= 2


@pytest.mark.slow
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


@pytest.mark.slow
def test_restart_of_all_nodes_recovers_more_slots_than_a_node_may_accept_while_behind():
    cluster = LoadedCluster(0, 100, checkpoint_slot_count=5_000)
    cluster.load(1_300, 1, 3)
    cluster.run(5_000)
    for node in cluster.nodes:
        cluster.start(node)
    assert cluster.wait_for(cluster.put(2, 1, 90)) == {"ok"}


@pytest.mark.slow
def test_election_outlasts_its_timeouts_while_a_long_report_arrives():
    cluster = LoadedCluster(0, 100, size=2, checkpoint_slot_count=5_000, election_timeout_ms=10)
    cluster.load(4_000, 1, 3)
    cluster.round_trip_ms = 75
    cluster.run(5_000)
    for node in cluster.nodes:
        cluster.start(node)
    assert cluster.wait_for(cluster.put(1, 1, 15_000)) == {"ok"}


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
