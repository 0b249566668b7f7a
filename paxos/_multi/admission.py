"""Admission control: how many of its clients' commands a node has on their way at once.

A node admits commands up to one window of bytes, and holds the others back until earlier ones are
applied. That bounds the leader's queue, and what a change of leader or a detour sends again. A
command that is abandoned while it is held back costs nothing, so an overload ends when its clients
give up.

On a slow link, even one window takes longer than an election timeout. This module therefore also
decides when a timeout means only that the links are busy.
"""

from collections.abc import Iterable
from typing import Final

from paxos._multi.commands import Command, Name, decode_batch, encoded_bytes
from paxos._multi.context import Context

_MAX_STALLED_EXCUSE_COUNT: Final = 8
"""At 2 Mbit/s, a Commit or an Accepted can wait behind a window for this many default timeouts."""


class Admission:
    """The commands of one node's clients, before and after their admission.

    Attributes:
        held_back: the commands that wait for room in the window, oldest first.
        admitted: the size of each admitted command that is not applied yet, oldest first. An
            abandoned command stays, because it still takes up the links.
    """

    def __init__(self, context: Context) -> None:
        self.context = context
        self.held_back: dict[Name, Command] = {}
        self.admitted: dict[Name, int] = {}
        self.admitted_bytes = 0
        self.window_bytes = context.limits.window_bytes
        self._overtaken: Name | None = None
        self._excused_bytes = 0
        self._applied_bytes = 0
        self._stalled_excuse_count = 0

    def admit(self) -> list[Command]:
        """Return the commands that fit in the window now."""
        commands = []
        while self.held_back and self.admitted_bytes < self.window_bytes:
            command = self.held_back.pop(next(iter(self.held_back)))
            commands.append(command)
            if command.name not in self.admitted:
                self.admitted[command.name] = size_bytes = encoded_bytes(command)
                self.admitted_bytes += size_bytes
        return commands

    def release(self, names: Iterable[Name]) -> None:
        """Free the room of commands that are no longer on their way."""
        for name in names:
            self.admitted_bytes -= self.admitted.pop(name, 0)
        if not self.admitted:
            self._overtaken, self._excused_bytes = None, 0

    def shrink(self, waiting: dict[Name, Command]) -> None:
        """Hold back all but one batch again, before the waiting commands are sent a second time.

        Otherwise each timeout or election would put a whole window on every link. The window grows
        again by the size of each command that is applied.
        """
        batch_bytes = self.context.limits.batch_bytes
        if self.admitted_bytes <= batch_bytes:
            return
        self.window_bytes = batch_bytes
        self.release([name for name in self.admitted if name not in waiting])
        commands = {name: waiting.pop(name) for name in self.admitted}
        self.release(commands)
        self.held_back = commands | self.held_back
        waiting.update({command.name: command for command in self.admit()})

    def take_chosen(self, value: str) -> dict[Name, Command]:
        """Remove and return the held-back commands of a batch, which were sent before a shrink."""
        names = (one.name for one in decode_batch(value)) if self.held_back else ()
        return {name: self.held_back.pop(name) for name in names if name in self.held_back}

    def on_applied(self, value: str) -> None:
        """Release a batch's commands, and note whether they overtook an older command."""
        self._stalled_excuse_count = 0
        if not self.admitted:
            return
        names = [one.name for one in decode_batch(value) if one.name in self.admitted]
        if names:
            oldest = next(iter(self.admitted))
            self._overtaken, self._excused_bytes = (None if oldest in names else oldest), 0
            size_bytes = sum(self.admitted[name] for name in names)
            self._applied_bytes += size_bytes
            self.window_bytes = min(
                self.window_bytes + size_bytes, self.context.limits.window_bytes
            )
            self.release(names)

    def excuses_timeout(self, unapplied_bytes: int) -> bool:
        """Return whether busy links explain why commands have no result after an election timeout.

        They do if data has moved during the timeout, and half a batch or more is either in phase 2
        or was applied for this node's clients. But a command is probably lost if a later one has
        overtaken it, or if it has waited for more data than all nodes together can have admitted.

        Args:
            unapplied_bytes: the size of the values that this node has accepted, but not applied.
        """
        context, limits = self.context, self.context.limits
        moved_bytes = context.links.moved_bytes
        work_bytes, self._applied_bytes = unapplied_bytes + self._applied_bytes, 0
        is_busy = moved_bytes > limits.small_bytes and work_bytes >= limits.batch_bytes // 2
        # Nodes without a majority also exchange data, so it cannot excuse a stalled log for long.
        is_busy &= self._stalled_excuse_count < _MAX_STALLED_EXCUSE_COUNT
        # Each excuse counts as a quarter of a window at least, which bounds their number.
        most_bytes = 2 * (len(context.members) + 1) * limits.window_bytes
        if not is_busy or self._overtaken in self.admitted or self._excused_bytes >= most_bytes:
            self._excused_bytes = 0
            return False
        self._excused_bytes += max(moved_bytes, limits.window_bytes // 4)
        self._stalled_excuse_count += 1
        return True
