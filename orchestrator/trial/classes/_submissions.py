"""The students in a folder of submissions, and the file of answers of each. No file is executed."""

import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple

from orchestrator.trial.classes._submitted_files import (
    Kind,
    has_given_name,
    is_archive,
    kind_of,
    text_of,
)
from paxos._exercises.file import FILE_NAME
from paxos._exercises.grade import Grade

_FILE_LIMIT_COUNT: Final = 5_000
_LISTED_COUNT: Final = 5
_TOOL_FOLDERS: Final = frozenset({"__MACOSX", "__pycache__", "node_modules", "site-packages"})
_NOT_SUBMISSIONS: Final = (Kind.EXCLUDED, Kind.UNKNOWN, Kind.TEXT)
"""The kinds of file that do not count as a student if they are outside any student's folder."""


@dataclass(frozen=True, slots=True)
class Submission:
    """One row of the grades.

    Attributes:
        student: the name of the student's folder or file.
        path: the file to grade. If there is a ``problem``, it may be the student's folder.
        problem: why there is nothing to grade. Every exercise then gets the result ``grade``.
        note: the student's other files that may have answers, and were not graded.
    """

    student: str
    path: str
    problem: str = ""
    grade: Grade = Grade.ERROR
    note: str = ""


class Found(NamedTuple):
    """The students' submissions, and the names of the files that are not submissions."""

    submissions: list[Submission]
    other_files: list[str]


def in_folder(folder: Path, ignored: Sequence[Path] = ()) -> Found:
    """Take each folder, and each file that may have answers, as one student's submission."""
    skipped = {os.path.realpath(one) for one in ignored}
    visible = (one for one in folder.iterdir() if _may_be_student(one))
    entries = [one for one in visible if os.path.realpath(one) not in skipped]
    entries.sort(key=lambda one: one.name.casefold())
    students = list(filter(_is_submission, entries))
    other_files = [one.name for one in entries if one not in students]
    # An archive often unpacks to a single folder around the students.
    if len(students) == 1 and students[0].is_dir() and not students[0].is_symlink():
        inner = in_folder(students[0], ignored)
        has_several = inner.submissions and len([*inner.submissions, *inner.other_files]) > 1
        is_one_student = other_files and any(map(has_given_name, students[0].iterdir()))
        if has_several and not is_one_student:
            return Found(inner.submissions, other_files + inner.other_files)
    return Found([_search(one.name, one) for one in students], other_files)


def from_paths(paths: Sequence[str]) -> list[Submission]:
    """Take each path as one student's submission. A named file is graded whatever it contains."""
    return [
        _search(student, Path(path))
        if os.path.isdir(path) or is_archive(path)  # noqa: PTH112 - this raises no OSError
        else Submission(student, path)
        for student, path in zip(_short_names(paths), paths, strict=True)
    ]


def is_left_by_tool(path: Path) -> bool:
    """Return whether a path is hidden, a cache or a virtual environment."""
    return _is_hidden(path) or _is_environment(path)


def _is_submission(entry: Path) -> bool:
    if not entry.is_file() or entry.name.lower().endswith(FILE_NAME):
        return True
    try:
        return kind_of(entry, entry.parent) not in _NOT_SUBMISSIONS
    except OSError:
        return True  # Its row reports the error.


def _search(student: str, entry: Path) -> Submission:
    try:
        files = list(islice(_files(entry), _FILE_LIMIT_COUNT + 1))
        if len(files) > _FILE_LIMIT_COUNT:
            problem = f"There are more than {_FILE_LIMIT_COUNT:,} files. Keep only the answers."
            return Submission(student, str(entry), problem)
        kinds = {one: kind_of(one, entry.parent if one == entry else entry) for one in files}
        return _choose(student, entry, kinds)
    except OSError as error:
        return Submission(student, str(entry), f"{error.filename}: {error.strerror}.")


def _choose(student: str, entry: Path, kinds: Mapping[Path, Kind]) -> Submission:
    """Choose the file with answers, by its name if there are several."""

    def files(*wanted: Kind) -> list[Path]:
        return [path for path, kind in kinds.items() if kind in wanted]

    def listed(paths: Sequence[Path]) -> str:
        names = [one.name if one == entry else str(one.relative_to(entry)) for one in paths]
        more = f" and {len(names) - _LISTED_COUNT} more" if names[_LISTED_COUNT:] else ""
        return ", ".join(names[:_LISTED_COUNT]) + more

    def ungraded(problem: str, grade: Grade = Grade.ERROR) -> Submission:
        return Submission(student, str(entry), problem, grade)

    if not files(Kind.ANSWERS, Kind.RESERVE) and (unreadable := files(Kind.UNREADABLE)):
        remedy = "Unpack it" if is_archive(unreadable[0].name) else f"Save its code as {FILE_NAME}"
        return ungraded(f"Cannot read {listed(unreadable)}. {remedy}, and grade again.")
    # A file without answers is still graded, because that explains what each exercise lacks.
    candidates = files(Kind.ANSWERS) or files(Kind.UNANSWERED) or files(Kind.RESERVE)
    candidates = list(filter(has_given_name, candidates)) or candidates
    if not candidates and (unused := files(Kind.EXCLUDED, Kind.UNKNOWN)):
        return ungraded(
            f"Not graded: {listed(unused)}. Answers must be the student's own Python code, "
            "and not in a backup, a test or a report."
        )
    if not candidates:
        problem = f"No answers were found in {listed([*kinds])}." if kinds else "There is no file."
        return ungraded(problem, Grade.MISSING)
    if len({(text_of(one) or "").strip() for one in candidates}) > 1:
        return ungraded(f"Several files differ: {listed(candidates)}. Keep one, and grade again.")
    with_code = files(Kind.ANSWERS, Kind.RESERVE, Kind.UNANSWERED, Kind.UNREADABLE, Kind.EXCLUDED)
    others = [one for one in with_code if one not in candidates]
    note = f"Graded {listed(candidates[:1])}, and not {listed(others)}." if others else ""
    return Submission(student, str(candidates[0]), note=note)


def _files(entry: Path) -> Iterator[Path]:
    if entry.is_file():
        yield entry
    elif entry.is_dir():
        for one in sorted(entry.iterdir()):
            if not (is_left_by_tool(one) or (one.is_symlink() and one.is_dir())):
                yield from _files(one)


def _may_be_student(entry: Path) -> bool:
    """Leave out what tools leave behind, but not a student's folder that is also an environment."""
    if _is_hidden(entry):
        return False
    return not _is_environment(entry) or _search(entry.name, entry).grade is not Grade.MISSING


def _is_environment(path: Path) -> bool:
    return os.path.lexists(path / "pyvenv.cfg")


def _is_hidden(path: Path) -> bool:
    """Recognise what tools leave behind, such as .git or __pycache__."""
    return path.name.startswith(".") or path.name in _TOOL_FOLDERS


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
