"""The files that belong to each submission. Its code gets a copy of no others."""

import os
from collections.abc import Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import NamedTuple

from orchestrator.trial.classes.assignments import Assignment
from orchestrator.trial.classes.submissions import Submission
from orchestrator.trial.classes.submitted_files import is_common_module
from paxos.grading.exercises.grade import Grade


class Access(NamedTuple):
    """The files that the code of a graded file may use. A worker receives this as JSON.

    Attributes:
        root: the student's folder. A symbolic link that leads out of it is not followed.
        names: the files to copy from the graded file's folder, or ``None`` for all its content.
        packages: the folder from which the worker imports Paxos Lab.
    """

    root: str
    names: Sequence[str] | None
    packages: str
    is_confined: bool


def access_of_each(
    submissions: Sequence[Submission], packages: str, *, is_confined: bool
) -> dict[Submission, Access]:
    """Decide what each submission may use.

    A submission that is a single file owns the folder around it, unless another one is there too.
    """
    paths = {submission: Path(os.path.realpath(submission.path)) for submission in submissions}
    with_answers = {path for other, path in paths.items() if other.grade is not Grade.MISSING}
    common_modules = cache(_common_modules)

    def access(path: Path, assignment: Assignment) -> Access:
        if os.path.isdir(path):  # noqa: PTH112 - this raises no OSError
            return Access(str(path), None, packages, is_confined)
        is_shared = any(
            other != path and other.is_relative_to(path.parent) for other in with_answers
        )
        names = [path.name, *common_modules(path.parent, assignment)] if is_shared else None
        return Access(str(path.parent), names, packages, is_confined)

    return {submission: access(path, submission.assignment) for submission, path in paths.items()}


def is_inside(path: Path, root: str) -> bool:
    """Return whether a path is in a folder, after all symbolic links have been followed."""
    return Path(os.path.realpath(path)).is_relative_to(root)


def _common_modules(folder: Path, assignment: Assignment) -> list[str]:
    names = []
    for path in folder.glob("*.py"):
        with suppress(OSError):
            if path.is_file() and is_common_module(path, assignment):
                names.append(path.name)
    return names
