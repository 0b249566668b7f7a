"""The server-sent event stream of a live run.

It sends at most one batch of log events every 16 ms, which is one frame in the browser. TCP
provides the back-pressure: while a client does not read, its cursor stays put and nothing is
buffered for it.

The ``safety`` message has the result of the whole run so far. A part's ``verdict`` is sent only if
it claims no more than that.
"""

import asyncio
import contextlib
import json
import time
from typing import Final

from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from orchestrator.admin.clients.replies import LiveState
from orchestrator.live.bells import Bell
from orchestrator.live.controller import Live, LiveController
from orchestrator.results.streaming.live_verdict import (
    CHECKING,
    LiveVerdict,
    ViewerResult,
    worst_result,
)
from orchestrator.utils import json_io
from orchestrator.web.user_source import without_source
from paxos.checker import OK, UNKNOWN

BATCH_S: Final = 0.016
HEARTBEAT_S: Final = 10.0
_EXPIRY_POLL_S: Final = 1.0
_FLUSH_TIMEOUT_S: Final = 0.5


class EventStream(Response):
    """The response to ``live/events``. It streams one run to one client.

    Args:
        live: the run that was active when the client connected. Later runs are not streamed.
        after: the number of log events that the client has received.
        stopping: set when the server shuts down.
    """

    def __init__(
        self, controller: LiveController, live: Live, after: int, stopping: asyncio.Event
    ) -> None:
        super().__init__()
        self._controller = controller
        self._live = live
        self._stopping = stopping
        self._reader = live.feed.follow(after)
        self._result = ViewerResult(live.feed.count)
        self._sent: dict[str, bytes] = {}

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Stream until the run ends, the client disconnects, or the server stops."""
        del scope
        bell = Bell()
        self._controller.bells.add(bell)
        # The writer may be blocked on a client that does not read, so a separate task
        # detects a disconnect.
        writer = asyncio.create_task(self._write(send, bell))
        disconnected = asyncio.create_task(_wait_for_disconnect(receive))
        others = [disconnected, asyncio.create_task(self._stopping.wait())]
        try:
            await asyncio.wait({writer, *others}, return_when=asyncio.FIRST_COMPLETED)
            if self._live.ended is not None:
                # The server ended the run before it stopped, so let the final messages go out.
                await asyncio.wait(
                    {writer, disconnected},
                    timeout=_FLUSH_TIMEOUT_S,
                    return_when=asyncio.FIRST_COMPLETED,
                )
        finally:
            self._controller.bells.remove(bell)
            for task in (writer, *others):
                task.cancel()
            ended = await asyncio.gather(writer, *others, return_exceptions=True)
        if isinstance(ended[0], Exception):
            raise ended[0]
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(_FLUSH_TIMEOUT_S):
                await send({"type": "http.response.body", "body": b"", "more_body": False})

    async def _write(self, send: Send, bell: Bell) -> None:
        headers = [
            (b"content-type", b"text/event-stream; charset=utf-8"),
            (b"x-accel-buffering", b"no"),
        ]
        await send({"type": "http.response.start", "status": 200, "headers": headers})
        clock = asyncio.get_running_loop().time
        while True:
            began = clock()
            # Read ``ended`` before sending, so that all events from before the run's end are sent
            # before the "ended" message.
            ended = self._live.ended
            while data := self._next_batch():
                await send({"type": "http.response.body", "body": data, "more_body": True})
                await asyncio.sleep(max(0.0, began + BATCH_S - clock()))
                began = clock()
            if ended is not None:
                last = message("ended", json.dumps(ended, ensure_ascii=False).encode())
                await send({"type": "http.response.body", "body": last, "more_body": True})
                return
            if not await bell.wait(_EXPIRY_POLL_S if self._result.may_expire else HEARTBEAT_S):
                # The heartbeat also detects a dead connection.
                beat = b": heartbeat\n\n"
                await send({"type": "http.response.body", "body": beat, "more_body": True})

    def _next_batch(self) -> bytes:
        """Return the next batch of messages that this client has not received."""
        parts: list[bytes] = []
        state = self._controller.state_of(self._live)
        # A browser cannot send the token with its request for a stream.
        public_state = without_source(dict(state))
        # line_count changes with every event, so ignore it when deciding whether to send the state.
        if self._has_changed("live", json_io.compact({**public_state, "line_count": 0})):
            parts.append(message("live", json_io.compact(public_state)))
        if lines := self._reader.read():
            parts.append(message("lines", lines.removesuffix(b"\n"), self._reader.cursor))
        for name, content in self._results(state).items():
            if self._has_changed(name, content):
                parts.append(message(name, content))
        return b"".join(parts)

    def _results(self, state: LiveState) -> dict[str, bytes]:
        """Return the content of the messages about safety, by name."""
        verdict = self._live.verdict
        safety = self._safety(verdict, state)
        results = {}
        if verdict is not None:
            if verdict.result == safety:
                results["verdict"] = verdict.verdict_json
            results["why"] = verdict.why_json
        return results | {"safety": json_io.compact({"verdict": safety})}

    def _safety(self, verdict: LiveVerdict | None, state: LiveState) -> str:
        """Return the result of the whole run so far."""
        live = self._live
        return worst_result(
            self._result.update(verdict, live.feed.count, time.monotonic()),
            state["part"]["verdict"] if "part" in state else OK,
            # The run has events that are not in the feed.
            UNKNOWN if live.feed.failure else OK,
            # The live checker stops before the last events. Only ``ended`` covers them.
            OK if state["state"] == "running" and live.ended is None else CHECKING,
        )

    def _has_changed(self, name: str, content: bytes) -> bool:
        before = self._sent.get(name)
        self._sent[name] = content
        return content != before


def message(event: str, data: bytes, cursor: int | None = None) -> bytes:
    """Encode one server-sent event.

    Args:
        data: lines of text, without carriage returns and without a final newline.
        cursor: the position at which a client resumes if it disconnects after this message.
    """
    id_line = b"" if cursor is None else b"id: %d\n" % cursor
    data_lines = data.replace(b"\n", b"\ndata: ")
    return b"event: %s\n%sdata: %s\n\n" % (event.encode(), id_line, data_lines)


async def _wait_for_disconnect(receive: Receive) -> None:
    """Wait until the client disconnects."""
    while (await receive())["type"] != "http.disconnect":
        pass
