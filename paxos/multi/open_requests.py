"""The requests of one node that have no reply yet, and the core's commands that carry them.

A request is *queued* until it gets a command. A *submit* is a request for a user's state machine.
Several submits can share one command, a *pack*, but each keeps its own number, deadline and reply.
"""

import heapq
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import count, islice

from paxos.multi.machine import machine_reply
from paxos.multi.packs import MAX_OPEN_PACK_COUNT, fitting_count, pack
from paxos.multi.requests import TIMED_OUT, Reply, reply_to
from paxos.multi_protocol.calls import Calls
from paxos.multi_protocol.commands import WRITES, Command, Name, Result
from paxos.multi_protocol.limits import MAX_OPEN_CALL_COUNT
from paxos.storage.version_tags import PACK_SESSION


@dataclass(frozen=True, slots=True)
class _Started:
    """A command that the core works on, its requests in order, and the lender of its session."""

    command: Command
    requests: list[int]
    lender: Calls[None]


class OpenRequests:
    """Gives each request a number, and ends it with exactly one reply.

    Args:
        disk: the part of a session's name that identifies this node's disk.
        offset: shifts the command numbers of this start, as for :class:`Calls`.
        epoch: returns the node's epoch, as for :class:`Calls`.
        may_batch_submits: whether submits that are queued together share a command.
    """

    def __init__(
        self,
        node: str,
        disk: str,
        incarnation: int,
        offset: int,
        *,
        epoch: Callable[[], int],
        has_machine: bool,
        may_batch_submits: bool,
    ) -> None:
        self._node = node
        self._has_machine = has_machine
        self._may_pack = may_batch_submits
        self._numbers = count(1)
        # Packs have sessions of their own, so that only a few sessions keep several results.
        self._singles: Calls[None] = Calls(node, disk, incarnation, offset=offset, epoch=epoch)
        self._packs: Calls[None] = Calls(
            node, f"{disk}/{PACK_SESSION}", incarnation, offset=offset, epoch=epoch
        )
        # The deadline of each open request, and a heap of deadlines that also has ended requests.
        self._open: dict[int, float] = {}
        self._deadlines: list[tuple[float, int]] = []
        self._queued_commands: dict[int, Command] = {}
        self._queued_submits: dict[int, str] = {}
        self._started: dict[Name, _Started] = {}
        self._command_names: dict[int, Name] = {}
        self._replies: list[Reply] = []

    # --- starting ---------------------------------------------------------------------

    def add(self, content: Command | str, deadline_ms: float) -> int:
        """Queue a command of the store or the text of a submit, and return its number."""
        request = next(self._numbers)
        if len(self._open) >= MAX_OPEN_CALL_COUNT:
            reason = f"{self._node} already has {MAX_OPEN_CALL_COUNT:,} open calls; try again later"
            self._replies.append(Reply(request, "failed", reason=reason))
            return request
        if isinstance(content, str):
            self._queued_submits[request] = content
        else:
            self._queued_commands[request] = content
        self._open[request] = deadline_ms
        if len(self._deadlines) < 2 * len(self._open):
            heapq.heappush(self._deadlines, (deadline_ms, request))
        else:
            self._deadlines = sorted(zip(self._open.values(), self._open, strict=True))
        return request

    @property
    def can_start(self) -> bool:
        """Whether :meth:`start_queued` would return a command."""
        return bool(self._queued_commands or self._next_submits())

    def start_queued(self) -> tuple[Command, ...]:
        """Return commands for the queued requests. A pack stays queued until a session is free."""
        commands = [self._start(cmd, [request]) for request, cmd in self._queued_commands.items()]
        self._queued_commands.clear()
        while requests := self._next_submits():
            texts = [self._queued_submits.pop(request) for request in requests]
            commands.append(self._start(pack(texts), requests))
        return tuple(commands)

    def _next_submits(self) -> list[int]:
        if not self._queued_submits:
            return []
        submit_count = fitting_count(self._queued_submits.values()) if self._may_pack else 1
        if submit_count > 1 and len(self._packs) >= MAX_OPEN_PACK_COUNT:
            return []
        return list(islice(self._queued_submits, submit_count))

    def _start(self, command: Command, requests: list[int]) -> Command:
        lender = self._packs if len(requests) > 1 else self._singles
        command = lender.open(command, None, votes=True)
        self._started[command.name] = _Started(command, requests, lender)
        self._command_names.update(dict.fromkeys(requests, command.name))
        return command

    # --- ending -----------------------------------------------------------------------

    def answer(self, name: Name, result: Result) -> None:
        """Reply to those requests of a command that have not timed out."""
        if name not in self._started:
            return
        started = self._close(name)
        for index, request in enumerate(started.requests):
            if request in self._open:
                self._end(
                    machine_reply(request, result, index)
                    if self._has_machine and started.command.op in WRITES
                    else reply_to(request, started.command, result)
                )

    def refuse_queued_writes(self, reason: str) -> None:
        """End the queued writes and submits as failed."""
        writes = [request for request, cmd in self._queued_commands.items() if cmd.op in WRITES]
        for request in (*writes, *self._queued_submits):
            self._dequeue(request)
            self._end(Reply(request, "failed", reason=reason))

    def expire(self, now_ms: float, why_no_vote: str) -> Iterator[Name]:
        """End the requests that have timed out. Yield each command that has no request left."""
        while (deadline_ms := self.first_deadline_ms()) is not None and deadline_ms <= now_ms:
            _, request = heapq.heappop(self._deadlines)
            name = self._command_names.get(request)
            self._dequeue(request)
            if name is None and why_no_vote:
                self._end(Reply(request, "failed", reason=why_no_vote))
            else:
                self._end(Reply(request, "unknown", reason=TIMED_OUT))
            if name is not None and self._open.keys().isdisjoint(self._started[name].requests):
                self._close(name)
                yield name

    def first_deadline_ms(self) -> float | None:
        """Return the earliest deadline of an open request."""
        if not self._open:
            return None
        while self._deadlines[0][1] not in self._open:
            heapq.heappop(self._deadlines)
        return self._deadlines[0][0]

    def take_replies(self) -> tuple[Reply, ...]:
        """Return the replies since the last call."""
        replies, self._replies = self._replies, []
        return tuple(replies)

    def _dequeue(self, request: int) -> None:
        self._queued_commands.pop(request, None)
        self._queued_submits.pop(request, None)

    def _close(self, name: Name) -> _Started:
        started = self._started.pop(name)
        started.lender.close(name)
        return started

    def _end(self, reply: Reply) -> None:
        del self._open[reply.request]
        self._command_names.pop(reply.request, None)
        self._replies.append(reply)
