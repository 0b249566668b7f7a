"""The clients of a store: the requests that they send, and what each reply means."""

import itertools
import json
import statistics
from collections import Counter, defaultdict, deque
from typing import Any, Final

from orchestrator.trial.kv.protocol import ProtocolError, quoted
from paxos.checker.registers.history import Function, Operation, Status, Value, as_value

_KEY_DOES_NOT_EXIST: Final = 20
_PRECONDITION_FAILED: Final = 22
_DEFINITE_CODES: Final = frozenset({1, 10, 11, 12, 14, 20, 21, 22, 30})
"""The error codes which promise that the request had no effect, and never will."""
_UNSERVED_CODES: Final = frozenset({0, 11, 13})
"""Timeout, temporarily unavailable, and crash. Any other error may mean that a key is missing."""
_VALUE_LIMIT: Final = 1 << 63
FIRST_VALUE: Final = 900_001
"""The values are unlike a program's own numbers, so a search for one finds only that write."""
_NEVER_WRITTEN: Final = FIRST_VALUE - 1
_TIMEOUT_RANGE_S: Final = (0.1, 5.0)


class StoreClients:
    """As many clients as are needed for each to have at most one request open.

    A reply counts however late it comes, so a slow node is never taken for a faulty one.
    Each write and cas stores a value of its own, so a read shows which of them it saw.
    As in Maelstrom, each client numbers its requests from 1, so a ``msg_id`` alone is not unique.

    Attributes:
        operations: all requests, in the order in which they were sent.
        answered: the requests with a definite answer, in the order of the replies.
        uncoded_count: the number of error replies without an integer code.
        last_errors: for each code, the time and text of the most recent error reply that said
            nothing about a key.
        last_reply_ns: when a request to each node was last answered.
        unread_keys: the keys that must still be read, each with the time at which a write to it
            was last sent or acknowledged. Only a read that starts after that time counts.
    """

    def __init__(self, *, started_empty: bool = False) -> None:
        self.operations: list[Operation] = []
        self.answered: list[Operation] = []
        self.uncoded_count = 0
        self.last_errors: dict[Value, tuple[int, str]] = {}
        self.last_reply_ns: Counter[str] = Counter()
        self.unread_keys: dict[Value, int] = {}
        self._latencies_s = deque([0.1], maxlen=20)
        # c0 sends `init`.
        self._request_counts: Counter[str] = Counter()
        self._values = itertools.count(FIRST_VALUE)
        self._new_clients = itertools.count(1)
        self._idle: defaultdict[str, list[int]] = defaultdict(list)
        self._open: dict[tuple[str, Value], Operation] = {}
        self._last_seen: dict[Value, Value] = {}
        self._writes: dict[Value, Operation] = {}
        # For each key, the first answer that showed or set its state.
        self._first_answers: dict[Value, Operation] = {}
        self._started_empty = started_empty

    @property
    def timeout_s(self) -> float:
        """How long a client waits before it leaves a request open. It follows the store's speed."""
        shortest_s, longest_s = _TIMEOUT_RANGE_S
        return min(longest_s, max(shortest_s, 5 * statistics.median(self._latencies_s)))

    def has_seen_value(self, key: Value) -> bool:
        """Return whether a reply has shown a value of this key, which a cas can then expect."""
        return key in self._last_seen

    def request(self, node: str, f: Function, key: Value, now_ns: int) -> dict[str, Any]:
        """Record a new request, and return its message."""
        process = self._idle[node].pop() if self._idle[node] else next(self._new_clients)
        operation = Operation(process=process, node=node, f=f, key=key, start=now_ns)
        client = f"c{process}"
        number = self._request_counts[client] + 1
        self._request_counts[client] = number
        body: dict[str, Value] = {"type": f, "msg_id": number, "key": key}
        if f == "write":
            operation.value = next(self._values)
            body["value"] = operation.value
        elif f == "cas":
            operation.expected = self._last_seen.get(key, _NEVER_WRITTEN)
            body["from"] = operation.expected
            operation.value = next(self._values)
            body["to"] = operation.value
        if f != "read":
            self._writes[operation.value] = operation
            self.unread_keys[key] = now_ns
        self.operations.append(operation)
        self._open[client, number] = operation
        return {"src": client, "dest": node, "body": body}

    def on_reply(self, client: object, body: dict[str, Any], now_ns: int) -> bool:
        """Record a reply from any node, and return whether a client was waiting for it.

        Raises:
            ProtocolError: it is no valid reply to a request that was sent.
        """
        if not (operation := self._request_of(str(client), body)):
            return False
        if body["type"] == "error":
            operation.status = self._error(operation.f, body, now_ns)
        elif operation.f == "read":
            operation.value = self._value_read(operation, as_value(body.get("value")))
            operation.status = Status.NO_KEY if operation.value is None else Status.OK
        else:
            operation.status = Status.OK
        operation.end = now_ns
        self.last_reply_ns[operation.node] = now_ns
        if operation.status not in {Status.FAILED, Status.UNKNOWN}:
            self._latencies_s.append((now_ns - operation.start) / 1e9)
        if operation.status in {Status.OK, Status.NO_KEY}:
            self._first_answers.setdefault(operation.key, operation)
        # Only the first keys count, because an earlier run may not have reached the later ones.
        is_first = not self._last_seen or operation.key == self.operations[0].key
        self._started_empty |= operation.status is Status.NO_KEY and is_first
        if operation.status is Status.OK:
            self._last_seen[operation.key] = operation.value
        self._update_unread_keys(operation, as_value(body.get("code")), now_ns)
        # After an indefinite error the request may still run, so its client is never used again.
        if operation.status is not Status.UNKNOWN:
            self.answered.append(operation)
            self._idle[operation.node].append(operation.process)
        return True

    def _update_unread_keys(self, answered: Operation, code: Value, now_ns: int) -> None:
        # As in Maelstrom, a store may choose its own error for a key that need not exist.
        may_be_missing = not self.has_seen_value(answered.key) and code not in _UNSERVED_CODES
        is_read = answered.has_seen or may_be_missing
        if answered.f != "read":
            if answered.status is Status.OK:
                self.unread_keys[answered.key] = now_ns
        elif is_read and answered.start > self.unread_keys.get(answered.key, now_ns):
            del self.unread_keys[answered.key]

    def _request_of(self, client: str, body: dict[str, Any]) -> Operation | None:
        """Close and return the request that a reply answers, unless it was answered before."""
        if client not in self._request_counts:
            raise ProtocolError(
                f"sent a message to `{quoted(client)}`, which is no node or client."
            )
        number = as_value(body.get("in_reply_to"))
        if not isinstance(number, int) or not 1 <= number <= self._request_counts[client]:
            raise ProtocolError(
                f"sent {client} a reply whose in_reply_to is missing, or is not the msg_id of a "
                "request from that client."
            )
        if not (operation := self._open.pop((client, number), None)):
            return None
        if body.get("type") not in (wanted := (f"{operation.f}_ok", "error")):
            raise ProtocolError(f"answered a {operation.f} with neither {' nor '.join(wanted)}.")
        if body["type"] == "read_ok" and "value" not in body:
            raise ProtocolError("sent read_ok without a value. For a missing key, send error 20.")
        return operation

    def _value_read(self, read: Operation, value: Value) -> Value:
        if value is None:
            return None
        returned = f"returned {quoted(json.dumps(value))} for key {read.key}"
        if self._writes and (not isinstance(value, int) or abs(value) >= _VALUE_LIMIT):
            raise ProtocolError(
                f"{returned}, but clients write only integers. Return a value as it was written."
            )
        if self._may_be_left_over(read, value):
            raise ProtocolError(
                f"{returned} before anything was written to that key. A new node must start "
                "empty, so keep its files in its working directory, and not in a directory that "
                "nodes or runs share. For a missing key, reply with error 20."
            )
        return value

    def _may_be_left_over(self, read: Operation, value: Value) -> bool:
        """Return whether data from an earlier run is the likely source of a read's value."""
        first = self._first_answers.get(read.key)
        if first and first.precedes(read):
            return False
        if not (write := self._writes.get(value)):
            return True
        # Every run writes the same numbers. The value of another key or of a failed write
        # therefore proves a mistake only in a store that is known to have started empty.
        return not (self._started_empty or (write.key == read.key and write.may_write))

    def _error(self, f: Function, body: dict[str, Any], now_ns: int) -> Status:
        code = as_value(body.get("code"))
        if code == _KEY_DOES_NOT_EXIST and f != "write":
            return Status.NO_KEY
        if code == _PRECONDITION_FAILED and f == "cas":
            return Status.MISMATCH
        fields = {name: body[name] for name in ("type", "code", "text") if name in body}
        self.last_errors[code] = now_ns, quoted(json.dumps(fields))
        self.uncoded_count += not isinstance(code, int)
        return Status.FAILED if code in _DEFINITE_CODES else Status.UNKNOWN
