"""The common code of the Lease and Watch streams: their limit, and how they end.

etcd's clients open a stream again, at any node, after ``UNAVAILABLE``. So that is the status
whenever another node might do better. The exception is the text ``_NO_LEADER``, after which the Go
client gives up a watch without trying its other endpoints. So only a *stranded* client gets that
text: one that keeps coming back to a node that has long seen no sign of a majority (see ``pulse``).
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any, Final

import grpc
from google.protobuf.message import Message

from node.multi.etcd_api import kv_names
from node.multi.etcd_api.kv_calls import (
    CALL_ERRORS,
    CallError,
    Context,
    abort,
    check_known_fields,
    parse,
)
from node.multi.etcd_api.pulse import Pulse
from node.multi.inputs import OutcomeUnknown
from node.rpc.outbox import STREAM_ENDED
from node.runtime.tasks import Tasks
from paxos.multi_protocol.calls import CallRefused

MAX_STREAM_COUNT: Final = 128
"""The number of streams of each kind that a node serves."""
REFUSAL_DELAY_S: Final = 0.1
"""etcdctl 3.4 opens a watch stream again without any pause, so the node pauses instead."""

_NO_LEADER: Final = "etcdserver: no leader"

Send = Callable[[bytes], Awaitable[None]]


class Streams[Request: Message]:
    """The open streams of one method.

    Args:
        serve: handles one stream. It may raise ``CallRefused``, also within an exception group.
        reports_no_leader: whether a stranded client that requires a leader gets ``_NO_LEADER``.
    """

    def __init__(
        self,
        pulse: Pulse,
        tasks: Tasks,
        request_class: type[Request],
        serve: Callable[[AsyncIterator[Request], Context], Awaitable[None]],
        *,
        reports_no_leader: bool = False,
    ) -> None:
        self.handler: Any = grpc.stream_stream_rpc_method_handler(self._handle)
        self._pulse = pulse
        self._tasks = tasks
        self._request_class = request_class
        self._serve = serve
        self._reports_no_leader = reports_no_leader
        self._count = 0

    async def _handle(self, _requests: object, context: Context) -> None:
        try:
            await self._fire_automatically(context)
        except Exception as raised:  # gRPC would only log an unexpected error and keep serving.
            error = raised.exceptions[0] if isinstance(raised, ExceptionGroup) else raised
        else:
            return
        if isinstance(error, CallRefused | OutcomeUnknown):
            error = CallError(grpc.StatusCode.UNAVAILABLE, str(error), "unknown")
        if isinstance(error, CALL_ERRORS):
            with contextlib.suppress(*STREAM_ENDED):
                await abort(context, error)
        elif not isinstance(error, STREAM_ENDED):
            self._tasks.end_for(error)

    async def _fire_automatically(self, context: Context) -> None:
        # Otherwise the first reply carries the headers. If that write were interrupted, gRPC would
        # try to send them again with the status, fail, and leave the call open.
        await context.send_initial_metadata(())
        try:
            until_ended = self._pulse.stream()
            self._count_stream()
        except CallRefused as error:
            await asyncio.sleep(REFUSAL_DELAY_S)
            if self._requires_leader(context) and self._pulse.count_refusal(context.peer()):
                code = grpc.StatusCode.UNAVAILABLE
                raise CallError(code, _NO_LEADER, reason=str(error)) from None
            raise
        async with until_ended:
            await self._serve(self._requests(context), context)

    def _requires_leader(self, context: Context) -> bool:
        metadata = tuple(context.invocation_metadata() or ())
        return self._reports_no_leader and (kv_names.REQUIRE_LEADER_KEY, "true") in metadata

    def _count_stream(self) -> None:
        if self._count >= MAX_STREAM_COUNT:
            raise CallRefused(
                f"this node already serves {MAX_STREAM_COUNT} streams of this kind; "
                "close one, or try another node"
            )

        def release(_task: object) -> None:
            self._count -= 1

        # The call's task outlives the handler: it ends when gRPC has sent everything.
        task = asyncio.current_task()
        assert task is not None, "a gRPC handler must run in a task"
        task.add_done_callback(release)
        self._count += 1

    async def _requests(self, context: Context) -> AsyncIterator[Request]:
        while isinstance(data := await context.read(), bytes):
            request = parse(self._request_class, data)
            check_known_fields(request)
            yield request
