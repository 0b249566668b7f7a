"""A daemon's answers to the requests for its live run."""

import asyncio
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, Final

from starlette.requests import Request
from starlette.responses import JSONResponse, Response

from orchestrator.admin.clients.replies import PlainReply
from orchestrator.live.controller import MAX_EVENT_STREAMS, LiveController
from orchestrator.live.refusal import Refusal
from orchestrator.web.live.sse import EventStream
from orchestrator.web.security import json_reply
from orchestrator.web.threads import on_thread

_MAX_CURSOR_DIGITS: Final = 15


class DaemonRoutes:
    """Answers the live routes from a controller in this process.

    Args:
        handlers: by path, the handlers of the POSTs that do not go into the controller's queue.
    """

    def __init__(
        self,
        controller: LiveController,
        handlers: Mapping[str, Callable[[Mapping[str, Any]], PlainReply]],
    ) -> None:
        self._controller = controller
        self._handlers = handlers

    async def answer(self, request: Request, data: Mapping[str, Any] | None) -> Response:
        """Answer a GET, or a POST with this body. Implements ``LiveHandler``."""
        path = request.url.path
        if data is None:
            is_stream = path == "/live/events"
            return self._stream(request) if is_stream else JSONResponse(self._controller.state())
        try:
            if handler := self._handlers.get(path):
                # Handlers that wait could fill a pool of threads, and so block the command that
                # would end their wait.
                reply = on_thread(partial(handler, data))
            else:
                reply = self._controller.ask(path.removeprefix("/live/"), data)
            return json_reply(200, **await asyncio.wrap_future(reply))
        except Refusal as refused:
            live = self._controller.live
            active = {} if live is None or live.ended is not None else {"run": live.run}
            return json_reply(refused.status, sentence=refused.sentence, **active)

    def _stream(self, request: Request) -> EventStream:
        """Return the event stream, starting at the client's cursor.

        Raises:
            Refusal: there is no live run, the cursor is invalid, or there are too many streams.
        """
        live = self._controller.live
        if live is None:
            raise Refusal(409, "No live run is active.")
        if request.query_params.get("epoch", live.feed.epoch) != live.feed.epoch:
            raise Refusal(409, "Another live run has started: open it from the beginning.")
        # A reconnecting browser sends Last-Event-ID, which takes precedence over the URL.
        cursor = request.headers.get("last-event-id") or request.query_params.get("after", "0")
        is_number = cursor.isascii() and cursor.isdigit() and len(cursor) <= _MAX_CURSOR_DIGITS
        if not is_number or int(cursor) > live.feed.count:
            raise Refusal(
                409, f"The cursor must be a number of events from 0 to {live.feed.count}."
            )
        if len(self._controller.bells) >= MAX_EVENT_STREAMS:
            raise Refusal(
                503, f"{MAX_EVENT_STREAMS} tabs are already watching this run: close one of them."
            )
        return EventStream(self._controller, live, int(cursor), request.app.state.stopping)
