"""A slow link makes the cluster slow, and never makes it collapse. All times are virtual."""

from itertools import product

import pytest

from paxos import multi
from paxos.multi_protocol.limits import LIMITS
from tests.support.multi.slow_links import SlowCluster
from tests.support.thorough import THOROUGH, if_thorough

SEEDS = range(3 if THOROUGH else 1)
LINKS = [(4, 2), (4, 300), (10, 50), (100, 2), (100, 300)]
"""Pairs of a bandwidth in Mbit/s and a round trip in milliseconds."""
LARGE_BYTES = 30_000


def leaders(cluster):
    return {node.leader for number, node in cluster.nodes.items() if number not in cluster.down}


def fill(cluster, key_count):
    puts = [cluster.put(1, LARGE_BYTES, key=f"k{number}") for number in range(key_count)]
    assert cluster.wait_for(*puts) == {"ok"}


def write_slots(cluster, count):
    for _ in range(count):
        assert cluster.wait_for(cluster.put(1)) == {"ok"}


@pytest.mark.parametrize(
    ("link", "size", "seed"),
    [*product(LINKS, [3], SEEDS), *product(LINKS if THOROUGH else [(4, 300)], [5], SEEDS)],
)
@pytest.mark.parametrize("clients", [*if_thorough("leader", "follower"), "all"])
def test_burst_costs_at_most_twice_the_minimum(link, size, seed, clients):
    cluster = SlowCluster(seed, size, *link).elect()
    nodes = {"leader": [1], "follower": [2], "all": list(cluster.nodes)}[clients]
    burst = cluster.burst(nodes, 3_000_000, LARGE_BYTES)
    assert 1 <= burst.byte_ratio <= 2
    assert burst.time_ratio <= (2 if link[1] <= 50 else 4)
    assert leaders(cluster) == {1}


@pytest.mark.parametrize("link", LINKS if THOROUGH else [(4, 300)])
def test_burst_of_many_small_commands_costs_at_most_twice_the_minimum(link):
    burst = SlowCluster(0, 3, *link).elect().burst([1, 2, 3], 1_500_000, 1_000)
    assert burst.byte_ratio <= 2
    assert burst.time_ratio <= (2 if link[1] <= 50 else 4)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("size", [3, *if_thorough(5)])
def test_service_returns_after_an_overload(size, seed):
    """For 20 s the clients offer six times what the links carry, and give up after 2 s."""
    cluster, puts = SlowCluster(seed, size, 4, 50).elect(), []
    for _ in range(2_000):
        puts.append(cluster.put(cluster.random.randint(1, size), LARGE_BYTES, timeout_ms=2_000))
        cluster.run(10)
    assert cluster.wait_for(*puts) == {"ok", "unknown"}
    assert cluster.longest_queue_bytes <= 2.1 * LIMITS.window_bytes
    # One window of each node may still be on its way.
    drain_ms = (size + 1) * LIMITS.window_bytes / cluster.bytes_per_ms
    assert cluster.wait_for(*[cluster.put(node, 1, drain_ms) for node in cluster.nodes]) == {"ok"}
    cluster.run(30_000)
    assert cluster.wait_for(*[cluster.put(node, 1, 500) for node in cluster.nodes]) == {"ok"}


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(("queue_bytes", "loss_percent"), [(64_000, 0), (256_000, 0), (None, 5)])
def test_burst_ends_on_links_that_lose_messages(queue_bytes, loss_percent, seed):
    cluster = SlowCluster(seed, 3, 10, 50, queue_bytes=queue_bytes).elect()
    cluster.loss_percent = loss_percent
    burst = cluster.burst([1, 2, 3], 3_000_000, LARGE_BYTES)
    assert max(burst.byte_ratio, burst.time_ratio) <= 6


def test_leader_that_restarts_after_one_large_write_answers_again():
    """Each follower has sent it an empty Promise, and must now send a large one for that slot."""
    cluster = SlowCluster(0, 3, 100, 2)
    assert cluster.wait_for(cluster.put(1, 5_000)) == {"ok"}
    cluster.start(1)
    assert cluster.wait_for(cluster.put(1, 1, 3_000)) == {"ok"}


def test_burst_ends_on_links_that_carry_200_messages_a_second():
    """The 400 Forwards alone take 2 s."""
    cluster = SlowCluster(0, 3, 100, 2, message_ms=5).elect()
    assert cluster.wait_for(*[cluster.put(2, 100, 4_000) for _ in range(400)]) == {"ok"}


def test_longer_election_timeout_suits_a_very_slow_link():
    """One batch takes 1.7 s, so the default timeout causes needless elections."""
    default, patient = (
        SlowCluster(0, 3, 0.3, 50, **options).elect().burst([2], 1_000_000, LARGE_BYTES)
        for options in ({}, {"election_timeout_ms": 4_000, "resend_interval_ms": 1_000})
    )
    assert patient.byte_ratio < 1.1 < default.byte_ratio < 15


@pytest.mark.parametrize("name", ["election_timeout_ms", "resend_interval_ms"])
@pytest.mark.parametrize("value", [0, 600_001, 1.5, None])
def test_replica_rejects_invalid_timing(name, value):
    with pytest.raises(ValueError, match=f"{name} must be from 1 to 600000"):
        multi.Replica(1, 3, [], cluster="paxos", **{name: value})


def test_returning_node_gets_at_most_one_snapshot_from_each_peer():
    """Each takes 6 s, during which the leader keeps asking how far the node has got."""
    cluster = SlowCluster(0, 3, 4, 50, checkpoint_slot_count=10).elect()
    cluster.down.add(3)
    fill(cluster, 100)
    write_slots(cluster, 25)
    before = cluster.sent_bytes.copy()
    cluster.start(3)
    assert cluster.wait_for(cluster.put(3, 1, 20_000)) == {"ok"}
    cluster.run(30_000)
    sent = cluster.sent_bytes - before
    assert 3_000_000 < max(sent[1, 3], sent[2, 3]) < 3_500_000


def test_silent_peer_gets_a_bounded_amount_and_catches_up_later():
    cluster = SlowCluster(0, 3, 100, 2).elect()
    cluster.down.add(3)
    for _ in range(4):
        fill(cluster, 100)
    assert cluster.sent_bytes[1, 3] <= 2.1 * LIMITS.window_bytes
    cluster.down = {2}
    assert cluster.wait_for(cluster.put(1, 1, 10_000)) == {"ok"}


def test_catch_up_on_links_with_short_queues_sends_the_log_less_than_twice():
    cluster = SlowCluster(0, 3, 10, 50, queue_bytes=64_000).elect()
    cluster.down.add(3)
    for number in range(120):
        assert cluster.wait_for(cluster.put(1, LARGE_BYTES, key=f"k{number}")) == {"ok"}
    before = cluster.sent_bytes.total()
    cluster.start(3)
    assert cluster.wait_for(cluster.put(3)) == {"ok"}
    assert cluster.sent_bytes.total() - before < 2 * 120 * LARGE_BYTES


def test_detour_after_one_lost_command_does_not_multiply_a_later_burst():
    cluster = SlowCluster(0, 3, 10, 50).elect()
    cluster.loss_percent = 100
    request = cluster.put(2, LARGE_BYTES)
    cluster.loss_percent = 0
    for _ in range(20):
        write_slots(cluster, 1)
        cluster.run(100)
    assert cluster.wait_for(request) == {"ok"}
    assert cluster.burst([2], 3_000_000, LARGE_BYTES).byte_ratio < 1.2


def test_candidates_on_full_links_do_not_keep_preempting_each_other():
    """One batch takes longer than a timeout here, so some elections are unavoidable."""
    cluster = SlowCluster(5003, 5, mbit_s=0.25, round_trip_ms=5).elect()
    assert cluster.burst(list(cluster.nodes), 600_000, LARGE_BYTES).duration_ms < 120_000
