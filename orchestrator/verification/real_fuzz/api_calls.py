"""Calls to etcd's API that log every request, reply and status, for the checker.

To fuzz a new call, add its reply class here, and draw it in ``api_requests.py``, where
``may_write`` lists the writes. The checker in ``paxos/checker/multi/api/`` must then know it. Add
it to ``_OF_NODE`` in ``rules.py`` if the node answers alone, and otherwise to ``reference.py`` and
``validation.py``.
"""

import contextlib
import threading
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from queue import SimpleQueue
from typing import Any, Final

import grpc
from google.protobuf.message import Message

from node.multi.etcd_api import kv_names
from node.wire import kv_pb2 as kv
from node.wire import kv_streams_pb2 as streams
from paxos.events import Event, event_id_of
from paxos.multi_protocol.data import data_of, packed
from paxos.multi_protocol.recorder import logged_data
from paxos.runner.multi.kv_interface import KvReply

_REPLY_CLASSES: Final[dict[str, type[Message]]] = {
    kv_names.RANGE: kv.RangeResponse,
    kv_names.PUT: kv.PutResponse,
    kv_names.DELETE_RANGE: kv.DeleteRangeResponse,
    kv_names.TXN: kv.TxnResponse,
    kv_names.STATUS: kv.StatusResponse,
    kv_names.ALARM: kv.AlarmResponse,
    kv_names.MEMBER_LIST: kv.MemberListResponse,
    kv_names.LEASE_GRANT: streams.LeaseResponse,
    kv_names.LEASE_REVOKE: streams.LeaseResponse,
    kv_names.LEASE_KEEP_ALIVE: streams.LeaseResponse,
    kv_names.LEASE_TIME_TO_LIVE: streams.LeaseTimeToLiveResponse,
    kv_names.LEASE_LEASES: streams.LeaseLeasesResponse,
    kv_names.WATCH: streams.WatchResponse,
}
_MAX_TEXT_LENGTH: Final = 240
_NO_WATCH: Final = -1


@dataclass(frozen=True, slots=True)
class Ended:
    """A call that has ended. ``status`` is gRPC's object, which has the code and the metadata."""

    replies: list[Any]
    status: Any

    @property
    def summary(self) -> KvReply:
        """The call's outcome."""
        code = self.status.code().name
        has_failed = (kv_names.OUTCOME_KEY, "failed") in (self.status.trailing_metadata() or ())
        outcome = "ok" if code == "OK" else "failed" if has_failed else "unknown"
        return KvReply(outcome, error_code=code)


def start_call(channel: Any, method: str, requests: Iterable[Message], **options: Any) -> Any:
    """Begin a call. On the wire, a unary call is a stream with one request and one reply."""
    send = channel.stream_stream(method, None, _REPLY_CLASSES[method].FromString)
    return send((request.SerializeToString() for request in requests), **options)


class ApiLog:
    """The calls of one run, from any thread.

    Args:
        channel: returns the channel to a node.
        write: logs an event of the orchestrator.
    """

    def __init__(self, channel: Callable[[str], Any], write: Callable[..., Event]) -> None:
        self.channel = channel
        self._write = write
        self._lock = threading.Lock()
        self.call_count = 0

    def next_number(self) -> int:
        """Return the number of a new call."""
        with self._lock:
            self.call_count += 1
            return self.call_count

    def call(
        self,
        node: str,
        method: str,
        requests: Sequence[Message],
        timeout_s: float,
        **log_fields: Any,
    ) -> Ended:
        """Send requests, and wait for the end of the call.

        Args:
            log_fields: the fields ``session`` and ``number``, or ``invoked``, of ``api_requested``.
        """
        call = self.next_number()
        replies = list[Any]()
        causes = [
            self.log_request(call, node, method, request, **log_fields) for request in requests
        ]
        metadata = [(kv_names.CAUSE_KEY, log_fields.get("invoked", causes[0]))]
        if "session" in log_fields:
            metadata.append((kv_names.SESSION_KEY, log_fields["session"]))
            metadata.append((kv_names.NUMBER_KEY, str(log_fields["number"])))
        stream = start_call(
            self.channel(node), method, requests, timeout=timeout_s, metadata=metadata
        )
        self.read(call, stream, replies.append)
        return Ended(replies, stream)

    def log_request(
        self, call: int, node: str, method: str, request: Message, **log_fields: Any
    ) -> str:
        """Log a request that is about to be sent, and return the event's ID."""
        fields = {"to": node, "method": method.rpartition("/")[2], "request": _logged(request)}
        return event_id_of(self._write("api_requested", call=call, **fields, **log_fields))

    def read(self, call: int, stream: Any, on_reply: Callable[[Any], None]) -> None:
        """Log a call's replies as they arrive, and then its end."""
        with contextlib.suppress(grpc.RpcError):
            for reply in stream:
                self._write("api_replied", call=call, reply=_logged(reply))
                on_reply(reply)
        metadata = dict(stream.trailing_metadata() or ())
        revision = metadata.get(kv_names.REVISION_KEY, "")
        fields = {
            "code": stream.code().name,
            "text": (stream.details() or "")[:_MAX_TEXT_LENGTH],
            "outcome": metadata.get(kv_names.OUTCOME_KEY),
            "revision": revision.isdecimal() and int(revision),
        }
        self._write("api_ended", call=call, **{name: v for name, v in fields.items() if v})


class WatchStream:
    """An open watch stream, which a thread of its own reads.

    Attributes:
        positions: the revision that each open watch has reached, by its ID.
        progress: the revision in the last reply to a progress request.
    """

    def __init__(self, log: ApiLog, node: str) -> None:
        self.node = node
        self.positions: dict[int, int] = {}
        self.progress = 0
        self.request_count = 0
        self.has_ended = False
        self._log = log
        self._call = log.next_number()
        self._creating_count = 0
        self._cancelling: set[int] = set()
        self._changed = threading.Condition()
        self._requests: SimpleQueue[Message | None] = SimpleQueue()
        self._stream = start_call(log.channel(node), kv_names.WATCH, iter(self._requests.get, None))
        self._reader = threading.Thread(target=self._read, daemon=True)

    @property
    def is_answered(self) -> bool:
        """Whether each request to create or cancel a watch has its reply."""
        return self._creating_count <= 0 and not self._cancelling

    def send(self, request: streams.WatchRequest) -> None:
        """Send a request without waiting for its reply."""
        with self._changed:
            self._log.log_request(self._call, self.node, kv_names.WATCH, request)
            self._creating_count += request.HasField("create_request")
            if request.HasField("cancel_request"):
                self._cancelling |= self.positions.keys() & {request.cancel_request.watch_id}
            self._requests.put(request)
            self.request_count += 1
            if self.request_count == 1:
                self._reader.start()

    def wait(self, is_done: Callable[[WatchStream], bool], timeout_s: float) -> bool:
        """Wait until a condition holds or the stream has ended. Return false after the timeout."""
        with self._changed:
            return self._changed.wait_for(lambda: self.has_ended or is_done(self), timeout_s)

    def close(self) -> None:
        """End the stream, and wait until its end is logged."""
        self._stream.cancel()
        self._requests.put(None)
        if self.request_count:
            self._reader.join()

    def _read(self) -> None:
        try:
            self._log.read(self._call, self._stream, self._on_reply)
        finally:
            with self._changed:
                self.has_ended = True
                self._changed.notify_all()

    def _on_reply(self, reply: streams.WatchResponse) -> None:
        with self._changed:
            self._creating_count -= reply.created
            if reply.canceled:
                self.positions.pop(reply.watch_id, None)
                self._cancelling.discard(reply.watch_id)
            elif reply.watch_id == _NO_WATCH:
                self.progress = reply.header.revision
            else:
                self.positions[reply.watch_id] = reply.header.revision
            self._changed.notify_all()


def _logged(message: Message) -> Event:
    """Return every field that a message has, so that a new field cannot be overlooked."""

    def logged(field: Any, value: Any) -> Any:
        if isinstance(value, Message):
            return _logged(value)
        if isinstance(value, bytes):
            is_stored = isinstance(message, kv.KeyValue) and field.name == "value"
            return logged_data(data_of(value)) if is_stored else packed(data_of(value))
        if not isinstance(value, int | str):
            return [logged(field, element) for element in value]
        enum_value = field.enum_type and field.enum_type.values_by_number.get(value)
        return enum_value.name if enum_value else value

    return {field.name: logged(field, value) for field, value in message.ListFields()}
