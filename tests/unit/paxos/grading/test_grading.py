"""A mistake in a student's file costs the answers that depend on it, and only those."""

import ast
import itertools
import json
from unittest.mock import Mock

import pytest

from paxos import Acceptor
from paxos.grading.exercises.file import assembled
from paxos.grading.exercises.statements import defined_names, without_syntax_errors
from paxos.grading.exercises.texts import EXERCISES
from paxos.sandbox import api
from paxos.sandbox.user_code import checks
from paxos.sandbox.user_code.grade import check_answer
from paxos.user_classes import loops
from tests.support.core import submissions
from tests.support.core.exercise_answers import SOLUTIONS, edited
from tests.support.core.submissions import AWKWARD, RIGHT, picking, with_answers, with_imports


@pytest.fixture(autouse=True)
def short_checks(monkeypatch):
    """These tests are about which code runs. Other files test how thoroughly it is checked."""
    monkeypatch.setattr("paxos.grading.rule_check.search._MAX_CALLS", 100)
    monkeypatch.setattr(checks, "_COMMON_SEEDS", ())
    monkeypatch.setattr(checks, "TESTS", ())


USES_A_HELPER = with_answers(**dict([edited("find_chosen", "self.config.quorum", "quorum(self)")]))
BROKEN_PREPARE = "def on_prepare(self, source, message)\n    pass"
FILES = AWKWARD | {
    "helper's constant fails": (
        USES_A_HELPER + "MORE = 0\nMORE = 1 / 0\ndef quorum(one): return one.config.quorum + MORE",
        "pppfp",
        1,
    ),
    "invalid second version": (RIGHT + "    def find_chosen(self, votes):\n", "pppfp", 1),
    "unindented wrong return": (
        RIGHT.removesuffix("        return None\n") + "return 1",
        "pppfp",
        1,
    ),
    "invalid own test": (RIGHT + "print 'done'\ndef test(:\n    return 1\n", "ppppp", 2),
    "test inside a class": (RIGHT + "    assert False\n", "ppppp", 1),
    "invalid class": (RIGHT.replace("(paxos.Proposer):", "(paxos.Proposer)"), "ppepe", 1),
    "calls an invalid answer": (
        with_answers(on_prepare=BROKEN_PREPARE, on_accept=submissions.ACCEPT_THROUGH_PREPARE),
        "ffppp",
        1,
    ),
    "wrong earlier answer": (picking("return 1 / 0"), "ppfpp", 0),
    "ours with a fallback": (
        RIGHT.replace(
            "        proposal = Proposal(",
            "        try: return super().on_accept(source, message)\n"
            "        except: proposal = Proposal(",
            1,
        ),
        "pmppp",
        0,
    ),
    "ours by another name": (
        RIGHT + "ours = paxos.Acceptor.on_accept\nMyAcceptor.on_accept = lambda *x: ours(*x)",
        "pmppp",
        0,
    ),
    "answer in a string": (
        submissions.LACKING["deleted"] + f"'''\n{RIGHT.replace(chr(39), '')}\n'''\ndef (",
        "pmppp",
        1,
    ),
    "decorated class": (
        with_imports("from typing import final")
        .replace("class MyAcceptor", "@final\nclass MyAcceptor")
        .replace("def on_accept(self, source, message):", "@final\n    def on_accept(self)"),
        "pfppp",
        1,
    ),
}


@pytest.mark.parametrize("name", FILES)
def test_mistake_costs_what_depends_on_it(name):
    text, grades, skipped_count = FILES[name]
    ours = dict(vars(Acceptor))
    results = [check_answer(text, "my_paxos.py", exercise) for exercise in EXERCISES]
    assert "".join(result.grade[0] for result in results) == grades
    assert len(results[0].skipped) == skipped_count
    assert vars(Acceptor) == ours


def methods(text):
    classes = (node for node in ast.parse(text).body if isinstance(node, ast.ClassDef))
    members = (node for owner in classes for node in owner.body)
    return {node.name: ast.dump(node) for node in members if isinstance(node, ast.FunctionDef)}


TYPOS = {
    "last character": lambda line: line[:-1],
    "open bracket": lambda line: line + " (",
    "open string": lambda line: line + ' """',
    "one more space": lambda line: " " + line,
    "one space fewer": lambda line: line[1:],
    "one level less": lambda line: line[4:],
    "no indentation": str.lstrip,
}


@pytest.mark.parametrize("typo", TYPOS)
def test_syntax_error_in_any_line_of_an_answer_removes_exactly_that_answer(typo):
    invalid_count = 0
    for number, (exercise, _) in assembled(SOLUTIONS)[1].items():
        lines = RIGHT.split("\n")
        lines[number - 1] = TYPOS[typo](lines[number - 1])
        valid, skipped = without_syntax_errors("\n".join(lines))
        if skipped:
            invalid_count += 1
            expected = methods(RIGHT)
            del expected[exercise.name]
            assert methods(valid) == expected, number
            assert {name for part in skipped for name in part.names} & SOLUTIONS.keys() == {
                exercise.name
            }
    assert invalid_count > 20


OLD_ANSWER = "'''\n    def on_accept(self, source, message):\n        return self, []\n'''\n"


@pytest.mark.parametrize(
    ("statement", "above", "skipped_count"),
    [
        (OLD_ANSWER, "class MyProposer", 1),
        (OLD_ANSWER, "    def on_promise", 2),
        ("'''\n        return self, []\n'''\n", "class MyProposer", 1),
        ("print('expected: return a Nack')\n", "class MyProposer", 1),
        ("if True:\n    def test():\n        return 1\n", "class MyProposer", 1),
    ],
)
def test_unindented_statement_is_not_read_as_a_part_of_a_method(statement, above, skipped_count):
    valid, skipped = without_syntax_errors("My name\n" + RIGHT.replace(above, statement + above))
    assert methods(valid) == methods(RIGHT)
    assert len(skipped) == skipped_count
    assert not any(part.names for part in skipped)


def test_statement_does_not_define_the_variable_of_its_comprehension():
    assert list(defined_names(ast.parse("sizes = [quorum for quorum in (2, 3)]"))) == ["sizes"]


def ask(do, **request):
    return json.loads(api.answer(json.dumps({"do": do, **request}), {})[0])


def test_web_ui_refuses_a_statement_that_the_grader_skips():
    source = f"\nassert False\n{SOLUTIONS['pick_value']}"
    assert (
        check_answer(with_answers(pick_value=source), "my_paxos.py", EXERCISES[2]).grade == "passed"
    )
    error = ask("exercise", exercise="pick_value", source=source)["error"]
    assert error.startswith("Line 2: ")
    assert "AssertionError" in error


def test_download_refuses_a_stored_answer_that_the_grader_would_refuse():
    sources = SOLUTIONS | {"on_accept": submissions.ONLY_SUPER}
    assert ask("answers", sources=sources)["error"].startswith("In exercise 2 (on_accept), line 2")


def test_error_in_another_exercise_has_its_name_and_the_message_for_its_editor():
    source = submissions.ONLY_SUPER
    own = ask("exercise", exercise="on_accept", source=source, solutions=SOLUTIONS)
    other = ask("answers", sources=SOLUTIONS | {"on_accept": source})
    assert "atFault" not in own
    assert other["atFault"] == {"exercise": "on_accept", "error": own["error"]}


def test_jump_of_the_clock_ends_no_loop(monkeypatch):
    clock = itertools.chain([0, 0], itertools.repeat(3_600))
    # Servers of other tests run in this process, and need the real clock.
    monkeypatch.setattr(loops, "time", Mock(wraps=loops.time, monotonic=clock.__next__))
    text = RIGHT + "for _ in range(9): 'sleep()'"
    assert not check_answer(text, "my_paxos.py", EXERCISES[0]).skipped


@pytest.mark.parametrize(
    "call", ["super().on_accept(*given)", "paxos.Acceptor.on_accept(self, *given)"]
)
def test_answer_that_calls_our_handler_through_a_helper_is_missing(call):
    source = f"def f(self, *given): return {call}\ndef on_accept(self, *x): return self.f(*x)"
    graded = check_answer(with_answers(on_accept=source), "my_paxos.py", EXERCISES[1])
    assert graded.grade == "missing"
