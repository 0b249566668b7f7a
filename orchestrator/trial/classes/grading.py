"""Grading of many files with exercises or stores, each in a worker process of its own."""

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from multiprocessing.pool import ThreadPool
from pathlib import Path
from typing import Final

from orchestrator.trial.classes import launcher
from orchestrator.trial.classes.access import Access, access_of_each, is_inside
from orchestrator.trial.classes.assignments import STORE, WRITE_PAXOS, Assignment
from orchestrator.trial.classes.confinement import copied_packages
from orchestrator.trial.classes.results import (
    EXERCISE_PARTS,
    TOGETHER,
    ExerciseResult,
    skipped_notes,
)
from orchestrator.trial.classes.submissions import Submission, listed, why_ungraded
from orchestrator.trial.classes.submitted_files import SubmittedFile, was_submitted_with_given_name
from orchestrator.trial.report import Outcome
from orchestrator.trial.store import launcher as store_launcher
from paxos.grading.exercises.grade import Grade

Results = dict[str, ExerciseResult]
"""Results by the name of their column. ``together`` is checked only if all exercises have passed."""

_BACKUP_FOLDER: Final = re.compile(r"(?<![a-z])(backups?|old|tests)(?![a-z]).*/", re.IGNORECASE)
_NO_CREDIT: Final = (Grade.FAILED, Grade.MISSING)


@dataclass(frozen=True)
class GradedFile:
    """One student's row.

    Attributes:
        path: the file that gives the row, or the student's folder if there is none.
        notes: the student's other files, and the statements that were skipped.
        has_other_results: whether the results of another file with answers differ, or are unknown.
        file_results: the results of ``path`` alone, before other files made any of them doubtful.
    """

    submission: Submission
    path: str
    results: Results
    notes: Sequence[str] = ()
    has_other_results: bool = False
    file_results: Results = field(default_factory=dict)

    @property
    def passed_count(self) -> int:
        """The number of exercises or stages that have passed."""
        return len(_passed(self.results) - {TOGETHER})

    @property
    def has_passed(self) -> bool:
        """Whether the result in every column is a pass."""
        return _passed(self.results) == set(self.submission.assignment.columns)


def grade_each(
    submissions: Sequence[Submission],
    time_s: int | None,
    on_graded: Callable[[GradedFile], object],
    *,
    is_confined: bool,
    seed: int | None = None,
) -> None:
    """Grade the submissions, one for each core at a time, and report each when it is finished."""

    def grade(submission: Submission) -> GradedFile:
        return grade_student(
            submission,
            lambda path: _grade_file(path, submission.assignment, time_s, seed, access[submission]),
        )

    # Unlike an executor, this pool does not wait for its threads after Ctrl-C. Each worker's
    # supervisor ends that worker when this process exits.
    with copied_packages() as packages, ThreadPool() as pool:
        access = access_of_each(submissions, packages, is_confined=is_confined)
        for graded in pool.imap_unordered(grade, submissions):
            on_graded(graded)


def grade_student(submission: Submission, grade_file: Callable[[Path], Results]) -> GradedFile:
    """Grade each of a student's files. The file that passes the most gives the row."""
    assignment = submission.assignment
    if problem := submission.problem:
        result = ExerciseResult(Outcome.UNUSABLE, sentence=problem, grade=submission.grade)
        return GradedFile(submission, submission.path, dict.fromkeys(assignment.parts, result))
    graded = {file: grade_file(file.path) for file in submission.candidates}
    best = max(graded, key=lambda file: len(_passed(graded[file])))
    others = {file: results for file, results in graded.items() if file != best}
    row: Results = {}
    for name, result in graded[best].items():
        if name == TOGETHER and len(_passed(row)) < len(assignment.parts):
            break
        conflict = _conflict(name, best, graded, assignment)
        uncertainty = conflict or _unchecked(name, result, submission.ungraded)
        row[name] = _undecided(best, result, uncertainty) if uncertainty else result
    notes = [f"The row is for {best.name}."] if others or submission.ungraded else []
    notes += [f"{file.name}: {_summary(results)}." for file, results in others.items()]
    notes += filter(None, [why_ungraded(submission.ungraded)])
    path = submission.path if best.path == Path(submission.path) else str(best.path)
    notes += skipped_notes(graded[best].values())
    attempts = [results for file, results in graded.items() if not _is_starter_file(file, results)]
    results_differ = len({_summary(results) for results in attempts}) > 1
    has_ungraded_answers = any(file.exercises for file in submission.ungraded)
    has_other_results = results_differ or has_ungraded_answers
    return GradedFile(submission, path, row, notes, has_other_results, graded[best])


def _is_starter_file(file: SubmittedFile, results: Results) -> bool:
    """Return whether a file has no answer, neither in its text nor by inheritance."""
    return not file.exercises and all(result.grade is Grade.MISSING for result in results.values())


def _grade_file(
    path: Path, assignment: Assignment, time_s: int | None, seed: int | None, access: Access
) -> Results:
    if not is_inside(path, access.root):
        sentence = (
            f"{path.name} is a link to a file outside the student's folder. "
            "If that file is the student's, replace the link with a copy, and grade again."
        )
        return dict.fromkeys(assignment.parts, ExerciseResult(Outcome.UNUSABLE, sentence=sentence))
    if assignment is STORE:
        stages = store_launcher.play(path, STORE.columns, seed=seed, time_s=time_s, access=access)
        return dict(stages)

    def play(parts: Sequence[str]) -> list[ExerciseResult]:
        results = launcher.play(path, parts, time_s, lambda _: None, access=access)
        return [result for _, result in results if isinstance(result, ExerciseResult)]

    results = dict(zip(WRITE_PAXOS.parts, play(list(EXERCISE_PARTS)), strict=True))
    if len(_passed(results)) == len(WRITE_PAXOS.parts):
        results[TOGETHER] = play([TOGETHER])[0]
    return results


def _conflict(
    name: str, best: SubmittedFile, graded: Mapping[SubmittedFile, Results], assignment: Assignment
) -> str:
    """Say which other file makes the result in this column doubtful, or return ""."""
    ours = graded[best][name].grade
    for file, results in graded.items():
        if name not in results:
            continue
        theirs = results[name].grade
        may_be_correct = theirs is Grade.PASSED or (
            theirs not in _NO_CREDIT and name in file.exercises
        )
        loses_credit = ours in _NO_CREDIT and may_be_correct
        gains_credit = ours is Grade.PASSED and theirs is not Grade.PASSED
        if loses_credit or (gains_credit and _was_requested(file, assignment)):
            return f'In {file.name} it is "{theirs}". Keep the file that counts, and grade again.'
    return ""


def _was_requested(file: SubmittedFile, assignment: Assignment) -> bool:
    """Return whether a file is the edited starter file, which only a lecturer may set aside."""
    is_backup = bool(_BACKUP_FOLDER.search(file.name))
    has_name = was_submitted_with_given_name(file.path, assignment)
    return has_name and bool(file.exercises) and not is_backup


def _unchecked(name: str, result: ExerciseResult, ungraded: Sequence[SubmittedFile]) -> str:
    """Name the files that were not graded and may have a better answer, or return ""."""
    files = [file for file in ungraded if name in file.exercises]
    if files and result.grade in _NO_CREDIT:
        return f"A better answer may be in {listed(files)}, which could not be graded."
    return ""


def _undecided(best: SubmittedFile, result: ExerciseResult, uncertainty: str) -> ExerciseResult:
    """Leave a result to the lecturer. The reason for a failure becomes the hint."""
    sentence = f'In {best.name} the result is "{result.grade}". {uncertainty}'
    hint = f"{result.sentence} {result.hint}".strip()
    return replace(
        result, outcome=Outcome.UNUSABLE, grade=Grade.ERROR, sentence=sentence, hint=hint
    )


def _passed(results: Results) -> set[str]:
    return {name for name, result in results.items() if result.grade is Grade.PASSED}


def _summary(results: Results) -> str:
    return ", ".join(result.grade for result in results.values())
