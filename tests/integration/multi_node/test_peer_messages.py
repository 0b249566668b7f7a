"""A Multi-Paxos node process that gets invalid and very large messages from a peer."""

import signal

import grpc
import pytest

from node.multi.codec import encode, stream_limit_bytes
from node.multi.snapshots import snapshot_limit_bytes
from node.wire import paxos_pb2
from node.wire.peers_pb2 import OneWay, Parcel
from paxos.multi_protocol.commands import MAX_BATCH_BYTES
from paxos.multi_protocol.data import MAX_VALUE_BYTES
from paxos.multi_protocol.messages import Accept, Entries, Have, Prepare, Snapshot
from paxos.multi_protocol.store import Store
from paxos.protocol import Ballot
from tests.support.multi.nodes import FakePeer, get, multi_cluster, put, putter, start_put, state


@pytest.fixture
def made(tmp_path):
    """n1 runs, and the test speaks for n3."""
    with multi_cluster(tmp_path) as nodes:
        nodes.peer = FakePeer(nodes["n1"].start(), 3)
        yield nodes
        nodes.peer.close()


def padded(text, size):
    """Return JSON of exactly this size."""
    return text + " " * (size - len(text))


def test_invalid_messages_are_logged_and_change_nothing(made):
    node = made["n1"]
    invalid = {
        "not JSON": b"\xff",
        "should belong to n3": Prepare(1, Ballot(5, 2)),
        "invalid batch": Accept(1, Ballot(5, 3), '[{"\\ud800":1}]', 0),
        "slots ahead": Accept(900_000_000, Ballot(5, 3), "[]", 0),
        "store has invalid": Snapshot(9, "{}"),
        "line must be": Parcel(one_way=OneWay(line="n2/1/1", message=encode(Have(0, lacks=True)))),
        "runs Multi-Paxos": Parcel(prepare=paxos_pb2.PrepareRequest(instance=1, source=3)),
    }
    for reason, message in invalid.items():
        made.peer.send(message)
        assert reason in node.events("request_refused")[-1]["reason"]
    assert (state(node).promised.round, state(node).applied_slot) == (0, 0)
    made["n2"].start()
    assert put(node, "a", "1") == 2


def test_stream_of_a_non_member_is_rejected(made):
    """Multi-Paxos has no guests."""
    outsider = FakePeer(made["n1"], 4)
    assert outsider.call.exception().code() is grpc.StatusCode.INVALID_ARGUMENT
    outsider.close()


def test_messages_at_the_size_limits_are_taken_and_larger_ones_are_not(made):
    node, peer, store = made["n1"], made.peer, Store().dump()
    for extra, applied in ((1, 0), (0, 1)):
        peer.send(Entries(1, (padded("[]", MAX_BATCH_BYTES + extra),)))
        assert state(node).applied_slot == applied
    for extra, slots in ((1, []), (0, [2])):
        peer.send(Accept(2, Ballot(1, 3), padded("[]", MAX_BATCH_BYTES + extra), 0))
        assert state(node).accepted_slots == slots
    for extra, applied in ((1, 1), (0, 9)):
        peer.send(Snapshot(9, padded(store, snapshot_limit_bytes(3) + extra)))
        assert state(node).applied_slot == applied
    with pytest.raises((grpc.RpcError, StopIteration)):
        peer.send(Snapshot(10, padded(store, stream_limit_bytes(3))))
    assert state(node).applied_slot == 9


def test_paused_peer_gets_two_windows_of_accepts_and_catches_up_later(tmp_path):
    with multi_cluster(tmp_path) as nodes:
        nodes.start()
        leader, paused = nodes["n1"], nodes["n3"]
        put(leader, "a", "")
        paused._process.send_signal(signal.SIGSTOP)
        method, value = putter(leader), "\0" * MAX_VALUE_BYTES
        calls = [start_put(leader, "a", value, method=method) for _ in range(260)]
        assert all(call.exception() is None for call in calls)
        # As JSON, each value takes 192 KiB.
        assert len(leader.events("multi_accept_sent", to="n3")) < 20
        assert leader.events("multi_ping_sent", to="n3")
        assert not leader.events("call_failed", to="n3", status="RESOURCE_EXHAUSTED")
        paused._process.send_signal(signal.SIGCONT)
        assert get(paused, "a") == value
