"""Clients get answers whenever their node, or a neighbour of it, reaches a majority."""

import random
from itertools import combinations, pairwise

import pytest

from paxos._multi.commands import Command, Result
from paxos.checker import check_lines
from paxos.simulator._multi.world import MultiWorld
from tests.support.multi.connectivity import CASES, MS, run_for, serve
from tests.support.thorough import THOROUGH

SEEDS = range(1, 6) if THOROUGH else [1]


def assert_all_are_served(served, seconds):
    """Each client gets answers in the last third of the run, and so keeps being served."""
    assert [bool(own) and own[-1] > seconds * 667 for own in served.answers] == [True] * len(
        served.answers
    )


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(
    "how",
    [{"is_reported": True}, {}, {"deadline_ms": 300}],
    ids=["reported", "silent", "short deadlines"],
)
@pytest.mark.parametrize("case", CASES)
def test_partial_connectivity(case, how, seed):
    served = serve(seed, **CASES[case], **how, seconds=30)
    assert_all_are_served(served, 30)
    assert served.ballot_count <= 20


# In seed 120, a candidate without a majority is next to the only route to the leader.
@pytest.mark.parametrize("seed", range(150) if THOROUGH else [*range(6), 120])
def test_any_links_that_connect_one_node_to_a_majority(seed):
    rng, clients = random.Random(seed), []
    while not clients:
        size = rng.choice([3, 5, 5, 7])
        links = [one for one in combinations(range(1, size + 1), 2) if rng.random() < 0.4]
        around = {
            n: {n, *(m for one in links if n in one for m in one)} for n in range(1, size + 1)
        }
        clients = sorted({m for own in around.values() if len(own) > size / 2 for m in own})
    how = {"is_reported": rng.random() < 0.5, "deadline_ms": rng.choice([300, 60_000])}
    served = serve(seed, size, links, rng.sample(clients, min(3, len(clients))), **how, seconds=60)
    assert_all_are_served(served, 60)
    assert check_lines(served.world.lines, trusted=True).violations == ()


@pytest.mark.parametrize("seed", SEEDS)
def test_candidates_without_a_majority_starve_no_client(seed):
    """n3 and n5 compete for n3's client, and n4 hears a new ballot every few seconds."""
    links = [(1, 4), (1, 6), (1, 7), (4, 5), (5, 3)]
    world, answered = serve(seed, 7, links, [], is_reported=True, seconds=0).world, set()

    def keep_trying(node):
        def on_end(result):
            if isinstance(result, Result):
                answered.add(node)
            else:
                world.after(100 * MS, keep_trying, node)

        world.call(node, Command("", 0, "put", "k", "v"), on_end, timeout_ms=5000)

    for node in (3, 4):
        keep_trying(node)
        run_for(world, 30_000)
    assert 4 in answered


@pytest.mark.parametrize("seed", range(8 if THOROUGH else 3))
def test_candidate_without_a_majority_reaches_a_distant_leader_through_its_neighbour(seed):
    """n5 leads, three links from n1. n1 starts a ballot whenever n2 brings it chosen values."""
    links = [(1, 2), (2, 4), (3, 4), (3, 5), (4, 5)]
    answers = serve(seed, 5, links, [5, 1], deadline_ms=300, seconds=60).answers[1]
    assert max(later - earlier for earlier, later in pairwise([0, *answers, 60_000])) < 20_000


def test_clients_with_short_deadlines_replace_a_silent_leader():
    served = serve(1, 3, [(2, 3)], [2], deadline_ms=450)
    assert served.answers[0][0] < 2000
    assert served.ballot_count == 1


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("size", [3, 5])
def test_slow_disks_cause_no_election_storm(size, seed):
    links = list(combinations(range(1, size + 1), 2))
    served = serve(seed, size, links, [1, 2, 3], sync_ms=400, seconds=60)
    assert served.ballot_count <= 15
    assert min(map(len, served.answers)) >= 10


@pytest.mark.parametrize(
    "links", [[(2, 3)], [(2, 3), (3, 4), (4, 5)]], ids=["no majority", "chain"]
)
def test_cluster_falls_silent_after_its_clients_have_given_up(links):
    world = serve(1, 5, links, [2, 3], deadline_ms=300, is_reported=True, seconds=5).world
    run_for(world, 60_000)
    count = len(world.lines)
    run_for(world, 60_000)
    assert len(world.lines) == count


def test_restart_of_all_nodes_chooses_only_the_last_slot_again():
    world, results = MultiWorld(1, 3), []
    world.run()
    for number in range(40):
        world.call(1, Command("", 0, "put", "k", str(number)), results.append)
        run_for(world, 50)
    for command in (world.stop, world.start):
        command(world.now_ns // MS + 1, *world.members)
        world.run()
    world.call(2, Command("", 0, "get", "k"), results.append)
    world.run()
    assert results[-1].entry.value == "39"
    assert sum(line["event"] == "slot_opened" for line in world.lines) == 42
