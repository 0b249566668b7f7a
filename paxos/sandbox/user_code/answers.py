"""Loading of a student's answers to "Write Paxos" as role classes.

The answers run inside the file that the student will download. As with a repair, the code comes
from the editor, never from a link, and runs only in the student's own browser tab.

:mod:`paxos.grading.editor_problems` words the messages, and this module raises them as errors.
"""

import ast
import io
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from types import ModuleType
from typing import Any, Final

from paxos.grading.editor_problems import (
    Cause,
    Problem,
    definition_problem,
    explain,
    problem_at,
    result_problem,
)
from paxos.grading.execution import CallPrinter, described, error_lines, execute, printed_before
from paxos.grading.exercises.clashes import answer_clashes, file_clashes
from paxos.grading.exercises.file import (
    FILE_NAME,
    assembled,
    empty_exercises,
    fill_in,
)
from paxos.grading.exercises.texts import EXERCISES, Exercise, label
from paxos.grading.loading import new_module
from paxos.grading.versions import web_version_hint
from paxos.protocol import Roles
from paxos.sandbox.recipe import SandboxError
from paxos.sandbox.user_code.edited_code import normalized, parsed
from paxos.user_classes.output import CallOutput
from paxos.user_classes.selection import classes_by_role, override_problem
from paxos.user_classes.source import FILE_LIMIT_BYTES

_OWNERS: Final = ("MyAcceptor", "MyProposer", "MyLearner")


class ExerciseError(SandboxError):
    """An error in the answer to an exercise that is not in the editor.

    Attributes:
        text: the message for that exercise's own editor, which does not name the exercise.
    """

    def __init__(self, exercise: Exercise, text: str) -> None:
        super().__init__(f"in {label(exercise)}, {text}")
        self.exercise = exercise
        self.text = text


class EditorFile:
    """The file with the answers in the editors. Its messages give the lines in those editors.

    Args:
        sources: the text of each answer, by the name of its exercise.
        current: the exercise in the editor, which messages need not name. It must not be empty.

    Raises:
        SandboxError: the answers do not make a file, for example because their names clash.
    """

    def __init__(self, sources: Mapping[str, str], current: Exercise | None = None) -> None:
        answers = _validated(sources, current)
        self.text, self._origins = assembled(answers)
        self._current = current
        for clash in answer_clashes(ast.parse(self.text), self._origins, answers):
            raise self.error_at(clash.line, clash.sentence)
        if current in empty_exercises(self.text):
            raise SandboxError(f"this exercise is still empty: write the body of {current.name}")

    def run(self) -> tuple[ModuleType, CallPrinter]:
        """Run the file as a node does, without skipping any statement.

        Raises:
            SandboxError: a statement fails, or replaces a name that the lab needs.
        """
        for clash in file_clashes(ast.parse(self.text)):
            raise self.error_at(clash.line, clash.sentence)
        module = new_module(FILE_NAME)
        try:
            return module, execute(ast.parse(self.text), FILE_NAME, vars(module))
        except BaseException as error:  # Even SystemExit must not stop the tab's Python.
            # Name the outermost line, because a wrong call also fails inside a correct function.
            lines = (line for line in error_lines(error, FILE_NAME) if line in self._origins)
            problem = "the file cannot be loaded unless you correct or remove this line: "
            text = problem + described(error) + web_version_hint(error) + printed_before(error)
            raise self.error_at(next(lines, None), text) from error

    def check_loadable(self) -> None:
        """Check that ``try`` and ``--classes`` would load the file, once no exercise is empty.

        Raises:
            SandboxError: they would refuse it.
        """
        if len(self.text.encode(errors="replace")) > FILE_LIMIT_BYTES:
            raise SandboxError(
                f"your answers make a file of more than {FILE_LIMIT_BYTES // 1024} KiB, "
                "which a node cannot load; shorten them"
            )
        with _streams_for_loading():
            module, _ = self.run()
        for role, classes in classes_by_role(vars(module).values()).items():
            if len(classes) > 1:
                extra = next(cls for cls in classes if cls.__name__ not in _OWNERS)
                problem = f"a file can have only one {role}; remove the class {extra.__name__}"
                raise self.error_at(self._line_of(extra), problem)
            if classes and (wrong := override_problem(classes[0], role, self.text)):
                culprit, problem = wrong
                raise self.error_at(self._line_of(culprit), problem)

    def _line_of(self, definition: Any) -> int | None:
        """Find the line in an answer that defines a class or a function."""
        name = getattr(definition, "__name__", "")
        nodes = ast.walk(ast.parse(self.text))
        definitions = (node for node in nodes if isinstance(node, ast.ClassDef | ast.FunctionDef))
        lines = (node.lineno for node in definitions if node.name == name)
        return next((line for line in lines if line in self._origins), None)

    def error_at(self, line: int | None, text: str) -> SandboxError:
        """Return an error about a line of the file, which names its place in the editors."""
        return _error(problem_at(line, text, self._origins), self._current)

    def error_for(self, cause: Cause, exercise: Exercise | None) -> SandboxError:
        """Return an error that says why an answer could not be checked to the end."""
        return _error(explain(cause, exercise, self._origins), self._current)


@contextmanager
def guarded_roles(sources: Mapping[str, str]) -> Iterator[Roles]:
    """Load the answers for a run in a ``with`` block, with our code for missing or empty ones.

    Raises:
        SandboxError: an answer is unusable. Or, within the block, it raised an exception, did not
            end, or returned the wrong type. The message gives the line in the editor.
    """
    file = EditorFile(sources)
    try:
        yield _roles(file)
    except SandboxError:
        raise
    except BaseException as error:  # Even SystemExit must not stop the tab's Python.
        raise file.error_for(error, None) from error


def file_text(sources: Mapping[str, str]) -> str:
    """Return the text of ``my_paxos.py`` with these answers, without checking or running them."""
    return assembled({name: normalized(text) for name, text in sources.items() if text.strip()})[0]


@contextmanager
def _streams_for_loading() -> Iterator[None]:
    """Provide an empty standard input, and the same standard output as ``--classes`` does."""
    stdin, sys.stdin = sys.stdin, io.StringIO()
    try:
        with CallOutput() as output:
            output.is_muted = True
            yield
    finally:
        sys.stdin = stdin


def _validated(sources: Mapping[str, str], current: Exercise | None) -> dict[str, str]:
    """Check each answer by itself, and return the answers in normalized form."""
    answers: dict[str, str] = {}
    for exercise in EXERCISES:
        source = sources.get(exercise.name, "")
        if source.strip() or exercise is current:
            try:
                tree = parsed(source)
            except SandboxError as error:
                raise _error(Problem(exercise, str(error)), current) from error
            if text := definition_problem(exercise, tree, answers):
                raise _error(Problem(exercise, text), current)
            answers[exercise.name] = normalized(source)
    return answers


def _roles(file: EditorFile) -> Roles:
    """Run the file, fill in the empty exercises, and make the handlers check their results."""
    empty = empty_exercises(file.text)
    module, printer = file.run()
    classes = [getattr(module, owner) for owner in _OWNERS]
    fill_in(classes, empty)
    for exercise in EXERCISES:
        if exercise not in empty and exercise.name.startswith("on_"):
            owner = getattr(module, exercise.owner)
            handler = _with_checked_result(getattr(owner, exercise.name), exercise, printer)
            setattr(owner, exercise.name, handler)
    return Roles(*classes)


def _with_checked_result(
    handler: Callable[..., Any], exercise: Exercise, printer: CallPrinter
) -> Callable[..., Any]:
    def checked(state: object, *arguments: object) -> tuple[Any, list[Any]]:
        printer.text = ""
        result = handler(state, *arguments)
        if text := result_problem(exercise, state, result):
            raise ExerciseError(exercise, text + printer.paragraph())
        new_state, effects = result
        return new_state, list(effects)

    return checked


def _error(problem: Problem, current: Exercise | None) -> SandboxError:
    """Return an error, which names the problem's exercise unless that is in the editor."""
    if problem.exercise is None or problem.exercise is current:
        return SandboxError(problem.text)
    return ExerciseError(problem.exercise, problem.text)
