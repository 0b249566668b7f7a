"""The messages as a table: the name of each kind, its fields, and what answers it.

Names and fields are read off the classes in ``messages``. Whoever takes a
message apart or puts one together goes by :data:`FIELDS` and says only how each
*type* of field is written, so a new field needs no line there. Those who may not
import the protocol find the same in ``paxos.events.messages``.
"""

import dataclasses
from collections.abc import Mapping
from typing import Final, get_args

from paxos.protocol.ballot import Ballot, NodeId, Proposal
from paxos.protocol.effects import Input, LinkUp, ProposeRequested, Received, Started, TimeoutFired
from paxos.protocol.messages import Message

KINDS: Final[Mapping[str, type[Message]]] = {
    kind.__name__.lower(): kind for kind in get_args(Message)
}
"""The class of each kind of message, by its name."""

ANSWERED_BY: Final[Mapping[str, tuple[str, ...]]] = {
    "prepare": ("promise", "nack"),
    "accept": ("accepted", "nack"),
    "learn": ("learned",),
    "status": ("learn",),
}
"""The requests, each with the kinds that answer it."""

REPLIES: Final = frozenset(KINDS.keys() - ANSWERED_BY.keys())
"""The kinds that do nothing but answer. A ``learn`` is a request, unless a ``status`` asked."""

FIELD_TYPES: Final[Mapping[object, str]] = {
    Ballot: "ballot",
    str: "value",
    Proposal | None: "proposal?",
    tuple[NodeId, ...]: "nodes",
    int: "int",
    bool: "bool",
}
"""The types that a field may have, and what the log's catalogue calls them."""

FIELDS: Final[Mapping[str, Mapping[str, str]]] = {
    name: {
        field.name: FIELD_TYPES[field.type]
        for field in dataclasses.fields(kind)
        if field.name != "instance"
    }
    for name, kind in KINDS.items()
}
"""What each kind carries besides its instance: the type of every field, by its name."""

_NAMES: Final = {kind: name for name, kind in KINDS.items()}
OTHER_INPUTS: Final = {
    ProposeRequested: "propose",
    TimeoutFired: "timeout",
    LinkUp: "link_up",
    Started: "started",
}
"""The names of the inputs that are no messages."""


def message_kind(message: Message) -> str:
    """The lower-case name of a message, as in ``prepare_sent`` and in the gate's rules."""
    return _NAMES[type(message)]


def input_kind(given: Input) -> str:
    """The name of an input, as failpoints know it; of a message, the message's."""
    return message_kind(given.message) if isinstance(given, Received) else OTHER_INPUTS[type(given)]


def instance_of(given: Input) -> int:
    """The instance that an input is for."""
    return given.message.instance if isinstance(given, Received) else given.instance


def answers(reply: Message, request: Message) -> bool:
    """Whether one message is of a kind that answers the other."""
    return message_kind(reply) in ANSWERED_BY.get(message_kind(request), ())
