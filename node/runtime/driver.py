"""The driver: one task that takes inputs, steps the core, and carries out its effects.

One turn takes a batch, at most one input of each instance, and then:

1. Each input is given to the core, its line is written, its state adopted,
   and its records are collected.
2. All records go to disk with one sync.
3. The ``state_persisted`` lines are written, and then the other effects of
   each input are carried out in their order, each line before its effect.

The first is done here, the others in ``node/runtime/effects.py``.

Two rules lie in that order. *A Persist is never overlapped with the next
input of its instance*: a repeated Prepare yields a bare ``Send``, which would
publish a promise whose sync is still running, and a Promise made before an
Accept of the same batch would leave after that pair is on disk (R2). *No
reply of a batch leaves before its sync*, re-answers and refusals included,
for they speak of states that an earlier input of the batch may have made.

Whoever has a message for the core puts it in with :meth:`Driver.put` and
waits for the answer behind a shield; grpc.aio cancels the handler of a call
whose client has gone, and a step that died with it would lose a ``Persist``
and keep the state.
"""

import asyncio
import sys
from collections import deque
from collections.abc import Callable, Mapping
from itertools import islice
from typing import Final

from node.log import LineName, Log
from node.runtime import faulty_effects
from node.runtime.effects import OpenStep, Transport, Voters
from node.runtime.failpoints import Failpoints
from node.runtime.inputs import Arrival, Reply
from node.runtime.memory_limit import Room, sharing, value_of
from node.runtime.timers import TimerKey, Timers
from node.state.io_thread import DiskThread
from paxos import protocol
from paxos.chance import Chance
from paxos.recorder import record

BATCH_LIMIT_CHARACTERS: Final = 1024 * 1024
"""A batch ends once its values are so long: it makes one segment, which a start holds whole."""
CALM_COUNT: Final = 3
"""So many instances one client keeps unsettled: peers confirm a decision during the next ones."""
CROWD_COUNT: Final = 4
"""Where so many clients wait, more are likely to be at the door."""
DOOR_S: Final = 0.001
DOOR_LIMIT_COUNT: Final = 16
"""For them a batch waits ``DOOR_S``, and again if one came, so many times at most."""


class Driver:
    """Drives all instances of one node.

    Args:
        settings: of instances that have none of their own.
        failpoints: for ``node/runtime/faulty_effects.py``, which alone asks them.
        chance: draws the length of timers.
        batch_limit_count: how many instances share one sync at most.
        queue_limit_count: how many inputs wait before :attr:`full`.
        roles: what plays the roles; a broken variant's, maybe.
        timers_run: whether timers run out by themselves; else :meth:`fire` does it.
        room: how much memory instances may take; any, if ``None``.
        voters: takes wishes that are passed on; none can be reached, if ``None``.
    """

    def __init__(
        self,
        node_id: protocol.NodeId,
        members: tuple[protocol.NodeId, ...],
        settings: protocol.Settings,
        log: Log,
        disk: DiskThread,
        failpoints: Failpoints,
        chance: Chance,
        transport: Transport,
        batch_limit_count: int,
        queue_limit_count: int,
        roles: protocol.Roles = protocol.ROLES,
        *,
        timers_run: bool = True,
        room: Room | None = None,
        voters: Voters | None = None,
    ) -> None:
        self._voters = voters
        self._room = room or Room(sys.maxsize)
        self._node_id = node_id
        self._members = members
        self._settings = settings
        self._own_settings: list[
            tuple[int, int, Callable[[protocol.Settings], protocol.Settings]]
        ] = []
        self._log = log
        self._transport = transport
        self._batch_limit_count = batch_limit_count
        self._queue_limit_count = queue_limit_count
        self._roles = roles
        self._timers = Timers(self.put, self._reachable, run=timers_run)
        self._effects = faulty_effects.FailingEffects(
            log, disk, transport, self._timers, chance, voters, self._answer, node_id, failpoints
        )

        self.instances: dict[int, protocol.Instance] = {}
        self._highest_instance = 0
        self._unsettled: set[int] = set()
        self._queues: dict[int, deque[Arrival]] = {}
        self._queued_count = 0
        self._wake = asyncio.Event()
        self._shrunk = asyncio.Event()
        self._resting = asyncio.Event()
        self._stopping = False
        self._request_count = self._let_in_count = 0
        self._requests: dict[int, asyncio.Future[protocol.Answer | Reply | None]] = {}

    # --- what goes in ---------------------------------------------------------

    def recover(self, stored: Mapping[int, protocol.Stored]) -> None:
        """Take over what the disk holds, before :meth:`run`."""
        for number, what in stored.items():
            instance = protocol.Instance.recovered(
                number,
                self._node_id,
                self._members,
                self.settings_of(number),
                what,
                self._roles,
            )
            self._room.count(instance)
            self._adopt(number, instance)
            if not instance.settled:
                self.put(Arrival(protocol.Started(number)))

    def put(self, arrival: Arrival) -> None:
        """Queue an input. Inputs of one instance are taken in the order they came."""
        if self._stopping:
            self._refuse(arrival)
            return
        number = arrival.instance
        queue = self._queues.get(number)
        if queue is None:
            queue = self._queues[number] = deque()
        queue.append(arrival)
        self._queued_count += 1
        self._resting.clear()
        self._wake.set()

    async def ask(
        self,
        source: protocol.NodeId,
        message: protocol.Message,
        cause: LineName | None,
        left: asyncio.Future[None] | None = None,
    ) -> Reply:
        """Give a request to the core and wait for its answer.

        Args:
            cause: the line that sent it.
            left: the caller says here that the answer has left.
        """
        reply: asyncio.Future[Reply] = asyncio.get_running_loop().create_future()
        self.put(Arrival(protocol.Received(source, message), cause, reply, left))
        return await asyncio.shield(reply)

    async def propose(
        self, instance: int, value: str, timeout_ms: int, cause: LineName | None
    ) -> protocol.Answer | Reply | None:
        """Give a client's wish to the core and wait for its outcome.

        Returns:
            ``None`` when the node stops first: then nobody knows. A ``Reply``
            when the wish was not taken.
        """
        self._request_count += 1
        request = self._request_count
        answer: asyncio.Future[protocol.Answer | Reply | None] = (
            asyncio.get_running_loop().create_future()
        )
        if self._stopping:
            return None
        self._requests[request] = answer
        self.put(Arrival(protocol.ProposeRequested(instance, request, value, timeout_ms), cause))
        return await asyncio.shield(answer)

    def fire(self, instance: int, timer: protocol.Timer, token: int) -> bool:
        """Let a timer run out that is set and doesn't run; whether there is such a one."""
        return self._timers.fire((instance, timer, token))

    def link_up(self, peer: protocol.NodeId) -> None:
        """Tell every instance that may care that a peer can be reached again."""
        for number in sorted(self._unsettled):
            self.put(Arrival(protocol.LinkUp(number, peer)))

    def configure(
        self, first: int, last: int, change: Callable[[protocol.Settings], protocol.Settings]
    ) -> None:
        """Change the settings of a range of instances, those to come included."""
        self._own_settings.append((first, last, change))
        self._settle(first, last)

    def restore(self, first: int, last: int) -> bool:
        """Give a range of instances the node's own settings again; whether any had others."""
        kept = []
        for begin, end, change in self._own_settings:
            rest = (begin, min(end, first - 1)), (max(begin, last + 1), end)
            kept += [(low, high, change) for low, high in rest if low <= high]
        if kept == self._own_settings:
            return False
        self._own_settings = kept
        self._settle(first, last)
        return True

    def _settle(self, first: int, last: int) -> None:
        for number, instance in self.instances.items():
            if first <= number <= last:
                settings = self.settings_of(number)
                self.instances[number] = instance.with_settings(settings)

    # --- what can be asked ----------------------------------------------------

    @property
    def full(self) -> bool:
        """Whether so many inputs wait that no request should be taken."""
        return self._queued_count >= self._queue_limit_count

    async def room_in_queue(self) -> None:
        """Wait until it is not :attr:`full`."""
        while self.full:
            self._shrunk.clear()
            await self._shrunk.wait()

    @property
    def is_calm(self) -> bool:
        """Whether as few instances are unsettled as with one client in a whole cluster."""
        return len(self._unsettled) <= CALM_COUNT

    @property
    def waiting_client_count(self) -> int:
        """How many clients have no answer yet."""
        return len(self._requests)

    @property
    def own_settings_count(self) -> int:
        """How many ranges of instances have settings of their own."""
        return len(self._own_settings)

    @property
    def highest_instance(self) -> int:
        """The highest instance that the node has heard of; 0 for none."""
        return self._highest_instance

    def highest_below(self, limit: int) -> int:
        """The highest instance below one that the node has heard of; 0 for none."""
        if self._highest_instance < limit:
            return self._highest_instance
        return max((number for number in self.instances if number < limit), default=0)

    def learned(self) -> list[int]:
        """The instances whose chosen value is known here, in order."""
        return sorted(
            number
            for number, instance in self.instances.items()
            if instance.learner.learned is not None
        )

    @property
    def settings(self) -> protocol.Settings:
        """The settings of instances that have none of their own."""
        return self._settings

    @property
    def waiting_timers(self) -> list[TimerKey]:
        """The timers that are set and don't run, in the order in which they were set."""
        return self._timers.waiting

    @property
    def at_rest(self) -> bool:
        """Whether every input was taken and all its effects are carried out."""
        return self._resting.is_set()

    async def rest(self) -> None:
        """Wait until that is so."""
        await self._resting.wait()

    def settings_of(self, number: int) -> protocol.Settings:
        """The settings of an instance."""
        settings = self._settings
        for first, last, change in self._own_settings:
            if first <= number <= last:
                settings = change(settings)
        return settings

    # --- the loop -------------------------------------------------------------

    async def run(self) -> None:
        """Drive until :meth:`stop`; the batch in hand is finished.

        Raises:
            StorageFailed: the disk failed. The process must end.
            LogBroken: the log failed. The process must end.
        """
        while not self._stopping:
            batch = self._take_batch()
            if batch:
                steps = [step for step in map(self._step, batch) if step is not None]
                await self._effects.carry_out(steps)
                if len(self._requests) >= CROWD_COUNT:
                    await self._let_clients_in()
            elif not self._queues:
                self._wake.clear()
                if not self._effects.dying:
                    self._resting.set()
                await self._wake.wait()
        self._refuse_all()

    def stop(self) -> None:
        """Take no further batch."""
        self._stopping = True
        self._wake.set()

    async def _let_clients_in(self) -> None:
        """Leave the loop to new calls while they keep coming.

        grpc.aio admits one in a turn of the loop. Were a batch made in each turn,
        a crowd would wait outside, and every decision have syncs of its own.
        """
        for _ in range(DOOR_LIMIT_COUNT):
            if self._let_in_count == self._request_count:
                return
            self._let_in_count = self._request_count
            await asyncio.sleep(DOOR_S)

    def _take_batch(self) -> list[Arrival]:
        batch: list[Arrival] = []
        characters = 0
        for number in list(islice(self._queues, self._batch_limit_count)):
            if characters >= BATCH_LIMIT_CHARACTERS:
                break
            queue = self._queues.pop(number)
            while queue:
                arrival = queue.popleft()
                self._queued_count -= 1
                if self._timers.still_wanted(arrival):
                    batch.append(arrival)
                    characters += self._written_at_most(arrival)
                    break
            if queue:
                # An instance that has more goes to the end of the line.
                self._queues[number] = queue
        self._shrunk.set()
        return batch

    def _written_at_most(self, arrival: Arrival) -> int:
        """How long the value of an input's record may be: a promise repeats the accepted one."""
        known = self.instances.get(arrival.instance)
        accepted = None if known is None else known.acceptor.accepted
        return max(len(value_of(arrival.given)), 0 if accepted is None else len(accepted.value))

    def _step(self, arrival: Arrival) -> OpenStep | None:
        """Give an input to the core; ``None`` where there is no room for what would come of it."""
        number = arrival.instance
        known = self.instances.get(number)
        before = known or protocol.Instance.new(
            number,
            self._node_id,
            self._members,
            self.settings_of(number),
            self._roles,
        )
        given = sharing(arrival.given, before)
        after, effects = before.step(given)
        # An instance of which nothing but a question was heard takes no memory.
        if after != before:
            if lack := self._room.take(given, known, after):
                self._turn_away(arrival, Reply(None, None, lack, no_room=True))
                return None
            self._adopt(number, after)
        cause = None if arrival.cause is None else str(arrival.cause)
        recorded = record(given, before, effects, after, cause)
        self._log.gather(recorded.given)
        return OpenStep(arrival, effects, recorded.effects)

    def _turn_away(self, arrival: Arrival, refusal: Reply) -> None:
        """The core is pure, so a step that is not adopted never was: its message counts as lost."""
        if isinstance(arrival.given, protocol.ProposeRequested):
            self._requests.pop(arrival.given.request).set_result(refusal)
        elif arrival.reply is not None:
            arrival.reply.set_result(refusal)

    def _adopt(self, number: int, instance: protocol.Instance) -> None:
        self.instances[number] = instance
        self._highest_instance = max(self._highest_instance, number)
        if instance.settled:
            self._unsettled.discard(number)
        else:
            self._unsettled.add(number)

    def _answer(self, answer: protocol.Answer) -> None:
        self._requests.pop(answer.request).set_result(answer)

    def _reachable(self, timer: protocol.Timer) -> tuple[protocol.NodeId, ...]:
        """Whom the core may turn to when this timer has run out."""
        if timer is protocol.Timer.PASS:
            return () if self._voters is None else self._voters.voters()
        return self._transport.reachable()

    # --- the end --------------------------------------------------------------

    def _refuse_all(self) -> None:
        for queue in self._queues.values():
            for arrival in queue:
                self._refuse(arrival)
        self._queues.clear()
        self._timers.cancel_all()
        for answer in self._requests.values():
            answer.set_result(None)
        self._requests.clear()

    @staticmethod
    def _refuse(arrival: Arrival) -> None:
        if arrival.reply is not None:
            arrival.reply.set_result(Reply(None, None, "the node stops", stopping=True))
