"""``paxos.multi.Replica`` with a user's state machine."""

import random
import runpy
import sys
from collections import Counter

import pytest

from node.state.files import RealFiles
from paxos import multi
from paxos.multi_protocol.data import to_json
from paxos.multi_protocol.store import Store
from paxos.storage import ForeignDirectory, Unsupported, format_directory
from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH


class Journal:
    """Lists its commands. A result is the command's position, after a byte that is not UTF-8."""

    def __init__(self):
        self.commands, self.restore_count = [], 0

    def apply(self, command):
        self.commands.append(command)
        return b"\xff%d" % (len(self.commands) - 1)

    def snapshot(self):
        return b" ".join(self.commands)

    def restore(self, data):
        self.commands = data.split()
        self.restore_count += 1


def journal_with(**methods):
    return type("Changed", (Journal,), methods)()


def flush(replica):
    return replica.synced(replica.to_sync())


class Cluster:
    def __init__(self, seed, kind=Journal):
        self.random, self.now_ms, self.isolated = random.Random(seed), 0, None
        self.disks = {1: [], 2: [], 3: []}
        self.replicas, self.machines, self.requests, self.results = {}, {}, {}, {}
        self.network, self.applied, self.stopped, self.counts = [], [], set(), Counter()
        self.kind, self.replies = kind, []
        for node in self.disks:
            self.start(node, kind)

    def start(self, node, kind=Journal):
        machine = self.machines[node] = kind()
        self.replicas[node] = multi.Replica(
            node, 3, self.disks[node], cluster="paxos", machine=machine, checkpoint_slot_count=3
        )
        self.counts["restart from a snapshot"] += bool(machine.commands)
        self.stopped.discard(node)

    def submit(self, node, command, **options):
        self.requests[node, self.replicas[node].submit(self.now_ms, command, **options)] = command

    def run(self, step_count, *, faults=False):
        for _ in range(step_count):
            self.now_ms += 20
            node = self.random.randint(1, 3)
            if not faults:
                self.isolated = None
            elif self.random.random() < 0.01:
                self.isolated = self.random.choice([None, node])
            elif self.random.random() < 0.2:
                timeout_ms = self.random.choice([100, 5_000])
                self.submit(node, b"\xfe%d" % self.now_ms, timeout_ms=timeout_ms)
            try:
                self.step(node, faults)
            except multi.MachineError:
                self.stopped.add(node)

    def step(self, node, faults):
        replica, machine, draw = self.replicas[node], self.machines[node], self.random.random
        restore_count = machine.restore_count
        for packet in [p for p in self.network if p[1] == node and p[0] <= self.now_ms]:
            self.network.remove(packet)
            replica.receive(self.now_ms, packet[2])
        replica.tick(self.now_ms)
        self.counts["peer's snapshot"] += machine.restore_count - restore_count
        assert len(set(machine.commands)) == len(machine.commands), "applied twice"
        self.applied += machine.commands[len(self.applied) :]
        assert machine.commands == self.applied[: len(machine.commands)]
        write = replica.to_sync()
        if faults and draw() < 0.01:
            self.disks[node] += write.records[: self.random.randint(0, len(write.records))]
            self.start(node, self.kind)
            return
        self.disks[node] = [*([] if write.replaces_earlier else self.disks[node]), *write.records]
        output = replica.synced(write)
        for peer, message in output.messages:
            if self.isolated not in {node, peer}:
                delays = (
                    self.random.choice([[], [0], [0], [0], [50], [0, 2_000]]) if faults else [0]
                )
                self.network += [(self.now_ms + delay, peer, message) for delay in delays]
        for reply in output.replies:
            command = self.requests.pop((node, reply.request))
            self.counts[reply.status] += 1
            self.replies.append((machine, command, reply))
            if reply.status == "ok":
                assert reply.result.rstrip() == b"\xff%d" % self.applied.index(command)
                self.results[command] = reply.result


def run_with_faults():
    counts = Counter()
    for seed in range(40 if THOROUGH else 6):
        cluster = Cluster(seed)
        cluster.run(1_500, faults=True)
        for node in cluster.disks:
            cluster.submit(node, b"last%d" % node, timeout_ms=60_000)
        cluster.run(1_500)
        assert {b"last1", b"last2", b"last3"} <= cluster.results.keys(), seed
        counts += cluster.counts
    return counts


def test_submit_takes_effect_at_most_once_across_resends_restarts_and_snapshots():
    counts = run_with_faults()
    for case in ("ok", "unknown", "restart from a snapshot", "peer's snapshot"):
        assert counts[case] >= 10, counts


def test_same_faults_apply_a_command_twice_without_sessions(monkeypatch):
    monkeypatch.setattr(Store, "earlier_result", lambda *_: None)
    with pytest.raises(AssertionError, match="applied twice"):
        run_with_faults()


def test_same_faults_apply_a_command_twice_if_snapshots_lack_sessions(monkeypatch):
    encode = "paxos.multi.machine.to_json"
    monkeypatch.setattr(encode, lambda data: to_json(data | {"sessions": {}}))
    with pytest.raises(AssertionError, match="applied twice"):
        run_with_faults()


def test_exception_stops_the_cluster_until_it_restarts_with_fixed_code():
    class Buggy(Journal):
        def apply(self, command):
            if command == b"bad":
                self.commands.append(b"half-done")
                raise ValueError(command)
            return super().apply(command)

    cluster = Cluster(0, Buggy)
    for command in (b"good", b"bad"):
        cluster.submit(1, command)
        cluster.run(50)
    assert cluster.stopped == {1}
    for node in (2, 3, 1):
        for stopped in sorted(cluster.stopped):
            cluster.start(stopped, Buggy)
        cluster.submit(node, b"try%d" % node)
        cluster.run(500)
        assert cluster.stopped
        assert cluster.results.keys() == {b"good"}
    for node in cluster.disks:
        cluster.start(node)
    cluster.submit(2, b"fixed")
    cluster.run(500)
    assert b"fixed" in cluster.results
    assert [m.commands[:2] for m in cluster.machines.values()] == [[b"good", b"bad"]] * 3


@pytest.mark.parametrize(
    ("methods", "reason"),
    [
        ({"apply": lambda *_: 1 / 0}, r"apply\(b'x'\) raised ZeroDivisionError"),
        ({"apply": lambda *_: "text"}, "returned str"),
        ({"apply": lambda self, _: self.replica.tick(0)}, "called its replica"),
        ({"apply": lambda *_: sys.exit()}, "interrupted"),
        ({"snapshot": lambda self: bytes(2**23 + len(self.commands))}, "8,388,609 bytes"),
    ],
)
def test_failed_machine_lets_nothing_leave_its_replica(methods, reason):
    machine = journal_with(**methods)
    replica = machine.replica = multi.Replica(
        1, 1, [], cluster="paxos", machine=machine, checkpoint_slot_count=1
    )
    with pytest.raises((multi.MachineError, SystemExit)):
        replica.submit(0, b"x")
    for call in (replica.to_sync, lambda: replica.tick(0), lambda: replica.submit(0, b"y")):
        with pytest.raises(multi.MachineError, match=reason):
            call()


def test_failed_restore_prevents_a_start():
    records = multi.Replica(1, 1, [], cluster="paxos", machine=Journal()).to_sync().records
    with pytest.raises(multi.MachineError) as caught:
        multi.Replica(
            1, 1, records, cluster="paxos", machine=journal_with(restore=lambda *_: 1 / 0)
        )
    assert isinstance(caught.value.__cause__, ZeroDivisionError)


def test_commands_are_limited_and_results_are_not():
    replica = multi.Replica(
        1, 1, [], cluster="paxos", machine=journal_with(apply=lambda _, command: command * 2)
    )
    for command in (bytes(24 * 1024 + 1), "text"):
        with pytest.raises(ValueError, match="invalid submit"):
            replica.submit(0, command)
    sizes = (24 * 1024, 513, 512, 0)
    for size in sizes:
        replica.submit(0, bytes(size))
    assert [reply.result for reply in flush(replica).replies] == [bytes(2 * n) for n in sizes]


def test_large_result_is_unknown_only_at_a_node_that_never_computed_it():
    class Verbose(Journal):
        def apply(self, command):
            computed.add((self, command))
            return super().apply(command).ljust(2_000)

    computed, counts = set(), Counter()
    for seed in range(6):
        cluster = Cluster(seed, Verbose)
        cluster.run(1_500, faults=True)
        counts += cluster.counts
        for machine, command, reply in cluster.replies:
            if reply.status == "ok":
                assert len(reply.result) == 2_000
            elif "snapshot" in reply.reason:
                assert command in cluster.applied
                assert (machine, command) not in computed
                counts["skipped"] += 1
    assert counts["ok"] >= 100, counts
    assert counts["skipped"] >= 1, counts


@pytest.mark.parametrize(
    "options",
    [{"machine": Journal}, {"machine": {}}, {"machine": Journal(), "variant": "no-sessions"}],
)
def test_unusable_machine_is_rejected(options):
    with pytest.raises(ValueError, match="machine"):
        multi.Replica(1, 1, [], cluster="paxos", **options)


def test_machine_and_store_refuse_each_others_requests_records_and_messages():
    store, machine = (
        multi.Replica(1, 2, [], cluster="paxos"),
        multi.Replica(2, 2, [], cluster="paxos", machine=Journal()),
    )
    with pytest.raises(ValueError, match="machine"):
        store.submit(0, b"x")
    with pytest.raises(ValueError, match="machine"):
        machine.put(0, "machine", "eA==")
    store.put(0, "machine", "eA==")
    machine.submit(0, b"x")
    for node, sender, receiver, wrong in (
        (1, store, machine, Journal()),
        (2, machine, store, None),
    ):
        write = sender.to_sync()
        with pytest.raises(ForeignDirectory):
            multi.Replica(node, 2, write.records, cluster="paxos", machine=wrong)
        with pytest.raises(ValueError, match="machine"):
            receiver.receive(0, sender.synced(write).messages[0][1])


def test_disk_keeps_a_machine_in_a_version_that_earlier_releases_refuse(tmp_path, monkeypatch):
    # A directory that `Disk` formats has version 7 from the start.
    format_directory(RealFiles(tmp_path), "paxos", 1, [1], protocol="multi")
    for start in range(5):
        with multi.Disk(tmp_path, 1, 1, cluster="paxos") as disk:
            replica = multi.Replica(
                1, 1, disk.records, cluster="paxos", machine=Journal(), checkpoint_slot_count=3
            )
            replica.submit(0, b"x")
            disk.sync(write := replica.to_sync())
            assert replica.synced(write).replies[0].result == b"\xff%d" % start
        with monkeypatch.context() as patch:
            patch.setattr("paxos.storage.format.NEWEST_VERSION", 5)
            with pytest.raises(Unsupported):
                multi.Disk(tmp_path, 1, 1, cluster="paxos")


def test_leader_follows_the_elections():
    cluster = Cluster(0)
    assert {replica.leader for replica in cluster.replicas.values()} == {None}
    cluster.submit(2, b"x")
    assert cluster.replicas[2].leader is None, "a candidate does not lead yet"
    cluster.run(50)
    assert {replica.leader for replica in cluster.replicas.values()} == {2}
    cluster.start(2)
    assert [replica.leader for replica in cluster.replicas.values()] == [2, None, 2]


def test_bank_pays_a_repeated_transfer_once_and_returns_errors_as_results():
    kind = runpy.run_path(str(ROOT / "examples/bank.py"))["Bank"]
    first, bank = kind(), kind()
    assert first.apply(b"transfer t 1 alice bob 10") == b"paid"
    bank.restore(first.snapshot())
    assert bank.apply(b"transfer t 1 alice bob 10") == b"paid"
    for rest in (b"0 alice bob 1", b"2 alice bob 91", b"3 alice eve 1", b"4 bob alice -1", b"\xff"):
        assert bank.apply(b"transfer t " + rest).startswith(b"error")
    assert bank.balances == {"alice": 90, "bob": 110, "carol": 100}
