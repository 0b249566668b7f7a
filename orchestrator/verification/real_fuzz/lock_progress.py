"""The last phase of a Multi-Paxos run: on the healed cluster, leases end and watches catch up.

The clients also send requests of all kinds here, because under faults most rounds have only some
kinds, and many requests get no reply.
"""

import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Final

from google.protobuf.message import Message

from node.multi.etcd_api import kv_names
from node.wire import kv_pb2 as kv
from node.wire import kv_streams_pb2 as streams
from orchestrator.utils.threads import at_once
from orchestrator.verification.real_fuzz.api_calls import WatchStream
from orchestrator.verification.real_fuzz.api_clients import ApiClients
from orchestrator.verification.real_fuzz.api_requests import RESERVED_LEASES
from orchestrator.verification.real_fuzz.draw import Mix
from paxos.rng import Rng

GOAL: Final = "an abandoned lease ended on time, and every open watch caught up"

_OPERATIONS: Final = (*["txn"] * 4, "range", "range", "lease", "lease", "watch")
_MIX: Final = Mix(texts="unusual", session_percent=30)
_TIMEOUT_S: Final = 10.0
_CLIENT_COUNT: Final = 3
_TTL_S: Final = 2
_POLL_S: Final = 0.2
_MAX_POLL_COUNT: Final = 50
"""A lease is late after this many replies. A clock would also count a stall of the machine."""
_LONG_STREAM_COUNT: Final = 80
_LAST_KEY: Final = b"last"
_LAST_WATCH: Final = 1000
_LAST_WRITE_COUNT: Final = 2
"""Enough to reach the start of every watch."""


class NoProgress(Exception):
    """The healed cluster did not do what it guarantees. The message says what."""


class LockProgress:
    """The checks, which raise :class:`NoProgress`.

    Args:
        timeout_s: how long a node may take for any reply.
    """

    def __init__(
        self, clients: ApiClients, members: Sequence[str], seed: int, timeout_s: float
    ) -> None:
        self._clients = clients
        self._members = members
        self._timeout_s = timeout_s
        self._rng = Rng(seed)

    def send_random(self, count: int, rng: Rng) -> None:
        """Send requests of all kinds, one at a time. Stop early if the nodes stop answering."""
        for _ in range(count):
            attempts = [(rng.among(self._members), _TIMEOUT_S) for _ in range(2)]
            replies = self._clients.send(rng.among(_OPERATIONS), attempts, rng, _MIX)
            if replies[-1].error_code == "DEADLINE_EXCEEDED":
                return

    def perform(self, request_count: int) -> None:
        """Send about this many requests from several clients, and then do both checks."""
        self._empty_store()
        rngs = [Rng(self._rng.word()) for _ in range(_CLIENT_COUNT)]
        at_once(lambda rng: self.send_random(request_count // _CLIENT_COUNT, rng), rngs)
        self.check_lease()
        self.check_watches()

    def check_lease(self) -> None:
        """Require that a lease ends neither early nor much too late, while other requests go on."""
        lease, sent_s = self._grant()
        age_s = 0.0
        for _ in range(_MAX_POLL_COUNT):
            until_s = time.monotonic() + _POLL_S
            while time.monotonic() < until_s:
                self.send_random(1, self._rng)
            read = streams.LeaseTimeToLiveRequest(id=lease)
            has_ended = not self._call(kv_names.LEASE_TIME_TO_LIVE, read).granted_ttl
            age_s = time.monotonic() - sent_s
            if has_ended and age_s < _TTL_S:
                raise NoProgress(f"lease {lease:x} of {_TTL_S} s ended after {age_s:.1f} s")
            if has_ended:
                # A long stream must get all its replies. The ID 0 needs no slot.
                ids = [lease, *[0] * _LONG_STREAM_COUNT]
                self._call(kv_names.LEASE_KEEP_ALIVE, *(streams.LeaseId(id=id_) for id_ in ids))
                return
        raise NoProgress(f"lease {lease:x} of {_TTL_S} s still existed after {age_s:.1f} s")

    def check_watches(self) -> None:
        """Require that each node's stream reports a last write, and then that it is up to date.

        The checker compares that claim with the events of every watch on the stream.
        """
        self._empty_store()
        for node in self._members:
            for _ in self._attempts(f"{node} ended every new watch"):
                if self._catches_up(self._clients.stream(node)):
                    break

    def _catches_up(self, stream: WatchStream) -> bool:
        """Return false if the stream or the new watch has ended, as it may if its node lags."""

        def require(action: str, is_done: Callable[[WatchStream], bool]) -> None:
            if not stream.wait(is_done, self._timeout_s):
                raise NoProgress(f"{stream.node} did not {action} within {self._timeout_s:g} s")

        create = streams.WatchCreateRequest(key=_LAST_KEY, watch_id=_LAST_WATCH)
        stream.send(streams.WatchRequest(create_request=create))
        require("create or cancel a watch", lambda s: s.is_answered)
        for _ in range(_LAST_WRITE_COUNT):
            last = self._call(kv_names.PUT, kv.PutRequest(key=_LAST_KEY)).header.revision
        require("send a watch its change", lambda s: s.positions.get(_LAST_WATCH, last) >= last)
        if _LAST_WATCH not in stream.positions:
            return False
        stream.send(streams.WatchRequest(progress_request=streams.WatchProgressRequest()))
        require("bring its watches up to date", lambda s: s.progress >= last)
        return not stream.has_ended

    def _empty_store(self) -> None:
        self._call(kv_names.DELETE_RANGE, kv.DeleteRangeRequest(key=b"\0", range_end=b"\0"))

    def _grant(self) -> tuple[int, float]:
        """Return a new lease, and the time at which it was requested."""
        problem = "no lease was granted"
        for lease, _ in zip(RESERVED_LEASES, self._attempts(problem), strict=False):
            # The store may have reached its limit of leases.
            for old in self._call(kv_names.LEASE_LEASES, streams.LeaseLeasesRequest()).leases[:8]:
                self._try(kv_names.LEASE_REVOKE, old)
            sent_s = time.monotonic()
            if self._try(kv_names.LEASE_GRANT, streams.LeaseGrantRequest(ttl=_TTL_S, id=lease)):
                return lease, sent_s
        raise NoProgress(problem)

    def _call(self, method: str, *requests: Message) -> Any:
        attempts = self._attempts(f"no {method.rpartition('/')[2]} call succeeded")
        return next(filter(None, (self._try(method, *requests) for _ in attempts)))

    def _try(self, method: str, *requests: Message) -> Any:
        node = self._rng.among(self._members)
        replies = self._clients.log.call(node, method, requests, _TIMEOUT_S).replies
        return replies[-1] if len(replies) == len(requests) else None

    def _attempts(self, problem: str) -> Iterator[None]:
        """Yield for each attempt, and raise :class:`NoProgress` when the time is up."""
        until_s = time.monotonic() + self._timeout_s
        yield
        while time.monotonic() < until_s:
            time.sleep(_POLL_S)
            yield
        raise NoProgress(f"{problem} for {self._timeout_s:g} s")
