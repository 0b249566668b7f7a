"""The actions that can happen at a node of the model, and the budget that each uses."""

from dataclasses import dataclass
from enum import IntFlag
from typing import Final, Literal, NamedTuple

from paxos.protocol import Message, NodeId

type Crash = Literal["kill", "power_loss"]
type DiskFault = Literal["fail_sync", "torn_write", "corrupt", "lose_disk", "copy", "recover"]
type Verb = Literal["start_ballot", "give_up", "deliver", "effect", "start"] | Crash | DiskFault


@dataclass(frozen=True, slots=True)
class Envelope:
    """A message with its sender and its recipient."""

    source: NodeId
    to: NodeId
    message: Message


class Interruption(NamedTuple):
    """A crash, failed sync or torn write that hits a step after some of its effects."""

    verb: Verb
    done_count: int


@dataclass(frozen=True, slots=True)
class Action:
    """An action at a node.

    Attributes:
        value: the client's value, or ``None`` if the proposer retries.
        envelope: the message that is delivered, or the Promise that is copied.
        after: with whole steps, the fault that interrupts this action; ``None`` if all its effects
            are carried out.
    """

    verb: Verb
    value: str | None = None
    envelope: Envelope | None = None
    after: Interruption | None = None


class Cost(IntFlag):
    """The budgets of the model from which an action uses one unit each."""

    NOTHING = 0
    BALLOT = 1
    CRASH = 2
    DISK_FAULT = 4


PRICES: Final = tuple(
    tuple(int(budget in Cost(cost)) for budget in Cost) for cost in range(1 << len(Cost))
)
"""For each cost, the number of ballots, crashes and disk faults that it uses."""
