"""Slow and silent nodes: a timeout is reported as one, the run is kept, and a series continues."""

import contextlib
import json
import os
import signal
from types import SimpleNamespace
from unittest.mock import Mock

import grpc
import pytest

from node.wire import control_pb2
from orchestrator.backends import readiness, rpc
from orchestrator.backends.base import Condition, Endpoints
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.harness import cluster_cache
from orchestrator.harness.network_faults import NetworkFaults
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.real_backend import RealBackend
from orchestrator.harness.recording import Recording
from orchestrator.harness.session import Session
from orchestrator.harness.step_limits import steps_for_real_nodes
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.runner.errors import is_timeout
from paxos.scenario import parse

PROPOSE = {"propose": {"name": "apple", "at": "n1", "value": "apple"}}
DAMAGE = [{"kill": "n3"}, {"disk_fault": {"node": "n3", "fault": "lose"}}]


def scenario(name, *steps):
    """Return a scenario on three nodes that ends with a proposal, which must succeed."""
    data = {
        "version": 1,
        "title": name,
        "nodes": 3,
        "steps": [*steps, PROPOSE],
        "expectations": [{"answer": {"of": "apple", "outcome": "ok"}}],
    }
    return parse(name, data)


@pytest.fixture
def series(tmp_path, capsys):
    """Return a function that runs scenarios, and gives the exit code, results and output."""

    def run(*scenarios):
        session = Session(LabPaths(tmp_path), rows=0, alone=len(scenarios) == 1)
        session.name_width = 20
        with contextlib.closing(session):
            session.run_series([plan_run(definition, "local", 3) for definition in scenarios])
            code = session.show_end()
        return code, session.results, " ".join(capsys.readouterr().out.split())

    return run


def freeze_before(monkeypatch, owner, method):
    """Send SIGSTOP to n2 before the first call of a method. It then looks like a starved node."""
    real, condition, frozen = getattr(owner, method), LocalCluster.condition, []

    def frozen_first(self, *given, **named):
        if not frozen:
            frozen.append(self._cluster)
            os.kill(self._cluster.pids[1], signal.SIGSTOP)
            self._cluster._await_state("n2", paused=True)
            monkeypatch.setattr(LocalCluster, "condition", never_paused)
        return real(self, *given, **named)

    def never_paused(self, node):
        actual = condition(self, node)
        return Condition.RUNNING if actual is Condition.PAUSED else actual

    def control(self, node, name, request, timeout_s=None, **more):
        is_frozen = node == "n2" and self._cluster in frozen
        return call(self, node, name, request, 0.1 if is_frozen else timeout_s, **more)

    call = Clients.call_control
    monkeypatch.setattr(owner, method, frozen_first)
    monkeypatch.setattr(Clients, "call_control", control)


def test_step_timeout_is_reported_as_one_and_the_series_continues(series):
    late = scenario("late", {"wait": {"event": "nack_sent"}, "limit_s": 1})
    code, results, printed = series(late, scenario("next"))
    assert [result.exit_code for result in results] == [1, 0]
    assert code == 1
    assert "late timed out: step 1: waited 1 s" in printed
    assert "1 of 2 runs stopped early" in printed
    assert "NOT" not in printed
    assert (results[0].folder / "verdict.json").exists()


@pytest.mark.parametrize(("owner", "method"), [(Recording, "end"), (NetworkFaults, "end_rule")])
def test_silent_node_aborts_only_its_own_run_and_the_log_is_kept(
    series, monkeypatch, owner, method
):
    freeze_before(monkeypatch, owner, method)
    first = scenario("first", {"hold": {"name": "nacks", "kinds": "nack"}})
    code, results, printed = series(first, scenario("next"))
    assert [result.exit_code for result in results] == [2, 0]
    assert code == 2
    assert "first timed out:" in printed
    assert "n2 did not answer Info" in printed
    assert json.loads((results[0].folder / "verdict.json").read_text())["verdict"] == "ok"
    assert "Safety held" in printed


@pytest.mark.parametrize("error", [LabError("cut failed"), OSError("cut failed")])
def test_failed_fault_and_failed_undo_are_both_reported_and_the_run_is_kept(
    series, monkeypatch, error
):
    monkeypatch.setattr(NetworkFaults, "cut", Mock(side_effect=error))
    monkeypatch.setattr(NetworkFaults, "remove_cut", Mock(side_effect=LabError("heal failed")))
    code, (result,), printed = series(scenario("halfway", {"isolate": "n3"}))
    assert code == 2
    for text in (printed, (result.folder / "verdict.json").read_text()):
        assert text.index("cut failed") < text.index("heal failed")


def test_series_continues_after_a_run_that_could_not_start(series, monkeypatch):
    freeze_before(monkeypatch, Recording, "begin")
    code, results, printed = series(scenario("first"), scenario("next"))
    assert [(result.scenario, result.exit_code) for result in results] == [("next", 0)]
    assert code == 2
    assert "first timed out before its first step" in printed
    assert "1 of 2 did not run: first." in printed


def test_series_stops_after_three_failed_starts_in_a_row(series, monkeypatch):
    """Otherwise a hung cluster would cost minutes for each scenario."""
    starts = []

    def fail(*given):
        starts.append(given)
        raise NodeSilent("n1 did not answer Configure")

    monkeypatch.setattr(cluster_cache, "repair_cluster", fail)
    monkeypatch.setattr(LocalCluster, "open", lambda _: None)
    code, _, printed = series(*(scenario(name) for name in "abcde"))
    assert (code, len(starts)) == (2, 3)
    assert "5 of 5 did not run: a, b, c, d, e." in printed


def test_node_that_is_slow_to_refuse_its_disk_is_not_said_to_serve(series, monkeypatch):
    refusal = RealBackend.refusal

    def slow_refusal(world, node, limit_s):
        with monkeypatch.context() as patched:
            patched.setattr(LocalCluster, "wait_exit", lambda *_: None)
            patched.setattr(LocalCluster, "condition", lambda *_: Condition.RUNNING)
            return refusal(world, node, limit_s)

    monkeypatch.setattr(RealBackend, "refusal", slow_refusal)
    _, _, printed = series(scenario("slow", *DAMAGE, {"refuses": "n3", "limit_s": 1}))
    assert "slow timed out: step 3: n3 neither exited nor began to serve within 1 s" in printed
    assert "but it started" not in printed


def test_node_that_serves_instead_of_refusing_is_reported_as_wrong(series, monkeypatch):
    monkeypatch.setattr(RealBackend, "inject_disk_fault", lambda *_: "")
    monkeypatch.setattr("orchestrator.harness.real_backend._REFUSAL_POLL_S", 0.5)
    code, results, printed = series(scenario("serves", *DAMAGE, {"refuses": "n3"}))
    assert code == 1
    assert "expected n3 to refuse its disk, but it started" in results[0].failure
    assert "timed out" not in printed


class Failed(grpc.RpcError):
    """A failed call."""

    def __init__(self, code):
        self.code = lambda: code


@pytest.fixture
def slow(monkeypatch):
    """Return two fake nodes. A call fails at once if its deadline is below ``needs_s``."""
    fake = SimpleNamespace(needs_s=7, calls=[], state=Condition.RUNNING, members=("n1", "n2"))
    fake.link_networks = None
    fake.condition = lambda _node: fake.state
    fake.endpoints = lambda _node: Endpoints("", "")

    def method(name, reply):
        def call(request, timeout, **_options):
            fake.calls.append(name)
            if timeout < fake.needs_s:
                raise Failed(grpc.StatusCode.DEADLINE_EXCEEDED)
            return reply(request)

        return call

    stub = SimpleNamespace(
        Info=method("Info", lambda _: control_pb2.InfoReply(seq=5, links_up=[1, 2])),
        Release=method("Release", lambda _: control_pb2.ReleaseReply(released=1)),
        Probe=method("Probe", lambda p: control_pb2.ProbeReply(answered=p.timeout_ms > 2000)),
    )
    monkeypatch.setattr(rpc.control_pb2_grpc, "ControlStub", lambda _channel: stub)
    monkeypatch.setattr(Clients, "_channel", lambda *_: None)
    fake.clients = Clients(fake)
    return fake


def test_control_calls_wait_for_a_slow_node(slow):
    """Info is retried, and Release, which must not happen twice, gets one long attempt."""
    assert slow.clients.info("n1").seq == 5
    assert slow.clients.release("n1", [1]) == 1
    assert slow.calls == ["Info"] * 4 + ["Release"]


@pytest.mark.parametrize(("state", "count"), [(Condition.RUNNING, 6), (Condition.EXITED, 1)])
def test_retries_end_at_their_limit_or_when_the_node_exits(slow, state, count):
    slow.needs_s, slow.state = 1000, state
    with pytest.raises(NodeSilent, match="timed out after") as raised:
        slow.clients.info("n1")
    assert is_timeout(raised.value)
    assert len(slow.calls) == count


def test_slow_links_become_ready_and_answer_probes(slow, monkeypatch):
    seconds = iter(range(10_000))
    clock = SimpleNamespace(monotonic=lambda: next(seconds), sleep=lambda _: None)
    monkeypatch.setattr(readiness, "time", clock)
    assert readiness.await_links(slow, slow.clients, (), 60) == 1
    assert NetworkFaults(slow, slow.clients, {}).probe([("n1", "n2")], answered=True) == 1
    slow.needs_s = 1000
    with pytest.raises(LabError, match="not ready within 60 s") as raised:
        readiness.await_links(slow, slow.clients, (), 60)
    assert is_timeout(raised.value)


def test_only_default_limits_are_extended_on_real_nodes():
    other = {"propose": {"name": "pear", "at": "n1", "value": "pear"}, "limit_s": 2}
    steps = steps_for_real_nodes(scenario("limits", other))
    limits = [(step.limit_s, step.action.timeout_ms) for step in steps]
    assert limits == [(2, 30_000), (60, 120_000)]
