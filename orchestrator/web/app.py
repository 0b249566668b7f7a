"""The Starlette application: its routes and their middleware.

A story is a simulator run of a shipped scenario, for playback. A live run is a run on real nodes
that takes its commands from the user. A cursor is the number of log events that a client has
received.
"""

import asyncio
import json
import secrets
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final

from starlette.applications import Starlette
from starlette.concurrency import run_in_threadpool
from starlette.middleware import Middleware
from starlette.middleware.gzip import DEFAULT_EXCLUDED_CONTENT_TYPES, GZipMiddleware
from starlette.requests import Request
from starlette.responses import JSONResponse, PlainTextResponse, Response
from starlette.routing import Route
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from orchestrator.live.controller import MAX_EVENT_STREAMS, LiveController, NoRunSource
from orchestrator.live.disk_route import read_live_disk
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.live.terminal_api import SharedRunSource
from orchestrator.results.announcements import announcements_folder
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import read_problem
from orchestrator.web import files, security
from orchestrator.web.derived import NAME as WHY
from orchestrator.web.derived import CannotMake, Derived
from orchestrator.web.generated import GeneratedContent, on_thread
from orchestrator.web.live.proxy import Relay
from orchestrator.web.live.scenarios import ScenarioRoutes
from orchestrator.web.live.sse import EventStream
from orchestrator.web.sandbox import ServerSandbox
from orchestrator.web.solutions import json_without_source
from paxos.events.event_format import CATALOGUE
from paxos.scenario.multi.protocols import page_verbs

_MAX_CURSOR_DIGITS: Final = 15

_Work = Callable[[Mapping[str, Any]], Awaitable[dict[str, Any]]]


def create_app(
    logs: Path,
    controller: LiveController | None = None,
    token: str = "",
    host_names: Sequence[str] = (),
    *,
    shared: SharedRunSource | None = None,
    relay: Relay | None = None,
) -> Starlette:
    """Create the application, which serves the web UI, runs, stories and the live run.

    Args:
        logs: the directory that contains the run directories. It need not exist yet.
        controller: the controller of the live run. Without it, live runs are unavailable.
        token: the token that every command must carry. If empty, a random one is generated.
        host_names: host names to accept in addition to the loopback names.
        shared: handles the ``terminal/`` routes, which the CLI uses.
        relay: forwards live-run requests to a daemon.

    Raises:
        PageError: the web UI's files are missing.
    """
    controller = controller or LiveController(NoRunSource("This server has no cluster to show."))
    token = token or secrets.token_urlsafe()
    content = GeneratedContent()
    sandbox = ServerSandbox(host_names)
    paths = LabPaths(logs.parent) if shared is None else shared.paths
    app = Starlette(
        routes=[
            *_live_routes(controller, token, host_names, shared, relay),
            *ScenarioRoutes(announcements_folder(paths), controller, token).routes(),
            *_run_routes(logs, token),
            *content.routes(),
            sandbox.route(),
            *_page_routes(),
        ],
        middleware=[
            Middleware(security.SafeHeaders),
            Middleware(_ShutdownResponder, controller=controller),
            Middleware(security.KnownHostsOnly, hosts=(*security.HOSTS, *host_names)),
            Middleware(security.OwnSiteOnly),
            # The middleware does not compress responses to range requests.
            Middleware(
                GZipMiddleware,
                minimum_size=1000,
                compresslevel=5,
                exclude_content_types=(*DEFAULT_EXCLUDED_CONTENT_TYPES, *files.PACKED),
            ),
        ],
        exception_handlers={Exception: security.internal_error},
    )
    app.state.controller = controller
    app.state.made = content
    app.state.sandbox = sandbox
    return app


class _ShutdownResponder:
    """Middleware that answers pending requests with 503 at shutdown, instead of an error."""

    def __init__(self, app: ASGIApp, controller: LiveController) -> None:
        self._app = app
        self._controller = controller

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        has_responded = False

        async def send_and_track(message: Message) -> None:
            nonlocal has_responded
            has_responded = True
            await send(message)

        try:
            await self._app(scope, receive, send_and_track)
        except asyncio.CancelledError:
            if has_responded or not self._controller.is_stopping:
                raise
            response = PlainTextResponse("The server is shutting down.\n", status_code=503)
            await response(scope, receive, send)


def _page_routes() -> list[Route]:
    listed = files.page_files()
    catalogue = json.dumps(CATALOGUE, ensure_ascii=False).encode()

    async def page_file(request: Request) -> Response:
        # Only files that were listed at start-up are served, which prevents path traversal.
        path = listed.get(request.path_params["path"] or "index.html")
        return files.missing() if path is None else files.small_file(path)

    return [
        Route("/verbs.json", lambda _: JSONResponse(page_verbs())),
        Route("/code.json", lambda _: JSONResponse(files.code_json(listed))),
        Route("/catalogue.json", lambda _: Response(catalogue, media_type="application/json")),
        Route("/{path:path}", page_file),
    ]


def _run_routes(logs: Path, token: str) -> list[Route]:
    derived = Derived()

    def run_file(request: Request) -> Response:
        run = request.path_params["run"]
        file = request.path_params["file"]
        if file == WHY:
            return _explanations(derived, files.find_run(logs, run))
        path = files.find_file(logs, run, file)
        if path is None:
            return files.missing()
        if file == "run.json" and not security.has_token(request.headers, token):
            return _without_source(files.small_file(path))
        return files.file_response(path)

    return [
        Route("/runs.json", lambda _: JSONResponse(run_list(logs))),
        Route("/runs/{run}/{file}", run_file),
    ]


def _without_source(response: Response) -> Response:
    body = json_without_source(bytes(response.body))
    return Response(body, response.status_code, media_type=response.headers["content-type"])


def _explanations(derived: Derived, folder: Path | None) -> Response:
    if folder is None:
        return files.missing()
    try:
        content = derived.find(folder)
    except CannotMake as error:
        return PlainTextResponse(f"{sentence(str(error))}\n", status_code=422)
    if isinstance(content, bytes):
        return Response(content, media_type="application/json")
    return files.file_response(content)


def _live_routes(
    controller: LiveController,
    token: str,
    host_names: Sequence[str],
    shared: SharedRunSource | None,
    relay: Relay | None,
) -> list[Route]:
    async def relayed(request: Request, data: Mapping[str, Any] | None = None) -> Response | None:
        is_for_this_server = request.url.path.startswith("/terminal/")
        return None if relay is None or is_for_this_server else await relay.answer(request, data)

    async def live(request: Request) -> Response:
        state = await relayed(request) or JSONResponse(await run_in_threadpool(controller.state))
        return state if security.has_token(request.headers, token) else _without_source(state)

    async def events(request: Request) -> Response:
        try:
            return await relayed(request) or _stream(controller, request)
        except Refusal as refused:
            return PlainTextResponse(f"{refused.sentence}\n", status_code=refused.status)

    async def ask(verb: str, data: Mapping[str, Any]) -> dict[str, Any]:
        return await asyncio.wrap_future(controller.ask(verb, data))

    def post(path: str, handler: _Work) -> Route:
        async def answer(request: Request) -> Response:
            try:
                data = await security.read_command(request, token, host_names)
                return await relayed(request, data) or security.json_reply(
                    200, **await handler(data)
                )
            except Refusal as refused:
                return security.json_reply(
                    refused.status, sentence=refused.sentence, **_active_run_field(controller)
                )

        return Route(path, answer, methods=["POST"])

    terminal = {} if shared is None else shared.answers()
    return [
        Route("/live.json", live),
        Route("/live/events", events),
        post("/live/disk", partial(_run_on_own_thread, partial(read_live_disk, controller))),
        *(post(f"/live/{verb}", partial(ask, verb)) for verb in ("begin", "commands", "end")),
        *(
            post(f"/terminal/{name}", partial(_run_on_own_thread, handler))
            for name, handler in terminal.items()
        ),
    ]


async def _run_on_own_thread(
    handler: Callable[[Mapping[str, Any]], dict[str, Any]], data: Mapping[str, Any]
) -> dict[str, Any]:
    """Run a handler on a thread of its own, instead of in a pool.

    Handlers that wait could fill a pool, and so block the command that would end their wait.
    """
    return await asyncio.wrap_future(on_thread(partial(handler, data)))


def _active_run_field(controller: LiveController) -> dict[str, str]:
    live = controller.live
    return {} if live is None or live.ended is not None else {"run": live.run}


def _stream(controller: LiveController, request: Request) -> EventStream:
    """Return the event stream, starting at the client's cursor.

    Raises:
        Refusal: there is no live run, the cursor is invalid, or there are too many streams.
    """
    live = controller.live
    if live is None:
        raise Refusal(409, "No live run is active.")
    if request.query_params.get("epoch", live.feed.epoch) != live.feed.epoch:
        raise Refusal(409, "Another live run has started: open it from the beginning.")
    # A reconnecting browser sends Last-Event-ID, which takes precedence over the URL.
    cursor = request.headers.get("last-event-id") or request.query_params.get("after", "0")
    is_number = cursor.isascii() and cursor.isdigit() and len(cursor) <= _MAX_CURSOR_DIGITS
    if not is_number or int(cursor) > live.feed.count:
        raise Refusal(409, f"The cursor must be a number of events from 0 to {live.feed.count}.")
    if len(controller.bells) >= MAX_EVENT_STREAMS:
        raise Refusal(
            503, f"{MAX_EVENT_STREAMS} tabs are already watching this run: close one of them."
        )
    return EventStream(controller, live, int(cursor))


def run_list(logs: Path) -> dict[str, Any]:
    """Return ``runs.json``: the runs in a directory, with ``read_problem`` if some are unreadable."""
    content: dict[str, Any] = {"runs": files.list_runs(logs)}
    # The list includes runs that were renamed, so a name need not start with a date.
    if problem := read_problem(LabPaths(logs.parent), logs, "[!.]*/", "[!.]*/verdict.json"):
        # A path may contain a lone surrogate, which cannot be encoded as UTF-8.
        content["read_problem"] = problem.encode(errors="replace").decode()
    return content
