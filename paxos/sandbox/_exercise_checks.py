"""Checking of the answers to "Write Paxos", one at a time or all together."""

from collections.abc import Callable, Mapping
from typing import Any, Final

from paxos._exercises.texts import EXERCISES, Exercise
from paxos.events.rules import OWN_CLASSES
from paxos.protocol import Roles
from paxos.sandbox._answers import file_text, guarded_roles
from paxos.sandbox._checks import QUICK_STATES, Check, Subject, run_checks
from paxos.sandbox._edited_code import normalized
from paxos.sandbox._mistakes import explained
from paxos.sandbox.recipe import SandboxError, Stories, quoted
from paxos.simulator.fuzz import rare_collections
from paxos.simulator.parts import Parts
from paxos.variants import load

_BY_NAME: Final = {exercise.name: exercise for exercise in EXERCISES}


def check_exercise(
    name: str,
    source: str,
    solutions: Mapping[str, str],
    stories: Stories,
    on_check: Callable[[str], object] | None = None,
) -> dict[str, Any]:
    """Check one exercise, with the student's earlier solutions and with our code for the rest.

    Returns:
        ``passed``, a ``sentence``, the normalized ``source``, the ``call`` that breaks a rule
        if there is one, and a ``violation`` if a run has one.

    Raises:
        SandboxError: the code is empty or unusable, or it raised an exception.
    """
    if name not in _BY_NAME:
        raise SandboxError(f"unknown exercise {quoted(name)}; use one of {', '.join(_BY_NAME)}")
    exercise = _BY_NAME[name]
    earlier = [one.name for one in EXERCISES[: EXERCISES.index(exercise)]]
    sources = {one: solutions[one] for one in earlier if one in solutions} | {name: source}
    with guarded_roles(sources, exercise) as roles:
        check = check_roles(roles, exercise, stories, on_check)
    return _result(check, source)


def check_answers(
    sources: Mapping[str, str], stories: Stories, on_check: Callable[[str], object] | None = None
) -> dict[str, Any]:
    """Check the answers together, as they are in the file, with our code for the missing ones.

    Returns:
        What ``check_exercise`` returns, the name of the ``exercise`` at fault if a call shows
        which it is, and the text of the ``file``.

    Raises:
        SandboxError: an answer is unusable, or it raised an exception.
    """
    with guarded_roles(sources) as roles:
        check = check_roles(roles, None, stories, on_check)
    method = check.call.as_json()["method"] if check.call else ""
    name = method if method in _BY_NAME else None
    result = _result(check, sources.get(method, ""))
    return {**result, "exercise": name, "file": file_text(sources)}


def check_roles(
    roles: Roles,
    exercise: Exercise | None,
    stories: Stories,
    on_check: Callable[[str], object] | None,
    *,
    shows_harm: bool = True,
) -> Check:
    """Run the checks of one exercise, or of all. ``paxos-lab try FILE.py`` runs them too."""
    parts = Parts(roles, name=OWN_CLASSES)
    unnarrated = {story: _unnarrated(data) for story, data in stories.items()}
    variant, role = load((exercise or EXERCISES[0]).variant), exercise.role if exercise else None
    subject = Subject(
        parts, variant, unnarrated, QUICK_STATES, is_exercise=True, role=role, shows_harm=shows_harm
    )
    with rare_collections():
        return run_checks(subject, on_check)[1]


def _result(check: Check, source: str) -> dict[str, Any]:
    return {
        "passed": not check.failure,
        "sentence": check.sentence,
        "source": normalized(source),
        "call": check.call and check.call.as_json(),
        "violation": check.run and explained(check.run, check.call),
    }


def _unnarrated(story: Mapping[str, Any]) -> dict[str, Any]:
    """Remove a story's commentary, which describes the mistake of its own variant."""
    steps = ({key: one for key, one in step.items() if key != "say"} for step in story["steps"])
    texts = {"title": "A run with your code", "predict": "Which rule does your code break?"}
    return {**story, **texts, "steps": list(filter(None, steps))}
