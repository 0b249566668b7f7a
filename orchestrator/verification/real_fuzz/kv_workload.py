"""The workload of a Multi-Paxos run: reads and writes of a few keys, retried at other nodes."""

import itertools
import threading
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from orchestrator.backends.multi import kv_client
from orchestrator.backends.multi.client import replica_state
from orchestrator.backends.rpc import Clients
from orchestrator.results.journal import Journal
from orchestrator.utils.threads import at_once
from orchestrator.verification.real_fuzz.api_calls import ApiLog
from orchestrator.verification.real_fuzz.api_clients import OPERATIONS as API_OPERATIONS
from orchestrator.verification.real_fuzz.api_clients import ApiClients
from orchestrator.verification.real_fuzz.draw import Mix
from orchestrator.verification.real_fuzz.kv_texts import draw_key, draw_value
from orchestrator.verification.real_fuzz.wire_audit import WireAudit
from paxos.events import Event, event_id_of
from paxos.events.multi.slots import slot_name
from paxos.multi_protocol.commands import COMPARED
from paxos.rng import Rng
from paxos.runner.multi.kv_interface import KvReply, KvRequest
from paxos.runner.multi.kv_operations import reply_fields, request_fields

_WEIGHTS: Final = {
    "put": 4,
    "get": 3,
    "cas": 2,
    "delete": 1,
    "range": 2,
    "txn": 5,
    "lease": 2,
    "watch": 1,
}
_CAS_DELETE_PERCENT: Final = 20
_ATTEMPT_COUNT: Final = 3
_TIMEOUTS_MS: Final = (100, 1_000)
"""The range of a call's timeout. After a short timeout, the retry races with the first attempt."""
_HEALED_TIMEOUT_S: Final = 10.0
"""Longer than the longest election timeout, because elections run only while a client waits."""


class KvRequests:
    """Reads and writes of the store. Implements ``Workload``.

    Args:
        max_bytes: the size of a batch.

    Attributes:
        mix: the requests that the clients send from now on.
        audit: receives the replies to simple requests on one key.
        api: sends all other requests.
    """

    goal = "every node answered a request, and applied the last slot"
    instance_count = 0

    def __init__(
        self, members: Sequence[str], rpc: Clients, journal: Journal, max_bytes: int
    ) -> None:
        self.mix = Mix()
        self.audit = WireAudit()
        self.api = ApiClients(ApiLog(rpc.channel, journal.write), max_bytes)
        self._members = members
        self._rpc = rpc
        self._journal = journal
        self._lock = threading.Lock()
        self._numbers = itertools.count(1)
        self._call_count = 0
        self._last_values: dict[str, str | None] = {}
        self._revisions: dict[str, int] = {}
        self._unanswered = list(members)

    @property
    def extent(self) -> str:
        """The number of calls so far, which includes retries."""
        return f"{self.api.log.call_count:,} calls"

    def request(self, node: str, rng: Rng) -> str:
        """Send a random request. Until it is answered, repeat it at a few other nodes."""
        first = self._members.index(node)
        nodes = [*self._members[first:], *self._members[:first]][:_ATTEMPT_COUNT]
        attempts = [(target, rng.between(*_TIMEOUTS_MS) / 1000) for target in nodes]
        mix = self.mix
        op = rng.among([name for name in mix.operations for _ in range(_WEIGHTS[name])])
        if op in API_OPERATIONS:
            return _outcome_of(self.api.send(op, attempts, rng, mix))
        key = draw_key(rng, mix)
        with self._lock:
            number = next(self._numbers)
        request = KvRequest("", op, key, 0.0)
        if op == "put" or (op == "cas" and not rng.percent(_CAS_DELETE_PERCENT)):
            request = replace(request, value=draw_value(rng, mix, number))
        if op == "cas":
            request = self._with_comparison(request, rng)
        if op == "get":
            return self._send(request, attempts)
        if rng.percent(mix.session_percent):
            return self._send(request, attempts, has_session=True)
        # Without a session, a repeat would be another write.
        return self._send(request, attempts[:1])

    def request_decision(self, node: str) -> str:
        """Delete a key without a session. That needs a slot, but no room in the store."""
        return self._send(KvRequest("", "delete", "k1", 0.0), [(node, _HEALED_TIMEOUT_S)])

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
            f"slot {slot_name(last)} at {node}, which has applied slot {slot_name(slot)}"
            for node, slot in applied.items()
            if slot < last
        )

    def _with_comparison(self, request: KvRequest, rng: Rng) -> KvRequest:
        """Give a ``cas`` a comparison that has a fair chance to succeed."""
        with self._lock:
            value = self._last_values.get(request.key)
            revision = self._revisions.get(request.key, 0)
        compare = rng.among(("value", "value", *COMPARED))
        if value is None:
            return replace(request, compare=rng.among(COMPARED[1:]), expected=0)
        expected: dict[str, str | int] = {"value": value, "version": rng.between(1, 3)}
        return replace(request, compare=compare, expected=expected.get(compare, revision))

    def _send(
        self,
        request: KvRequest,
        attempts: Sequence[tuple[str, float]],
        *,
        has_session: bool = False,
    ) -> str:
        """Try each node with its timeout until one answers, and return the request's outcome."""
        replies = []
        with self.api.session() as (session, number):
            if has_session:
                request = replace(request, session=session, number=number)
            for node, timeout_s in attempts:
                attempt = replace(request, node=node, timeout_s=timeout_s)
                replies.append(self._call(session, attempt))
                if replies[-1].outcome == "ok":
                    break
        reply = replies[-1]
        with self._lock:
            if reply.outcome == "ok" and request.op != "get" and reply.status == "ok":
                self._last_values[request.key] = request.value
                self._revisions[request.key] = reply.revision or 0
            elif reply.outcome == "ok":
                self._last_values[request.key] = reply.value
        return _outcome_of(replies)

    def _call(self, client: str, request: KvRequest) -> KvReply:
        with self._lock:
            self._call_count += 1
            operation = self._call_count
        invoked = self._journal.write(
            "command_invoked", operation=operation, client=client, **request_fields(request)
        )
        reply = self._exchange(request, invoked)
        self.audit.add_reply(request, reply)
        self._journal.write(
            "command_completed", operation=operation, outcome=reply.outcome, **reply_fields(reply)
        )
        return reply

    def _exchange(self, request: KvRequest, invoked: Event) -> KvReply:
        session_fields = {name: invoked[name] for name in ("session", "number") if name in invoked}
        method, message = kv_client.encode(request)
        ended = self.api.log.call(
            request.node,
            method,
            [message],
            request.timeout_s,
            invoked=event_id_of(invoked),
            **session_fields,
        )
        data = b"".join(reply.SerializeToString() for reply in ended.replies)
        return kv_client.reply_of(request, ended.status, lambda: data)


def _outcome_of(replies: Sequence[KvReply]) -> str:
    """Return the outcome of a request from the replies to all of its attempts."""
    if any(reply.outcome == "ok" for reply in replies):
        return "chosen"
    if all(reply.error_code == "UNAVAILABLE" for reply in replies):
        return "unavailable"
    return "unknown" if any(reply.outcome == "unknown" for reply in replies) else "failed"
