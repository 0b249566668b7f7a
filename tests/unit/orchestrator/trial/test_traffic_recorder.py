"""Logs recorded from traffic: which rules can be checked, and that all readers agree."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from orchestrator.results.store import kept_runs
from orchestrator.trial.capture.recording import TrafficCapture
from orchestrator.utils.paths import LabPaths
from paxos.check import check_and_replay_path
from paxos.checker import check_lines
from paxos.protocol import (
    Ballot,
    Prepare,
    Promise,
)
from paxos.whatif.moment import WhatIfError, find_moment
from tests.support.trial.traffic import acceptor, proposer


def rules(recording, verdict):
    """Return the names of the rules that have this verdict."""
    checked = recording.verdict()
    assert not checked.unknown
    return " ".join(name for name, rule in checked.rules.items() if rule.verdict == verdict)


@pytest.mark.parametrize(
    ("script", "broken"),
    [
        ("a1 kill p2:1", ""),
        ("a1 kill p2", "R2"),
        ("p2 kill a1", "R1"),
        ("p2 p1", "R1"),
        ("a2 a1 p3:2", ""),
        ("a2 a1 p3:1", "R2"),
        ("a2 p1", ""),
        ("a2 p1:2", ""),
        ("c1 kill p2", ""),
        ("c1 kill p2:1", ""),
        ("c1 kill p2:1 kill p3", "R2"),
        ("n1 p2:1", "R2"),
        ("p2:1", "R2"),
    ],
)
def test_acceptor_under_test_is_checked_against_its_own_replies(script, broken):
    """Only a Promise binds. An unanswered Accept counts once its proposal is first reported."""
    assert rules(acceptor(script), "violated") == broken


def test_accepted_counts_as_a_promise_in_a_nodes_own_log():
    """The weaker rule applies only if the log says that it was recorded from traffic."""
    events = acceptor("a2 a1 p3:2").events()
    own = [{name: event[name] for name in event.keys() - {"witnessed"}} for event in events]
    assert check_lines(own).rules["R1"].verdict == "violated"


def test_rules_that_traffic_cannot_show_are_not_checked():
    """Traffic hides disks, guests, simulated acceptors, silent learning and internal replies."""
    assert rules(acceptor("a1 p2:1"), "ok") == "R1 R2"
    assert rules(proposer(["n1", "n3"]), "not judged") == "R1 R2 R6"
    assert rules(proposer(["n1", "n3"], sends_learn=False), "not judged") == "R1 R2 R5 R6"
    for sends_learn in (True, False):
        inside = proposer(["n1"], sends_learn=sends_learn)
        assert (rules(inside, "ok"), rules(inside, "violated")) == ("R3", "")
    assert rules(proposer(["n3"]), "violated") == "R4 R5 R7"


def test_old_prepare_is_ballot_reuse_only_after_a_restart():
    """Requests can overtake each other on their way to the recorder."""
    for is_killed in (False, True):
        recording = TrafficCapture("try", "", {"main": 1}, "n3")
        for round_ in (1, 2):
            recording.recorder.sent("n3", "n1", Prepare(1, Ballot(round_, 3)))
        if is_killed:
            recording.killed()
            recording.started()
        recording.recorder.sent("n3", "n2", Prepare(1, Ballot(1, 3)))
        assert rules(recording, "violated") == ("R3" if is_killed else "")


def test_reply_of_a_killed_process_is_dropped_after_restart():
    recording = acceptor("")
    recorder, ballot = recording.recorder, Ballot(1, 101)
    entered = recorder.delivered(recorder.sent("g1", "n1", Prepare(1, ballot)))
    recording.killed()
    recording.started()
    assert recorder.replied(entered, Promise(1, ballot, None)) is None


def test_concurrent_threads_write_one_complete_log():
    instances, ballot = {f"i{number}": number for number in range(1, 301)}, Ballot(1, 101)
    recording = TrafficCapture("try", "", instances, acceptors_only=True)

    def ask(number, recorder=recording.recorder):
        entered = recorder.delivered(recorder.sent("g1", "n1", Prepare(number, ballot)))
        recorder.replied(entered, Promise(number, ballot, None))

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(ask, instances.values()))
    assert (recording.verdict().ok, recording.verdict().rules["R1"].judged) == (True, 300)


@pytest.mark.parametrize(("last", "listed"), [("p2:1", "wire held"), ("p2", "VIOLATED")])
def test_run_directory_and_merged_log_give_the_trials_verdict(tmp_path, last, listed):
    """This holds even if a node stays down and its disk cannot be read."""
    recording = acceptor(f"a1 kill {last}")
    recording.killed()
    folder = recording.keep(LabPaths(tmp_path))
    stored = json.loads((folder / "verdict.json").read_text())
    assert stored["rules"] == recording.verdict().as_json()["rules"]
    assert stored["conformance"]["sentence"].startswith("not checked: the log was recorded from")
    for path in (folder, folder / "events.jsonl"):
        assert check_and_replay_path(path).as_json() == stored
        assert (
            "Not checked (R6): network traffic does not show disk writes."
            in check_and_replay_path(path).as_text()
        )
    assert [run.verdict for run in kept_runs(folder.parent)] == [listed]


def test_recorded_log_with_a_missing_event_has_unknown_verdict():
    events = [event for event in acceptor("a1 p2:1").events() if event["event"] != "accepted_sent"]
    assert check_lines(events).verdict == "unknown"


def test_whatif_rejects_a_log_recorded_from_traffic():
    """It would explore Paxos Lab's core instead of the implementation under test."""
    with pytest.raises(WhatIfError, match="recorded from network traffic"):
        find_moment(acceptor("a1").events(), "end")
