"""A node that has lost its disk: ``Disk(rejoin=True)`` with ``Replica``."""

import json
import time
from itertools import count

import pytest

from node.state.files import RealFiles
from paxos import multi
from paxos.multi.files import LockedFiles
from paxos.multi_protocol.limits import MAX_OPEN_CALL_COUNT
from paxos.storage import Damaged, NotFormatted, read_storage
from tests.support.multi.real_nodes.lost_disks import Cluster
from tests.support.thorough import THOROUGH, if_thorough

both_kinds = pytest.mark.parametrize("has_machine", [True, False], ids=["machine", "store"])


@pytest.fixture
def new_cluster(tmp_path, monkeypatch):
    def make(**options):
        made.append(Cluster(tmp_path / str(len(made)), **options))
        return made[-1]

    made = []
    for method in ("sync", "sync_directory"):  # A kill does not lose the page cache.
        monkeypatch.setattr(LockedFiles, method, lambda *_: None)
    yield make
    for cluster in made:
        cluster.kill(*cluster.nodes)


def stored(cluster, node):
    return json.loads(read_storage(RealFiles(cluster.paths[node])).checkpoint.store)


@both_kinds
@pytest.mark.parametrize("write_count", [0, 20])
def test_every_disk_of_a_quiet_cluster_is_replaced_in_turn(new_cluster, has_machine, write_count):
    cluster = new_cluster(has_machine=has_machine)
    for _ in range(write_count):
        assert cluster.write(1).status == "ok"
    for node in (1, 2, 3, 3):
        cluster.run_until(lambda: all(r.next_tick_ms is None for r in cluster.replicas.values()))
        cluster.wipe(node)
        assert not cluster.replicas[node].votes
        cluster.wait_for_vote(node)
    cluster.step()
    cluster.start(3)
    assert cluster.replicas[3].votes
    cluster.kill(1)
    assert cluster.write(3).status == "ok"
    cluster.check()


@both_kinds
def test_requests_wait_for_the_admission_and_fail_without_a_majority(new_cluster, has_machine):
    cluster = new_cluster(has_machine=has_machine)
    cluster.kill(1)
    cluster.wipe(3)
    reply = cluster.write(3)
    assert reply.status == "failed"
    assert "2 other nodes with voting disks" in reply.reason
    waiting = cluster.start_write(3)
    cluster.start(1)
    assert cluster.reply(waiting).status == "ok"
    cluster.check()


def test_largest_submits_can_wait_together_for_the_admission(new_cluster):
    cluster = new_cluster()
    cluster.wipe(3)
    requests = [cluster.request(3, "submit", b"x" * 24 * 1024) for _ in range(2)]
    assert [cluster.reply(request).status for request in requests] == ["ok", "ok"]


def test_requests_that_wait_for_the_admission_are_limited(new_cluster):
    cluster = new_cluster(create=False)
    requests = [cluster.start_write(1) for _ in range(MAX_OPEN_CALL_COUNT + 1)]
    cluster.step()
    assert list(cluster.replies) == requests[-1:]


@pytest.mark.parametrize("size", [1, 2, 3])
def test_empty_directories_never_start_a_cluster(new_cluster, size):
    cluster = new_cluster(size=size, create=False)
    reply = cluster.write(1)
    assert (reply.status, "create=True" in reply.reason) == ("failed", True)
    assert ("fewer than 3 nodes" in reply.reason) == (size < 3)
    assert not any(replica.votes for replica in cluster.replicas.values())


def interrupted_admissions(new_cluster, **options):
    """Yield a cluster for each step of n3's admission, until n3 has stored it."""
    for step_count in count():
        cluster, has_stored = new_cluster(**options), False
        cluster.write(1)
        cluster.wipe(3)
        for _ in range(step_count):
            has_stored = cluster.replicas[3].votes
            cluster.step()
        yield cluster
        if has_stored:
            return


@pytest.mark.parametrize("victims", [[3], [1, 2, 3], *if_thorough([1])])
def test_admission_survives_a_kill_at_every_step(new_cluster, victims):
    for cluster in interrupted_admissions(new_cluster):
        for node in victims:
            cluster.start(node)
        assert cluster.write(3).status == "ok"
        assert stored(cluster, 3)["epoch"] == 1
        cluster.check()


@pytest.mark.parametrize("has_machine", [True, *if_thorough(False)])
def test_disk_replaced_at_any_step_never_displaces_its_successor(new_cluster, has_machine):
    for cluster in interrupted_admissions(new_cluster, has_machine=has_machine):
        replaced = cluster.wipe(3)
        assert cluster.write(3).status == "ok"
        successor = cluster.paths[3]
        for path in (replaced, cluster.root / "n3", replaced):
            cluster.start(3, path)
            assert cluster.write(3).status != "ok"
            assert "another disk has replaced" in cluster.write(3).reason
            assert not cluster.replicas[3].votes
        cluster.start(3, successor)
        cluster.kill(2)
        assert cluster.write(3).status == "ok"
        cluster.check()


@both_kinds
def test_start_that_reaches_no_majority_leaves_the_old_disk_its_vote(new_cluster, has_machine):
    """The second boot also finds the probe of the first, for which the old disk has voted."""
    cluster = new_cluster(has_machine=has_machine)
    cluster.write(1)
    cluster.kill(3)
    volume, mount_point = cluster.paths[2], cluster.root / "empty"
    for _ in range(2):
        cluster.start(2, mount_point)
        cluster.run(3000)
        cluster.start(2, volume)
        cluster.run(3000)
        assert cluster.write(2).status == "ok"
    cluster.check()


def test_abandoned_start_takes_the_vote_only_after_its_probe(new_cluster):
    """This is the fault that remains. The cluster serves again once n2 is back."""
    outcomes = []
    for cluster in interrupted_admissions(new_cluster):
        has_applied_probe = cluster.replicas[3]._driver._rejoin._is_probe_applied
        cluster.kill(2)
        cluster.start(3, cluster.root / "n3")
        cluster.run(3000)
        outcomes.append((has_applied_probe, cluster.write(3).status == "ok"))
        cluster.start(2)
        assert cluster.write(2).status == "ok"
        cluster.kill(3)
        cluster.check()
    assert (False, False) not in outcomes
    assert {(False, True), (True, False)} <= set(outcomes)


def test_new_disk_that_was_only_cut_off_gives_way_to_its_successor(new_cluster, monkeypatch):
    cluster = new_cluster()
    monkeypatch.setattr(time, "time_ns", lambda: cluster.now_ms * 10**6)
    cluster.wipe(3)
    cut_off = cluster.replicas.pop(3), cluster.disks.pop(3)
    cut_off[0].tick(cluster.now_ms)
    cluster.now_ms += 3_600_000
    cluster.wipe(3)
    cluster.wait_for_vote(3)
    cluster.kill(3)
    cluster.replicas[3], cluster.disks[3] = cut_off
    assert "another disk has replaced" in cluster.write(3).reason


def test_disk_from_a_wrong_clock_is_replaced_and_stays_replaced(new_cluster, monkeypatch):
    cluster = new_cluster()
    with monkeypatch.context() as patch:
        patch.setattr(time, "time_ns", lambda: 2**63)
        cluster.wipe(3)
    assert cluster.write(3).status == "ok"
    replaced = cluster.wipe(3)
    assert cluster.write(3).status == "ok"
    for _ in range(2):
        cluster.start(3, replaced)
        cluster.run(5000)
        assert cluster.write(3).status == "failed"


def test_kill_at_every_step_of_formatting_leaves_no_vote(tmp_path, monkeypatch):
    def killing(method):
        def call(*given):
            if next(calls) == call_count:
                raise KeyboardInterrupt
            method(*given)

        return call

    for call_count in count():
        path, calls = tmp_path / str(call_count), count()
        (path / "lost+found").mkdir(parents=True)
        with monkeypatch.context() as patch:
            for name in ("write", "sync", "rename", "sync_directory"):
                patch.setattr(LockedFiles, name, killing(getattr(LockedFiles, name)))
            try:
                multi.Disk(path, 1, 3, cluster="paxos", rejoin=True).close()
                break
            except KeyboardInterrupt:
                pass
        with multi.Disk(path, 1, 3, cluster="paxos", rejoin=True) as disk:
            assert not multi.Replica(1, 3, disk.records, cluster="paxos").votes
    assert call_count >= 8


def test_errors_name_the_right_option(tmp_path):
    with pytest.raises(ValueError, match="create and rejoin"):
        multi.Disk(tmp_path, 1, 3, cluster="paxos", create=True, rejoin=True)
    with pytest.raises(NotFormatted, match="rejoin=True"):
        multi.Disk(tmp_path, 1, 3, cluster="paxos")
    for option in ("create", "rejoin", "create"):
        with multi.Disk(tmp_path, 1, 3, cluster="paxos", **{option: True}) as disk:
            assert multi.Replica(1, 3, disk.records, cluster="paxos").votes
    (tmp_path / "segment-000001.jsonl").write_bytes(b"")
    with pytest.raises(Damaged, match="empty directory with rejoin=True"):
        multi.Disk(tmp_path, 1, 3, cluster="paxos", rejoin=True)


@both_kinds
def test_directory_that_was_created_again_gets_its_own_results(new_cluster, has_machine):
    cluster = new_cluster(has_machine=has_machine)
    cluster.write(1)
    for _ in range(3):
        assert cluster.write(3).status == "ok"
        cluster.wipe(3, create=True)
    cluster.check()


def test_restarts_and_rejoins_add_no_sessions(new_cluster):
    cluster = new_cluster()
    for restart in (cluster.start, cluster.wipe):
        for _ in range(10):
            restart(3)
            assert cluster.write(3).status == "ok"
        for _ in range(7):  # Enough for a checkpoint.
            cluster.write(3)
        assert len(stored(cluster, 3)["sessions"]) == 1


def run_random_wipes(cluster):
    """Lose one disk at a time, amid writes, kills, returning disks and an unreliable network."""

    def work():
        for _ in range(3):
            cluster.start_write(rng.choice(list(cluster.replicas)))
            cluster.run(rng.choice([10, 50, 200, 1500]))

    rng, old_disks, cluster.loss_rate = cluster.rng, [], 0.1
    for _ in range(6):
        # The victim and a bare majority choose values. Then it meets the nodes that missed them.
        victim, *others = rng.sample(cluster.nodes, cluster.size)
        behind, ahead = others[::2], others[1::2]
        cluster.kill(*behind)
        work()
        cluster.kill(*ahead)
        old_disks.append((victim, cluster.wipe(victim)))
        for node in (*behind, *ahead, victim, rng.choice(others)):
            cluster.start(node)
            work()
            if rng.random() < 0.1:
                old_disks.append((victim, cluster.wipe(victim)))
        cluster.wait_for_vote(victim)
        node, old = rng.choice(old_disks)
        for path in (old, cluster.paths[node]):
            cluster.start(node, path)
            work()
    cluster.loss_rate = 0
    cluster.check()
    assert all(cluster.write(node).status == "ok" for node in cluster.nodes)


@pytest.mark.parametrize("seed", range(24 if THOROUGH else 1))
def test_random_wipes_lose_no_acknowledged_write(new_cluster, seed):
    """This covers the store. ``test_node_simulation.py`` covers a machine."""
    cluster = new_cluster(has_machine=False, seed=seed, size=5 if seed % 3 == 2 else 3)
    run_random_wipes(cluster)
    assert len(cluster.writes_with("ok")) > 10


def test_random_wipes_catch_an_empty_disk_that_votes(new_cluster, monkeypatch):
    def run_seeds():
        for seed in range(10):
            run_random_wipes(new_cluster(has_machine=False, seed=seed))

    monkeypatch.setattr("paxos.multi.disk.replacement_name", lambda *_: "original")
    with pytest.raises(AssertionError, match="unsafe"):
        run_seeds()
