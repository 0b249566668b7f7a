"""Loading a student's ``my_paxos.py``, and finding the exercises that it does not answer."""

import sys

import pytest

from node import custom_roles
from node.runtime.bad_class import BadClass
from orchestrator.cli.classes_option import read_classes
from orchestrator.trial.classes.answers import AnswerGuard
from orchestrator.utils.classes_file import ClassesFile, read_snapshot
from orchestrator.utils.errors import LabError
from paxos.grading.exercises.clashes import clash_problem
from paxos.grading.exercises.file import fill_in, skeleton
from paxos.grading.exercises.missing import is_exercise_file, missing_exercises
from paxos.grading.exercises.texts import EXERCISES
from paxos.user_classes.handler_errors import NAMED_METHODS
from tests.support.core.submissions import FIRST_ONLY, LACKING, RIGHT, SAVED, with_text
from tests.support.paths import ROOT


@pytest.fixture
def path(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.setattr(sys, "dont_write_bytecode", sys.dont_write_bytecode)
    return tmp_path / "my_paxos.py"


def missing_in(path, content, **options):
    def prepare(text, classes):
        missing.extend(missing_exercises(text, classes, **options))
        fill_in(classes, [stub.exercise for stub in missing])

    missing = []
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    custom_roles.load(path, prepare, clash_problem)
    return {stub.exercise.name: stub for stub in missing}


@pytest.mark.parametrize(
    ("name", "line", "problem"),
    [
        ("unindented", "def on_accept(", "outside the class"),
        ("over-indented", "def on_accept(", "inside on_prepare"),
        ("commented out", "def on_accept(", "commented out"),
        ("misspelt", "def on_acept(", "misspelling"),
        ("deleted", "class MyAcceptor", "no method"),
        ("empty", "def on_accept(", "empty"),
    ],
)
def test_method_that_would_not_run_is_missing_with_its_likely_line(path, name, line, problem):
    (missing,) = missing_in(path, LACKING[name]).values()
    assert missing.exercise.name == "on_accept"
    assert line in LACKING[name].splitlines()[missing.line - 1]
    assert problem in missing.problem


def test_answer_pasted_below_the_empty_method_is_named_instead_of_it(path):
    text = skeleton() + EXERCISES[3].solution
    assert "outside the class" in missing_in(path, text)["find_chosen"].problem


def test_deleted_classes_are_missing(path):
    assert list(missing_in(path, FIRST_ONLY)) == [exercise.name for exercise in EXERCISES[1:]]


@pytest.mark.parametrize(
    ("supplied", "answer"), [("highest_report", "pick_value"), ("on_accepted", "find_chosen")]
)
def test_answer_that_nothing_calls_is_missing(path, supplied, answer):
    before, _, rest = RIGHT.partition(f"    def {supplied}(")
    text = before + rest[rest.index(f"    def {answer}(") :]
    path.write_text(text)
    guard = AnswerGuard(path)
    guard.load()
    assert [missing.exercise.name for missing in guard.missing] == [answer]


def test_our_own_handler_is_no_answer(path):
    assigned = with_text("on_accept", lambda _: "    on_accept = paxos.Acceptor.on_accept")
    assert list(missing_in(path, assigned)) == ["on_accept"]


def test_answers_may_be_in_a_renamed_class_or_in_its_base(path):
    inherited = LACKING["deleted"].replace("class MyAcceptor(", "class Base(")
    inherited += "class Last(Base):\n    on_accept = lambda self, source, message: (self, [])\n"
    assert not missing_in(path, inherited)


def test_other_file_of_classes_lacks_exercises_only_if_they_are_required(path):
    example = (ROOT / "examples/acceptor_class.py").read_text()
    assert not missing_in(path, example)
    assert not is_exercise_file(path)
    required = missing_in(path, example, requires_all=True)
    assert list(required) == ["pick_value", "find_chosen", "on_promise"]


@pytest.mark.parametrize("form", SAVED)
def test_file_as_people_save_it_has_all_answers_also_as_a_snapshot(path, form):
    for content in (SAVED[form], ClassesFile.of(path, SAVED[form]).source()):
        assert not missing_in(path, content)
        assert is_exercise_file(path)
        assert "line" in custom_roles.place_of(path, custom_roles.load(path)["acceptor"])


@pytest.mark.parametrize("code", ["число = 1", 'x = "# лиц"', "x = '''\nлиц'''", r"x = '\'# лиц'"])
def test_legacy_text_outside_comments_is_an_error_that_names_the_encoding(path, code):
    path.write_bytes(f"{code}\n{RIGHT}".encode("cp1251"))
    assert is_exercise_file(path)
    expected = rf"my_paxos\.py, line {len(code.splitlines())}: not valid UTF-8"
    with pytest.raises(BadClass, match=expected):
        custom_roles.load(path)
    with pytest.raises(LabError, match=expected):
        read_snapshot(path)


def test_error_names_a_file_to_which_an_editor_added_txt(path):
    path.with_suffix(".py.txt").write_text(RIGHT)
    with pytest.raises(BadClass, match=r"saved as my_paxos\.py\.txt"):
        custom_roles.load(path)


def test_call_of_an_answer_outside_a_method_is_explained(path):
    with pytest.raises(BadClass, match=r"as self\.pick_value"):
        missing_in(path, RIGHT + "assert pick_value([], 'apple') == 'apple'\n")


def test_errors_name_the_method_of_each_exercise():
    assert {exercise.name for exercise in EXERCISES} == NAMED_METHODS


def test_try_and_the_classes_option_refuse_a_name_of_the_supplied_code(path):
    path.write_text(RIGHT + "replace = None\n")
    expected = rf"my_paxos\.py, line {len(RIGHT.splitlines()) + 1}: the name 'replace'"
    with pytest.raises(BadClass, match=expected):
        AnswerGuard(path).load()
    with pytest.raises(LabError, match=expected):
        read_classes(str(path))
