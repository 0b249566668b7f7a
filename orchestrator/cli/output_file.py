"""The check that keeps an output option, such as ``--save``, from overwriting the wrong file.

A file is recognised by its content, because its name proves nothing. Keep recognising the
output of every release.
"""

import re
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Final, NamedTuple

from orchestrator.utils.errors import LabError
from paxos.text import decode_text

_HEAD_BYTES: Final = 4096
_DESCRIPTOR: Final = re.compile(r"/dev/std(out|err)|(/dev|/proc/[^/]+)/fd/\d+")
_JUNIT_START: Final = re.compile(r"\s*(<\?xml[^>]*>\s*)?<testsuites?[\s/>]")
_GRADE_COLUMNS: Final = frozenset({"file", "passed_count", "reasons"})
_SCENARIO_FIELDS: Final = frozenset({"version", "title", "steps"})


class OutputKind(NamedTuple):
    """A kind of output file: its name in messages, and a test that recognizes such a file."""

    name: str
    matches: Callable[[Path], bool]


def check_output(
    option: str, path: Path, kind: OutputKind, inputs: Iterable[str | Path] = ()
) -> None:
    """Check that ``option`` may write to ``path``. Call this before the command's work begins.

    Args:
        inputs: the paths that the command may read. They need not exist.

    Raises:
        LabError: the path is one of the inputs, or a file that is neither empty nor of this kind.
    """
    if not path.is_file():
        return
    is_stream = _is_descriptor(path)
    # An earlier output is among the inputs only by accident, as in `try --csv grades.csv *`.
    if not is_stream and kind.matches(path):
        return
    if any(_is_same_file(path, input_path) for input_path in inputs):
        raise LabError(
            f"{option} would overwrite {path}, which is an input of this command. "
            f"Give {option} another file name."
        )
    if not is_stream and not _is_blank(path):
        raise LabError(
            f"{option} would overwrite {path}, which is not {kind.name}. "
            f"Give {option} another file name, or move that file away."
        )


def _is_descriptor(path: Path) -> bool:
    """Recognise a name such as /dev/stdout, which a shell may have redirected to a regular file."""
    if _DESCRIPTOR.fullmatch(str(path)):
        return True
    return path.is_symlink() and _is_descriptor(path.parent / path.readlink())


def _is_same_file(path: Path, other: str | Path) -> bool:
    try:
        return path.samefile(other)
    except OSError:
        return False


def _is_blank(path: Path) -> bool:
    return path.stat().st_size <= _HEAD_BYTES and not _head(path).strip()


def _head(path: Path) -> str:
    with path.open("rb") as file:
        return decode_text(file.read(_HEAD_BYTES), "replace")


def _is_scenario(path: Path) -> bool:
    from orchestrator.scenarios.yaml_parser import Document  # noqa: PLC0415 - slow to load

    try:
        data = Document(path).plain(())
    except LabError, RecursionError:
        return False
    return isinstance(data, dict) and data.keys() >= _SCENARIO_FIELDS


def _is_junit_report(path: Path) -> bool:
    return bool(_JUNIT_START.match(_head(path)))


def table_of_grades(title: str, last_column: str) -> OutputKind:
    """Describe the table of one assignment, which the table of another must not replace."""

    def matches(path: Path) -> bool:
        # A spreadsheet program may have saved the table again, with quotes or another separator.
        header = re.split(r"[\r\n]", _head(path))[0]
        columns = {cell.strip('"') for cell in re.split(r"[,;\t]", header)}
        return columns >= {*_GRADE_COLUMNS, last_column}

    return OutputKind(f"a table of grades for {title} from this command", matches)


SCENARIO: Final = OutputKind(
    "a saved scenario (a YAML file with the fields version, title and steps)", _is_scenario
)
JUNIT_REPORT: Final = OutputKind("a JUnit report", _is_junit_report)
