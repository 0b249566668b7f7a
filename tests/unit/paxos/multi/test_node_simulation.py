"""``Node`` in a deterministic simulation, and the planted mistakes that it must catch."""

import asyncio
import os
from collections import Counter
from contextlib import ExitStack
from functools import cache, partial

import pytest

from paxos import multi
from paxos.multi.driver import ReplicaDriver
from paxos.multi.files import LockedFiles
from paxos.multi.machine import machine_reply
from paxos.multi.rejoin import Rejoin
from paxos.multi.step_guard import StepGuard
from paxos.multi_protocol.effects import Received
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.without_pre_vote import WithoutPreVote
from paxos.storage import Storage
from tests.support.multi.node_simulation import mistakes
from tests.support.multi.node_simulation.checker import Violation
from tests.support.multi.node_simulation.cluster import simulate
from tests.support.multi.node_simulation.interrupts import POINTS
from tests.support.multi.node_simulation.random_run import run_seed
from tests.support.thorough import THOROUGH

SITUATIONS = {
    *("ok", "failed", "unknown", "cancelled", "applied after unknown", "applied after cancelled"),
    *(f"power cut during {x}" for x in ("start", "sync", "checkpoint", "snapshot", "admission")),
    *("torn record", "snapshot sent", "wipe", "wipe during a rejoin"),
    *("refused by a replaced disk", "stopped by a deleted directory", "stopped by a late mount"),
    *("start abandoned before its admit", "start abandoned after its admit"),
    *("volume needed", "wrong number", *(f"interrupt {point}" for point in POINTS)),
}


@cache
def summary(seed):
    cluster = run_seed(seed)
    return cluster.checker.seen, cluster.traffic_checksum


@pytest.mark.parametrize("seed", range(50 if THOROUGH else 4))
def test_random_faults_break_no_rule(seed):
    assert summary(seed)[0]["ok"] > 10


def test_random_faults_reach_every_situation():
    """A change to the node changes each seed's run, so this takes as many seeds as it needs."""
    seen = Counter()
    for seed in range(20):
        if SITUATIONS - set(seen):
            seen += summary(seed)[0]
    assert not SITUATIONS - set(seen)


def test_same_seed_sends_the_same_messages():
    assert run_seed(2).traffic_checksum == summary(2)[1] != summary(0)[1]


# --- situations that random runs rarely reach ------------------------------------------


async def statuses(calls):
    await asyncio.wait([call.task for call in calls])
    return [call.status for call in calls]


async def write(cluster, host, count=1):
    for _ in range(count):
        assert await statuses([cluster.submit(host)]) == ["ok"]


async def lone_submits(cluster):
    await write(cluster, leader := cluster.hosts[0])
    for _ in range(10):
        assert await statuses([cluster.submit(leader, timeout_ms=40)]) == ["ok"]


async def too_many_submits(cluster):
    calls = [cluster.submit(cluster.hosts[0]) for _ in range(1030)]
    assert await statuses(calls) == ["ok"] * 1024 + ["failed"] * 6


async def submits_around_the_size_limit(cluster):
    for sizes in ([24_576, 24_576, 0], [12_288, 12_288], [12_288, 12_285], [4914] * 4 + [4917]):
        calls = [cluster.submit(cluster.hosts[0], command_bytes=size) for size in [*sizes, 0]]
        assert set(await statuses(calls)) == {"ok"}


async def submits_skipped_by_a_snapshot(cluster):
    leader, follower, _ = cluster.hosts
    await write(cluster, leader)
    await asyncio.sleep(1)
    calls = [cluster.submit(follower, result_bytes=size) for size in (20, 1025, 0, 1024, 20)]
    await asyncio.sleep(0.00001)  # The follower has forwarded them.
    cluster.network.partition(follower.number)
    await write(cluster, leader, 3 * cluster.checkpoint_slot_count)
    cluster.network.partition()
    assert await statuses(calls) == ["ok", "unknown", "ok", "ok", "ok"]


async def pack_behind_many_lone_submits(cluster):
    """Lone submits whose messages are lost must not use up the sessions for packs."""
    leader, follower, _ = cluster.hosts
    await write(cluster, leader)
    await asyncio.sleep(1)
    cluster.network.links.remove(link := (follower.number, leader.number))
    for _ in range(40):
        cluster.submit(follower)
        await asyncio.sleep(0.001)
    cluster.network.links.add(link)
    calls = [cluster.submit(follower, timeout_ms=100) for _ in range(2)]
    assert await statuses(calls) == ["ok", "ok"]


async def timed_out_submits_are_not_sent_again(cluster):
    leader, follower, _ = cluster.hosts
    await write(cluster, leader)
    await asyncio.sleep(1)
    cluster.network.links.remove(link := (follower.number, leader.number))
    calls = [cluster.submit(follower, timeout_ms=timeout_ms) for timeout_ms in (10, 50)]
    assert await statuses(calls) == ["unknown", "unknown"]
    cluster.network.links.add(link)
    await asyncio.sleep(10)
    assert [call.position for call in calls] == [None, None]


async def many_kept_results(cluster):
    """Keep packs open by a few long timeouts, while the other submits make room for new packs."""
    leader, follower, _ = cluster.hosts
    await write(cluster, leader)
    cluster.network.partition(leader.number)
    waiting = []
    for _ in range(3):
        for _ in range(26):
            waiting.append(cluster.submit(leader, result_bytes=1024))
            for _ in range(31):
                cluster.submit(leader, result_bytes=1024, timeout_ms=1)
        await asyncio.sleep(0.05)
    cluster.network.partition()
    assert set(await statuses(waiting)) == {"ok"}
    # The first admission causes a checkpoint. After a restart, the second one needs a snapshot.
    for restarted in ([follower], cluster.hosts):
        follower.add_directory()
        for host in restarted:
            host.cut_power()
        await cluster.wait_until(lambda: follower.votes, "a new disk is admitted")
        await asyncio.sleep(1)
    assert cluster.checker.seen["snapshot sent"]


async def deleted_directory(cluster):
    leader, _, other = cluster.hosts
    await write(cluster, leader)
    cluster.network.partition(other.number)
    leader.directory.delete()
    leader.add_directory()
    assert await statuses([cluster.submit(leader)]) == ["error"]


async def wiped_node_meets_one_that_is_behind(cluster):
    ahead, wiped, behind = cluster.hosts
    cluster.network.partition(behind.number)
    await write(cluster, ahead)
    wiped.add_directory()
    wiped.cut_power()
    cluster.network.partition(ahead.number)
    assert await statuses([cluster.submit(behind, timeout_ms=5000)]) == ["unknown"]


@pytest.mark.parametrize(
    "scenario",
    [
        lone_submits,
        too_many_submits,
        submits_around_the_size_limit,
        submits_skipped_by_a_snapshot,
        pack_behind_many_lone_submits,
        timed_out_submits_are_not_sent_again,
        deleted_directory,
        wiped_node_meets_one_that_is_behind,
    ],
)
def test_scenario_breaks_no_rule(scenario):
    simulate(scenario)


def test_snapshot_with_many_kept_results_fits_in_a_message():
    simulate(many_kept_results, checkpoint_slot_count=500)


# --- an operator's mistakes ------------------------------------------------------------

MISTAKES = {
    "volume needed": partial(mistakes.start_without_volume, is_needed=True, is_mounted_late=False),
    "late mount": partial(mistakes.start_without_volume, is_needed=False, is_mounted_late=True),
    "wrong number": mistakes.start_with_wrong_number,
    "interrupt": mistakes.interrupt_steps,
}
MISTAKE_SEEDS = range(20 if THOROUGH else 4)


def simulate_mistake(name, seeds=MISTAKE_SEEDS):
    async def keep_writing(cluster):
        while True:
            for host in cluster.hosts:
                cluster.submit(host, timeout_ms=2000)
            await asyncio.sleep(0.15)

    async def scenario(cluster):
        await write(cluster, cluster.hosts[0])
        clients = asyncio.create_task(keep_writing(cluster))
        await MISTAKES[name](cluster)
        clients.cancel()

    for seed in seeds:
        simulate(scenario, seed, size=5 if seed % 4 == 3 else 3)


@pytest.mark.parametrize("name", MISTAKES)
def test_mistake_of_an_operator_breaks_no_rule(name):
    simulate_mistake(name, MISTAKE_SEEDS if THOROUGH else [0, 3])


@pytest.mark.parametrize("name", ["volume needed", "wrong number"])
def test_admit_without_a_probe_is_caught(monkeypatch, name):
    if name == "wrong number":
        # Such a node gets no replies, so the pre-vote alone would keep it from sending a command.
        for role in ("elector_class", "clients_class", "timeout_class"):
            monkeypatch.setattr(Replica, role, getattr(WithoutPreVote, role))
        simulate_mistake(name)
    skipped = property(lambda _: True, lambda *_: None)
    monkeypatch.setattr(Rejoin, "_is_probe_applied", skipped, raising=False)
    with pytest.raises(Violation, match=r"keeps its vote|another disk has replaced"):
        simulate_mistake(name)


def test_node_that_follows_its_path_to_another_directory_is_caught(monkeypatch):
    def directory_at_path(files):
        descriptor = os.open(files._folder, os.O_RDONLY)
        os.dup2(descriptor, files._lock)
        os.close(descriptor)
        return files._lock

    monkeypatch.setattr(LockedFiles, "_directory", property(directory_at_path))
    with pytest.raises(Violation, match=r"hidden node|locked directory"):
        simulate_mistake("late mount")


def test_node_that_continues_after_an_interrupt_is_caught(monkeypatch):
    monkeypatch.setattr(StepGuard, "check", lambda _: None)
    with pytest.raises(Violation, match=r"an interrupted node stops|apply one sequence"):
        simulate_mistake("interrupt")


# --- planted mistakes ------------------------------------------------------------------


def assert_random_runs_break(rule):
    with pytest.raises(Violation, match=rule):
        list(map(run_seed, range(5)))


def test_vote_that_is_sent_before_its_sync_is_caught(monkeypatch):
    def receive_and_send(node, message):
        receive(node, message)
        node._send(multi.Output(tuple(node._replica._messages), ()))

    receive = multi.Node._receive
    monkeypatch.setattr(multi.Node, "_receive", receive_and_send)
    assert_random_runs_break("a sent vote is on disk")


def test_leader_that_counts_its_vote_during_the_sync_is_caught(monkeypatch):
    """Its Accepts have left early, so one follower's reply then looks like a majority."""

    def count_and_receive(driver, now_ms, message):
        for vote in driver._syncing[2] if driver._syncing else ():
            driver._step(Received(driver._owner.node_id, vote))
        receive(driver, now_ms, message)

    receive = ReplicaDriver.receive
    monkeypatch.setattr(ReplicaDriver, "receive", count_and_receive)
    assert_random_runs_break("a majority stored each applied slot")


def test_vote_that_is_written_but_never_synced_is_caught(monkeypatch):
    monkeypatch.setattr(Storage, "sync", lambda _: None)
    assert_random_runs_break("a sent vote is on disk")


def test_empty_disk_that_votes_is_caught(monkeypatch):
    monkeypatch.setattr("paxos.multi.disk.replacement_name", lambda *_: "original")
    with pytest.raises(Violation, match="all machines apply one sequence"):
        simulate(wiped_node_meets_one_that_is_behind)


def test_segment_that_stays_open_in_a_deleted_directory_is_caught(monkeypatch):
    @cache
    def descriptor(files, name):
        return stack.enter_context((files._folder / name).open("r+b")).fileno()

    def write_to_open_file(files, name, offset, data):
        if offset:
            os.pwrite(descriptor(files, name), data, offset)
        else:
            real_write(files, name, offset, data)

    real_write = LockedFiles.write
    monkeypatch.setattr(LockedFiles, "write", write_to_open_file)
    for method in ("sync", "check_path"):
        monkeypatch.setattr(LockedFiles, method, lambda *_: None)
    with ExitStack() as stack, pytest.raises(Violation, match="a majority stored"):
        simulate(deleted_directory)


@pytest.mark.parametrize(
    "limit", ["packs.MAX_PACK_SUBMIT_COUNT", "open_requests.MAX_OPEN_PACK_COUNT"]
)
def test_packs_without_a_limit_are_caught(monkeypatch, limit):
    monkeypatch.setattr(f"paxos.multi.{limit}", 10**6)
    with pytest.raises(Violation, match="a message fits the limit"):
        simulate(many_kept_results, checkpoint_slot_count=500)


@pytest.mark.parametrize(
    ("target", "mistake", "rule"),
    [
        (
            "open_requests.machine_reply",
            lambda request, result, _: machine_reply(request, result, 0),
            "an ok has its own result",
        ),
        (
            "open_requests.Reply",
            lambda request, _, reason: multi.Reply(request, "failed", reason=reason),
            "a failed command is never applied",
        ),
        ("machine._MachineStore.earlier_result", lambda *_: None, "applied at most once"),
        ("node.Node._on_timer", lambda _: None, "a call ends by its timeout"),
        (
            "open_requests.OpenRequests.first_deadline_ms",
            lambda requests: 0 if requests._open else None,
            "no call gives up before its timeout",
        ),
    ],
    ids=["shared result", "timeout fails", "no sessions", "no timer", "early timeout"],
)
def test_wrong_handling_of_submits_is_caught(monkeypatch, target, mistake, rule):
    monkeypatch.setattr(f"paxos.multi.{target}", mistake)
    assert_random_runs_break(rule)


def test_disk_that_never_asks_for_admission_is_caught(monkeypatch):
    monkeypatch.setattr("paxos.multi.rejoin.Rejoin.next_inputs", lambda *_: [])
    with pytest.raises(Violation, match="the cluster converges"):
        simulate(deleted_directory)
