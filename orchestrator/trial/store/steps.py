"""The steps of a simulated run, and their effects. A list of steps is enough to repeat a run.

A message is named after the step that sent it. So when shrinking removes a step, the steps that it
caused go with it.
"""

import enum
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from paxos.checker.registers.history import Function


class Envelope(NamedTuple):
    """A message between nodes, named after its cause.

    So the name stays the same when other steps are removed from the run.

    Attributes:
        origin: the ``number`` of the step that sent it.
        position: how many messages of this kind that step had already sent to ``dest``.
    """

    sender: str
    dest: str
    kind: str
    origin: int
    position: int


class ClientCall(NamedTuple):
    """A client's request."""

    function: Function
    key: int


class TimerFires(NamedTuple):
    """A timer, by the name of its method. If it is not yet due, the node's clock jumps."""

    method: str


class Reboot(NamedTuple):
    """A power loss and a new start. The oldest ``kept_count`` unsynced records survive."""

    kept_count: int = 0


Cause = Envelope | ClientCall | TimerFires | Reboot


class FailingSave(enum.Enum):
    """The call of ``save`` during which the power fails, if a step has such a call."""

    FIRST = enum.auto()
    SECOND = enum.auto()
    AFTER_A_SEND = enum.auto()


class RunStep(NamedTuple):
    """One call of a node's code, and the delivery of the messages that it sends to itself."""

    number: int
    at_s: float
    node: str
    cause: Cause
    failing_save: FailingSave | None = None


@dataclass(frozen=True)
class Requested:
    """A client's request that a node has begun to handle."""

    request: Any


@dataclass(frozen=True)
class Handled:
    """A message that a node has begun to handle."""

    sender: str
    kind: str
    fields: Any


@dataclass(frozen=True)
class Saved:
    """A record that a node has appended to its disk."""

    record: Any
    is_synced: bool


@dataclass(frozen=True)
class PowerFailed:
    """A record during whose ``save`` the power failed."""

    record: Any


@dataclass(frozen=True)
class Restarted:
    """A new start, and the number of unsynced records that were lost."""

    lost_count: int


@dataclass(frozen=True)
class Replied:
    """A node's answer to a client."""

    request: Any
    reply: Any


@dataclass(frozen=True)
class PrintedText:
    """What a node printed between two other effects."""

    data: bytearray = field(default_factory=bytearray)


Happening = Requested | Handled | Saved | PowerFailed | Restarted | Replied | PrintedText
