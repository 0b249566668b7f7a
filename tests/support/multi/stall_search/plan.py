"""The cluster, the lasting faults and the clients of one run, and how a seed draws them.

A *way* is one direction of a link, as a pair (sender, receiver).
"""

import random
from dataclasses import dataclass, field, replace
from itertools import combinations, permutations

FAST_ROUND_TRIP_MS = 1
FAST_SYNC_MS = 2
ELECTION_TIMEOUT_MS = 500
VOTING_KINDS = ("Prepare", "Promise", "Accept", "Accepted", "Nack")
OTHER_KINDS = ("Commit", "Have", "Entries", "PreVote", "Route")
LOST_KINDS = (*VOTING_KINDS, "Accept", "Forward", "Forward", *OTHER_KINDS)
"""The kinds of message that a way may lose. Accept and Forward are twice as likely as the others."""


@dataclass(frozen=True)
class Flapping:
    """A link that breaks again and again. A break either closes the connection or is silent."""

    link: tuple[int, int]
    up_ms: int
    down_ms: int
    first_break_ms: float = 0
    closes: bool = True

    @property
    def ways(self):
        return set(permutations(self.link))


@dataclass(frozen=True)
class Plan:
    """A leader is elected on working links. Then the faults begin, and the clients start.

    Attributes:
        pauses_ms: the nodes that have a client, and its mean pause between two writes.
        deadline_ms: the time after which a client abandons a write and tries again.
        timing_seed: the seed of the timeouts, the pauses and the variation of the syncs.
        far: the nodes whose links have ``round_trip_ms``. The other links are fast.
        delay_shares: each way's share of its link's round trip, if that is not a half.
        slow: the nodes whose disks take ``sync_ms``. The other disks are fast.
        reports_links: whether the nodes notice closed connections.
        late_starters: the nodes that start for the first time when the faults begin.
        restart: a node that restarts just before the faults begin, and its downtime in ms.
        silent, closed: the ways that lose all messages, and those whose connection is closed.
        lost: the triples (sender, receiver, kind) of further messages that are always lost.
    """

    size: int
    leader: int
    pauses_ms: dict[int, int]
    deadline_ms: int = 60_000
    timing_seed: int = 0
    round_trip_ms: int = FAST_ROUND_TRIP_MS
    far: tuple[int, ...] = ()
    delay_shares: dict[tuple[int, int], float] = field(default_factory=dict, repr=False)
    sync_ms: int = FAST_SYNC_MS
    slow: tuple[int, ...] = ()
    reports_links: bool = True
    late_starters: tuple[int, ...] = ()
    restart: tuple[int, int] | None = None
    silent: tuple[tuple[int, int], ...] = ()
    closed: tuple[tuple[int, int], ...] = ()
    lost: tuple[tuple[int, int, str], ...] = ()
    flapping: Flapping | None = None

    @property
    def nodes(self):
        return range(1, self.size + 1)

    @property
    def client_nodes(self):
        return list(self.pauses_ms)

    @property
    def is_within_guarantee(self):
        """Whether the manual promises progress under these faults."""
        return not self.lost and not self.flapping

    @property
    def has_time_bound(self):
        """Whether the guarantee includes ``limit_ms``. With a slower disk it promises an answer."""
        return self.sync_ms < ELECTION_TIMEOUT_MS

    @property
    def limit_ms(self):
        """The longest time that a covered client may wait for an answer."""
        return 3000 + 20 * self.round_trip_ms + 10 * self.sync_ms

    def delay_ms(self, way):
        round_trip_ms = self.round_trip_ms if {*way} & {*self.far} else FAST_ROUND_TRIP_MS
        return round_trip_ms * self.delay_shares.get(way, 0.5)

    def covered_clients(self):
        """Return the clients' nodes that reach a majority, or have a neighbour that does."""
        hubs = {node for node in self.nodes if 2 * len(self._neighbours(node)) > self.size}
        # A client's commands reach its hub without any of the voting messages.
        return [node for node in self.client_nodes if self._neighbours(node, VOTING_KINDS) & hubs]

    def _neighbours(self, node, harmless_kinds=()):
        """Return the node itself and the peers to which its link works in both directions."""
        broken = {*self.silent, *self.closed}
        broken |= {(source, to) for source, to, kind in self.lost if kind not in harmless_kinds}
        if self.flapping and self.flapping.up_ms < 5 * (self.round_trip_ms + self.sync_ms):
            broken |= self.flapping.ways  # An election might not fit between two breaks.
        return {peer for peer in self.nodes if not {(node, peer), (peer, node)} & broken}


def draw_plan(seed):
    """Return a seed's plan. Each kind of fault is drawn independently of the others."""
    draw = random.Random(seed)
    plan = _draw_cluster(draw, seed)
    leader, *followers = draw.sample(plan.nodes, plan.size)

    def pick_node():
        return leader if draw.random() < 0.5 else draw.choice(followers)

    plan = replace(plan, leader=leader)
    if draw.random() < 0.25:
        plan = replace(plan, late_starters=tuple(followers[: (plan.size - 1) // 2]))
    if draw.random() < 0.4 and (node := pick_node()) not in plan.late_starters:
        plan = replace(plan, restart=(node, draw.choice([0, 300])))
    plan = _with_cuts(plan, draw)
    if draw.random() < 0.3:
        plan = _with_loss(plan, draw, kind=draw.choice(LOST_KINDS), source=pick_node())
    if draw.random() < 0.2:
        plan = _with_flapping(plan, draw)
    return _with_clients(plan, draw)


def _draw_cluster(draw, seed):
    size = draw.choice([3, 3, 3, 3, 4, 5, 5, 5, 7])
    nodes = range(1, size + 1)
    round_trip_ms = draw.choice([1, 1, 10, 40, 100, 200, 300])
    # The guarantee requires that two round trips and three syncs take at most 2 s.
    sync_ms = min(draw.choice([2, 2, 2, 20, 100, 300, 600]), (2000 - 2 * round_trip_ms) // 3)
    far, slow = (tuple(sorted(draw.sample(nodes, draw.choice([1, size])))) for _ in range(2))
    return Plan(
        size,
        leader=1,
        pauses_ms={},
        timing_seed=seed,
        round_trip_ms=round_trip_ms,
        far=far,
        delay_shares={way: draw.uniform(0.47, 0.5) for way in permutations(nodes, 2)},
        sync_ms=sync_ms,
        slow=slow,
        reports_links=draw.random() < 0.8,
    )


def _with_cuts(plan, draw):
    silent, closed = set(), set()
    cut, share = draw.choice([silent, closed]), draw.choice([0, 0, 0.2, 0.4])
    for a, b in combinations(plan.nodes, 2):
        if draw.random() < share:
            cut |= draw.choice([{(a, b), (b, a)}] * 4 + [{(a, b)}, {(b, a)}])
    if draw.random() < 0.2:
        cut = draw.choice([silent, closed])
        cut |= {way for way in permutations(plan.nodes, 2) if plan.leader in way}
    return replace(plan, silent=tuple(sorted(silent)), closed=tuple(sorted(closed)))


def _with_loss(plan, draw, kind, source):
    peers = [node for node in plan.nodes if node != source]
    receivers = draw.sample(peers, draw.choice([1, len(peers)]))
    return replace(plan, lost=tuple((source, to, kind) for to in sorted(receivers)))


def _with_flapping(plan, draw):
    link = tuple(sorted(draw.sample(plan.nodes, 2)))
    if {*permutations(link)} & {*plan.silent, *plan.closed}:
        return plan
    flapping = Flapping(
        link,
        up_ms=draw.choice([100, 200, 700, 2000]),
        down_ms=draw.choice([10, 100]),
        first_break_ms=draw.uniform(0, 500),
        closes=draw.choice([False, True]),
    )
    return replace(plan, flapping=flapping)


def _with_clients(plan, draw):
    deadline_ms = draw.choice([300 + 6 * (plan.round_trip_ms + plan.sync_ms), 5000, 60_000])
    pauses_ms = dict.fromkeys(draw.sample(plan.nodes, draw.choice([1, 1, 2, plan.size])), 400)
    if draw.random() < 0.4:
        pauses_ms[plan.leader] = draw.choice([20, 100])
    return replace(plan, deadline_ms=deadline_ms, pauses_ms=pauses_ms)
