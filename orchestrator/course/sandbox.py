"""``POST /sandbox/compute``: the sandbox on the server, which needs no Pyodide.

A request may come from an untrusted link and carries no token. So it must be same-origin, and it
is parsed and answered in a child process (``sandbox_worker``) with limits on time, memory and
concurrency. The child is killed when the client disconnects, which happens when the user presses
*Stop*.

The sandbox is the part of the web UI in which a user builds a simulator run. A recipe is the JSON
description of such a run. Pyodide (Python compiled to WebAssembly) could compute it in the browser
instead.
"""

import asyncio
import contextlib
import json
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from typing import Final

from starlette.requests import ClientDisconnect, Request
from starlette.responses import Response
from starlette.routing import Route

from orchestrator.course import sandbox_worker
from orchestrator.course.sandbox_worker import OUT_OF_MEMORY, read_frame, write_frame
from orchestrator.live.refusal import Refusal
from orchestrator.utils import interpreter, json_io
from orchestrator.web import security
from orchestrator.web.threads import on_thread

_USE_LESS_HINT: Final = "Use a shorter run, or smaller bounds for the search."
_SHUTDOWN_MESSAGE: Final = "The server is shutting down."


@dataclass(frozen=True, slots=True)
class _Limits:
    """The limits of sandbox requests.

    Attributes:
        body_bytes: enough for the largest recipe: 60,000 strings of 200 characters, where a
            character takes up to 12 bytes (two JSON escapes).
        time_s: the time allowed for reading the body and computing the answer.
        memory_bytes: the resident memory of one child process.
        process_count: the number of requests that are computed at once.
        wait_s: how long a request waits for a free process.
    """

    body_bytes: int = 150_000_000
    time_s: float = 120.0
    memory_bytes: int = 2_000_000_000
    process_count: int = 2
    wait_s: float = 5.0


_LIMITS = _Limits()


class _Child:
    """A child process that answers one request at a time."""

    def __init__(self, memory_bytes: int) -> None:
        self._memory_bytes = memory_bytes
        self._has_scenarios = False
        self.process = subprocess.Popen(
            [sys.executable, "-P", sandbox_worker.__file__, str(memory_bytes)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=interpreter.surroundings(),
            # Ctrl-C in the terminal is for the server, which then kills the child.
            start_new_session=True,
        )

    def ask(self, request: bytes) -> tuple[int, bytes, bool]:
        """Send a request and block until it is answered.

        Returns:
            The HTTP status, the body, and whether the process may be used again.

        Raises:
            Refusal: the process exited.
        """
        from orchestrator.course.assets.core_archive import scenario_data  # noqa: PLC0415 - slow

        requests = self.process.stdin
        responses = self.process.stdout
        assert requests is not None, "the child's stdin must be a pipe"
        assert responses is not None, "the child's stdout must be a pipe"
        try:
            if not self._has_scenarios:
                write_frame(requests, json_io.compact(scenario_data()))
                self._has_scenarios = True
            write_frame(requests, request)
            header = json.loads(read_frame(responses))
            return header["status"], read_frame(responses), header["reusable"]
        except (OSError, EOFError) as error:
            code = self.process.wait()
            if code == OUT_OF_MEMORY:
                limit = f"{self._memory_bytes // 1_000_000:,} MB"
                message = (
                    f"The request exceeded the server's memory limit of {limit}. {_USE_LESS_HINT}"
                )
                raise Refusal(507, message) from error
            message = f"The server's sandbox process ended with exit code {code}. Try again."
            raise Refusal(500, message) from error

    def kill(self) -> None:
        """Kill the process, wait for it to end, and close its pipes."""
        self.process.kill()
        self.process.wait()
        for pipe in (self.process.stdin, self.process.stdout):
            with contextlib.suppress(OSError):
                assert pipe is not None, "the child's stdin and stdout must be pipes"
                pipe.close()


class ServerSandbox:
    """The route and its pool of child processes. Used only on the server's event loop.

    A child is kept for the next request, because starting Python takes far longer than running
    a typical recipe.
    """

    def __init__(self, host_names: Sequence[str]) -> None:
        self._host_names = host_names
        self._limits = _LIMITS
        self._slots = asyncio.Semaphore(self._limits.process_count)
        self._idle: list[_Child] = []
        self._busy: set[_Child] = set()
        self._is_closed = False

    def route(self) -> Route:
        """Return the route."""
        return Route("/sandbox/compute", self._handle, methods=["POST"])

    def warm(self) -> None:
        """Start a child process before the server runs, so that the first request need not wait."""
        with contextlib.suppress(OSError):
            self._idle.append(_Child(self._limits.memory_bytes))

    def close(self) -> None:
        """Kill every child process, because the server is shutting down."""
        self._is_closed = True
        for child in self._busy:
            child.process.kill()
        while self._idle:
            self._idle.pop().kill()

    async def _handle(self, request: Request) -> Response:
        try:
            security.check_origin(request.headers, self._host_names)
            security.check_json_type(request.headers)
            await self._take_slot()
            try:
                return await self._answer_in_time(request)
            finally:
                self._slots.release()
        except Refusal as refused:
            if self._is_closed:
                return security.json_reply(503, sentence=_SHUTDOWN_MESSAGE)
            return security.json_reply(refused.status, sentence=refused.sentence)

    async def _take_slot(self) -> None:
        try:
            async with asyncio.timeout(self._limits.wait_s):
                await self._slots.acquire()
        except TimeoutError:
            raise Refusal(
                429,
                f"The server is busy: it computes at most {self._limits.process_count} sandbox "
                "requests at once. Wait for one to finish, or press Stop in another tab.",
            ) from None

    async def _answer_in_time(self, request: Request) -> Response:
        try:
            async with asyncio.timeout(self._limits.time_s):
                status, body = await self._compute(request, await self._read_body(request))
        except TimeoutError:
            limit = f"{self._limits.time_s:g} s"
            message = f"The request exceeded the server's time limit of {limit}. {_USE_LESS_HINT}"
            raise Refusal(504, message) from None
        except ClientDisconnect:
            raise Refusal(400, "The request was cancelled.") from None
        if status != 200:
            raise Refusal(status, body.decode())
        return Response(body, media_type="application/octet-stream")

    async def _read_body(self, request: Request) -> bytes:
        chunks = []
        size = 0
        async for chunk in request.stream():
            chunks.append(chunk)
            size += len(chunk)
            if size > self._limits.body_bytes:
                raise Refusal(
                    413,
                    f"The request exceeds the server's size limit of "
                    f"{self._limits.body_bytes / 1e6:g} MB. For a log of this size, use "
                    "`paxos-lab check` or `paxos-lab whatif` in a terminal.",
                )
        return b"".join(chunks)

    async def _compute(self, request: Request, body: bytes) -> tuple[int, bytes]:
        """Answer a request in a child process, which is killed unless it finishes normally."""
        child = self._take_child()
        is_reusable = False
        answer = asyncio.wrap_future(on_thread(partial(child.ask, body)))
        # The body has been read, so the next message can only be the disconnect.
        disconnect = asyncio.ensure_future(request.receive())
        try:
            await asyncio.wait((answer, disconnect), return_when=asyncio.FIRST_COMPLETED)
            if not answer.done():
                raise ClientDisconnect
            status, content, is_reusable = answer.result()
            return status, content
        finally:
            answer.cancel()
            disconnect.cancel()
            self._busy.remove(child)
            if is_reusable and not self._is_closed:
                self._idle.append(child)
            else:
                child.kill()

    def _take_child(self) -> _Child:
        if self._is_closed:
            raise Refusal(503, _SHUTDOWN_MESSAGE)
        while self._idle and self._idle[-1].process.poll() is not None:
            self._idle.pop().kill()
        child = self._idle.pop() if self._idle else _Child(self._limits.memory_bytes)
        self._busy.add(child)
        return child
