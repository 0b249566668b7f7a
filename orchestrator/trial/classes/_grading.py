"""Grading of many files with the exercises of "Write Paxos", each in a worker process of its own."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from multiprocessing.pool import ThreadPool
from pathlib import Path

from orchestrator.trial.classes import launcher
from orchestrator.trial.classes._results import EXERCISE_PARTS, TOGETHER, ExerciseResult, Grade
from orchestrator.trial.report import Outcome, Result
from orchestrator.utils.system import core_count
from paxos._exercises.texts import Exercise


@dataclass(frozen=True)
class GradedFile:
    """One file's results.

    Attributes:
        name: the path as the user gave it.
        together: the result of all answers together. It is checked only if each one has passed.
    """

    name: str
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

    def results(self) -> dict[str, ExerciseResult]:
        """Return the results by the name of their column."""
        results = {exercise.name: result for exercise, result in self.exercises.items()}
        return results | ({TOGETHER: self.together} if self.together else {})


def grade_files(
    names: Sequence[str], time_s: int | None, on_graded: Callable[[], object]
) -> list[GradedFile]:
    """Grade the files, one for each core at a time. Each file has the whole time limit."""
    graded = {}
    # Unlike an executor, this pool does not wait for its threads after Ctrl-C. Each worker's
    # supervisor ends that worker when this process exits.
    with ThreadPool(core_count()) as pool:
        for one in pool.imap_unordered(lambda name: _grade(name, time_s), names):
            graded[one.name] = one
            on_graded()
    return [graded[name] for name in names]


def _grade(name: str, time_s: int | None) -> GradedFile:
    def play(parts: Sequence[str]) -> list[ExerciseResult]:
        results: dict[str, Result] = dict(launcher.play(Path(name), parts, time_s, lambda _: None))
        return [one for one in results.values() if isinstance(one, ExerciseResult)]

    results = play(list(EXERCISE_PARTS))
    is_complete = all(one.grade is Grade.PASSED for one in results)
    exercises = dict(zip(EXERCISE_PARTS.values(), results, strict=True))
    return GradedFile(name, exercises, play([TOGETHER])[0] if is_complete else None)
