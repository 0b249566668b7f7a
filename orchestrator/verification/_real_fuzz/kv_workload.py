"""The workload of a Multi-Paxos run: reads and writes of a few keys, retried at other nodes."""

import itertools
import threading
from collections.abc import Sequence
from dataclasses import replace
from queue import SimpleQueue
from typing import Final

from orchestrator.backends._multi.client import call_store, replica_state
from orchestrator.backends.rpc import Clients, at_once
from orchestrator.results.journal import Journal
from paxos.chance import Chance
from paxos.events import line_id
from paxos.lab._multi.kv_interface import KvReply, KvRequest
from paxos.lab._multi.kv_operations import as_call, reply_fields, request_fields
from paxos.lab._multi.workload import OPERATIONS
from paxos.scenario._multi.actions import Request

SETTINGS: Final = {"checkpoint_slot_count": 10, "election_timeout_ms": 200}
"""Node settings under which even a short fault causes an election or a snapshot transfer."""

_KEYS: Final = ("k1", "k2", "k3")
_ATTEMPT_COUNT: Final = 3
_TIMEOUTS_MS: Final = (100, 1_000)
"""The range of a call's timeout. After a short timeout, the retry races with the first attempt."""
_HEALED_TIMEOUT_S: Final = 10.0
"""Longer than the longest election timeout, because elections run only while a client waits."""


class KvRequests:
    """Puts, gets, deletes and compare-and-swaps, with unique values. Implements ``Workload``."""

    goal = "every node answered a request, and applied the last slot"
    instance_count = 0

    def __init__(self, members: Sequence[str], rpc: Clients, journal: Journal) -> None:
        self._members = members
        self._rpc = rpc
        self._journal = journal
        self._lock = threading.Lock()
        self._numbers = itertools.count(1)
        self._call_count = self._session_count = 0
        self._free_sessions: list[str] = []
        self._seen: dict[str, str | None] = {}
        self._unanswered = list(members)

    @property
    def extent(self) -> str:
        """The number of calls so far, which includes retries."""
        return f"{self._call_count:,} calls"

    def request(self, node: str, chance: Chance) -> str:
        """Send a random request. Until it is answered, repeat it at a few other nodes."""
        first = self._members.index(node)
        nodes = [*self._members[first:], *self._members[:first]][:_ATTEMPT_COUNT]
        attempts = [(one, chance.between(*_TIMEOUTS_MS) / 1000) for one in nodes]
        return self._send(chance.among(OPERATIONS), chance.among(_KEYS), attempts)

    def request_decision(self, node: str) -> str:
        """Put a new value."""
        return self._send("put", _KEYS[0], [(node, _HEALED_TIMEOUT_S)])

    def finish(self) -> tuple[int, str]:
        """Write at each node until it answers. Then compare the slots that the nodes applied."""
        nodes = self._unanswered
        outcomes = zip(nodes, at_once(self.request_decision, nodes), strict=True)
        self._unanswered = [node for node, outcome in outcomes if outcome != "chosen"]
        if self._unanswered:
            # The caller treats a falling count as progress. The factor 2**64 exceeds any number of
            # missing slots, so the count also falls when it switches to counting slots below.
            return len(self._unanswered) * 2**64, f"a reply from {', '.join(self._unanswered)}"
        applied = {node: replica_state(self._rpc, node).applied_slot for node in self._members}
        last = max(applied.values())
        return sum(last - slot for slot in applied.values()), "; ".join(
            f"slot {last:,} at {node}, which has applied slot {slot:,}"
            for node, slot in applied.items()
            if slot < last
        )

    def _send(self, op: str, key: str, attempts: Sequence[tuple[str, float]]) -> str:
        """Try each node with its timeout until one answers, and return the request's outcome."""
        with self._lock:
            # The store never forgets a session, so sessions are reused.
            if not self._free_sessions:
                self._session_count += 1
                self._free_sessions.append(f"fuzz-{self._session_count}")
            session, number = self._free_sessions.pop(), next(self._numbers)
            expected = self._seen.get(key) if op == "cas" else None
        value = f"v{number}" if op in {"put", "cas"} else None
        request = as_call(Request(op, key, value, expected))
        if op != "get":
            request = replace(request, session=session, number=number)
        replies = []
        for node, timeout_s in attempts:
            replies.append(self._call(session, replace(request, node=node, timeout_s=timeout_s)))
            if replies[-1].outcome == "ok":
                break
        reply = replies[-1]
        with self._lock:
            self._free_sessions.append(session)
            if reply.outcome == "ok":
                self._seen[key] = value if op != "get" and reply.status == "ok" else reply.value
        return _outcome_of(replies)

    def _call(self, client: str, request: KvRequest) -> KvReply:
        with self._lock:
            self._call_count += 1
            operation = self._call_count
        invoked = self._journal.write(
            "command_invoked", operation=operation, client=client, **request_fields(request)
        )
        replies: SimpleQueue[KvReply] = SimpleQueue()
        call_store(self._rpc, request, line_id(invoked), replies.put)
        reply = replies.get()
        self._journal.write(
            "command_completed", operation=operation, outcome=reply.outcome, **reply_fields(reply)
        )
        return reply


def _outcome_of(replies: Sequence[KvReply]) -> str:
    """Return the outcome of a request from the replies to all of its attempts."""
    if replies[-1].outcome == "ok":
        return "chosen"
    if all(reply.error_code == "UNAVAILABLE" for reply in replies):
        return "unavailable"
    return "unknown" if any(reply.outcome == "unknown" for reply in replies) else "failed"
