"""What goes into the driver, and what comes back to whoever asked."""

import asyncio
from dataclasses import dataclass, field

from node.log import LineName
from paxos import protocol
from paxos.protocol.kinds import input_kind, instance_of


def mark_done(end: asyncio.Future[None]) -> None:
    """Say that a message has left or its call is over, unless that was said."""
    if not end.done():
        end.set_result(None)


@dataclass(frozen=True, slots=True)
class Reply:
    """How the core answered a request.

    Attributes:
        message: the answer; ``None`` when there is none.
        line: the line that sent it.
        stopping: whether that is because the node stops.
        no_room: whether that is because the node holds all that it may.
    """

    message: protocol.Message | None
    line: LineName | None
    reason: str = ""
    stopping: bool = False
    no_room: bool = False


@dataclass(slots=True, eq=False)
class Arrival:
    """An input on its way to the core.

    Attributes:
        cause: the line that sent it, if it is a message and that is known.
        reply: for a request: where the answer goes.
        left: for a request: done once the answer has been given to the wire.
    """

    given: protocol.Input
    cause: LineName | None = None
    reply: asyncio.Future[Reply] | None = None
    left: asyncio.Future[None] | None = None
    instance: int = field(init=False)

    def __post_init__(self) -> None:
        self.instance = instance_of(self.given)

    @property
    def kind(self) -> str:
        """The input's name, as failpoints know it."""
        return input_kind(self.given)
