"""How the search copies a replica, compares it with others, and gives it an input."""

from collections import deque
from collections.abc import Iterator
from dataclasses import replace
from typing import Any, Final

from paxos.explorer.multi.models import MEMBERS, Model
from paxos.multi_protocol import effects
from paxos.multi_protocol.configuration import Configuration
from paxos.multi_protocol.context import Context, Settings
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.election_mixins import without_pre_vote
from paxos.multi_protocol.flow_control.outbox import Outbox
from paxos.multi_protocol.leader import Election, OpenSlot
from paxos.multi_protocol.records import NO_MARK, Checkpoint, MarkedRecord, Record, recover
from paxos.multi_protocol.replica import Replica
from paxos.protocol import NodeId, Stored

MAX_OWN_MESSAGE_COUNT: Final = 100
"""How many messages a node may send to itself because of one input."""

_ROLES: Final = (
    "acceptor",
    "learner",
    "leader",
    "elector",
    "clients",
    "admission",
    "timeout",
    "lease_clock",
    "marker",
)
_REFERENCE_FIELDS: Final = frozenset({"context", "store", "outbox", *_ROLES})
_MUTABLE_DATACLASSES: Final = frozenset({Election, OpenSlot, Configuration})
_CONTAINERS: Final = frozenset({dict, set, deque, list, *_MUTABLE_DATACLASSES})
_ORDERED: Final = frozenset({"waiting", "queue", "open", "_unanswered"})
"""The dictionaries whose order can affect a step."""

TIMING_FIELDS: Final = frozenset(
    {
        "peers_applied",
        "_resend_below",
        "_resend_count",
        # The models' commands are too small for flow control to withhold anything.
        "_front_bytes",
        "admitted",
        "admitted_bytes",
        "_applied_bytes",
        "_last_slot_ahead",
        "_sent_early",
    }
)
"""The fields that only decide how long a timer runs, or whether a message is sent once more.

A timer can fire at any time, and a message that was sent once can arrive any number of times.
"""


def started(
    replica_class: type[Replica], model: Model, node: NodeId, disk_name: str, disk: Checkpoint
) -> Replica:
    """Return a replica that has just started from a disk, and has yet to apply its marked slots."""
    context = Context(node, MEMBERS, Settings(**model.settings), disk_name, model.limits)
    return without_pre_vote(replica_class)(context, disk)


def written(disk: Checkpoint, record: Record) -> Checkpoint:
    """Return what a node recovers from a disk after one more record is durable."""
    if isinstance(record, Checkpoint):
        return recover(record, {})
    mark = record.chosen if isinstance(record, MarkedRecord) else NO_MARK
    return recover(disk, {record.instance: Stored().with_record(record)}, mark)


def fired(timer: Timer, node: NodeId) -> effects.TimerFired:
    """Return the input for a timer. All links count as up, as with manual delivery."""
    return effects.TimerFired(timer, tuple(member for member in MEMBERS if member != node))


def forced_election(replica: Replica) -> tuple[effects.Input, ...]:
    """Return the inputs that start phase 1 at a node whose election timer would not start it.

    A scenario can force an election only while that timer is not set, so the timer fires first.
    """
    context = replica.context
    clients = replica.clients
    if replica.leader.ballot is not None or clients.waiting or clients.is_overdue:
        return ()
    return fired(Timer.ELECTION, context.node_id), effects.Campaign()


def inputs_of(
    replica: Replica, first: tuple[effects.Input, ...], model: Model
) -> Iterator[tuple[effects.Input, list[effects.Effect]]]:
    """Yield inputs, and then the node's messages to itself if the model delivers those at once.

    Each input comes with an empty list, to which the caller adds the effects of the step.
    """
    node = replica.context.node_id
    due = deque(first)
    for _ in range(MAX_OWN_MESSAGE_COUNT):
        if not due:
            return
        core_input = due.popleft()
        if (
            isinstance(core_input, effects.TimerFired)
            and core_input.timer not in replica.context.timers
        ):
            continue
        step_effects: list[effects.Effect] = []
        yield core_input, step_effects
        if not model.delays_own:
            sends = (e for e in step_effects if isinstance(e, effects.Send) and e.to == node)
            due.extend(effects.Received(node, send.message) for send in sends)
    raise RuntimeError("the node keeps sending messages to itself")


def copied(replica: Replica) -> Replica:
    """Return an independent copy. This is many times faster than ``copy.deepcopy``."""
    old = replica.context
    links: dict[str, Any] = {"context": replace(old, timers=set(old.timers), effects=[])}
    originals = {name: getattr(replica, name) for name in _ROLES}
    originals |= {"store": replica.learner.store, "replica": replica}
    links |= {name: object.__new__(type(part)) for name, part in originals.items()}
    # Each copy starts with nothing in flight, so flow control never withholds a message.
    links["outbox"] = Outbox(links["context"], links["learner"], links["leader"], links["clients"])
    for name, original in originals.items():
        fields = vars(original).copy()
        links[name].__dict__ = fields
        for key, value in fields.items():
            if type(value) in _CONTAINERS:
                fields[key] = _copy(value)
            elif key in _REFERENCE_FIELDS:
                fields[key] = links[key]
    copy: Replica = links["replica"]
    return copy


def _copy(value: Any) -> Any:
    kind = type(value)
    if kind is dict:
        return {key: _copy(member) for key, member in value.items()} if value else {}
    if kind in _MUTABLE_DATACLASSES:
        return kind(*(_copy(getattr(value, name)) for name in kind.__slots__))
    return kind(value) if kind in _CONTAINERS else value


def fingerprint(
    replica: Replica, model: Model, *, has_requests: bool, may_restart: bool
) -> tuple[object, ...]:
    """Return the state that can affect later steps.

    The fields are found by reflection, so a new field counts unless it is excluded here.

    Args:
        has_requests: whether a client may still call this node.
        may_restart: whether the node can start from its disk again.
    """
    leader = replica.leader
    fields: dict[str, Any] = {}
    for role in (*(getattr(replica, name) for name in _ROLES), replica.learner.store):
        assert fields.keys() & vars(role).keys() <= _REFERENCE_FIELDS, (
            "each role must have its own field names"
        )
        fields |= vars(role)
    # Only watches read the history, and the models have none. So copies share it, too.
    fields["history"] = None
    # Each of these fields is set again before it is next read.
    if not leader.leads:
        fields["next_slot"] = None
    if not fields["_unanswered"]:
        fields["applied_before"] = None
    if model.ballots == 1 or not (has_requests or model.forwards):
        # Apart from the timeout's length, it only decides whether a new command restarts the timer.
        fields["attempt_count"] = None
    if not may_restart:
        fields["unstored_slot"] = None
        fields["unstored_values"] = None
    if not model.forwards:
        # Without a pre-vote, this field only decides which peers get a Forward.
        fields["next_hop"] = None
    may_time_out = model.forwards or has_requests or replica.clients.waiting or leader.election
    return (
        bool(may_time_out) and Timer.ELECTION in replica.context.timers,
        *[
            _frozen(value, is_ordered=name in _ORDERED) if type(value) in _CONTAINERS else value
            for name, value in fields.items()
            if name not in _REFERENCE_FIELDS and name not in TIMING_FIELDS
        ],
    )


def _frozen(value: Any, *, is_ordered: bool = False) -> object:
    kind = type(value)
    if kind not in _CONTAINERS:
        return value
    if not value:
        return ()
    if kind is dict:
        items = [(key, _frozen(member)) for key, member in value.items()]
        return tuple(items) if is_ordered else frozenset(items)
    if kind in _MUTABLE_DATACLASSES:
        return tuple(_frozen(getattr(value, name)) for name in kind.__slots__)
    return frozenset(value) if kind is set else tuple(value)
