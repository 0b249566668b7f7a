"""A node that the lab starts or resumes has the active message faults from its first message."""

import contextlib
import errno
import io
import json

import pytest
from rich.console import Console

from node.state.file_names import PENDING_RULES
from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.fault_log import FaultLog
from orchestrator.admin.logs import Printer, follow
from orchestrator.backends.spec import ClusterSpec
from orchestrator.harness.network_faults import NetworkFaults
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from paxos.events import decode
from tests.released.lab_home import lab, live_cluster
from tests.released.played import events_of
from tests.support.cut_properties import crossings
from tests.support.views import assert_views_are_true

pytestmark = pytest.mark.timeout(300)

ISOLATE = {"isolate": "n3"}
ABSENCES = {
    "restart": ([ISOLATE, {"kill": "n3"}], {"start": "n3"}),
    "resume": ([{"pause": "n3"}, ISOLATE], {"resume": "n3"}),
}
REQUESTS = {
    "single": {"propose": {"at": "n3", "value": "fig", "background": True}},
    "multi": {"put": {"at": "n3", "key": "a", "value": "fig", "background": True}},
}
ARRIVALS = {"single": "prepare_received", "multi": "multi_prepare_received"}


def play(home, steps, **fields):
    file = home / "test.yaml"
    file.write_text(json.dumps({"version": 1, "title": "T", "nodes": 3, "steps": steps, **fields}))
    with contextlib.closing(Session(LabPaths(home), silent=True)) as session:
        result = session.run_and_print(plan_run(read_scenario(file), "local", 3))
    assert result.failure is None
    rows = (result.folder / "events.jsonl").read_bytes().splitlines()
    return result, [decode(row) for row in rows]


def play_absence(home, monkeypatch, protocol, absence, **fate):
    """Let n3 return behind a cut and send requests. `SetGate` loses the race: it never arrives."""
    before, back = ABSENCES[absence]
    monkeypatch.setattr(NetworkFaults, "bring_up_to_date", lambda _network, _nodes: None)
    outcome = {"wait": {"source": "n3", "count": 2, **fate}}
    steps = [*before, back, REQUESTS[protocol], outcome]
    return play(home, steps, protocol=protocol)


@pytest.mark.parametrize("absence", ABSENCES)
@pytest.mark.parametrize("protocol", REQUESTS)
def test_nothing_crosses_a_cut_when_a_node_returns(tmp_path, monkeypatch, protocol, absence):
    result, events = play_absence(
        tmp_path,
        monkeypatch,
        protocol,
        absence,
        event="message_dropped",
        node="n3",
        to=["n1", "n2"],
    )
    assert not crossings(events)
    assert_views_are_true(result.folder)
    assert result.verdict.verdict == "ok"
    assert not list(tmp_path.rglob(PENDING_RULES))


@pytest.mark.parametrize("protocol", REQUESTS)
def test_property_catches_a_node_that_restarts_without_its_rules(tmp_path, monkeypatch, protocol):
    monkeypatch.setattr(NetworkFaults, "prepare_to_run", lambda _network, _nodes: None)
    result, events = play_absence(
        tmp_path, monkeypatch, protocol, "restart", event=ARRIVALS[protocol], node=["n1", "n2"]
    )
    assert crossings(events)
    with pytest.raises(AssertionError, match="cut: n3/"):
        assert_views_are_true(result.folder)
    assert_views_are_true(result.folder, checks_cuts=False)


@pytest.mark.parametrize("absence", ["pause", "kill"])
def test_fault_that_was_healed_meanwhile_drops_nothing(tmp_path, monkeypatch, absence):
    remove_cut = NetworkFaults.remove_cut

    def remove_after_a_failed_start(network, *arguments):
        network.prepare_to_run(["n3"])
        return remove_cut(network, *arguments)

    if absence == "kill":
        monkeypatch.setattr(NetworkFaults, "remove_cut", remove_after_a_failed_start)
    monkeypatch.setattr(NetworkFaults, "bring_up_to_date", lambda _network, _nodes: None)
    # A resumed node reports its links as ready only after `SetGate`.
    monkeypatch.setattr(NetworkFaults, "await_links", lambda _network: 0)
    back = {"start" if absence == "kill" else "resume": "n3"}
    request = {"propose": {"at": "n3", "value": "fig"}}
    _, events = play(tmp_path, [ISOLATE, {absence: "n3"}, {"heal": "all"}, back, request])
    healed = next(event["at_ns"] for event in events if event["event"] == "fault_undone")
    later = {e["event"] for e in events if e["node"] == "n3" and e["at_ns"] > healed}
    assert "value_learned" in later
    assert "message_dropped" not in later


def test_refused_start_leaves_no_rules_behind(tmp_path):
    lose = {"disk_fault": {"node": "n3", "fault": "lose"}}
    play(tmp_path, [ISOLATE, {"kill": "n3"}, lose, {"refuses": "n3"}])
    assert not list(tmp_path.rglob(PENDING_RULES))


def test_logs_prints_the_faults_of_a_running_scenario(tmp_path, monkeypatch):
    paths, cluster, out = (
        LabPaths(tmp_path),
        FoundCluster(ClusterSpec("local", 3)),
        io.StringIO(),
    )
    follower, remove_cut, seen = FaultLog(paths, cluster), NetworkFaults.remove_cut, []

    def remove_after_logs(network, *arguments):
        follow(paths, cluster, Printer(Console(file=out), 0, raw=False), 100, on=False)
        seen.extend(follower.read())
        return remove_cut(network, *arguments)

    monkeypatch.setattr(NetworkFaults, "remove_cut", remove_after_logs)
    play(tmp_path, [{"partition": [["n1", "n2"], ["n3"]]}])
    assert "partitioned" in out.getvalue()
    assert [e["event"] for e in seen + follower.read()] == ["fault_applied", "fault_undone"]
    assert FaultLog(paths, cluster).read() == []
    follower.close()


@pytest.mark.parametrize("failure", ["no directory", "full disk"])
def test_scenario_gets_its_verdict_without_a_feed(tmp_path, monkeypatch, failure):
    def fail(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    if failure == "full disk":
        monkeypatch.setattr("orchestrator.results.feed._write_all", fail)
    else:
        (tmp_path / "state").mkdir()
        (tmp_path / "state" / "scenarios").touch()
    result, events = play(tmp_path, [ISOLATE, {"propose": {"at": "n1", "value": "fig"}}])
    assert (result.verdict.verdict, result.exit_code) == ("ok", 0)
    assert {"fault_applied", "value_learned", "fault_undone"} <= {e["event"] for e in events}


def test_live_run_does_not_say_that_a_node_which_it_started_lacked_its_faults(tmp_path):
    with live_cluster(tmp_path):
        for command in ("propose n1 apple", "cut-one-way cut --from n3", "kill n3", "start n3"):
            lab(tmp_path, *command.split())
    events = events_of((tmp_path / "logs" / "latest" / "events.jsonl").read_bytes())
    assert any(event["event"] == "gate_changed" and event["incarnation"] == 2 for event in events)
    assert [event for event in events if event["event"] == "faults_restored"] == []
