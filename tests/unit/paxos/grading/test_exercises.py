"""The exercises of "Write Paxos": what passes, and what a student is told about each mistake."""

import ast
import json

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.docs import table_rows
from orchestrator.utils.paths import PROJECT
from paxos.events import event_id_of
from paxos.grading.exercises.file import assembled, empty_exercises, skeleton
from paxos.grading.exercises.texts import EXERCISES, RULES
from paxos.sandbox import api, run
from paxos.sandbox.user_code import checks
from paxos.sandbox.user_code.harm_stories import harm_stories
from tests.support.core.exercise_answers import (
    HARMLESS,
    OTHER_STYLE,
    SOLUTIONS,
    STALLING,
    UNSAFE,
    edited,
)
from tests.support.core.submissions import ACCEPT_THROUGH_PREPARE
from tests.support.thorough import THOROUGH, if_thorough


def respond(name, source, solutions=None):
    request = {"do": "exercise", "exercise": name, "source": source, "solutions": solutions or {}}
    return json.loads(api.answer(json.dumps(request), scenario_data())[0])


@pytest.mark.parametrize("name", SOLUTIONS)
@pytest.mark.parametrize(
    "style",
    [pytest.param(SOLUTIONS, id="ours"), *if_thorough(pytest.param(OTHER_STYLE, id="other"))],
)
def test_a_solution_passes_with_the_earlier_ones(style, name):
    assert respond(name, style[name], style)["result"]["passed"]


@pytest.mark.parametrize("change", list(HARMLESS)[:: 1 if THOROUGH else 3])
def test_a_harmless_change_passes(change):
    assert respond(*HARMLESS[change])["result"]["passed"]


@pytest.mark.parametrize("mistake", UNSAFE)
def test_an_unsafe_mistake_comes_back_as_a_run_with_its_clause(mistake):
    name, source, (rule, clause) = UNSAFE[mistake]
    result = respond(name, source)["result"]
    violation = result["violation"]
    assert not result["passed"]
    assert result["call"]["method"] == name
    assert result["call"]["clause"] == violation["clause"] == [rule, clause]
    assert RULES[rule].count(clause) == 1
    events = {event_id_of(e): e for e in map(json.loads, violation["lines"].splitlines())}
    assert violation["cause"]["at"] in events
    assert violation["harm"]["at"] in events
    rules = {v["rule"] for v in violation["verdict"]["violations"]}
    # Half of the acceptors overlap every majority, so no other value can be chosen.
    assert ("agreement" in rules) == (mistake != "half-of-the-votes")
    # The commentary of a recorded story describes another mistake.
    assert not any(event.get("say") for event in events.values())


@pytest.mark.parametrize("mistake", STALLING)
def test_a_mistake_that_stalls_fails_without_a_run(mistake):
    result = respond(*STALLING[mistake])["result"]
    assert (result["passed"], result["violation"]) == (False, None)


@pytest.mark.parametrize(
    "change",
    [
        edited("on_prepare", "ballot < self.promised", "ballot.round < self.promised.round"),
        edited("on_accept", "ballot < self.promised", "ballot.node_id < self.promised.node_id"),
        edited("pick_value", "proposal.ballot", "str(proposal.ballot)"),
        edited("on_promise", "self.config.quorum", "2"),
    ],
    ids=lambda change: change[0],
)
def test_two_values_are_chosen_in_the_same_run_for_one_exercise_and_for_the_file(change):
    request = json.dumps({"do": "answers", "sources": dict([change])})
    of_file = json.loads(api.answer(request, scenario_data())[0])["result"]["violation"]
    assert of_file["harm"]["text"].startswith("two values are chosen")
    assert respond(*change)["result"]["violation"] == of_file


def test_the_file_is_still_checked_together_if_its_answers_need_no_check_of_their_own():
    def ask(change, checked):
        started = []
        request = json.dumps({"do": "answers", "sources": dict([change]), "checked": checked})
        return json.loads(api.answer(request, {}, started.append)[0]), started

    correct = ("pick_value", SOLUTIONS["pick_value"])
    response, started = ask(correct, ["pick_value"])
    assert (response["result"]["passed"], started) == (True, ["tests", "seeds"])
    response, _ = ask(edited("pick_value", "max(", "min("), ["pick_value"])
    assert not response["result"]["passed"]
    assert "checked must be a list" in ask(correct, "pick_value")[0]["error"].lower()


def test_no_run_is_searched_for_a_wrong_nack(monkeypatch):
    monkeypatch.delattr(checks, "_run_with_violation")
    swapped = edited("on_prepare", "message.ballot, self.promised", "self.promised, message.ballot")
    assert respond(*swapped)["result"]["call"]["clause"][0] == "1b"


def test_correct_code_finishes_every_harm_story_without_a_violation():
    stories = harm_stories()
    for name, story in stories.items():
        result = run({"v": 1, "seed": 1, "nodes": story["nodes"], "scenario": name}, stories)
        assert (result["failure"], result["verdict"]["violations"]) == (None, []), name


def test_the_fuzzer_returns_a_run_too(monkeypatch):
    monkeypatch.setattr(checks, "_tested", lambda _: checks.Check({}))
    assert respond(*UNSAFE["promise-before-write"][:2])["result"]["violation"]["cause"]


def test_a_lost_promise_is_blamed_on_a_node_that_restarts():
    violation = respond(*UNSAFE["promise-without-write"][:2])["result"]["violation"]
    events = {event_id_of(e): e for e in map(json.loads, violation["lines"].splitlines())}
    cause = events[violation["cause"]["at"]]
    assert cause["event"] == "promise_sent"
    assert cause["node"] in {e["node"] for e in events.values() if e["incarnation"] > 1}


@pytest.mark.parametrize(
    ("attempt", "start", "part"),
    [
        (("on_prepare", EXERCISES[0].starter), "This exercise is still empty", "on_prepare"),
        (("on_prepare", "\n\ndef on_prepare(self:"), "Line 3", "not valid Python"),
        (("on_prepare", "return self, []\n"), "Line 1", "put it in a method"),
        (("on_prepare", "def prepare(self): return 1"), "The code must", "def on_prepare(self, "),
        (edited("on_prepare", "ballot <", "ballot.ballot <"), "Line 3", "round, node_id"),
        (edited("on_prepare", "self.accepted", "self.voted"), "Line 7", "self.promised, self.acc"),
        (
            edited("on_prepare", "state = replace(", "self.promised = replace("),
            "Line 6",
            "in place",
        ),
        (edited("on_prepare", "return state, [", "["), "Your method", "returned None"),
        (edited("on_prepare", "Send(source, promise)", "promise"), "Your method", "as an effect"),
        (edited("on_prepare", "state = replace", "raise SystemExit"), "Line 6", "TypeError"),
        (edited("pick_value", ").value", ")"), "ValueError", "pick_value returned Proposal"),
        (edited("find_chosen", "return vote.value", "return True"), "ValueError", "returned True"),
        (edited("find_chosen", "other.source", "other.node"), "Line 4", "source, ballot, value"),
        (edited("on_promise", "(*self.promises, report)", "[report]"), "Your method", "be tuple"),
        (edited("on_promise", "state, []", "state, [report]"), "Your method", "start_phase_2()"),
    ],
)
def test_an_error_says_where_it_is_and_what_would_be_right(attempt, start, part):
    error = respond(*attempt)["error"]
    assert error.startswith(start)
    assert part in error


def test_earlier_solutions_run_only_if_called_and_their_errors_name_their_exercise():
    raising = dict([edited("on_accept", "state = replace", "state = 1 / 0 + replace")])
    assert respond("on_prepare", SOLUTIONS["on_prepare"], raising)["result"]["passed"]
    assert respond("pick_value", SOLUTIONS["pick_value"], raising)["result"]["passed"]
    raising = dict([edited("on_prepare", "state = replace", "state = 1 / 0 + replace")])
    error = respond("on_accept", ACCEPT_THROUGH_PREPARE, raising)["error"]
    assert error.startswith("In exercise 1 (on_prepare), line 6: ZeroDivisionError")


def test_indented_code_with_tabs_and_windows_line_ends_passes():
    source = "".join(f"    {line}\r\n" for line in SOLUTIONS["pick_value"].splitlines())
    result = respond("pick_value", source.replace("    ", "\t"))["result"]
    assert (result["passed"], result["source"]) == (True, SOLUTIONS["pick_value"])


def test_the_rules_are_the_printed_ones():
    rows = table_rows(PROJECT / "docs" / "explanation" / "paxos.md", "The rules")
    assert RULES.items() <= {rule.lower(): text for rule, _, text in rows}.items()


def test_the_file_uses_only_public_names():
    tree = ast.parse(assembled(SOLUTIONS)[0])
    names = [getattr(node, "attr", None) or getattr(node, "module", "") for node in ast.walk(tree)]
    assert "start_phase_2" in names
    assert [name for name in names if "._" in f".{name}"] == ["__future__"]
    modules = {node.module for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)}
    assert {name for name in modules if name.startswith("paxos")} == {"paxos", "paxos.protocol"}


def test_the_skeleton_has_every_exercise_empty():
    assert empty_exercises(skeleton()) == list(EXERCISES)
    assert empty_exercises(assembled(SOLUTIONS)[0]) == []
