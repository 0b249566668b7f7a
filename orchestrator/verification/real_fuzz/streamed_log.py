"""The log files of a fuzzer's run, which are written while it runs.

Such a run can last for hours and is not split into parts. So each event goes straight to its
writer's file, and the files are merged at the end.
"""

import contextlib
import json
import threading
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import IO, Any, Final

from orchestrator.results.journal import NODE as LAB
from orchestrator.results.run_folder import write_json
from orchestrator.utils.classes_file import ClassesFile, classes_field
from orchestrator.utils.json_io import compact
from paxos.events import Event, closing_fields, encode, event_id_of
from paxos.runner.run_table import table_from_event

_REQUEST_FIELDS: Final = ("to", "op", "key", "value", "compare", "expected", "session", "number")
_REPLY_FIELDS: Final = ("status", "revision", "found", "value", "reason")


class StreamedLog:
    """A sink that appends each event to its writer's file in a run directory, from any thread.

    Args:
        identity: the text that marks the start of the run. Each node's events are recorded from the
            ``gate_changed`` event that carries this text.
        from_start: start with each node's first event instead.

    Attributes:
        counts: the number of the nodes' events so far, by type.
    """

    def __init__(
        self, folder: Path, members: Sequence[str], identity: str, *, from_start: bool = False
    ) -> None:
        self.identity = identity
        self.counts: Counter[str] = Counter()
        self._from_start = from_start
        self._folder = folder
        self._members = members
        self._lock = threading.Lock()
        self._files = {
            name: (folder / f"{name}.jsonl").open("wb") for name in (*members, LAB, "history")
        }
        self._error: OSError | None = None
        self._started: Event = {}
        self._starts: dict[str, tuple[int, int]] = {}
        # For each node, the latest event of each incarnation.
        self._last_events: dict[str, dict[int, Event]] = {node: {} for node in members}

    def put(self, events: list[Event]) -> None:
        """Add events. Each writer's events must arrive in order."""
        with self._lock:
            try:
                for event in events:
                    if event["node"] == LAB:
                        self._put_orchestrator_event(event)
                    else:
                        self._put_node_event(event)
            except OSError as error:
                # This may be a thread that follows a node's log, so save the error. It is raised
                # when the orchestrator writes its next event.
                self._error = error
            if self._error is not None and events and events[0]["node"] == LAB:
                raise self._error

    def _put_orchestrator_event(self, event: Event) -> None:
        latest = (
            next(reversed(by_incarnation.values()))
            for by_incarnation in self._last_events.values()
            if by_incarnation
        )
        event["behind"] = [event_id_of(last) for last in latest]
        self._files[LAB].write(encode(event))
        if event["event"] == "run_started":
            self._started = event
        elif event["event"] in {"propose_invoked", "propose_completed"}:
            self._files["history"].write(compact(_history_entry(event)) + b"\n")
        elif event["event"] in {"command_invoked", "command_completed"}:
            self._files["history"].write(compact(_command_entry(event)) + b"\n")

    def _put_node_event(self, event: Event) -> None:
        node = event["node"]
        if node not in self._starts:
            if not self._from_start and event.get("identity") != self.identity:
                return
            self._starts[node] = event["incarnation"], event["seq"]
        self.counts[event["event"]] += 1
        self._last_events[node][event["incarnation"]] = event
        self._files[node].write(encode(event))

    def write_table(self, instance_count: int, classes: ClassesFile | None = None) -> Event:
        """Write ``run.json`` after every node has exited, and return the ``log_closed`` event."""
        instances = {str(number): number for number in range(1, instance_count + 1)}
        with self._lock:
            last_events = [
                event for of_node in self._last_events.values() for event in of_node.values()
            ]
            closed = closing_fields(last_events, self._starts, instances)
        # No incarnation is still running, so leave ``last`` empty: the checker must find each
        # incarnation's last event itself.
        pieces = {
            node: [log_range | {"last": None} for log_range in of_node]
            for node, of_node in closed["pieces"].items()
        }
        run_description = table_from_event(self._started | {"instances": instances}, pieces)
        run_description |= classes_field(classes)
        write_json(self._folder / "run.json", run_description)
        return closed

    def close(self) -> None:
        """Close the files."""
        with self._lock, contextlib.ExitStack() as stack:
            for file in self._files.values():
                stack.callback(file.close)

    def write_merged(self) -> None:
        """Write ``events.jsonl``, after :meth:`close`."""
        with contextlib.ExitStack() as stack:
            paths = [self._folder / f"{name}.jsonl" for name in (*self._members, LAB)]
            logs = [stack.enter_context(path.open("rb")) for path in paths]
            target: IO[bytes] = stack.enter_context((self._folder / "events.jsonl").open("wb"))
            target.writelines(merged(logs))


def merged(logs: Iterable[Iterable[bytes]]) -> Iterator[bytes]:
    """Merge the writers' logs by time, with causes first. Keep only one event per log in memory."""
    heads: dict[str, tuple[Event, bytes, Iterator[bytes]]] = {}

    def advance(rest: Iterator[bytes]) -> None:
        if line := next(rest, None):
            event = json.loads(line)
            heads[event["node"]] = event, line, rest

    def is_pending(event_id: str) -> bool:
        writer, incarnation, seq = event_id.split("/")
        if writer not in heads:
            return False
        head = heads[writer][0]
        return (head["incarnation"], head["seq"]) <= (int(incarnation), int(seq))

    for log in logs:
        advance(iter(log))
    while heads:
        by_time = sorted(heads, key=lambda writer: heads[writer][0]["at_ns"])
        ready = (name for name in by_time if not any(map(is_pending, _causes(heads[name][0]))))
        # Only a damaged log has a cycle of causes, in which no event is ready.
        _, line, rest = heads.pop(next(ready, by_time[0]))
        yield line
        advance(rest)


def _causes(event: Event) -> Iterable[str]:
    """Return the IDs of the events that must precede this one."""
    if event["node"] == LAB:
        return list(event["behind"])
    return filter(None, (event.get("cause"), event.get("message")))


def _history_entry(event: Event) -> dict[str, Any]:
    """Return the entry of ``history.jsonl`` for the start or the end of a client request."""
    is_start = event["event"] == "propose_invoked"
    details = ("to", "value") if is_start else ("value", "yours", "reason")
    return {
        "operation": event["operation"],
        "name": str(event["operation"]),
        "type": "invoked" if is_start else event["outcome"],
        **{name: event[name] for name in ("at_ns", "instance", *details)},
    }


def _command_entry(event: Event) -> dict[str, Any]:
    """Return the entry of ``history.jsonl`` for the start or the end of a call to the store."""
    is_start = event["event"] == "command_invoked"
    details = _REQUEST_FIELDS if is_start else _REPLY_FIELDS
    return {
        "operation": event["operation"],
        "name": str(event["operation"]),
        "type": "invoked" if is_start else event["outcome"],
        **{name: event[name] for name in ("at_ns", *details) if name in event},
    }
