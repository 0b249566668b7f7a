"""The routes through which the web UI watches scenarios. They only read announced files."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Final

from starlette.requests import Request
from starlette.responses import JSONResponse, PlainTextResponse, Response, StreamingResponse
from starlette.routing import Route

from orchestrator.live.controller import MAX_EVENT_STREAMS
from orchestrator.results.announcements import (
    EVENT_LIMIT_COUNT,
    list_announcements,
    read_announcement,
)
from orchestrator.results.feed import FEED_FILE, follow_file
from orchestrator.utils.json_io import compact
from orchestrator.web.live.sse import BATCH_S, message
from orchestrator.web.security import has_token
from orchestrator.web.user_source import without_source

_POLL_EVERY_S: Final = 0.1
_CURSOR_DIGITS: Final = 15


class ScenarioRoutes:
    """Serves the list of the scenarios that are announced in a directory, and their events."""

    def __init__(self, folder: Path, stopping: asyncio.Event, token: str) -> None:
        self._folder = folder
        self._stopping = stopping
        self._token = token
        self._stream_count = 0

    def routes(self) -> list[Route]:
        """Return the routes."""
        return [
            Route("/live/scenarios.json", self._list),
            Route("/live/scenario-events", self._events),
        ]

    def _list(self, request: Request) -> Response:
        scenarios = list_announcements(self._folder)
        if not has_token(request.headers, self._token):
            scenarios = [without_source(scenario) for scenario in scenarios]
        return JSONResponse({"scenarios": scenarios})

    def _events(self, request: Request) -> Response:
        name = request.query_params.get("epoch", "")
        cursor = request.headers.get("last-event-id") or request.query_params.get("after", "0")
        if read_announcement(self._folder, name) is None:
            return PlainTextResponse("The epoch must be an ID from live/scenarios.json.\n", 409)
        if not (cursor.isascii() and cursor.isdigit() and len(cursor) <= _CURSOR_DIGITS):
            return PlainTextResponse("The cursor must be a number of events.\n", 409)
        if self._stream_count >= MAX_EVENT_STREAMS:
            refusal = f"{MAX_EVENT_STREAMS} tabs are already watching: close one of them.\n"
            return PlainTextResponse(refusal, 503)
        return StreamingResponse(
            self._stream(name, int(cursor)),
            headers={"x-accel-buffering": "no"},
            media_type="text/event-stream",
        )

    async def _stream(self, name: str, after: int) -> AsyncIterator[bytes]:
        self._stream_count += 1
        try:
            with (
                contextlib.suppress(OSError),
                (self._folder / name / FEED_FILE).open("rb") as file,
            ):
                reader = follow_file(file, after)
                while not self._stopping.is_set():
                    # Read the state first, so that "ended" is sent only after the last event.
                    description = read_announcement(self._folder, name)
                    rows = reader.read().splitlines()
                    start = reader.cursor - len(rows)
                    if sent := rows[: max(EVENT_LIMIT_COUNT - start, 0)]:
                        yield message("lines", b"\n".join(sent), start + len(sent))
                    if description is None:
                        return
                    if not rows and description["state"] == "ended":
                        yield message("ended", compact(without_source(description)))
                        return
                    await asyncio.sleep(BATCH_S if rows else _POLL_EVERY_S)
        finally:
            self._stream_count -= 1
