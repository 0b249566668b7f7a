"""Checks of the codecs: what one end of a connection sent, the other end must have received.

The log checker starts from the commands that the nodes log, and treats a rejected message as lost.
It would therefore pass a node that garbles requests, or that rejects some valid messages.
"""

import threading
from typing import Any, Final

from paxos.events import Line, line_id
from paxos.lab._multi.kv_interface import KvReply, KvRequest

_OF_COMMAND: Final = ("op", "key", "value", "compare", "expected")
_OF_SESSION: Final = ("session", "number")
_REJECTIONS: Final = frozenset({"INVALID_ARGUMENT", "UNIMPLEMENTED"})

RangeRead = tuple[str, str | None, int, str | None]
"""A range's first key and end, the revision of its result, and the digest of any keys found."""


class WireAudit:
    """A reader of a run's events and replies, from any thread. It keeps the first problem."""

    goal = "every request, reply and message arrived as it was sent"

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._problem = ""
        self._invoked: dict[str, Line] = {}
        self._open_ranges: dict[tuple[str, int], Line] = {}
        self._answered_ranges: set[RangeRead] = set()
        self._received_ranges: dict[RangeRead, str] = {}

    @property
    def has_failed(self) -> bool:
        """Whether a problem is known already."""
        return bool(self._problem)

    def problem(self) -> str:
        """Return the first problem, or "". Call it only when the nodes' logs are complete."""
        for read, node in self._received_ranges.items():
            if read not in self._answered_ranges:
                self._note(
                    f"{node} replied to a range from {read[0]!a:.40} at revision {read[2]} with "
                    "a result that no node logged"
                )
        return self._problem

    def add_event(self, line: Line) -> None:
        """Take an event. A call's ``command_invoked`` must come before the node's events."""
        with self._lock:
            match line["event"]:
                case "command_invoked":
                    self._invoked[line_id(line)] = line
                case "commands_received":
                    for command in line["commands"]:
                        self._on_command(line, command)
                case "commands_answered":
                    for result in line["results"]:
                        self._on_result(result)
                case "request_refused" if line["method"] == "Exchange":
                    self._note(
                        f"{line['node']} rejected a peer ({line_id(line)}): {line['reason']}"
                    )

    def add_reply(self, request: KvRequest, reply: KvReply) -> None:
        """Take a reply. Of the workload's requests, only those with an empty key are invalid."""
        call = f"{request.op} of {request.key!a:.40}"
        with self._lock:
            if not request.key and reply.outcome == "ok":
                self._note(f"{request.node} accepted a {call}")
            elif request.key and reply.error_code in _REJECTIONS:
                self._note(f"{request.node} rejected a valid {call}: {reply.reason}")
            elif reply.outcome == "unknown" and not reply.error_code:
                self._note(f"a {call} failed: {reply.reason}")

    def add_problem(self, node: str, problem: str) -> None:
        """Take a client's complaint about a node."""
        with self._lock:
            self._note(f"{node} {problem}")

    def add_range(self, node: str, read: RangeRead) -> None:
        """Take the reply to a range, which no event of the orchestrator describes."""
        with self._lock:
            self._received_ranges[read] = node

    def _on_command(self, line: Line, command: dict[str, Any]) -> None:
        if command["op"] == "range":
            self._open_ranges[command["session"], command["number"]] = command
        elif invoked := self._invoked.pop(command.get("cause", ""), None):
            for name in (*_OF_COMMAND, *(_OF_SESSION if "session" in invoked else ())):
                if command.get(name) != invoked.get(name):
                    self._note(
                        f"a client sent the {name} {invoked.get(name)!a:.40} ({line_id(invoked)}), "
                        f"but {line['node']} received {command.get(name)!a:.40} ({line_id(line)})"
                    )

    def _on_result(self, result: dict[str, Any]) -> None:
        if command := self._open_ranges.pop((result["session"], result["number"]), None):
            self._answered_ranges.add(
                (command["key"], command.get("end"), result["revision"], result.get("digest"))
            )

    def _note(self, problem: str) -> None:
        self._problem = self._problem or problem
