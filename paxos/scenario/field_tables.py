"""Generator of the tables in ``docs/reference/scenario-format.md``, run by ``make schema``.

A :class:`Verb` defines one kind of step, such as ``kill``; the reference page calls it an action.
A :class:`Shape` is the type of a field's value.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from paxos.protocols import ProtocolName
from paxos.scenario import contents, patterns, steps
from paxos.scenario.file import EXPECTATION, FILE, MULTI_EXPECTATION, MUST_HAPPEN
from paxos.scenario.multi import fields as multi_fields
from paxos.scenario.multi.actions import LEADER_VERBS
from paxos.scenario.multi.protocols import verbs_of
from paxos.scenario.multi.verbs import MULTI_VERBS
from paxos.scenario.shapes import REQUIRED, Field, Shape
from paxos.scenario.shared_rows import Row, SharedRows
from paxos.scenario.verb import Verb

_BEGIN: Final = "<!-- `make schema` writes what follows, from paxos/scenario/. -->"
_END: Final = "<!-- End of what `make schema` writes. -->"
_TYPE_TEXTS: Final = {
    "text": "a string",
    "truth": "`true`, `false`",
    "ballot": "a ballot, as `2.n1`",
    "instance": "an instance",
    "groups": "lists of nodes, as `[[n1, n2], [n3]]`",
    "lines": "[patterns](#patterns)",
    "settings": "[settings](#settings)",
    "steps": "a list of [steps](#steps)",
    "seed": "an integer, at least 0",
    "recipe": "[`commands` and `limits`](stored-formats.md#export-as-a-scenario)",
    "record": "the fields below",
}
_FIELD_HEADINGS: Final = ("Field", "Type", "Default", "Description")
_MANUAL_NOTES: Final = {
    None: "",
    True: " Only with `manual: true`.",
    False: " Not with `manual: true`.",
}


def with_fields(document: str) -> str:
    """Return the document with the text between its two markers regenerated."""
    before, after = document[: document.index(_BEGIN)], document[document.index(_END) :]
    return "\n\n".join([before + _BEGIN, *_paragraphs(), after])


def _paragraphs() -> Iterator[str]:
    yield from ("### Top-level fields", _field_table(FILE.fields))
    yield from (
        "### Settings",
        "These fields override the [node settings](settings.md#single-decree-paxos) of the same names.",
        _type_table(contents.SETTINGS.fields),
    )
    yield from (
        "### Steps",
        "A step has exactly one action, such as `kill` or `propose`, and may have these fields:",
    )
    yield _field_table((*steps.COMMON_FIELDS, steps.NEW_FIELD, steps.NAME_FIELD, steps.LOOK_FIELD))
    yield "These actions take a single argument, as in `kill: n1`:"
    single_argument = [verb for verb in steps.VERBS.values() if isinstance(verb.content, Field)]
    yield _markdown_table(
        ("Action", "Type", "Description", "Argument"),
        (
            (f"`{v.name}`", _argument_type(v), _description(v), v.fields[0].help)
            for v in single_argument
        ),
    )
    yield "The other actions take named fields, as in `propose: {at: n1, value: apple}`."
    shared = _shared_fields()
    for verb in steps.VERBS.values():
        if verb not in single_argument:
            yield from _action_section(verb, shared)
    yield from (
        f"#### `{steps.REPEAT.name}`",
        steps.REPEAT.help,
        _field_list(steps.REPEAT.shape.fields),
    )
    yield from ("### Shared fields", _markdown_table(_FIELD_HEADINGS, shared.rows()))
    yield from _expectation_section("Expectations", EXPECTATION)
    yield from ("### Entries of must_happen", _field_table(MUST_HAPPEN.fields))
    yield from ("### Patterns", _field_table(patterns.RESERVED_FIELDS))
    yield (
        "Any other key names a field of the event, or a nested field such as "
        "`accepted.value` or `commands.0.key` (the first entry of a list). Its value is a condition:"
    )
    yield _markdown_table(("Condition", "Matches if the field"), patterns.CONDITIONS.items())
    yield from _multi_paragraphs(shared)


def _multi_paragraphs(shared: SharedRows) -> Iterator[str]:
    yield from (
        "### Multi-Paxos settings",
        "These fields override the [node settings](settings.md#multi-paxos) of the same names.",
        _type_table(multi_fields.SETTINGS.fields),
    )
    yield from (
        "### Multi-Paxos steps",
        "With `protocol: multi`, these actions are added or differ from those above.",
    )
    for verb in MULTI_VERBS.values():
        yield from _action_section(verb, shared)
    for name in ("deliver", "fire"):
        yield from _action_section(verbs_of(ProtocolName.MULTI)[name], shared, " in Multi-Paxos")
    yield from _expectation_section("Multi-Paxos expectations", MULTI_EXPECTATION)


def _expectation_section(heading: str, expectation: Shape) -> Iterator[str]:
    yield from (f"### {heading}", "An expectation has exactly one of these fields, besides `fact`:")
    yield _field_table(expectation.fields)
    for field in expectation.fields:
        if field.shape.fields:
            yield from (f"**`{field.name}`**:", _field_list(field.shape.fields))


def _type_table(fields: Iterable[Field]) -> str:
    return _markdown_table(
        ("Field", "Type"), ((f"`{f.name}`", _type_text(f.shape)) for f in fields)
    )


def _argument_type(verb: Verb) -> str:
    """Describe the single argument of an action, in both protocols."""
    if verb.name in LEADER_VERBS:
        return f"{_type_text(verb.shape)}; in Multi-Paxos also [`leader`](#the-leader-as-a-target)"
    return _type_text(verb.shape)


def _description(verb: Verb) -> str:
    return verb.help + _MANUAL_NOTES[verb.manual]


def _shared_fields() -> SharedRows:
    """Return the optional fields that several actions have. Required fields stay in place."""
    return SharedRows(
        {
            verb.name: [_row(field) for field in verb.fields if field.default is not REQUIRED]
            for verb in (*steps.VERBS.values(), *MULTI_VERBS.values())
            if not isinstance(verb.content, Field)
        }
    )


def _action_section(verb: Verb, shared: SharedRows, heading_suffix: str = "") -> Iterator[str]:
    """Yield an action's section, which describes its own fields and names its shared ones."""
    yield from (
        f"#### `{verb.name}`{heading_suffix}",
        _description(verb).replace(" (Multi-Paxos)", ""),
    )
    unshared = [field for field in verb.fields if _row(field) not in shared]
    names = ", ".join(f"`{field.name}`" for field in verb.fields if field not in unshared)
    items = (_field_list(unshared), names and f"- [Shared](#shared-fields): {names}.")
    yield "\n".join(item for item in items if item)


def _field_list(fields: Iterable[Field]) -> str:
    return "\n".join(map(_list_item, fields))


def _list_item(field: Field) -> str:
    notes = [_type_text(field.shape)]
    if default := _default(field):
        notes.append(default if field.default is REQUIRED else f"default {default}")
    return f"- `{field.name}` ({'; '.join(notes)}): {field.help}"


def _row(field: Field) -> Row:
    return f"`{field.name}`", _type_text(field.shape), _default(field), field.help


def _field_table(fields: Iterable[Field]) -> str:
    return _markdown_table(_FIELD_HEADINGS, map(_row, fields))


def _markdown_table(headings: tuple[str, ...], rows: Iterable[tuple[str, ...]]) -> str:
    return "\n".join(
        f"| {' | '.join(row)} |" for row in (headings, ("---",) * len(headings), *rows)
    )


def _default(field: Field) -> str:
    return (
        "**required**"
        if field.default is REQUIRED
        else str(field.schema.get("default", "")).lower()
    )


def _type_text(shape: Shape) -> str:
    if shape is contents.LINK:
        return "two nodes, as `[n1, n2]`"
    schema = shape.schema.get("anyOf", [shape.schema])[0]
    if "enum" in schema:
        text = ", ".join(f"`{word}`" for word in schema["enum"])
    elif "maximum" in schema:
        text = " to ".join(map(str, sorted({schema["minimum"], schema["maximum"]})))
    else:
        text = _TYPE_TEXTS.get(shape.kind, f"a {shape.kind}")
    return ", or ".join([text, *["a list"] * shape.many, *(f"`{word}`" for word in shape.words)])
