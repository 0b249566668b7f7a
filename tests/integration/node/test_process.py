"""Nodes as real processes: decisions, crashes, start-up, shutdown, faults and limits."""

import contextlib
import itertools
import json
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import grpc
import pytest

from node.runtime.exit_codes import (
    EXIT_CONFIGURATION,
    EXIT_DISK_FAILED,
    EXIT_STATE_REFUSED,
    EXIT_STOPPED,
)
from node.wire import control_pb2, control_pb2_grpc, paxos_pb2, paxos_pb2_grpc
from paxos.events import event_id_of
from paxos.events.failpoints import Failpoint
from tests.support.node_cluster import PATIENCE_S, Cluster, Node, accept, cluster, prepare, run_node

ARM = control_pb2.ArmFailpointRequest
RULE = control_pb2.GateRule
CHOSEN = paxos_pb2.ProposeReply.CHOSEN
_FRESH = itertools.count(1)


@pytest.fixture
def lone_node(tmp_path: Path) -> Iterator[Node]:
    """n1 of a three-node cluster. The others are down, and n1 starts no ballot of its own."""
    with cluster(tmp_path, PAXOS_OWN_BALLOTS="no") as made:
        yield made["n1"].start()


@pytest.fixture(scope="module")
def unharmed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three nodes that no test kills."""
    with cluster(tmp_path_factory.mktemp("shared")) as made:
        made.start()
        yield made


@pytest.fixture
def shared(unharmed: Cluster) -> Iterator[Cluster]:
    """The shared three nodes, with no filter rules and all links up."""
    for node in unharmed.nodes.values():
        node.wait_for_links()
    yield unharmed
    for node in unharmed.nodes.values():
        node.gate()


@pytest.fixture
def instance() -> int:
    """The first of a hundred instances that no other test uses."""
    return 100 * next(_FRESH)


@pytest.fixture
def three(tmp_path: Path) -> Iterator[Cluster]:
    """Three nodes with all links up."""
    with cluster(tmp_path) as made:
        made.start()
        yield made


class TestDecisions:
    def test_value_is_chosen_and_every_node_learns_it(self, shared: Cluster, instance: int) -> None:
        """This is §2.2 and §2.3 of "Paxos Made Simple", over gRPC and three disks."""
        reply = shared["n2"].propose(instance, "apple")
        assert (reply.outcome, reply.yours, reply.value) == (CHOSEN, True, b"apple")
        for node in shared.nodes.values():
            event = node.wait_for("value_learned", instance=instance, value="apple")
            assert len(event["acceptors"]) >= 2

    def test_late_client_receives_the_chosen_value(self, shared: Cluster, instance: int) -> None:
        shared["n1"].propose(instance, "apple")
        reply = shared["n3"].propose(instance, "pear")
        assert (reply.outcome, reply.yours, reply.value) == (CHOSEN, False, b"apple")

    def test_proposal_fails_without_a_quorum(self, lone_node: Node) -> None:
        """No Accept was sent, so the failure is definite."""
        reply = lone_node.propose(1, "apple", timeout_ms=600)
        assert reply.outcome == paxos_pb2.ProposeReply.FAILED
        assert "2 of 3 are needed" in reply.reason
        failed = lone_node.wait_for("call_failed", kind="prepare", to="n2")
        assert failed["status"] == "UNAVAILABLE"

    def test_maximum_size_value_is_chosen_and_logged_as_a_digest(
        self, shared: Cluster, instance: int
    ) -> None:
        value = "é" * 32768
        reply = shared["n1"].propose(instance, value)
        assert reply.value == value.encode()
        event = shared["n3"].wait_for("value_learned", instance=instance)
        assert event["value"]["bytes"] == 65536

    def test_restarted_node_learns_missed_decisions(self, three: Cluster) -> None:
        """The proposer is dead, so the node must ask its peers when their links come up."""
        assert three["n3"].kill() == -signal.SIGKILL
        for instance in range(1, 6):
            three["n1"].propose(instance, f"value {instance}")
        for instance in range(1, 6):
            three["n2"].wait_for("value_learned", instance=instance)
        three["n1"].kill()
        three["n3"].start()
        for instance in range(1, 6):
            three["n3"].wait_for("learn_received", instance=instance, source="n2", answer=True)
            three["n3"].wait_for("value_learned", instance=instance, value=f"value {instance}")

    def test_catch_up_fetches_every_status_page(self, tmp_path: Path) -> None:
        with cluster(tmp_path, PAXOS_STATUS_LIMIT_COUNT="2") as made:
            made.start("n1", "n2")
            for instance in (1, 2, 3, 5, 8):
                made["n1"].propose(instance, f"value {instance}")
            for instance in (1, 2, 3, 5, 8):
                made["n2"].wait_for("value_learned", instance=instance)
            made["n1"].kill()
            made["n3"].start()
            for instance in (1, 2, 3, 5, 8):
                made["n3"].wait_for("value_learned", instance=instance)
            assert len(made["n3"].events("status_sent", to="n2")) >= 3

    def test_receive_event_names_its_send_event(self, shared: Cluster, instance: int) -> None:
        shared["n1"].propose(instance, "apple")
        for node in shared.nodes.values():
            node.wait_for("value_learned", instance=instance)
        received = [
            event
            for node in shared.nodes.values()
            for event in list(node.logged)
            if event["event"].endswith("_received") and event.get("instance") == instance
        ]
        # The send event was logged first, but the test may read it later.
        for node in shared.nodes.values():
            node.read_on()
        sent = {
            event_id_of(event): event for node in shared.nodes.values() for event in node.logged
        }
        assert {event["event"] for event in received} >= {"promise_received", "accept_received"}
        for event in received:
            if event["event"] != "propose_received":
                cause = sent[event["cause"]]
                assert cause["node"] == event["source"]
                assert cause["event"] == event["event"].replace("_received", "_sent")


class TestFailpoints:
    @pytest.mark.parametrize(
        ("failpoint", "recovered"),
        [
            (Failpoint.BEFORE_WRITE, "3.g1"),
            (Failpoint.BEFORE_SYNC, "5.g1"),
            (Failpoint.AFTER_SYNC, "5.g1"),
        ],
    )
    def test_sent_promise_survives_a_kill(
        self, lone_node: Node, failpoint: Failpoint, recovered: str
    ) -> None:
        """§2.5. 3.g1 was promised. The kill interrupts the write of 5.g1, before any reply."""
        assert prepare(lone_node, 1, 3).HasField("promise")
        lone_node.arm(ARM.Failpoint.Value(failpoint.name), "prepare")
        with pytest.raises(grpc.RpcError) as caught:
            prepare(lone_node, 1, 5)
        assert caught.value.code() is grpc.StatusCode.UNAVAILABLE
        assert lone_node.ended() == -signal.SIGKILL
        assert lone_node.logged[-1]["event"] == "failpoint_hit"
        assert not lone_node.events("promise_sent", ballot="5.g1")

        lone_node.start()
        assert lone_node.wait_for("state_recovered", instance=1)["promised"] == recovered
        assert prepare(lone_node, 1, 2, source=102).nack.promised.round == int(recovered[0])

    @pytest.mark.parametrize(
        ("failpoint", "recovered"),
        [
            (Failpoint.BEFORE_WRITE, "3.g1"),
            (Failpoint.BEFORE_SYNC, "3.g1"),
            (Failpoint.AFTER_SYNC, "5.g1"),
        ],
    )
    def test_power_loss_undoes_only_unsynced_writes(
        self, lone_node: Node, failpoint: Failpoint, recovered: str
    ) -> None:
        """A kill between the write and the sync keeps the record, but a power loss does not."""
        assert prepare(lone_node, 1, 3).HasField("promise")
        lone_node.arm(ARM.Failpoint.Value(failpoint.name), "prepare", power=True)
        with pytest.raises(grpc.RpcError):
            prepare(lone_node, 1, 5)
        assert lone_node.ended() == -signal.SIGKILL
        assert lone_node.logged[-1]["power"]
        assert not lone_node.events("promise_sent", ballot="5.g1")

        lone_node.start()
        assert not lone_node.events("tail_cut")
        assert lone_node.wait_for("state_recovered", instance=1)["promised"] == recovered

    def test_power_loss_on_command_keeps_promises(self, lone_node: Node) -> None:
        prepare(lone_node, 1, 3)
        with pytest.raises(grpc.RpcError):
            lone_node.control.LosePower(control_pb2.LosePowerRequest(), timeout=PATIENCE_S)
        assert lone_node.ended() == -signal.SIGKILL
        assert (lone_node.logged[-1]["event"], lone_node.logged[-1]["bytes"]) == ("power_lost", 0)
        lone_node.start()
        assert lone_node.wait_for("state_recovered", instance=1)["promised"] == "3.g1"

    def test_after_reply_failpoint_fires_after_the_reply_arrives(self, lone_node: Node) -> None:
        lone_node.arm(ARM.AFTER_REPLY, "prepare")
        assert prepare(lone_node, 1, 3).HasField("promise")
        assert lone_node.ended() == -signal.SIGKILL
        assert [event["event"] for event in lone_node.logged][-1] == "failpoint_hit"

    def test_accepted_value_survives_a_kill_after_the_sync(self, lone_node: Node) -> None:
        prepare(lone_node, 1, 3)
        lone_node.arm(ARM.AFTER_SYNC, "accept", instance=1)
        with pytest.raises(grpc.RpcError):
            accept(lone_node, 1, 3, "apple")
        assert lone_node.ended() == -signal.SIGKILL
        assert lone_node.events("state_persisted", record="acceptor")[-1]["accepted"] is not None

        lone_node.start()
        assert prepare(lone_node, 1, 9).promise.accepted.value == b"apple"

    def test_failpoint_ignores_other_instances_and_kinds(self, lone_node: Node) -> None:
        lone_node.arm(ARM.BEFORE_WRITE, "prepare", instance=2)
        lone_node.arm(ARM.BEFORE_WRITE, "accept", instance=1)
        assert prepare(lone_node, 1, 3).HasField("promise")
        info = lone_node.control.Info(control_pb2.InfoRequest())
        assert list(info.failpoints) == ["BEFORE_WRITE", "BEFORE_WRITE"]
        lone_node.control.DisarmFailpoints(control_pb2.DisarmFailpointsRequest())
        assert prepare(lone_node, 2, 3).HasField("promise")

    def test_killed_proposer_never_reuses_its_ballot(self, three: Cluster) -> None:
        """R3: a round is synced before it is used, so the next one is higher.

        The first Accept reached n1 itself, so n1 must propose that value again.
        """
        n1 = three["n1"]
        n1.arm(ARM.BETWEEN_SENDS, "accept", instance=1)
        with pytest.raises(grpc.RpcError):
            n1.propose(1, "apple")
        assert n1.ended() == -signal.SIGKILL
        assert [event["to"] for event in n1.events("accept_sent")] == ["n1"]
        assert n1.events("accepted_sent", ballot="1.n1")

        # With n3 down, every majority includes n1's own acceptor.
        three["n3"].kill()
        n1.start()
        n1.wait_for("link_up", peer="n2")
        reply = n1.propose(1, "pear")
        assert (reply.outcome, reply.value) == (CHOSEN, b"apple")
        assert n1.events("prepare_sent")[0]["ballot"] == "2.n1"

    def test_between_sends_failpoint_delivers_only_the_first_message(self, three: Cluster) -> None:
        n1 = three["n1"]
        n1.arm(ARM.BETWEEN_SENDS, "learn")
        with pytest.raises(grpc.RpcError):
            n1.propose(1, "apple")
        assert n1.ended() == -signal.SIGKILL
        three["n2"].wait_for("learn_received", source="n1")
        assert not three["n3"].events("learn_received", source="n1")

    def test_failpoint_does_not_fire_again_while_the_node_is_dying(self, three: Cluster) -> None:
        """The first Prepare is held, so n1 stays alive and starts a ballot in another instance."""
        n1 = three["n1"]
        n1.gate(control_pb2.GateRule(name="hold", action="HOLD", kinds=["prepare"]))
        n1.arm(ARM.BETWEEN_SENDS, "prepare")
        for instance in (1, 2):
            n1.propose(instance, "apple", timeout_ms=1)
        assert [event["instance"] for event in n1.events("prepare_sent")] == [1, 2, 2, 2]
        with contextlib.suppress(grpc.RpcError):  # n1 may die before it replies.
            n1.release(n1.held(1, 1)[0].number)
        assert n1.ended() == -signal.SIGKILL
        assert [event["instance"] for event in n1.events("failpoint_hit")] == [1]


class TestStart:
    def test_log_starts_with_the_recovered_state(self, lone_node: Node) -> None:
        prepare(lone_node, 4, 3)
        accept(lone_node, 4, 3, "apple")
        prepare(lone_node, 2, 8)
        lone_node.kill()
        lone_node.start()
        assert [event["event"] for event in lone_node.logged[:4]] == [
            "node_started",
            "state_recovered",
            "state_recovered",
            "node_ready",
        ]
        assert lone_node.logged[0]["incarnation"] == 2
        assert {event["instance"]: event["promised"] for event in lone_node.logged[1:3]} == {
            2: "8.g1",
            4: "3.g1",
        }
        lone_node.wait_for("instance_resumed", instance=2)
        lone_node.wait_for("instance_resumed", instance=4)

    def test_missing_health_directory_is_rejected_before_touching_the_disk(
        self, lone_node: Node, tmp_path: Path
    ) -> None:
        lone_node.terminate()
        before = _content(lone_node.state_dir)
        lone_node.start("--health-file", str(tmp_path / "none" / "healthy"), ready=False)
        assert lone_node.ended() == 2
        assert lone_node.errors.startswith(
            "error: PAXOS_HEALTH_FILE must be in a directory that exists"
        )
        assert _content(lone_node.state_dir) == before

    def test_second_process_on_a_directory_is_rejected(
        self, lone_node: Node, tmp_path: Path
    ) -> None:
        """The second process would overwrite the promises of the first."""
        with cluster(tmp_path / "other") as other:
            second = other["n1"]
            second.start(ready=False, PAXOS_STATE_DIR=str(lone_node.state_dir))
            assert second.ended() == EXIT_STATE_REFUSED
            assert "in use by another process" in second.errors

    def test_directory_of_another_cluster_is_rejected(self, tmp_path: Path) -> None:
        with cluster(tmp_path) as made:
            n1 = made["n1"]
            before = _content(n1.state_dir)
            n1.start(ready=False, PAXOS_CLUSTER="another")
            assert n1.ended() == EXIT_STATE_REFUSED
            assert "'test'" in n1.errors
            assert "'another'" in n1.errors
            assert _content(n1.state_dir) == before

    def test_changed_member_list_is_rejected(self, tmp_path: Path) -> None:
        """A three-node cluster restarted with five could choose two values."""
        with cluster(tmp_path, 5) as made:
            n1 = made["n1"]
            n1.start(
                ready=False,
                PAXOS_MEMBERS="n1,n2,n3",
                PAXOS_PEERS="n2=127.0.0.1:1,n3=127.0.0.1:1",
            )
            assert n1.ended() == EXIT_STATE_REFUSED
            assert "members" in n1.errors

    def test_empty_directory_is_rejected(self, tmp_path: Path) -> None:
        """A node never formats its disk, because a lost disk must not look like a new one."""
        with cluster(tmp_path) as made:
            n1 = made["n1"]
            empty = tmp_path / "empty"
            empty.mkdir()
            for directory in (empty, tmp_path / "missing"):
                n1.start(ready=False, PAXOS_STATE_DIR=str(directory))
                assert n1.ended() == EXIT_STATE_REFUSED
                assert str(directory) in n1.errors

    def test_damaged_file_is_rejected(self, lone_node: Node) -> None:
        prepare(lone_node, 1, 3)
        lone_node.kill()
        segment = lone_node.state_dir / "segment-000001.jsonl"
        data = segment.read_bytes()
        assert b"3.g1" in data
        segment.write_bytes(data.replace(b"3.g1", b"1.g1"))
        lone_node.start(ready=False)
        assert lone_node.ended() == EXIT_STATE_REFUSED
        assert "segment-000001.jsonl" in lone_node.errors
        assert lone_node.logged == []

    def test_address_in_use_is_reported_before_touching_the_disk(self, lone_node: Node) -> None:
        lone_node.kill()
        before = _content(lone_node.state_dir)
        host, port = lone_node.address.split(":")
        with socket.socket() as taken:
            taken.bind((host, int(port)))
            taken.listen()
            lone_node.start(ready=False)
            assert lone_node.ended() == EXIT_CONFIGURATION
        assert "PAXOS_LISTEN" in lone_node.errors
        assert _content(lone_node.state_dir) == before

    def test_read_prints_the_state_directory(self, lone_node: Node) -> None:
        prepare(lone_node, 1, 3)
        accept(lone_node, 1, 3, "apple")
        report = json.loads(run_node("read", str(lone_node.state_dir)).stdout)
        assert (report["node"], report["members"], report["incarnation"]) == (
            "n1",
            ["n1", "n2", "n3"],
            1,
        )
        assert report["instances"] == [
            {
                "instance": 1,
                "promised": "3.g1",
                "accepted": {"ballot": "3.g1", "value": "apple"},
                "round": -1,
                "learned": None,
            }
        ]


class TestStop:
    def test_sigterm_stops_the_node_cleanly(self, lone_node: Node) -> None:
        assert lone_node.terminate() == EXIT_STOPPED
        assert lone_node.logged[-1]["event"] == "node_stopped"
        assert "SIGTERM" in lone_node.logged[-1]["reason"]

    def test_shutdown_replies_before_the_node_exits(self, lone_node: Node) -> None:
        lone_node.control.Shutdown(control_pb2.ShutdownRequest(), timeout=PATIENCE_S)
        assert lone_node.ended() == EXIT_STOPPED
        assert lone_node.logged[-1]["event"] == "node_stopped"

    def test_waiting_client_gets_an_unknown_outcome_at_shutdown(self, lone_node: Node) -> None:
        call = lone_node.paxos.Propose.future(
            paxos_pb2.ProposeRequest(instance=1, value=b"apple"), timeout=PATIENCE_S
        )
        lone_node.wait_for("propose_received")
        assert lone_node.terminate() == EXIT_STOPPED
        error = call.exception()
        assert isinstance(error, grpc.RpcError)
        assert error.code() is grpc.StatusCode.UNAVAILABLE
        assert "unknown" in (error.details() or "")

    def test_node_exits_if_it_cannot_log(self, tmp_path: Path) -> None:
        """A node must not act without a record."""
        with cluster(tmp_path) as made, Path(os.devnull).open("rb") as read_only:
            done = subprocess.run(
                [sys.executable, "-m", "node", "serve"],
                env={**os.environ, **made["n1"].environment},
                stdin=subprocess.DEVNULL,
                stdout=read_only,
                stderr=subprocess.PIPE,
                timeout=PATIENCE_S,
                check=False,
            )
        assert done.returncode == EXIT_DISK_FAILED
        assert b"cannot write the log" in done.stderr

    def test_health_file_is_fresh_while_the_node_runs(self, tmp_path: Path) -> None:
        file = tmp_path / "serving"
        with cluster(tmp_path / "state") as made:
            node = made["n1"].start(PAXOS_HEALTH_FILE=str(file), PAXOS_HEALTH_INTERVAL_MS="10")
            first = _touched(file, after_ns=0)
            _touched(file, after_ns=first)
            assert node.terminate() == EXIT_STOPPED
            assert not file.exists()


class TestGate:
    def test_one_way_cut_drops_requests_but_not_replies(
        self, shared: Cluster, instance: int
    ) -> None:
        n1, n2, n3 = shared.nodes.values()
        n1.gate(RULE(name="one way", action=RULE.CUT, source=1, to=2))
        n1.wait_for("link_down", peer="n2", reason="the gate's rule one way cuts it")
        assert n1.propose(instance, "apple").outcome == CHOSEN
        n1.wait_for("message_dropped", kind="prepare", to="n2", rule="one way")
        n3.wait_for("value_learned", instance=instance)
        assert not n2.events("prepare_received", source="n1", instance=instance)

        assert not _probe(n1, 2).answered
        assert _probe(n2, 1).status == "OK"

    def test_healed_link_triggers_catch_up(self, three: Cluster) -> None:
        n1, n2, n3 = three.nodes.values()
        for node in (n1, n2):
            node.gate(RULE(name="cut", action=RULE.CUT, source=node.id, to=3))
        n3.gate(
            RULE(name="from", action=RULE.CUT, to=3),
            RULE(name="to", action=RULE.CUT, source=3),
        )
        n1.propose(1, "apple")
        n2.wait_for("value_learned", instance=1)
        n1.kill()
        n2.gate()
        n3.gate()
        n3.wait_for("value_learned", instance=1, value="apple")

    def test_held_message_continues_when_released(self, shared: Cluster, instance: int) -> None:
        n1 = shared["n1"]
        n1.gate(RULE(name="accepts", action=RULE.HOLD, source=1, kinds=["accept"]))
        call = n1.paxos.Propose.future(
            paxos_pb2.ProposeRequest(instance=instance, value=b"apple", timeout_ms=20_000),
            timeout=PATIENCE_S,
        )
        held = n1.held(instance, 3)
        assert [(message.to, message.kind, message.rule) for message in held] == [
            (1, "accept", "accepts"),
            (2, "accept", "accepts"),
            (3, "accept", "accepts"),
        ]
        n1.gate()
        assert list(n1.held(instance, 3)) == list(held)
        n1.release(held[2].number, held[1].number)
        reply = call.result()
        assert (reply.outcome, reply.value) == (CHOSEN, b"apple")
        released = n1.events("message_released", instance=instance)
        assert [event["to"] for event in released] == ["n3", "n2"]

    def test_held_message_outlives_its_ballot(self, shared: Cluster, instance: int) -> None:
        n1, n2, _ = shared.nodes.values()
        n1.gate(RULE(name="hold", action=RULE.HOLD, source=1, to=2, kinds=["accept"]))
        n1.propose(instance, "apple")
        (held,) = n1.held(instance, 1)
        prepare(n2, instance, 40)
        n1.release(held.number)
        n2.wait_for("nack_sent", instance=instance, to="n1", ballot="1.n1", promised="40.g1")

    def test_dropped_and_delayed_messages_are_logged(self, shared: Cluster, instance: int) -> None:
        n1 = shared["n1"]
        n1.gate(
            RULE(name="lossy", action=RULE.DROP, percent=50, source=1, to=2),
            RULE(name="slow", action=RULE.DELAY, delay_ms=1, delay_most_ms=5, source=3),
        )
        for number in range(instance, instance + 10):
            assert n1.propose(number, "apple", 20_000).outcome == CHOSEN
        n1.wait_for("message_dropped", rule="lossy", to="n2")
        # n3 receives every request, but need not be in the majority, so it may reply later.
        for kind in ("promise", "accepted"):
            n1.wait_for("message_delayed", rule="slow", source="n3", kind=kind)
        delayed = n1.events("message_delayed", rule="slow", source="n3")
        assert all(1 <= event["delay_ms"] <= 5 for event in delayed)

    def test_probe_reports_its_result(self, three: Cluster) -> None:
        n1 = three["n1"]
        assert _probe(n1, 2).status == "OK"
        n1.gate(RULE(name="replies", action=RULE.CUT, source=2, to=1))
        assert _probe(n1, 2).status == "lost by a rule of the gate"
        n1.gate(RULE(name="still", action=RULE.HOLD, kinds=["probe"]))
        assert "still" in _probe(n1, 2).status
        n1.gate()
        three["n2"].kill()
        n1.wait_for("link_down", where=lambda event: "the connection is" in event["reason"])
        assert _probe(n1, 2).status == "UNAVAILABLE"


class TestControl:
    def test_info_reports_identity_faults_and_settings(
        self, shared: Cluster, instance: int
    ) -> None:
        n1 = shared["n1"]
        n1.propose(instance, "apple")
        rule = RULE(name="late", action=RULE.HOLD, to=2, first_instance=5, last_instance=9)
        n1.gate(rule)
        info = n1.control.Info(control_pb2.InfoRequest())
        assert (info.node_id, info.cluster, list(info.members)) == (1, "test", [1, 2, 3])
        assert (info.incarnation, info.highest_instance) == (1, instance)
        assert list(info.links_up) == [2, 3]
        assert list(info.gate) == [rule]
        assert info.variant == ""
        n1.wait_for("gate_changed", where=lambda event: event["rules"] and event["seq"] <= info.seq)

    def test_settings_apply_to_a_range_of_instances(self, shared: Cluster, instance: int) -> None:
        n2 = shared["n2"]
        settings = control_pb2.Settings(number_scheme="ranges", backoff=False)
        n2.control.Configure(
            control_pb2.ConfigureRequest(
                first_instance=instance, last_instance=instance, settings=settings
            )
        )
        n2.wait_for(
            "settings_changed",
            first_instance=instance,
            settings={"number_scheme": "ranges", "backoff": False},
        )
        assert n2.propose(instance, "apple").ballot.round == 1000
        assert n2.propose(instance + 1, "apple").ballot.round == 1

    def test_control_is_not_served_on_the_peer_address(self, shared: Cluster) -> None:
        """Otherwise any peer could kill any node."""
        channel = shared["n1"].channel(shared["n1"].address)
        stub = control_pb2_grpc.ControlStub(channel)
        with pytest.raises(grpc.RpcError) as caught:
            stub.Shutdown(control_pb2.ShutdownRequest(), timeout=PATIENCE_S)
        assert caught.value.code() is grpc.StatusCode.UNIMPLEMENTED

    def test_clients_can_use_the_control_address(self, shared: Cluster, instance: int) -> None:
        n1 = shared["n1"]
        stub = paxos_pb2_grpc.PaxosStub(n1.channel(n1.control_address))
        request = paxos_pb2.ProposeRequest(instance=instance, value=b"apple")
        assert stub.Propose(request, timeout=PATIENCE_S).outcome == CHOSEN


class TestVariants:
    def test_reply_before_write_variant_replies_before_the_write(self, tmp_path: Path) -> None:
        with cluster(tmp_path) as made:
            n1 = made["n1"].start("--unsafe-variant", "reply-before-write")
            assert n1.logged[0]["variant"] == "reply-before-write"
            n1.arm(ARM.BEFORE_WRITE, "prepare")
            assert prepare(n1, 1, 3).HasField("promise")
            assert n1.ended() == -signal.SIGKILL
            n1.start()
            assert prepare(n1, 1, 2, source=102).HasField("promise")

    def test_unknown_variant_is_rejected_by_name(self, tmp_path: Path) -> None:
        with cluster(tmp_path) as made:
            n1 = made["n1"].start(ready=False, PAXOS_UNSAFE_VARIANT="better")
            assert n1.ended() == EXIT_CONFIGURATION
            assert "PAXOS_UNSAFE_VARIANT" in n1.errors
            assert "reply-before-write" in n1.errors


class TestLimits:
    def test_client_disconnect_does_not_cancel_its_step(
        self, shared: Cluster, instance: int
    ) -> None:
        """The disconnect cancels the handler, but the driver is a separate task."""
        n1 = shared["n1"]
        n1.gate(RULE(name="accepts", action=RULE.HOLD, source=1, kinds=["accept"]))
        request = paxos_pb2.ProposeRequest(instance=instance, value=b"apple")
        call = n1.paxos.Propose.future(request, timeout=PATIENCE_S)
        held = n1.held(instance, 3)
        call.cancel()
        n1.release(*(message.number for message in held))
        n1.wait_for("value_learned", instance=instance, value="apple")

    def test_clients_beyond_the_propose_limit_are_rejected(self, tmp_path: Path) -> None:
        with cluster(tmp_path) as made:
            n1 = made["n1"].start(PAXOS_PROPOSE_LIMIT_COUNT="1")
            request = paxos_pb2.ProposeRequest(instance=1, value=b"apple", timeout_ms=20_000)
            waiting = n1.paxos.Propose.future(request, timeout=PATIENCE_S)
            n1.wait_for("propose_received")
            with pytest.raises(grpc.RpcError) as caught:
                n1.propose(1, "pear")
            assert caught.value.code() is grpc.StatusCode.RESOURCE_EXHAUSTED
            waiting.cancel()

    def test_instances_beyond_the_limit_are_rejected(self, tmp_path: Path) -> None:
        with cluster(tmp_path) as made:
            n1 = made["n1"].start(PAXOS_INSTANCE_LIMIT_COUNT="2")
            prepare(n1, 1, 1)
            prepare(n1, 2, 1)
            with pytest.raises(grpc.RpcError) as caught:
                prepare(n1, 3, 1)
            assert caught.value.code() is grpc.StatusCode.RESOURCE_EXHAUSTED
            assert prepare(n1, 1, 2).HasField("promise")


def _probe(node: Node, to: int) -> control_pb2.ProbeReply:
    return node.control.Probe(
        control_pb2.ProbeRequest(to=to, timeout_ms=20_000), timeout=PATIENCE_S
    )


def _content(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir() if path.name != "lock"}


def _touched(file: Path, after_ns: int) -> int:
    """Wait until a file is newer than ``after_ns``, and return its modification time."""
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        try:
            touched_ns = file.stat().st_mtime_ns
        except FileNotFoundError:
            continue
        if touched_ns > after_ns:
            return touched_ns
    raise AssertionError(f"{file} was not touched")
