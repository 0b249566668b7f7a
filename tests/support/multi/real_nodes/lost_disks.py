"""Replicas on real ``Disk`` directories that can be lost, with a simulated network and clock."""

import json
import random
from itertools import count

from paxos import multi
from tests.support.multi.library_nodes import Jobs


class Cluster:
    """Each write adds a new job or key, so that ``check`` can find every acknowledged one."""

    def __init__(self, root, *, has_machine=True, size=3, seed=0, create=True):
        self.root, self.has_machine, self.size = root, has_machine, size
        self.rng, self.numbers = random.Random(seed), count()
        self.nodes = range(1, size + 1)
        self.paths = {node: root / f"n{node}" for node in self.nodes}
        self.replicas, self.disks, self.replies = {}, {}, {}
        self.now_ms, self.loss_rate, self.in_flight = 0, 0, []
        self.writes = {}
        for node in self.nodes:
            self.start(node, create=create)

    def start(self, node, path=None, *, create=False):
        """Restart a node, on another directory if one is given."""
        self.kill(node)
        path = self.paths[node] = path or self.paths[node]
        disk = multi.Disk(path, node, self.size, cluster="paxos", create=create, rejoin=not create)
        self.disks[node] = disk
        self.replicas[node] = multi.Replica(
            node,
            self.size,
            disk.records,
            cluster="paxos",
            machine=Jobs() if self.has_machine else None,
            seed=self.rng.randrange(1000),
            checkpoint_slot_count=7,
        )

    def kill(self, *nodes):
        for node in nodes:
            if self.replicas.pop(node, None):
                self.disks.pop(node).close()

    def wipe(self, node, *, create=False):
        """Restart a node on an empty directory, and return the old one."""
        old = self.paths[node]
        self.start(node, self.root / f"disk{next(self.numbers)}", create=create)
        return old

    def step(self):
        """Sync and send, then deliver. So a kill after a step loses the latest records."""
        self.now_ms += 10
        for node, replica in self.replicas.items():
            replica.tick(self.now_ms)
            self.disks[node].sync(write := replica.to_sync())
            output = replica.synced(write)
            self.replies.update({(replica, reply.request): reply for reply in output.replies})
            for to, message in output.messages:
                if self.rng.random() >= self.loss_rate:
                    self.in_flight.append((self.now_ms + self.rng.randrange(20), to, message))
                if self.rng.random() < self.loss_rate:
                    self.in_flight.append((self.now_ms + self.rng.randrange(5000), to, message))
        for due_ms, to, message in self.in_flight:
            if due_ms <= self.now_ms and to in self.replicas:
                self.replicas[to].receive(self.now_ms, message)
        self.in_flight = [packet for packet in self.in_flight if packet[0] > self.now_ms]

    def run(self, duration_ms):
        for _ in range(duration_ms // 10):
            self.step()

    def run_until(self, condition):
        end_ms = self.now_ms + 120_000
        while not condition():
            assert self.now_ms < end_ms, "the cluster made no progress"
            self.step()

    def wait_for_vote(self, node):
        self.run_until(lambda: self.replicas[node].votes)

    def request(self, node, method, *given):
        replica = self.replicas[node]
        return replica, getattr(replica, method)(self.now_ms, *given, timeout_ms=30_000)

    def reply(self, request):
        self.run_until(lambda: request in self.replies)
        return self.replies[request]

    def start_write(self, node):
        name = f"job{next(self.numbers)}"
        call = ("submit", name.encode()) if self.has_machine else ("put", name, "v")
        request = self.request(node, *call)
        self.writes[request] = name
        return request

    def write(self, node):
        return self.reply(self.start_write(node))

    def writes_with(self, status):
        ended = self.writes.keys() & self.replies.keys()
        return {self.writes[key] for key in ended if self.replies[key].status == status}

    def read_all(self, node):
        if self.has_machine:
            return json.loads(self.reply(self.request(node, "submit", b"list")).result)
        reads = {name: self.request(node, "get", name) for name in self.writes.values()}
        return [name for name, read in reads.items() if self.reply(read).found]

    def check(self):
        earlier = []
        for node in self.replicas:
            acknowledged, values = self.writes_with("ok"), self.read_all(node)
            assert acknowledged <= set(values), "unsafe: an acknowledged write is lost"
            assert not self.writes_with("failed") & set(values), "unsafe: a failed write is applied"
            assert len(set(values)) == len(values), "unsafe: a write is applied twice"
            if self.has_machine:
                assert values[: len(earlier)] == earlier, "unsafe: two nodes disagree"
            earlier = values
