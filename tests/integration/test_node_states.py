"""A fault on a node in each state means the same in the simulator and on local processes."""

import contextlib

import pytest

from orchestrator.backends.base import Condition
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness import network_faults
from orchestrator.harness.runner import Runner
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.scenario import parse
from paxos.simulator.player import play
from tests.support.node_states import assert_table_holds, assert_table_holds_on_real_nodes

PROTOCOLS = ["single", "multi"]
CRASH = [
    {"failpoint": {"node": "n1", "point": "after_sync", "kind": "prepare"}},
    {"propose": {"at": "n2", "value": "apple"}},
    {"wait": {"event": "failpoint_hit"}},
]


def scenario_of(*steps, protocol="single"):
    return parse("t", {"title": "t", "protocol": protocol, "nodes": 3, "steps": list(steps)})


def faults_of(record):
    events = record.backend.events().of("fault_applied", "fault_undone")
    return [(event["event"], event["fault"], *event["targets"]) for event in events]


@contextlib.contextmanager
def local_nodes(home, protocol="single"):
    """Provide three nodes that the lab restarts after a run, as it does with containers."""
    with contextlib.closing(
        LocalCluster(LabPaths(home), ClusterSpec("local", 3, protocol=protocol))
    ) as nodes:
        nodes.outlives_run = True
        nodes.open()
        with contextlib.closing(Clients(nodes)) as clients:
            repair_cluster(nodes, clients)
            yield nodes, clients


@pytest.fixture
def local(tmp_path):
    with local_nodes(tmp_path) as cluster:
        yield cluster


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_table_holds_in_the_simulator(protocol):
    run = play(scenario_of({"heal": "all"}, protocol=protocol), 3, 1)
    assert_table_holds(run.record.backend, run.world.lines, protocol)


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_table_holds_on_local_processes(tmp_path, protocol):
    with local_nodes(tmp_path, protocol) as cluster:
        assert_table_holds_on_real_nodes(*cluster)


def test_step_acts_once_on_each_node_that_it_can_change(local):
    scenario = scenario_of(
        {"resume": "all"},
        {"start": "all"},
        {"kill": ["n3", "n3"]},
        {"stop": ["n3", "n2"]},
        {"start": ["n1", "n2"]},
        {"start": "all"},
    )
    for record in (play(scenario, 3, 1).record, Runner(*local).record_run(scenario, "run")):
        assert record.failure is None
        assert faults_of(record) == [
            ("fault_applied", "kill", "n3"),
            ("fault_applied", "stop", "n2"),
            ("fault_undone", "stop", "n2"),
            ("fault_undone", "kill", "n3"),
        ]


def test_power_loss_of_all_changes_no_real_node_if_one_is_paused(local):
    scenario = scenario_of({"pause": "n3"}, {"power_loss": "all"})
    record = Runner(*local).record_run(scenario, "run")
    assert record.failure.startswith("step 2: n3 is paused")
    assert not record.timed_out
    assert faults_of(record) == [("fault_applied", "pause", "n3"), ("fault_undone", "pause", "n3")]


def test_kill_records_a_node_that_has_already_exited_on_a_failpoint(local):
    scenario = scenario_of(*CRASH, {"kill": "n1"})
    for record in (play(scenario, 3, 1).record, Runner(*local).record_run(scenario, "run")):
        assert record.failure is None
        assert [event["of"] for event in record.backend.events().of("node_exited")] == ["n1"]
    assert local[0].condition("n1") is Condition.RUNNING


def fail_next_wait_for_links(monkeypatch, before_failing):
    await_links = network_faults.await_links
    errors = [LabError("the links are not ready")]

    def fail_once(*arguments):
        if errors:
            before_failing()
            raise errors.pop()
        return await_links(*arguments)

    monkeypatch.setattr(network_faults, "await_links", fail_once)


@pytest.mark.parametrize(
    ("fault", "repair"),
    [({"pause": "n3"}, {"resume": "n3"}), ({"isolate": "n3"}, {"heal": "all"})],
)
def test_repair_passes_if_it_lets_another_node_crash(monkeypatch, local, fault, repair):
    nodes, _ = local
    # This is the effect of a failpoint at n1 that waits for a call to n3.
    fail_next_wait_for_links(monkeypatch, lambda: nodes.kill("n1"))
    record = Runner(*local).record_run(scenario_of(fault, repair, {"exits": "n1"}), "run")
    assert record.failure is None
    assert nodes.condition("n1") is Condition.RUNNING


def test_undo_does_not_resume_a_node_again_after_a_failed_resume(monkeypatch, local):
    nodes, _ = local
    resumed = []
    resume = nodes.resume
    # Docker refuses to resume a running container.
    monkeypatch.setattr(nodes, "resume", lambda node: resumed.append(node) or resume(node))
    fail_next_wait_for_links(monkeypatch, lambda: None)
    record = Runner(*local).record_run(scenario_of({"pause": "n3"}, {"resume": "n3"}), "run")
    assert record.failure.startswith("step 2")
    assert (resumed, faults_of(record)[-1]) == (["n3"], ("fault_undone", "pause", "n3"))
