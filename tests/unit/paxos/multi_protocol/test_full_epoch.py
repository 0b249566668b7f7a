"""The end of an epoch whose slots run out, at the real length of an epoch."""

import pytest

from paxos.multi_protocol.commands import Status
from paxos.multi_protocol.effects import Campaign, LinkChanged
from paxos.multi_protocol.invariants import broken_invariants
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT
from paxos.multi_protocol.messages import Accept, Commit
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.replica import Replica
from tests.support.multi.cluster import Cluster
from tests.support.multi.schedules import among, disputed_slots, events

LAST_SLOT = EPOCH_SLOT_COUNT - 1


class UnguardedLeader(Leader):
    def has_free_slot(self):
        return True


class UnguardedReplica(Replica):
    leader_class = UnguardedLeader


def cluster_at(slot, size=3, replica_class=Replica, **settings):
    """Return a cluster whose disks have a checkpoint at this slot."""
    members = range(1, size + 1)
    cluster = Cluster(size, replica_class, unstarted=members, **settings)
    for node in members:
        cluster.disks[node] = Checkpoint(slot)
        cluster.start(node)
    return cluster


def put(cluster, node, value):
    return cluster.request(node, "put", "key", value)


def applied_slots(cluster):
    return sorted({event["slot"] for event in events(cluster, "slot_applied")})


@pytest.mark.parametrize("via", [1, 2])
def test_writes_go_on_in_the_next_epoch_without_a_timeout(via):
    cluster = cluster_at(LAST_SLOT - 2)
    cluster.step(1, Campaign())
    cluster.flush()
    names = [put(cluster, via, str(number)) for number in range(5)]
    cluster.flush()
    assert sorted(cluster.results[name].revision for name in names) == [2, 3, 4, 5, 6]
    assert applied_slots(cluster)[:3] == [LAST_SLOT - 1, LAST_SLOT, EPOCH_SLOT_COUNT + 1]
    assert [event["epoch"] for event in events(cluster, "epoch_started")] == [1, 1, 1]
    assert [disk.slot for disk in cluster.disks.values()] == [EPOCH_SLOT_COUNT] * 3


def test_change_in_the_last_slot_ends_only_one_epoch():
    cluster = cluster_at(LAST_SLOT - 1)
    name = cluster.request(1, "voters", "", "n1 n2", expected=0)
    cluster.settle()
    assert cluster.results[name].status is Status.OK
    assert {cluster[node].learner.applied for node in cluster.members} == {EPOCH_SLOT_COUNT}
    assert cluster[3].learner.membership.voters == {1, 2}


@pytest.mark.parametrize("checkpoint_slot", [LAST_SLOT - 1, LAST_SLOT])
def test_restart_of_all_nodes_at_the_last_slot_loses_nothing(checkpoint_slot):
    """Earlier releases stayed in the full epoch, so their checkpoint can be at its last slot."""
    cluster = cluster_at(checkpoint_slot)
    put(cluster, 1, "apple")
    cluster.settle()
    for node in cluster.members:
        cluster.start(node)
    name = cluster.request(2, "get", "key")
    cluster.settle()
    assert cluster.results[name].entry.value == "apple"
    assert {cluster[node].learner.epoch for node in cluster.members} == {1}


def test_node_that_slept_through_the_end_of_an_epoch_catches_up_and_votes():
    cluster = cluster_at(LAST_SLOT - 1)
    cluster.kill(3)
    put(cluster, 1, "apple")
    cluster.settle()
    cluster.kill(2)
    cluster.start(3)
    name = put(cluster, 1, "pear")
    cluster.settle()
    assert cluster.results[name].revision == 3


def change_voters_in_the_last_slot(replica_class):
    """n1's third pipelined Accept, if it sends one, reaches n3 after the new voters chose a value."""
    cluster = cluster_at(LAST_SLOT - 1, 5, replica_class, window_slot_count=3)
    cluster.step(1, Campaign())
    cluster.step(1, Campaign())
    cluster.flush(among(1, 2, 3))
    cluster.request(1, "voters", "", "n3 n4 n5", expected=0)
    put(cluster, 1, "filler")
    put(cluster, 1, "old")
    late = cluster.take(Accept, to=3, slot=EPOCH_SLOT_COUNT + 1)
    cluster.flush(lambda packet: among(1, 2, 3)(packet) or packet.message.slot > LAST_SLOT)
    cluster.kill(1)
    for node in (4, 5):
        cluster.step(node, LinkChanged(2, is_up=True))
        cluster.flush(among(2, node))
    cluster.step(4, Campaign())
    put(cluster, 4, "new")
    cluster.flush(lambda packet: among(4, 5)(packet) or isinstance(packet.message, Commit))
    cluster.deliver(late)
    cluster.step(3, Campaign())
    cluster.flush(among(3, 5))
    assert EPOCH_SLOT_COUNT + 1 in applied_slots(cluster)
    return cluster


def test_old_leader_cannot_displace_a_value_of_the_next_epoch():
    assert not disputed_slots(change_voters_in_the_last_slot(Replica))


def test_leader_that_leaves_its_epoch_breaks_agreement():
    assert list(disputed_slots(change_voters_in_the_last_slot(UnguardedReplica))) == [
        EPOCH_SLOT_COUNT + 1
    ]


def test_slot_outside_the_leaders_epoch_breaks_an_invariant():
    cluster = cluster_at(LAST_SLOT - 1, 3, UnguardedReplica)
    cluster.step(1, Campaign())
    cluster.flush()
    put(cluster, 1, "apple")
    assert broken_invariants(cluster[1]) == []
    put(cluster, 1, "pear")
    assert len(broken_invariants(cluster[1])) == 1
