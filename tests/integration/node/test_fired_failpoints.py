"""A failpoint that has fired cannot be disarmed, and the lab restarts the node that it kills."""

import contextlib
import os
import sys
from subprocess import DEVNULL, PIPE, Popen

import pytest

from node.wire import control_pb2, paxos_pb2
from orchestrator.backends.base import Condition
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness.runner import Runner
from orchestrator.results.writer import collect
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from paxos.runner.faults import Faults
from tests.support.multi.nodes import multi_cluster, start_put
from tests.support.node_cluster import PATIENCE_S, cluster

NODE_WITH_HANGING_WRITE = """
import asyncio, runpy, sys
from node.state.io_thread import DiskThread

async def hang(*_):
    print("writing", file=sys.stderr, flush=True)
    await asyncio.Event().wait()

DiskThread.append = hang
sys.argv[1:] = ["serve"]
runpy.run_module("node", run_name="__main__")
"""
"""This node's writes without a sync never return, like the one that ``BEFORE_SYNC`` makes."""

SCENARIO = """
version: 1
title: The steps end while a failpoint waits for a message to leave
nodes: 3
settings: {patience_ms: 60000, own_ballots: false}
steps:
  - FILTER
  - failpoint: {node: n1, point: after_reply, kind: propose}
  - propose: {name: apple, at: n1, value: apple}
  - await: apple
expectations:
  - answer: {of: apple, outcome: ok, value: apple}
"""


def start_proposal(node):
    request = paxos_pb2.ProposeRequest(instance=1, value=b"apple", timeout_ms=30_000)
    return node.paxos.Propose.future(request, timeout=PATIENCE_S)


@pytest.mark.parametrize(
    ("open_cluster", "start_request"),
    [(cluster, start_proposal), (multi_cluster, lambda node: start_put(node, "a", "1"))],
    ids=["single", "multi"],
)
def test_node_still_lists_a_failpoint_that_was_disarmed_too_late(
    tmp_path, open_cluster, start_request
):
    with open_cluster(tmp_path) as nodes:
        nodes.start("n1", "n2")
        node = nodes["n3"]
        command = [sys.executable, "-c", NODE_WITH_HANGING_WRITE]
        environment = os.environ | node.environment
        with Popen(command, env=environment, stdout=DEVNULL, stderr=PIPE) as process:
            try:
                nodes["n1"].wait_for("link_up", peer="n3")
                node.control.Info(
                    control_pb2.InfoRequest(), wait_for_ready=True, timeout=PATIENCE_S
                )
                node.arm(control_pb2.ArmFailpointRequest.BEFORE_SYNC, "accept")
                start_request(nodes["n1"]).result()
                assert b"writing\n" in process.stderr

                request = control_pb2.DisarmFailpointsRequest()
                node.control.DisarmFailpoints(request, timeout=PATIENCE_S)
                info = node.control.Info(control_pb2.InfoRequest(), timeout=PATIENCE_S)
                assert list(info.failpoints) == ["BEFORE_SYNC"]
            finally:
                process.kill()


@pytest.fixture
def local(tmp_path, monkeypatch):
    """Three nodes that the lab restarts after a run, as it does with containers."""
    monkeypatch.setattr(LocalCluster, "outlives_run", True)
    with contextlib.closing(LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3))) as nodes:
        nodes.open()
        with contextlib.closing(Clients(nodes)) as clients:
            repair_cluster(nodes, clients)
            yield nodes, clients


@pytest.fixture(
    params=[
        "hold: {name: late, from: n1, to: n3, kinds: prepare}",
        "delay: {name: late, from: n1, to: n3, kinds: prepare, delay_ms: 30000}",
    ],
    ids=["hold", "delay"],
)
def scenario(request, tmp_path):
    path = tmp_path / "late.yaml"
    path.write_text(SCENARIO.replace("FILTER", request.param), encoding="utf-8")
    return read_scenario(path)


def assert_restarted_without_faults(nodes, clients):
    assert nodes.condition("n1") is Condition.RUNNING
    info = clients.info("n1")
    assert (info.incarnation, list(info.failpoints), list(info.gate)) == (2, [], [])


def test_run_restarts_a_node_whose_failpoint_waits_for_a_message(tmp_path, local, scenario):
    nodes, clients = local
    record = Runner(nodes, clients).record_run(scenario, "late")
    result = collect(LabPaths(tmp_path), nodes, record)
    assert_restarted_without_faults(nodes, clients)
    assert result.exit_code == 0, result.verdict.as_text()
    # A held message still leaves before the node exits.
    events = [event["event"] for event in record.watch.of_node("n1")]
    assert events.count("message_released") == events.count("message_held")


def test_next_run_restarts_that_node_if_the_faults_were_not_undone(monkeypatch, local, scenario):
    nodes, clients = local
    # An orchestrator that is killed undoes nothing.
    monkeypatch.setattr(Faults, "undo_all", lambda _: None)
    Runner(nodes, clients).record_run(scenario, "late")
    repairs = repair_cluster(nodes, clients)
    assert_restarted_without_faults(nodes, clients)
    assert len(repairs) == 1


def test_next_run_restarts_a_node_that_crashes_when_its_peer_resumes(monkeypatch, local):
    nodes, clients = local
    resume = nodes.resume

    def resume_and_crash_n1(node):
        nodes.kill("n1")
        return resume(node)

    # This is the effect of a failpoint at n1 that waits for a call to n3.
    monkeypatch.setattr(nodes, "resume", resume_and_crash_n1)
    nodes.pause("n3")
    repair_cluster(nodes, clients)
    assert_restarted_without_faults(nodes, clients)
