"""The shapes and fields of Multi-Paxos steps: keys, values, slots, messages and settings."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Final

from paxos.events.multi.slots import parse_slot
from paxos.scenario import shapes
from paxos.scenario.contents import ROUTE, with_route
from paxos.scenario.multi import actions
from paxos.scenario.reading import DataNode, Names
from paxos.scenario.shapes import BALLOT, BOOLEAN, MS, Field, Shape, integer, record

_MAX_SLOT: Final = 10**15


def _slot(node: DataNode, _names: Names) -> int:
    """Read a slot's full number, or a name such as ``e2:17``."""
    if isinstance(node.data, str | float):
        # YAML reads 1.10 as the number 1.1, so the dotted name of version 0.3 is not accepted.
        slot = parse_slot(str(node.data)) if str(node.data).startswith("e") else None
        if slot is None:
            raise node.error(f"{node.data!r} is not a slot; write 17, or e2:17 in epoch 2")
        node = DataNode(slot, node.path)
    return node.integer(1, _MAX_SLOT)


def _exact_text(what: str, max_bytes: int, *, may_be_empty: bool) -> Shape:
    """Return the shape of a string that is stored as written, with any white space."""

    def read(node: DataNode, _names: Names) -> str:
        if not isinstance(node.data, str) or node.data.strip():
            node.text()  # Rejects other types and invalid Unicode.
        text: str = node.data
        if not text and not may_be_empty:
            raise node.error(f"the {what} is empty")
        if (size := len(text.encode())) > max_bytes:
            raise node.error(f"the {what} has {size:,} bytes; the limit is {max_bytes:,}")
        return text

    schema = {"type": "string", "minLength": int(not may_be_empty), "maxLength": max_bytes}
    return Shape("text", schema, read)


KEY: Final = _exact_text("key", actions.MAX_KEY_BYTES, may_be_empty=False)
VALUE: Final = _exact_text("value", actions.MAX_VALUE_BYTES, may_be_empty=True)
HOLDER: Final = _exact_text("holder's name", 64, may_be_empty=False)
VALUE_OR_NULL: Final = replace(
    VALUE,
    schema={**VALUE.schema, "type": ["string", "null"]},
    read=lambda node, names: None if node.data is None else VALUE.read(node, names),
)
SLOT: Final = Shape(
    "slot",
    {"anyOf": [integer(1, _MAX_SLOT).schema, {"type": "string", "pattern": "^e[0-9]+:[0-9]+$"}]},
    _slot,
)
KINDS: Final = shapes.several(shapes.choice((*actions.MESSAGE_KINDS, "probe")))


def or_only(first: Field, *others: Field) -> Shape:
    """Return the shape of a record that may be shortened to its first field: ``get: fruit``."""
    full = record(first, *others)

    def read(node: DataNode, names: Names) -> Any:
        if isinstance(node.data, Mapping):
            return full.read(node, names)
        first.shape.read(node, names)  # Reports a mistake at the place where it is written.
        return full.read(DataNode({first.name: node.data}, node.path), names)

    return replace(full, schema={"anyOf": [first.shape.schema, full.schema]}, read=read)


_MESSAGE: Final = record(
    Field("kind", shapes.choice(actions.MESSAGE_KINDS), "The kind of the message."),
    *ROUTE,
    Field("slot", SLOT, "The message's slot (default: any).", None),
    Field("ballot", BALLOT, "The message's ballot (default: any).", None),
    Field("again", BOOLEAN, "Deliver a duplicate of a message that was already delivered.", False),
    Field("skip", integer(0, 10_000), "How many older matching messages to pass over.", 0),
)
MESSAGE: Final = replace(_MESSAGE, read=lambda node, names: with_route(_MESSAGE.read(node, names)))

_SETTINGS: Final = record(
    Field(
        "election_timeout_ms",
        MS,
        "How long a client waits without progress before its node may replace a silent leader. "
        "The actual wait includes a pre-vote, and is longer by a random time.",
        None,
    ),
    Field("resend_interval_ms", MS, "How soon the leader repeats an unanswered message.", None),
    Field("window_slot_count", integer(1, 64), "How many slots may be in phase 2 at once.", None),
    Field("batch_command_count", integer(1, 4096), "The most commands in one slot.", None),
    Field(
        "message_value_count",
        integer(1, 4096),
        "The most slots in one Promise or Entries message.",
        None,
    ),
    Field(
        "checkpoint_slot_count",
        integer(1, 100_000),
        "A node writes a checkpoint after this many slots at the latest.",
        None,
    ),
    Field(
        "checkpoint_bytes",
        integer(1, 64 * 1024 * 1024),
        "A node writes a checkpoint early if the values since its last checkpoint are larger "
        "than both this many bytes and the store.",
        None,
    ),
)


def _settings(node: DataNode, names: Names) -> tuple[tuple[str, Any], ...]:
    values = _SETTINGS.read(node, names)
    return tuple((name, values[name]) for name in node.data)


SETTINGS: Final = replace(
    _SETTINGS, kind="settings", read=_settings, write=lambda pairs, _: dict(pairs)
)


def with_multi_steps(steps: shapes.Shape) -> shapes.Shape:
    """Return a list of steps whose schema allows the steps of Multi-Paxos."""
    return replace(steps, schema={**steps.schema, "items": shapes.defined("multi_step")})
