"""The clients of a store: the requests that they send, and what each reply means."""

import itertools
import json
from collections import defaultdict
from collections.abc import Iterator
from typing import Any, Final

from orchestrator.trial._kv.protocol import ProtocolError, quoted
from paxos.checker._registers.history import Function, Operation, Status, Value, as_value

_KEY_DOES_NOT_EXIST: Final = 20
_PRECONDITION_FAILED: Final = 22
_DEFINITE_CODES: Final = frozenset({1, 10, 11, 12, 14, 20, 21, 22, 30})
"""The error codes which promise that the request had no effect, and never will."""
_VALUE_LIMIT: Final = 1 << 63


class Clients:
    """As many clients as are needed for each to have at most one request open.

    A reply counts however late it comes, so a slow node is never taken for a faulty one.
    Each write and cas stores a value of its own, so a read shows which of them it saw.

    Attributes:
        operations: all requests, in the order in which they were sent.
        answered: the requests with a definite answer, in the order of the replies.
        uncoded_count: the number of error replies without an integer code.
        last_error: the most recent error reply that said nothing about a key, as JSON.
    """

    def __init__(self, numbers: Iterator[int]) -> None:
        self.operations: list[Operation] = []
        self.answered: list[Operation] = []
        self.uncoded_count = 0
        self.last_error = ""
        self._numbers = numbers
        # Some programs take 0 for a missing value, and c0 sends `init`.
        self._values, self._new_clients = itertools.count(1), itertools.count(1)
        self._idle: defaultdict[str, list[int]] = defaultdict(list)
        self._open: dict[tuple[str, Value], Operation] = {}
        self._last_seen: dict[Value, Value] = {}
        self._has_written = False

    def request(self, node: str, f: Function, key: int, now_ns: int) -> dict[str, Any]:
        """Record a new request, and return its message."""
        if f == "cas" and key not in self._last_seen:
            f = "write"
        process = self._idle[node].pop() if self._idle[node] else next(self._new_clients)
        operation = Operation(process=process, node=node, f=f, key=key, start=now_ns)
        client, number = f"c{process}", next(self._numbers)
        body: dict[str, Value] = {"type": f, "msg_id": number, "key": key}
        if f == "write":
            operation.value = body["value"] = next(self._values)
        elif f == "cas":
            operation.expected = body["from"] = self._last_seen[key]
            operation.value = body["to"] = next(self._values)
        self._has_written |= f != "read"
        self.operations.append(operation)
        self._open[client, number] = operation
        return {"src": client, "dest": node, "body": body}

    def on_reply(self, client: object, body: dict[str, Any], now_ns: int) -> bool:
        """Record a reply from any node, and return whether a client was waiting for it.

        Raises:
            ProtocolError: a read returned something that cannot be a value of this test.
        """
        operation = self._open.pop((str(client), as_value(body.get("in_reply_to"))), None)
        if not operation:
            return False
        if body.get("type") != f"{operation.f}_ok":
            operation.status = self._error(operation.f, body)
        elif operation.f == "read":
            operation.value = self._value_read(operation.key, as_value(body.get("value")))
            operation.status = Status.NO_KEY if operation.value is None else Status.OK
        else:
            operation.status = Status.OK
        operation.end = now_ns
        if operation.status is Status.OK:
            self._last_seen[operation.key] = operation.value
        # After an indefinite error the request may still run, so its client is never used again.
        if operation.status is not Status.UNKNOWN:
            self.answered.append(operation)
            self._idle[operation.node].append(operation.process)
        return True

    def _value_read(self, key: Value, value: Value) -> Value:
        if value is None:
            return None
        if not self._has_written:
            raise ProtocolError(
                f"returned {quoted(json.dumps(value))} for key {key} before anything was written. "
                "A new node must start empty, so keep its files in its working directory. For a "
                "missing key, reply with error 20."
            )
        if not isinstance(value, int) or abs(value) >= _VALUE_LIMIT:
            raise ProtocolError(
                f"returned {quoted(json.dumps(value))} for key {key}, but clients write only small "
                "integers. Return a value as it was written."
            )
        return value

    def _error(self, f: Function, body: dict[str, Any]) -> Status:
        code = as_value(body.get("code")) if body.get("type") == "error" else None
        if code == _KEY_DOES_NOT_EXIST and f != "write":
            return Status.NO_KEY
        if code == _PRECONDITION_FAILED and f == "cas":
            return Status.MISMATCH
        self.last_error = quoted(
            json.dumps({name: body[name] for name in ("type", "code", "text") if name in body})
        )
        self.uncoded_count += not isinstance(code, int)
        return Status.FAILED if code in _DEFINITE_CODES else Status.UNKNOWN
