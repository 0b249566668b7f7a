"""The kinds of files that students hand in. No file is executed."""

import ast
import enum
import re
import warnings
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
_STEM: Final = FILE_NAME.removesuffix(".py")
_NAMES: Final = frozenset(one.name for one in EXERCISES)
_METHOD: Final = re.compile(rf"(?m)^[ \t]*def +({'|'.join(_NAMES)})\b")
_METHOD_IN_MARKUP: Final = re.compile(rf"def\b.{{1,200}}({'|'.join(_NAMES)})")
_CLASS: Final = re.compile(r"(?m)^[ \t]*class (\w+) *\(.*(?:Acceptor|Proposer|Learner)\b")
_IMPORTS_ANSWERS: Final = re.compile(rf"(?m)^[ \t]*(from|import) +{_STEM}\b")
_BACKUP: Final = re.compile(r"(?<![a-z])(backups?|old)(?![a-z])|(~|\.bak|\.orig)$")
_TEST: Final = re.compile(r"(^|/)tests/|(?<![a-z])tests?(?![a-z])[^/]*$")


class Kind(enum.Enum):
    """What a file means for the grade."""

    ANSWERS = enum.auto()
    """Python code with a role's class, and an exercise that is not empty."""
    UNANSWERED = enum.auto()
    """The file of the exercises, without any answer."""
    OTHER_CODE = enum.auto()
    """Any other Python file."""
    UNREADABLE = enum.auto()
    """An archive, a notebook or a document that probably contains the answers."""
    EXCLUDED = enum.auto()
    """A backup, a test, a report or one of Paxos Lab's files, with code like an answer."""
    UNKNOWN = enum.auto()
    """A file that is not text, or is too large to be read."""
    TEXT = enum.auto()
    """Any other text."""


def is_archive(name: str) -> bool:
    """Return whether a file's name is that of an archive."""
    return name.lower().endswith(_ARCHIVES)


def is_python_file(name: str) -> bool:
    """Return whether a name is that of a Python file, also if an editor has added ``.txt``."""
    return name.lower().removesuffix(".txt").endswith(".py")


def has_given_name(path: PurePath) -> bool:
    """Return whether a file has the name that the web UI gives it."""
    return path.name.lower().removesuffix(".txt") == FILE_NAME


def kind_of(path: Path, folder: Path | None) -> Kind:
    """Classify a file in a student's ``folder``, or one that is the student's only file."""
    if is_archive(path.name):
        return Kind.UNREADABLE
    name = path.name.lower()
    # A single file is named after its student, who may be called Old. Ignore that part.
    chosen_name = path.relative_to(folder).as_posix().lower() if folder else _ending(name)
    text = text_of(path)
    with warnings.catch_warnings(action="ignore"):  # They would be about the student's code.
        kind = _kind_by_content(name, text)
    if _BACKUP.search(chosen_name) or _TEST.search(chosen_name) or _is_not_own_work(path, text):
        return Kind.TEXT if kind in (Kind.TEXT, Kind.OTHER_CODE) else Kind.EXCLUDED
    return Kind.UNANSWERED if kind is Kind.OTHER_CODE and has_given_name(path) else kind


def text_of(path: Path) -> str | None:
    """Return a file's text, or ``None`` if it cannot be a program's source."""
    if path.stat().st_size > _SIZE_LIMIT_BYTES:
        return None
    with warnings.catch_warnings(action="ignore"):
        text = decoded(path.read_bytes())
    return None if "\0" in text else text


def _ending(name: str) -> str:
    """Return what follows ``my_paxos`` in a name, or else its suffix."""
    return name.partition(_STEM)[2] or PurePath(name).suffix


def _kind_by_content(name: str, text: str | None) -> Kind:
    is_meant_as_code = is_python_file(name) or _STEM in name
    if text is None or name.endswith(".pdf"):  # A PDF file may consist of ASCII characters.
        return Kind.UNREADABLE if is_meant_as_code or name.endswith(".ipynb") else Kind.UNKNOWN
    if not _METHOD.search(text):
        if is_python_file(name):
            return Kind.OTHER_CODE
        # A notebook or a document keeps the lines of its code inside JSON or markup.
        has_code = text.lstrip().startswith(("{", "<")) and _METHOD_IN_MARKUP.search(text)
        return Kind.UNREADABLE if has_code else Kind.TEXT
    is_plain_text = PurePath(name).suffix in ("", ".txt")
    if is_python_file(name) or (is_plain_text and (is_meant_as_code or _is_valid_python(text))):
        return Kind.ANSWERS if _has_answers(text) else Kind.UNANSWERED
    return Kind.UNREADABLE if is_meant_as_code else Kind.EXCLUDED


def _is_not_own_work(path: Path, text: str | None) -> bool:
    """Return whether a file has only Paxos Lab's classes, or imports the answers, as a test does."""
    classes = set(_CLASS.findall(text or ""))
    if classes and classes <= _our_classes():
        return True
    return not has_given_name(path) and bool(_IMPORTS_ANSWERS.search(text or ""))


@cache
def _our_classes() -> frozenset[str]:
    """Return the names of the role classes in Paxos Lab's source and examples."""
    files = [*Path(paxos.__file__).parent.rglob("*.py"), *(PROJECT / "examples").glob("*.py")]
    texts = (one.read_text(encoding="utf-8") for one in files)
    return frozenset(name for text in texts for name in _CLASS.findall(text))


def _is_valid_python(text: str) -> bool:
    try:
        ast.parse(text)
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return False
    return True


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
