"""The context that a replica's roles share: its place in the cluster, its settings and effects."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Final

from paxos.multi_protocol.commands import Command, split_into_batches
from paxos.multi_protocol.data import byte_count
from paxos.multi_protocol.effects import Effect, Send, SetTimer, Timer
from paxos.multi_protocol.limits import LIMITS, Limits
from paxos.multi_protocol.messages import Message
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.protocol import Ignore, NodeId


class ScaledSlotCount(int):
    """A ``checkpoint_slot_count`` that the learner raises in proportion to a large state.

    The type tells the default from the same number given by a user, which is a strict limit.

    Scaling keeps the work per slot from growing with the state. The cost is a longer start, because
    the node applies every slot since the checkpoint again.
    """


CHECKPOINT_SLOT_COUNT: Final = ScaledSlotCount(500)
"""The default of the library and of the gRPC node. The simulator's default is strict."""


@dataclass(frozen=True, slots=True)
class Settings:
    """Timeouts and sizes. They affect progress and speed, never safety.

    Attributes:
        election_timeout_ms: how long a client waits without progress before its node may start an
            election. The actual wait is random, includes the pre-vote, and grows after failures.
        resend_interval_ms: the initial interval at which the leader repeats unanswered messages.
        window_slot_count: how many slots with new commands may be in phase 2 at once. Batches that
            are full in bytes may use eight times as many.
        batch_command_count: the most commands in one slot.
        message_value_count: the most values in one ``Promise`` or ``Entries``.
        checkpoint_slot_count: a checkpoint is written after this many slots at the latest, unless
            it is a :class:`ScaledSlotCount`.
        checkpoint_bytes: a checkpoint is written sooner if the values applied since the last
            checkpoint add up to this many bytes, or to the size of the store if that is larger.
    """

    election_timeout_ms: int = 500
    resend_interval_ms: int = 100
    window_slot_count: int = 2
    batch_command_count: int = 256
    message_value_count: int = 256
    checkpoint_slot_count: int = int(CHECKPOINT_SLOT_COUNT)
    checkpoint_bytes: int = 1024 * 1024


@dataclass(slots=True)
class Context:
    """One node's view of the cluster, and the effects of the current step.

    Attributes:
        members: this node and all that it exchanges messages with, sorted. ``membership`` says
            which of them vote.
        disk: the name of this node's disk.
        timers: the timers that are running.
        founders: the cluster's first voters. The default is the members at the start.
    """

    node_id: NodeId
    members: tuple[NodeId, ...]
    settings: Settings = field(default_factory=Settings)
    disk: str = ORIGINAL_DISK
    limits: Limits = LIMITS
    timers: set[Timer] = field(default_factory=set)
    effects: list[Effect] = field(default_factory=list)
    founders: tuple[NodeId, ...] = ()

    def __post_init__(self) -> None:
        self.founders = self.founders or self.members

    @property
    def peers(self) -> tuple[NodeId, ...]:
        """The other members, sorted."""
        return tuple(member for member in self.members if member != self.node_id)

    def emit(self, effect: Effect) -> None:
        """Add an effect to the current step."""
        self.effects.append(effect)

    def send(self, to: NodeId, message: Message) -> None:
        """Add a ``Send`` to the current step, after the effects that the step already has."""
        self.effects.append(Send(to, message))

    def ignore(self, reason: str) -> None:
        """Record why the input is ignored."""
        self.effects.append(Ignore(reason))

    def set_timer(self, timer: Timer, least_ms: int, most_ms: int) -> None:
        """Start or restart a timer."""
        self.timers.add(timer)
        self.effects.append(SetTimer(timer, least_ms, most_ms))

    def take_effects(self) -> list[Effect]:
        """Return the effects of the current step, and begin the next step with none."""
        effects, self.effects = self.effects, []
        return effects

    def batches(self, commands: Iterable[Command]) -> Iterator[tuple[Command, ...]]:
        """Split commands into groups that each fit in one slot."""
        max_count = self.settings.batch_command_count
        return split_into_batches(commands, max_count, self.limits.batch_bytes)

    def fitting_count(self, values: Iterable[str], limit_bytes: int) -> int:
        """Return how many of the first values fit in a message of this size. One always fits."""
        count = 0
        size = 0
        for value in values:
            size += byte_count(value)
            if count == self.settings.message_value_count or (count and size > limit_bytes):
                break
            count += 1
        return count
