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
_GIVEN_NAME: Final = re.compile(rf"{_STEM}( ?\(\d+\)|-\d+)?\.py(\.txt)?", re.IGNORECASE)
_OWNERS: Final = frozenset(one.owner for one in EXERCISES)
_BACKUP_OR_TEST: Final = re.compile(
    rf"(~|\.bak|\.orig)$|{_STEM}[\W_]*(backup|old)[\W\d_]*\.py$|(^|/)tests/"
)
_MAYBE_BACKUP_OR_TEST: Final = re.compile(
    r"(?<![a-z])((backups?|old)(?![a-z])|tests?(?![a-z])[^/]*$)"
)
"""These words may also be part of the name of a student or an assignment."""


class Kind(enum.Enum):
    """What a file means for the grade."""

    ANSWERS = enum.auto()
    """Python code with a role's class, and an exercise that is not empty."""
    RESERVE = enum.auto()
    """Answers under the name of a backup or a test, which count only if no other file is there."""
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
    """Return whether a file has the name that the web UI gives it, perhaps with a browser's number."""
    return bool(_GIVEN_NAME.fullmatch(path.name))


def kind_of(path: Path, folder: Path) -> Kind:
    """Classify a file. Only the part of its path below ``folder`` says what it is."""
    if is_archive(path.name):
        return Kind.UNREADABLE
    place, text = path.relative_to(folder).as_posix().lower(), text_of(path)
    with warnings.catch_warnings(action="ignore"):  # They would be about the student's code.
        kind = _kind_by_content(path.name.lower(), text)
    if _BACKUP_OR_TEST.search(place) or _is_not_own_work(text or ""):
        return Kind.TEXT if kind in (Kind.TEXT, Kind.OTHER_CODE) else Kind.EXCLUDED
    if kind is Kind.ANSWERS and _MAYBE_BACKUP_OR_TEST.search(place):
        return Kind.RESERVE
    return Kind.UNANSWERED if kind is Kind.OTHER_CODE and has_given_name(path) else kind


def text_of(path: Path) -> str | None:
    """Return a file's text, or ``None`` if it cannot be a program's source."""
    if path.stat().st_size > _SIZE_LIMIT_BYTES:
        return None
    with warnings.catch_warnings(action="ignore"):
        text = decoded(path.read_bytes())
    return None if "\0" in text else text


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
    if is_python_file(name) or (is_plain_text and (is_meant_as_code or _has_no_prose(text))):
        return Kind.ANSWERS if _has_answers(text) else Kind.UNANSWERED
    return Kind.UNREADABLE if is_meant_as_code else Kind.EXCLUDED


def _is_not_own_work(text: str) -> bool:
    """Return whether a file has only Paxos Lab's classes, or imports the answers, as a test does."""
    classes = set(_CLASS.findall(text))
    if classes and classes <= _our_classes():
        return True
    return classes.isdisjoint(_OWNERS) and bool(_IMPORTS_ANSWERS.search(text))


@cache
def _our_classes() -> frozenset[str]:
    """Return the names of the role classes in Paxos Lab's source and examples."""
    files = [*Path(paxos.__file__).parent.rglob("*.py"), *(PROJECT / "examples").glob("*.py")]
    texts = (one.read_text(encoding="utf-8") for one in files)
    return frozenset(name for text in texts for name in _CLASS.findall(text))


def _has_no_prose(text: str) -> bool:
    """Return whether a text is Python code, with syntax errors at most inside its classes."""
    try:
        return all(one.owner for one in without_syntax_errors(text)[1])
    except SyntaxError:
        return False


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
