"""The kinds of files that students submit, recognised by their content. No file is executed."""

import ast
import enum
import re
import warnings
import zipfile
import zlib
from collections.abc import Collection
from dataclasses import dataclass
from functools import cache
from pathlib import Path, PurePath
from typing import Final

import paxos
from orchestrator.trial.classes.assignments import STORE, WRITE_PAXOS, Assignment
from orchestrator.trial.store.recognition import extends_lab_role, has_node, is_store
from orchestrator.utils.paths import PROJECT
from paxos.grading.exercises.file import has_empty_body
from paxos.grading.exercises.statements import without_syntax_errors
from paxos.grading.exercises.texts import EXERCISES
from paxos.user_classes.source import roughly_decoded

_SIZE_LIMIT_BYTES: Final = 1 << 20
_MEMBER_LIMIT_COUNT: Final = 200
_ARCHIVES: Final = (".zip", ".tar", ".tgz", ".gz", ".bz2", ".xz", ".7z", ".rar")
_TOOL_NAMES: Final = ("__MACOSX", "__pycache__", "node_modules", "site-packages", "Thumbs.db")
_PROJECT_FOLDERS: Final = ("tests", "docs", "web", "orchestrator")
_NAMES: Final = frozenset(exercise.name for exercise in EXERCISES)
_METHOD: Final = re.compile(rf"(?m)^[ \t\d+>|:]*def +({'|'.join(_NAMES)})\b")
"""The first line of an exercise, also behind a line number, or in a diff or a quotation."""
_METHOD_IN_MARKUP: Final = re.compile(rf"\bdef\b.{{1,200}}?\b({'|'.join(_NAMES)})\b")
_NODE_IN_MARKUP: Final = re.compile(r"\bdef\b.{1,200}?\bon_request\b")
_CLASS: Final = re.compile(r"(?m)^[ \t]*class +(\w+) *([(:].*)")
_ROLE: Final = re.compile(r"(Acceptor|Proposer|Learner)\b")
_IMPORTS_ANSWERS: Final = re.compile(r"(?m)^[ \t]*(from|import) +my_paxos\b")
_SKELETON: Final = PROJECT / "examples" / "skeletons" / "store" / STORE.file_name
_PLATFORM_PREFIX: Final = re.compile(
    r".*((_\d+|anon_[^_]+)_\d{3,}|_attempt_\d{4}(-\d\d){5}|_assignsubmission_file)_"
)
"""The prefixes that Canvas, Blackboard and Moodle put before the name of a submitted file."""


class FileKind(enum.Enum):
    """The kind of a submitted file, which decides how it affects the grade."""

    ANSWERS = enum.auto()
    """Text with a class and an exercise that is not empty, or with a store's node, under any name."""
    NO_ANSWERS = enum.auto()
    """Any other Python code, such as the untouched exercises or skeleton."""
    OTHER_ASSIGNMENT = enum.auto()
    """A store while the exercises are graded, or the reverse."""
    UNRUNNABLE = enum.auto()
    """Code that looks like answers but cannot be run, as in a notebook or an archive."""
    DOCUMENT = enum.auto()
    """A file that may be only a report: it cannot be read, or quotes methods without a class."""
    OURS = enum.auto()
    """One of Paxos Lab's own files."""
    TEXT = enum.auto()
    """Any other text."""


@dataclass(frozen=True, slots=True)
class SubmittedFile:
    """One file of a student.

    Attributes:
        name: the path below the student's folder.
        exercises: the names of the exercises, or of the stages, that the file may answer.
        code: the text of a file that can be graded.
    """

    path: Path
    name: str
    kind: FileKind
    exercises: frozenset[str] = frozenset()
    code: str = ""


def is_archive(name: str) -> bool:
    """Return whether a file's name is that of an archive."""
    return name.lower().endswith(_ARCHIVES)


def is_python_file(name: str) -> bool:
    """Return whether a name is that of a Python file, also if an editor has added ``.txt``."""
    return name.lower().removesuffix(".txt").endswith(".py")


def has_given_name(name: str, assignment: Assignment) -> bool:
    """Return whether a name is that of the starter file, perhaps with a browser's number."""
    stem = PurePath(assignment.file_name).stem
    return bool(re.fullmatch(rf"{stem}( ?\(\d+\)|-\d+)?\.py(\.txt)?", name, re.IGNORECASE))


def was_submitted_with_given_name(path: PurePath, assignment: Assignment) -> bool:
    """Return whether a file has the starter file's name, perhaps behind a platform's prefix."""
    prefix = _PLATFORM_PREFIX.match(path.name)
    return has_given_name(path.name[prefix.end() if prefix else 0 :], assignment)


def role_classes(text: str) -> set[str]:
    """Return the names of the classes in a text that extend a role."""
    return {name for name, bases in _CLASS.findall(text) if _ROLE.search(bases)}


def is_test_of_answers(file: SubmittedFile) -> bool:
    """Return whether a file imports the answers, and has none of the supplied classes itself."""
    return not _has_supplied_class(file.code) and bool(_IMPORTS_ANSWERS.search(file.code))


def has_exercise_classes(text: str) -> bool:
    """Tell the exercises from a store's helper module, whose methods may have the same names."""
    return _has_supplied_class(text) or extends_lab_role(text)


def _has_supplied_class(text: str) -> bool:
    return any(exercise.owner in role_classes(text) for exercise in EXERCISES)


def is_hidden(name: str) -> bool:
    """Recognise what tools leave behind, such as .git or __pycache__."""
    return name.startswith(".") or name in _TOOL_NAMES


def examine(path: Path, folder: Path, assignment: Assignment) -> SubmittedFile:
    """Read and classify a file in a student's folder."""
    name = path.relative_to(folder).as_posix()
    if _is_part_of_project(path, folder):
        return SubmittedFile(path, name, FileKind.OURS)
    with path.open("rb") as file:
        data = file.read(_SIZE_LIMIT_BYTES + 1)
    return SubmittedFile(path, name, *_classify(path.name, data, assignment))


def is_common_module(path: Path, assignment: Assignment) -> bool:
    """Return whether a file outside the students' folders is a module that any of them may import."""
    if _PLATFORM_PREFIX.match(path.name):
        return False
    file = examine(path, path.parent, assignment)
    return file.kind is FileKind.NO_ANSWERS and not role_classes(file.code)


def may_have_other_answers(
    file: SubmittedFile, known: Collection[str], assignment: Assignment
) -> bool:
    """Return whether a file that cannot be run may hold answers beside the ``known`` code.

    Only a ZIP archive is opened. It is often still there after it has been unpacked.
    """
    try:
        with zipfile.ZipFile(file.path) as archive:
            names = [n for n in archive.namelist() if not any(map(is_hidden, n.split("/")))]
            for name in names[:_MEMBER_LIMIT_COUNT]:
                with archive.open(name) as member:
                    kind, _, code = _classify(name, member.read(_SIZE_LIMIT_BYTES + 1), assignment)
                if kind is FileKind.UNRUNNABLE or (kind is FileKind.ANSWERS and code not in known):
                    return True
    except zipfile.BadZipFile, zlib.error, RuntimeError, ValueError, EOFError:
        return True
    return len(names) > _MEMBER_LIMIT_COUNT


def _classify(
    name: str, data: bytes, assignment: Assignment
) -> tuple[FileKind, frozenset[str], str]:
    """Return a file's kind, the exercises that it may answer, and its code if it can be graded."""
    with warnings.catch_warnings(action="ignore"):  # They would be about the student's code.
        is_opaque = is_archive(name) or len(data) > _SIZE_LIMIT_BYTES
        text = None if is_opaque else roughly_decoded(data).strip()
        # A PDF file may consist of ASCII characters.
        if text is None or "\0" in text or text.startswith("%PDF"):
            is_code = is_python_file(name) or is_archive(name) or name.lower().endswith(".ipynb")
            kind = FileKind.UNRUNNABLE if is_code else FileKind.DOCUMENT
            return kind, frozenset(assignment.parts), ""
        if assignment is WRITE_PAXOS:
            kind, exercises = _classify_text(text, is_python=is_python_file(name))
        else:
            kind = _kind_among_stores(text, is_python=is_python_file(name))
            may_have_store = kind in (FileKind.ANSWERS, FileKind.UNRUNNABLE, FileKind.DOCUMENT)
            exercises = frozenset(assignment.parts if may_have_store else ())
    return kind, exercises, text if kind in (FileKind.ANSWERS, FileKind.NO_ANSWERS) else ""


def _kind_among_stores(text: str, *, is_python: bool) -> FileKind:
    if text in _our_code()[0]:
        return FileKind.OURS
    if _is_store_in_markup(text):
        return FileKind.UNRUNNABLE
    if not is_store(text) and has_exercise_classes(text):
        return FileKind.OTHER_ASSIGNMENT
    if not has_node(text) or text == _SKELETON.read_text(encoding="utf-8").strip():
        return FileKind.NO_ANSWERS if is_python else FileKind.TEXT
    # A report may quote the code.
    return FileKind.ANSWERS if is_python or _valid_part(text) == text else FileKind.DOCUMENT


def _is_store_in_markup(text: str) -> bool:
    return text.startswith(("{", "<")) and bool(_NODE_IN_MARKUP.search(text))


def _classify_text(text: str, *, is_python: bool) -> tuple[FileKind, frozenset[str]]:
    if _is_ours(text):
        return FileKind.OURS, frozenset()
    if is_store(text) or (_is_store_in_markup(text) and EXERCISES[0].owner not in text):
        return FileKind.OTHER_ASSIGNMENT, frozenset()
    answered = _answered(text)
    # A notebook or a web page keeps the lines of its code inside JSON or markup.
    if text.startswith(("{", "<")) and not (is_python and answered):
        quoted = frozenset(_METHOD_IN_MARKUP.findall(text)) | answered
        return FileKind.UNRUNNABLE if quoted or is_python else FileKind.TEXT, quoted
    if not answered:
        return FileKind.NO_ANSWERS if is_python or _METHOD.search(text) else FileKind.TEXT, answered
    if not _CLASS.search(text):
        return FileKind.UNRUNNABLE if is_python else FileKind.DOCUMENT, answered
    # A word processor may have spoilt every answer, for example with typographic quotes.
    is_runnable = is_python or _answered(_valid_part(text))
    return FileKind.ANSWERS if is_runnable else FileKind.UNRUNNABLE, answered


def _answered(text: str) -> frozenset[str]:
    """Return the exercises that have a method that is not empty. The method may be invalid."""
    names = _METHOD.findall(text)
    nodes = ast.walk(ast.parse(_valid_part(text) if names else ""))
    empty = [n.name for n in nodes if isinstance(n, ast.FunctionDef) and has_empty_body(n)]
    return frozenset(name for name in names if names.count(name) > empty.count(name))


def _valid_part(text: str) -> str:
    try:
        return without_syntax_errors(text)[0]
    except SyntaxError:
        return ""


def _is_ours(text: str) -> bool:
    """Return whether a file has only our subclasses of the roles, or is a copy of one of ours."""
    our_texts, our_classes = _our_code()
    classes = role_classes(text)
    return classes <= our_classes if classes else text in our_texts


@cache
def _our_code() -> tuple[set[str], set[str]]:
    """Return the texts of Paxos Lab's source and examples, and the names of their role classes."""
    files = [*Path(paxos.__file__).parent.rglob("*.py"), *(PROJECT / "examples").glob("*.py")]
    texts = {file.read_text(encoding="utf-8").strip() for file in files} - {""}
    return texts, {name for text in texts for name in role_classes(text)}


def _is_part_of_project(path: Path, folder: Path) -> bool:
    """Return whether a file is among Paxos Lab's tests and pages, some of which contain answers."""
    place = path.relative_to(folder)
    # A Python file directly in one of these folders may be the student's.
    parents = place.parents[1:-1] if is_python_file(path.name) else place.parents[:-1]
    return "tests/released/" in place.as_posix() or any(
        parent.name in _PROJECT_FOLDERS and (folder / parent.parent / "paxos/protocol").is_dir()
        for parent in parents
    )
