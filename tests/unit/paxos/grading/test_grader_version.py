"""Code that needs the newest Python is an error in an older one, and a mistake still fails."""

import sys
from pathlib import Path

import pytest

from orchestrator.course.assets import pyodide
from orchestrator.trial.classes import exercise_worker
from orchestrator.trial.classes.results import skipped_notes
from paxos.grading import versions
from paxos.grading.exercises.texts import EXERCISES
from paxos.sandbox.recipe import SandboxError
from paxos.sandbox.user_code import checks
from paxos.sandbox.user_code.exercise_checks import check_exercise
from paxos.sandbox.user_code.grade import check_answer
from tests.support.core.submissions import RIGHT, with_imports

VERSION = sys.version_info[:2]
PICK = "        proposals = [report"


@pytest.fixture(autouse=True)
def short_checks(monkeypatch):
    monkeypatch.setattr("paxos.grading.rule_check.search._MAX_CALLS", 30)
    monkeypatch.setattr(checks, "_COMMON_SEEDS", ())
    monkeypatch.setattr(checks, "TESTS", ())


def before_pick(statement, imports=""):
    return with_imports(imports).replace(PICK, f"        {statement}\n{PICK}")


def decorated(method, decorator):
    return RIGHT.replace(f"    def {method}(", f"    {decorator}\n    def {method}(")


def result_of(text):
    graded = check_answer(text, "my_paxos.py", EXERCISES[2])
    return exercise_worker._result(graded, EXERCISES[2], Path("my_paxos.py"))


def names_both_versions(text):
    return all("Python {}.{}".format(*v) in text for v in (VERSION, versions.NEWEST_PYTHON))


NEWER = {
    "lazy import": before_pick("logging.debug", "lazy import logging"),
    "lazy from": before_pick("chain", "lazy from itertools import (\n    chain,\n)"),
    "conditional lazy import": before_pick("json", "if True:\n    lazy import json"),
    "list unpacking": before_pick("[*([r] if r else []) for r in reports]"),
    "set unpacking": before_pick("{*r for r in []}"),
    "dict unpacking": before_pick("{**r for r in []}"),
    "generator unpacking": before_pick("list(*r for r in [])"),
    "unpacking in a helper": before_pick("flat([])", "def flat(x): return [*r for r in x]"),
    "unary plus": before_pick("match 1:\n            case +1: pass"),
    "built-in": before_pick("frozendict()"),
    "built-in at the top": before_pick("NOTHING", "NOTHING = sentinel('NOTHING')"),
    "imported function": before_pick("fmax(1, 2)", "from math import fmax"),
    "function": before_pick("math.fmax(1, 2)", "import math"),
    "method": before_pick("re.compile('').prefixmatch('')", "import re"),
    "operator": before_pick("Counter() ^ Counter()", "from collections import Counter"),
    "argument": before_pick("Row", "import typing\nclass Row(typing.TypedDict, closed=True): pass"),
    "module": before_pick("gcd", "from math.integer import gcd"),
    "decorator on the caller": decorated("highest_report", "@(lambda f: frozendict(f=f)['f'])"),
}
SINCE_3_11 = {
    "same quotes": before_pick('f"{", ".join(map(str, reports))}"'),
    "override": with_imports("from typing import override").replace(
        "    def pick_value(", "    @override\n    def pick_value("
    ),
    "type parameter": RIGHT.replace("def pick_value(", "def pick_value[T]("),
    "type alias": before_pick("Value", "type Value = str | None"),
    "template string": before_pick('t"{reports}"'),
    "except": before_pick("try: pass\n        except KeyError, ValueError: pass"),
}
MISTAKES = {
    "no colon": RIGHT.replace("if not proposals:", "if not proposals"),
    "between quotes": before_pick('"\\t" + + / "t"  # the letter t"'),
    "open field": before_pick('f"{reports"'),
    "invalid field": before_pick('f"{reports +}"'),
    "beside new syntax": before_pick('f"{", ".join([])}" +'),
    "misspelt function": before_pick("itertools.grupby([])", "import itertools"),
    "misspelt import": before_pick("grupby([])", "from itertools import grupby"),
    "absent package": before_pick("on_my_laptop", "import on_my_laptop"),
    "replace as a method": before_pick("self.replace()"),
    "unrelated new import": before_pick("undefined", "from math import fmax"),
    "unrelated new syntax": before_pick("return client_value", "lazy import json"),
    "misspelt built-in": before_pick("frozendic()"),
}


def test_constant_is_the_python_version_of_the_pinned_pyodide():
    # Pyodide's major version is that of its Python, without the dot.
    assert pyodide.version().partition(".")[0] == "{}{}".format(*versions.WEB_PYTHON)


@pytest.mark.parametrize("name", NEWER)
def test_correct_answer_for_a_newer_python_is_an_error_that_names_both_versions(name):
    result = result_of(NEWER[name])
    if VERSION >= versions.NEWEST_PYTHON:
        assert result.grade == "passed"
    else:
        assert result.grade == "error"
        assert names_both_versions(result.sentence)


@pytest.mark.parametrize("name", SINCE_3_11)
def test_correct_answer_for_python_3_14_passes(name):
    assert result_of(SINCE_3_11[name]).grade == "passed"


@pytest.mark.parametrize("name", MISTAKES)
def test_mistake_in_every_version_fails_without_a_word_about_versions(name):
    result = result_of(MISTAKES[name])
    assert result.grade == "failed"
    assert not names_both_versions(result.sentence + result.hint)


@pytest.mark.skipif(VERSION != versions.WEB_PYTHON, reason="needs the web UI's Python")
@pytest.mark.parametrize(
    ("top", "statement", "is_newer"),
    [
        ("lazy import json", "pass", True),
        ("from math import fmax", "pass", True),
        ("", "[*r for r in []]", True),
        ("", "frozendict()", True),
        ("", "frozendic()", False),
        ("", "if True", False),
    ],
)
def test_web_ui_names_its_python_only_beside_newer_code(top, statement, is_newer):
    source = f"{top}\ndef pick_value(self, reports, client_value):\n    {statement}\n    return 1"
    with pytest.raises(SandboxError) as caught:
        check_exercise("pick_value", source, {}, {})
    assert names_both_versions(str(caught.value)) == is_newer


def test_statement_that_is_the_reason_is_not_repeated_as_a_note():
    assert not skipped_notes([result_of(NEWER["list unpacking"])])


def test_unknown_name_fails_if_the_grader_is_the_newest_python(monkeypatch):
    monkeypatch.setattr(versions, "GRADER_PYTHON", versions.NEWEST_PYTHON)
    assert result_of(before_pick("os.absent", "import os")).grade == "failed"
