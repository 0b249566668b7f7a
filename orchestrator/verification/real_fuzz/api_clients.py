"""The clients that use all of etcd's API. They only log what they get; the checker checks it."""

import contextlib
import itertools
import threading
from collections.abc import Iterator, Sequence
from typing import Any, Final

from orchestrator.verification.real_fuzz.api_calls import ApiLog, WatchStream
from orchestrator.verification.real_fuzz.api_requests import (
    RecentReplies,
    RequestGenerator,
    may_write,
)
from orchestrator.verification.real_fuzz.draw import Mix
from paxos.rng import Rng
from paxos.runner.multi.kv_interface import KvReply

OPERATIONS: Final = ("range", "txn", "lease", "watch")

_REQUESTS_PER_STREAM: Final = 8
_REPEAT_PERCENT: Final = 20
"""How often a write in a session is sent again although it was answered."""


class ApiClients:
    """The state that all clients share.

    Args:
        max_bytes: the size of a batch.
    """

    def __init__(self, log: ApiLog, max_bytes: int) -> None:
        self.log = log
        self._max_bytes = max_bytes
        self._seen = RecentReplies()
        self._lock = threading.RLock()
        self._streams: dict[str, WatchStream] = {}
        self._free_sessions: list[str] = []
        self._session_numbers = itertools.count(1)
        self._numbers = itertools.count(1)

    @contextlib.contextmanager
    def session(self) -> Iterator[tuple[str, int]]:
        """Lend a session with its next number. The store never forgets one, so they are reused."""
        with self._lock:
            free = self._free_sessions
            name = free.pop() if free else f"fuzz-{next(self._session_numbers)}"
            number = next(self._numbers)
        yield name, number
        self._free_sessions.append(name)

    def send(
        self, op: str, attempts: Sequence[tuple[str, float]], rng: Rng, mix: Mix
    ) -> list[KvReply]:
        """Send one of :data:`OPERATIONS`, and return the outcome of each attempt.

        Args:
            attempts: nodes with their timeouts. Only a write in a session goes to more than one.
        """
        generator = RequestGenerator(rng, mix, self._seen, self._max_bytes)
        if op == "watch":
            return [self._watch(generator, *attempts[0])]
        method, requests = {
            "range": generator.read,
            "txn": generator.write,
            "lease": generator.lease,
        }[op]()
        has_session = may_write(method, requests[0]) and rng.percent(mix.session_percent)
        outcomes = []
        with self.session() as (session, number):
            session_fields: dict[str, Any] = (
                {"session": session, "number": number} if has_session else {}
            )
            for node, timeout_s in attempts if has_session else attempts[:1]:
                ended = self.log.call(node, method, requests, timeout_s, **session_fields)
                outcomes.append(ended.summary)
                for reply in ended.replies:
                    self._seen.add(reply)
                if outcomes[-1].outcome != "unknown" and not rng.percent(_REPEAT_PERCENT):
                    break
        return outcomes

    def stream(self, node: str) -> WatchStream:
        """Return the watch stream to a node, which is a new one if the last has ended."""
        with self._lock:
            if node in self._streams and self._streams[node].has_ended:
                self._streams.pop(node).close()
            if node not in self._streams:
                self._streams[node] = WatchStream(self.log, node)
            return self._streams[node]

    def close(self) -> None:
        """End all streams."""
        while self._streams:
            self._streams.popitem()[1].close()

    def _watch(self, generator: RequestGenerator, node: str, timeout_s: float) -> KvReply:
        with self._lock:
            if (stream := self.stream(node)).request_count >= _REQUESTS_PER_STREAM:
                stream.close()
                stream = self.stream(node)
            stream.send(generator.watch())
        if not stream.wait(lambda s: s.is_answered, timeout_s):
            return KvReply("unknown", error_code="DEADLINE_EXCEEDED")
        return KvReply("unknown", error_code="UNAVAILABLE") if stream.has_ended else KvReply("ok")
