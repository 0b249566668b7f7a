"""A table of the message kinds: their names, their fields and their replies.

Names and fields are derived from the classes in ``messages``. Code that encodes or
decodes messages iterates over :data:`FIELDS` and handles each field *type*, so a new
field needs no change there. Code that must not import the protocol, such as the
checker, finds the same table in ``paxos.events.messages``.

The cost is that mypy cannot check such converters, and that a new field type needs an entry in
each. The gRPC codec is written out instead, because it validates each field differently.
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
"""The kinds of request, each with the kinds of its replies."""

REPLIES: Final = frozenset(KINDS.keys() - ANSWERED_BY.keys())
"""The kinds that are always replies. ``learn`` is a request unless it answers a ``status``."""

FIELD_TYPES: Final[Mapping[object, str]] = {
    Ballot: "ballot",
    str: "value",
    Proposal | None: "proposal?",
    tuple[NodeId, ...]: "nodes",
    int: "int",
    bool: "bool",
}
"""The allowed field types, and their names in the event catalogue."""

FIELDS: Final[Mapping[str, Mapping[str, str]]] = {
    name: {
        field.name: FIELD_TYPES[field.type]
        for field in dataclasses.fields(kind)
        if field.name != "instance"
    }
    for name, kind in KINDS.items()
}
"""For each kind, the type of every field except ``instance``, by field name."""

_NAMES: Final = {kind: name for name, kind in KINDS.items()}
OTHER_INPUTS: Final = {
    ProposeRequested: "propose",
    TimeoutFired: "timeout",
    LinkUp: "link_up",
    Started: "started",
}
"""The names of the inputs that are not messages."""


def message_kind(message: Message) -> str:
    """Return a message's lower-case name, as used in ``prepare_sent`` and in filter rules."""
    return _NAMES[type(message)]


def input_kind(given: Input) -> str:
    """Return an input's name, such as ``prepare`` for a Prepare or ``timeout`` for a timer.

    A failpoint (a point at which a node can be made to crash) selects inputs by this name.
    """
    return message_kind(given.message) if isinstance(given, Received) else OTHER_INPUTS[type(given)]


def instance_of(given: Input) -> int:
    """Return the instance that an input belongs to."""
    return given.message.instance if isinstance(given, Received) else given.instance


def answers(reply: Message, request: Message) -> bool:
    """Return whether ``reply`` can answer ``request``, as a Promise can answer a Prepare.

    Only the kinds of the two messages are compared, not their instances or ballots.
    """
    return message_kind(reply) in ANSWERED_BY.get(message_kind(request), ())
