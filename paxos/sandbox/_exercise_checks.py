"""Checking of one exercise of "Write Paxos", and the explanation of a mistake.

The student's methods run inside the file that they will download. As with a repair, the code comes
from the editor, never from a link, and runs only in the student's own browser tab.
"""

import ast
import traceback
from collections.abc import Callable, Mapping, Sequence
from itertools import takewhile
from typing import Any, Final

from paxos._exercises.file import FILE_NAME, assembled, empty_exercises, fill_in
from paxos._exercises.texts import EXERCISES, Exercise, label
from paxos._handler_errors import attribute_hint, content_error, shape_error
from paxos.checker import Violation
from paxos.checker.history import order_of
from paxos.events import Line, line_id
from paxos.events.rules import OWN_CLASSES
from paxos.protocol import Roles
from paxos.sandbox._checks import QUICK_STATES, Run, Subject, run_checks
from paxos.sandbox._edited_code import described, normalized, parsed
from paxos.sandbox._report_stories import report_stories
from paxos.sandbox.recipe import SandboxError, Stories, quoted
from paxos.simulator.parts import Parts
from paxos.variants import load

_BY_NAME: Final = {exercise.name: exercise for exercise in EXERCISES}
_OWNERS: Final = ("MyAcceptor", "MyProposer", "MyLearner")
_REJECT: Final = "if you promised a higher ballot, reply Nack"
_HARMS: Final = ("agreement", "R7")
"""The rules about what learners and clients observe, the graver one first."""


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
        "violation": check.run and _explained(check.run),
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


def _explained(run: Run) -> dict[str, Any]:
    """Return a run with its harm, if it has one, and with the cause and the clause it breaks."""
    violations = sorted(run.violations, key=lambda one: one.place)
    harm = next((one for rule in _HARMS for one in violations if one.rule == rule), None)
    causes = [one for one in violations if one.rule not in _HARMS] or violations
    # Of several unjustified Accepts, the first may have been harmless.
    accepts = [one for one in causes if one.rule == "R4" and harm and one.place <= harm.place]
    cause = accepts[-1] if accepts and causes[0].rule == "R4" else causes[0]
    return {
        **run.files(),
        "harm": harm and {"at": line_id(harm.at), "text": harm.sentence},
        "cause": {"at": line_id(cause.at), "text": cause.sentence},
        "clause": _clause(cause, run.lines),
    }


def _clause(violation: Violation, lines: Sequence[Line]) -> tuple[str, str] | None:
    """Return the printed rule and its clause that a violation contradicts, if the log shows it."""
    at = violation.at
    before = list(takewhile(lambda one: line_id(one) != line_id(at), lines))

    def own(event: str) -> list[Line]:
        wanted = (event, at["node"], at.get("instance"))
        return [one for one in before if (one["event"], one["node"], one.get("instance")) == wanted]

    match violation.rule, at["event"]:
        case "R1", event:
            rule = "1b" if event == "promise_sent" else "2b"
            return rule, _REJECT
        case "R2", _:
            return _misreported(at["accepted"], own("accepted_sent"), own("state_persisted"))
        case "R3", _:
            return "2a", "Pick v only once for b"
        case "R4", "accept_sent":
            promises = [one for one in own("promise_received") if one["ballot"] == at["ballot"]]
            quorum = max((one.get("quorum", 1) for one in promises), default=1)
            if len({one["source"] for one in promises}) < quorum:
                return "2a", "Wait for Promises for b from a majority, counting each acceptor once"
            return "2a", "the value reported with the highest ballot, or the client's if none"
        case "R5", _:
            return "learn", "for the same b from a majority, counting each acceptor once"
        case "R6", "promise_sent":
            return "1b", "promise b, sync, then reply"
        case "R6", "accepted_sent":
            return "2b", "accept (b, v), also promise b, sync, then reply"
        case _:
            return None


def _misreported(report: Line | None, votes: list[Line], records: list[Line]) -> tuple[str, str]:
    """Return the clause that explains why a Promise did not report its acceptor's highest vote."""
    if not (report and votes and votes[-1]["ballot"] == report["ballot"]):
        return "1b", "with the ballot and value that you last accepted"
    # It reported the last vote, so the mistake was to vote in a lower ballot than before.
    promised = (one["promised"] for one in records if one.get("accepted", report) != report)
    if any(order_of(ballot) > order_of(report["ballot"]) for ballot in promised):
        return "2b", _REJECT
    return "2b", "also promise b"
