"""The output of `down` and `runs` for a live run, and how `down` waits for its check."""

import json
import threading
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from orchestrator.admin import live_session
from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.backends.docker import inventory
from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.commands import steps
from orchestrator.console import spinner
from orchestrator.harness.log_watcher import Start
from orchestrator.live.recording import closer
from orchestrator.live.recording.outcomes import outcome_of, summary, unwritten
from orchestrator.live.recording.watch import LiveWatch
from orchestrator.results.store import kept_runs
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from paxos.checker import check_lines
from paxos.events.subject import BUILT_IN
from paxos.scenario.multi.verbs import MULTI_VERBS
from tests.support.multi.logs import steady_run

CLIENT = LiveClient("run", ClusterSpec("local", 3), 1, 1, "")


def down(outcomes, monkeypatch, capsys):
    """Return the exit code and the standard output for a run with these parts."""
    ended = {"ok": True, **summary(Path(outcomes[-1]["run"]), outcomes, BUILT_IN)}
    monkeypatch.setattr(LiveClient, "ask", lambda *_: ended)
    code = live_session.end(LabPaths(Path("home")), CLIENT)
    return code, " ".join(capsys.readouterr().out.split())


def test_most_informative_violation_of_all_parts_comes_first(monkeypatch, capsys):
    outcomes = [
        {
            "run": f"p{n}",
            "verdict": "violated",
            "exit_code": 1,
            "anomaly": anomaly,
            "headline": f"H{n}.",
        }
        for n, anomaly in enumerate(["", "stale read", "lost write", "lost write"])
    ]
    code, said = down(outcomes, monkeypatch, capsys)
    assert (code, said.split()[0], said.count("H2.")) == (1, "H2.", 1)
    assert said.endswith("logs/p2`.")


def test_operations_without_a_clock_are_not_called_checked(monkeypatch, capsys):
    events = steady_run().events
    assert (
        "checked for linearizability"
        in down([outcome_of("run", check_lines(events), 0)], monkeypatch, capsys)[1]
    )
    reason = "the order in real time of 4 operations"
    outcome = outcome_of("run", check_lines(events), 0) | {
        "linearizable": "not judged",
        "not_checked": [{"rules": ["linearizable"], "reason": reason}],
    }
    said = down([outcome], monkeypatch, capsys)[1]
    assert "checked for linearizability" not in said
    assert f"Not checked (linearizable): {reason}." in said


PASSED = {"run": "run", "verdict": "ok", "exit_code": 0}
EMPTY = {"run": "run", "verdict": "unknown", "exit_code": 3, "is_empty": True}


@pytest.mark.parametrize(
    ("outcomes", "extras", "problem"),
    [
        ([EMPTY], {}, ""),
        ([PASSED], {}, ""),
        ([PASSED, EMPTY], {}, ""),
        ([PASSED | {"verdict": "violated", "exit_code": 1}, EMPTY], {}, "Safety was violated"),
        ([EMPTY | {"is_empty": False}], {}, "could not be fully checked"),
        ([EMPTY | {"exit_code": 1}], {}, "paxos-lab check"),
        ([unwritten("run", "the disk is full")], {}, "the disk is full"),
        ([PASSED | {"note": "the disk is full"}], {}, "the disk is full"),
        ([PASSED], {"warning": "n1 stopped.", "exit_code": 1}, "n1 stopped"),
        ([PASSED], {"is_undone": False, "sentence": "n3 stays down."}, "n3 stays down"),
    ],
)
def test_borrowing_a_cluster_prints_one_line_unless_its_run_had_a_problem(
    tmp_path, monkeypatch, capsys, outcomes, extras, problem
):
    ended = {"ok": True, **summary(Path("run"), outcomes, BUILT_IN), **extras}
    monkeypatch.setattr(LiveClient, "ask", lambda *_: ended)
    monkeypatch.setattr(
        live_session, "cluster_daemons", lambda *_: [replace(CLIENT, spec=ClusterSpec("docker", 3))]
    )
    with live_session.borrowed(LabPaths(tmp_path), [("docker", 3)]):
        first, *rest = capsys.readouterr().err.splitlines()
    assert first.startswith("Ending the live run")
    assert problem in " ".join(rest) if problem else rest == []


def test_command_for_the_other_protocol_starts_no_run(tmp_path, monkeypatch):
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setattr(inventory, "running_containers", lambda: [ClusterSpec("docker", 3)])
    monkeypatch.setattr(steps, "ensure_daemon", lambda *_: pytest.fail("a run was started"))
    with pytest.raises(LabError, match="put needs Multi-Paxos"):
        steps.command_of(MULTI_VERBS["put"]).main(["k", "v"], standalone_mode=False)


def test_piped_progress_starts_at_once_and_outlasts_a_missed_poll(monkeypatch, capsys):
    polls, polled = [LabError("busy"), "Part 1.", "Part 2."], threading.Event()
    shown = []

    def state(_):
        if not polls:
            polled.set()
            return {}
        if isinstance(poll := polls.pop(0), LabError):
            raise poll
        return {"progress": poll}

    monkeypatch.setattr(spinner, "_printing_lines", lambda _: nullcontext(shown.append))
    monkeypatch.setattr(live_session, "_POLL_EVERY_S", 0.001)
    monkeypatch.setattr(LiveClient, "state", state)
    monkeypatch.setattr(LiveClient, "ask", lambda *_: {"ok": polled.wait(60)})
    assert live_session.end_with_progress(CLIENT) == {"ok": True}
    assert capsys.readouterr().err.startswith("Ending the live run")
    assert shown == ["Part 1.", "Part 2."]


def test_progress_names_each_part_that_is_waited_for(tmp_path, monkeypatch):
    reported, may_close, parts = [], threading.Semaphore(0), closer.Closer()
    outcome = {"run": "part", "verdict": "ok", "exit_code": 0}
    monkeypatch.setattr(
        closer, "_outcomes_of", lambda _: may_close.acquire(timeout=60) and [outcome]
    )
    for _ in range(2):
        parts.submit(SimpleNamespace(folder=tmp_path), {}, is_last=True)
    parts.wait(lambda message: (reported.append(message), may_close.release()))
    assert reported == ["Checking part 1 of 2.", "Checking part 2 of 2."]


@pytest.mark.parametrize("arriving_count", [3, 2])
def test_end_of_a_part_is_awaited_as_long_as_events_arrive(monkeypatch, arriving_count):
    """Only one event arrives within each time limit."""
    watch = LiveWatch({}, lambda _: None, lambda _: None)
    watch.begin({"n1": Start(1, 1)})
    events = [
        {"node": "n1", "incarnation": 1, "seq": seq, "event": "node_ready"}
        for seq in range(arriving_count, 0, -1)
    ]
    monkeypatch.setattr(watch, "wait_for", lambda *_: watch.put([events.pop()] if events else []))
    watch.end_part({"n1": (1, 3)}, 0)
    assert watch.positions() == {"n1": (1, arriving_count)}


def test_multi_paxos_run_with_an_unchecked_rule_is_not_listed_as_traffic(tmp_path):
    folder = tmp_path / "20260101-120000-live"
    folder.mkdir()
    (folder / "run.json").write_text("{}")
    verdict = {"verdict": "ok", "protocol": "multi", "rules": {"L2": {"verdict": "not judged"}}}
    (folder / "verdict.json").write_text(json.dumps(verdict))
    assert [run.verdict for run in kept_runs(tmp_path)] == ["held"]
