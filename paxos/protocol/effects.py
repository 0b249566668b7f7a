"""The inputs that a driver passes to the protocol, and the effects that it gets back.

A handler returns the next state and a list of effects, which the driver executes
**in list order**. The effects after a ``Persist`` with ``sync`` may start only when
the sync has returned. So a Promise or an Accepted is sent only after the state that
it reports is on disk ("Paxos Made Simple" §2.5). A crash can stop the list at any
position.
"""

from dataclasses import dataclass
from enum import StrEnum

from paxos.protocol.ballot import Ballot, NodeId, Proposal
from paxos.protocol.messages import Message


class Timer(StrEnum):
    """The purpose of a timer. A driver keeps one timer per (instance, timer, token)."""

    PATIENCE = "patience"
    """The phase timeout: no quorum replied in time. Token: the ballot's round."""
    RETRY = "retry"
    """A proposer's back-off is over. Token: 0."""
    GIVE_UP = "give_up"
    """A client request times out. Token: the request number."""
    RESEND = "resend"
    """Resend Learn to the peers that have not acknowledged it. Token: 0."""
    ASK = "ask"
    """Send Status to ask the peers for the chosen value. Token: 0."""
    OWN_BALLOT = "own_ballot"
    """The outcome is still unknown, so start a ballot to learn it. Token: 0."""
    PASS = "pass"  # noqa: S105 - a verb, not a password
    """A non-voting node forwards a client request. Token: the request number."""


class Outcome(StrEnum):
    """The result of a client request. After ``UNKNOWN`` the value may still be chosen."""

    CHOSEN = "chosen"
    FAILED = "failed"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class AcceptorRecord:
    """An acceptor's complete state: ``maxBal``, ``maxVBal`` and ``maxVal`` in ``Paxos.tla``."""

    instance: int
    promised: Ballot
    accepted: Proposal | None


@dataclass(frozen=True, slots=True)
class RoundRecord:
    """The highest round that this node's proposer may have used in the instance."""

    instance: int
    round: int


@dataclass(frozen=True, slots=True)
class LearnedRecord:
    """A learned value and the majority that accepted it. Losing this record is safe."""

    instance: int
    ballot: Ballot
    value: str
    acceptors: tuple[NodeId, ...]


Record = AcceptorRecord | RoundRecord | LearnedRecord


@dataclass(frozen=True, slots=True)
class Persist:
    """Write a record to disk. With ``sync``, later effects wait until it is durable."""

    record: Record
    sync: bool = True


@dataclass(frozen=True, slots=True)
class Send:
    """Send a message. The network may lose, delay or duplicate it.

    ``to`` may be the node itself. Such a message goes through the same queue and
    message filter as any other.
    """

    to: NodeId
    message: Message


@dataclass(frozen=True, slots=True)
class Pass:
    """Forward a client request to a voting node, which gets it as ``ProposeRequested``.

    The forwarded request may be lost, delayed or duplicated, and the reply is discarded. A driver
    never delivers the request to a non-voting node, so a request cannot be forwarded in a loop.
    """

    instance: int
    request: int
    to: NodeId
    value: str
    timeout_ms: int


@dataclass(frozen=True, slots=True)
class SetTimer:
    """Deliver ``TimeoutFired`` after a random delay from ``least_ms`` to ``most_ms``.

    The driver draws the delay. Setting a running timer restarts it.
    """

    instance: int
    timer: Timer
    token: int
    least_ms: int
    most_ms: int


@dataclass(frozen=True, slots=True)
class CancelTimer:
    """Cancel a timer if it is running."""

    instance: int
    timer: Timer
    token: int


@dataclass(frozen=True, slots=True)
class Answer:
    """Reply to a client's ``Propose``, once per request.

    ``learned`` is the chosen proposal if ``outcome`` is ``CHOSEN``, else ``None``.
    Its value may differ from ``wanted``, the value that the client proposed.
    """

    instance: int
    request: int
    outcome: Outcome
    wanted: str
    learned: Proposal | None
    reason: str


@dataclass(frozen=True, slots=True)
class Ignore:
    """Log that the input was ignored, and why. The driver has nothing to execute.

    An ignored input leaves the state unchanged, with three exceptions:

    - If ``Timer.OWN_BALLOT`` fires after the setting ``own_ballots`` was turned off, the
      learner drops its plan to start a ballot.
    - A proposer stops if it has used up its range of ballots and no client is waiting.
    - A non-voting node that ignores a Prepare or an Accept schedules a Status request.
    """

    reason: str


Effect = Persist | Send | SetTimer | CancelTimer | Answer | Ignore | Pass


@dataclass(frozen=True, slots=True)
class Received:
    """Input: a message from ``source`` (a member, a guest, or the node itself).

    ``answer`` marks a ``Learn`` that replies to a ``Status`` and needs no acknowledgement.
    """

    source: NodeId
    message: Message
    answer: bool = False


@dataclass(frozen=True, slots=True)
class ProposeRequested:
    """Input: a client proposes ``value`` and waits up to ``timeout_ms`` for the result.

    ``request`` is a number that is unique within one incarnation (one run) of the node's process.
    """

    instance: int
    request: int
    value: str
    timeout_ms: int


@dataclass(frozen=True, slots=True)
class TimeoutFired:
    """Input: a timer expired. ``reachable`` lists the peers whose link is up, sorted.

    For ``Timer.PASS`` it lists only the voting peers.
    """

    instance: int
    timer: Timer
    token: int
    reachable: tuple[NodeId, ...]


@dataclass(frozen=True, slots=True)
class LinkUp:
    """Input: the link to ``peer`` is ready (again)."""

    instance: int
    peer: NodeId


@dataclass(frozen=True, slots=True)
class Started:
    """Input: the node has recovered this instance from disk and is now serving."""

    instance: int


Input = Received | ProposeRequested | TimeoutFired | LinkUp | Started
