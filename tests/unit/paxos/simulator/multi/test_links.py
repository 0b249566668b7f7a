"""The progress guarantee on every class of links. Times are simulated, with default settings.

A *way* is one direction of a link. Node 0 of a class is the leader when the other ways fail.
"""

import random
from functools import cache
from itertools import combinations, permutations, product

import pytest

from paxos.checker import check_lines
from paxos.multi_protocol.commands import Command, Result
from paxos.multi_protocol.election import Elector
from paxos.simulator.multi.world import MultiWorld
from tests.support.multi.connectivity import MS, cut_ways
from tests.support.thorough import THOROUGH

LIMIT_MS = 3000
PAUSE_MS = 400
MODES = list(product((False, True), (60_000, 300)))
"""Whether cuts are reported, and the clients' deadline."""
BATCH_COUNT = 8
PUT = Command("", 0, "put", "k", "v")


def subsets(items):
    return [subset for count in range(len(items) + 1) for subset in combinations(items, count)]


def both_ways(links):
    return frozenset(way for link in links for way in permutations(link))


def covered(size, ways, clients):
    """Return the clients whose node, or a neighbour of it, reaches a majority."""
    nodes = range(size)
    near = [{b for b in nodes if a == b or {(a, b), (b, a)} <= ways} for a in nodes]
    return [node for node in clients if any(2 * len(near[hub]) > size for hub in near[node])]


@cache
def classes():
    """Return each size, set of ways and set of clients once, up to a renaming of the followers."""
    graphs = {
        3: map(frozenset, subsets(list(permutations(range(3), 2)))),
        5: map(both_ways, subsets(list(combinations(range(5), 2)))),
    }
    cases = []
    for size, of_size in graphs.items():
        renamings, seen = [(0, *order) for order in permutations(range(1, size))], set()
        for ways, clients in product(of_size, subsets(range(size))):
            if (ways, frozenset(clients)) not in seen and covered(size, ways, clients):
                cases.append((size, ways, clients))
                for new in renamings:
                    renamed = frozenset((new[a], new[b]) for a, b in ways)
                    seen.add((renamed, frozenset(new[node] for node in clients)))
    return cases


class Run:
    """A cluster in which only some ways work, and clients that keep writing."""

    def __init__(self, seed, size, ways, clients, mode):
        self.random, self.world = random.Random(seed), MultiWorld(seed, size)
        is_reported, self.deadline_ms = mode
        # A node's number decides between ballots of one round.
        nodes = self.random.sample(range(1, size + 1), size)
        self.world.run()
        self.world.call(nodes[0], PUT, lambda _: None, timeout_ms=60_000)
        self.world.run()
        broken = [
            (nodes[a], nodes[b]) for a, b in permutations(range(size), 2) if (a, b) not in ways
        ]
        cut_ways(self.world, broken, is_reported=is_reported)
        self.covered = [nodes[i] for i in covered(size, ways, clients)]
        self.waiting_since_ns, self.waits_ms = {}, {node: [] for node in nodes}
        for client in clients:
            self.world.after(self.random.randrange(PAUSE_MS) * MS, self._put, nodes[client])

    def _put(self, node):
        def on_end(result):
            pause_ms = 20
            if isinstance(result, Result):
                self.waits_ms[node].append(self._open_wait_ms(node))
                del self.waiting_since_ns[node]
                pause_ms = PAUSE_MS // 2 + self.random.randrange(PAUSE_MS)
            self.world.after(pause_ms * MS, self._put, node)

        # A wait lasts until an answer, across the client's retries.
        self.waiting_since_ns.setdefault(node, self.world.now_ns)
        self.world.call(node, PUT, on_end, timeout_ms=self.deadline_ms)

    def _open_wait_ms(self, node):
        return (self.world.now_ns - self.waiting_since_ns.get(node, self.world.now_ns)) / MS

    def longest_wait_ms(self, answer_count=2):
        """Run until each covered client has this many answers, or has waited beyond the limit."""
        until_ms = self.world.now_ns // MS
        while True:
            until_ms += 100
            self.world.run(until_ms)
            longest_ms = max(max([self._open_wait_ms(n), *self.waits_ms[n]]) for n in self.covered)
            if longest_ms > LIMIT_MS or all(
                len(self.waits_ms[n]) >= answer_count for n in self.covered
            ):
                return longest_ms

    def ballot_count(self):
        return sum(event["event"] == "multi_round_persisted" for event in self.world.lines)


def test_no_class_is_missing():
    assert len(classes()) == 1908


@pytest.mark.parametrize("batch", range(BATCH_COUNT))
def test_every_class_of_links_serves_its_clients_in_time(batch):
    """The short list has the classes of three nodes and a sample of five, each in one mode."""
    for seed, case in list(enumerate(classes()))[batch::BATCH_COUNT]:
        if not (THOROUGH or case[0] == 3 or seed % 7 == 0):
            continue
        for mode in MODES if THOROUGH else [random.Random(seed).choice(MODES)]:
            assert Run(seed, *case, mode).longest_wait_ms() <= LIMIT_MS, (seed, case, mode)


@pytest.mark.parametrize("is_reported", [False, True])
def test_leader_stays_on_fixed_links(is_reported):
    busy = [(size, ways, clients) for size, ways, clients in classes() if len(clients) == size]
    for seed, case in list(enumerate(busy))[:: 1 if THOROUGH else 10]:
        run = Run(seed, *case, (is_reported, 300))
        run.longest_wait_ms()
        count = run.ballot_count()
        assert run.longest_wait_ms(answer_count=15) <= LIMIT_MS, (seed, case)
        assert run.ballot_count() == count, (seed, case)


@pytest.mark.parametrize("size", [5, 7], ids=["one-way cuts among five", "seven nodes"])
def test_sample_of_other_links_serves_its_clients_in_time(size):
    for seed in range(200 if THOROUGH else 10):
        draw, ways, clients = random.Random(seed), set(), []
        while not covered(size, ways, clients):
            if size == 5:
                ways = {way for way in permutations(range(size), 2) if draw.random() < 0.6}
            else:
                ways = both_ways(p for p in combinations(range(size), 2) if draw.random() < 0.4)
            clients = draw.sample(range(size), draw.randint(1, size))
        run = Run(seed, size, ways, clients, draw.choice(MODES))
        assert run.longest_wait_ms(answer_count=4) <= LIMIT_MS, seed
        assert check_lines(run.world.lines, trusted=True).violations == (), seed


@pytest.mark.parametrize(
    ("name", "mistake"),
    [("_is_majority", lambda *_: True), ("on_pre_vote", lambda *_: None)],
    ids=["no majority is needed", "peers do not answer"],
)
def test_planted_mistake_in_the_pre_vote_is_caught(monkeypatch, name, mistake):
    monkeypatch.setattr(Elector, name, mistake)
    runs = (Run(seed, *case, MODES[0]) for seed, case in enumerate(classes()))
    assert any(run.longest_wait_ms() > LIMIT_MS for run in runs)
