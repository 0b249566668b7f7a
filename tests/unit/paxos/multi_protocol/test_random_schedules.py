"""Random schedules with every kind of fault at once, including replaced disks."""

import random
from collections import Counter

import pytest

from paxos.checker import check_lines
from paxos.multi_protocol import effects
from paxos.multi_protocol.commands import Command
from tests.support.multi.cluster import Cluster
from tests.support.thorough import THOROUGH


class Run:
    """A cluster, and a random generator that chooses its next input."""

    def __init__(self, seed):
        self.rng = rng = random.Random(seed)
        self.cluster = Cluster(
            rng.choice([3, 3, 5]),
            checkpoint_slot_count=rng.choice([1, 3, 500]),
            message_value_count=rng.choice([1, 2, 256]),
            window_slot_count=rng.choice([1, 2, 4]),
            batch_command_count=rng.choice([1, 256]),
        )
        self.loss = rng.choice([0, 1, 4])
        self.delayed, self.cut, self.numbers = [], set(), Counter()
        # Only one node loses disks, so a majority always survives.
        self.unlucky = rng.choice(self.cluster.members)
        self.has_lost_a_disk = False

    def advance(self, step):
        """Take one random step."""
        rng, cluster = self.rng, self.cluster
        draw, node = rng.random(), rng.choice(cluster.members)
        if draw < 0.06:
            self.request(node, step)
        elif draw < 0.065 and cluster[node].clients.waiting:
            name = rng.choice(list(cluster[node].clients.waiting))
            cluster.calls[node].close(name)
            cluster.step(node, effects.Abandoned(name))
        elif draw < 0.075:
            peer = rng.choice(cluster[node].context.peers)
            cluster.step(node, effects.LinkChanged(peer, is_up=rng.random() < 0.5))
        elif draw < 0.08:
            self.cut = {tuple(rng.sample(cluster.members, 2)) for _ in range(rng.randrange(4))}
        elif draw < 0.083:
            self.has_lost_a_disk = True
            cluster.replace_disk(self.unlucky, f"disk{step}")
        elif draw < 0.09 and self.has_lost_a_disk:
            disk, epoch = (
                cluster.disk_names[self.unlucky],
                cluster[node].learner.store.configuration.epoch,
            )
            cluster.request(node, "admit", f"n{self.unlucky}", disk, expected=epoch)
        elif draw < 0.13 and self.delayed:
            cluster.deliver([rng.choice(self.delayed)])
        elif draw < 0.17 or not cluster.network:
            if cluster.timers():
                cluster.fire(*rng.choice(cluster.timers()))
        else:
            self.deliver(cluster.network.pop(rng.randrange(min(len(cluster.network), 6))))

    def request(self, node, step):
        """Send a random command to a node."""
        rng, op = self.rng, self.rng.choice(["put", "put", "get", "delete"])
        session = rng.choice(["", "", "alice", "bob"])
        # A client with a session sometimes repeats its last write, at any node.
        self.numbers[session] += rng.random() < 0.6
        number = self.numbers[session]
        if session:
            command = Command(session, number, "put", "a", f"{session}{number}")
        else:
            command = Command("", 0, op, rng.choice("ab"), f"v{step}" if op == "put" else None)
        if op == "get" or session or self.cluster[node].learner.votes:
            self.cluster.request(node, *command[2:5], session=session, number=command.number)

    def deliver(self, packet):
        """Deliver or lose a message. Sometimes keep a copy, or crash the receiver."""
        rng = self.rng
        if rng.random() < 0.15:
            self.delayed.append(packet)
        if (packet.source, packet.to) not in self.cut and rng.randrange(15) >= self.loss:
            crash_after = rng.randrange(6) if rng.random() < 0.015 else None
            given = effects.Received(packet.source, packet.message)
            self.cluster.step(packet.to, given, packet.cause, crash_after=crash_after)

    def heal(self):
        """Bring all links up, and wait until the cluster is idle."""
        cluster = self.cluster
        for node in cluster.members:
            for peer in cluster[node].context.peers:
                cluster.step(node, effects.LinkChanged(peer, is_up=True))
        self.settle()

    def settle(self):
        """Deliver all messages, and fire timers in random order until none runs."""
        for _ in range(300):
            self.cluster.flush()
            if not self.cluster.timers():
                return
            self.cluster.fire(*self.rng.choice(self.cluster.timers()))
        raise AssertionError("the cluster does not become idle")


def check_seed(seed):
    """Run one schedule, end the faults, and check the nodes and the clients' history."""
    run = Run(seed)
    cluster = run.cluster
    for step in range(700):
        run.advance(step)
    run.heal()
    for node in cluster.members:
        name = cluster.request(node, "get", "a")
        run.settle()
        assert name in cluster.results
    assert all(len(cluster.calls[node]) == 0 for node in cluster.members)
    assert len({cluster[node].learner.store.dump() for node in cluster.members}) == 1
    values = {}
    for event in cluster.events:
        if event["event"] == "slot_applied":
            assert values.setdefault(event["slot"], event["value"]) == event["value"]
    assert check_lines(cluster.events, trusted=True).violations == ()


# In the last three, a node that does not vote needs an election or gets repeated snapshots.
@pytest.mark.parametrize("seed", [*range(40 if THOROUGH else 10), 66, 230, 286])
def test_nodes_agree_and_answer_every_client_once_the_faults_end(seed):
    """The cluster also asserts the invariants after every step."""
    check_seed(seed)
