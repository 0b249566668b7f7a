"""The folder of ``try --feedback``, which has one file for each student.

Each file ends with a checksum of its text. So a file that a lecturer has edited is recognised, and
is never replaced.
"""

import hashlib
import ntpath
import os
import tempfile
import unicodedata
from collections.abc import Sequence
from pathlib import Path, PurePath
from typing import Final

from orchestrator.trial.classes.access import is_inside
from orchestrator.trial.classes.feedback import Redactor, as_markdown, heading
from orchestrator.trial.classes.grading import GradedFile
from orchestrator.trial.classes.submissions import Submission
from orchestrator.utils.errors import LabError

_SIGNATURE: Final = b"\n<!-- Written by paxos-lab try --feedback. Checksum: "
_NAME_LIMIT_BYTES: Final = 200
"""A file's name takes up to 255 bytes, including its number and suffix."""
_NAME_END_CHARS: Final = 40
"""A shortened name keeps its end, where Moodle has the participant's number."""
_SIZE_LIMIT_BYTES: Final = 16 << 20


class FeedbackFolder:
    """The place of each student's feedback. Create it before the grading starts.

    Args:
        sources: the folders and files in which the submissions were found.

    Raises:
        LabError: the folder is among the submissions, or a file in it must not be replaced.
    """

    def __init__(
        self, path: Path, submissions: Sequence[Submission], sources: Sequence[str]
    ) -> None:
        for source in (*sources, *(submission.path for submission in submissions)):
            if is_inside(path, os.path.realpath(source)):
                raise LabError(
                    f"--feedback {path} is inside {source}, where the feedback would count as a "
                    "submission. Give --feedback a folder outside it."
                )
        self.path = path
        self._assignment = submissions[0].assignment
        self._redactor = Redactor(submissions)
        # The name of a submission that was given as a path may include the lecturer's folders.
        part_count = 2 if submissions[1:] else 1
        self._students = [
            "/".join(PurePath(submission.student.lstrip("/")).parts[-part_count:])
            for submission in submissions
        ]
        self._files = [path / name for name in _file_names(self._students)]
        self._check_replaceable()
        # Let an unwritable folder fail now, and not after the grading.
        existing = next(folder for folder in (path, *path.parents) if os.path.lexists(folder))
        if not (existing.is_dir() and os.access(existing, os.W_OK | os.X_OK)):
            raise LabError(f"--feedback cannot write into {existing}. Give it another folder.")

    def write(self, graded: Sequence[GradedFile]) -> list[Path]:
        """Write the feedback on all submissions, given in their order, and return its files."""
        self._check_replaceable()
        self.path.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix=".", dir=self.path) as drafts:
            for file, student, row in zip(self._files, self._students, graded, strict=True):
                text = as_markdown(row, student, self._redactor)
                Path(drafts, file.name).write_bytes(_signed(text.encode()))
            for file in self._files:
                Path(drafts, file.name).replace(file)
        return self._files

    def outdated_files(self) -> list[Path]:
        """List the feedback of earlier runs that this run has not replaced."""
        written = {file.stat().st_ino for file in self._files}
        files = filter(_is_feedback, sorted(self.path.glob("*.md")))
        return [file for file in files if file.stat().st_ino not in written]

    def _check_replaceable(self) -> None:
        for file in self._files:
            if os.path.lexists(file) and not _is_feedback(file):
                raise LabError(
                    f"--feedback would overwrite {file}, which was edited or is not feedback from "
                    "this command. Give --feedback another folder, or move that file away."
                )
            if file.exists() and not file.read_bytes().startswith(
                heading(self._assignment).encode()
            ):
                raise LabError(
                    f"--feedback would overwrite {file}, which is feedback on another assignment "
                    f"than {self._assignment.title}. Give --feedback another folder."
                )


def _file_names(students: Sequence[str]) -> list[str]:
    """Return a name for each student that is valid and distinct on Linux, macOS and Windows."""
    names: dict[str, str] = {}
    for student in students:
        stem = "".join(map(_safe, unicodedata.normalize("NFKC", student)))
        stem = _shortened(stem.removesuffix(".py")).strip(" .-") or "_"
        stem = f"_{stem}" if ntpath.isreserved(stem) else stem
        name = f"{stem}.md"
        number = 1
        while name.casefold() in names:
            number += 1
            name = f"{stem} ({number}).md"
        names[name.casefold()] = name
    return list(names.values())


def _safe(character: str) -> str:
    """Keep letters, numbers, and marks such as the vowel signs of Devanagari."""
    return character if unicodedata.category(character)[0] in "LNM" or character in " .-" else "_"


def _shortened(stem: str) -> str:
    if len(stem.encode()) <= _NAME_LIMIT_BYTES:
        return stem
    end = f"...{stem[-_NAME_END_CHARS:]}"
    return stem.encode()[: _NAME_LIMIT_BYTES - len(end.encode())].decode(errors="ignore") + end


def _signed(text: bytes) -> bytes:
    return text + _SIGNATURE + hashlib.sha256(text).hexdigest()[:16].encode() + b" -->\n"


def _is_feedback(file: Path) -> bool:
    """Return whether a file is exactly as :func:`_signed` has written it."""
    if file.is_symlink() or not file.is_file() or not os.access(file, os.R_OK):
        return False
    with file.open("rb") as stream:
        data = stream.read(_SIZE_LIMIT_BYTES)
    return data == _signed(data.rpartition(_SIGNATURE)[0])
