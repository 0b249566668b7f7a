"""Leases: their commands in the store, and their timing in a cluster."""

import pytest

from paxos.multi_protocol.commands import MAX_TTL_S, MIN_TTL_S, Command, Status, validate
from paxos.multi_protocol.data import InvalidCommand
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.kv.transactions import Txn
from paxos.multi_protocol.limits import MAX_LEASE_COUNT
from paxos.multi_protocol.store import Store
from tests.support.multi.cluster import Cluster
from tests.support.multi.store import put, run, transact


def expire(store, lease, stamp):
    return store.run(Command("lease/expiry", stamp, "expire", "", lease=lease)).status


class TestStore:
    def test_the_keys_of_a_lease_end_with_it_in_one_revision_also_after_a_snapshot(self):
        store = Store()
        lease = run(store, "grant", ttl_s=5).lease
        transact(store, *(put(key, "1", lease) for key in "abc"))
        run(store, "put", "c", "no longer leased")
        store = Store.load(store.dump())
        assert run(store, "leases", lease=lease).leases[0].keys == ("a", "b")
        assert run(store, "revoke", lease=lease).revision == 4
        assert (set(store.entries), store.leases) == ({"c"}, {})

    def test_a_missing_lease_refuses_the_whole_transaction(self):
        store = Store()
        assert transact(store, put("a", "1"), put("b", "1", "7")).status is Status.NO_LEASE
        assert store.entries == {}

    def test_an_expiry_counts_only_with_the_latest_stamp_even_if_the_id_is_reused(self):
        store = Store()
        run(store, "grant", lease="7", ttl_s=5)
        run(store, "renew", lease="7")
        assert [expire(store, "7", stamp) for stamp in (1, 2, 2)] == ["mismatch", "ok", "no_lease"]
        run(store, "grant", lease="7", ttl_s=5)
        assert expire(store, "7", 2) is Status.MISMATCH

    def test_the_store_chooses_an_id_that_no_client_has_taken(self):
        store = Store()
        run(store, "grant", lease="100000002", ttl_s=5)
        assert run(store, "grant", lease="100000002", ttl_s=5).status is Status.LEASE_EXISTS
        assert run(store, "grant", ttl_s=5).lease == "100000003"

    def test_the_number_of_leases_has_a_limit(self):
        store = Store()
        statuses = [run(store, "grant", ttl_s=5).status for _ in range(MAX_LEASE_COUNT + 1)]
        assert statuses == [Status.OK] * MAX_LEASE_COUNT + [Status.TOO_MANY_LEASES]

    @pytest.mark.parametrize(("ttl_s", "step"), [(MIN_TTL_S, -1), (MAX_TTL_S, 1)])
    def test_the_ttl_has_limits(self, ttl_s, step):
        validate(Command("s", 1, "grant", "", ttl_s=ttl_s))
        with pytest.raises(InvalidCommand):
            validate(Command("s", 1, "grant", "", ttl_s=ttl_s + step))


class TestTiming:
    @pytest.fixture
    def cluster(self):
        """Return a cluster that n1 leads, and whose key ``lock`` has the lease 7 of 2 seconds."""
        cluster = Cluster()
        cluster.request(1, "grant", "", lease="7", ttl_s=2)
        cluster.request(1, "txn", "", txn=Txn(then=(put("lock", "a", "7"),)))
        cluster.settle()
        return cluster

    def ticks_until_expiry(self, cluster, node):
        for count in range(1, 10):
            cluster.fire(node, Timer.LEASE)
            cluster.settle()
            if "lock" not in cluster[node].learner.store.entries:
                return count
        return None

    def test_the_leader_waits_for_whole_ticks_and_then_the_cluster_falls_silent(self, cluster):
        assert self.ticks_until_expiry(cluster, 1) == 3
        for node in cluster.members:
            cluster.fire(node, Timer.LEASE)
            assert (cluster[node].learner.store.leases, cluster[node].context.timers) == ({}, set())

    def test_a_follower_ends_the_lease_one_tick_later_if_the_leader_is_dead(self, cluster):
        cluster.kill(1)
        assert self.ticks_until_expiry(cluster, 2) == 4

    def test_a_renewal_starts_the_count_again(self, cluster):
        cluster.fire(1, Timer.LEASE)
        cluster.fire(1, Timer.LEASE)
        cluster.request(2, "renew", "", lease="7")
        cluster.settle()
        assert self.ticks_until_expiry(cluster, 1) == 3

    def test_a_node_that_missed_a_renewal_cannot_end_the_lease(self, cluster):
        cluster.request(1, "renew", "", lease="7")
        cluster.flush(lambda packet: packet.to == 3)
        for _ in range(4):
            cluster.fire(3, Timer.LEASE)
        cluster.settle()
        assert cluster.results["lease/expiry", 1].status is Status.MISMATCH
        assert "lock" in cluster[3].learner.store.entries

    def test_a_client_cannot_send_an_expiry(self, cluster):
        with pytest.raises(InvalidCommand):
            cluster.request(1, "expire", "", lease="7")
