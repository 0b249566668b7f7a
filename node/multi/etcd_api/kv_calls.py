"""The common code of etcd's services: submitting a command, response headers and error replies.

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
from collections.abc import Awaitable, Callable
from typing import Any, Final, Protocol

import grpc
from google.protobuf.message import DecodeError, Message
from google.protobuf.unknown_fields import UnknownFieldSet

from node.multi.etcd_api import kv_names
from node.multi.inputs import OutcomeUnknown
from node.wire import kv_pb2 as wire
from paxos.multi_protocol.calls import CallRefused, TooManyCalls
from paxos.multi_protocol.commands import WRITES, Command, Result, Status
from paxos.multi_protocol.data import MAX_NUMBER, InvalidCommand, TooLarge
from paxos.multi_protocol.replica import Replica

Context = grpc.aio.ServicerContext[Any, Any]
_Code = grpc.StatusCode

_NUMBER: Final = re.compile(r"[0-9]{1,19}")
_CAUSE: Final = re.compile(r"[A-Za-z0-9_-]{1,32}/[0-9]{1,19}/[0-9]{1,19}")

# etcd's Go client recognises the texts that start with "etcdserver:", so they must be exact.
_TOO_LARGE: Final = "etcdserver: request is too large"
_TOO_MANY_REQUESTS: Final = "etcdserver: too many requests"
_TRY_ANOTHER_NODE: Final = "there is no connection available"
"""The client takes this to mean that its write was not sent, and tries its next endpoint."""
_REFUSALS: Final = {
    # Each status has a code, a text, and possibly an explanation of etcd's text.
    Status.NO_KEY: (_Code.INVALID_ARGUMENT, "etcdserver: key not found", ""),
    Status.FUTURE_REVISION: (
        _Code.OUT_OF_RANGE,
        "etcdserver: mvcc: required revision is a future revision",
        "",
    ),
    Status.COMPACTED: (
        _Code.OUT_OF_RANGE,
        "etcdserver: mvcc: required revision has been compacted",
        "a node keeps only recent revisions; read the current one",
    ),
    Status.NO_LEASE: (_Code.NOT_FOUND, "etcdserver: requested lease not found", ""),
    Status.LEASE_EXISTS: (_Code.FAILED_PRECONDITION, "etcdserver: lease already exists", ""),
    Status.TOO_MANY_LEASES: (
        _Code.RESOURCE_EXHAUSTED,
        "the store has reached its limit of {0.lease_count:,} leases; revoke some",
        "",
    ),
    Status.STORE_FULL: (
        _Code.RESOURCE_EXHAUSTED,
        "etcdserver: mvcc: database space exceeded",
        "the store is full (the limit is {0.store_bytes:,} bytes); delete some keys",
    ),
    Status.TOO_MANY_SESSIONS: (
        _Code.RESOURCE_EXHAUSTED,
        (
            "the store has reached its limit of {0.client_session_count:,} sessions; reuse a "
            f"session, or send no {kv_names.SESSION_KEY}"
        ),
        "",
    ),
}


class Driver(Protocol):
    """The part of a node's driver that the client API uses."""

    @property
    def replica(self) -> Replica:
        """The node's protocol state."""

    async def submit(self, request: Command, cause: str | None) -> Result:
        """Return a command's result once it is applied. Cancelling abandons the command."""


class Unsupported(Exception):
    """The request uses a part of etcd's API that this store does not have."""


class CallError(Exception):
    """An error reply.

    Args:
        outcome: tells the client whether its command took effect.
        reason: the cause, if ``text`` must be the one that etcd's clients recognise.
    """

    def __init__(self, code: _Code, text: str, outcome: str = "failed", reason: str = "") -> None:
        super().__init__(text)
        self.code = code
        self.metadata = [(kv_names.OUTCOME_KEY, outcome)]
        if reason:
            self.metadata.append((kv_names.REASON_KEY, reason))


CALL_ERRORS: Final = (CallError, InvalidCommand, Unsupported, CallRefused)
"""The exceptions with which :func:`abort` can end a call."""


class Submitter:
    """The path from a client's call to the replicated log.

    Attributes:
        default_timeout_s: how long a call without a deadline waits.
    """

    def __init__(self, driver: Driver, default_timeout_s: float) -> None:
        self.driver = driver
        self.default_timeout_s = default_timeout_s

    async def submit(self, command: Command, context: Context) -> Result:
        """Return a command's result, which may be a refusal (see :meth:`check`).

        Raises:
            Exception: one of ``CALL_ERRORS``, if there is no result.
        """
        command, cause = _with_metadata(command, context)
        may_repeat = bool(command.session) or command.op not in WRITES
        code = _Code.UNKNOWN if may_repeat else _Code.DATA_LOSS
        try:
            if context.time_remaining() is not None:
                # gRPC cancels this task at the deadline.
                result = await self.driver.submit(command, cause)
            else:
                async with asyncio.timeout(self.default_timeout_s):
                    result = await self.driver.submit(command, cause)
        except OutcomeUnknown as error:
            raise _unknown(code, str(error)) from None
        except TimeoutError:
            raise _unknown(
                code,
                f"no result within {self.default_timeout_s:g} s, the limit for a call without a "
                "deadline; a majority of the nodes may be unreachable",
            ) from None
        if result.status is Status.SUPERSEDED:
            raise _unknown(
                code,
                "the write's session has a later write or was deleted, "
                "so the result is no longer stored",
            )
        return result

    def check(self, result: Result) -> Result:
        """Return a result, or raise :class:`CallError` if the store refused the command."""
        if result.status not in _REFUSALS:
            return result
        code, text, reason = _REFUSALS[result.status]
        limits = self.driver.replica.context.limits
        raise CallError(code, text.format(limits), reason=reason.format(limits))

    def header(self, revision: int) -> wire.ResponseHeader:
        """Return the header of a response."""
        replica = self.driver.replica
        return wire.ResponseHeader(
            member_id=replica.context.node_id,
            revision=revision,
            raft_term=replica.elector.highest.round,
        )


def parse[Request: Message](request_class: type[Request], data: bytes) -> Request:
    """Return a request. If gRPC parsed it, unparsable bytes would be answered with a traceback."""
    try:
        return request_class.FromString(data)
    except DecodeError:
        name = request_class.DESCRIPTOR.name
        raise InvalidCommand(f"the request is not a valid {name}") from None


def check_known_fields(request: Message) -> None:
    """Raise :class:`Unsupported` if a message has a field that this API does not define."""
    unknown = UnknownFieldSet(request)
    if len(unknown):
        raise Unsupported(
            f"field {unknown[0].field_number} of {request.DESCRIPTOR.name} is not supported"
        )


def unary_handler[Request: Message](
    request_class: type[Request], respond: Callable[[Request, Context], Awaitable[Message]]
) -> Any:
    """Return the gRPC handler of a method with one request and one response."""

    async def handle(data: bytes, context: Context) -> bytes:
        try:
            return (await respond(parse(request_class, data), context)).SerializeToString()
        except CALL_ERRORS as error:
            failure = _call_error(error)
        return await abort(context, failure)

    return grpc.unary_unary_rpc_method_handler(handle)


async def abort(context: Context, error: Exception) -> bytes:
    """End a call with one of ``CALL_ERRORS``. This raises, so it never returns a response."""
    failure = _call_error(error)
    return await context.abort(failure.code, str(failure), tuple(failure.metadata))


def _call_error(error: Exception) -> CallError:
    match error:
        case CallError():
            return error
        case TooLarge():
            return CallError(_Code.INVALID_ARGUMENT, _TOO_LARGE, reason=str(error))
        case InvalidCommand():
            return CallError(_Code.INVALID_ARGUMENT, str(error))
        case TooManyCalls():
            return CallError(_Code.RESOURCE_EXHAUSTED, _TOO_MANY_REQUESTS, reason=str(error))
        case CallRefused():
            return CallError(_Code.UNAVAILABLE, _TRY_ANOTHER_NODE, reason=str(error))
        case _:
            return CallError(_Code.UNIMPLEMENTED, str(error))


def _unknown(code: _Code, reason: str) -> CallError:
    return CallError(code, f"the outcome is unknown: {reason}", "unknown")


def cause_of(context: Context) -> str | None:
    """Return the ID of the event that logged a call, if its client sent one."""
    cause: Any = dict(context.invocation_metadata() or ()).get(kv_names.CAUSE_KEY)
    if cause is not None and not _CAUSE.fullmatch(cause):
        raise InvalidCommand(f"{kv_names.CAUSE_KEY} must be an event ID (got {cause!r:.40})")
    return None if cause is None else str(cause)


def _with_metadata(command: Command, context: Context) -> tuple[Command, str | None]:
    """Return the command with any session that the client sent, and the call's event ID if any."""
    metadata: dict[str, Any] = dict(context.invocation_metadata() or ())
    session = metadata.get(kv_names.SESSION_KEY)
    number = metadata.get(kv_names.NUMBER_KEY)
    cause = cause_of(context)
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
