"""An upgrade is a full stop and start, and no earlier release misreads what this one writes."""

import json
from functools import partial

import pytest

from orchestrator.admin.records.disks import files_in
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.messages import Accept, Accepted
from paxos.multi_protocol.records import has_change
from tests.support.multi.real_nodes.keys import create_key_file
from tests.support.multi.real_nodes.loopback_cluster import BRIEF, run_cluster
from tests.support.multi.real_nodes.node_processes import run_processes
from tests.support.multi.real_nodes.released_library import unpack_release
from tests.support.thorough import if_thorough

MACHINE = pytest.param(True, id="machine")
STORE = pytest.param(False, id="store")


def unpacked(commit, tmp_path_factory):
    """Return a folder with the ``paxos`` package of a release."""
    folder = tmp_path_factory.mktemp("released")
    unpack_release(commit, folder)
    return folder


@pytest.fixture(scope="module")
def release_1_0(tmp_path_factory):
    return unpacked("3207af5f", tmp_path_factory)


@pytest.fixture(scope="module")
def release_1_1(tmp_path_factory):
    return unpacked("e6783fdf", tmp_path_factory)


@pytest.fixture
def run(tmp_path, has_machine):
    return partial(run_processes, root=tmp_path, has_machine=has_machine)


@pytest.mark.parametrize("has_machine", [MACHINE, *if_thorough(STORE)])
def test_changed_cluster_of_1_1_keeps_its_writes_and_members_and_changes_again(
    run, release_1_1, tmp_path
):
    key_file = str(create_key_file(tmp_path))

    async def scenario(cluster):
        await cluster.start(1, 2, 3, code=release_1_1, create=True)
        await cluster.write(1, 2, 3)
        for number in (4, 5):
            cluster.tickets[number] = await cluster.must(
                1, "add", number, cluster.addresses[number]
            )
        await cluster.start(4, code=release_1_1)
        await cluster.write(4)
        await cluster.must(2, "remove", 1)
        await cluster.kill(1)
        await cluster.write(2, 3, 4, 2, 3, 4)
        await cluster.kill(2, 3, 4)

        await cluster.start(2, 3, 4, key_file=key_file)
        await cluster.check(2, 3, 4)
        assert await cluster.call(4, "voters") == [2, 3, 4]
        # The earlier release has made this invitation, and its ticket.
        await cluster.start(5, key_file=key_file)
        await cluster.write(5)
        await cluster.must(5, "remove", 2)
        await cluster.kill(2, 3)
        await cluster.check(4, 5)
        assert await cluster.call(5, "voters") == [3, 4, 5]

    run(scenario, checkpoint_slot_count=5)


@pytest.mark.parametrize("has_machine", [STORE, *if_thorough(MACHINE)])
def test_node_that_was_not_upgraded_serves_nothing_and_catches_up_once_it_is(run, release_1_1):
    async def scenario(cluster):
        await cluster.start(1, 2, 3, code=release_1_1, create=True)
        await cluster.write(1, 2, 3)
        await cluster.kill(1, 2)
        await cluster.start(1, 2)
        await cluster.write(1, 2)
        assert await cluster.try_write(3, timeout_ms=1000) == "unknown"
        await cluster.kill(3)
        await cluster.start(3)
        await cluster.check(1, 2, 3)

    run(scenario)


# --- disks --------------------------------------------------------------------------------


def proposes_change(sent):
    return type(sent.message) is Accept and has_change(sent.message.value)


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
        type(sent.message) is Accepted and any(map(proposes_change, cluster.sent))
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
    cluster.is_lost = lambda sent: sent.to == 3 and proposes_change(sent)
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


@pytest.mark.parametrize("has_machine", [MACHINE, STORE])
def test_1_0_refuses_each_disk_of_a_changed_cluster(run, release_1_0, tmp_path, has_machine):
    async def scenario(cluster):
        for number in (1, 2, 3):
            assert (await refusal_by(release_1_0, cluster, number)).startswith("Unsupported")
        for number in (4, 5):
            cluster.founders.append(cluster.addresses[number])
            error = await refusal_by(release_1_0, cluster, number)
            assert error.startswith(("Unsupported", "ForeignDirectory"))

    run_cluster(stage_applied_changes, tmp_path, has_machine=has_machine)
    run(scenario)


@pytest.mark.parametrize("has_machine", [STORE, *if_thorough(MACHINE)])
@pytest.mark.parametrize(
    ("stage", "numbers"),
    [(stage_vote_for_a_change, (1, 2)), (stage_learned_change_without_effect, (3,))],
)
def test_1_0_refuses_a_disk_with_a_change_after_its_checkpoint(
    run, release_1_0, tmp_path, has_machine, stage, numbers
):
    async def scenario(cluster):
        for number in numbers:
            assert (await refusal_by(release_1_0, cluster, number)).startswith("Unsupported")
        cluster.written += staged.written
        await cluster.start(1, 2, 3)
        await cluster.check(1, 2, 3)

    staged = run_cluster(stage, tmp_path, has_machine=has_machine)
    run(scenario)
