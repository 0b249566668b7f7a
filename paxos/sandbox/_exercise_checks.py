"""Checking of one exercise of "Write Paxos", and the explanation of a mistake.

The student's methods run inside the file that they will download. As with a repair, the code comes
from the editor, never from a link, and runs only in the student's own browser tab.
"""

import ast
import re
import traceback
from collections.abc import Callable, Mapping
from typing import Any, Final

from paxos._exercises.file import FILE_NAME, assembled, empty_exercises, fill_in
from paxos._exercises.texts import EXERCISES, Exercise, label
from paxos._handler_errors import attribute_hint, content_error, shape_error
from paxos.events.rules import OWN_CLASSES
from paxos.protocol import Roles
from paxos.sandbox._checks import QUICK_STATES, Subject, run_checks
from paxos.sandbox._edited_code import described, normalized, parsed
from paxos.sandbox._mistakes import explained
from paxos.sandbox._report_stories import report_stories
from paxos.sandbox.recipe import SandboxError, Stories, quoted
from paxos.simulator.parts import Parts
from paxos.variants import load

_BY_NAME: Final = {exercise.name: exercise for exercise in EXERCISES}
_OWNERS: Final = ("MyAcceptor", "MyProposer", "MyLearner")


def check_exercise(
    name: str,
    source: str,
    solutions: Mapping[str, str],
    stories: Stories,
    on_check: Callable[[str], object] | None = None,
) -> dict[str, Any]:
    """Check one exercise, with the student's earlier solutions and with our code for the rest.

    Returns:
        ``passed``, a ``sentence``, the normalized ``source``, and a ``violation`` if a run has one.

    Raises:
        SandboxError: the code is empty or unusable, or it raised an exception.
    """
    if name not in _BY_NAME:
        raise SandboxError(f"unknown exercise {quoted(name)}; use one of {', '.join(_BY_NAME)}")
    exercise = _BY_NAME[name]
    _check_definitions(exercise, parsed(source))
    earlier = [one.name for one in EXERCISES[: EXERCISES.index(exercise)]]
    sources = {one: solutions[one] for one in earlier if one in solutions} | {name: source}
    text, places = assembled({one: normalized(own) for one, own in sources.items()})
    try:
        parts = Parts(_roles(text, exercise), name=OWN_CLASSES)
        known = {**stories, **(report_stories() if name == "pick_value" else {})}
        unnarrated = {story: _unnarrated(data) for story, data in known.items()}
        subject = Subject(parts, load(exercise.variant), unnarrated, QUICK_STATES, is_exercise=True)
        _, check = run_checks(subject, on_check)
    except SandboxError:
        raise
    except BaseException as error:  # Even SystemExit must not stop the tab's Python.
        raise SandboxError(_located(error, exercise, places)) from error
    return {
        "passed": not check.failure,
        "sentence": check.sentence,
        "source": normalized(source),
        "violation": check.run and explained(check.run, name),
    }


def _check_definitions(exercise: Exercise, tree: ast.Module) -> None:
    for node in tree.body:
        if not isinstance(node, ast.FunctionDef):
            raise SandboxError(f"line {node.lineno}: indent this statement, to put it in a method")
    if all(getattr(node, "name", "") != exercise.name for node in tree.body):
        signature = exercise.starter.partition(":")[0]
        raise SandboxError(f"the code must define the method of this exercise: {signature}")


def _roles(text: str, current: Exercise) -> Roles:
    if current in (empty := empty_exercises(text)):
        raise SandboxError(f"this exercise is still empty: write the body of {current.name}")
    names: dict[str, Any] = {"__name__": "my_paxos"}
    exec(compile(text, FILE_NAME, "exec"), names)  # noqa: S102 - the student's code, in their tab
    classes = [names[owner] for owner in _OWNERS]
    fill_in(classes, empty)
    for exercise in EXERCISES:
        if exercise not in empty and exercise.name.startswith("on_"):
            owner = names[exercise.owner]
            setattr(owner, exercise.name, _with_checked_result(getattr(owner, exercise.name)))
    return Roles(*classes)


def _with_checked_result(handler: Callable[..., Any]) -> Callable[..., Any]:
    def checked(state: object, *given: object) -> tuple[Any, list[Any]]:
        answer = handler(state, *given)
        if wrong := shape_error(state, answer) or content_error(state, *answer):
            # The other effects belong to the bookkeeping.
            wrong = re.sub("Persist or Send .*", "state.persist() or Send(source, reply)", wrong)
            raise SandboxError(f"your method {handler.__name__} {wrong}")
        return answer[0], list(answer[1])

    return checked


def _unnarrated(story: Mapping[str, Any]) -> dict[str, Any]:
    """Remove a story's commentary, which describes the mistake of its own variant."""
    steps = ({key: one for key, one in step.items() if key != "say"} for step in story["steps"])
    texts = {"title": "A run with your code", "predict": "Which rule does your code break?"}
    return {**story, **texts, "steps": list(filter(None, steps))}


def _located(error: BaseException, current: Exercise, places: Mapping[Exercise, range]) -> str:
    """Describe an exception, with the last line of the student's code that led to it."""
    frames = traceback.walk_tb(error.__traceback__)
    numbers = [number for frame, number in frames if frame.f_code.co_filename == FILE_NAME]
    if isinstance(error, SyntaxError) and error.lineno:
        numbers.append(error.lineno)
    found = [(one, number) for number in numbers for one in places if number in places[one]]
    exercise, number = found[-1] if found else (current, None)
    text = described(error)
    if isinstance(error, AttributeError) and type(error.obj).__name__ == exercise.owner:
        # Most fields of a role are bookkeeping, so list only those that the exercise explains.
        names = [name for name, _ in exercise.reference if name.startswith(("self.", "state."))]
        text = text.removesuffix(attribute_hint(error))
        text += f". You can use {', '.join(names) or exercise.parameters}"
    if number is None:
        return text
    line = f"line {places[exercise].index(number) + 1}"
    return f"{line}: {text}" if exercise is current else f"in {label(exercise)}, {line}: {text}"
