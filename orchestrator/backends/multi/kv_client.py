"""The lab's own client of a Multi-Paxos node. It uses the same etcd API as any other client."""

import threading
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any, Final

import grpc
from google.protobuf.message import DecodeError, Message

from node.multi.etcd_api import kv_names
from node.wire import kv_pb2 as wire
from node.wire import kv_streams_pb2 as stream_wire
from orchestrator.backends.calls import NodeCalls
from paxos.multi_protocol.data import data_of
from paxos.runner.multi.kv_interface import NO_LEASE, GuardedPut, KvReply, KvRequest, compacted

_MAX_REASON_LENGTH: Final = 240
_REJECTED: Final = frozenset(
    {
        grpc.StatusCode.INVALID_ARGUMENT,
        grpc.StatusCode.UNIMPLEMENTED,
        # gRPC itself sends this for an oversized request or too many calls, before any handler
        # runs. gRPC uses the same code for an oversized reply, when the call did have an effect.
        # That cannot happen to this client, because a reply about one key is far below the limit.
        grpc.StatusCode.RESOURCE_EXHAUSTED,
    }
)
"""The codes that mean that a call had no effect, even if the node did not say so."""
_COMPARED: Final = {
    "value": (wire.Compare.VALUE, "value"),
    "version": (wire.Compare.VERSION, "version"),
    "created": (wire.Compare.CREATE, "create_revision"),
    "modified": (wire.Compare.MOD, "mod_revision"),
}


def call_store(
    clients: NodeCalls, request: KvRequest, cause: str | None, answer: Callable[[KvReply], None]
) -> None:
    """Call a node's etcd API without waiting for the reply; see :func:`call`."""
    call(clients.channel(request.node), request, cause, answer)


def call(
    channel: grpc.Channel, request: KvRequest, cause: str | None, answer: Callable[[KvReply], None]
) -> None:
    """Send a request without waiting for its reply.

    Args:
        cause: the ID of the call's ``command_invoked`` event, if it has one.
        answer: called exactly once, at the latest when the request times out. It may run in one of
            gRPC's threads, or before this function returns, so it must not block.
    """
    if request.op == "watch":
        # Reading from a stream blocks. The thread ends with the timeout or with the channel.
        threading.Thread(target=lambda: answer(_watch(channel, request)), daemon=True).start()
        return
    metadata = [(kv_names.CAUSE_KEY, cause)] if cause else []
    if request.session:
        metadata.append((kv_names.SESSION_KEY, request.session))
        metadata.append((kv_names.NUMBER_KEY, str(request.number)))
    try:
        method, message = encode(request)
        send: Any = channel.unary_unary(method)
        future = send.future(
            message.SerializeToString(), timeout=request.timeout_s, metadata=metadata
        )
    except ValueError as error:  # A number or a text is invalid, or the channel is closed.
        answer(KvReply("failed", reason=f"the request was not sent: {error}"))
        return
    future.add_done_callback(lambda done: answer(reply_of(request, done, done.result)))


def encode(request: KvRequest) -> tuple[str, Message]:
    """Return the method and the message of a request."""
    if request.txn is not None:
        return kv_names.TXN, _encode_txn(request.txn)
    if request.op == "grant":
        return kv_names.LEASE_GRANT, stream_wire.LeaseGrantRequest(ttl=request.ttl_s or 0)
    if request.lease is not None:
        # On the wire, a stream with one renewal and one reply is the same as a unary call.
        method = kv_names.LEASE_KEEP_ALIVE if request.op == "renew" else kv_names.LEASE_REVOKE
        return method, stream_wire.LeaseId(id=int(request.lease, 16))
    key = request.key.encode()
    get = wire.RangeRequest(key=key)
    put = wire.PutRequest(key=key, value=(request.value or "").encode(), prev_kv=True)
    delete = wire.DeleteRangeRequest(key=key, prev_kv=True)
    if request.op != "cas":
        return {
            "get": (kv_names.RANGE, get),
            "put": (kv_names.PUT, put),
            "delete": (kv_names.DELETE_RANGE, delete),
        }[request.op]
    target, field = _COMPARED[request.compare or "value"]
    expected = request.expected
    operand: dict[str, Any] = {field: expected.encode() if isinstance(expected, str) else expected}
    if request.value is None:
        then = wire.RequestOp(request_delete_range=delete)
    else:
        then = wire.RequestOp(request_put=put)
    return kv_names.TXN, wire.TxnRequest(
        compare=[wire.Compare(key=key, target=target, **operand)],
        success=[then],
        failure=[wire.RequestOp(request_range=get)],
    )


def _encode_txn(put: GuardedPut) -> Message:
    guard = put.guard.encode()
    lease = int(put.lease or "0", 16)
    compare = wire.Compare(key=guard, target=wire.Compare.CREATE, create_revision=put.created)
    then = wire.PutRequest(key=put.key.encode(), value=put.value.encode(), lease=lease)
    return wire.TxnRequest(compare=[compare], success=[wire.RequestOp(request_put=then)])


def _watch(channel: grpc.Channel, request: KvRequest) -> KvReply:
    """Wait for the first change that a watch reports, and cancel the watch."""
    create = stream_wire.WatchCreateRequest(
        key=request.key.encode(), start_revision=request.revision
    )
    data = stream_wire.WatchRequest(create_request=create).SerializeToString()
    try:
        send: Any = channel.unary_stream(kv_names.WATCH)
        stream = send(data, timeout=request.timeout_s)
        replies = map(stream_wire.WatchResponse.FromString, stream)
        reply = next(response for response in replies if response.events or response.canceled)
    except grpc.RpcError as error:
        return _from_error(error)
    except ValueError, DecodeError, StopIteration:
        return KvReply("unknown", reason=f"the stream from {request.node} ended without a change")
    stream.cancel()
    if reply.compact_revision:
        return compacted(reply.compact_revision)
    if reply.canceled:
        return KvReply("failed", reason=reply.cancel_reason[:_MAX_REASON_LENGTH])
    event = reply.events[0]
    is_put = event.type == stream_wire.Event.PUT
    value = data_of(event.kv.value)
    text = value if is_put and isinstance(value, str) else None
    return KvReply("ok", "ok", event.kv.mod_revision, is_put, text)


def reply_of(request: KvRequest, status: Any, data: Callable[[], bytes]) -> KvReply:
    """Return the outcome of a call that has ended. ``data`` returns its reply if it has one."""
    if status.code() is not grpc.StatusCode.OK:
        return _from_error(status)
    try:
        return _decode(request.op, data())
    except DecodeError, UnicodeDecodeError, IndexError:
        return KvReply("unknown", reason=f"{request.node} sent a malformed reply")


def _decode(op: str, data: bytes) -> KvReply:
    response: Any
    status = "ok"
    if op in {"grant", "renew", "revoke"}:
        return _decode_lease(op, stream_wire.LeaseResponse.FromString(data))
    if op == "txn":
        response = wire.TxnResponse.FromString(data)
        return KvReply("ok", "ok" if response.succeeded else "mismatch", response.header.revision)
    if op == "cas":
        response = wire.TxnResponse.FromString(data)
        status = "ok" if response.succeeded else "mismatch"
        _, branch = response.responses[0].ListFields()[0]
    elif op == "put":
        response = wire.PutResponse.FromString(data)
        branch = response
    elif op == "delete":
        response = wire.DeleteRangeResponse.FromString(data)
        branch = response
    else:
        response = wire.RangeResponse.FromString(data)
        branch = response
    before: Sequence[wire.KeyValue]
    if isinstance(branch, wire.PutResponse):
        before = [branch.prev_kv] if branch.HasField("prev_kv") else []
    else:
        before = branch.kvs if isinstance(branch, wire.RangeResponse) else branch.prev_kvs
    held = data_of(before[0].value) if before else None
    # The lab's own steps handle only text. Another client may have written binary data.
    value = held if isinstance(held, str) else None
    return KvReply("ok", status, response.header.revision, bool(before), value)


def _decode_lease(op: str, response: stream_wire.LeaseResponse) -> KvReply:
    reply = KvReply("ok", "ok", response.header.revision)
    if op == "renew":
        return replace(reply, ttl_s=response.ttl) if response.ttl else NO_LEASE
    return replace(reply, lease=f"{response.id:x}") if op == "grant" else reply


def _from_error(error: Any) -> KvReply:
    if error.code() is grpc.StatusCode.NOT_FOUND:
        return NO_LEASE
    metadata = dict(error.trailing_metadata() or ())
    outcome = metadata.get(kv_names.OUTCOME_KEY)
    revision = metadata.get(kv_names.REVISION_KEY, "")
    if outcome in ("ok", "mismatch") and revision.isdecimal():
        # The request repeated a write that was already applied. The key existed before that write,
        # but the node no longer knows the key's previous value.
        return KvReply("ok", outcome, int(revision), found=True)
    has_failed = outcome == "failed" or error.code() in _REJECTED
    text = metadata.get(kv_names.REASON_KEY) or error.details()
    reason = f"{error.code().name}: {text}".replace("\n", " ")
    return KvReply(
        "failed" if has_failed else "unknown",
        reason=reason[:_MAX_REASON_LENGTH],
        error_code=error.code().name,
    )
