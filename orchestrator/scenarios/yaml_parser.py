"""A YAML loader that keeps line numbers and the original spelling of numbers."""

import io
import re
from collections.abc import Collection
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from ruamel.yaml import YAML
from ruamel.yaml.comments import CommentedMap, CommentedSeq, TaggedScalar
from ruamel.yaml.constructor import RoundTripConstructor
from ruamel.yaml.error import MarkedYAMLError, YAMLError
from ruamel.yaml.reader import ReaderError

from orchestrator.scenarios.yaml_limits import FILE_BYTES, YamlLimitError, load
from orchestrator.utils.errors import LabError
from orchestrator.utils.text_io import read_text
from paxos.limits import shortened
from paxos.scenario import Path as DataPath

_LONGEST_NUMBER: Final = 100
"""Anything longer is read as a string, because Python refuses to print a huge integer."""
_ADVICE: Final = {
    "'\\t'": "use spaces, not tabs",
    "mapping values are not allowed": "check the indentation, or put text with `: ` in quotes",
    "expected <block end>": "check the indentation, or put the whole text in quotes",
    "while scanning an alias": 'write a star in quotes, "*"',
    "'`'": "remove the Markdown ``` fence, or put the text in quotes",
    "duplicate key": "give each field once, and begin each step with `- `",
}


@dataclass(frozen=True, slots=True)
class _Spelled:
    """A number or boolean with its spelling in the file."""

    value: int | float
    text: str = field(compare=False)

    def __str__(self) -> str:
        return self.text


class _Constructor(RoundTripConstructor):
    """A constructor that reads dates as strings and records the spelling of numbers."""

    def construct_mapping(self, node: Any, maptyp: Any, deep: bool = False) -> Any:  # type: ignore[override]
        try:
            return super().construct_mapping(node, maptyp, deep)
        except TypeError as error:  # A key that cannot be hashed.
            raise MarkedYAMLError(None, None, "a key must be a word", node.start_mark) from error

    def text(self, node: Any) -> Any:
        scalar = self.construct_scalar(node)
        return str(scalar.value if isinstance(scalar, TaggedScalar) else scalar)

    def spelled(self, node: Any) -> Any:
        if len(node.value) > _LONGEST_NUMBER:
            return node.value
        kind = {"int": int, "float": float, "bool": bool}[node.tag.rpartition(":")[2]]
        try:
            value = RoundTripConstructor.yaml_constructors[node.tag](self, node)
        except ValueError, LookupError:
            return node.value  # It only looks like a number, as `0x_` does.
        return _Spelled(kind(value), node.value)


for _tag in ("str", "timestamp", "value"):
    _Constructor.add_constructor(f"tag:yaml.org,2002:{_tag}", _Constructor.text)
for _tag in ("int", "float", "bool"):
    _Constructor.add_constructor(f"tag:yaml.org,2002:{_tag}", _Constructor.spelled)


class Document:
    """A parsed YAML file.

    Attributes:
        spellings: the source text of each number and boolean seen by :meth:`plain`, by path.

    Raises:
        LabError: the file is unreadable, exceeds a limit or is not valid YAML.
    """

    def __init__(self, path: Path) -> None:
        text = read_text(path, FILE_BYTES)
        self.spellings: dict[DataPath, str] = {}
        try:
            self._data = load(text, _Constructor)
        except YamlLimitError as error:
            raise LabError(f"{path}:{error.line}: {error}") from error
        except YAMLError as error:
            line, reason = _explain(error, text)
            raise LabError(f"{path}:{line}: invalid YAML: {reason}") from error

    def plain(self, texts: Collection[DataPath]) -> Any:
        """Return the plain data. Numbers and booleans at the paths in ``texts`` stay strings."""

        def at(data: Any, path: DataPath) -> Any:
            if isinstance(data, dict):
                return {str(key): at(entry, (*path, str(key))) for key, entry in data.items()}
            if isinstance(data, list):
                return [at(entry, (*path, position)) for position, entry in enumerate(data)]
            if isinstance(data, _Spelled):
                self.spellings[path] = data.text
                return data.text if path in texts else data.value
            return data

        return at(self._data, ())

    def line_of(self, path: DataPath) -> int:
        """Return the 1-based line of the deepest existing element on a path.

        For a step, this is the line of its action rather than of its ``say`` heading.
        """
        data = self._data
        line = 0
        for part in path:
            try:
                line = (data.lc.item if isinstance(part, int) else data.lc.key)(part)[0]
                data = data[part]
            except AttributeError, LookupError, TypeError:
                return line + 1
        if isinstance(data, CommentedMap) and len(data) > 1 and next(iter(data)) == "say":
            return self.line_of((*path, str(list(data)[1])))
        return line + 1


def _explain(error: YAMLError, text: str) -> tuple[int, str]:
    """Return the line of a YAML error, and its reason with advice on the usual fix."""
    if isinstance(error, ReaderError):
        line = text.count("\n", 0, error.position) + 1
        return line, f"remove the control character U+{error.character:04X}"
    if no_break_space := re.search(r"^[ -]*(\w+:)?\xa0", text, re.MULTILINE):
        line = text.count("\n", 0, no_break_space.start()) + 1
        return line, "replace the no-break space (U+00A0) with a normal space"
    if not isinstance(error, MarkedYAMLError):
        return 1, " ".join(str(error).split())
    mark = error.problem_mark or error.context_mark
    message = f"{error.context} {error.problem}"
    parts = [shortened(" ".join(str(error.problem or error.context).split()))]
    parts += [advice for phrase, advice in _ADVICE.items() if phrase in message]
    if error.context_mark and any(
        phrase in message for phrase in ("a flow", "quoted", "simple key")
    ):
        parts.append(f"check the value that begins on line {error.context_mark.line + 1}")
    return 1 if mark is None else mark.line + 1, "; ".join(parts)


def in_one_line(data: Any) -> Any:
    """Mark data to be written in flow style, as ``{a: 1}`` or ``[1, 2]``."""
    if isinstance(data, dict | list):
        data = CommentedMap(data) if isinstance(data, dict) else CommentedSeq(data)
        data.fa.set_flow_style()
    return data


def text_of(data: Any) -> str:
    """Serialise data as YAML."""
    writer = YAML()
    text = io.StringIO()
    writer.width = 100
    writer.dump(data, text)
    return text.getvalue()
