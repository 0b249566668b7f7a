"""``paxos.multi.Replica``, through its public interface."""

import random
from collections import Counter

import pytest

from paxos import multi
from paxos.storage import Damaged, ForeignDirectory
from tests.support.paths import ROOT


def flush(replica):
    return replica.synced(replica.to_sync())


class Cluster:
    """Three replicas whose clients increment a counter, on a network that misbehaves."""

    def __init__(self, seed, variant=None, *, forgets=False):
        self.random, self.variant, self.forgets = random.Random(seed), variant, forgets
        self.disks = {1: [], 2: [], 3: []}
        self.replicas, self.writes, self.requests, self.network = {}, {}, {}, []
        self.now_ms, self.isolated, self.highest, self.increments = 0, None, 0, set()
        self.counts = Counter()
        for node in self.disks:
            self.restart(node)

    def restart(self, node):
        if write := self.writes.pop(node, None):
            self.disks[node] += write.records[: self.random.randint(0, len(write.records))]
        if self.forgets:
            self.disks[node] = []
        self.replicas[node] = multi.Replica(
            node, 3, self.disks[node], cluster="paxos", variant=self.variant
        )
        self.requests[node] = {}

    def request(self, node, op):
        replica, seen = self.replicas[node], self.highest
        if op == "get":
            number = replica.get(self.now_ms, "count")
        else:
            number = replica.cas(self.now_ms, "count", str(seen) if seen else None, str(seen + 1))
        self.requests[node][number] = op, seen

    def sync(self, node):
        """Begin or finish a write, so that inputs and crashes can happen during a sync."""
        if node not in self.writes:
            self.writes[node] = self.replicas[node].to_sync()
            return
        write = self.writes.pop(node)
        self.disks[node] = [*([] if write.replaces_earlier else self.disks[node]), *write.records]
        output = self.replicas[node].synced(write)
        self.network += [sent for sent in output.messages if self.isolated not in {node, sent[0]}]
        for reply in output.replies:
            self.check(reply, *self.requests[node].pop(reply.request, ("put", 0)))

    def check(self, reply, op, seen):
        self.counts[op, reply.status] += 1
        if (op, reply.status) == ("get", "ok"):
            assert int(reply.value or 0) >= seen, "not linearizable: a stale read"
            self.highest = max(self.highest, int(reply.value or 0))
        elif (op, reply.status) == ("cas", "ok"):
            assert seen not in self.increments, "not linearizable: a lost write"
            self.increments.add(seen)
            self.highest = max(self.highest, seen + 1)

    def run(self, step_count, *, faults=False):
        draw = self.random.random
        for _ in range(step_count):
            self.now_ms += 5
            node = self.random.randint(1, 3)
            due_ms = self.replicas[node].next_tick_ms
            if due_ms is not None and due_ms <= self.now_ms:
                self.replicas[node].tick(self.now_ms)
            self.sync(node)
            for _ in range((len(self.network) + 7) // 8):
                to, message = self.network.pop(self.random.randrange(len(self.network)))
                if faults and draw() < 0.1:
                    self.network.append((to, message))
                if not faults or draw() > 0.1:
                    self.replicas[to].receive(self.now_ms, message)
            if faults and draw() < 0.05:
                self.request(node, self.random.choice(["get", "cas"]))
            if faults and draw() < 0.004:
                for crashed in self.random.sample([1, 2, 3], self.random.randint(1, 3)):
                    self.restart(crashed)
            if faults and draw() < 0.002:
                self.isolated = self.random.choice([None, 1, 2, 3])


@pytest.mark.parametrize("seed", range(3))
def test_counter_is_correct_despite_crashes_and_a_random_network(seed):
    cluster = Cluster(seed)
    cluster.run(5_000, faults=True)
    cluster.isolated = None
    cluster.run(2_000)
    assert cluster.highest >= 5
    assert not any(cluster.requests.values())
    cluster.counts.clear()
    for node in cluster.replicas:
        cluster.request(node, "get")
    cluster.run(1_000)
    assert cluster.counts == {("get", "ok"): 3}


@pytest.mark.parametrize("mistake", [{"variant": "leader-reads-alone"}, {"forgets": True}])
def test_random_network_catches_a_mistake(mistake):
    with pytest.raises(AssertionError, match="not linearizable"):
        Cluster(1, **mistake).run(20_000, faults=True)


def test_node_catches_up_from_a_snapshot_and_old_records_are_replaced():
    cluster = Cluster(0)
    cluster.isolated = 3
    cluster.request(1, "cas")
    for _ in range(80):
        cluster.replicas[1].put(cluster.now_ms, "large", "ä" * 16_000)
        cluster.run(40)
    assert len(cluster.disks[1]) < 40
    cluster.isolated = 1
    cluster.restart(2)
    cluster.request(3, "get")
    cluster.run(1_000)
    assert (cluster.highest, cluster.counts["get", "ok"]) == (1, 1)


def test_output_waits_for_the_write_that_has_its_records():
    replica = multi.Replica(1, 1, [], cluster="paxos")
    early = replica.to_sync()
    request = replica.put(0, "k", "v")
    with pytest.raises(ValueError, match="still open"):
        replica.to_sync()
    assert replica.synced(early) == multi.Output((), ())
    write = replica.to_sync()
    with pytest.raises(ValueError, match="last to_sync"):
        replica.synced(early)
    assert write.records
    assert replica.synced(write).replies == (multi.Reply(request, "ok"),)


def message_to(peer, *, node=1, node_count=3, cluster="paxos"):
    return dict(flush(multi.Replica(node, node_count, [], cluster=cluster)).messages)[peer]


@pytest.mark.parametrize(
    ("call", "words"),
    [
        (lambda replica: replica.receive(99, message_to(2)[:-1]), "checksum"),
        (lambda replica: replica.receive(99, b""), "complete and unchanged"),
        (lambda replica: replica.receive(99, "text"), "must be bytes"),
        (lambda replica: replica.receive(99, message_to(3)), "addressed to node 3"),
        (lambda replica: replica.receive(99, message_to(2, cluster="other")), "another cluster"),
        (lambda replica: replica.receive(99, message_to(2, node=5, node_count=5)), "node_count"),
        (lambda replica: replica.put(99, "k", "v" * 40_000), "limit is 32,768"),
        (lambda replica: replica.put(99, "k", "\ud800"), "Unicode"),
        (lambda replica: replica.cas(99, "k", "v", None), "must be text"),
        (lambda replica: replica.get(99, ""), "key is empty"),
        (lambda replica: replica.get(99, "k", timeout_ms=-1), "timeout_ms"),
        (lambda replica: replica.get(9, "k"), "backwards"),
        (lambda replica: replica.tick(float("nan")), "now_ms"),
    ],
)
def test_invalid_input_is_explained_and_changes_nothing(call, words):
    used, untouched = (
        multi.Replica(2, 3, [], cluster="paxos"),
        multi.Replica(2, 3, [], cluster="paxos"),
    )
    used.tick(10)
    with pytest.raises(ValueError, match=words):
        call(used)
    assert used.put(10, "k", "v") == untouched.put(10, "k", "v")
    assert flush(used) == flush(untouched)


def test_requests_without_a_majority_are_limited_and_time_out():
    replica = multi.Replica(1, 3, [], cluster="paxos")
    for now_ms in (0, 10):
        for _ in range(1_025):
            replica.put(now_ms, "k", "v", timeout_ms=10)
        assert replica.next_tick_ms == now_ms + 10
        replica.tick(now_ms + 10)
        statuses = Counter(reply.status for reply in flush(replica).replies)
        assert statuses == {"failed": 1, "unknown": 1_024}


def stored_records():
    """Return records from the first version of ``paxos.multi``. Never regenerate them."""
    return (ROOT / "tests/data/multi_library/records.jsonl").read_bytes().splitlines(keepends=True)


def test_stored_records_stay_readable():
    replica = multi.Replica(1, 1, stored_records(), cluster="paxos")
    replica.get(0, "early")
    replica.get(0, "late")
    assert [reply.value for reply in flush(replica).replies] == ["ä500", "ä1"]


@pytest.mark.parametrize(
    "damage",
    [
        lambda records: records[1:],
        lambda records: [records[0], *records[2:]],
        lambda records: [*records, records[0]],
        lambda records: [*records[:-1], records[-1][:-5]],
        lambda records: [record.replace(b"late", b"gate") for record in records],
        lambda records: [b"".join(records)],
    ],
    ids=["no start", "gap", "old checkpoint", "torn", "changed", "joined"],
)
def test_damaged_records_are_rejected(damage):
    with pytest.raises(Damaged):
        multi.Replica(1, 1, damage(stored_records()), cluster="paxos")


def test_records_of_another_node_are_rejected():
    with pytest.raises(ForeignDirectory, match="node 1 of 1"):
        multi.Replica(2, 3, stored_records(), cluster="paxos")


@pytest.mark.parametrize(("options", "expected"), [({}, 0), ({"checkpoint_slot_count": 10}, 3)])
def test_replica_writes_checkpoints_at_the_given_interval(options, expected):
    replica = multi.Replica(1, 1, [], cluster="paxos", **options)
    flush(replica)
    checkpoint_count = 0
    for number in range(35):
        replica.put(0, "key", str(number))
        write = replica.to_sync()
        checkpoint_count += write.replaces_earlier
        assert [reply.status for reply in replica.synced(write).replies] == ["ok"]
    assert checkpoint_count == expected


@pytest.mark.parametrize("count", [0, 100_001, 1.5, True, "10", None])
def test_replica_rejects_invalid_checkpoint_interval(count):
    with pytest.raises(ValueError, match="checkpoint_slot_count must be from 1 to 100000"):
        multi.Replica(1, 1, [], cluster="paxos", checkpoint_slot_count=count)


def test_delete_makes_room_in_a_full_store():
    replica, value = multi.Replica(1, 1, [], cluster="paxos"), "\0" * 32_000
    for number in range(44):
        replica.put(0, f"k{number}", value)
    assert flush(replica).replies[-1].status == "failed"
    replica.delete(0, "k0")
    replica.delete(0, "k0")
    replica.put(0, "new", value)
    replies = [(reply.status, reply.found) for reply in flush(replica).replies]
    assert replies == [("ok", True), ("ok", False), ("ok", False)]


@pytest.mark.parametrize(
    "wrong", [{"seed": None}, {"node_count": 3.0}, {"snapshot_limit_bytes": 2e7}]
)
def test_replica_asks_for_an_int_instead_of_blaming_the_range(wrong):
    (name,) = wrong
    with pytest.raises(ValueError, match=f"{name} .*an int"):
        multi.Replica(**{"node": 1, "node_count": 3, "records": [], "cluster": "shop"} | wrong)
