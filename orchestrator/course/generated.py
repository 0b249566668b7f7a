"""Routes for generated content: stories, variants, and the files that the sandbox loads.

Content is generated on a server thread at the first request, and then cached. If Pyodide was
not fetched, ``sandbox.json`` tells the web UI to send its sandbox requests to the server.
"""

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from pathlib import Path
from typing import Any

from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from orchestrator.utils import json_io
from orchestrator.web.files import TYPES, file_response, missing
from orchestrator.web.threads import on_thread

# Modules are imported on first use, so that the server prints its URL sooner.
# ruff: noqa: PLC0415


class CachedValue:
    """A value that takes seconds to compute. It is cached, and computed again after a failure."""

    def __init__(self, make: Callable[[], Any]) -> None:
        self._make = make
        self._lock = threading.Lock()
        self._future: Future[Any] | None = None

    def begin(self) -> Future[Any]:
        """Start computing the value if necessary, and return its future."""
        with self._lock:
            if self._future is None or (
                self._future.done() and self._future.exception() is not None
            ):
                self._future = on_thread(self._make)
            return self._future

    async def get(self) -> Any:
        """Wait for the value. Cancelling one caller does not cancel the computation."""
        return await asyncio.shield(asyncio.wrap_future(self.begin()))


def _generate_json(name: str) -> bytes:
    from orchestrator.course.assets import stories
    from orchestrator.course.assets.algorithm import algorithm_json
    from orchestrator.course.assets.exercises import exercises_json

    make = {
        "algorithm": algorithm_json,
        "exercises": exercises_json,
        "stories": stories.stories_json,
        "variants": stories.variants_json,
        "scenarios": stories.scenarios_json,
    }
    return json_io.compact(make[name]())


def _core() -> bytes:
    from orchestrator.course.assets.core_archive import core_zip

    return core_zip()


def _story_file(request: Request) -> Response:
    from orchestrator.course.assets.stories import UnknownStory, story_files

    name = request.path_params["file"]
    try:
        content = story_files(request.path_params["story"]).get(name)
    except UnknownStory as error:
        return missing(str(error))
    if content is None:
        return missing()
    return Response(content, media_type=TYPES[Path(name).suffix])


def _pyodide(request: Request) -> Response:
    from orchestrator.course.assets.pyodide import pyodide_files

    files = pyodide_files()
    if isinstance(files, str):
        return missing(files)
    # Only listed files are served, which prevents path traversal.
    path = files.get(request.path_params["file"])
    return missing() if path is None or path.suffix not in TYPES else file_response(path)


def _snapshot(_request: Request) -> Response:
    """Send Pyodide's memory snapshot.

    If there is no snapshot, send an empty body, because a browser would log a 404 as an error.
    """
    from orchestrator.course.assets.pyodide import FOLDER
    from orchestrator.course.assets.pyodide_snapshot import started_python

    path = started_python(FOLDER)
    return Response() if path is None else file_response(path)


def _start_ahead() -> None:
    from orchestrator.course.assets.pyodide import start_ahead

    start_ahead()


def sandbox_state() -> dict[str, Any]:
    """Return the content of ``sandbox.json``. ``engine`` runs searches and checks of logs."""
    from orchestrator.course.assets.pyodide import FOLDER, pyodide_files, sandbox_json
    from orchestrator.course.assets.pyodide_hints import why_not_used

    state = sandbox_json()
    if state["available"]:
        why = f"The sandbox runs on this server. Edited code runs on Pyodide {state['pyodide']}."
        return {**state, "engine": "pyodide", "why": why}
    why = f"The sandbox runs on this server. {why_not_used(FOLDER, pyodide_files())}"
    return {**state, "available": True, "engine": "server", "why": why}


class GeneratedContent:
    """The routes and caches of the generated content."""

    def __init__(self) -> None:
        self._cached = {
            "/stories.json": CachedValue(partial(_generate_json, "stories")),
            "/variants.json": CachedValue(partial(_generate_json, "variants")),
            "/algorithm.json": CachedValue(partial(_generate_json, "algorithm")),
            "/exercises.json": CachedValue(partial(_generate_json, "exercises")),
            "/scenarios.json": CachedValue(partial(_generate_json, "scenarios")),
            "/core.zip": CachedValue(_core),
        }
        self._snapshot = CachedValue(_start_ahead)

    def warm(self) -> None:
        """Start generating the files that every visitor requests, before the first one arrives."""
        self._cached["/stories.json"].begin()
        self._cached["/variants.json"].begin()
        self._snapshot.begin()

    def routes(self) -> list[Route]:
        """Return the routes for the generated content."""
        return [
            *(
                Route(path, partial(_cached_file, path, cached))
                for path, cached in self._cached.items()
            ),
            Route("/stories/{story}/{file}", _story_file),
            Route("/sandbox.json", lambda _: JSONResponse(sandbox_state())),
            Route("/pyodide/started.bin", _snapshot),
            Route("/pyodide/{file}", _pyodide),
        ]


async def _cached_file(path: str, cached: CachedValue, _request: Request) -> Response:
    return Response(await cached.get(), media_type=TYPES[Path(path).suffix])
