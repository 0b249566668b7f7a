"""The steps from which the episodes of ``elections`` are built.

No message is read or duplicated. The lab sees only which node sends to which, and what clients get.
The waits are multiples of two times that are measured on the program: a failover and a request.
"""

import contextlib
import itertools
import statistics
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Final

from orchestrator.trial._kv import episodes
from orchestrator.trial._kv.cluster import Cluster, Workload
from orchestrator.trial._kv.episodes import Episodes, Silence, listed
from orchestrator.trial._kv.network import Link, Packet
from paxos.checker._registers import Operation, Status
from paxos.checker._registers.history import Function

_SHORTEST_WAIT_S: Final = 0.01
_FIRST_READS_S: Final = 1.0
"""The wait for reads before any failover is measured. A follower may never answer them."""
_ACKNOWLEDGED_KEY_COUNT: Final = 16
_UNANSWERED_KEY_COUNT: Final = 6
"""How many of the latest keys of each kind a new leader must read."""

Nodes = Sequence[str]


def links_from(senders: Nodes, dests: Nodes) -> set[Link]:
    """Return the links from each sender to each destination."""
    return set(itertools.product(senders, dests))


class NoFailover(Exception):
    """A bare majority did not replace the leader in time, so the episodes cannot run."""


class ElectionSteps(Episodes):
    """Changes of leader, and the requests, held messages and waits that they consist of."""

    def __init__(self, cluster: Cluster, seed: int, deadline: float, *, restarts: bool) -> None:
        super().__init__(cluster, seed, deadline, restarts=restarts)
        self._network = cluster.network
        self._all_links = links_from(self._names, self._names)
        self._majority: list[str] = []
        self._last_leader = ""
        # Each write has its own key, so no later write hides that it was lost.
        self._acknowledged: list[Operation] = []
        self._aimed: list[Operation] = []
        self._failovers_s: list[float] = []
        self._latencies_s: list[float] = []

    def begin(self) -> None:
        """Start the nodes, and measure the times that the episodes need.

        Raises:
            NoFailover: the store works, but not without its leader.
        """
        super().begin()
        self._heal_and_serve()
        with self._tolerating_silence():
            self._rotate(1)
        self._heal_and_serve()
        if not self._failovers_s:
            raise NoFailover

    def finish(self) -> None:
        """Stop. Every leader has already read the recent keys."""
        self._cluster.watch()

    # --- changes of leader ------------------------------------------------------------

    @contextlib.contextmanager
    def _tolerating_silence(self) -> Iterator[None]:
        """End the block if a majority serves nothing, but not if a node fails to restart."""
        try:
            yield
        except Silence:
            if not all(node.is_ready for node in self._cluster.nodes.values()):
                raise

    def _heal_and_serve(self) -> None:
        if self._network.holding:
            self._cluster.note("the network is healed", is_repair=True)
        self._cluster.workload = Workload()
        old = self._network.take(self._all_links)
        self._network.holding = set()
        # The nodes that were cut off get the leader's heartbeats before any old message or new write.
        self._idle()
        self._deliver(old)
        before = self._network.counts.copy()
        self._serve(self._names, episodes.ANSWER_LIMIT_S)
        self._read_back(self._names, before)
        self._idle()

    def _rotate(self, count: int) -> None:
        followers = self._rng.sample(self._others([self._last_leader]), len(self._names) // 2)
        self._connect([self._last_leader, *followers])
        for _ in range(count):
            self._replace_leader()

    def _replace_leader(self) -> None:
        """Cut the leader off just after it has acknowledged writes, and connect the other side."""
        side = self._others(self._majority)
        pivot = self._rng.choice([name for name in self._majority if name != self._last_leader])
        inward, outward = links_from(side, [pivot]), links_from([pivot], side)
        if self._failovers_s and self._rng.random() < 0.5:
            # An old leader steps down when it hears of the new one. Wait until it is a candidate,
            # so that it asks for votes before the pivot does.
            self._drop(outward)
            self._exchange(side, pivot, 2)
            self._write(side[0])
            self._drop(inward)
            self._await_message(inward)
        self._write_last()
        self._maybe_restart(pivot, 0.5)
        if self._rng.random() < 0.3:
            self._drop(inward | outward)
        self._lead(side, pivot)

    def _lead(self, side: Nodes, pivot: str) -> None:
        """Let one side talk to the pivot until they serve a write, and then read recent keys."""
        majority, began_s = [*side, pivot], self._cluster.now()
        self._connect(majority)
        self._release(links_from(majority, majority))
        before = self._network.counts.copy()
        writes = self._serve(majority, self._election_limit_s)
        self._failovers_s.append(self._cluster.now() - began_s)
        self.fault_count += 1
        self._read_back(majority, before)
        # A write that waited during the election may have a copy on a held link. If that copy ever
        # runs too, it brings the overwritten value back.
        for write in [one for one in writes if one.node == pivot and one.status is Status.OK][:1]:
            self._request(pivot, "write", write)
            self._acknowledged.append(write)

    def _await_candidate(self, aim_count: int = 0) -> tuple[list[str], list[str]]:
        """Separate the leader from two halves of its followers, until one half has a candidate.

        Args:
            aim_count: how many writes the leader gets after it is separated.

        Returns:
            The half with the candidate, which is its first node, and the other half.
        """
        leader, halves = self._last_leader, self._halves()
        rest = [*halves[0], *halves[1]]
        self._connect([], *halves)
        # Some programs elect a leader only when a client waits.
        for half in halves:
            self._write(half[0])
        self._run_hop()
        self._drop(self._all_links)
        for _ in range(aim_count):
            self._aim(leader)
            self._await_reply(links_from([leader], rest))
        # A follower that sends to another follower is probably a candidate.
        self._await_message(links_from(rest, rest))
        if not aim_count:
            self._drop(links_from([leader], rest))
        ranked = sorted(
            rest, key=lambda one: not self._network.is_holding_any(links_from([one], rest))
        )
        first, second = sorted(halves, key=lambda half: ranked[0] not in half)
        return sorted(first, key=ranked.index), second

    def _halves(self) -> tuple[list[str], list[str]]:
        """Divide the leader's followers at random."""
        rest = self._rng.sample(self._others([self._last_leader]), len(self._names) - 1)
        return rest[: len(rest) // 2], rest[len(rest) // 2 :]

    def _await_heartbeats(self, majority: Nodes, outside: Nodes) -> None:
        """Wait until a node sends far more often than a candidate would, and so probably leads."""
        watched = links_from(majority, outside[:1])
        for _ in range(8):
            before = self._network.counts.copy()
            self._wait(self._failover_s / 2, lambda: False)
            if any(self._network.counts[link] - before[link] > 1 for link in watched):
                break
        self._run_hop()

    def _maybe_restart(self, name: str, chance: float) -> None:
        if self._rng.random() < chance and self._restarts:
            self._kill([name], f"{name} is killed and restarted")
            self._start([name])

    # --- clients ----------------------------------------------------------------------

    def _write(self, name: str) -> Operation:
        self._cluster.request(name, "write", next(self._new_keys))
        return self._cluster.clients.operations[-1]

    def _aim(self, name: str) -> Operation:
        """Send a write that later leaders must read, even if it gets no answer."""
        self._aimed.append(self._write(name))
        return self._aimed[-1]

    def _serve(self, names: Nodes, limit_s: float) -> list[Operation]:
        """Keep sending writes to these nodes until one is acknowledged, and return them all."""
        writes: list[Operation] = []
        next_s, began_s = 0.0, self._cluster.now()

        def is_served() -> bool:
            nonlocal next_s
            if any(one.status is Status.OK for one in writes):
                return True
            if (now_s := self._cluster.now()) >= next_s:
                next_s = now_s + max(_SHORTEST_WAIT_S, self._hop_s, (now_s - began_s) / 5)
                writes.extend(map(self._write, names))
            return False

        when = "while messages were held" if self._network.holding else "on a healed network"
        self._await(is_served, f"no write succeeded {when}", limit_s)
        self._acknowledged += [one for one in writes if one.status is Status.OK][:2]
        return writes

    def _write_last(self) -> None:
        """Get writes acknowledged while their messages are reordered, and then hold everything."""
        leader, majority = self._last_leader, self._majority
        followers = [name for name in majority if name != leader]
        outward, inward = links_from([leader], followers), links_from(followers, [leader])
        self._network.holding |= outward | inward
        overtaken: list[Packet] = []
        if self._rng.random() < 0.5:
            self._aim(leader)
            self._await_reply(outward)
            overtaken = self._network.take(outward)
        self._network.holding -= outward | inward
        self._release(inward)
        self._await_answers([self._aim(leader)], self._limit_s(1))
        self._network.holding = set(self._all_links)
        # The replies to these writes reach the leader after one more write, which nobody receives.
        writes = []
        for _ in range(2):
            writes.append(self._aim(leader))
            self._await_reply(outward)
        self._pass(outward, inward)
        self._aim(leader)
        self._await_reply(outward)
        self._release(inward)
        self._await_answers(writes, self._hop_s)
        # The old leader is left with a longer log than the others.
        for _ in range(self._rng.choice([0, 3, 70])):
            self._write(leader)
        self._cluster.note("all messages are held")
        self._release_late(overtaken)

    def _read_back(self, majority: Nodes, counts_before: Counter[Link]) -> None:
        """Read recent keys, and find the leader.

        A node that applied a wrong entry may show that only while it leads.

        Args:
            counts_before: the network's counts from before the election.
        """
        self._acknowledged += [one for one in self._aimed if one.status is Status.OK]
        self._aimed = [one for one in self._aimed if one.status is Status.UNKNOWN]
        del self._acknowledged[:-_ACKNOWLEDGED_KEY_COUNT], self._aimed[:-_UNANSWERED_KEY_COUNT]
        operations, counts = self._cluster.clients.operations, self._network.counts
        first, periods = len(operations), (counts.copy(), counts_before)
        for write, name in itertools.product(self._acknowledged + self._aimed, majority):
            self._request(name, "read", write)
        reads = operations[first:]
        self._await_answers(reads, self._limit_s(1) if self._failovers_s else _FIRST_READS_S)
        if times := [one.end - one.start for one in reads if one.end and one.has_seen]:
            self._latencies_s.append(min(times) / 1e9)

        def broadcast_counts(name: str) -> list[int]:
            links = links_from([name], self._others([name]))
            return [min(counts[link] - before[link] for link in links) for before in periods]

        # A leader sends to all nodes, and a follower mostly to the leader.
        self._last_leader = max(majority, key=broadcast_counts)

    def _request(self, name: str, function: Function, earlier: Operation) -> None:
        assert isinstance(earlier.key, int), "the clients' keys are numbers"
        self._cluster.request(name, function, earlier.key)

    def _await_answers(self, operations: Sequence[Operation], limit_s: float) -> None:
        self._wait(limit_s, lambda: all(one.end is not None for one in operations))

    # --- links ------------------------------------------------------------------------

    def _connect(self, majority: Nodes, *minorities: Nodes) -> None:
        """Hold all messages, except those within one of these groups."""
        groups = [majority, *minorities]
        self._majority = list(majority) or self._majority
        self._network.holding = self._all_links.difference(
            *(links_from(one, one) for one in groups)
        )
        talking = [listed(sorted(group)) for group in groups if group[1:]]
        exception = f", except between {' or between '.join(talking)}" if talking else ""
        self._cluster.note(f"all messages are held{exception}")

    def _exchange(self, side: Nodes, pivot: str, hop_count: int) -> None:
        """Pass the held messages of a side to the pivot, then those of the pivot back, and so on."""
        links = links_from(side, [pivot]), links_from([pivot], side)
        times = "" if hop_count < 3 else " twice"
        replies = "which replies" if hop_count % 2 == 0 else "whose reply is held"
        self._cluster.note(f"messages from {listed(side)} reach {pivot}{times}, {replies}")
        for hop in range(hop_count):
            self._pass(links[hop % 2], links[1 - hop % 2])

    def _pass(self, links: set[Link], back: set[Link]) -> None:
        self._release(links)
        self._await_reply(back)

    def _release(self, links: Collection[Link]) -> None:
        self._deliver(self._network.take(links))

    def _deliver(self, packets: Sequence[Packet]) -> None:
        for packet in packets:
            self._cluster.deliver(packet)

    def _release_late(self, packets: Sequence[Packet]) -> None:
        if packets:
            dests = listed(sorted({packet.dest for packet in packets}))
            self._cluster.note(f"an old message from {packets[0].sender} reaches {dests}")
            self._deliver(packets)
            self._run_hop()

    def _drop(self, links: Collection[Link]) -> None:
        self._lose(self._network.take(links))

    def _lose(self, packets: Sequence[Packet]) -> None:
        for packet in packets:
            self._cluster.deliver(packet, arrives=False)

    # --- waits ------------------------------------------------------------------------

    @property
    def _failover_s(self) -> float:
        """The usual time until a new majority serves a write."""
        measured = sorted(self._failovers_s[-20:])
        # A majority that needs no election serves at once, so leave out the shortest times.
        return measured[len(measured) * 2 // 3] if measured else episodes.ANSWER_LIMIT_S

    @property
    def _hop_s(self) -> float:
        """How long a node may take to react to a message."""
        latency_s = statistics.median(self._latencies_s[-20:] or [0])
        return max(_SHORTEST_WAIT_S, min(2 * latency_s, self._failover_s / 2))

    @property
    def _election_limit_s(self) -> float:
        # A failover is measured too short if a candidate was already waiting.
        return max(self._limit_s(6), episodes.ANSWER_LIMIT_S / 5)

    def _limit_s(self, failover_count: int) -> float:
        return min(episodes.ANSWER_LIMIT_S, failover_count * max(self._failover_s, 5 * self._hop_s))

    def _wait(self, limit_s: float, condition: Callable[[], bool]) -> None:
        with contextlib.suppress(Silence):
            self._await(condition, "", limit_s)

    def _idle(self) -> None:
        self._wait(self._failover_s / 4 if self._failovers_s else 0, lambda: False)

    def _run_hop(self) -> None:
        self._cluster.run(self._hop_s)

    def _await_message(self, links: set[Link], *, is_new: bool = False) -> None:
        """Wait for a message that a node sends when its election timeout expires."""
        if is_new:
            self._drop(links)
        self._wait(self._limit_s(2), lambda: self._network.is_holding_any(links))

    def _await_reply(self, links: set[Link]) -> None:
        """Wait for one more message on these links, and briefly for others from the same step."""
        counts = self._network.counts
        before = sum(counts[link] for link in links)
        self._cluster.run(self._hop_s, lambda: sum(counts[link] for link in links) > before)
        self._cluster.run(self._hop_s / 5)
