"""Transactions, leases and watches, sent as an external client of etcd's API would send them.

The log checker judges what the nodes logged. Each request here also checks one thing that only its
client can see.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, Final

import grpc
from google.protobuf.message import Message

from node._multi.etcd_api import kv_names
from node.wire import _kv_pb2 as kv
from node.wire import _kv_streams_pb2 as streams
from paxos.chance import Chance
from paxos.lab._multi.kv_interface import KvReply

OPERATIONS: Final = ("txn", "lease", "watch")

_KEYS: Final = (b"lock/a", b"lock/b", b"lock/\xff")
_FIRST, _END = b"lock/", b"lock0"
_TTL_S: Final = 2
_REJECTIONS: Final = frozenset({grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.UNIMPLEMENTED})


class LockRequest:
    """One request, which may take several calls to one node.

    Args:
        report: called with a description if a reply is wrong.
    """

    def __init__(
        self, channel: Any, timeout_s: float, chance: Chance, report: Callable[[str], None]
    ) -> None:
        self._channel, self._timeout_s = channel, timeout_s
        self._chance, self._report = chance, report

    def send(self, op: str) -> KvReply:
        """Send one of :data:`OPERATIONS`, and return its outcome."""
        try:
            {"txn": self._transact, "lease": self._hold_lease, "watch": self._watch}[op]()
        except grpc.RpcError as error:
            if error.code() in _REJECTIONS:
                self._report(f"rejected a valid {op}: {error.details()}")
            return KvReply("unknown", reason=str(error.details()), error_code=error.code().name)
        return KvReply("ok")

    def _transact(self) -> None:
        key, value = self._chance.among(_KEYS), self._chance.word().to_bytes(8)
        request = kv.TxnRequest()
        request.compare.add(key=key, target=kv.Compare.VERSION, result=kv.Compare.LESS, version=2)
        request.success.add(request_put=kv.PutRequest(key=key, value=value))
        request.success.add(request_range=kv.RangeRequest(key=_FIRST, range_end=_END))
        request.failure.add(request_delete_range=kv.DeleteRangeRequest(key=_FIRST, range_end=_END))
        reply = self._call(kv_names.TXN, request, kv.TxnResponse)
        if reply.succeeded:
            found = {one.key: one.value for one in reply.responses[1].response_range.kvs}
            if found.get(key) != value:
                self._report("replied to a transaction without the value that it had just written")

    def _hold_lease(self) -> None:
        """Attach a key to a new lease and renew it. Then revoke the lease, or let it expire."""
        sent_s, grant = time.monotonic(), streams.LeaseGrantRequest(ttl=_TTL_S)
        lease = streams.LeaseId(
            id=self._call(kv_names.LEASE_GRANT, grant, streams.LeaseResponse).id
        )
        put = kv.PutRequest(key=self._chance.among(_KEYS), value=b"held", lease=lease.id)
        self._call(kv_names.PUT, put, kv.PutResponse)
        with self._stream(kv_names.LEASE_KEEP_ALIVE, lease, streams.LeaseResponse) as replies:
            if any(one.ttl <= 0 for one in replies) and time.monotonic() - sent_s < _TTL_S:
                self._report(f"found the lease {lease.id:x} ended before its time")
        if self._chance.percent(50):
            self._call(kv_names.LEASE_REVOKE, lease, streams.LeaseResponse)

    def _watch(self) -> None:
        """Watch all keys until the timeout. Every revision changes a key, so none may be missing."""
        create = streams.WatchCreateRequest(key=b"\0", range_end=b"\0")
        request, last = streams.WatchRequest(create_request=create), None
        try:
            with self._stream(kv_names.WATCH, request, streams.WatchResponse) as replies:
                for reply in replies:
                    if reply.canceled:
                        return
                    last = reply.header.revision if last is None else last
                    for revision in dict.fromkeys(one.kv.mod_revision for one in reply.events):
                        if revision != last + 1:
                            self._report(f"sent a watch revision {revision} after revision {last}")
                        last = revision
        except grpc.RpcError as error:
            if last is None or error.code() != grpc.StatusCode.DEADLINE_EXCEEDED:
                raise

    def _call(self, method: str, request: Message, reply_class: Any) -> Any:
        send = self._channel.unary_unary(method, None, reply_class.FromString)
        return send(request.SerializeToString(), timeout=self._timeout_s)

    @contextmanager
    def _stream(self, method: str, request: Message, reply_class: Any) -> Iterator[Any]:
        send = self._channel.stream_stream(method, None, reply_class.FromString)
        replies = send(iter([request.SerializeToString()]), timeout=self._timeout_s)
        try:
            yield replies
        finally:
            replies.cancel()
