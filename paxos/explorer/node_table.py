"""The transition table of one node, which ``tables`` fills.

A search compares and stores millions of states, so the table refers to everything by number. Each
kind of number has a type of its own.
"""

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple, NewType

from paxos.explorer.actions import Cost, Envelope, Verb
from paxos.explorer.node import Local
from paxos.explorer.numbering import Interned, bits_of
from paxos.explorer.summaries import Outbox
from paxos.protocol import NodeId

ActionId = NewType("ActionId", int)
"""An index into ``Tables.actions``."""
LocalId = NewType("LocalId", int)
"""An index into ``NodeTable.locals``."""
SentId = NewType("SentId", int)
"""An index into ``NodeTable.sents``."""
ArrivingId = NewType("ArrivingId", int)
"""An index into ``NodeTable.arriving``."""
LeavingId = NewType("LeavingId", int)
"""An index into ``NodeTable.leaving``."""

type PartId = int
"""An index into ``NodeTable.parts``. The engines pack these into states, as plain integers."""
type ArrivingSet = int
"""A bit set of ``ArrivingId``."""
type LeavingSet = int
"""A bit set of ``LeavingId``."""
type RuleSet = int
"""A bit set of indexes into ``RULES``."""

RULES: Final = ("R1", "R2", "R3", "R4", "R6", "validity")
"""The rules that a single transition can violate."""

ALL: Final[ArrivingSet] = -1
"""The value of ``NodeTable.known`` for a part that needs no row for any message."""
UNFILLED: Final = -2
"""The value of ``NodeTable.known`` for a part that has no rows yet."""


def rule_set(rules: Iterable[str]) -> RuleSet:
    """Return the set of the rules with these names."""
    bits = 0
    for rule in rules:
        bits |= 1 << RULES.index(rule)
    return bits


def rules_of(bits: RuleSet) -> tuple[str, ...]:
    """Return the names of the rules in a set."""
    return tuple(RULES[bit] for bit in bits_of(bits))


class Part(NamedTuple):
    """One node's part of a state: its local state and the messages that it has sent."""

    local: LocalId
    sent: SentId


class Sent(NamedTuple):
    """The messages that a node has sent.

    Attributes:
        bits: its messages that are in the network.
        outbox: a summary of everything that it ever sent, for the rules. The summary can be derived
            from ``bits``, unless dead messages are dropped.
    """

    bits: LeavingSet
    outbox: Outbox


class Row(NamedTuple):
    """A transition from one part to the part ``target``.

    Attributes:
        need: the message that the node receives, which must be in the network.
        broken: the rules that the transition violates.
    """

    action: ActionId
    need: ArrivingId | None
    cost: Cost
    target: PartId
    broken: RuleSet


class Edge(NamedTuple):
    """A transition of a local state, independent of what the node has sent."""

    action: ActionId
    cost: Cost
    after: LocalId
    broken: RuleSet


class Fault(NamedTuple):
    """A crash or disk fault that can hit a local state which has pending effects."""

    verb: Verb
    cost: Cost
    after: LocalId


class Effected(NamedTuple):
    """The result of a local state's next effect. ``message`` is ``None`` for a write to disk."""

    after: LocalId
    message: LeavingId | None


class NodeTable:
    """The transition table of one node: its parts, and the rows of each.

    Attributes:
        locals: its local states.
        sents: the sets of messages that it can have sent.
        parts: its parts. Part 0 is the initial one.
        rows: each part's rows; filled by ``Tables.fill``.
        known: for each part, the messages that its rows cover, or ``ALL`` or ``UNFILLED``.
        facts: for each part, its index into ``Tables.facts``.
        outgoing: ``outgoing[part][position]`` holds the messages sent to the node at ``position``,
            as that node numbers them.
        arriving: the messages to this node.
        deliveries: the action that delivers each of those messages.
        leaving: the messages from this node.
    """

    def __init__(self, node_id: NodeId) -> None:
        self.node_id = node_id
        self.locals: Interned[Local, LocalId] = Interned(Local.key)
        self.sents: Interned[Sent, SentId] = Interned()
        self.nothing_sent = self.sents.number(Sent(0, Outbox()))
        self.parts: Interned[Part] = Interned()
        self.rows: list[list[Row]] = []
        self.known: list[ArrivingSet] = []
        self.facts: list[int] = []
        self.outgoing: list[tuple[ArrivingSet, ...]] = []
        self.arriving: list[Envelope] = []
        self.arriving_bit: dict[Envelope, ArrivingId] = {}
        self.deliveries: list[ActionId] = []
        self.leaving: Interned[Envelope, LeavingId] = Interned()
        # Caches for results that depend only on the sent messages or only on the local state.
        self.outgoing_of: dict[SentId, tuple[ArrivingSet, ...]] = {}
        self.more_sent: dict[tuple[SentId, LeavingId], SentId] = {}
        self.delivered: dict[tuple[LocalId, ArrivingId], LocalId] = {}
        self.local_facts: dict[LocalId, int] = {}
        self.spontaneous_edges: dict[LocalId, tuple[Edge, ...]] = {}
        self.faults: dict[tuple[LocalId, bool], tuple[Fault, ...]] = {}
        self.effects: dict[LocalId, Effected] = {}

    def sent_envelopes(self, sent: SentId) -> Iterator[Envelope]:
        """Return this node's messages in the network, in the order of their bits."""
        return (self.leaving.items[bit] for bit in bits_of(self.sents.items[sent].bits))
