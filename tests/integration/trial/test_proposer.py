"""Proposer trials pass correct proposers and report each mistake."""

import math
import re
from dataclasses import replace

import pytest

from orchestrator.trial.capture.recording import TrafficCapture
from orchestrator.trial.proposer import checks
from orchestrator.trial.proposer.cases import CASES
from orchestrator.trial.proposer.fake_acceptors import Acceptors
from orchestrator.trial.proposer.small_cases import ReportsCase, small_cases
from orchestrator.trial.report import Outcome
from orchestrator.trial.targets.base import TimeIsUp
from orchestrator.trial.targets.process import LocalProgram
from paxos.check import check_and_replay_path
from tests.support.thorough import if_thorough
from tests.support.trial.patched_node import whole_node
from tests.support.trial.programs import lab_node, trial


@pytest.fixture
def tried(tmp_path, monkeypatch):
    """Return a function that runs selected cases on the patched example or on ``lab VARIANT``."""
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setattr(checks, "PATIENCE_S", 120)

    def play(name, fits=None, serves=("Prepare", "Accept", "Propose")):
        if name.startswith("lab"):
            program = lab_node(*name.split()[1:])
        else:
            program = LocalProgram(whole_node(tmp_path, *filter(None, [name])))
        if fits is None:
            return checks.PART.play(trial(program, serves))
        return checks.play(trial(program, serves), list(filter(fits, CASES)))

    return play


def two_answer(case):
    """Select the cases in which exactly n1 and n3 reply."""
    return case.must_choose and case.reached[0][0] == "n1 n3"


@pytest.mark.parametrize("name", ["", *if_thorough("asks one by one")])
def test_correct_proposer_passes_all_cases(tried, name):
    result = tried(name)
    assert result.outcome is Outcome.KEPT, result
    assert result.detail.startswith(f"{len(CASES) + len(small_cases()[0])} cases with 3, 4 or 5")


@pytest.mark.parametrize("name", ["lab", *if_thorough("answers itself inside")])
def test_proposer_that_calls_itself_internally_is_not_checked(tried, name):
    """One reply in each of its quorums cannot be observed."""
    result = tried(name, two_answer)
    assert result.outcome is Outcome.NOT_CHECKED, result
    assert "n3 may accept internally" in result.detail


def test_a_proposer_needs_no_acceptor_of_its_own(tried):
    assert tried("", two_answer, ["Propose"]).outcome is Outcome.KEPT


@pytest.mark.parametrize(
    ("name", "fits", "rule"),
    [
        ("takes the lowest report", two_answer, "R4"),
        *if_thorough(
            ("lab lowest-report", two_answer, "R4"),
            ("small quorum", lambda case: case.reached == (("n3", "n3"),), "R4"),
        ),
        ("reuses numbers", lambda case: case.is_killed, "R3"),
        ("tells its own value", two_answer, "R7"),
    ],
)
def test_faulty_proposer_fails_and_its_run_shows_the_same_rule(tried, name, fits, rule):
    result = tried(name, fits)
    assert (result.outcome, result.rule) == (Outcome.BROKEN, rule), result
    assert check_and_replay_path(result.run / "events.jsonl").violations[0].rule == rule


@pytest.mark.parametrize(
    ("name", "rule"),
    [
        ("never updates the highest ballot", "R4"),
        ("keeps its value if reported", "R4"),
        ("learns the first vote", "R5 R7"),
        *if_thorough(
            ("takes the greatest value", "R4"),
            ("loses the empty value", "R4"),
            ("compares only rounds", "R4"),
            ("compares ballots as text", "R4"),
            ("takes the most frequent report", "R4"),
            ("takes the rarest report", "R4"),
            # The quorum is too small in both phases, and timing decides which shows first.
            ("half is a quorum", "R4 R5"),
            ("two are a quorum", "R4 R5"),
        ),
    ],
)
@pytest.mark.usefixtures("tried")
def test_required_small_cases_catch_a_faulty_node(tmp_path, name, rule):
    program = LocalProgram(whole_node(tmp_path, name))
    result = checks.play(trial(program, ["Prepare", "Accept", "Propose"]), small_cases()[0])
    assert result.outcome is Outcome.BROKEN, result
    assert result.rule in rule.split()


@pytest.mark.usefixtures("tried")
def test_further_cases_run_only_if_there_is_time(tmp_path, monkeypatch):
    further = [case for case in CASES if two_answer(case) and case.low][:1]
    monkeypatch.setattr(checks, "CASES", [])
    monkeypatch.setattr(checks, "small_cases", lambda: ([], further))
    hurried = trial(LocalProgram(whole_node(tmp_path, "ignores reports")), ["Propose"])
    assert checks.PART.play(hurried).outcome is Outcome.KEPT
    assert checks.PART.play(replace(hurried, share_ends=math.inf)).outcome is Outcome.BROKEN


def test_earlier_ballots_of_a_small_case_obey_the_rules_and_leave_its_reports():
    required, others = small_cases()
    for case in (c for c in required + others[:100] if isinstance(c, ReportsCase)):
        recording = TrafficCapture("case", "", {"case": 1}, "n3", members=case.members)
        Acceptors(case, 1, recording.recorder, None).set_up()
        votes = [event for event in recording.events() if event["event"] == "accepted_sent"]
        assert {(event["node"], event["ballot"], event["value"]) for event in votes} == {
            (node, str(past.ballot), past.value) for past in case.history for node in past.accepting
        }
        assert not recording.verdict().violations


def test_report_describes_the_simplest_failing_case(tried):
    result = tried("ignores reports", two_answer)
    assert result.story[:2] == [
        "n3 accepts (1.n1, 'apple') from another proposer",
        "a client proposes 'cherry' at n3",
    ]
    assert result.story[-2].endswith("\tn1 promises; n3 reports (1.n1, 'apple')")
    assert re.fullmatch(r"Accept\(\d+\.n3, 'cherry'\)", result.story[-1])
    assert list(check_and_replay_path(result.run).chosen) == [1]


def test_proposer_that_never_decides_times_out(tried, monkeypatch):
    """Such a proposer violates no rule, and cannot be distinguished from a slow one."""
    monkeypatch.setattr(checks, "PATIENCE_S", 0)
    with pytest.raises(TimeIsUp, match="n3 received a proposal but "):
        tried("never decides", two_answer)
