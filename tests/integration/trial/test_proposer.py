"""A stranger's proposer against played acceptors: right ones pass, and each mistake is told."""

import re

import pytest

from orchestrator.trial.proposer import checks
from orchestrator.trial.proposer.cases import CASES
from orchestrator.trial.report import Outcome
from orchestrator.trial.targets.base import TimeIsUp
from orchestrator.trial.targets.process import LocalProgram
from paxos.judging import judge_path
from tests.support.trial.patched_node import whole_node
from tests.support.trial.programs import lab_node, trial

pytestmark = pytest.mark.slow


@pytest.fixture
def tried(tmp_path, monkeypatch):
    """Play the cases that fit on the example with a patch, or on ``lab VARIANT``."""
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
    """Cases in which a node has no choice of whom to hear."""
    return case.must_choose and case.reached[0][0] == "n1 n3"


@pytest.mark.parametrize("name", ["", "asks one by one"])
def test_a_correct_proposer_keeps_all_cases(tried, name):
    """In whatever order it asks."""
    result = tried(name)
    assert result.outcome is Outcome.KEPT, result
    assert result.detail.startswith("78 cases")


@pytest.mark.parametrize("name", ["answers itself inside", "lab"])
def test_who_answers_itself_inside_is_neither_accused_nor_passed(tried, name):
    """One reply of its quorums is taken on trust."""
    result = tried(name)
    assert result.outcome is Outcome.NOT_JUDGED, result
    assert "n3 may accept internally" in result.detail


def test_a_proposer_needs_no_acceptor_of_its_own(tried):
    """Then the lab plays all three."""
    assert tried("", two_answer, ["Propose"]).outcome is Outcome.KEPT


@pytest.mark.parametrize(
    ("name", "fits", "rule"),
    [
        ("takes the lowest report", two_answer, "R4"),
        ("lab lowest-report", two_answer, "R4"),
        ("small quorum", lambda case: case.reached == (("n3", "n3"),), "R4"),
        ("reuses numbers", lambda case: case.is_killed, "R3"),
        ("tells its own value", two_answer, "R7"),
    ],
)
def test_a_mistake_is_caught_and_its_run_says_the_same(tried, name, fits, rule):
    """Also that of a node that answers itself inside."""
    result = tried(name, fits)
    assert (result.outcome, result.rule) == (Outcome.BROKEN, rule), result
    assert judge_path(result.run / "events.jsonl").violations[0].rule == rule


def test_the_simplest_case_is_told_in_words(tried):
    """One report is enough, and the run holds no other case."""
    result = tried("ignores reports", two_answer)
    assert result.story[:2] == [
        "n3 accepts (1.n1, 'apple') from another proposer",
        "a client proposes 'cherry' at n3",
    ]
    assert result.story[-2].endswith("\tn1 promises; n3 reports (1.n1, 'apple')")
    assert re.fullmatch(r"Accept\(\d+\.n3, 'cherry'\)", result.story[-1])
    assert list(judge_path(result.run).chosen) == [1]


def test_a_proposer_that_never_decides_has_not_passed(tried, monkeypatch):
    """It breaks no rule, and nobody can tell it from a slow one."""
    monkeypatch.setattr(checks, "PATIENCE_S", 0)
    with pytest.raises(TimeIsUp, match="n3 received a proposal but "):
        tried("never decides", two_answer)
