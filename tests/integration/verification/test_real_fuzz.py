"""Random faults on local processes."""

import json
import os
import signal
import threading

import pytest
from click.testing import CliRunner

from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.timeouts import LabTimeout
from orchestrator.cli.main import app
from orchestrator.results.store import kept_runs
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from orchestrator.verification.real_fuzz.command import run_real_fuzz
from orchestrator.verification.real_fuzz.injector import Injector
from orchestrator.verification.real_fuzz.kv_workload import KvRequests
from orchestrator.verification.real_fuzz.lock_progress import LockProgress
from orchestrator.verification.real_fuzz.options import Options
from orchestrator.verification.real_fuzz.plan import KINDS, Fault
from orchestrator.verification.real_fuzz.streamed_log import StreamedLog
from orchestrator.verification.real_fuzz.wire_audit import WireAudit
from orchestrator.web.files import list_runs
from paxos.check import check_and_replay_path
from tests.support.terminal import terminal_in
from tests.support.thorough import THOROUGH, if_thorough
from tests.support.views import assert_views_are_true

pytestmark = pytest.mark.timeout(400)


def run(home, **changes):
    """Do a run on three nodes, and return its saved summary."""
    options = Options(**{"world": "local", "seed": 1, "rate": 10, "node_count": 3} | changes)
    code = run_real_fuzz(options, LabPaths(home), as_json=False)
    summary = json.loads((home / "logs/latest/summary.json").read_text())
    assert summary["exit_code"] == code
    return summary


@pytest.fixture
def _only_the_plan(monkeypatch):
    """In the short list, leave out the last phase, which waits for a lease to end."""
    if not THOROUGH:
        monkeypatch.setattr(LockProgress, "perform", lambda *_: None)


def after_steps(monkeypatch, is_last, action):
    """Call ``action`` after the first step of the plan that ``is_last`` accepts."""
    perform = Injector.perform

    def perform_and_act(injector, step):
        perform(injector, step)
        if is_last(step):
            monkeypatch.setattr(Injector, "perform", perform)
            action(step)

    monkeypatch.setattr(Injector, "perform", perform_and_act)


def logged(home, event_type):
    """Return the orchestrator's events of one type."""
    rows = (home / "logs/latest/orchestrator.jsonl").read_bytes().splitlines()
    return [event for event in map(json.loads, rows) if event["event"] == event_type]


def test_correct_nodes_pass_on_their_own_disks_and_the_run_opens(tmp_path):
    disk = tmp_path / "state/local/3/n1/mine"
    disk.parent.mkdir(parents=True)
    disk.write_text("the user's cluster")
    with terminal_in(tmp_path) as terminal:
        summary = terminal.begin("fuzz --world local --nodes 3 --time 3 --seed 1 --json")
        printed, errors = summary.communicate(timeout=300)
        assert summary.returncode == 0, printed + errors
        assert "Safety held" in terminal.done("check")
    summary, folder = json.loads(printed), tmp_path / "logs/latest"
    assert summary == json.loads((folder / "summary.json").read_text())
    assert (summary["verdict"], summary["seed"], summary["nodes"]) == ("ok", 1, 3)
    assert sum(summary["faults"].values()) > 0
    assert sum(summary["requests"].values()) > 0
    assert summary["first_decision_s"] > 0
    assert [check["met"] for check in summary["expectations"]] == [True, True]
    alone = check_and_replay_path(folder / "events.jsonl")
    assert alone.ok
    assert_views_are_true(folder)
    assert sum(chosen is not None for chosen in alone.chosen.values()) == summary["instances"]
    *rows, _again = (folder / "summary.txt").read_text().splitlines()
    assert max(map(len, rows)) <= 80
    assert (folder / "latency.json").is_file()
    assert [kept.verdict for kept in kept_runs(tmp_path / "logs")] == ["held"]
    assert len(list_runs(tmp_path / "logs")) == 1
    assert [path for path in (tmp_path / "state").rglob("*") if path.is_file()] == [disk]


@pytest.mark.parametrize(
    ("variant", "rule"),
    [("small-quorum", "R5"), *if_thorough(("one-promise", "R4"))],
)
def test_broken_variant_is_caught(tmp_path, variant, rule):
    """These bugs show in an uncontested decision, and every run ends with one."""
    # Nodes that have learned different values never agree, so do not wait long for that.
    summary = run(tmp_path, variant=variant, seconds=1, stall_limit_s=10)
    assert (summary["exit_code"], summary["verdict"]) == (1, "violated")
    assert rule in summary["violated"]


def test_sync_that_lies_is_caught_by_a_power_loss_after_a_decision(tmp_path, monkeypatch):
    def plan(*_, **__):
        assert decided.wait(120)
        yield Fault(1, "cluster_power_loss", ("n1", "n2", "n3"), 1, 2)

    def put_and_notice(log, events):
        put(log, events)
        if any(event["event"] == "value_learned" for event in events):
            decided.set()

    decided, put = threading.Event(), StreamedLog.put
    monkeypatch.setattr(StreamedLog, "put", put_and_notice)
    monkeypatch.setattr("orchestrator.verification.real_fuzz.runner.plan_faults", plan)
    # Nodes that have forgotten a decision never learn it again, so do not wait for that.
    summary = run(tmp_path, variant="sync-lies", seconds=300, stall_limit_s=0)
    assert (summary["exit_code"], summary["verdict"]) == (1, "violated")
    assert "R6" in summary["violated"]


def test_cluster_that_never_decides_fails_although_it_is_safe(tmp_path):
    """A safety check alone would pass nodes that do nothing."""
    summary = run(tmp_path, variant="strict-accept", seconds=0.5, stall_limit_s=0)
    assert (summary["exit_code"], summary["first_decision_s"]) == (1, None)
    assert "no value was chosen" in summary["expectations"][0]["evidence"]


def test_ctrl_c_heals_every_fault_and_checks_the_run(tmp_path, monkeypatch):
    """The interrupt comes after every kind of fault, however slow the machine is."""
    kinds = set()

    def has_every_kind(step):
        kinds.add(step.fault.kind)
        return kinds == set(KINDS)

    after_steps(monkeypatch, has_every_kind, lambda _: signal.raise_signal(signal.SIGINT))
    summary = run(tmp_path, seconds=3_600)
    assert (summary["exit_code"], summary["verdict"]) == (130, "ok")
    assert min(summary["faults"].values()) >= 1
    assert [check["met"] for check in summary["expectations"]] == [True, True]
    assert len(logged(tmp_path, "fault_applied")) == len(logged(tmp_path, "fault_undone"))


def test_node_that_exits_by_itself_fails_the_run(tmp_path, monkeypatch):
    clusters, start = [], LocalCluster.start
    monkeypatch.setattr(LocalCluster, "start", lambda *own: (clusters.append(own[0]), start(*own)))

    def crash(step):
        node = next(node for node in ("n1", "n2") if node not in step.fault.nodes)
        os.kill(clusters[0].pids[int(node[1]) - 1], signal.SIGKILL)
        clusters[0].wait_exit(node, 60)

    after_steps(monkeypatch, lambda step: len(step.fault.nodes) == 1, crash)
    summary = run(tmp_path, seconds=3_600)
    assert sum(summary["faults"].values()) == 1
    assert (summary["exit_code"], summary["verdict"]) == (1, "ok")
    assert "exited by itself with code 137" in summary["expectations"][-1]["evidence"]


def test_timeout_of_a_step_is_inconclusive_and_keeps_the_run(tmp_path, monkeypatch):
    """A slow machine must not look like a bug in the nodes."""

    def time_out(_step):
        raise LabTimeout("n1 was too slow")

    after_steps(monkeypatch, lambda _step: True, time_out)
    summary = run(tmp_path, seconds=3_600)
    assert (summary["exit_code"], summary["verdict"], summary["timed_out"]) == (3, "ok", True)
    assert summary["expectations"][-1]["evidence"] == "n1 was too slow"


def test_multi_paxos_nodes_pass_with_every_rule_checked(tmp_path):
    """Even on a slow machine, a write follows the healing, and then one at each node."""
    arguments = "fuzz --protocol multi --world local --nodes 3 --time 3 --seed 1 --json"
    result = CliRunner().invoke(app, arguments.split(), env={HOME_VARIABLE: str(tmp_path)})
    assert result.exit_code == 0, result.output
    folder = tmp_path / "logs/latest"
    summary = json.loads((folder / "summary.json").read_text())
    assert (summary["protocol"], summary["verdict"], summary["not_checked"]) == ("multi", "ok", [])
    assert summary["operations_checked"] > 3
    assert set(summary["rounds"][0]["faults"]) >= {k for k, n in summary["faults"].items() if n}
    started = json.loads((folder / "n1.jsonl").read_bytes().splitlines()[0])
    assert started["limits"] == summary["limits"] != {}
    assert None not in summary["lasting"]["answer_s"].values()
    assert min(summary["slots"], summary["leaders"], sum(summary["faults"].values())) > 0
    assert [check["met"] for check in summary["expectations"]] == [True, True, True]
    rules = check_and_replay_path(folder / "events.jsonl").rules
    assert {rule.verdict for rule in rules.values()} == {"ok"}
    assert len(rules) == 15
    assert "fuzz --protocol multi --world local" in (folder / "summary.txt").read_text()
    buckets = json.loads((folder / "latency.json").read_text())["buckets"]
    assert sum(bucket["chosen"] for bucket in buckets) == summary["requests"]["chosen"]
    history = (folder / "history.jsonl").read_bytes().splitlines()
    assert len(history) == 2 * len(logged(tmp_path, "command_invoked"))


def test_node_that_answers_only_after_healing_fails_the_run(tmp_path, monkeypatch):
    decide, calls = KvRequests.request_decision, []

    def fail_first(workload, node):
        calls.append(node)
        return "unknown" if len(calls) == 1 else decide(workload, node)

    monkeypatch.setattr(KvRequests, "request_decision", fail_first)
    summary = run(tmp_path, protocol="multi", seconds=0, stall_limit_s=0)
    assert (summary["exit_code"], summary["lasting"]["answer_s"][calls[0]]) == (1, None)
    assert f"no reply from {calls[0]}" in summary["expectations"][0]["evidence"]


def test_rejected_message_fails_the_run_at_once(tmp_path, monkeypatch):
    """Nodes that reject each other's messages may never answer, so the run must not wait."""
    add = WireAudit.add_event

    def reject(audit, line):
        add(audit, line | {"event": "request_refused", "method": "Exchange", "reason": "bad batch"})

    monkeypatch.setattr(WireAudit, "add_event", reject)
    summary = run(tmp_path, protocol="multi", seconds=3_600)
    assert (summary["exit_code"], summary["lasting"]) == (1, None)
    assert "bad batch" in summary["expectations"][0]["evidence"]


@pytest.mark.usefixtures("_only_the_plan")
def test_refused_replacement_waits_until_the_active_faults_are_healed(tmp_path, monkeypatch):
    """A refusal can take seconds, so a retry at every step would keep those faults in place."""
    plan = [Fault(1, "kill", ("n2",), 1, 100), Fault(2, "replace", ("n1",), 2, 2)]
    plan += [Fault(n, "duplicate", ("n3",), n, n + 1) for n in range(3, 8)]
    monkeypatch.setattr(
        "orchestrator.verification.real_fuzz.runner.plan_faults", lambda *_, **__: iter(plan)
    )
    summary = run(tmp_path, protocol="multi", replaces=True, seconds=300, client_count=1)
    assert (summary["exit_code"], summary["faults"]["replace"]) == (0, 1)
    # A slow machine may cause a further refusal after the healing.
    assert 1 <= summary["replacements"]["refused"] < 5


@pytest.mark.usefixtures("_only_the_plan")
def test_voters_are_removed_and_all_added_again(tmp_path, monkeypatch):
    """The first change would leave no voter, and n1 cannot be replaced during the second."""
    plan = [
        Fault(1, "reconfigure", ("n1", "n2", "n3"), 1, 1),
        Fault(2, "reconfigure", ("n3",), 2, 2),
        Fault(3, "replace", ("n1",), 3, 3),
    ]
    monkeypatch.setattr(
        "orchestrator.verification.real_fuzz.runner.plan_faults", lambda *_, **__: iter(plan)
    )
    options = {"replaces": True, "reconfigures": True, "seconds": 300, "client_count": 1}
    summary = run(tmp_path, protocol="multi", **options)
    assert (summary["faults"]["reconfigure"], summary["faults"]["replace"]) == (2, 0)
    assert (summary["verdict"], summary["not_checked"], summary["exit_code"]) == ("ok", [], 3)
    assert all(check["met"] for check in summary["expectations"])
    assert " --reconfigure" in (tmp_path / "logs/latest/summary.txt").read_text().splitlines()[-1]


@pytest.mark.usefixtures("_only_the_plan")
def test_disks_in_every_state_are_replaced(tmp_path, monkeypatch):
    """The plan has only replacements, and each is awaited, so the counts do not depend on time."""
    plan = [Fault(n, "replace", (f"n{n % 3 + 1}",), n, n) for n in range(1, 5)]
    monkeypatch.setattr(
        "orchestrator.verification.real_fuzz.runner.plan_faults", lambda *_, **__: iter(plan)
    )
    perform = Injector.perform

    def perform_and_finish(injector, step):
        perform(injector, step)
        injector.replace_fault.finish()

    monkeypatch.setattr(Injector, "perform", perform_and_finish)
    summary = run(tmp_path, protocol="multi", replaces=True, seconds=300, client_count=2)
    assert (summary["exit_code"], summary["not_checked"], summary["faults"]["replace"]) == (
        0,
        [],
        5,
    )
    disks = {"healthy": 2, "lost": 1, "damaged": 1, "returned": 1}
    assert disks.items() <= summary["replacements"].items()
    assert (tmp_path / "logs/latest/summary.txt").read_text().endswith(" --replace\n")
