"""One schedule for each rule by which a lost disk is replaced."""

import pytest

from paxos.multi_protocol.calls import CallRefused
from paxos.multi_protocol.commands import Status
from paxos.multi_protocol.effects import Abandoned, Installed, Received, Timer
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT
from paxos.multi_protocol.messages import Accept, Accepted, Commit, Forward, Have, Prepare, Promise
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.protocol import Ballot
from tests.support.multi.cluster import Cluster
from tests.support.multi.schedules import (
    admit,
    among,
    campaign,
    disputed_slots,
    events,
    led_by_n1,
    read,
)


def replace(cluster, node, disk, via=1):
    """Give a node a new disk, admit it, and wait until the cluster is idle."""
    cluster.replace_disk(node, disk)
    name = admit(cluster, via, node, disk, cluster[via].learner.store.configuration.epoch)
    cluster.settle()
    assert cluster.results[name].status is Status.OK


def test_the_slots_after_an_admit_are_skipped_even_if_they_are_chosen():
    """The put is chosen in slot 3 before the admit in slot 2. It runs once, in the next epoch."""
    cluster = led_by_n1()
    cluster.replace_disk(3, "new")
    admit(cluster, 1, 3, "new")
    name = cluster.request(1, "put", "a", "1")
    cluster.deliver(cluster.take(Accept))
    cluster.deliver(cluster.take(Accepted, slot=3))
    assert events(cluster, "slot_learned")[-1]["slot"] == 3

    cluster.deliver(cluster.take(Accepted, slot=2))
    assert name not in cluster.results
    assert cluster.disks[1].slot == EPOCH_SLOT_COUNT
    assert cluster[1].leader.election.first == EPOCH_SLOT_COUNT + 1

    cluster.settle()
    assert {event["slot"] for event in events(cluster, "slot_applied")} == {
        1,
        2,
        EPOCH_SLOT_COUNT + 1,
    }
    assert cluster.results[name].revision == 2


def test_a_new_disk_does_not_vote_before_it_is_admitted():
    """n1 and n3 choose a value. With a vote, n3's empty disk would help n2 to choose another."""
    cluster = led_by_n1()
    cluster.request(1, "put", "a", "1")
    cluster.flush(among(1, 3))
    cluster.replace_disk(3, "new")

    name = campaign(cluster, 2, "put", "a", "2")
    cluster.flush(among(2, 3))
    assert not cluster[2].leader.leads

    cluster.settle()
    assert cluster.results[name].entry.value == "1"
    assert disputed_slots(cluster) == []


def test_an_old_disk_does_not_vote_in_the_next_epoch():
    """n3 returns with its old disk. It asks for the log before it votes, and finds it replaced."""
    cluster = led_by_n1()
    old_disk = cluster.disks[3]
    replace(cluster, 3, "new")
    cluster.disk_names[3], cluster.disks[3] = ORIGINAL_DISK, old_disk
    cluster.start(3)

    campaign(cluster, 2, "get", "a")
    prepare = cluster.take(Prepare, to=3)
    cluster.take()
    cluster.deliver(prepare)
    assert [packet.message for packet in cluster.network] == [Have(0, lacks=True)]

    cluster.flush()
    cluster.deliver(prepare)
    assert cluster[3].learner.store.configuration.epoch == 1
    assert cluster.take(Promise) == []


def test_a_commit_from_the_old_disk_does_not_cover_the_same_ballot_of_the_new_disk():
    """A ballot is unique only within an epoch."""
    cluster = led_by_n1()
    cluster.request(1, "put", "a", "1")
    cluster.deliver(cluster.take(Accept, to=2))
    cluster.step(2, Received(1, Commit(EPOCH_SLOT_COUNT + 1, Ballot(1, 1))))
    assert cluster[2].learner.applied == 1


def test_a_late_admit_does_not_undo_a_finished_replacement():
    """The first attempt is abandoned while its admit is on the way to the leader."""
    cluster = led_by_n1()
    abandoned = admit(cluster, 2, 3, "first")
    late_forward = cluster.take(Forward)
    cluster.step(2, Abandoned(abandoned))
    replace(cluster, 3, "second")
    before = cluster[3].learner.applied

    cluster.deliver(late_forward)
    cluster.settle()
    assert EPOCH_SLOT_COUNT < cluster[3].learner.applied == before + 1 < 2 * EPOCH_SLOT_COUNT
    assert cluster[3].learner.votes


@pytest.mark.parametrize("epoch", [0, 1])
def test_admitting_the_voting_disk_again_succeeds_without_a_new_epoch(epoch):
    """An interrupted replacement must be safe to run again."""
    cluster = led_by_n1()
    replace(cluster, 3, "new")
    name = admit(cluster, 2, 3, "new", epoch)
    cluster.settle()
    assert cluster.results[name].status is Status.OK
    assert cluster[1].learner.store.configuration.epoch == 1


def test_a_new_disk_votes_for_good_only_after_its_checkpoint():
    """n3 loses power just before that checkpoint. After it, n2's disk may be lost as well."""
    cluster = led_by_n1(checkpoint_slot_count=1)
    cluster.request(1, "put", "a", "1")
    cluster.replace_disk(3, "new")
    name = admit(cluster, 1, 3, "new")
    cluster.flush(among(1, 2))
    assert cluster.results[name].status is Status.OK

    done = cluster.step(3, Received(1, cluster[1].learner.snapshot), crash_after=1)
    assert [type(effect) for effect in done] == [Installed]
    assert not cluster[3].learner.votes

    # A read through n3 is answered only after the checkpoint, which survives a restart.
    assert read(cluster, 3, "a") == "1"
    order = [event["event"] for event in cluster.events if event["node"] == "n3"]
    since_restart = order[len(order) - order[::-1].index("node_started") :]
    assert since_restart.index("checkpoint_persisted") < since_restart.index("commands_answered")
    cluster.start(3)
    assert cluster[3].learner.votes

    replace(cluster, 2, "newer")
    assert read(cluster, 2, "a") == "1"


def test_a_new_disk_that_missed_its_admission_asks_for_it():
    """The leader dies after the admit, so n2 and the new disk are the only quorum."""
    cluster = led_by_n1()
    cluster.replace_disk(3, "new")
    admit(cluster, 1, 3, "new")
    cluster.flush(among(1, 2))
    cluster.kill(1)

    name = cluster.request(3, "get", "a")
    cluster.flush()
    assert not cluster[3].learner.votes

    cluster.fire(3, Timer.ELECTION)
    cluster.flush()
    assert cluster[3].learner.votes
    cluster.settle()
    assert name in cluster.results


def test_blank_disks_do_not_form_a_quorum_in_epoch_0():
    """Two nodes have lost their disks, and with them a chosen value."""
    cluster = Cluster()
    cluster.request(2, "put", "a", "1")
    cluster.flush(among(2, 3))
    cluster.replace_disk(2, "blank2")
    cluster.replace_disk(3, "blank3")

    cluster.request(1, "put", "a", "2")
    cluster.flush()
    assert not cluster[1].leader.leads
    with pytest.raises(CallRefused, match="n2's disk does not vote"):
        cluster.request(2, "put", "a", "3")


def test_a_replacement_votes_on_later_replacements():
    """In the end no original disk is left, and n3's has been replaced twice."""
    cluster = led_by_n1()
    cluster.request(1, "put", "a", "1")
    for node, disk, via in [(3, "c1", 1), (2, "b1", 3), (1, "a1", 2), (3, "c2", 1)]:
        replace(cluster, node, disk, via)
    assert cluster[3].learner.store.configuration.disks == {"n1": "a1", "n2": "b1", "n3": "c2"}

    cluster.kill(1)
    cluster.start(3)
    assert read(cluster, 3, "a") == "1"


def test_a_late_write_of_a_replaced_disk_does_not_run_again():
    """The store has deleted that disk's sessions, so it refuses all of its writes."""
    cluster = led_by_n1()
    cluster.request(3, "put", "a", "old")
    forward = cluster.take(Forward)
    cluster.deliver(forward)
    cluster.request(1, "put", "a", "new")
    replace(cluster, 3, "new")

    cluster.deliver(forward)
    assert read(cluster, 1, "a") == "new"
