"""The kinds of files that students hand in, judged by their content. No file is executed."""

import ast
import enum
import re
import warnings
from dataclasses import dataclass
from functools import cache
from pathlib import Path, PurePath
from typing import Final

import paxos
from orchestrator.utils.paths import PROJECT
from paxos._exercises.file import FILE_NAME, has_empty_body
from paxos._exercises.source import decoded
from paxos._exercises.statements import without_syntax_errors
from paxos._exercises.texts import EXERCISES

_SIZE_LIMIT_BYTES: Final = 1 << 20
_ARCHIVES: Final = (".zip", ".tar", ".tgz", ".gz", ".bz2", ".xz", ".7z", ".rar")
_PROJECT_FOLDERS: Final = ("paxos", "tests", "docs", "web")
_NAMES: Final = frozenset(one.name for one in EXERCISES)
_METHOD: Final = re.compile(rf"(?m)^[ \t]*def +({'|'.join(_NAMES)})\b")
_METHOD_IN_MARKUP: Final = re.compile(rf"\bdef\b.{{1,200}}?\b({'|'.join(_NAMES)})\b")
_CLASS: Final = re.compile(r"(?m)^[ \t]*class +(\w+) *([(:].*)")
_IMPORTS_ANSWERS: Final = re.compile(r"(?m)^[ \t]*(from|import) +my_paxos\b")
_GIVEN_NAME: Final = re.compile(r"my_paxos( ?\(\d+\)|-\d+)?\.py(\.txt)?", re.IGNORECASE)


class Kind(enum.Enum):
    """What a file means for the grade."""

    ANSWERS = enum.auto()
    """Text with a class and an exercise that is not empty, under any name."""
    NO_ANSWERS = enum.auto()
    """Any other Python code, such as the untouched exercises."""
    UNRUNNABLE = enum.auto()
    """Code that looks like answers but cannot be run, as in a notebook or an archive."""
    UNREAD = enum.auto()
    """A file that is not text, or is too large to be read."""
    OURS = enum.auto()
    """One of Paxos Lab's own files."""
    TEXT = enum.auto()
    """Any other text."""


@dataclass(frozen=True, slots=True)
class SubmittedFile:
    """One file of a student.

    Attributes:
        name: the path below the student's folder.
        exercises: the names of the exercises that the file may answer.
        code: the text of a file that can be graded.
    """

    path: Path
    name: str
    kind: Kind
    exercises: frozenset[str] = frozenset()
    code: str = ""


def is_archive(name: str) -> bool:
    """Return whether a file's name is that of an archive."""
    return name.lower().endswith(_ARCHIVES)


def is_python_file(name: str) -> bool:
    """Return whether a name is that of a Python file, also if an editor has added ``.txt``."""
    return name.lower().removesuffix(".txt").endswith(".py")


def has_given_name(path: PurePath) -> bool:
    """Return whether a file has the name that the web UI gives it, perhaps with a browser's number."""
    return bool(_GIVEN_NAME.fullmatch(path.name))


def role_classes(text: str) -> set[str]:
    """Return the names of the classes in a text that extend a role."""
    roles = ("Acceptor", "Proposer", "Learner")
    return {name for name, bases in _CLASS.findall(text) if any(one in bases for one in roles)}


def is_test_of_answers(file: SubmittedFile) -> bool:
    """Return whether a file imports the answers, and has none of the supplied classes itself."""
    has_supplied_class = any(one.owner in role_classes(file.code) for one in EXERCISES)
    return not has_supplied_class and bool(_IMPORTS_ANSWERS.search(file.code))


def examine(path: Path, folder: Path) -> SubmittedFile:
    """Read and classify a file in a student's folder."""
    name = path.relative_to(folder).as_posix()
    if _is_part_of_project(path, folder):
        return SubmittedFile(path, name, Kind.OURS)
    with warnings.catch_warnings(action="ignore"):  # They would be about the student's code.
        text = _text_of(path)
        kind, exercises = _classify(path.name, text)
    code = (text or "").strip() if kind in (Kind.ANSWERS, Kind.NO_ANSWERS) else ""
    return SubmittedFile(path, name, kind, exercises, code)


def _text_of(path: Path) -> str | None:
    """Return a file's text, or ``None`` if it cannot be a program's source."""
    if is_archive(path.name) or path.stat().st_size > _SIZE_LIMIT_BYTES:
        return None
    text = decoded(path.read_bytes())
    # A PDF file may consist of ASCII characters.
    return None if "\0" in text or text.startswith("%PDF") else text


def _classify(name: str, text: str | None) -> tuple[Kind, frozenset[str]]:
    """Return a file's kind, and the exercises that it may answer."""
    if text is None:
        is_code = is_python_file(name) or is_archive(name) or name.lower().endswith(".ipynb")
        return Kind.UNRUNNABLE if is_code else Kind.UNREAD, _NAMES
    if (classes := _defining_classes(text)) and classes <= _our_classes():
        return Kind.OURS, frozenset()
    if answered := _answered(text):
        return Kind.ANSWERS if _CLASS.search(text) else Kind.UNRUNNABLE, answered
    # A notebook or a document keeps the lines of its code inside JSON or markup.
    is_markup = text.lstrip().startswith(("{", "<"))
    if _METHOD.search(text) or (is_python_file(name) and not is_markup):
        return Kind.NO_ANSWERS, frozenset()
    quoted = frozenset(_METHOD_IN_MARKUP.findall(text))
    return Kind.UNRUNNABLE if quoted else Kind.TEXT, quoted


def _answered(text: str) -> frozenset[str]:
    """Return the exercises that have a method that is not empty. The method may be invalid."""
    names = _METHOD.findall(text)
    try:
        tree = ast.parse(without_syntax_errors(text)[0] if names else "")
    except SyntaxError:
        return frozenset(names)
    methods = (one for one in ast.walk(tree) if isinstance(one, ast.FunctionDef))
    empty = [one.name for one in methods if has_empty_body(one)]
    return frozenset(name for name in names if names.count(name) > empty.count(name))


def _defining_classes(text: str) -> set[str]:
    """Return what identifies a file: its subclasses of the roles, or else its class statements."""
    return role_classes(text) or {name + bases for name, bases in _CLASS.findall(text)}


@cache
def _our_classes() -> set[str]:
    """Return the classes that identify the files of Paxos Lab's source and examples."""
    files = [*Path(paxos.__file__).parent.rglob("*.py"), *(PROJECT / "examples").glob("*.py")]
    texts = (one.read_text(encoding="utf-8") for one in files)
    return {name for text in texts for name in _defining_classes(text)}


def _is_part_of_project(path: Path, folder: Path) -> bool:
    """Return whether a file is in a clone of Paxos Lab, whose manual and tests contain answers."""
    parents = (folder / one for one in path.relative_to(folder).parents[:-1])
    return path.name != FILE_NAME and any(
        one.name in _PROJECT_FOLDERS and (one.parent / "paxos/protocol").is_dir() for one in parents
    )
