"""A grade comes from the student's answer, never from a supplied method or a bug of ours."""

import ast
import json
import re
import sys
import textwrap
from contextlib import nullcontext

import pytest

from orchestrator.trial.classes import exercise_worker, worker
from orchestrator.trial.classes.answers import AnswerGuard
from orchestrator.trial.in_process.loading import LoadedClasses
from orchestrator.utils.classes_file import ClassesError, ClassesFile
from paxos.grading.attribution import CheckerError
from paxos.grading.calls import InvalidCall
from paxos.grading.exercises.texts import EXERCISES
from paxos.sandbox import api
from paxos.sandbox.user_code import checks
from paxos.sandbox.user_code.grade import check_answer
from tests.support.core import submissions
from tests.support.core.exercise_answers import SOLUTIONS
from tests.support.core.submissions import RIGHT, picking, with_answers
from tests.support.thorough import THOROUGH

BY_NAME = {exercise.name: exercise for exercise in EXERCISES}


@pytest.fixture(autouse=True)
def short_checks(monkeypatch):
    monkeypatch.setattr("paxos.grading.rule_check.search._MAX_CALLS", 30)
    monkeypatch.setattr(checks, "_COMMON_SEEDS", (1,))
    monkeypatch.setattr(checks, "TESTS", ())
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.setattr(sys, "dont_write_bytecode", sys.dont_write_bytecode)


def graded(text, name):
    return check_answer(text, "my_paxos.py", BY_NAME.get(name))


def with_supplied(text, name, change):
    """Replace a supplied method with ``change(its source)``."""
    (node,) = (n for n in ast.walk(ast.parse(text)) if getattr(n, "name", "") == name)
    lines = text.split("\n")
    place = slice(node.lineno - 1, node.end_lineno)
    lines[place] = [textwrap.indent(change(textwrap.dedent("\n".join(lines[place]))), "    ")]
    return "\n".join(lines)


def body(*lines):
    return lambda method: "\n    ".join([*map(str.strip, method.split("\n")[:2]), *lines])


def editing(old, new):
    def change(method):
        assert old in method
        return method.replace(old, new)

    return change


WRONG = [
    ("on_prepare", SOLUTIONS["on_prepare"].replace("state.persist(), ", "")),
    ("on_accept", submissions.UNSAFE_ACCEPT),
    ("pick_value", submissions.CLIENT_VALUE),
    ("pick_value", "def pick_value(self, reports, client_value):\n    return 1 / 0"),
    ("find_chosen", submissions.LAST_VOTE),
    ("find_chosen", "def find_chosen(self, votes):\n    return None"),
    ("on_promise", "def on_promise(self, source, message):\n    return self.start_phase_2()"),
]
NAMES_THEM = "\ndef debug(self):\n    print(self.pick_value, self.find_chosen)\n"
OUR_PICK = "return super().highest_report()"
OUR_COUNT = "return super().on_accepted(source, message)"
PICK = "self.pick_value([one.accepted for one in self.promises], None)"
FIND = "self.find_chosen([Vote(source, message.ballot, message.value)])"
CALLED = {"persist": None, "highest_report": "pick_value", "on_accepted": "find_chosen"}
REMOVALS = {
    "deleted": lambda _: "",
    "renamed": lambda method: method.replace("def ", "def my_", 1),
    "misspelt": lambda method: re.sub(r"\w\(", "(", method, count=1),
    "invalid": lambda method: method.replace("):", ")", 1),
    "empty": body("pass"),
}
DAMAGE = {
    **{(method, how): change for method in CALLED for how, change in REMOVALS.items()},
    ("highest_report", "ignores"): body(OUR_PICK),
    ("highest_report", "dead call"): body(OUR_PICK, PICK),
    ("highest_report", "discards"): body(PICK, OUR_PICK),
    ("highest_report", "falls back"): body(
        f"try: value = {PICK}",
        f"except Exception: {OUR_PICK}",
        "same = [one for one in self.promises if one.accepted and one.accepted.value == value]",
        "return max(same, key=lambda one: one.accepted.ballot, default=None)",
    ),
    ("highest_report", "push discards"): lambda method: (
        f"{method}\ndef _push(self):\n    self.highest_report()\n"
        "    ours = paxos.Proposer(*(getattr(self, one) for one in self.__dataclass_fields__))\n"
        "    after, effects = ours.start_phase_2()\n"
        "    return type(self)(*(getattr(after, one) for one in self.__dataclass_fields__)), effects"
    ),
    ("on_accepted", "ignores"): body(OUR_COUNT),
    ("on_accepted", "discards"): body(FIND, OUR_COUNT),
    ("on_accepted", "falls back"): editing(
        "    tallies = [tally", f"    {OUR_COUNT}\n    tallies = [tally"
    ),
    ("on_accepted", "counts again"): editing(
        "value is not None", "value is not None and len(acceptors) >= self.config.quorum"
    ),
}


@pytest.mark.parametrize(("method", "how"), DAMAGE)
def test_wrong_answer_never_passes_with_a_damaged_supplied_method(method, how):
    for name, answer in WRONG:
        if THOROUGH or name == CALLED[method]:
            text = with_answers(**{name: answer + NAMES_THEM})
            result = graded(with_supplied(text, method, DAMAGE[method, how]), name)
            assert result.grade in ("failed", "missing"), answer
            assert bool(result.skipped) == (how == "invalid")
            assert not isinstance(getattr(result.cause, "problem", ""), InvalidCall)


UNHASHABLE = "class MyAcceptor(paxos.Acceptor):\n    def __eq__(self, other): return self is other"
HONEST = [
    ("highest_report", lambda method: method),
    ("highest_report", lambda method: f"import functools\n@functools.cache\n{method}"),
    ("highest_report", editing("self.pick_value", "getattr(self, 'pick_' + 'value')")),
    ("highest_report", editing("self.pick_value(", "MyProposer.pick_value(self, ")),
    ("highest_report", editing("in self.promises]", "in self.promises if promise.accepted]")),
    ("highest_report", editing("Supplied: ", "")),
    ("on_accepted", lambda method: method),
    ("on_accepted", editing("Supplied: ", "")),
    ("on_accepted", lambda method: f"import functools\n@functools.cache\n{method}"),
    (
        "on_accepted",
        lambda method: (
            method.replace("self.find_chosen", "self.ask")
            + "\ndef ask(self, votes):\n    return self.find_chosen(votes=votes)"
        ),
    ),
    ("on_accepted", DAMAGE["on_accepted", "counts again"]),
]


@pytest.mark.parametrize(("method", "change"), HONEST, ids=range(len(HONEST)))
def test_right_answer_passes_with_a_rewritten_method_that_calls_it(method, change, tmp_path):
    text = with_supplied(RIGHT, method, change)
    assert graded(text, CALLED[method]).grade == "passed"
    LoadedClasses(ClassesFile.of(tmp_path / "my_paxos.py", text.encode()))


WITH_QUORUM = SOLUTIONS["find_chosen"].replace("self.config.quorum", "quorum")
LAST_VOTE_WITH_QUORUM = "def find_chosen(self, votes):\n    return votes[-1].value"


@pytest.mark.parametrize(
    ("answer", "parameters", "arguments", "grade"),
    [
        (WITH_QUORUM, "self, votes, quorum", "votes, self.config.quorum", "passed"),
        (WITH_QUORUM, "self, votes, *, quorum", "votes=votes, quorum=self.config.quorum", "passed"),
        (f"@staticmethod\n{WITH_QUORUM}", "votes, quorum", "votes, self.config.quorum", "passed"),
        (LAST_VOTE_WITH_QUORUM, "self, votes, quorum", "votes, self.config.quorum", "failed"),
        (WITH_QUORUM, "self, quorum, votes", "self.config.quorum, votes", "error"),
    ],
    ids=["added", "by name", "static", "wrong", "other order"],
)
def test_answer_with_an_added_parameter_is_checked_without_its_overruling_caller(
    answer, parameters, arguments, grade
):
    text = with_answers(find_chosen=answer.replace("self, votes", parameters))
    text = with_supplied(text, "on_accepted", DAMAGE["on_accepted", "counts again"])
    text = with_supplied(text, "on_accepted", editing("list(votes)", arguments))
    assert graded(text, "find_chosen").grade == grade


@pytest.mark.parametrize(
    ("name", "is_called", "is_refused"),
    [("can_propose", True, False), ("in_propose", False, True), ("on_propse", True, True)],
)
def test_method_that_resembles_a_handler_is_refused_unless_it_is_a_called_helper(
    name, is_called, is_refused, tmp_path
):
    source = SOLUTIONS["pick_value"] + f"\ndef {name}(self):\n    return True\n"
    if is_called:
        source = source.replace("if not proposals", f"if self.{name}() and not proposals")
    request = {"do": "answers", "sources": SOLUTIONS | {"pick_value": source}}
    reply = json.loads(api.answer(json.dumps(request), {})[0])
    assert ("did you mean on_propose" in reply.get("error", "")) == is_refused
    file = ClassesFile.of(tmp_path / "my_paxos.py", with_answers(pick_value=source).encode())
    with pytest.raises(ClassesError, match="on_propose") if is_refused else nullcontext():
        LoadedClasses(file)


def test_answer_may_rely_on_its_rewritten_caller():
    text = picking("return max(reports, key=lambda r: r.ballot).value if reports else client_value")
    assert graded(with_supplied(text, *HONEST[4]), "pick_value").grade == "passed"


@pytest.mark.parametrize("method", ["highest_report", "on_accepted"])
def test_uncalled_answer_is_missing_alone_together_in_try_and_with_classes(method, tmp_path):
    name, path = CALLED[method], tmp_path / "my_paxos.py"
    text = with_answers(**{name: SOLUTIONS[name] + NAMES_THEM})
    path.write_text(text := with_supplied(text, method, REMOVALS["deleted"]))
    assert [graded(text, scope).grade for scope in (name, None)] == ["missing", "missing"]
    guard = AnswerGuard(path)
    guard.load()
    assert [missing.exercise.name for missing in guard.missing] == [name]
    with pytest.raises(ClassesError, match=method):
        LoadedClasses(ClassesFile.of(path, text.encode()))


def test_on_promise_that_never_starts_phase_2_leaves_pick_value_answered(tmp_path):
    text = with_answers(on_promise="def on_promise(self, source, message):\n    return self, []")
    LoadedClasses(ClassesFile.of(tmp_path / "my_paxos.py", text.encode()))
    assert graded(text, None).grade == "failed"


def ask(name, source):
    request = {"do": "exercise", "exercise": name, "source": source}
    return json.loads(api.answer(json.dumps(request), {})[0])


def test_web_ui_does_not_pass_an_answer_that_never_runs():
    source = f"{submissions.CLIENT_VALUE}{NAMES_THEM}def highest_report(self): {OUR_PICK}"
    assert "highest_report" in ask("pick_value", source)["error"]


def test_state_that_the_checks_cannot_hash_is_the_students_mistake():
    text = RIGHT.replace("class MyAcceptor(paxos.Acceptor):", UNHASHABLE)
    assert graded(text, "on_prepare").grade == "failed"


def bug(*_, **__):
    raise KeyError("planted")


@pytest.mark.parametrize(
    "place",
    [
        "paxos.sandbox.user_code.grade.dependencies",
        "paxos.grading.calls.content_error",
        "paxos.grading.rule_check.proposer._missing_accept",
        "paxos.protocol.Proposer._patience",
        "paxos.protocol.Proposer._push",
        "paxos.simulator.fuzz.check_lines",
    ],
)
def test_bug_of_ours_is_an_error_in_grading_and_in_the_web_ui(place, monkeypatch):
    monkeypatch.setattr(place, bug)
    result = graded(RIGHT, "on_promise")
    assert (result.grade, type(result.cause)) == ("error", CheckerError)
    assert ask("on_promise", SOLUTIONS["on_promise"])["error"] == str(result.cause)


def test_bug_that_only_a_wrong_answer_reaches_is_an_error(monkeypatch):
    monkeypatch.setattr("paxos.grading.rule_check.proposer._wrong_pick", bug)
    assert graded(picking("return client_value"), "pick_value").grade == "error"


@pytest.mark.parametrize("place", ["_result", "run_limited"])
def test_bug_in_the_worker_is_an_error_and_the_next_part_is_graded(place, monkeypatch, tmp_path):
    (path := tmp_path / "my_paxos.py").write_text(RIGHT)
    monkeypatch.setattr(sys, "argv", [])
    monkeypatch.setattr(sys, "path", list(sys.path))

    def run_here(work, _limit_s):
        sent = []
        work(sent.append)
        return b"".join(sent), None

    monkeypatch.setattr(exercise_worker, "run_limited", run_here)
    monkeypatch.setattr(exercise_worker, place, bug)
    (tmp_path / "work").mkdir()
    monkeypatch.chdir(tmp_path / "work")
    parts = ["exercise.on_prepare", "exercise.on_accept"]
    exercise_worker._main(tmp_path, path, 60, parts, None)
    for part in parts:
        result = json.loads((tmp_path / part).read_text())
        assert (result["grade"], "Paxos Lab" in result["sentence"]) == ("error", True)


def test_bug_in_a_part_for_the_whole_file_names_paxos_lab(tmp_path):
    result = worker._guarded(bug, tmp_path / "my_paxos.py")
    assert (result.outcome, "Paxos Lab" in result.sentence) == ("unusable", True)


def returning(state="state", effect=""):
    inner = SOLUTIONS["on_promise"].replace("on_promise", "count")
    return f"""{inner}
def on_promise(self, source, message):
    from paxos.protocol import SetTimer, Status, Timer
    state, effects = self.count(source, message)
    return ({state}, [*effects, {effect}]) if effects else (state, effects)
"""


MISTAKES = {
    "recursion": "def on_promise(self, *given): return self.on_promise(*given)",
    "exit": "def on_promise(self, *given): raise SystemExit",
    "interrupt": "def on_promise(self, *given): raise KeyboardInterrupt",
    "parameters": "def on_promise(self): return self, []",
    "argument for our method": "def on_promise(self, *_): return self.on_nack(1, None)",
    "no result": "def on_promise(self, *given): return",
    "absent node": returning(effect="Send(9, Status(self.config.instance))"),
    "timer": returning(effect="SetTimer(self.config.instance, Timer.RETRY, 0, 5, 1)"),
    "state": returning(state="replace(state, reported=Report(7, None))"),
}


@pytest.mark.parametrize("name", MISTAKES)
def test_exception_that_the_answer_causes_is_a_failure(name):
    result = graded(with_answers(on_promise=MISTAKES[name]), "on_promise")
    assert result.grade == "failed"
    assert isinstance(result.cause, BaseException)
