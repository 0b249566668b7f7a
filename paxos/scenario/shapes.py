"""Shapes: the value types of the scenario format.

One definition of a shape provides its parser, its writer, its JSON Schema and the information
for web UI forms. A :func:`record` is a shape that consists of named fields.
"""

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Any, Final

from paxos.events import LogFormatError, ballot_key
from paxos.scenario.reading import DataNode, Errors, Fields, Names, ScenarioError, hint

Values = dict[str, Any]
"""The parsed fields of a record, keyed by their attribute names in the model."""
Schema = Mapping[str, Any]
REQUIRED: Final = object()
ALL: Final = "all"


def _plain(value: Any, names: Names) -> Any:
    return [_plain(entry, names) for entry in value] if isinstance(value, tuple) else value


@dataclass(frozen=True, slots=True)
class Shape:
    """The type of a value in a scenario file.

    Attributes:
        kind: the type's name for forms and help: ``text``, ``whole``, ``node``, ``record``, ...
        schema: the JSON Schema. It accepts everything that ``read`` accepts, and rejects only
            data that is invalid in every scenario.
        read: parses plain data, or raises a ``ScenarioError`` with the location.
        write: converts a parsed value back to plain data.
        many: whether a list of such values is allowed.
        words: display texts for keywords, such as "every node" for ``all``.
        fields: the fields, if the shape is a record.
    """

    kind: str
    schema: Schema
    read: Callable[[DataNode, Names], Any]
    write: Callable[[Any, Names], Any] = _plain
    many: bool = False
    words: Mapping[str, str] = field(default_factory=dict)
    fields: tuple[Field, ...] = ()


@dataclass(frozen=True, slots=True)
class Field:
    """A named field of a record.

    Attributes:
        default: the value if the field is omitted, or a function that computes it from the
            required fields and the file's ``Names``. ``help`` must explain a computed default.
        model_name: the attribute name in the model, if it differs from ``name``.
    """

    name: str
    shape: Shape
    help: str
    default: Any = REQUIRED
    model_name: str = ""

    @property
    def attribute(self) -> str:
        """The field's attribute name in the model."""
        return self.model_name or self.name

    @property
    def schema(self) -> Schema:
        """The shape's schema, plus the help text and any integer or boolean default."""
        default = {"default": self.default} if isinstance(self.default, int) else {}
        return {"description": self.help, **self.shape.schema, **default}

    def read(self, written: Fields, names: Names, values: Values) -> Any:
        """Parse the field's value, or return its default if it is omitted."""
        if self.name in written:
            return self.shape.read(written[self.name], names)
        if self.default is REQUIRED:
            raise written.error(f"{self.name!r} is missing. {self.help}")
        return self.default_value(values, names)

    def default_value(self, values: Values, names: Names) -> Any:
        """Return the default, which may depend on the other values."""
        return self.default(values, names) if callable(self.default) else self.default


def read_fields(fields: Iterable[Field], written: Fields, names: Names) -> Values:
    """Parse all fields, starting with the required ones because defaults depend on them."""
    values: Values = {}
    errors = Errors()
    for spec in sorted(fields, key=lambda f: f.default is not REQUIRED):
        if errors and spec.name not in written and callable(spec.default):
            continue
        with errors.collecting():
            values[spec.attribute] = spec.read(written, names, values)
    errors.raise_any()
    return values


def _guess_field(
    unknown: DataNode, node: DataNode, fields: Iterable[Field], names: Names
) -> str | None:
    """Guess which field an unknown key was meant to be.

    If exactly one required field is missing and the key's value is valid for it, return that field.
    """
    missing = [spec for spec in fields if spec.default is REQUIRED and spec.name not in node.data]
    if len(missing) == 1 and not isinstance(unknown.data, list):
        with suppress(ScenarioError):
            missing[0].shape.read(unknown, names)
            return missing[0].name
    return None


def record(
    *fields: Field, check: Callable[[Fields], object] | None = None, **keywords: Any
) -> Shape:
    """Return the shape of a mapping with only these fields. It parses to :data:`Values`.

    ``check`` rejects invalid combinations of fields, and ``keywords`` express the same rule in
    the schema. ``check`` runs even if a field is invalid or missing.
    """

    def read(node: DataNode, names: Names) -> Values:
        errors = Errors()
        written = node.corrected_fields(
            tuple(spec.name for spec in fields),
            errors,
            lambda unknown: _guess_field(unknown, node, fields, names),
        )
        with errors.collecting():
            values = read_fields(fields, written, names)
        # Skip the check if a key is unrecognised: it may be the field that the check requires.
        if check is not None and len(written.data) == len(node.data):
            with errors.collecting():
                check(written)
        errors.raise_any()
        return values

    def write(values: Values, names: Names) -> dict[str, Any]:
        # Omit empty values that equal the default.
        return {
            spec.name: spec.shape.write(value, names)
            for spec in fields
            if (value := values.get(spec.attribute)) or value != spec.default_value(values, names)
        }

    required = [spec.name for spec in fields if spec.default is REQUIRED]
    schema = {
        "type": "object",
        "properties": {spec.name: spec.schema for spec in fields},
        **({"required": required} if required else {}),
        "additionalProperties": False,
        **keywords,
    }
    return Shape("record", schema, read, write, fields=fields)


def integer(minimum: int, maximum: int) -> Shape:
    """Return the shape of an integer within inclusive bounds."""
    schema = {"type": "integer", "minimum": minimum, "maximum": maximum}
    return Shape("whole", schema, lambda node, _: node.integer(minimum, maximum))


def choice(among: Iterable[str]) -> Shape:
    """Return the shape of a string from a fixed set."""
    choices = tuple(among)
    return Shape("choice", {"enum": list(choices)}, lambda node, _: node.text(among=choices))


def member_of(kind: type[StrEnum]) -> Shape:
    """Return the shape of one of an enum's values, which parses to its member."""
    text = choice(member.value for member in kind)
    return replace(text, read=lambda node, names: kind(text.read(node, names)))


def listed(shape: Shape, **keywords: Any) -> Shape:
    """Return the shape of a list, which parses to a tuple."""
    return Shape(
        "list",
        {"type": "array", "items": shape.schema, **keywords},
        lambda node, names: node.each(lambda entry: shape.read(entry, names)),
    )


def several(shape: Shape, **keywords: Any) -> Shape:
    """Return the shape of one value or a non-empty list. Both parse to a tuple."""
    entries = listed(shape, minItems=1, **keywords)

    def read(node: DataNode, names: Names) -> Any:
        if not isinstance(node.data, list):
            return (shape.read(node, names),)
        if not node.data:
            raise node.error("this list is empty")
        return entries.read(node, names)

    return Shape(shape.kind, {"anyOf": [shape.schema, entries.schema]}, read, many=True)


def or_word(shape: Shape, word: str, value: Any, label: str = "") -> Shape:
    """Extend a shape with a keyword, such as ``all``, that parses to ``value``."""

    def read(node: DataNode, names: Names) -> Any:
        try:
            return value if node.data == word else shape.read(node, names)
        except ScenarioError as error:
            if advice := hint(node.data, [word]):
                raise node.error(error.reason + advice) from error
            raise

    return replace(
        shape,
        schema={"anyOf": [{"const": word}, shape.schema]},
        read=read,
        write=lambda data, names: word if data == value else shape.write(data, names),
        words={word: label or word},
    )


def defined(name: str) -> Schema:
    """Return a reference to one of the schema's shared definitions."""
    return {"allOf": [{"$ref": f"#/definitions/{name}"}]}


def _ballot(node: DataNode, _names: Names) -> str:
    text = node.text()
    try:
        ballot_key(text)
    except LogFormatError as error:
        raise node.error(f"{text!r} is not a ballot; write ROUND.NODE, as in 2.n1") from error
    return text


def _number(node: DataNode, _names: Names) -> float:
    if isinstance(node.data, bool) or not isinstance(node.data, int | float):
        raise node.error(f"this must be a number, not {node.data!r}")
    return float(node.data)


TEXT: Final = Shape("text", {"type": "string", "pattern": r"\S"}, lambda node, _: node.text())
BOOLEAN: Final = Shape("truth", {"type": "boolean"}, lambda node, _: node.boolean())
NUMBER: Final = Shape("number", {"type": "number"}, _number)
MAX_MS: Final = 600_000
MS: Final = integer(1, MAX_MS)
BALLOT: Final = Shape("ballot", {"type": "string", "pattern": r"^\s*\d+\.[ng]\d+\s*$"}, _ballot)
NODE: Final = Shape(
    "node", {"type": "string", "pattern": "^n[1-9]$"}, lambda node, names: names.node(node)
)
NODES: Final = or_word(several(NODE), ALL, (), "every node")
INSTANCE: Final = Shape(
    "instance", TEXT.schema, lambda node, names: node.text(among=names.instances)
)
IN_INSTANCE: Final = Field(
    "instance", INSTANCE, "The instance (default: the first).", lambda _, names: names.instances[0]
)
