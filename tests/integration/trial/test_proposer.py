"""Proposer trials pass correct proposers and report each mistake."""

import re

import pytest

from orchestrator.trial.proposer import checks
from orchestrator.trial.proposer.cases import CASES
from orchestrator.trial.report import Outcome
from orchestrator.trial.targets.base import TimeIsUp
from orchestrator.trial.targets.process import LocalProgram
from paxos.judging import judge_path
from tests.support.thorough import if_thorough
from tests.support.trial.patched_node import whole_node
from tests.support.trial.programs import lab_node, trial

pytestmark = pytest.mark.slow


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
        return checks.play(trial(program, serves), list(filter(fits, CASES)))

    return play


def two_answer(case):
    """Select the cases in which exactly n1 and n3 reply."""
    return case.must_choose and case.reached[0][0] == "n1 n3"


@pytest.mark.parametrize("name", ["", "asks one by one"])
def test_correct_proposer_passes_all_cases(tried, name):
    result = tried(name)
    assert result.outcome is Outcome.KEPT, result
    assert result.detail.startswith("116 cases")


@pytest.mark.parametrize("name", ["lab", *if_thorough("answers itself inside")])
def test_proposer_that_calls_itself_internally_is_not_checked(tried, name):
    """One reply in each of its quorums cannot be observed."""
    result = tried(name)
    assert result.outcome is Outcome.NOT_JUDGED, result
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
    assert judge_path(result.run / "events.jsonl").violations[0].rule == rule


def test_report_describes_the_simplest_failing_case(tried):
    result = tried("ignores reports", two_answer)
    assert result.story[:2] == [
        "n3 accepts (1.n1, 'apple') from another proposer",
        "a client proposes 'cherry' at n3",
    ]
    assert result.story[-2].endswith("\tn1 promises; n3 reports (1.n1, 'apple')")
    assert re.fullmatch(r"Accept\(\d+\.n3, 'cherry'\)", result.story[-1])
    assert list(judge_path(result.run).chosen) == [1]


def test_proposer_that_never_decides_times_out(tried, monkeypatch):
    """Such a proposer violates no rule, and cannot be distinguished from a slow one."""
    monkeypatch.setattr(checks, "PATIENCE_S", 0)
    with pytest.raises(TimeIsUp, match="n3 received a proposal but "):
        tried("never decides", two_answer)
