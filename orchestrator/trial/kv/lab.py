"""The object that an episode acts on."""

import contextlib
import random
from collections import Counter
from collections.abc import Callable, Iterator

from orchestrator.trial.kv import waits
from orchestrator.trial.kv.cluster import StoreCluster
from orchestrator.trial.kv.link_text import Link, Nodes, are, links_from
from orchestrator.trial.kv.links import Links
from orchestrator.trial.kv.requests import Requests
from paxos.checker.registers import Status


class Lab:
    """A cluster, with the steps that act on its nodes, its ``links`` and its ``requests``.

    Attributes:
        rng: the source of an episode's choices, which so do not depend on timing.
        restarts: whether nodes may be restarted.
        attempt: how often the current episode has run in this part, including this time.
        leader: the node that sent to all others when a majority last served a write.
        majority: the bare majority that was connected last.
        lead_count: the number of times that a bare majority has served a write.
        has_restarted: whether a node was killed, and so has to restart from its disk.
        has_saved: whether a killed node had written any data to its disk.
        lost_files: the files in which a power loss has undone a write.
    """

    def __init__(
        self, cluster: StoreCluster, seed: int, deadline: float, *, restarts: bool
    ) -> None:
        self.cluster = cluster
        self.names = cluster.names
        self.waits = waits.Waits(cluster, deadline)
        self.links = Links(cluster, self.waits)
        self.requests = Requests(cluster, self.waits)
        self.rng = random.Random(seed)  # noqa: S311
        self.restarts = restarts
        self.attempt = 0
        self.lead_count = 0
        self.leader = ""
        self.majority: Nodes = []
        self.has_restarted = False
        self.has_saved = False
        self.lost_files: set[str] = set()

    def others(self, names: Nodes) -> list[str]:
        """Return the nodes that are not among these."""
        return [name for name in self.names if name not in names]

    def halves(self) -> tuple[list[str], list[str]]:
        """Divide the leader's followers at random."""
        rest = self.rng.sample(self.others([self.leader]), len(self.names) - 1)
        return rest[: len(rest) // 2], rest[len(rest) // 2 :]

    def kill(self, names: Nodes, *, loses_power: bool = False) -> None:
        """Kill nodes. A power loss also undoes their unsynced writes."""
        self.cluster.watch()
        self.cluster.note(f"{are(names)} {'hit by a power loss' if loses_power else 'killed'}")
        self.has_restarted = True
        for name in names:
            self.cluster.nodes[name].kill()
            self.has_saved = self.has_saved or self.cluster.nodes[name].has_saved()
        for name in names if loses_power else ():
            self.lost_files.update(self.cluster.nodes[name].lose_power())

    def start(self, names: Nodes) -> None:
        """Start nodes, and wait until they have answered ``init``."""
        self.requests.stop()
        if self.has_restarted and names:
            self.cluster.note(f"{are(names)} restarted", is_repair=not self.links.held)
        for name in names:
            self.cluster.start(name)
        failure = "a node did not answer init"
        self.waits.require(lambda: not self.cluster.starting, failure, waits.START_LIMIT_S)

    def reboot(self, name: str, probability: float = 1, *, loses_power: bool = False) -> None:
        """Kill and restart a node with this probability, if restarts are allowed."""
        if self.rng.random() < probability and self.restarts:
            self.kill([name], loses_power=loses_power)
            self.start([name])

    @contextlib.contextmanager
    def paused(self, names: Nodes) -> Iterator[None]:
        """Pause nodes during a block, so that they start no election."""
        self.cluster.note(f"{are(sorted(names))} paused")
        for name in names:
            self.cluster.nodes[name].process.pause()
        try:
            yield
        finally:
            self.cluster.note(f"{are(sorted(names))} resumed")
            for name in names:
                # A node should find its messages before it notices that its timeout has expired.
                self.cluster.nodes[name].flush()
                self.cluster.nodes[name].process.resume()

    def connect(self, majority: Nodes) -> None:
        """Hold all new messages, except those within a bare majority."""
        self.majority = majority
        self.links.hold_except(majority)

    def lead(self, side: Nodes, pivot: str) -> None:
        """Let one side talk to the pivot until they serve a write, and then read recent keys."""
        majority = [*side, pivot]
        began_s = self.cluster.now()
        self.connect(majority)
        self.links.release(links_from(majority, majority))
        before = self.cluster.network.counts.copy()
        writes = self.requests.serve(majority, "in a bare majority", self.waits.election_limit_s)
        self.waits.failovers_s.append(self.cluster.now() - began_s)
        self.lead_count += 1
        self._read_back(majority, before)
        # A write that waited during the election may have a copy on a held link. If that copy ever
        # runs too, it brings the overwritten value back.
        for write in [op for op in writes if op.node == pivot and op.status is Status.OK][:1]:
            self.cluster.request(pivot, "write", write.key)
            self.requests.acknowledged.append(write)

    def heal(self) -> None:
        """Deliver everything, wait until the store serves a write, and read the written keys."""
        idle_s = self.waits.failover_s / 4 if self.waits.failovers_s else 0
        self.requests.stop()
        old = self.links.take(self.links.all)
        self.cluster.network.heal()
        # The nodes that were cut off get the leader's heartbeats before any old message or write.
        self.waits.until(idle_s)
        self.cluster.deliver_held(old)
        before = self.cluster.network.counts.copy()
        self.requests.serve(self.names, "on a healed network")
        self._read_back(self.names, before)
        self.requests.read_unread_keys(self.leader)
        self.waits.until(idle_s)

    def _read_back(self, majority: Nodes, before_election: Counter[Link]) -> None:
        """Read recent keys, and take the node that sent most to all others for the leader."""
        counts = self.cluster.network.counts
        periods = counts.copy(), before_election
        self.requests.read_back(majority)

        def broadcast_counts(name: str) -> list[int]:
            links = links_from([name], self.others([name]))
            return [min(counts[link] - before[link] for link in links) for before in periods]

        self.leader = max(majority, key=broadcast_counts)


Episode = Callable[[Lab], None]
