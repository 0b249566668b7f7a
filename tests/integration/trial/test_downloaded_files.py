"""The web UI accepts a ``my_paxos.py`` only if ``try`` and ``--classes`` can run it."""

import json
import sys

import pytest

from orchestrator.trial.classes.answers import AnswerGuard
from orchestrator.trial.in_process.loading import LoadedClasses
from orchestrator.utils.classes_file import read_snapshot
from orchestrator.utils.errors import LabError
from paxos.sandbox import api
from paxos.sandbox.user_code import checks
from paxos.sandbox.user_code.answers import file_text
from tests.released.lab_home import lab
from tests.support.core.exercise_answers import HARMLESS, OTHER_STYLE, SOLUTIONS
from tests.support.core.submissions import ACCEPT_THROUGH_PREPARE
from tests.support.thorough import THOROUGH

FAILING = {
    "call outside a method": "print(pick_value(None, [None], 'a'))",
    "wrong call of a correct answer": "MyAcceptor(1).on_prepare(1, None)",
    "assertion": "assert 1 > 2",
    "absent package": "import package_on_my_laptop",
    "relative import": "from .messages import Nack",
    "exit": "raise SystemExit",
    "input": "input('Press Enter')",
    "buffer of standard output": "import sys; sys.stdout.buffer",
    "break outside a loop": "break",
    "default that fails": "def helper(self, limit=UNDEFINED): pass",
    "decorator that fails": "@undefined\ndef helper(): pass",
    "name of ours": "from os import replace",
    "second acceptor": "class Old(paxos.Acceptor):\n    def on_accept(self): pass",
    "class that overrides nothing": "class Mine(paxos.protocol.Config): pass",
    "misspelt handler": "def on_nacks(self): pass",
}
"""Code whose first line makes the whole file unusable, if it is beside a proposer's answer."""

WORKING = {
    "print": "print('loaded')",
    "own test": "assert MyAcceptor(1).accepted is None",
    "guarded test": "if __name__ == '__main__':\n    print(undefined)",
    "optional import": "try:\n    import package_on_my_laptop\nexcept ImportError:\n    pass",
    "dataclass": "from dataclasses import dataclass\n@dataclass\nclass Box:\n    value: str",
    "future import": "from __future__ import annotations",
    "logging": "import logging\nlog = logging.getLogger(__name__)",
    "own file name": "HERE = __file__",
    "subclass for a test": "class Tested(MyAcceptor): pass",
    "non-ASCII text": "# José\nARROW = '→'",
    "helper": "def on_quorum(self): pass",
}


def beside(name, code):
    return {name: f"# Mine.\n{code}\n{SOLUTIONS[name]}"}


ACCEPTED = {
    "all working code": beside("on_promise", "\n".join(WORKING.values())),
    "other style": OTHER_STYLE,
    "one answer calls another": {"on_accept": ACCEPT_THROUGH_PREPARE},
    **{kind: beside("pick_value", code) for kind, code in WORKING.items()},
    **{kind: dict([change]) for kind, change in HARMLESS.items()},
}


@pytest.fixture(autouse=True)
def _isolated_with_short_checks(monkeypatch):
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.setattr(sys, "dont_write_bytecode", sys.dont_write_bytecode)
    monkeypatch.setattr("paxos.grading.rule_check.search._MAX_CALLS", 100)
    monkeypatch.setattr(checks, "_COMMON_SEEDS", ())
    monkeypatch.setattr(checks, "TESTS", ())


def ask(do, **request):
    return json.loads(api.answer(json.dumps({"do": do, **request}), {})[0])


def saved(folder, text):
    path = folder / "my_paxos.py"
    path.write_text(text, encoding="utf-8")
    return path


def download(folder, answers):
    result = ask("answers", sources=SOLUTIONS | answers)["result"]
    assert result["passed"]
    return saved(folder, result["file"])


@pytest.mark.parametrize("kind", list(ACCEPTED)[: None if THOROUGH else 2])
def test_downloaded_file_loads_for_try_and_for_classes(kind, tmp_path):
    path = download(tmp_path, ACCEPTED[kind])
    LoadedClasses(read_snapshot(path))
    guard = AnswerGuard(path)
    guard.load()
    assert not guard.missing


@pytest.mark.thorough
@pytest.mark.timeout(900)
def test_downloaded_file_passes_try(tmp_path):
    download(tmp_path, ACCEPTED["all working code"])
    report = lab(tmp_path, "try", "my_paxos.py", "--json", "--time", "600", cwd=tmp_path)
    assert {part["outcome"] for part in json.loads(report)["parts"]} == {"kept"}


@pytest.mark.parametrize("kind", FAILING)
def test_line_that_classes_refuses_is_named_by_each_check_that_includes_it(kind, tmp_path):
    sources = SOLUTIONS | beside("pick_value", FAILING[kind])
    with pytest.raises(LabError):
        LoadedClasses(read_snapshot(saved(tmp_path, file_text(sources))))

    def error_of(name):
        return ask("exercise", exercise=name, source=sources[name], solutions=sources)["error"]

    assert error_of("pick_value").startswith("Line 2: ")
    for error in (error_of("find_chosen"), ask("answers", sources=sources)["error"]):
        assert error.startswith("In exercise 3 (pick_value), line 2: ")


def test_failing_line_in_a_later_exercise_stops_the_download_but_not_an_earlier_exercise():
    sources = SOLUTIONS | beside("on_promise", "assert 1 > 2")
    first = ask("exercise", exercise="on_prepare", source=sources["on_prepare"], solutions=sources)
    assert first["result"]["passed"]
    assert ask("answers", sources=sources)["error"].startswith("In exercise 5 (on_promise), line 2")


def test_file_that_is_too_large_for_classes_is_refused():
    comment = "# " + "x" * 40_000
    sources = SOLUTIONS | beside("on_prepare", comment) | beside("on_accept", comment)
    assert "64 KiB" in ask("answers", sources=sources)["error"]
