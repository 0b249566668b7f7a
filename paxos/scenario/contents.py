"""Shapes for the step arguments that need more than a plain record of fields."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Final

from paxos.events.messages import CARRIED, NO_PAIR
from paxos.scenario import model as do
from paxos.scenario import shapes
from paxos.scenario.reading import DataNode, Fields, Names
from paxos.scenario.shapes import BALLOT, BOOLEAN, MS, NODE, TEXT, Field, Shape, Values, record

# --- settings: only those given, in file order ---------------------------------------

SCHEMES: Final = ("rounds", "interleaved", "ranges")
_SETTINGS: Final = record(
    Field("number_scheme", shapes.choice(SCHEMES), "How a proposer numbers its ballots.", None),
    Field("backoff", BOOLEAN, "Whether a proposer waits a random time before it retries.", None),
    Field(
        "backoff_base_ms",
        MS,
        "The longest backoff before the first retry. It doubles with each retry.",
        None,
    ),
    Field("backoff_most_ms", MS, "The upper limit of the backoff.", None),
    Field("patience_ms", MS, "The phase timeout: how long a proposer waits for a majority.", None),
    Field(
        "own_ballots", BOOLEAN, "Whether a node may start a ballot without a client request.", None
    ),
)


def _settings(node: DataNode, names: Names) -> tuple[tuple[str, Any], ...]:
    values = _SETTINGS.read(node, names)
    return tuple((name, values[name]) for name in node.data)


SETTINGS: Final = replace(
    _SETTINGS, kind="settings", read=_settings, write=lambda pairs, _: dict(pairs)
)

# --- cuts: each is parsed into the groups that can still communicate -----------------

_GROUPS: Final = shapes.listed(shapes.several(NODE), minItems=2)


def _sides(node: DataNode, names: Names) -> Any:
    groups = _GROUPS.read(node, names)
    if len(groups) < 2:
        raise node.error("a partition needs at least two groups of nodes")
    return groups


def _link(node: DataNode, names: Names) -> tuple[tuple[str, ...], ...]:
    ends = node.texts(among=names.members)
    if len(set(ends)) != 2 or len(ends) != 2:
        raise node.error("name exactly two different nodes, one for each end of the link")
    return do.Cut.link("", ends[0], ends[1], names.members).groups


SIDES: Final = replace(_GROUPS, kind="groups", read=_sides)
LINK: Final = Shape(
    "node",
    shapes.listed(NODE, minItems=2, maxItems=2, uniqueItems=True).schema,
    _link,
    lambda groups, _: [group[0] for group in groups],
    many=True,
)
ISOLATED: Final = replace(
    NODE,
    read=lambda node, names: do.Cut.isolation("", names.node(node), names.members).groups,
    write=lambda groups, _: groups[0][0],
)

# --- messages: the kind determines the allowed fields --------------------------------

_KIND: Final = Field("kind", shapes.choice(CARRIED), "The kind of the message.")
_ENDS: Final = replace(
    shapes.several(NODE), write=lambda nodes, _: nodes[0] if len(nodes) == 1 else list(nodes)
)
ROUTE: Final = (
    Field("from", _ENDS, "The sender, or several in order.", model_name="senders"),
    Field("to", _ENDS, "The receiver, or several in order.", model_name="receivers"),
)
_ENVELOPE: Final = (
    _KIND,
    *ROUTE,
    shapes.IN_INSTANCE,
    Field("again", BOOLEAN, "Deliver a duplicate of a message that was already delivered.", False),
)
_CARRIED: Final = (
    Field("ballot", BALLOT, "The message's ballot. Needed only if several ballots match.", None),
    Field("value", TEXT, "The value in an Accept, Accepted or Learn.", None),
    Field("promised", BALLOT, "The promised ballot that a Nack reports.", None),
    Field(
        "accepted",
        shapes.or_word(BALLOT, NO_PAIR, NO_PAIR),
        "The accepted ballot that a Promise reports, or none.",
        None,
    ),
)
_MESSAGES: Final = {
    kind: record(*_ENVELOPE, *(field for field in _CARRIED if field.name in carried))
    for kind, carried in CARRIED.items()
}
_ANY_MESSAGE: Final = record(
    *_ENVELOPE,
    *_CARRIED,
    allOf=[
        {
            "if": {"properties": {"kind": {"const": kind}}, "required": ["kind"]},
            "then": {
                "propertyNames": {"enum": [field.name for field in message.fields]},
                "required": message.schema["required"],
            },
        }
        for kind, message in _MESSAGES.items()
    ],
)


def _message(node: DataNode, names: Names) -> Values:
    kind = node.at("kind").data
    if node.data and kind not in tuple(_MESSAGES):
        _ANY_MESSAGE.read(node, names)  # Raises for the kind and any other mistakes.
    kind = _KIND.shape.read(node.at("kind"), names)
    return {"ballot": None, **with_route(_MESSAGES[kind].read(node, names))}


def with_route(values: Values) -> Values:
    """Replace the fields of :data:`ROUTE` with the attributes of a ``Deliver``."""
    senders, receivers = values.pop("senders"), values.pop("receivers")
    first = {"source": senders[0], "to": receivers[0]}
    return {**values, **first, "then_from": senders[1:], "then_to": receivers[1:]}


MESSAGE: Final = replace(_ANY_MESSAGE, read=_message)

# --- exits: a bare node name means an exit on a failpoint ----------------------------

_CODE: Final = Field(
    "code",
    shapes.integer(1, 255),
    "The expected exit code: 137 for a failpoint, 4 for a disk error.",
    137,
)
_EXIT: Final = record(
    Field("node", NODE, "The node that must exit. Short form in a file: `exits: n1`."), _CODE
)


def _read_exit(node: DataNode, names: Names) -> Any:
    return _EXIT.read(node, names) if isinstance(node.data, Mapping) else {"node": names.node(node)}


def _write_exit(values: Values, names: Names) -> Any:
    return values["node"] if values["code"] == _CODE.default else _EXIT.write(values, names)


EXIT: Final = replace(
    _EXIT, schema={"anyOf": [NODE.schema, _EXIT.schema]}, read=_read_exit, write=_write_exit
)

# --- checks across fields ------------------------------------------------------------

CHOOSING: Final = ("kinds", "from", "to")


def check_release(written: Fields) -> None:
    """Reject a ``release`` that selects messages but does not say how many (``first``)."""
    if "first" not in written and any(name in written for name in CHOOSING):
        raise written.error("`kinds`, `from` and `to` only work with a count: give `first`, too")


def check_delay(written: Fields) -> None:
    """Reject a maximum delay that is below the minimum."""
    minimum, maximum = written.data.get("delay_ms"), written.data.get("delay_most_ms")
    if (
        isinstance(minimum, int)
        and isinstance(maximum, int)
        and 0 < maximum < minimum <= shapes.MAX_MS
    ):
        written["delay_most_ms"].integer(minimum, shapes.MAX_MS)
