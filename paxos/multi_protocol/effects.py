"""The inputs that a driver passes to a replica, and the effects that it gets back.

A driver carries out the effects **in list order**. Those after a ``Persist`` wait until the record
is durable. A crash can stop the list at any position.
"""

from dataclasses import dataclass
from enum import StrEnum

from paxos.multi_protocol.commands import Command, Name, Result
from paxos.multi_protocol.messages import Message
from paxos.multi_protocol.records import Record
from paxos.protocol import Ballot, Ignore, NodeId


class Timer(StrEnum):
    """A replica's timers. None runs while the cluster is idle and has no lease."""

    ELECTION = "election"
    """The election timeout is over, so the node checks for commands that still have no result."""
    RESEND = "resend"
    """The leader repeats the messages that were not answered. It also times lost snapshots."""
    LEASE = "lease"
    """A second has passed, which counts towards the age of each lease."""


# --- inputs ---------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Received:
    """A message from a member, which may be the node itself."""

    source: NodeId
    message: Message


@dataclass(frozen=True, slots=True)
class Requested:
    """The valid commands of all clients that have called since the last step."""

    commands: tuple[Command, ...]


@dataclass(frozen=True, slots=True)
class Abandoned:
    """No client waits for this command any more. It may still take effect."""

    name: Name


@dataclass(frozen=True, slots=True)
class Campaign:
    """An order to start phase 1 without a pre-vote, which tests that safety needs none."""


@dataclass(frozen=True, slots=True)
class TimerFired:
    """A timer expired. ``reachable`` lists the peers whose link is up, sorted."""

    timer: Timer
    reachable: tuple[NodeId, ...]


@dataclass(frozen=True, slots=True)
class LinkChanged:
    """The connection to a peer came up or went down. Safety does not depend on this input.

    Progress depends on it, because a leader resends messages only to reachable peers, and starts
    resending to a peer again when the link to that peer comes up.
    """

    peer: NodeId
    is_up: bool


Input = Received | Requested | Abandoned | Campaign | TimerFired | LinkChanged


# --- effects --------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Persist:
    """Write a record and sync it."""

    record: Record


@dataclass(frozen=True, slots=True)
class Send:
    """Send a message, possibly to the node itself. It may be lost, delayed or duplicated."""

    to: NodeId
    message: Message


@dataclass(frozen=True, slots=True)
class SetTimer:
    """Start or restart a timer. The driver draws its delay from this range."""

    timer: Timer
    least_ms: int
    most_ms: int


@dataclass(frozen=True, slots=True)
class Answer:
    """Reply to clients. ``slot`` is the last slot that the node has applied."""

    slot: int
    results: tuple[tuple[Name, Result], ...]


# --- effects that are only logged -----------------------------------------------------


@dataclass(frozen=True, slots=True)
class Elected:
    """These acceptors promised the ballot for ``slot`` and all later slots."""

    slot: int
    ballot: Ballot
    acceptors: tuple[NodeId, ...]
    voters: tuple[NodeId, ...] = ()


@dataclass(frozen=True, slots=True)
class Resigned:
    """The node gave up its ballot."""

    ballot: Ballot
    reason: str


class Origin(StrEnum):
    """Where a leader got the value that it proposes."""

    CLIENTS = "clients"
    REPORTED = "reported"
    GAP = "gap"


@dataclass(frozen=True, slots=True)
class Opened:
    """The leader starts phase 2 in a slot."""

    slot: int
    ballot: Ballot
    value: str
    origin: Origin
    voters: tuple[NodeId, ...] = ()


@dataclass(frozen=True, slots=True)
class Learned:
    """The node knows a slot's chosen value.

    ``ballot`` and ``acceptors`` are set only if this node, as leader, counted the Accepted replies.
    ``is_from_disk`` means that the node has just started, and its chosen mark covers the slot.
    """

    slot: int
    value: str
    ballot: Ballot | None = None
    acceptors: tuple[NodeId, ...] = ()
    is_from_disk: bool = False


@dataclass(frozen=True, slots=True)
class Applied:
    """The node ran a slot's commands on its store."""

    slot: int
    value: str


@dataclass(frozen=True, slots=True)
class Installed:
    """The node replaced its store with a snapshot."""

    slot: int
    store: str


@dataclass(frozen=True, slots=True)
class EpochStarted:
    """The node entered a new epoch (see ``configuration``), and skipped ahead to ``slot``.

    ``disks`` has a (node, voting disk) pair for each node whose disk was replaced.
    """

    slot: int
    epoch: int
    disks: tuple[tuple[str, str], ...]
    voters: tuple[NodeId, ...] = ()


@dataclass(frozen=True, slots=True)
class LeaseTimedOut:
    """The node has waited for the whole time to live of some leases, and proposes to end them."""

    commands: tuple[Command, ...]


Note = (
    Elected
    | Resigned
    | Opened
    | Learned
    | Applied
    | Installed
    | EpochStarted
    | LeaseTimedOut
    | Ignore
)
Effect = Persist | Send | SetTimer | Answer | Note
