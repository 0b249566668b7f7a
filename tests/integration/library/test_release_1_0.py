"""Release 1.0.0 works beside this one until the members change, and never counts a wrong majority."""

import json
from functools import partial

import pytest

from orchestrator.admin._records.disks import files_in
from paxos._multi.commands import Command
from paxos._multi.messages import Accept, Accepted
from tests.support.multi.real_nodes.loopback_cluster import BRIEF, run_cluster
from tests.support.multi.real_nodes.node_processes import run_processes
from tests.support.multi.released_library import unpack_release
from tests.support.thorough import if_thorough

store_only_if_thorough = pytest.mark.parametrize("has_machine", [True, *if_thorough(False)])


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    """The folder with the ``paxos`` package of release 1.0.0."""
    folder = tmp_path_factory.mktemp("released")
    unpack_release("3207af5f", folder)
    return folder


@pytest.fixture(params=[True, False], ids=["machine", "store"])
def has_machine(request):
    return request.param


@pytest.fixture
def run(tmp_path, has_machine):
    return partial(run_processes, root=tmp_path, has_machine=has_machine)


def test_nodes_are_upgraded_and_downgraded_one_at_a_time_under_writes(run, released):
    """While n2 is down, each write needs a node of each release."""

    async def scenario(cluster):
        await cluster.start(1, 2, 3, code=released, create=True)
        for options in ({}, {"code": released}):
            for number in (1, 2, 3):
                await cluster.kill(number)
                async with cluster.writing(*{1, 2, 3} - {number}):
                    await cluster.start(number, **options)
                await cluster.write(number)
        await cluster.check(1, 2, 3)

    run(scenario, checkpoint_slot_count=20, election_timeout_ms=200)


@store_only_if_thorough
def test_change_is_refused_beside_a_running_1_0_node_and_allows_a_downgrade(run, released):
    async def scenario(cluster):
        # n3 starts first, so that n1's first attempt to connect to it succeeds. After a failed
        # attempt, n1 would take n3 for down until the next one, and would allow the change.
        await cluster.start(3, code=released, create=True)
        await cluster.start(1, 2, create=True)
        await cluster.write(1, 2, 3, 1)
        status, reason = await cluster.call(1, "add", 4, cluster.addresses[4])
        assert (status, "no answer from n3" in reason, "upgrade" in reason) == (
            "failed",
            True,
            True,
        )
        await cluster.kill(1, 2)
        await cluster.start(1, code=released)
        await cluster.check(1, 3)

    run(scenario)


@store_only_if_thorough
def test_1_0_node_that_slept_through_a_change_serves_nothing_until_its_upgrade(run, released):
    async def scenario(cluster):
        await cluster.start(1, 2, create=True)
        await cluster.start(3, code=released, create=True)
        await cluster.write(1, 2, 3)
        await cluster.kill(3)
        await cluster.join(4, at=1)
        await cluster.start(3, code=released)
        # With its list of voters, n3 would take itself and either founder for a majority.
        await cluster.kill(4)
        assert await cluster.try_write(3, timeout_ms=1000) == "unknown"
        assert await cluster.try_write(1, timeout_ms=500) == "unknown"
        await cluster.kill(3)
        await cluster.start(3)
        await cluster.check(1, 2, 3)
        assert await cluster.call(3, "voters") == [1, 2, 3, 4]

    run(scenario)


# --- disks --------------------------------------------------------------------------------


async def stage_applied_changes(cluster):
    """Leave a founder, a removed one, one that got a snapshot, an added node and an invited one."""
    cluster.settings = {"checkpoint_slot_count": 2}
    await cluster.found()
    await cluster.stop(3)
    await cluster.join(4)
    await cluster.write(1, 1, 1, 1, 1)
    await cluster.start(3)
    await cluster.remove(2, at=2)
    await cluster.invite(5)
    await cluster.write(1, 3, 4)
    cluster.isolate(5)
    await cluster.start(5)


async def stage_vote_for_a_change(cluster):
    """Leave n1 and n2 with a vote for a change that nobody has applied, and a later vote."""
    await cluster.found()
    await cluster.stop(3)
    cluster.is_lost = lambda sent: (
        type(sent.message) is Accepted
        and any(
            type(earlier.message) is Accept and earlier.version == 5 for earlier in cluster.sent
        )
    )
    assert (await cluster[1].add(4, cluster.addresses[4], timeout_ms=300)).status == "unknown"
    # A start and a vote both add records, which must not hide the version.
    await cluster.stop(2)
    await cluster.start(2)
    await cluster.try_write(1)
    assert [len(cluster[number].members) for number in (1, 2)] == [3, 3]


async def stage_learned_change_without_effect(cluster):
    """Let n3 learn a change of another epoch without voting for it, and then vote for writes."""
    await cluster.found()
    cluster.is_lost = lambda sent: (sent.to, sent.version, type(sent.message)) == (3, 5, Accept)
    table = json.dumps({"n1": cluster.addresses[1], "n3": cluster.addresses[3]})
    stale = Command("", 0, "retire", "n2", table, expected=7)
    assert (await cluster[1]._request(stale, **BRIEF)).status == "mismatch"
    await cluster.stop(2)
    await cluster.write(3, 1, 1)
    assert any(sent.to == 3 and "retire" in repr(sent.message) for sent in cluster.sent)


async def refusal_by(released, cluster, number):
    before = files_in(cluster.root / f"n{number}")
    error = await cluster.try_start(number, released)
    assert files_in(cluster.root / f"n{number}") == before
    return error or ""


def test_1_0_refuses_each_disk_of_a_changed_cluster(run, released, tmp_path, has_machine):
    async def scenario(cluster):
        for number in (1, 2, 3):
            assert (await refusal_by(released, cluster, number)).startswith("Unsupported")
        for number in (4, 5):
            cluster.founders.append(cluster.addresses[number])
            error = await refusal_by(released, cluster, number)
            assert error.startswith(("Unsupported", "ForeignDirectory"))

    run_cluster(stage_applied_changes, tmp_path, has_machine=has_machine)
    run(scenario)


def test_1_0_refuses_a_disk_with_a_vote_for_a_change(run, released, tmp_path, has_machine):
    async def scenario(cluster):
        for number in (1, 2):
            assert (await refusal_by(released, cluster, number)).startswith("Unsupported")
        await cluster.start(3, code=released)

    run_cluster(stage_vote_for_a_change, tmp_path, has_machine=has_machine)
    run(scenario)


def test_1_0_serves_from_a_disk_that_only_learned_a_change_without_effect(
    run, released, tmp_path, has_machine
):
    async def scenario(cluster):
        cluster.written += staged.written
        await cluster.start(1)
        await cluster.start(3, code=released)
        await cluster.check(1, 3)

    staged = run_cluster(stage_learned_change_without_effect, tmp_path, has_machine=has_machine)
    run(scenario)
