"""The bounds of a search of Multi-Paxos, and the named models."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from paxos._multi.commands import Command
from paxos.explorer.model import ModelError
from paxos.protocol import NodeId, node_name

MEMBERS: Final = (1, 2, 3)
KEY: Final = "fruit"
NEW_DISK: Final = "new"
MAX_BALLOT_COUNT: Final = 8
MAX_CRASH_COUNT: Final = 8


class Request(NamedTuple):
    """A client's call to one node. All calls use the same key.

    Attributes:
        op: ``put``, ``get``, or ``admit``, which is sent once the replaced node has its new disk.
        value: the value of a ``put``. A second ``put`` of the same value is a retry.
        after: the call begins only after the ``put`` of this value was acknowledged.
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
        replaced: the node that may lose its disk and restart on a new one.
        cut: two nodes between which every message is lost.
        forwards: whether a Forward can arrive. Otherwise only a client's node proposes its command.
        delays_own: whether a node's messages to itself can be delayed, repeated and lost too.
            Otherwise the node handles them at once.
        settings: the replicas' settings that differ from the defaults.
    """

    name: str
    requests: tuple[Request, ...]
    ballots: int
    slots: int
    reaches: tuple[str, ...]
    crashes: int = 0
    crashing: tuple[NodeId, ...] = MEMBERS
    replaced: NodeId | None = None
    cut: tuple[NodeId, ...] = ()
    forwards: bool = False
    delays_own: bool = False
    settings: Mapping[str, int] = field(default_factory=dict)

    def __post_init__(self) -> None:
        for name, least, most in ("ballots", 1, MAX_BALLOT_COUNT), ("crashes", 0, MAX_CRASH_COUNT):
            if not least <= (count := getattr(self, name)) <= most:
                raise ModelError(f"{name} must be from {least} to {most}, not {count}")

    def command(self, index: int) -> Command:
        """Return the command of a request. A retry has the same one as the first ``put``."""
        request = self.requests[index]
        if request.op == "admit":
            assert self.replaced is not None, "only a model with a new disk can admit it"
            return Command("admit", 1, "admit", node_name(self.replaced), NEW_DISK, expected=0)
        return Command(request.value or f"read-{index}", 1, request.op, KEY, request.value)

    @property
    def bounds(self) -> str:
        """The bounds in words."""
        calls = ", ".join(
            f"{one.op}{f' {one.value}' if one.value else ''} at {node_name(one.at)}"
            + (f" after {one.after}" if one.after else "")
            for one in self.requests
        )
        parts = [calls, _counted(self.ballots, "ballot"), _counted(self.slots, "slot")]
        if self.crashes:
            nodes = " or ".join(map(node_name, self.crashing))
            parts.append(f"{self.crashes} crash{'es' * (self.crashes > 1)} of {nodes}")
        if self.replaced is not None:
            parts.append(f"a new disk for {node_name(self.replaced)}")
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


_APPLE, _PLUM, _PEAR = _put("apple", 1), _put("plum", 1), _put("pear", 2)
_CHECKPOINTS: Final = {"checkpoint_slot_count": 1}
_APART: Final = 1, 2
"""With this link cut, every quorum of n1 or n2 includes n3. That removes most interleavings."""

_SMALL: Final = (
    Model("election", (_APPLE, _PEAR), 2, 1, ("nack", "reported", "entries")),
    Model(
        "crash",
        (_APPLE, _PEAR),
        3,
        1,
        ("crash", "mid-step"),
        crashes=1,
        cut=_APART,
        delays_own=True,
    ),
    Model(
        "read",
        (_APPLE, _put("pear", 2, "apple"), Request("get", 1, after="pear")),
        3,
        3,
        ("read",),
        cut=_APART,
    ),
    Model(
        "log",
        (_APPLE, _PLUM, _PEAR),
        2,
        2,
        ("gap", "split"),
        cut=_APART,
        settings={"message_value_count": 1},
    ),
    Model(
        "snapshot",
        (_APPLE, _PLUM, _PEAR),
        2,
        2,
        ("snapshot", "crash"),
        crashes=1,
        crashing=(3,),
        cut=_APART,
        settings=_CHECKPOINTS,
    ),
    Model(
        "restart",
        (_APPLE, Request("get", 2, after="apple")),
        3,
        2,
        ("read", "snapshot", "mid-step"),
        crashes=2,
        cut=_APART,
        settings=_CHECKPOINTS,
    ),
    Model(
        "retry",
        (_APPLE, _put("apple", 2)),
        2,
        2,
        ("repeat", "snapshot"),
        crashes=1,
        settings=_CHECKPOINTS,
    ),
    Model("relay", (_APPLE, _PEAR), 1, 2, ("relay",), forwards=True, cut=_APART),
    Model("lost-disk", (_APPLE, _PEAR), 3, 1, ("write",), replaced=3, cut=_APART),
    Model("replace", (_APPLE, Request("admit", 2)), 3, 1, ("epoch", "new-vote"), replaced=3),
)

MODELS: Final = {model.name: model for model in _SMALL}
DEFAULT_MODELS: Final = tuple(model.name for model in _SMALL)
"""The models that are searched if none is named."""

EXPOSED_BY: Final[dict[str, str]] = {"commit-any-ballot": "election"}
"""A named model that has a counterexample, for each broken variant that has one."""
