"""A watch that requires a leader ends as in etcd, but only if its client finds no majority."""

from subprocess import STDOUT
from types import SimpleNamespace

import grpc
import pytest

from node._multi.etcd_api import kv_names, pulse
from node._multi.etcd_api.pulse import STRANDED_REFUSAL_COUNT
from node.wire import control_pb2 as control
from tests.support.multi.cluster import Cluster
from tests.support.multi.etcdctl import ETCDCTLS, needs_etcdctl
from tests.support.multi.locks import Etcdctl
from tests.support.multi.nodes import assert_safe, multi_cluster
from tests.support.multi.streams import Client
from tests.support.node_cluster import PATIENCE_S
from tests.support.thorough import THOROUGH

NO_LEADER = "etcdserver: no leader"
REQUIRED = [("hasleader", "true")]


@pytest.fixture
def made(tmp_path):
    """A cluster whose leader is n1, and whose key `k` has the value `first` at revision 2."""
    with multi_cluster(tmp_path, PAXOS_ELECTION_TIMEOUT_MS="500") as cluster:
        cluster.start()
        with Client(cluster["n1"].address) as client:
            client.put(b"k", b"first")
        yield cluster
        assert_safe(cluster)


@pytest.fixture(params=list(ETCDCTLS)[: None if THOROUGH else 1])
def watch(request, made, tmp_path):
    """A function that starts `etcdctl watch k` with some nodes as its endpoints."""
    with Etcdctl(ETCDCTLS[request.param], [], tmp_path) as clients:

        def start(*names):
            ports = [made[name].address.rpartition(":")[2] for name in names]
            etcdctl = clients.enter_context(Etcdctl(ETCDCTLS[request.param], ports, tmp_path))
            return etcdctl.start("watch", "k", "--rev=2", stderr=STDOUT)

        yield start


def put(node, value):
    with Client(node.address) as client:
        client.put(b"k", value)


def no_leader_replies(node, method, metadata):
    """Open streams on a new connection, and return for each whether it ends with `NO_LEADER`."""
    found = []
    with Client(node.address, [("grpc.use_local_subchannel_pool", 1)]) as client:
        for _ in range(STRANDED_REFUSAL_COUNT):
            call = client.channel.stream_stream(method)(iter(()), PATIENCE_S, metadata)
            assert call.code() is grpc.StatusCode.UNAVAILABLE
            found.append(call.details() == NO_LEADER)
    return found


@needs_etcdctl
def test_watch_outlasts_a_failover_and_ends_without_a_majority(made, watch):
    old = [watch("n2"), watch("n1", "n2", "n3")]
    for one in old:
        one.wait_for("first")
    made["n1"].kill()
    put(made["n3"], b"second")
    for one in old:
        one.wait_for("second")

    made["n3"].kill()
    for one in (*old, watch("n2")):
        assert one.process.wait(PATIENCE_S) == 5
        assert NO_LEADER in one.output_at_exit()
    *earlier, last = no_leader_replies(made["n2"], kv_names.WATCH, REQUIRED)
    assert (any(earlier), last) == (False, True)
    assert not any(no_leader_replies(made["n2"], kv_names.WATCH, []))
    assert not any(no_leader_replies(made["n2"], kv_names.LEASE_KEEP_ALIVE, REQUIRED))


@needs_etcdctl
def test_watch_moves_from_a_cut_off_node_if_it_has_another_endpoint(made, watch):
    stranded = watch("n1")
    # etcdctl picks a node at random, so some of these are likely to start at n1.
    watches = [watch("n1", "n2") for _ in range(4)]
    for one in (stranded, *watches):
        one.wait_for("first")
    rule = control.GateRule(name="r", action=control.GateRule.DROP, percent=100)
    made["n1"].gate(rule)
    assert stranded.process.wait(PATIENCE_S) == 5
    watches += [watch("n1", "n2") for _ in range(4)]
    put(made["n2"], b"second")
    for one in watches:
        one.wait_for("second")


@pytest.mark.parametrize(
    ("timeout_ms", "first_s", "gap_s", "is_stranded"),
    [(500, 3, 0.5, True), (500, 3, 2.5, False), (3000, 3, 0.5, False), (3000, 18, 0.5, True)],
)
def test_client_is_stranded_only_if_it_returns_soon_and_an_election_is_overdue(
    monkeypatch, timeout_ms, first_s, gap_s, is_stranded
):
    times_s = (first_s + number * gap_s for number in range(STRANDED_REFUSAL_COUNT))
    monkeypatch.setattr(pulse, "time", SimpleNamespace(monotonic=times_s.__next__))
    replica = Cluster(election_timeout_ms=timeout_ms)[1]
    cut_off = pulse.Pulse(SimpleNamespace(replica=replica))
    monkeypatch.setattr(cut_off, "_is_cut_off", True)
    *earlier, last = (cut_off.count_refusal("client") for _ in range(STRANDED_REFUSAL_COUNT))
    assert (any(earlier), last) == (False, is_stranded)
