"""The content of ``exercises.json``: the exercises of "Write Paxos"."""

from typing import Any, Final

from paxos.grading.exercises.file import FILE_NAME, template
from paxos.grading.exercises.texts import EXERCISES, RULES

_FIELDS: Final = ("name", "title", "rule", "reference", "example", "hint", "starter", "solution")


def exercises_json() -> dict[str, Any]:
    """Return the exercises, their printed rules, and the file that the solutions go into."""
    exercises = [{name: getattr(exercise, name) for name in _FIELDS} for exercise in EXERCISES]
    return {"file": FILE_NAME, "template": template(), "rules": RULES, "exercises": exercises}
