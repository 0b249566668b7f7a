"""A repair of the merged order, which can put a client's reply before the node's answer.

No ``cause`` links those two events, so timestamps order them, and timestamps can be equal or
skewed. The linearizability check needs the answer first. Otherwise it treats the client's next
request as concurrent with the answered request, and so accepts a stale read.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from paxos.events import Line, line_id

_MAX_DELAYED_COUNT: Final = 2000
"""After this many delayed events, the answer is taken to be missing from the log."""


def answers_first(lines: Iterable[Line]) -> Iterator[Line]:
    """Yield the events. Delay an early reply, and its consequences, until the node's answer."""
    order = _Reordering()
    for line in lines:
        yield from order.take(line)
    while order.delayed:
        yield from order.give_up()


class _Reordering:
    def __init__(self) -> None:
        self.delayed: list[Line] = []
        self._delayed_ids: set[str] = set()
        self._delayed_nodes: set[str] = set()
        self._invoked: dict[str, int] = {}
        # The node, session and number of each operation that has arrived and has no answer yet.
        self._unanswered: dict[int, tuple[str, str, int]] = {}
        self._last_numbers: dict[tuple[str, str], int] = {}

    def take(self, line: Line) -> list[Line]:
        """Read one event, and return the events that are now ready to be yielded."""
        ready: list[Line] = []
        self._place(line, ready)
        while self.delayed and not self._is_early(self.delayed[0]):
            self._retry(ready)
        if len(self.delayed) > _MAX_DELAYED_COUNT:
            ready += self.give_up()
        return ready

    def give_up(self) -> list[Line]:
        """Stop waiting for the answer to the first delayed reply."""
        ready: list[Line] = []
        self._unanswered.pop(self.delayed[0]["operation"], None)
        self._retry(ready)
        return ready

    def _retry(self, ready: list[Line]) -> None:
        lines, self.delayed = self.delayed, []
        self._delayed_ids, self._delayed_nodes = set(), set()
        for line in lines:
            self._place(line, ready)

    def _place(self, line: Line, ready: list[Line]) -> None:
        if self._is_early(line) or (self.delayed and self._follows_delayed(line)):
            self.delayed.append(line)
            self._delayed_ids.add(line_id(line))
            self._delayed_nodes.add(line["node"])
        else:
            self._note(line)
            ready.append(line)

    def _is_early(self, line: Line) -> bool:
        return (
            line["event"] == "command_completed"
            and line["outcome"] == "ok"
            and line["operation"] in self._unanswered
        )

    def _follows_delayed(self, line: Line) -> bool:
        parts = line["commands"] if line["event"] == "commands_received" else [line]
        causes = (part.get("cause") for part in parts)
        return line["node"] in self._delayed_nodes or not self._delayed_ids.isdisjoint(causes)

    def _note(self, line: Line) -> None:
        node = line["node"]
        match line["event"]:
            case "command_invoked":
                self._invoked[line_id(line)] = line["operation"]
            case "command_completed":
                self._unanswered.pop(line["operation"], None)
            case "commands_received":
                for command in line["commands"]:
                    operation = self._invoked.pop(command.get("cause", ""), None)
                    session, number = command["session"], command["number"]
                    # A duplicate call may share an answer that was logged before its arrival.
                    if operation is not None and self._last_numbers.get((node, session)) != number:
                        self._unanswered[operation] = node, session, number
            case "commands_answered":
                names = {(node, one["session"], one["number"]) for one in line["results"]}
                self._last_numbers.update({name[:2]: name[2] for name in names})
                self._unanswered = {
                    operation: name
                    for operation, name in self._unanswered.items()
                    if name not in names
                }
            case _:
                pass
