"""The students in a folder of submissions, and the file of answers of each. No file is executed."""

import ast
import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Final

from paxos._exercises.file import has_empty_body
from paxos._exercises.grade import Grade
from paxos._exercises.source import decoded
from paxos._exercises.statements import without_syntax_errors
from paxos._exercises.texts import EXERCISES

_FILE_LIMIT_COUNT: Final = 5_000
_SIZE_LIMIT_BYTES: Final = 1 << 20
_LISTED_COUNT: Final = 5
_ARCHIVES: Final = (".zip", ".tar", ".tgz", ".gz", ".bz2", ".xz", ".7z", ".rar")
_TOOL_FOLDERS: Final = frozenset({"__MACOSX", "__pycache__", "site-packages"})
_NAMES: Final = frozenset(one.name for one in EXERCISES)
_METHOD: Final = re.compile(rf"(?m)^[ \t]*def +({'|'.join(_NAMES)})\b")
_CLASS: Final = re.compile(r"(?m)^class \w+ *\(.*(Acceptor|Proposer|Learner)\b")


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


def is_archive(name: str) -> bool:
    """Return whether a file's name is that of an archive."""
    return name.lower().endswith(_ARCHIVES)


def in_folder(folder: Path, ignored: Sequence[Path] = ()) -> list[Submission]:
    """Take each file or folder in a folder as one student's submission."""
    skipped = {os.path.realpath(one) for one in ignored}
    visible = (one for one in folder.iterdir() if _may_be_student(one))
    entries = [one for one in visible if os.path.realpath(one) not in skipped]
    found = [_search(one.name, one) for one in sorted(entries, key=lambda one: one.name.casefold())]
    # An archive often unpacks to a single folder around the students.
    if len(entries) == 1 and entries[0].is_dir() and not entries[0].is_symlink():
        inner = in_folder(entries[0], ignored)
        return inner if len(inner) > 1 else found
    return found


def from_paths(paths: Sequence[str]) -> list[Submission]:
    """Take each path as one student's submission. A named file is graded whatever it contains."""
    return [
        _search(student, Path(path))
        if os.path.isdir(path) or is_archive(path)  # noqa: PTH112 - this raises no OSError
        else Submission(student, path)
        for student, path in zip(_short_names(paths), paths, strict=True)
    ]


def _search(student: str, entry: Path) -> Submission:
    def listed(files: Sequence[Path]) -> str:
        names = [one.name if one == entry else str(one.relative_to(entry)) for one in files]
        more = f" and {len(names) - _LISTED_COUNT} more" if names[_LISTED_COUNT:] else ""
        return ", ".join(names[:_LISTED_COUNT]) + more

    try:
        files = list(islice(_files(entry), _FILE_LIMIT_COUNT + 1))
        if len(files) > _FILE_LIMIT_COUNT:
            problem = f"There are more than {_FILE_LIMIT_COUNT:,} files. Keep only the answers."
            return Submission(student, str(entry), problem)
        texts = {one: text for one in files if _METHOD.search(text := _text(one))}
    except OSError as error:
        return Submission(student, str(entry), f"{error.filename}: {error.strerror}.")
    archives = [one for one in files if is_archive(one.name)]
    answered = [one for one, text in texts.items() if _has_answers(text)]
    if archives and not answered:
        return Submission(student, str(entry), f"Unpack {listed(archives)}, and grade again.")
    # A file without answers is still graded, because that explains what each exercise lacks.
    candidates = answered or list(texts)
    if not candidates:
        problem = f"No answers were found in {listed(files)}." if files else "There is no file."
        return Submission(student, str(entry), problem, Grade.MISSING)
    if len({texts[one].strip() for one in candidates}) > 1:
        problem = f"Several files differ: {listed(candidates)}. Keep one, and grade again."
        return Submission(student, str(entry), problem)
    others = [one for one in (*texts, *archives) if one not in candidates]
    note = f"Graded {listed(candidates[:1])}, and not {listed(others)}." if others else ""
    return Submission(student, str(candidates[0]), note=note)


def _files(entry: Path) -> Iterator[Path]:
    if entry.is_file():
        yield entry
    elif entry.is_dir():
        for one in sorted(entry.iterdir()):
            if not (_is_hidden(one) or _is_environment(one) or (one.is_symlink() and one.is_dir())):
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


def _text(path: Path) -> str:
    """Return a file's text, or "" if it cannot be a program's source."""
    if path.stat().st_size > _SIZE_LIMIT_BYTES:
        return ""
    text = decoded(path.read_bytes())
    return "" if "\0" in text else text


def _has_answers(text: str) -> bool:
    """Return whether a file has a role's class, and an exercise that is not empty."""
    if not _CLASS.search(text):
        return False
    try:
        valid, _ = without_syntax_errors(text)
    except SyntaxError:
        return True
    methods = (one for one in ast.walk(ast.parse(valid)) if isinstance(one, ast.FunctionDef))
    empty_count = sum(one.name in _NAMES and has_empty_body(one) for one in methods)
    return len(_METHOD.findall(text)) > empty_count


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
