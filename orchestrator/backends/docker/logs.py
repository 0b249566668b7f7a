"""A follower for the events that containers write to standard output.

The engine's log streams block, so each node has a thread. A stream may start slightly late, and
on some engines end slightly early. Events are numbered consecutively and the engine keeps the
log, so missing events are detected and fetched.

An event's position is ``(incarnation, seq)``: which start of the node logged it, and its number
since that start. The *known* event is the last one that was delivered.
"""

import contextlib
import threading
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

import docker
from docker.types import CancellableStream

from orchestrator.backends.base import Sink
from orchestrator.backends.docker.engine import doing
from orchestrator.backends.log_files import read_events
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.events import Event, LogFormatError, decode

_POLL_INTERVAL_S: Final = 0.1
_CLOSE_TIMEOUT_S: Final = 5.0
# How many lines to fetch when looking for the last known event. 0 means the whole log.
_LOOK_BACK_COUNTS: Final = (500, 5_000, 50_000, 0)


class ContainerFollower:
    """A stream of each node's future events, across restarts.

    Args:
        containers: each node's container, which must exist but need not run.
        last_count: how many existing events to deliver first. Always ask for a few: a stream starts
            slightly late, and would otherwise miss the events logged in the meantime.
    """

    def __init__(
        self,
        api: docker.APIClient,
        containers: Mapping[str, str],
        sink: Sink,
        last_count: int = 100,
    ) -> None:
        self._closed = threading.Event()
        self._streams = [
            _NodeStream(api, node, container, sink, last_count, self._closed)
            for node, container in containers.items()
        ]
        at_once(_NodeStream.open, self._streams)
        for stream in self._streams:
            stream.thread.start()

    def drain(self, node: str, limit_s: float) -> bool:
        """Deliver the remaining events of an exited node, and return whether none is missing.

        Events are missing if the engine is gone or has rotated them out of its log.
        """
        del limit_s  # The engine call has its own timeout.
        node_stream = next(stream for stream in self._streams if stream.node == node)
        with contextlib.suppress(LabError):
            return node_stream.catch_up()
        return False

    def switch(self, node: str, container: str) -> None:
        """Continue with the container that has replaced a node's removed one."""
        next(stream for stream in self._streams if stream.node == node)._container = container

    def close(self) -> None:
        """Stop delivering events."""
        self._closed.set()
        for stream in self._streams:
            stream.close()
        for stream in self._streams:
            # A thread may be stuck in a call to the engine, so wait only for a limited time. It is
            # a daemon thread, so it ends with the process.
            stream.thread.join(_CLOSE_TIMEOUT_S)


@dataclass
class _NodeStream:
    """One node's events, in order and without duplicates."""

    _api: docker.APIClient
    node: str
    _container: str
    _sink: Sink
    _last_count: int
    _closed: threading.Event

    def __post_init__(self) -> None:
        self.thread = threading.Thread(target=self._run, name=f"follow {self.node}", daemon=True)
        self._stream: CancellableStream[bytes] | None = None
        self._lock = threading.Lock()
        self._known: tuple[int, int] | None = None
        self._known_ns = 0
        self._known_container = self._container
        # When the node last repeated an incarnation, as it does on a restored disk. The events
        # before that time were delivered, even if they have higher numbers than the known one.
        self._repeated_ns = 0

    def open(self) -> None:
        """Open a stream that starts with the last few existing events.

        Raises:
            LabError: the engine refused.
        """
        with doing(f"following the log of {self._container}"):
            self._stream = self._api.logs(
                self._container,
                stdout=True,
                stderr=False,
                stream=True,
                follow=True,
                tail=self._last_count,
            )

    def close(self) -> None:
        """Close the open stream, even while another thread reads it."""
        if self._stream is not None:
            # The engine may have closed it at the same moment.
            with contextlib.suppress(OSError, AttributeError):
                self._stream.close()

    def catch_up(self) -> bool:
        """Fetch the events after the last known one.

        Returns:
            Whether the fetched events follow the last known one without a gap.

        Raises:
            LabError: the engine refused.
        """
        with self._lock:
            return self._catch_up()

    def _run(self) -> None:
        while not self._closed.is_set():
            # If the engine or the container disappears, only this stream ends. Code that waits
            # for an event then times out and reports what is missing.
            with contextlib.suppress(LabError):
                if self._stream is None:
                    self.open()
                if self._closed.is_set():
                    # close() ran while the stream was being opened, so close it here.
                    self.close()
                self._read()
                if not self._closed.is_set():
                    self.catch_up()
            self._stream = None
            while not self._closed.wait(_POLL_INTERVAL_S) and not self._is_running():
                pass

    def _read(self) -> None:
        assert self._stream is not None, "the stream must be opened before it is read"
        rest = b""
        at_start = True
        for data in self._stream:
            # Docker splits long lines into several chunks.
            complete_lines, newline, rest = (rest + data).rpartition(b"\n")
            if newline:
                if at_start:
                    complete_lines = _without_fragment(complete_lines)
                    at_start = False
                with self._lock:
                    self._take(read_events(self.node, complete_lines))

    def _is_running(self) -> bool:
        with contextlib.suppress(LabError), doing(f"looking at {self._container}"):
            return bool(self._api.inspect_container(self._container)["State"]["Running"])
        return False

    def _take(self, events: list[Event]) -> None:
        new_events: list[Event] = []
        known = self._known
        known_ns = self._known_ns
        for event in events:
            if event["at_ns"] < self._repeated_ns:
                continue
            is_next = known is None or _follows(_position(event), known)
            if not is_next and not _is_up_to(event, known, known_ns):
                self._deliver(new_events)
                new_events = []
                self._catch_up()
                known = self._known
                known_ns = self._known_ns
            if known is None or (_position(event) > known and event["at_ns"] >= self._repeated_ns):
                new_events.append(event)
                known = _position(event)
                known_ns = event["at_ns"]
        self._deliver(new_events)

    def _catch_up(self) -> bool:
        known = self._known
        # If no event is known yet, fetch at least as many as the caller asked for.
        min_count = self._last_count if known is None else 0
        for count in (max(min_count, _LOOK_BACK_COUNTS[0]), *_LOOK_BACK_COUNTS[1:]):
            with doing(f"reading the log of {self._container}"):
                data = self._api.logs(
                    self._container, stdout=True, stderr=False, tail=count or "all"
                )
            complete_lines = data[: data.rfind(b"\n") + 1]
            events = read_events(self.node, _without_fragment(complete_lines))
            reaches_back = known is None or any(
                _is_up_to(event, known, self._known_ns) for event in events
            )
            if known is not None and not count and not reaches_back:
                # The log of a new container begins with an incarnation's first event.
                reaches_back = self._known_container != self._container and all(
                    event["seq"] == 1 for event in events[:1]
                )
            if reaches_back or not count:
                self._deliver(self._after_known(events))
                return reaches_back
        raise AssertionError("the last of _LOOK_BACK_COUNTS must be 0, which reads the whole log")

    def _after_known(self, events: list[Event]) -> list[Event]:
        """Return the events that follow the last known one, given the end of the log."""
        if self._known is None or self._known_container != self._container:
            return events
        for index, event in enumerate(events):
            if (_position(event), event["at_ns"]) == (self._known, self._known_ns):
                return events[index + 1 :]
        return [event for event in events if _position(event) > self._known]

    def _deliver(self, events: list[Event]) -> None:
        for event in events:
            if self._known is not None and _position(event) <= self._known:
                self._repeated_ns = event["at_ns"]
            self._known = _position(event)
            self._known_ns = event["at_ns"]
        if events:
            self._known_container = self._container
            self._sink(events)


def _without_fragment(tail: bytes) -> bytes:
    """Remove the first line of a log's tail if it is only the end of an event.

    Docker counts each 16 KiB chunk of a long line as a line, so a tail may begin inside one.
    """
    first, _, others = tail.partition(b"\n")
    try:
        decode(first)
    except LogFormatError:
        return others
    return tail


def _position(event: Event) -> tuple[int, int]:
    return event["incarnation"], event["seq"]


def _is_up_to(event: Event, known: tuple[int, int] | None, known_ns: int) -> bool:
    """Return whether an event is no later than the known one, by both its number and its time."""
    return known is not None and _position(event) <= known and event["at_ns"] <= known_ns


def _follows(position: tuple[int, int], known: tuple[int, int]) -> bool:
    """Return whether an event is the next in sequence, or the first of the next incarnation."""
    same_start = position == (known[0], known[1] + 1)
    return same_start or position == (known[0] + 1, 1)
