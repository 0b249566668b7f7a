"""The students in a folder of submissions, and the files of each that may have answers."""

import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple

from orchestrator.trial.classes.assignments import STORE, WRITE_PAXOS, Assignment
from orchestrator.trial.classes.store_versions import helper_modules, store_versions
from orchestrator.trial.classes.submitted_files import (
    FileKind,
    SubmittedFile,
    examine,
    has_exercise_classes,
    has_given_name,
    is_archive,
    is_hidden,
    is_python_file,
    is_test_of_answers,
    may_have_other_answers,
    role_classes,
    was_submitted_with_given_name,
)
from orchestrator.utils.paths import PROJECT
from paxos.grading.exercises.grade import Grade

GRADED_LIMIT_COUNT: Final = 8
"""How many distinct files of one student are graded."""

SORTING_SCRIPT: Final = PROJECT / "examples" / "sort_submissions.py"
"""The script that sorts a course platform's download into one folder for each student."""

_FILE_LIMIT_COUNT: Final = 5_000
_LISTED_COUNT: Final = 5
_NOT_RUN: Final = (FileKind.UNRUNNABLE, FileKind.DOCUMENT)
_WITHOUT_ROW: Final = (FileKind.OURS, FileKind.TEXT, FileKind.OTHER_ASSIGNMENT)
_ENVIRONMENT_FOLDERS: Final = frozenset({"bin", "etc", "include", "lib", "scripts", "share"})


@dataclass(frozen=True, slots=True)
class Submission:
    """The files of one student, which give one row of the grades.

    Attributes:
        student: the name of the student's folder or file.
        path: that folder or file.
        problem: why there is nothing to grade. Every exercise then gets the result ``grade``.
        candidates: the distinct files to grade. The earlier one wins a tie.
        ungraded: the other files that may have answers.
        is_loose_document: whether it is a file outside the students' folders that cannot be run.
    """

    student: str
    path: str
    assignment: Assignment
    problem: str = ""
    grade: Grade = Grade.ERROR
    candidates: tuple[SubmittedFile, ...] = ()
    ungraded: tuple[SubmittedFile, ...] = ()
    is_loose_document: bool = False

    @property
    def is_attempt(self) -> bool:
        """Whether it has work that is surely for its assignment, and not only a starter file."""
        return any(
            file.exercises and (self.assignment is STORE or has_exercise_classes(file.code))
            for file in self.candidates
        )


class Found(NamedTuple):
    """The students' submissions, and the names of the files that are not submissions."""

    submissions: list[Submission]
    other_files: list[str]


def in_folder(
    folder: Path, ignored: Sequence[Path] = (), assignment: Assignment = WRITE_PAXOS
) -> Found:
    """Take each folder, and each file that may have answers, as one student's submission."""
    skipped = {os.path.realpath(path) for path in ignored}
    visible = (entry for entry in folder.iterdir() if _may_be_student(entry, assignment))
    entries = [entry for entry in visible if os.path.realpath(entry) not in skipped]
    entries.sort(key=lambda entry: entry.name.casefold())
    loose = [file for entry in entries if (file := _examined(entry, assignment))]
    helpers = helper_modules(loose) if assignment is STORE else []
    kinds = {file.path: _loose_kind(file, helpers, assignment) for file in loose}
    other_files = [path.name for path, kind in kinds.items() if kind in _WITHOUT_ROW]
    documents = [path for path, kind in kinds.items() if kind in _NOT_RUN]
    students = [entry for entry in entries if entry.name not in other_files]
    # An archive often unpacks to a single folder around the students.
    wrapper = _only_folder([entry for entry in students if entry not in documents])
    if wrapper:
        inner = in_folder(wrapper, ignored, assignment)
        has_several = inner.submissions and len([*inner.submissions, *inner.other_files]) > 1
        is_one_student = entries[1:] and any(
            has_given_name(path.name, assignment) for path in wrapper.iterdir()
        )
        if has_several and not is_one_student:
            outer = [_loose_document(document, assignment) for document in documents]
            return Found(inner.submissions + outer, other_files + inner.other_files)
    submissions = [
        _loose_document(entry, assignment)
        if entry in documents
        else _search(entry.name, entry, assignment)
        for entry in students
    ]
    return Found(submissions, other_files)


def _loose_document(path: Path, assignment: Assignment) -> Submission:
    """Describe a file that cannot be run, and that may belong to a student with another row."""
    submission = _search(path.name, path, assignment)
    advice = (
        "If it is part of a course platform's download, sort that download by student instead, "
        f"with {SORTING_SCRIPT.relative_to(PROJECT)}."
    )
    return replace(submission, problem=f"{submission.problem} {advice}", is_loose_document=True)


def _only_folder(paths: Sequence[Path]) -> Path | None:
    """Return the only path, if it is a folder and not a link to one."""
    if len(paths) == 1 and paths[0].is_dir() and not paths[0].is_symlink():
        return paths[0]
    return None


def from_paths(paths: Sequence[str], assignment: Assignment = WRITE_PAXOS) -> list[Submission]:
    """Take each path as one student's submission.

    A Python file is graded whatever it contains, unless that is the other assignment.
    """
    submissions = []
    for student, path in zip(_short_names(paths), paths, strict=True):
        file = _examined(Path(path), assignment)
        file = file or SubmittedFile(Path(path), student, FileKind.ANSWERS)
        # Unlike the methods of Path, these functions raise no OSError.
        is_searched = os.path.isdir(path) or (os.path.isfile(path) and not is_python_file(path))  # noqa: PTH112, PTH113
        if is_searched or file.kind is FileKind.OTHER_ASSIGNMENT:
            submissions.append(_search(student, Path(path), assignment))
        else:
            candidates = (replace(file, name=student),)
            submissions.append(Submission(student, path, assignment, candidates=candidates))
    return submissions


def is_left_by_tool(path: Path) -> bool:
    """Return whether a path is hidden, a cache or a part of a virtual environment."""
    if path.name.lower() in _ENVIRONMENT_FOLDERS:
        return _is_environment(path.parent)
    return is_hidden(path.name)


def listed(files: Sequence[SubmittedFile]) -> str:
    """Name the first few files."""
    more = f" and {len(files) - _LISTED_COUNT} more" if files[_LISTED_COUNT:] else ""
    return ", ".join(file.name for file in files[:_LISTED_COUNT]) + more


def why_ungraded(files: Sequence[SubmittedFile]) -> str:
    """Say why these files were not graded, and what to do."""
    sentences = []
    if unread := [file for file in files if file.kind in _NOT_RUN]:
        is_packed = is_archive(unread[0].name)
        remedy = "its content" if is_packed else "a Python file with the answers in their classes"
        sentences.append(f"Cannot run {listed(unread)}. Replace it with {remedy}, and grade again.")
    if surplus := [file for file in files if file.code]:
        sentences.append(
            f"Did not grade {listed(surplus)}, because the limit is {GRADED_LIMIT_COUNT} files "
            "for each student. Remove some, and grade again."
        )
    if ours := [file for file in files if file.kind is FileKind.OURS]:
        sentences.append(f"Did not grade {listed(ours)}: Paxos Lab's own files earn nothing.")
    return " ".join(sentences)


def _examined(path: Path, assignment: Assignment) -> SubmittedFile | None:
    """Classify a file outside the students' folders. If it cannot be read, its row reports that."""
    with suppress(OSError):
        if path.is_file():
            return examine(path, path.parent, assignment)
    return None


def _loose_kind(
    file: SubmittedFile, helpers: Sequence[SubmittedFile], assignment: Assignment
) -> FileKind | None:
    """Return the kind that decides on a loose file's row, or ``None`` if it is surely a student's."""
    if file in helpers:
        return FileKind.TEXT
    if file.name.lower().endswith(assignment.file_name):
        return None
    return FileKind.TEXT if is_test_of_answers(file) else file.kind


def _search(student: str, entry: Path, assignment: Assignment) -> Submission:
    empty = Submission(student, str(entry), assignment)
    try:
        paths = list(islice(_files(entry), _FILE_LIMIT_COUNT + 1))
        if len(paths) > _FILE_LIMIT_COUNT:
            problem = f"There are more than {_FILE_LIMIT_COUNT:,} files. Keep only the answers."
            return replace(empty, problem=problem)
        paths.sort(key=lambda path: _preference(path, assignment))
        folder = entry.parent if paths == [entry] else entry
        return _with_files(empty, [examine(path, folder, assignment) for path in paths])
    except OSError as error:
        return replace(empty, problem=f"{error.filename}: {error.strerror}.")


def _preference(path: Path, assignment: Assignment) -> tuple[bool, bool, int]:
    """Order a student's files for a tie, and for the limit."""
    is_requested = was_submitted_with_given_name(path, assignment)
    return not is_requested, not is_python_file(path.name), len(path.parts)


def _with_files(empty: Submission, files: Sequence[SubmittedFile]) -> Submission:
    def of_kind(*kinds: FileKind) -> list[SubmittedFile]:
        return [submitted for submitted in files if submitted.kind in kinds]

    assignment = empty.assignment
    if answers := {file.code for file in of_kind(FileKind.ANSWERS)}:
        # Then a document is taken to be a report.
        unrunnable = of_kind(FileKind.UNRUNNABLE)
        unread = [file for file in unrunnable if may_have_other_answers(file, answers, assignment)]
    else:
        unread = of_kind(*_NOT_RUN)
    ungraded = unread + of_kind(FileKind.OURS)
    if runnable := tuple(store_versions(files) if assignment is STORE else _exercise_files(files)):
        candidates = runnable[:GRADED_LIMIT_COUNT]
        surplus = runnable[GRADED_LIMIT_COUNT:]
        return replace(empty, candidates=candidates, ungraded=(*ungraded, *surplus))
    if ungraded:
        return replace(empty, problem=why_ungraded(ungraded))
    problem = f"No answers were found in {listed(files)}." if files else "There is no file."
    if others := of_kind(FileKind.OTHER_ASSIGNMENT):
        problem = f"Found only files of another assignment: {listed(others)}."
    return replace(empty, problem=problem, grade=Grade.MISSING)


def _exercise_files(files: Sequence[SubmittedFile]) -> list[SubmittedFile]:
    """Return the distinct files to grade as exercises, which leaves out the modules of a store."""
    answers = [file for file in files if file.kind is FileKind.ANSWERS]
    # The classes may inherit their answers. If they do not, the grader says what each one lacks.
    unanswered = [
        file
        for file in files
        if file.kind is FileKind.NO_ANSWERS
        and (was_submitted_with_given_name(file.path, WRITE_PAXOS) or role_classes(file.code))
    ]
    has_store = any(file.kind is FileKind.OTHER_ASSIGNMENT for file in files)
    distinct: dict[str, SubmittedFile] = {}
    for file in sorted(answers + unanswered, key=is_test_of_answers):
        is_requested = was_submitted_with_given_name(file.path, WRITE_PAXOS)
        if not has_store or is_requested or has_exercise_classes(file.code):
            distinct.setdefault(file.code, file)
    return list(distinct.values())


def _files(entry: Path) -> Iterator[Path]:
    if entry.is_file():
        yield entry
    elif entry.is_dir():
        for child in sorted(entry.iterdir()):
            if not (is_left_by_tool(child) or (child.is_symlink() and child.is_dir())):
                yield from _files(child)


def _may_be_student(entry: Path, assignment: Assignment) -> bool:
    """Leave out what tools leave behind, but not a student's folder that is also an environment."""
    if is_hidden(entry.name):
        return False
    if not _is_environment(entry):
        return True
    return _search(entry.name, entry, assignment).grade is not Grade.MISSING


def _is_environment(path: Path) -> bool:
    return os.path.lexists(path / "pyvenv.cfg")


def _short_names(names: Sequence[str]) -> list[str]:
    """Leave out the directories with which all paths begin, and the name with which all end."""
    paths = [name.split(os.sep) for name in names]  # noqa: PTH206 - keep the text as it is
    for place in (0, -1):
        while all(len(path) > 1 and path[place] == paths[0][place] for path in paths):
            if len(set(names)) == 1:
                break
            for path in paths:
                del path[place]
    return [os.sep.join(path) for path in paths]  # noqa: PTH118
