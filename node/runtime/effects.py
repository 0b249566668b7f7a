"""The effects of a batch, carried out in their order: records, one sync, then messages.

This is all that a correct node does. What failpoints and broken variants
change of it stands in ``node/runtime/faulty_effects.py``.

Lines are gathered, and *flushed before anything is waited for*. That puts each
ahead of its effect: a message, a reply or an answer is only handed over here,
and leaves in a later turn of the loop.
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final, Protocol

from node.log import LineName, Log
from node.runtime.inputs import Arrival, Reply
from node.runtime.timers import Timers
from node.state.io_thread import DiskThread
from paxos import protocol
from paxos.chance import Chance
from paxos.events import Line
from paxos.protocol.kinds import answers

_SAYINGS: Final = (protocol.Send, protocol.Answer)


class Transport(Protocol):
    """What carries messages away."""

    def send(
        self, to: protocol.NodeId, message: protocol.Message, line: LineName
    ) -> asyncio.Future[None]:
        """Take a message for its addressee; nothing is promised.

        It must not leave in this turn of the loop: its line is not written yet.

        Returns:
            Done when its call has ended, or the message was lost.
        """
        ...

    def reachable(self) -> tuple[protocol.NodeId, ...]:
        """The peers whose link is up, in order."""
        ...

    async def settled(self) -> None:
        """Return once nothing that was sent would be lost with this process before it left."""
        ...


class Voters(Protocol):
    """Where a node without a vote turns with its clients' wishes."""

    def voters(self) -> tuple[protocol.NodeId, ...]:
        """The peers that vote and whose link is up, in order."""
        ...

    def pass_on(self, wish: protocol.Pass, line: LineName) -> None:
        """Take a wish for a voter; nothing is promised."""
        ...


@dataclass(slots=True, eq=False)
class OpenStep:
    """What the core made of one input; the first ``done`` effects are carried out.

    ``leaving`` are addressee and end of the messages among them, where there is an end to
    wait for: a reply has left, the call of a request is over.
    """

    arrival: Arrival
    effects: tuple[protocol.Effect, ...]
    lines: tuple[Line | None, ...]
    done: int = 0
    leaving: list[tuple[protocol.NodeId, asyncio.Future[None]]] = field(default_factory=list)

    @property
    def next(self) -> protocol.Effect:
        """The first effect that is not carried out."""
        return self.effects[self.done]


@dataclass(frozen=True, slots=True)
class Write:
    """A record on its way to the disk."""

    step: OpenStep
    persist: protocol.Persist
    line: Line


@dataclass(eq=False)
class Effects:
    """Carries out what the core wants done.

    Attributes:
        chance: draws the length of timers.
        voters: takes wishes that are passed on.
        answer: takes the outcome of a client's wish.
    """

    log: Log
    disk: DiskThread
    transport: Transport
    timers: Timers
    chance: Chance
    voters: Voters | None
    answer: Callable[[protocol.Answer], None]

    async def carry_out(self, steps: list[OpenStep]) -> None:
        """Carry out all effects of a batch; its records share one sync."""
        # The correct core's lists hold their records ahead of every Send, and
        # one turn of this loop does it all.
        while steps:
            written = await self._up_to_sync(steps)
            if written:
                await self._to_disk(written)
            else:
                # Others must have their turn, whatever comes in.
                await asyncio.sleep(0)
            steps = [step for step in steps if not self._up_to_record(step)]
            self.log.flush()

    async def _up_to_sync(self, steps: list[OpenStep]) -> list[Write]:
        """Carry out what comes before the sync; collect the records."""
        written: list[Write] = []
        for step in steps:
            for effect in step.effects[step.done :]:
                if isinstance(effect, protocol.Persist):
                    written.append(self._collect(step, effect))
                    if effect.sync:
                        break
                elif isinstance(effect, _SAYINGS) and self._waits_for_sync(step):
                    break
                else:
                    self._perform(step)
        self.log.flush()
        return written

    def _waits_for_sync(self, _step: OpenStep) -> bool:
        """Nothing is said before the batch is durable, even by a step that writes nothing."""
        return True

    def _collect(self, step: OpenStep, persist: protocol.Persist) -> Write:
        line = step.lines[step.done]
        assert line is not None, f"a record without a line: {persist}"
        if not persist.sync:
            self.log.gather(line)
        step.done += 1
        return Write(step, persist, line)

    async def _to_disk(self, written: list[Write]) -> None:
        records = [one.persist.record for one in written]
        if not any(one.persist.sync for one in written):
            await self.disk.append(records)
            return
        numbers = await self.disk.append_durably(records)
        for one, number in zip(written, numbers, strict=True):
            if one.persist.sync:
                self.log.gather({**one.line, "number": number})

    def _up_to_record(self, step: OpenStep) -> bool:
        """Carry out what comes after the sync, up to a further record; whether that was all."""
        for effect in step.effects[step.done :]:
            if isinstance(effect, protocol.Persist):
                return False
            self._perform(step)
        self._conclude(step)
        return True

    def _conclude(self, step: OpenStep) -> None:
        """Whoever asked and got no answer is told why."""
        reply = step.arrival.reply
        if reply is not None and not reply.done():
            reasons = [e.reason for e in step.effects if isinstance(e, protocol.Ignore)]
            reply.set_result(Reply(None, None, "; ".join(reasons)))

    def _perform(self, step: OpenStep) -> None:
        """Carry out the next effect, its line first."""
        effect, line = step.effects[step.done], step.lines[step.done]
        step.done += 1
        if line is None:
            assert isinstance(effect, protocol.Ignore), f"an effect without a line: {effect}"
            return
        if isinstance(effect, protocol.SetTimer):
            line["after_ms"] = self.chance.between(effect.least_ms, effect.most_ms)
        self.log.gather(line)
        if isinstance(effect, protocol.Send):
            ended = self._send(step.arrival, effect.to, effect.message, self.log.last)
            if ended is not None:
                step.leaving.append((effect.to, ended))
        elif isinstance(effect, protocol.SetTimer):
            self.timers.set((effect.instance, effect.timer, effect.token), line["after_ms"])
        elif isinstance(effect, protocol.CancelTimer):
            self.timers.cancel((effect.instance, effect.timer, effect.token))
        elif isinstance(effect, protocol.Answer):
            self.answer(effect)
        else:
            assert isinstance(effect, protocol.Pass), "records go by way of the disk"
            assert self.voters is not None, "it goes to a voter that could be reached"
            self.voters.pass_on(effect, self.log.last)

    def _send(
        self, arrival: Arrival, to: protocol.NodeId, message: protocol.Message, line: LineName
    ) -> asyncio.Future[None] | None:
        """A reply goes to the call that waits for it, all else to the transport."""
        given, reply = arrival.given, arrival.reply
        if (
            isinstance(given, protocol.Received)
            and given.source == to
            and answers(message, given.message)
        ):
            if reply is None or reply.done():
                raise AssertionError(f"{message} answers nothing that waits")
            reply.set_result(Reply(message, line))
            return arrival.left
        return self.transport.send(to, message, line)
