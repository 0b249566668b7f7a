"""The encoding of the modules that a submission imports. Python reads those, and knows no UTF-16."""

import re
import warnings
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from orchestrator.trial.classes.results import ExerciseResult
from orchestrator.trial.report import Outcome
from paxos.grading.exercises.grade import Grade
from paxos.limits import shortened
from paxos.text import EncodingError
from paxos.user_classes.source import decoded

_DECLARATION: Final = re.compile(r"\A((?:.*\n)??[ \t\f]*#.*?coding[:=][ \t]*)[-\w.]+")
"""A ``# coding:`` line (PEP 263). Python obeys it, so it must name the new encoding."""


def convert_modules(copy: Path) -> list[str]:
    """Convert the modules in a working copy to UTF-8. Return an error for each undecodable one."""
    errors = []
    for path in sorted(filter(Path.is_file, copy.rglob("*.py"))):
        try:
            with warnings.catch_warnings(
                action="ignore"
            ):  # They would be about the student's code.
                text = decoded(path.read_bytes())
            path.write_bytes(_DECLARATION.sub(r"\1utf-8", text).encode())
        except EncodingError as error:
            errors.append(f"{path.relative_to(copy)}, line {error.line}: {error}.")
    return errors


def allowing_for_encoding(result: ExerciseResult, errors: Sequence[str]) -> ExerciseResult:
    """Change a failure to an error if Python has rejected a module because it is not UTF-8."""
    is_rejected = any("utf-8" in text.lower() for text in (result.sentence, *result.skipped))
    if result.grade is Grade.FAILED and errors and is_rejected:
        sentence = shortened(" ".join(errors))
        return replace(result, outcome=Outcome.UNUSABLE, grade=Grade.ERROR, sentence=sentence)
    return result
