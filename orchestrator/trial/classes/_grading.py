"""Grading of many files with the exercises of "Write Paxos", each in a worker process of its own."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from multiprocessing.pool import ThreadPool
from pathlib import Path

from orchestrator.trial.classes import launcher
from orchestrator.trial.classes._results import (
    EXERCISE_PARTS,
    TOGETHER,
    ExerciseResult,
    skipped_notes,
)
from orchestrator.trial.classes._submissions import Submission
from orchestrator.trial.report import Outcome
from orchestrator.utils.system import core_count
from paxos._exercises.grade import Grade
from paxos._exercises.texts import Exercise


@dataclass(frozen=True)
class GradedFile:
    """One file's results.

    Attributes:
        together: the result of all answers together. It is checked only if each one has passed.
    """

    submission: Submission
    exercises: dict[Exercise, ExerciseResult]
    together: ExerciseResult | None

    @property
    def passed_count(self) -> int:
        """The number of exercises that have passed."""
        return sum(one.grade is Grade.PASSED for one in self.exercises.values())

    @property
    def has_passed(self) -> bool:
        """Whether the answers have passed one by one, and together."""
        return self.together is not None and self.together.outcome is Outcome.KEPT

    @property
    def notes(self) -> list[str]:
        """The files that were not graded, and the statements that were skipped."""
        return [*filter(None, [self.submission.note]), *skipped_notes(self.exercises.values())]

    def results(self) -> dict[str, ExerciseResult]:
        """Return the results by the name of their column."""
        results = {exercise.name: result for exercise, result in self.exercises.items()}
        return results | ({TOGETHER: self.together} if self.together else {})


def grade_each(
    submissions: Sequence[Submission], time_s: int | None, on_graded: Callable[[GradedFile], object]
) -> None:
    """Grade the submissions, one for each core at a time, and report each when it is finished."""
    # Unlike an executor, this pool does not wait for its threads after Ctrl-C. Each worker's
    # supervisor ends that worker when this process exits.
    with ThreadPool(core_count()) as pool:
        for graded in pool.imap_unordered(lambda one: _grade(one, time_s), submissions):
            on_graded(graded)


def _grade(submission: Submission, time_s: int | None) -> GradedFile:
    def play(parts: Sequence[str]) -> list[ExerciseResult]:
        results = launcher.play(Path(submission.path), parts, time_s, lambda _: None)
        return [one for _, one in results if isinstance(one, ExerciseResult)]

    if problem := submission.problem:
        result = ExerciseResult(Outcome.UNUSABLE, sentence=problem, grade=submission.grade)
        return GradedFile(submission, dict.fromkeys(EXERCISE_PARTS.values(), result), None)
    results = play(list(EXERCISE_PARTS))
    is_complete = all(one.grade is Grade.PASSED for one in results)
    exercises = dict(zip(EXERCISE_PARTS.values(), results, strict=True))
    return GradedFile(submission, exercises, play([TOGETHER])[0] if is_complete else None)
