"""The client API of a Multi-Paxos node: a subset of etcd's v3 API.

The status of an error matters for safety. etcd's clients send no session, so the store cannot
recognise a write that they send again, and the write could take effect twice.

- The Go client, and so ``etcdctl``, repeats a write after ``DEADLINE_EXCEEDED`` or ``CANCELLED``,
  and after ``UNAVAILABLE`` with the text ``_TRY_ANOTHER_NODE``.
- npm's ``etcd3`` repeats it after these three codes with any text, and after ``UNKNOWN``,
  ``INTERNAL``, ``ABORTED`` and ``RESOURCE_EXHAUSTED``.

A write without a session that may still take effect therefore gets ``DATA_LOSS``. Of the other
codes, it is the only one that does not suggest that the write was refused.
"""

import asyncio
import re
from collections.abc import Awaitable, Callable, Mapping
from typing import Any, Final, Protocol, TypeVar

import grpc
from google.protobuf.message import DecodeError, Message

from node._multi import kv_codec, kv_names
from node._multi.inputs import OutcomeUnknown
from node._multi.kv_codec import PreviousValueLost, Unsupported
from node._multi.reply_budget import ReplyBudget
from node.rpc._etcd_refusal import ETCD_PACKAGES
from node.wire import _kv_pb2 as wire
from paxos._multi.calls import CallRefused, TooManyCalls
from paxos._multi.commands import WRITES, Command, Result, Status
from paxos._multi.data import MAX_NUMBER, InvalidCommand, TooLarge
from paxos._multi.replica import Replica
from paxos.protocol import NodeId, majority, node_name

DEFAULT_TIMEOUT_S: Final = 30.0
"""The timeout of calls without a deadline, which would otherwise pile up if there is no quorum."""
VERSION: Final = "3.4.0-paxos-lab"
"""What ``Status`` reports. Clients parse it as the version of etcd's API."""

_NUMBER: Final = re.compile(r"[0-9]{1,19}")
_CAUSE: Final = re.compile(r"[A-Za-z0-9_-]{1,32}/[0-9]{1,19}/[0-9]{1,19}")
_STORE_FULL: Final = "the store is full (the limit is {:,} bytes); delete some keys"
_TOO_MANY_SESSIONS: Final = (
    "the store has reached its limit of {:,} sessions; reuse a "
    f"session, or send no {kv_names.SESSION_KEY}"
)

# etcd's Go client recognises these errors by their exact texts.
_NO_SPACE: Final = "etcdserver: mvcc: database space exceeded"
_TOO_LARGE: Final = "etcdserver: request is too large"
_TOO_MANY_REQUESTS: Final = "etcdserver: too many requests"
_TRY_ANOTHER_NODE: Final = "there is no connection available"
"""The client takes this to mean that its write was not sent, and tries its next endpoint."""

_Code = grpc.StatusCode
_Context = grpc.aio.ServicerContext[Any, Any]
_Request = TypeVar("_Request", bound=Message)


class Driver(Protocol):
    """The part of a node's driver that the client API uses."""

    @property
    def replica(self) -> Replica:
        """The node's protocol state."""

    async def submit(self, request: Command, cause: str | None) -> Result:
        """Return a command's result once it is applied. Cancelling abandons the command."""


class _CallError(Exception):
    """An error reply. ``outcome`` tells the client whether its command took effect."""

    def __init__(self, code: _Code, text: str, outcome: str, revision: int | None = None) -> None:
        super().__init__(text)
        self.code = code
        self.metadata = [(kv_names.OUTCOME_KEY, outcome)]
        if revision is not None:
            self.metadata.append((kv_names.REVISION_KEY, str(revision)))


def add_kv_services(
    server: grpc.aio.Server,
    driver: Driver,
    addresses: Mapping[NodeId, str],
    *,
    default_timeout_s: float = DEFAULT_TIMEOUT_S,
) -> None:
    """Serve etcd's API on a server that has not started yet.

    Args:
        addresses: the host and port of each member, as far as this node knows them.
    """
    server.add_generic_rpc_handlers([_KvService(driver, addresses, default_timeout_s)])


class _KvService(grpc.GenericRpcHandler):
    """The handlers of all of etcd's methods, including those that are refused."""

    def __init__(
        self, driver: Driver, addresses: Mapping[NodeId, str], default_timeout_s: float
    ) -> None:
        self._addresses = addresses
        self._driver = driver
        self._default_timeout_s = default_timeout_s
        self._budget = ReplyBudget(lambda: driver.replica.learner.store, default_timeout_s)
        self._handlers = {
            kv_names.RANGE: self._through_log(
                wire.RangeRequest, kv_codec.range_command, kv_codec.range_response
            ),
            kv_names.PUT: self._through_log(
                wire.PutRequest, kv_codec.put_command, kv_codec.put_response
            ),
            kv_names.DELETE_RANGE: self._through_log(
                wire.DeleteRangeRequest, kv_codec.delete_command, kv_codec.delete_response
            ),
            kv_names.TXN: self._through_log(
                wire.TxnRequest, kv_codec.txn_command, kv_codec.txn_response
            ),
            kv_names.STATUS: _handler(wire.StatusRequest, self._status),
            kv_names.ALARM: _handler(wire.AlarmRequest, self._alarm),
            kv_names.MEMBER_LIST: _handler(wire.MemberListRequest, self._member_list),
        }

    def service(self, handler_call_details: grpc.HandlerCallDetails) -> Any:
        """Return the handler of a method, or ``None`` if the method is not etcd's."""
        method = handler_call_details.method
        handler = self._handlers.get(method)
        if handler is None and method.startswith(ETCD_PACKAGES):
            return _unimplemented(method)
        return handler

    def _through_log(
        self,
        request_class: type[_Request],
        to_command: Callable[[_Request], Command],
        to_response: Callable[[_Request, Result, wire.ResponseHeader], Message],
    ) -> Any:
        async def respond(request: _Request, context: _Context) -> Message:
            result = await self._submit(to_command(request), context)
            try:
                return to_response(request, result, self._header(result.revision))
            except PreviousValueLost:
                raise _previous_value_lost(result) from None

        return _handler(request_class, self._budget.limit(respond))

    async def _submit(self, command: Command, context: _Context) -> Result:
        command, cause = _with_metadata(command, context)
        try:
            if context.time_remaining() is not None:
                # gRPC cancels this task at the deadline.
                result = await self._driver.submit(command, cause)
            else:
                result = await self._submit_without_deadline(command, cause)
        except OutcomeUnknown as error:
            may_repeat = bool(command.session) or command.op not in WRITES
            raise _unknown(str(error), _Code.UNKNOWN if may_repeat else _Code.DATA_LOSS) from None
        limits = self._driver.replica.context.limits
        if result.status is Status.STORE_FULL:
            raise _refusal(
                _Code.RESOURCE_EXHAUSTED, _NO_SPACE, _STORE_FULL.format(limits.store_bytes)
            )
        if result.status is Status.TOO_MANY_SESSIONS:
            text = _TOO_MANY_SESSIONS.format(limits.client_session_count)
            raise _CallError(_Code.RESOURCE_EXHAUSTED, text, "failed")
        if result.status is Status.SUPERSEDED:
            raise _unknown(
                "the write's session has a later write or was deleted, "
                "so the result is no longer stored",
                _Code.UNKNOWN if command.session else _Code.DATA_LOSS,
            )
        return result

    async def _submit_without_deadline(self, command: Command, cause: str | None) -> Result:
        try:
            async with asyncio.timeout(self._default_timeout_s):
                return await self._driver.submit(command, cause)
        except TimeoutError:
            raise OutcomeUnknown(
                f"no result within {self._default_timeout_s:g} s, the limit for a call without a "
                "deadline; a majority of the nodes may be unreachable"
            ) from None

    async def _status(self, request: wire.StatusRequest, _context: _Context) -> Message:
        kv_codec.check_fields(request)
        replica = self._driver.replica
        store, highest = replica.learner.store, replica.elector.highest
        # etcdctl divides by the size.
        size_bytes = max(store.byte_count, 1)
        return wire.StatusResponse(
            header=self._header(store.revision),
            version=VERSION,
            db_size=size_bytes,
            db_size_in_use=size_bytes,
            leader=_known_leader(replica),
            raft_term=highest.round,
            raft_index=replica.learner.applied,
            raft_applied_index=replica.learner.applied,
        )

    async def _alarm(self, request: wire.AlarmRequest, _context: _Context) -> Message:
        kv_codec.check_fields(request)
        return wire.AlarmResponse(header=self._header(self._driver.replica.learner.store.revision))

    async def _member_list(self, request: wire.MemberListRequest, _context: _Context) -> Message:
        kv_codec.check_fields(request)
        response = wire.MemberListResponse(header=self._header(0))
        for member in self._driver.replica.context.members:
            # A node serves peers and clients on the same port.
            urls = [f"http://{self._addresses[member]}"] if member in self._addresses else []
            response.members.add(
                id=member, name=node_name(member), peer_urls=urls, client_urls=urls
            )
        return response

    def _header(self, revision: int) -> wire.ResponseHeader:
        replica = self._driver.replica
        return wire.ResponseHeader(
            member_id=replica.context.node_id,
            revision=revision,
            raft_term=replica.elector.highest.round,
        )


def _known_leader(replica: Replica) -> int:
    """Return the node that this node believes to lead, or 0. As in etcd, a candidate knows none."""
    context, links_down = replica.context, replica.elector.links_down
    if replica.leader.leads:
        member_count = len(context.members)
        return context.node_id if member_count - len(links_down) >= majority(member_count) else 0
    peer = replica.elector.leading_peer
    return 0 if peer is None or peer in links_down else peer


def _handler(
    request_class: type[_Request], respond: Callable[[_Request, _Context], Awaitable[Message]]
) -> Any:
    # The request is parsed here, because gRPC would answer unparsable bytes with a traceback.
    async def handle(data: bytes, context: _Context) -> bytes:
        try:
            return (await respond(request_class.FromString(data), context)).SerializeToString()
        except _CallError as error:
            failure = error
        except DecodeError:
            text = f"the request is not a valid {request_class.DESCRIPTOR.name}"
            failure = _CallError(_Code.INVALID_ARGUMENT, text, "failed")
        except TooLarge as error:
            failure = _refusal(_Code.INVALID_ARGUMENT, _TOO_LARGE, str(error))
        except InvalidCommand as error:
            failure = _CallError(_Code.INVALID_ARGUMENT, str(error), "failed")
        except Unsupported as error:
            failure = _CallError(_Code.UNIMPLEMENTED, str(error), "failed")
        except TooManyCalls as error:
            failure = _refusal(_Code.RESOURCE_EXHAUSTED, _TOO_MANY_REQUESTS, str(error))
        except CallRefused as error:
            failure = _refusal(_Code.UNAVAILABLE, _TRY_ANOTHER_NODE, str(error))
        return await _abort(context, failure)

    return grpc.unary_unary_rpc_method_handler(handle)


def _unimplemented(method: str) -> Any:
    text = (
        f"{method.partition('.')[2]:.80} is not supported; this teaching store has only "
        "KV/Range, KV/Put, KV/DeleteRange, KV/Txn, Maintenance/Status, Maintenance/Alarm and "
        "Cluster/MemberList"
    )

    async def handle(_requests: object, context: _Context) -> None:
        await _abort(context, _CallError(_Code.UNIMPLEMENTED, text, "failed"))

    # On the wire every call is a stream, so this handler also serves unary methods.
    return grpc.stream_stream_rpc_method_handler(handle)


async def _abort(context: _Context, error: _CallError) -> bytes:
    """End a call with an error. This raises, so it never returns the bytes of a response."""
    return await context.abort(error.code, str(error), tuple(error.metadata))


def _with_metadata(command: Command, context: _Context) -> tuple[Command, str | None]:
    """Return the command with any session that the client sent, and the call's event ID if any."""
    metadata: dict[str, Any] = dict(context.invocation_metadata() or ())
    session, number = metadata.get(kv_names.SESSION_KEY), metadata.get(kv_names.NUMBER_KEY)
    cause = metadata.get(kv_names.CAUSE_KEY)
    if cause is not None and not _CAUSE.fullmatch(cause):
        raise InvalidCommand(f"{kv_names.CAUSE_KEY} must be an event ID (got {cause!r:.40})")
    if session is None and number is None:
        return command, cause
    if not session or number is None:
        raise InvalidCommand(f"send both {kv_names.SESSION_KEY} and {kv_names.NUMBER_KEY}, or none")
    if not _NUMBER.fullmatch(number):
        raise InvalidCommand(
            f"{kv_names.NUMBER_KEY} must be a whole number from 0 to {MAX_NUMBER} "
            f"(got {number!r:.40})"
        )
    return command._replace(session=session, number=int(number)), cause


def _refusal(code: _Code, etcd_text: str, reason: str) -> _CallError:
    error = _CallError(code, etcd_text, "failed")
    error.metadata.append((kv_names.REASON_KEY, reason))
    return error


def _unknown(reason: str, code: _Code) -> _CallError:
    return _CallError(code, f"the outcome is unknown: {reason}", "unknown")


def _previous_value_lost(result: Result) -> _CallError:
    happened = "the write took effect" if result.status is Status.OK else "the comparison failed"
    text = (
        f"{happened} at revision {result.revision}, but the value that the key had then is no "
        "longer known, because this reply repeats an earlier result"
    )
    return _CallError(_Code.DATA_LOSS, text, result.status.value, result.revision)
