"""The invariants and the reachability properties of a Multi-Paxos model.

The safety rules read only *observations*: facts about the past that stay true. More observations
can only add violations. The reductions in ``search`` depend on that.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import permutations
from typing import Final

from paxos.events.multi.slots import slot_name
from paxos.explorer.multi.models import Model, Request
from paxos.multi_protocol import effects, messages
from paxos.multi_protocol.commands import Command, Entry, Result, Status, decode_batch
from paxos.multi_protocol.data import InvalidCommand
from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint
from paxos.protocol import Ballot, NodeId, majority, node_name

ALWAYS: Final = {
    "agreement": "one value and one store for each slot",
    "writes": "a write runs at most once, and is kept if acknowledged",
    "reads": "a read sees every write acknowledged before it",
    "invariants": "the core keeps its invariants and raises no exception",
}
SOMETIMES: Final = {
    "chosen": "a value is chosen",
    "write": "a write is acknowledged",
    "read": "a read is answered",
    "repeat": "a write is answered from its session",
    "nack": "a ballot is rejected",
    "reported": "a new leader proposes a reported value",
    "gap": "a new leader fills a gap",
    "split": "a Promise is split",
    "entries": "a node sends chosen values to a peer",
    "checkpoint": "a checkpoint is written",
    "snapshot": "a snapshot is installed",
    "relay": "a command is relayed",
    "crash": "a node restarts",
    "mid-step": "a node crashes between two effects",
    "epoch": "a new epoch starts",
    "new-vote": "a new disk votes",
    "spare": "an epoch starts with a spare",
    "growth": "a spare becomes a voter again",
    "roll-over": "a full epoch ends by itself",
    "old-disk": "a replaced disk returns",
}


def reached_by(effect: effects.Effect, disk_name: str, model: Model) -> Iterator[str]:
    """Yield the reachability properties that an effect shows."""
    match effect:
        case effects.Send(_, messages.Nack()):
            yield "nack"
        case effects.Send(_, messages.Promise(last=int())):
            yield "split"
        case effects.Send(_, messages.Entries()):
            yield "entries"
        case effects.Send(_, messages.Forward(hop_count=hop_count)) if hop_count:
            yield "relay"
        case effects.Send(_, messages.Accepted()) if disk_name != ORIGINAL_DISK:
            yield "new-vote"
        case effects.Learned():
            yield "chosen"
        case effects.Opened(origin=effects.Origin.REPORTED | effects.Origin.GAP as origin):
            yield str(origin)
        case effects.Persist(Checkpoint()):
            yield "checkpoint"
        case effects.Installed():
            yield "snapshot"
        case effects.EpochStarted(_, epoch, disks, voters):
            yield "epoch"
            if voters:
                yield "spare"
            if set(model.voters(epoch)) > set(model.voters(epoch - 1)):
                yield "growth"
            if model.voters(epoch) == model.voters(epoch - 1) and not disks:
                yield "roll-over"
        case effects.Answer(_, results) if any(result.repeated for _, result in results):
            yield "repeat"
        case _:
            pass


def command_text(command: Command) -> str:
    """Format a command, for example ``put apple``."""
    return f"{command.op} {command.value}" if command.op in {"put", "voters"} else command.op


def batch_text(value: str) -> str:
    """Format the value of a slot, for example ``[put apple, get]``."""
    try:
        return f"[{', '.join(map(command_text, decode_batch(value))) or 'no-op'}]"
    except InvalidCommand:
        return repr(value)


def content_text(revision: int, entry: Entry | None) -> str:
    """Format what the key holds, for example ``apple at revision 2``."""
    return f"{entry.value if entry else 'nothing'!s} at revision {revision}"


@dataclass(frozen=True, slots=True)
class Vote:
    """A node replied Accepted to a proposal."""

    node: NodeId
    slot: int
    ballot: Ballot
    value: str

    def __str__(self) -> str:
        proposal = f"{batch_text(self.value)} in slot {slot_name(self.slot)}"
        return f"{node_name(self.node)} accepted {proposal} at ballot {self.ballot}"


@dataclass(frozen=True, slots=True)
class Decided:
    """A node learned or applied a value."""

    slot: int
    value: str

    def __str__(self) -> str:
        return f"a node learned {batch_text(self.value)} in slot {slot_name(self.slot)}"


@dataclass(frozen=True, slots=True)
class Stored:
    """A node had this store after a slot. ``entry`` is that of the clients' key."""

    slot: int
    revision: int
    entry: Entry | None
    dump: str

    def __str__(self) -> str:
        content = content_text(self.revision, self.entry)
        return f"a store held {content} after slot {slot_name(self.slot)}"


@dataclass(frozen=True, slots=True)
class Answered:
    """A node that had applied ``slot`` replied to a ``put`` or a ``get``."""

    request: Request
    slot: int
    result: Result

    def __str__(self) -> str:
        request = self.request
        result = self.result
        if request.op == "put":
            reply = f"{result.status} at revision {result.revision}"
            return f"put {request.value} returned {reply} after slot {slot_name(self.slot)}"
        began = f" that began after put {request.after} was acknowledged" if request.after else ""
        return f"a get{began} returned {content_text(result.revision, result.entry)}"


@dataclass(frozen=True, slots=True)
class Failed:
    """A replica broke one of its invariants, or raised an exception."""

    text: str

    def __str__(self) -> str:
        return self.text


Observation = Vote | Decided | Stored | Answered | Failed


def violated(observations: Sequence[Observation], model: Model) -> Iterator[str]:
    """Yield the safety properties that these observations violate, in the order of ``ALWAYS``."""
    stores = [fact for fact in observations if isinstance(fact, Stored)]
    answers = [fact for fact in observations if isinstance(fact, Answered)]
    has_two_stores = len({store.slot for store in stores}) < len(stores)
    if has_two_stores or _has_two_values(observations, model):
        yield "agreement"
    writes = [answer for answer in answers if answer.request.op == "put"]
    orders = [order for order in _orders(model) if _explains_writes(order, writes, stores)]
    reads = [answer for answer in answers if answer.request.op == "get"]
    if not orders:
        yield "writes"
    elif not any(all(_explains_read(order, read) for read in reads) for order in orders):
        yield "reads"
    if any(isinstance(fact, Failed) for fact in observations):
        yield "invariants"


def _has_two_values(observations: Sequence[Observation], model: Model) -> bool:
    """Return whether two different values are chosen or learned in one slot."""
    voters: dict[tuple[int, Ballot, str], set[NodeId]] = defaultdict(set)
    for fact in observations:
        if isinstance(fact, Vote) and fact.node in model.voters_in_slot(fact.slot):
            voters[fact.slot, fact.ballot, fact.value].add(fact.node)
    values = {
        (slot, value)
        for (slot, _, value), nodes in voters.items()
        if len(nodes) >= majority(len(model.voters_in_slot(slot)))
    }
    values |= {(seen.slot, seen.value) for seen in observations if isinstance(seen, Decided)}
    return len({slot for slot, _ in values}) < len(values)


_Order = tuple[str | None, ...]
"""The key's value at revision 1, 2 and so on, if each write runs once."""


def _orders(model: Model) -> Iterator[_Order]:
    """Yield each order of the writes in which a write follows the one that its client waited for."""
    firsts = {call.value: call for call in reversed(model.requests) if call.op == "put"}
    for values in permutations(firsts):
        order = None, *values
        waiting = (write for write in firsts.values() if write.after in firsts)
        if all(order.index(write.after) < order.index(write.value) for write in waiting):
            yield order


def _holds(order: _Order, revision: int, entry: Entry | None) -> bool:
    return 1 <= revision <= len(order) and order[revision - 1] == (entry.value if entry else None)


def _explains_writes(order: _Order, writes: list[Answered], stores: list[Stored]) -> bool:
    for write in writes:
        result = write.result
        revision = order.index(write.request.value) + 1
        if result.status is not Status.OK or result.revision != revision:
            return False
        if any(store.slot >= write.slot and store.revision < revision for store in stores):
            return False
    return all(_holds(order, store.revision, store.entry) for store in stores)


def _explains_read(order: _Order, read: Answered) -> bool:
    result = read.result
    is_recent = read.request.after not in order[result.revision :]
    return is_recent and _holds(order, result.revision, result.entry)
