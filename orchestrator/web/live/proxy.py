"""A reverse proxy from the web UI's server to the daemon that holds a live run.

The browser talks only to its own server, so proxied requests pass the same security checks.
"""

import asyncio
import contextlib
import os
from collections.abc import AsyncIterator, Mapping
from typing import Any, Final
from urllib.parse import urlencode

from starlette.concurrency import run_in_threadpool
from starlette.requests import Request
from starlette.responses import Response, StreamingResponse

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.current import current_throwaway, running_clusters
from orchestrator.admin.live_client import ensure_daemon, run_owners
from orchestrator.admin.live_session import as_seen_here
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.choice import check_containers_run, check_throwaway_runs, read_choice
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.live.terminal_api import SharedRunSource
from orchestrator.results.feed import BATCH_BYTES
from orchestrator.utils import json_io
from orchestrator.utils.command_hints import typed
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.errors import LabError
from orchestrator.web.live.sse import message
from orchestrator.web.security import json_reply

_CHECK_CURRENT_EVERY_S: Final = 1.0
_NO_LONGER_CURRENT: Final = {
    "run": None,
    "is_superseded": True,
    "sentence": "Another cluster is now the current one.",
}


class Relay:
    """Forwards live-run requests to the current cluster's daemon, within this server's options."""

    def __init__(self, shared: SharedRunSource) -> None:
        self._shared = shared
        self._started_daemon: LiveClient | None = None
        self.last_words = ""

    def daemon(self) -> LiveClient | None:
        """Return the daemon to forward to, or ``None``. The server's own live run comes first."""
        live = self._shared.controller.live
        if live is not None and live.ended is None:
            return None
        if not any(self._shared.source.means(daemon.spec) for daemon in self._daemons()):
            return None
        with contextlib.suppress(LabError):
            for cluster in running_clusters(self._shared.paths, tidies=False):
                if self._shared.source.means(cluster.spec):
                    return cluster.daemon
        return None

    async def answer(self, request: Request, data: Mapping[str, Any] | None) -> Response | None:
        """Return the daemon's response, or ``None`` if this server should handle the request.

        Raises:
            Refusal: no daemon could be started, or it exited before it answered a command.
        """
        daemon = await run_in_threadpool(self.daemon)
        path = request.url.path
        if daemon is None:
            return await run_in_threadpool(self._begin, data) if path == "/live/begin" else None
        query = dict(request.query_params)
        if cursor := request.headers.get("last-event-id"):
            query["after"] = cursor
        try:
            return await self._forward(daemon, daemon.request(f"{path}?{urlencode(query)}", data))
        except LabError as error:
            if data is None:
                return None
            raise Refusal(503, sentence(f"Nothing was done: {error}")) from error
        except (OSError, EOFError) as error:
            if data is None:
                return None
            raise Refusal(503, "The live run ended before it answered.") from error

    def let_go(self) -> None:
        """End the run that the web UI started, unless the CLI has sent it a command.

        Raises:
            LabError: the run could not be ended cleanly.
        """
        # A daemon in a container does not end with this server; see ``admin._clients.container_client``.
        if type(self._started_daemon) is LiveClient and self._started_daemon in self._daemons():
            reply = self._started_daemon.ask("/terminal/let-go")
            self.last_words = as_seen_here(self._shared.paths, self._started_daemon, reply)
            if not reply["ok"] or not reply.get("is_undone", True):
                raise LabError(self.last_words)
        elif daemon := self.daemon():
            until = "the nodes are stopped" if IN_CONTAINER else "`make down`"
            self.last_words = typed(f"The live run on {daemon.cluster} stays active until {until}.")

    def _daemons(self) -> list[LiveClient]:
        try:
            return [o for o in run_owners(self._shared.paths, tidies=False) if o.is_daemon]
        except LabError:
            # Do not show another user's run.
            return []

    def _begin(self, data: Mapping[str, Any] | None) -> Response | None:
        """Start a daemon for the ``make up`` cluster, whose faults may outlive this server."""
        try:
            paths = self._shared.paths
            source = self._shared.source
            if spec := current_throwaway(paths, source.means):
                check_throwaway_runs(spec, read_choice(data or {}))
            elif count := source.containers_up():
                check_containers_run(count, read_choice(data or {}))
                spec = ClusterSpec("docker", count)
            else:
                return None
            self._started_daemon = ensure_daemon(paths, spec, owner_pid=os.getpid())
            state = self._started_daemon.state()
            run = self._started_daemon.run
        except LabError as error:
            raise Refusal(503, sentence(f"Cannot start a live run: {error}")) from error
        return json_reply(200, sentence=f"The live run {run} has started.", run=run, live=state)

    async def _forward(self, daemon: LiveClient, request: bytes) -> Response:
        reader, writer = await asyncio.open_connection(
            sock=await run_in_threadpool(daemon.connect, None)
        )
        with contextlib.ExitStack() as opened:
            opened.callback(writer.close)
            writer.write(request)
            status_line, *header_lines = (
                (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
            )
            status = int(status_line.split()[1])
            forwarded = ("content-type:", "x-accel-buffering:")
            headers = dict(
                line.split(": ", 1) for line in header_lines if line.startswith(forwarded)
            )
            if not headers["content-type"].startswith("text/event-stream"):
                return Response(await reader.read(), status, headers)
            opened.pop_all()
        return StreamingResponse(self._stream(daemon, reader, writer), status, headers)

    async def _stream(
        self, daemon: LiveClient, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> AsyncIterator[bytes]:
        stopping = asyncio.create_task(self._shared.controller.stopping())
        stopping.add_done_callback(lambda _: writer.close())
        superseded = asyncio.create_task(self._wait_until_superseded(daemon))
        superseded.add_done_callback(lambda _: writer.close())
        try:
            # Pass on only complete messages, so that one of our own can follow them.
            rest = b""
            with contextlib.suppress(OSError):
                while data := await reader.read(BATCH_BYTES):
                    complete, separator, rest = (rest + data).rpartition(b"\n\n")
                    yield complete + separator
            if superseded.done():
                yield message("ended", json_io.compact(_NO_LONGER_CURRENT))
        finally:
            stopping.cancel()
            superseded.cancel()

    async def _wait_until_superseded(self, daemon: LiveClient) -> None:
        """Wait until commands go to another cluster, although this daemon still runs."""
        while True:
            await asyncio.sleep(_CHECK_CURRENT_EVERY_S)
            if await run_in_threadpool(self._is_superseded, daemon):
                return

    def _is_superseded(self, daemon: LiveClient) -> bool:
        return self.daemon() != daemon and daemon in self._daemons()
