"""Manual delivery on real nodes: messages and timers move only on command."""

import asyncio
import signal
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Final, cast

import grpc
import pytest

from node.log import EventId
from node.runtime.exit_codes import EXIT_DISK_FAILED
from node.single.driver import Driver
from node.single.inputs import Arrival, Reply
from node.single.manual_codec import message_in, message_out
from node.single.manual_transport import ManualDelivery
from node.wire import control_pb2, paxos_pb2
from paxos.events import event_id_of
from paxos.protocol import (
    Accept,
    Accepted,
    Ballot,
    Learn,
    Learned,
    Message,
    Nack,
    Prepare,
    Promise,
    Proposal,
    Status,
)
from tests.support.node_cluster import PATIENCE_S, Cluster, Node, cluster, prepare

ARM: Final = control_pb2.ArmFailpointRequest
CHOSEN: Final = paxos_pb2.ProposeReply.CHOSEN
FIRST: Final = Ballot(1, 1)


@pytest.fixture
def three(tmp_path: Path) -> Iterator[Cluster]:
    """Three nodes under manual delivery, whose timers would otherwise expire at once."""
    with cluster(
        tmp_path,
        PAXOS_UNSAFE_MANUAL="yes",
        PAXOS_PATIENCE_MS="1",
        PAXOS_LEARN_INTERVAL_MS="1",
    ) as made:
        made.start()
        yield made


class ManualNetwork:
    """Collector of the nodes' sent messages, which the test then delivers."""

    def __init__(self, nodes: Cluster) -> None:
        self._nodes = nodes
        self._taken: dict[str, int] = {}

    def settle(self, name: str) -> list[control_pb2.HandedMessage]:
        """Wait until a node is idle, and return what it has sent."""
        messages: list[control_pb2.HandedMessage] = []
        while True:
            reply = ask_to_settle(self._nodes[name], self._taken.get(name, 0))
            messages.extend(reply.messages)
            if reply.messages:
                self._taken[name] = reply.messages[-1].number
            if reply.at_rest:
                return messages

    def deliver(self, message: control_pb2.HandedMessage) -> list[control_pb2.HandedMessage]:
        """Deliver a message, and return what its recipient sends in response."""
        node = self._nodes[f"n{message.to}"]
        deliver(node, message)
        return self.settle(node.name)


def ask_to_settle(node: Node, taken: int) -> control_pb2.SettleReply:
    """Call Settle once, which may return only some of the messages."""
    return node.control.Settle(control_pb2.SettleRequest(taken=taken), timeout=PATIENCE_S)


def deliver(node: Node, message: control_pb2.HandedMessage) -> None:
    """Deliver a message to a node."""
    node.control.Deliver(control_pb2.DeliverRequest(message=message), timeout=PATIENCE_S)


def kinds(messages: Sequence[control_pb2.HandedMessage]) -> list[tuple[str, int]]:
    """Return the kind and recipient of each message."""
    return [(message.kind, message.to) for message in messages]


def test_value_is_chosen_by_manual_delivery(three: Cluster) -> None:
    network, n1 = ManualNetwork(three), three["n1"]
    with ThreadPoolExecutor(1) as client:
        asked = client.submit(n1.propose, 1, "apple")
        n1.wait_for("propose_received", instance=1)
        prepares = network.settle("n1")
        assert kinds(prepares) == [("prepare", 1), ("prepare", 2), ("prepare", 3)]
        promises = [*network.deliver(prepares[1]), *network.deliver(prepares[0])]
        assert kinds(promises) == [("promise", 1), ("promise", 1)]
        assert network.deliver(promises[0]) == []
        accepts = network.deliver(promises[1])
        assert kinds(accepts) == [("accept", 1), ("accept", 2), ("accept", 3)]
        replies = [*network.deliver(accepts[1]), *network.deliver(accepts[0])]
        assert network.deliver(replies[0]) == []
        learns = network.deliver(replies[1])
        assert kinds(learns) == [("learn", 2), ("learn", 3)]
        reply = asked.result(PATIENCE_S)
    assert (reply.outcome, reply.value) == (CHOSEN, b"apple")
    sent = n1.events("accept_sent", to="n2")[0]
    received = three["n2"].events("accept_received")
    assert [event["cause"] for event in received] == [event_id_of(sent)]
    assert not three["n3"].events("prepare_received")
    for node in three.nodes.values():
        assert not node.events("timeout_fired")
        assert not node.events("status_sent")


def test_message_outlives_its_sender_and_can_be_delivered_twice(three: Cluster) -> None:
    """The orchestrator holds the message, so the sender's crash does not affect it."""
    network, n1, n2 = ManualNetwork(three), three["n1"], three["n2"]
    with ThreadPoolExecutor(1) as client:
        asked = client.submit(n1.propose, 1, "apple")
        n1.wait_for("propose_received", instance=1)
        prepares = network.settle("n1")
        n1.kill()
        with pytest.raises(grpc.RpcError):
            asked.result(PATIENCE_S)
    first, second = network.deliver(prepares[1]), network.deliver(prepares[1])
    assert kinds([*first, *second]) == [("promise", 1), ("promise", 1)]
    causes = [event["cause"] for event in n2.events("prepare_received")]
    assert causes == [prepares[1].line] * 2
    assert len(n2.events("state_persisted")) == 1


class Finishing:
    """A driver that replies and becomes idle in the same loop iteration: the worst case."""

    def __init__(self) -> None:
        self.is_idle = False

    def put(self, arrival: Arrival) -> None:
        """Reply in the iteration in which Settle checks for messages."""
        loop = asyncio.get_running_loop()
        loop.call_soon(self._answer, arrival)

    def _answer(self, arrival: Arrival) -> None:
        assert arrival.reply is not None
        arrival.reply.set_result(Reply(Promise(1, FIRST, None), EventId("n2", 1, 7)))
        self.is_idle = True


def test_settle_does_not_report_idle_before_the_reply() -> None:
    message = message_out(Prepare(1, FIRST))
    message.source, message.to, message.line = 1, 2, "n1/1/1"

    async def deliver_and_settle() -> tuple[list[control_pb2.HandedMessage], bool]:
        kept = ManualDelivery(2, (1, 2, 3))
        kept.serve(cast(Driver, Finishing()))
        kept.deliver(message)
        return await kept.collect(0)

    messages, at_rest = asyncio.run(deliver_and_settle())
    assert kinds(messages) == [("promise", 1)]
    assert not at_rest


def test_timer_fires_on_command(three: Cluster) -> None:
    network, n1 = ManualNetwork(three), three["n1"]
    with ThreadPoolExecutor(1) as client:
        asked = client.submit(n1.propose, 1, "apple")
        n1.wait_for("propose_received", instance=1)
        network.settle("n1")
        timers = {timer.timer: timer for timer in ask_to_settle(n1, 3).timers}
        fire = control_pb2.FireRequest(timer=timers["patience"])
        n1.control.Fire(fire, timeout=PATIENCE_S)
        network.settle("n1")
        fired = n1.wait_for("timeout_fired", timer="patience")
        assert fired["reachable"] == ["n2", "n3"]
        with pytest.raises(grpc.RpcError) as again:
            n1.control.Fire(fire, timeout=PATIENCE_S)
        assert "no timer 'patience' 1 of instance 1 is set" in (again.value.details() or "")
        retry = next(t for t in ask_to_settle(n1, 3).timers if t.timer == "retry")
        n1.control.Fire(control_pb2.FireRequest(timer=retry), timeout=PATIENCE_S)
        again_asked = network.settle("n1")
        assert {(m.kind, m.ballot.round) for m in again_asked} == {("prepare", 2)}
        n1.kill()
        with pytest.raises(grpc.RpcError):
            asked.result(PATIENCE_S)


def test_failpoint_waits_until_sent_messages_are_collected(three: Cluster) -> None:
    """A sent reply must not be lost with its process."""
    network, n1, n2 = ManualNetwork(three), three["n1"], three["n2"]
    with ThreadPoolExecutor(1) as client:
        asked = client.submit(n1.propose, 1, "apple")
        n1.wait_for("propose_received", instance=1)
        prepares = network.settle("n1")
        n2.arm(ARM.AFTER_REPLY, "prepare", power=True)
        deliver(n2, prepares[1])
        promises = ask_to_settle(n2, 0).messages
        assert kinds(promises) == [("promise", 1)]
        assert not n2.events("failpoint_hit")
        with pytest.raises(grpc.RpcError):
            ask_to_settle(n2, promises[0].number)
        assert n2.ended() == -signal.SIGKILL
        assert n2.logged[-1]["event"] == "failpoint_hit"
        assert n2.logged[-1]["power"]
        assert network.deliver(promises[0]) == []
        n1.wait_for("promise_received", source="n2")
        n1.kill()
        with pytest.raises(grpc.RpcError):
            asked.result(PATIENCE_S)


def test_manual_node_rejects_direct_protocol_calls(three: Cluster) -> None:
    """Such calls would change the node's state outside the orchestrator's control."""
    with pytest.raises(grpc.RpcError) as refused:
        prepare(three["n1"], 1, 3)
    assert refused.value.code() is grpc.StatusCode.FAILED_PRECONDITION
    assert not three["n1"].events("prepare_received")


@pytest.mark.parametrize(
    ("changed", "sentence"),
    [
        ({"to": 2}, "the message is for 2, not for this node"),
        ({"source": 9}, "source is 9, but it must be a member"),
        ({"kind": "probe"}, "unknown message kind 'probe'"),
        ({"line": "n2/0/1"}, "line is 'n2/0/1'"),
        ({"instance": 0}, "instance is 0"),
    ],
)
def test_malformed_delivery_is_rejected(
    three: Cluster, changed: dict[str, object], sentence: str
) -> None:
    message = control_pb2.HandedMessage(
        **{"source": 2, "to": 1, "kind": "learned", "instance": 1, "line": "n2/1/1", **changed}  # type: ignore[arg-type] # They fit by name.
    )
    with pytest.raises(grpc.RpcError) as refused:
        deliver(three["n1"], message)
    assert (refused.value.details() or "").startswith(sentence)


@pytest.mark.parametrize(
    "message",
    [
        Prepare(1, FIRST),
        Promise(1, FIRST, None),
        Promise(1, FIRST, Proposal(Ballot(0, 2), "apple")),
        Accept(1, FIRST, "apple"),
        Accepted(1, FIRST, ""),
        Nack(1, FIRST, Ballot(2, 3)),
        Learn(1, FIRST, "täglich", (1, 2)),
        Learned(1),
        Status(1),
    ],
)
def test_manual_codec_round_trips(message: Message) -> None:
    assert message_in(message_out(message)) == message


def test_normal_node_rejects_unsafe_calls(tmp_path: Path) -> None:
    with cluster(tmp_path) as made:
        control = made["n1"].start().control
        for call, request in (
            (control.Settle, control_pb2.SettleRequest()),
            (control.Deliver, control_pb2.DeliverRequest()),
            (control.Fire, control_pb2.FireRequest()),
            (control.FailDisk, control_pb2.FailDiskRequest()),
        ):
            with pytest.raises(grpc.RpcError) as refused:
                call(request, timeout=PATIENCE_S)  # type: ignore[arg-type] # Each takes its own.
            assert refused.value.code() is grpc.StatusCode.FAILED_PRECONDITION
            assert "start this node with PAXOS_UNSAFE_" in (refused.value.details() or "")


def test_failed_sync_stops_the_node(tmp_path: Path) -> None:
    with cluster(tmp_path, PAXOS_UNSAFE_FAULTS="yes") as made:
        n1 = made["n1"].start()
        assert prepare(n1, 1, 3).HasField("promise")
        n1.control.FailDisk(
            control_pb2.FailDiskRequest(fault=control_pb2.FailDiskRequest.FAIL_SYNC),
            timeout=PATIENCE_S,
        )
        with pytest.raises(grpc.RpcError):
            prepare(n1, 1, 5)
        assert n1.ended() == EXIT_DISK_FAILED
        assert not n1.events("promise_sent", ballot="5.g1")


@pytest.mark.parametrize("is_replaced", [True, False], ids=["replaced", "deleted"])
def test_node_stops_before_it_replies_if_its_open_segment_is_gone(tmp_path, is_replaced):
    with cluster(tmp_path) as made:
        n1 = made["n1"].start()
        assert prepare(n1, 1, 3).HasField("promise")
        segment = max(n1.state_dir.glob("segment-*"))
        content = segment.read_bytes()
        segment.unlink()
        if is_replaced:
            segment.write_bytes(content)
        with pytest.raises(grpc.RpcError):
            prepare(n1, 1, 5)
        assert n1.ended() == EXIT_DISK_FAILED
        assert not n1.events("promise_sent", ballot="5.g1")
        assert segment.name in str(n1.logged[-1])
        if is_replaced:
            assert prepare(n1.start(), 1, 2).HasField("nack")


def test_torn_record_is_truncated_at_the_next_start(tmp_path: Path) -> None:
    with cluster(tmp_path, PAXOS_UNSAFE_FAULTS="yes") as made:
        n1 = made["n1"].start()
        assert prepare(n1, 1, 3).HasField("promise")
        n1.control.FailDisk(
            control_pb2.FailDiskRequest(fault=control_pb2.FailDiskRequest.TEAR),
            timeout=PATIENCE_S,
        )
        n1.arm(ARM.BEFORE_SYNC, "prepare", power=True)
        with pytest.raises(grpc.RpcError):
            prepare(n1, 1, 5)
        assert n1.ended() == -signal.SIGKILL
        n1.start()
        assert n1.wait_for("tail_cut")["bytes"] == 1
        assert n1.wait_for("state_recovered", instance=1)["promised"] == "3.g1"
