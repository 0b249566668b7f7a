"""A reverse proxy from the web UI's server to the daemon that holds a live run.

The browser talks only to its own server, so proxied requests pass the same security checks.
"""

import asyncio
import contextlib
import os
import threading
import time
from collections.abc import AsyncIterator, Mapping, Sequence
from typing import Any, Final
from urllib.parse import urlencode

from starlette.concurrency import run_in_threadpool
from starlette.requests import Request
from starlette.responses import JSONResponse, Response, StreamingResponse

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.clients.replies import BeginReply, LiveState
from orchestrator.admin.live_client import cluster_daemons, ensure_daemon
from orchestrator.admin.live_session import as_seen_here
from orchestrator.live.choice import Choice, check_containers_run, read_choice
from orchestrator.live.controller import NO_RUN
from orchestrator.live.offer import Offer, WantedCluster
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.results.feed import BATCH_BYTES
from orchestrator.utils import json_io
from orchestrator.utils.command_hints import typed
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.web.live.child_daemon import ChildDaemon
from orchestrator.web.live.sse import message
from orchestrator.web.security import json_reply

_CHECK_CURRENT_EVERY_S: Final = 1.0
_OFFER_CACHE_S: Final = 2.0
_NO_LONGER_CURRENT: Final = {
    "run": None,
    "is_superseded": True,
    "sentence": "Another cluster is now the current one.",
}


class Relay:
    """Forwards live-run requests to a daemon, and starts that daemon when the user begins a run.

    A run on the web UI's own nodes comes first. Otherwise the daemon is that of the current
    cluster, within this server's options.

    Args:
        variant_names: the variants that a request to start a run may choose.

    Attributes:
        last_words: what became of the live runs when the server stopped.
    """

    def __init__(
        self, paths: LabPaths, wanted: WantedCluster, variant_names: Sequence[str]
    ) -> None:
        self._paths = paths
        self._wanted = wanted
        self._variant_names = variant_names
        self._lock = threading.Lock()
        self._offer: tuple[float, Offer] | None = None
        self._child: ChildDaemon | None = None
        self._started_daemon: LiveClient | None = None
        self.last_words: list[str] = []

    def daemon(self) -> LiveClient | None:
        """Return the current cluster's daemon, if there is one."""
        if not any(self._wanted.means(daemon.spec) for daemon in self._daemons()):
            return None
        with contextlib.suppress(LabError):
            if cluster := self._wanted.current():
                return cluster.daemon
        return None

    async def answer(self, request: Request, data: Mapping[str, Any] | None) -> Response:
        """Answer a GET, or a POST with this body. Implements ``LiveHandler``.

        Raises:
            Refusal: there is no run, or its daemon could not be started or did not answer.
        """
        path = request.url.path
        if path == "/live.json":
            return JSONResponse(await run_in_threadpool(self._state))
        daemon = await run_in_threadpool(self._daemon_for, path)
        if path == "/live/begin":
            choice = read_choice(data or {}, self._variant_names)
            if daemon is None:
                if started := await run_in_threadpool(self._begin_on_cluster, choice):
                    return started
                daemon = await run_in_threadpool(self._use_child)
        if daemon is None:
            raise _no_run(data)
        query = dict(request.query_params)
        if cursor := request.headers.get("last-event-id"):
            query["after"] = cursor
        try:
            content = daemon.request(f"{path}?{urlencode(query)}", data)
            return await self._forward(daemon, content, request.app.state.stopping)
        except (LabError, OSError, EOFError) as error:
            if data is None:
                raise _no_run(data) from error
            if isinstance(error, LabError):
                raise Refusal(503, sentence(f"Nothing was done: {error}")) from error
            raise Refusal(503, "The live run ended before it answered.") from error

    def let_go(self) -> None:
        """End the runs that the web UI started, except one on a cluster that the CLI has used.

        Raises:
            LabError: a run could not be ended cleanly.
        """
        try:
            result = self._child.stop() if self._child else ""
        finally:
            self._leave_cluster()
        if result:
            self.last_words.append(result)

    def _leave_cluster(self) -> None:
        # A daemon in a container does not end with this server; see ``container_client``.
        if type(self._started_daemon) is LiveClient and self._started_daemon in self._daemons():
            reply = self._started_daemon.let_go()
            result = as_seen_here(self._paths, self._started_daemon, reply["sentence"])
            if not reply["ok"] or not reply.get("is_undone", True):
                raise LabError(result)
            self.last_words.append(result)
        elif daemon := self.daemon():
            until = "the nodes are stopped" if IN_CONTAINER else "`make down`"
            stays = f"The live run on {daemon.cluster} stays active until {until}."
            self.last_words.append(typed(stays))

    def _daemons(self) -> list[LiveClient]:
        try:
            return cluster_daemons(self._paths, tidies=False)
        except LabError:
            # Do not show another user's run.
            return []

    def _state(self) -> LiveState:
        """Return the content of ``live.json``. May query Docker, and so block briefly."""
        try:
            own = self._child.state() if self._child else None
        except Refusal as refused:
            return Offer(available=False, why=refused.sentence).as_state()
        if own and own["run"]:
            return own
        if daemon := self.daemon():
            with contextlib.suppress(LabError):
                if (state := daemon.state())["run"]:
                    return state
        with self._lock:
            if self._offer is None or time.monotonic() > self._offer[0]:
                self._offer = (time.monotonic() + _OFFER_CACHE_S, self._wanted.offer())
            offer = self._offer[1]
            if offer.has_choice and self._child is None:
                # Let the daemon load while the user looks at the offer.
                self._child = ChildDaemon(self._paths, self._wanted.own_nodes, self._variant_names)
        return offer.as_state("beginning" if own and own["state"] == "beginning" else "none")

    def _daemon_for(self, path: str) -> LiveClient | None:
        """Return the daemon that a request goes to, if there is one yet."""
        child = self._child
        own = child.state() if child else None
        if child and own and own["state"] != "none":
            return child.client
        # The CLI asks a cluster's daemon directly.
        if not path.startswith("/terminal/") and (daemon := self.daemon()):
            return daemon
        # The child still streams its last run.
        return child.client if child and own and path == "/live/events" else None

    def _use_child(self) -> LiveClient:
        """Return the daemon for the web UI's own nodes. Start it, unless it is running."""
        with self._lock:
            if self._child is None or not self._child.is_alive():
                if self._child is not None:
                    self._child.close()
                self._child = ChildDaemon(self._paths, self._wanted.own_nodes, self._variant_names)
            self._child.is_used = True
            return self._child.client

    def _begin_on_cluster(self, choice: Choice | None) -> Response | None:
        """Start a daemon for the containers of ``up``, if any. Their faults may outlive this server."""
        try:
            spec = self._wanted.throwaway_up() or self._wanted.containers_up()
            if spec is None:
                return None
            check_containers_run(spec, choice)
            self._started_daemon = ensure_daemon(self._paths, spec, owner_pid=os.getpid())
            state = self._started_daemon.state()
            run = self._started_daemon.run
        except LabError as error:
            raise Refusal(503, sentence(f"Cannot start a live run: {error}")) from error
        reply = BeginReply(sentence=f"The live run {run} has started.", run=run, live=state)
        return json_reply(200, **reply)

    async def _forward(
        self, daemon: LiveClient, request: bytes, stopping: asyncio.Event
    ) -> Response:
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
        return StreamingResponse(self._stream(daemon, reader, writer, stopping), status, headers)

    async def _stream(
        self,
        daemon: LiveClient,
        reader: asyncio.StreamReader,
        writer: asyncio.StreamWriter,
        stopping: asyncio.Event,
    ) -> AsyncIterator[bytes]:
        stopped = asyncio.create_task(stopping.wait())
        stopped.add_done_callback(lambda _: writer.close())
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
            stopped.cancel()
            superseded.cancel()

    async def _wait_until_superseded(self, daemon: LiveClient) -> None:
        """Wait until commands go to another cluster, although this daemon still runs."""
        while True:
            await asyncio.sleep(_CHECK_CURRENT_EVERY_S)
            if await run_in_threadpool(self._is_superseded, daemon):
                return

    def _is_superseded(self, daemon: LiveClient) -> bool:
        return daemon in self._daemons() and self.daemon() != daemon


def _no_run(data: Mapping[str, Any] | None) -> Refusal:
    return Refusal(409, "No live run is active." if data is None else NO_RUN)
