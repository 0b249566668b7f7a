"""Adding and removing nodes, beside sleeping nodes, lost messages and other changes."""

import asyncio

import pytest

from paxos.multi_protocol.messages import Accept, Forward, Promise, Snapshot
from paxos.multi_protocol.records import has_change
from paxos.storage import ForeignDirectory
from tests.support.multi.real_nodes.loopback_cluster import BRIEF, PATIENT, run_cluster


def test_majority_is_counted_among_the_new_voters(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4, 5)
        await cluster.stop(3, 4, 5)
        assert (await cluster.try_write(1)).status == "unknown"
        await cluster.stop(1, 2)
        await cluster.start(3, 4, 5)
        await cluster.check(3, 4, 5, voters=[1, 2, 3, 4, 5])

    stage(scenario)


def test_members_and_voters_follow_each_step(stage):
    async def scenario(cluster):
        def table(*numbers):
            return {number: cluster.addresses[number] for number in numbers}

        await cluster.found()
        assert (cluster[1].members, cluster[1].voters) == (table(1, 2, 3), [1, 2, 3])
        await cluster.invite(4)
        assert (cluster[1].members, cluster[1].voters) == (table(1, 2, 3, 4), [1, 2, 3])
        cluster.isolate(4)
        await cluster.start(4)
        reply = await cluster.try_write(4)
        assert (reply.status, "does not vote yet" in reply.reason) == ("failed", True)
        assert (cluster[4].members, cluster[4].voters, cluster[4].votes) == ({}, [], False)
        cluster.isolate()
        await cluster.until_votes(4)
        assert (cluster[4].members, cluster[4].voters) == (table(1, 2, 3, 4), [1, 2, 3, 4])
        await cluster.remove(2, at=4)
        assert (cluster[4].members, cluster[4].voters) == (table(1, 3, 4), [1, 3, 4])

    stage(scenario)


def test_repeated_calls_return_the_same_and_change_nothing(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.remove(1, at=2)
        epoch = cluster[2]._replica.learner.store.configuration.epoch
        assert (await cluster[3].add(4, cluster.addresses[4])).value == cluster.tickets[4]
        await cluster.remove(1, at=4)
        await cluster.check(2, voters=[2, 3, 4])
        assert cluster[2]._replica.learner.store.configuration.epoch == epoch

    stage(scenario)


def test_voters_are_computed_once_for_each_epoch(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        learner = cluster[4]._replica.learner
        membership = learner.membership
        await cluster.write(1, 4)
        assert learner.membership is membership

    stage(scenario)


# --- nodes that are down ------------------------------------------------------------------


@pytest.mark.parametrize("checkpoint_slot_count", [1, 1000], ids=["snapshot", "entries"])
def test_sleeper_outlives_the_other_founders_and_completes_a_majority(stage, checkpoint_slot_count):
    async def scenario(cluster):
        cluster.settings = {"checkpoint_slot_count": checkpoint_slot_count}
        await cluster.found()
        await cluster.stop(3)
        await cluster.join(4, 5)
        await cluster.remove(1, 2, at=4)
        await cluster.write(4, 5)
        await cluster.stop(1, 2, 5)
        await cluster.start(3)
        await cluster.check(3, 4, voters=[3, 4, 5])

    stage(scenario)


def test_added_sleeper_finds_voters_that_were_added_after_it(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.stop(4)
        await cluster.join(5, 6)
        await cluster.remove(1, 2, 3, at=5)
        await cluster.stop(1, 2, 3, 5, 6)
        await cluster.start(4, 6)
        await cluster.check(4, 6, voters=[4, 5, 6])

    stage(scenario)


def test_sleeper_gets_a_snapshot_above_the_message_limit_of_the_founders(stage, monkeypatch):
    """The real limit grows by megabytes with each node. This one keeps the snapshot cheap."""
    share_bytes = 500_000
    monkeypatch.setattr(
        "paxos.multi.driver.max_message_bytes", lambda node_count, _: node_count * share_bytes
    )

    async def scenario(cluster):
        cluster.settings = {"checkpoint_slot_count": 20}
        await cluster.found()
        await cluster.stop(3)
        await cluster.join(4, 5)
        for key in range(80):
            value = "x" * 20_000
            n4 = cluster[4]
            call = n4.submit(value.encode()) if cluster.has_machine else n4.put(str(key), value)
            assert (await call).status == "ok"
        await cluster.remove(1, 2, at=4)
        await cluster.stop(1, 2, 4, 5)
        await cluster.start(3, 4)
        await cluster.write(3, 4)
        assert cluster[3].voters == [3, 4, 5]
        snapshots = [s.message for s in cluster.sent if s.to == 3 and type(s.message) is Snapshot]
        assert max(len(snapshot.store) for snapshot in snapshots) > 3 * share_bytes

    stage(scenario)


def test_unused_invitation_needs_no_vote_and_can_be_withdrawn(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.invite(4)
        await cluster.stop(3)
        await cluster.check(1, 2, voters=[1, 2, 3])
        await cluster.remove(4, at=2)
        await cluster.start(4)
        assert (await cluster.try_write(4)).status == "failed"
        await cluster.check(1, 2, voters=[1, 2, 3])
        assert (list(cluster[1].members), cluster[4].votes) == ([1, 2, 3], False)

    stage(scenario)


def test_dead_node_is_replaced_by_an_added_one(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.stop(1)
        await cluster.join(4, at=2)
        await cluster.check(2, 3, 4, voters=[1, 2, 3, 4])
        await cluster.remove(1, at=4)
        await cluster.stop(2)
        await cluster.check(3, 4, voters=[2, 3, 4])

    stage(scenario)


def test_added_node_takes_the_address_of_a_removed_founder(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.remove(3, at=1)
        await cluster.stop(3)
        cluster.addresses[4] = cluster.addresses[3]
        await cluster.join(4)
        await cluster.stop(1)
        await cluster.check(2, 4, voters=[1, 2, 4])

    stage(scenario)


def test_founder_replaces_its_lost_disk_after_the_other_founders_are_gone(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4, 5)
        await cluster.remove(1, 2, at=4)
        await cluster.wipe(1, 2, 3)
        await cluster.start(3, rejoin=True)
        await cluster.until_votes(3)
        await cluster.stop(4)
        await cluster.check(3, 5, voters=[3, 4, 5])

    stage(scenario)


def test_candidate_counts_no_promise_of_a_voter_that_it_meets_during_phase_1(stage):
    async def scenario(cluster):
        await cluster.found(1)
        await cluster.join(2, 3)
        await cluster.stop(1, 2, 3)
        cluster.is_lost = lambda sent: type(sent.message) is Promise
        await cluster.start(2)
        core = cluster[2]._replica._core
        assert core.context.members == (2,)
        core.clients.take_over()
        await cluster.start(1, 3)
        assert (await cluster.try_write(2)).status == "unknown"
        assert core.context.members == (1, 2, 3)
        assert not any(node._replica._core.leader.leads for node in cluster.nodes.values())
        cluster.isolate()
        await cluster.check(2, voters=[1, 2, 3])

    stage(scenario)


# --- concurrent changes -------------------------------------------------------------------


def test_three_nodes_add_one_node_each_at_once(stage):
    async def scenario(cluster):
        await cluster.found()
        await asyncio.gather(*(cluster.join(at + 3, at=at) for at in (1, 2, 3)))
        await cluster.stop(1, 2)
        await cluster.check(3, 4, 5, 6, voters=[1, 2, 3, 4, 5, 6])
        assert list(cluster[6].members) == [1, 2, 3, 4, 5, 6]

    stage(scenario)


@pytest.mark.parametrize("shared", ["number", "address"])
def test_only_one_of_three_conflicting_invitations_succeeds(stage, shared):
    async def scenario(cluster):
        await cluster.found()
        calls = [
            (4, cluster.addresses[other]) if shared == "number" else (other, cluster.addresses[4])
            for other in (4, 5, 6)
        ]
        replies = await asyncio.gather(
            *(cluster[at].add(*call, **PATIENT) for at, call in enumerate(calls, start=1))
        )
        statuses = [reply.status for reply in replies]
        assert sorted(statuses) == ["failed", "failed", "ok"]
        assert list(cluster[1].members.items())[3:] == [calls[statuses.index("ok")]]

    stage(scenario)


def test_three_nodes_that_remove_each_other_at_once_leave_one_voter(stage):
    async def scenario(cluster):
        await cluster.found()
        replies = await asyncio.gather(
            *(cluster[number % 3 + 1].remove(number, **PATIENT) for number in (1, 2, 3))
        )
        statuses = [reply.status for reply in replies]
        assert sorted(statuses) == ["failed", "ok", "ok"]
        survivor = statuses.index("failed") + 1
        await cluster.stop(*{1, 2, 3} - {survivor})
        await cluster.check(survivor, voters=[survivor])

    stage(scenario)


def test_writes_at_every_node_survive_a_move_to_other_nodes(stage):
    async def keep_writing(cluster, number):
        while cluster[number].votes:
            reply = await cluster.try_write(number, PATIENT)
            assert reply.status == "ok" or not cluster[number].votes
            await asyncio.sleep(0.05)

    async def scenario(cluster):
        await cluster.found()
        writers = [asyncio.create_task(keep_writing(cluster, number)) for number in (1, 2, 3)]
        await cluster.join(4, 5, 6)
        await cluster.remove(1, 2, 3, at=6)
        await asyncio.gather(*writers)
        await cluster.stop(1, 2, 3, 4)
        assert len(cluster.written) > 10
        await cluster.check(5, 6, voters=[4, 5, 6])

    stage(scenario)


# --- removed nodes ------------------------------------------------------------------------


def test_leader_that_removes_itself_is_not_needed_after_ok(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.remove(1, at=1)
        assert (cluster[1].votes, cluster[1].leader in {2, 3}) == (False, True)
        await cluster.stop(1, 2, 3)
        await cluster.start(2, 3)
        await cluster.check(2, 3, voters=[2, 3])

    stage(scenario)


@pytest.mark.parametrize("founder_count", [2, 3])
def test_removal_of_the_leader_holds_although_its_commit_is_lost(stage, founder_count):
    async def scenario(cluster):
        await cluster.found(founder_count)
        others = list(range(2, founder_count + 1))
        cluster.is_lost = lambda sent: sent.source == 1 and 1 not in cluster[1].voters
        assert (await cluster[1].remove(1, **BRIEF)).status == "unknown"
        assert cluster[1].voters == others
        assert any(type(s.message) is Accept and has_change(s.message.value) for s in cluster.sent)
        if founder_count == 2:
            # n2 alone is no majority of the old voters, so n1 must stay on until it gets `ok`.
            assert (await cluster.try_write(2)).status == "unknown"
            cluster.isolate()
        else:
            await cluster.stop(1)
        await cluster.check(*others, voters=others)

    stage(scenario)


def test_frozen_leader_is_removed_and_acknowledges_nothing_afterwards(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.write(1)
        assert cluster[1].leader == 1
        cluster.isolate(1)
        await cluster.remove(1, at=2)
        assert (await cluster.try_write(1)).status == "unknown"
        cluster.isolate()
        await cluster.try_write(1)
        await cluster.until_votes(1, expected=False)
        await cluster.check(2, 3, 4, voters=[2, 3, 4])
        assert 1 not in {node.leader for node in cluster.nodes.values()}

    stage(scenario)


def test_write_that_a_removed_node_repeats_is_applied_once(tmp_path):
    """The removal deletes the node's sessions, which would otherwise recognise the repetition."""

    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        cluster.is_lost = lambda sent: sent.to == 3
        waiting = asyncio.create_task(cluster[3].submit(b"late", **PATIENT))
        await cluster.remove(3, at=1)
        cluster.written.append("late")
        await cluster.check(1, voters=[1, 2, 4])
        cluster.sent.clear()
        await cluster.until(lambda: any(type(sent.message) is Forward for sent in cluster.sent))
        cluster.isolate()
        assert (await waiting).status in {"ok", "unknown"}
        await cluster.check(1, 2, 4, voters=[1, 2, 4])

    run_cluster(scenario, tmp_path, has_machine=True)


def test_removed_node_that_restarts_completes_no_majority(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.remove(3, at=3)
        await cluster.stop(2, 3)
        await cluster.start(3)
        reply = await cluster.try_write(3)
        assert (reply.status, "was removed" in reply.reason) == ("failed", True)
        assert (await cluster.try_write(1)).status == "unknown"
        await cluster.start(2)
        await cluster.check(1, 2, voters=[1, 2])

    stage(scenario)


@pytest.mark.parametrize("number", [3, 4], ids=["founder", "added"])
def test_rejoin_does_not_revive_a_removed_node(stage, number):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.remove(number, at=1)
        await cluster.wipe(number)
        await cluster.start(number, rejoin=True)
        assert (await cluster.try_write(number)).status == "failed"
        assert not cluster[number].votes
        await cluster.check(1, 2, voters=sorted({1, 2, 3, 4} - {number}))

    stage(scenario)


# --- the disk and the address of an added node --------------------------------------------


def test_ticket_on_an_empty_mount_point_leaves_the_vote_with_the_real_disk(stage, tmp_path):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        for _ in range(2):
            await cluster.stop(4)
            await cluster.start(4, path=tmp_path / "mount point")
            reply = await cluster.try_write(4)
            assert (reply.status, "admitted another disk" in reply.reason) == ("failed", True)
        await cluster.stop(3, 4)
        await cluster.start(4)
        await cluster.check(1, 2, 4, voters=[1, 2, 3, 4])

    stage(scenario)


def test_added_node_replaces_its_lost_disk(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.write(4)
        await cluster.wipe(4)
        await cluster.start(4, rejoin=True)
        await cluster.until_votes(4)
        await cluster.stop(1)
        await cluster.check(2, 3, 4, voters=[1, 2, 3, 4])

    stage(scenario)


def test_added_node_that_restarts_while_it_catches_up_still_gets_its_vote(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.invite(4)
        await cluster.start(4)
        cluster.is_lost = lambda sent: sent.source == 4 and bool(cluster[4].members)
        await cluster.until(lambda: cluster[4].members)
        assert not cluster[4].votes
        await cluster.stop(4)
        cluster.isolate()
        await cluster.start(4)
        await cluster.until_votes(4)
        await cluster.check(4, voters=[1, 2, 3, 4])

    stage(scenario)


def test_added_node_moves_to_the_address_in_its_edited_ticket(stage, caplog):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.stop(3, 4)
        cluster.tickets[4] = cluster.tickets[4].replace(cluster.addresses[4], cluster.addresses[9])
        await cluster.start(4, peers=dict(enumerate(cluster.founders, start=1)))
        await cluster.check(1, 2, 4, voters=[1, 2, 3, 4])
        warned = [record.args for record in caplog.records if record.levelname == "WARNING"]
        assert (4, cluster.addresses[9], cluster.addresses[4]) in warned

    stage(scenario)


def test_founder_with_a_longer_list_of_addresses_is_pointed_to_add(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.stop(3)
        cluster.founders.append(cluster.addresses[4])
        with pytest.raises(ForeignDirectory, match=r"Node\.add"):
            await cluster.start(3)

    stage(scenario)
