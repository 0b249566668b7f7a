"""The results and the report of ``try FILE.py``, which also say whose code was tested."""

import json
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Final

from orchestrator.trial.report import Outcome, PartResult, Report
from paxos.grading.exercises.grade import Grade
from paxos.grading.exercises.texts import EXERCISES
from paxos.grading.rule_check import FailedCall

HEADING: Final = "heading"
EXERCISE_PARTS: Final = {f"exercise.{exercise.name}": exercise for exercise in EXERCISES}
TOGETHER: Final = "together"
"""The checks of ``class.rules`` without the search for a harmful run, for grading."""


def publish(folder: Path, name: str, data: object) -> None:
    """Pass a part's result or the heading from a worker to the launcher."""
    (folder / "draft").write_text(json.dumps(data, default=str), encoding="utf-8")
    (folder / "draft").replace(folder / name)


@dataclass(frozen=True)
class ClassResult(PartResult):
    """A result with the user's ``methods`` that ran, such as ``MyAcceptor.on_prepare``."""

    methods: Sequence[str] = ()


@dataclass(frozen=True)
class ExerciseResult(ClassResult):
    """The result of one exercise. Its ``outcome`` sets the exit code, as that of a part does."""

    grade: Grade = Grade.ERROR
    skipped: Sequence[str] = ()
    """The line and the error of each statement of the file that was skipped."""

    @property
    def lacks_answer(self) -> bool:
        """Whether this exercise is not answered."""
        return self.grade is Grade.MISSING

    @property
    def _label(self) -> str:
        return self.grade.label

    @property
    def _junit_type(self) -> str:
        return self.grade.value

    def explanation_rows(self, width: int) -> list[str]:
        """Return the lines that explain a failure. A missing exercise's row already has its reason."""
        return [] if self.grade is Grade.MISSING else super().explanation_rows(width)


def encode_result(result: ExerciseResult) -> bytes:
    """Encode a result for :func:`decode_result`."""
    return json.dumps(asdict(result), default=str).encode()


def decode_result(data: bytes) -> ExerciseResult:
    """Decode the result from a process in which a submission has run, and may have written to it.

    Raises:
        ValueError: the data is not a result. Reporting it could stop the grading of the class.
    """
    try:
        result = ExerciseResult(**typed_fields(json.loads(data)))
        texts = [result.detail, result.rule or "", result.sentence, result.hint, result.output]
        texts += [*result.story, *result.methods, *result.skipped]
        if call := result.call:
            texts += [call.method, call.required, call.printed, *call.input, *call.returned]
    except (TypeError, KeyError, RecursionError) as error:
        raise ValueError("a field is missing or has the wrong type") from error
    if not all(isinstance(text, str) for text in texts):
        raise ValueError("a field is not a text")
    return result


def typed_fields(fields: dict[str, Any]) -> dict[str, Any]:
    """Restore the types of a result's fields, which were sent as JSON."""
    return {
        **fields,
        "outcome": Outcome(fields["outcome"]),
        "call": FailedCall(**fields["call"]) if fields["call"] else None,
        "run": Path(fields["run"]) if fields["run"] else None,
        **({"grade": Grade(fields["grade"])} if "grade" in fields else {}),
    }


def skipped_notes(results: Iterable[PartResult]) -> list[str]:
    """Describe the skipped statements, except those that are already an exercise's reason."""
    graded = [result for result in results if isinstance(result, ExerciseResult)]
    reasons = tuple(result.sentence for result in graded)
    skipped = dict.fromkeys(text for result in graded for text in result.skipped)
    return [f"Skipped {text}" for text in skipped if not any(text in reason for reason in reasons)]


class ClassesReport(Report):
    """The report on a file of classes. Its results include those of the exercises, if it has any."""

    @property
    def methods(self) -> list[str]:
        """The user's methods that ran in any part."""
        results = (part for part in self.results.values() if isinstance(part, ClassResult))
        return list(dict.fromkeys(method for result in results for method in result.methods))

    def _explanation(self, result: PartResult, width: int) -> list[str]:
        """Explain a failed call by the last part that found it, which also has a run to show."""
        call = result.call and result.call.text()
        same = [part for part in self.results.values() if part.call and part.call.text() == call]
        return (same[-1] if same else result).explanation_rows(width)

    def _gaps(self) -> list[str]:
        results = self.results.values()
        counts = Counter(result.grade for result in results if isinstance(result, ExerciseResult))
        grades = ", ".join(f"{counts[grade]} {grade}" for grade in Grade if counts[grade])
        summary = [f"Exercises: {grades}."] if counts.keys() - {Grade.ERROR} else []
        return [*skipped_notes(results), *summary, *super()._gaps()]

    def _is_explained(self, result: PartResult) -> bool:
        if isinstance(result, ExerciseResult):
            return result.grade in (Grade.FAILED, Grade.ERROR)
        return super()._is_explained(result)

    def as_json(self) -> dict[str, Any]:
        """Return the report as JSON data. The exercises are listed apart from the ``parts``."""
        data = super().as_json()
        return data | {
            "methods": self.methods,
            "exercises": [part for part in data["parts"] if part["name"] in EXERCISE_PARTS],
            "parts": [part for part in data["parts"] if part["name"] not in EXERCISE_PARTS],
        }

    def _junit_properties(self) -> dict[str, str]:
        return super()._junit_properties() | {"methods": " ".join(self.methods)}
