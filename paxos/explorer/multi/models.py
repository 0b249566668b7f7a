"""The bounds of a search of Multi-Paxos, and the named models."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from paxos.explorer.model import ModelError
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.limits import LIMITS, Limits
from paxos.protocol import NodeId, node_name

MEMBERS: Final = (1, 2, 3)
KEY: Final = "fruit"
NEW_DISK: Final = "new"
MAX_COUNT: Final = 8
"""The highest bound on ballots, crashes or timeouts."""


class Request(NamedTuple):
    """A client's call to one node. All calls use the same key.

    Attributes:
        op: ``put``, ``get``, ``admit``, which is sent once the replaced node has its new disk,
            or ``voters``, which is sent only while its node is in the epoch that it is to end.
        value: the value of a ``put``, or the next voters. A second call with a value is a retry.
        after: the call begins only after the call with this value, or ``admit``, was answered.
    """

    op: str
    at: NodeId
    value: str | None = None
    after: str | None = None


@dataclass(frozen=True, slots=True)
class Model:
    """The bounds of a search.

    Attributes:
        requests: the clients' calls. Those at one node arrive in this order.
        ballots, crashes: the most ballots and crashes of all nodes together.
        slots: an Accept is lost if its slot is not among this many first slots of an epoch.
        reaches: the reachability properties (``rules.SOMETIMES``) that some state must have.
        crashing: the nodes that may crash.
        timeouts: how often election timers may fire; ``None`` for any number of times.
        forces_elections: whether a node without a command may also start phase 1, at the cost of
            a ballot and a timeout. This can multiply the number of states.
        replaced: the node that may lose its disk and restart on a new one.
        restored_after: that node may restart on its old disk once the ``put`` of this value
            was acknowledged.
        cut: two nodes between which every message is lost.
        forwards: whether a Forward can arrive. Otherwise only a client's node proposes its command.
        delays_own: whether a node's messages to itself can be delayed, repeated and lost too.
            Otherwise the node handles them at once.
        settings: the replicas' settings that differ from the defaults.
        limits: the replicas' limits. With a short epoch, a change of voters must be the first
            command of its epoch, because :meth:`voters` takes for granted that the change succeeds.
    """

    name: str
    requests: tuple[Request, ...]
    ballots: int
    slots: int
    reaches: tuple[str, ...]
    crashes: int = 0
    crashing: tuple[NodeId, ...] = MEMBERS
    timeouts: int | None = None
    forces_elections: bool = True
    replaced: NodeId | None = None
    restored_after: str | None = None
    cut: tuple[NodeId, ...] = ()
    forwards: bool = False
    delays_own: bool = False
    settings: Mapping[str, int] = field(default_factory=dict)
    limits: Limits = LIMITS

    def __post_init__(self) -> None:
        for name, least in ("ballots", 1), ("crashes", 0):
            if not least <= (count := getattr(self, name)) <= MAX_COUNT:
                raise ModelError(f"{name} must be from {least} to {MAX_COUNT}, not {count}")

    def command(self, index: int) -> Command:
        """Return the command of a request. A retry has the same one as the first ``put``."""
        request = self.requests[index]
        if request.op == "admit":
            assert self.replaced is not None, "only a model with a new disk can admit it"
            return Command("admit", 1, "admit", node_name(self.replaced), NEW_DISK, expected=0)
        if request.op == "voters":
            epoch = self._lists().index(str(request.value))
            return Command("voters", epoch + 1, "voters", "", request.value, expected=epoch)
        return Command(request.value or f"read-{index}", 1, request.op, KEY, request.value)

    def _lists(self) -> list[str]:
        return list(dict.fromkeys(str(call.value) for call in self.requests if call.op == "voters"))

    def voters(self, epoch: int) -> tuple[NodeId, ...]:
        """Return an epoch's voters. The model fixes them: only one list can end each epoch."""
        lists = self._lists()[:epoch]
        return tuple(node for node in MEMBERS if not lists or node_name(node) in lists[-1].split())

    def voters_in_slot(self, slot: int) -> tuple[NodeId, ...]:
        """Return the voters of a slot's epoch."""
        return self.voters(self.limits.epoch_of(slot))

    @property
    def bounds(self) -> str:
        """The bounds in words."""
        calls = ", ".join(
            f"{call.op}{f' {call.value}' if call.value else ''} at {node_name(call.at)}"
            + (
                f" after {'voters ' * (call.after in self._lists())}{call.after}"
                if call.after
                else ""
            )
            for call in self.requests
        )
        parts = [calls, _counted(self.ballots, "ballot"), _counted(self.slots, "slot")]
        if self.limits.epoch_slot_count != LIMITS.epoch_slot_count:
            parts.append(f"epochs of {_counted(self.limits.epoch_slot_count - 1, 'slot')}")
        if self.crashes:
            nodes = " or ".join(map(node_name, self.crashing))
            nodes = "any node" if self.crashing == MEMBERS else nodes
            parts.append(f"{self.crashes} crash{'es' * (self.crashes > 1)} of {nodes}")
        if self.timeouts is not None:
            parts.append(_counted(self.timeouts, "election timeout"))
        if not self.forces_elections:
            parts.append("elections only at nodes with a command")
        if self.replaced is not None:
            parts.append(f"a new disk for {node_name(self.replaced)}")
        if self.restored_after:
            parts[-1] += f", whose old disk may return after {self.restored_after}"
        if self.cut:
            parts.append(f"no link between {' and '.join(map(node_name, self.cut))}")
        if self.forwards:
            parts.append("forwarded commands")
        if self.delays_own:
            parts.append("delayed messages from a node to itself")
        return "; ".join([*parts, *(f"{name} {value}" for name, value in self.settings.items())])


def _counted(count: int, noun: str) -> str:
    return f"{count} {noun}{'s' * (count != 1)}"


def _put(value: str, at: NodeId, after: str | None = None) -> Request:
    return Request("put", at, value, after)


def _voters(names: str, at: NodeId) -> Request:
    return Request("voters", at, names)


def _get(at: NodeId, after: str) -> Request:
    return Request("get", at, after=after)


_RIVALS: Final = _put("apple", 1), _put("pear", 2)
_PIPELINED: Final = _put("apple", 1), _put("plum", 1), _put("pear", 2)
_READ_BACK: Final = _put("apple", 1), _get(2, "apple")
_N1_ALONE: Final = _voters("n1", 1), _put("apple", 1, "n1")
_ALL: Final = "n1 n2 n3"
_CHECKPOINTS: Final = {"checkpoint_slot_count": 1}
_ONE_SLOT_EPOCHS: Final = Limits(epoch_slot_count=2)
"""Epoch 0 has only slot 1, epoch 1 has only slot 3, and so on."""
_APART: Final = 1, 2
"""With this link cut, every quorum of n1 or n2 includes n3. That removes most interleavings."""

_SMALL: Final = (
    Model("election", _RIVALS, ballots=2, slots=1, reaches=("nack", "reported", "entries")),
    Model("two-slots", _RIVALS, ballots=2, slots=2, reaches=("reported", "write"), timeouts=0),
    Model(
        "log",
        _PIPELINED,
        ballots=2,
        slots=2,
        reaches=("gap", "split"),
        cut=_APART,
        settings={"message_value_count": 1},
    ),
    Model(
        "read",
        (_put("apple", 1), _put("pear", 2, "apple"), _get(1, "pear")),
        ballots=3,
        slots=3,
        reaches=("read",),
        cut=_APART,
    ),
    Model(
        "restart",
        _READ_BACK,
        ballots=3,
        slots=2,
        reaches=("read", "snapshot", "mid-step"),
        crashes=2,
        cut=_APART,
        settings=_CHECKPOINTS,
        forces_elections=False,
    ),
    Model(
        "checkpoint",
        (_put("apple", 1), _put("plum", 1, "apple"), _put("pear", 2, "plum")),
        ballots=3,
        slots=2,
        reaches=("checkpoint", "crash", "reported"),
        crashes=1,
        crashing=(3,),
        cut=_APART,
        settings=_CHECKPOINTS,
        forces_elections=False,
    ),
    Model(
        "relay",
        _RIVALS,
        ballots=2,
        slots=2,
        reaches=("relay", "write"),
        timeouts=1,
        cut=_APART,
        forwards=True,
        forces_elections=False,
    ),
    Model("lost-disk", _RIVALS, ballots=3, slots=1, reaches=("write",), replaced=3, cut=_APART),
    Model(
        "retry",
        (_put("apple", 1), _put("apple", 2)),
        ballots=2,
        slots=2,
        reaches=("repeat", "snapshot"),
        crashes=1,
        settings=_CHECKPOINTS,
    ),
    Model(
        "crash",
        _RIVALS,
        ballots=3,
        slots=1,
        reaches=("crash", "mid-step"),
        crashes=1,
        cut=_APART,
        delays_own=True,
        forces_elections=False,
    ),
    Model(
        "snapshot",
        _PIPELINED,
        ballots=2,
        slots=2,
        reaches=("snapshot", "crash"),
        crashes=1,
        crashing=(3,),
        cut=_APART,
        settings=_CHECKPOINTS,
        forces_elections=False,
    ),
    Model(
        "replace",
        (_put("apple", 1), Request("admit", 2)),
        ballots=3,
        slots=1,
        reaches=("epoch", "new-vote"),
        replaced=3,
        forces_elections=False,
    ),
    Model(
        "voters",
        (_voters("n3", 1), _put("apple", 1, "n3"), _put("pear", 3)),
        ballots=3,
        slots=1,
        reaches=("spare", "write", "snapshot"),
        timeouts=1,
        settings=_CHECKPOINTS,
        forces_elections=False,
    ),
    Model(
        "grow-retry",
        (*_N1_ALONE, _voters(_ALL, 2), _put("pear", 2), _voters(_ALL, 3)),
        ballots=3,
        slots=1,
        reaches=("spare", "write"),
        timeouts=0,
        forces_elections=False,
    ),
    Model(
        "grow",
        (*_N1_ALONE, _voters(_ALL, 1), _put("pear", 2, "apple")),
        ballots=3,
        slots=2,
        reaches=("spare", "write", "growth"),
        timeouts=1,
        forces_elections=False,
    ),
    Model(
        "roll-over",
        _RIVALS,
        ballots=4,
        slots=1,
        reaches=("roll-over", "write", "reported", "snapshot"),
        timeouts=0,
        forces_elections=False,
        limits=_ONE_SLOT_EPOCHS,
    ),
    # If n2 left its epoch, its third Accept would land in the slot in which n1 alone votes.
    Model(
        "last-slot",
        (_voters("n1", 2), _put("apple", 2), _put("plum", 2), _put("pear", 1, "n1")),
        ballots=3,
        slots=1,
        reaches=("spare", "roll-over", "write"),
        timeouts=0,
        cut=(1, 3),
        delays_own=True,
        forces_elections=False,
        settings={"window_slot_count": 3},
        limits=_ONE_SLOT_EPOCHS,
    ),
)
_LARGE: Final = (
    Model(
        "old-disk",
        (Request("admit", 1), _put("apple", 1, "admit"), _put("pear", 2, "apple")),
        ballots=3,
        slots=2,
        reaches=("epoch", "new-vote", "old-disk"),
        timeouts=1,
        replaced=3,
        restored_after="apple",
        forces_elections=False,
    ),
    Model(
        "forward",
        _READ_BACK,
        ballots=1,
        slots=2,
        reaches=("relay", "read"),
        timeouts=1,
        forwards=True,
        forces_elections=False,
    ),
    Model(
        "duel",
        _RIVALS,
        ballots=2,
        slots=1,
        reaches=("reported", "crash"),
        crashes=1,
        delays_own=True,
        forces_elections=False,
    ),
)

MODELS: Final = {model.name: model for model in (*_SMALL, *_LARGE)}
DEFAULT_MODELS: Final = tuple(model.name for model in _SMALL)
"""The models that are searched if none is named."""

EXPOSED_BY: Final = {
    "leader-reads-alone": "read",
    "no-sessions": "retry",
    "promise-one-slot": "log",
    "commit-any-ballot": "election",
    "votes-after-compaction": "restart",
    "snapshot-without-sessions": "retry",
    "checkpoint-drops-tail": "checkpoint",
    "mark-covers-lost-vote": "crash",
    "new-disk-votes": "lost-disk",
    "past-the-stop": "old-disk",
    "edited-lists": "grow-retry",
    "counts-once-accepted": "grow",
    "removed-node-votes": "voters",
    "snapshot-without-voters": "voters",
}
"""A named model that has a counterexample, for each broken variant that has one."""
