"""The Starlette application: its routes and their middleware.

A live run is a run on real nodes that takes its commands from the user.
"""

import asyncio
import json
import secrets
from collections.abc import Awaitable, Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, Final, Protocol

from starlette.applications import Starlette
from starlette.middleware import Middleware
from starlette.middleware.gzip import DEFAULT_EXCLUDED_CONTENT_TYPES, GZipMiddleware
from starlette.requests import Request
from starlette.responses import JSONResponse, PlainTextResponse, Response
from starlette.routing import Route
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from orchestrator.live.controller import NO_RUN
from orchestrator.live.offer import Offer
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.results.announcements import announcements_folder
from orchestrator.results.whole_run import verdict_with_whole_run
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import read_problem
from orchestrator.web import files, security
from orchestrator.web.derived import NAME as WHY
from orchestrator.web.derived import CannotMake, Derived
from orchestrator.web.live.scenarios import ScenarioRoutes
from orchestrator.web.user_source import json_without_source
from paxos.events.event_format import CATALOGUE
from paxos.scenario.multi.protocols import page_verbs

type LiveHandler = Callable[[Request, Mapping[str, Any] | None], Awaitable[Response]]
"""Answers a GET of the live run, or an authorised POST with this body. It may raise ``Refusal``."""

_LIVE_POSTS: Final = (
    *("/live/begin", "/live/commands", "/live/end", "/live/disk"),
    *("/terminal/order", "/terminal/look", "/terminal/let-go"),
)


class ExtraRoutes(Protocol):
    """Routes that a command adds to the server, such as the course's stories and sandbox."""

    def routes(self) -> list[Route]:
        """Return the routes."""

    def open(self) -> None:
        """Start what the routes need. Called before the server's event loop runs."""

    def warm(self) -> None:
        """Start slow work in the background. Called after the URL has been printed."""

    def close(self) -> None:
        """Stop what the routes have started. Called on the event loop, at shutdown."""


async def without_cluster(request: Request, _data: Mapping[str, Any] | None) -> Response:
    """Report that live runs are unavailable. Implements ``LiveHandler``."""
    why = "This server has no cluster to show."
    if request.url.path == "/live.json":
        return JSONResponse(Offer(available=False, why=why).as_state())
    if request.url.path == "/live/begin":
        raise Refusal(503, f"Cannot start a live run: {why}")
    raise Refusal(409, NO_RUN)


def create_app(
    logs: Path,
    live: LiveHandler = without_cluster,
    token: str = "",
    host_names: Sequence[str] = (),
    *,
    extras: Sequence[ExtraRoutes] = (),
) -> Starlette:
    """Create the application, which serves the web UI, recorded runs and the live run.

    Args:
        logs: the directory that contains the run directories. It need not exist yet.
        live: in the web UI's server it forwards to a daemon, and in a daemon it answers.
        token: the token that every command must carry. If empty, a random one is generated.
        host_names: host names to accept in addition to the loopback names.
        extras: further routes. A daemon has none.

    Raises:
        PageError: the web UI's files are missing.
    """
    token = token or secrets.token_urlsafe()
    # Set at shutdown, so that the event streams end.
    stopping = asyncio.Event()
    app = Starlette(
        routes=[
            *_live_routes(live, token, host_names),
            *ScenarioRoutes(announcements_folder(LabPaths(logs.parent)), stopping, token).routes(),
            *_run_routes(logs, token),
            *(route for extra in extras for route in extra.routes()),
            *_page_routes(),
        ],
        middleware=[
            Middleware(security.SafeHeaders),
            Middleware(_ShutdownResponder, stopping=stopping),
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
    app.state.stopping = stopping
    app.state.extras = extras
    return app


class _ShutdownResponder:
    """Middleware that answers pending requests with 503 at shutdown, instead of an error."""

    def __init__(self, app: ASGIApp, stopping: asyncio.Event) -> None:
        self._app = app
        self._stopping = stopping

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        has_responded = False

        async def send_and_track(message: Message) -> None:
            nonlocal has_responded
            has_responded = True
            await send(message)

        try:
            await self._app(scope, receive, send_and_track)
        except asyncio.CancelledError:
            if has_responded or not self._stopping.is_set():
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
        if file == "verdict.json" and (content := verdict_with_whole_run(path.parent)):
            return Response(content, media_type="application/json")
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


def _live_routes(live: LiveHandler, token: str, host_names: Sequence[str]) -> list[Route]:
    async def state(request: Request) -> Response:
        response = await live(request, None)
        return response if security.has_token(request.headers, token) else _without_source(response)

    async def events(request: Request) -> Response:
        try:
            return await live(request, None)
        except Refusal as refused:
            return PlainTextResponse(f"{refused.sentence}\n", status_code=refused.status)

    async def post(request: Request) -> Response:
        try:
            return await live(request, await security.read_command(request, token, host_names))
        except Refusal as refused:
            return security.json_reply(refused.status, sentence=refused.sentence)

    return [
        Route("/live.json", state),
        Route("/live/events", events),
        *(Route(path, post, methods=["POST"]) for path in _LIVE_POSTS),
    ]


def run_list(logs: Path) -> dict[str, Any]:
    """Return ``runs.json``: the runs in a directory, with ``read_problem`` if some are unreadable."""
    content: dict[str, Any] = {"runs": files.list_runs(logs)}
    # The list includes runs that were renamed, so a name need not start with a date.
    if problem := read_problem(LabPaths(logs.parent), logs, "[!.]*/", "[!.]*/verdict.json"):
        # A path may contain a lone surrogate, which cannot be encoded as UTF-8.
        content["read_problem"] = problem.encode(errors="replace").decode()
    return content
