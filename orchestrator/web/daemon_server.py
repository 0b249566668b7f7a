"""The daemon's server, which is the same in a process of the host and in a container."""

import contextlib
import io
import os
import secrets
import socket
import sys
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from orchestrator.admin.clients.replies import PlainReply
from orchestrator.admin.live_client import READY, daemon_stderr_path, drop_empty
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.refusal import Refusal
from orchestrator.live.terminal_api import Daemon
from orchestrator.results.staging import clear_leftovers
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.web.app import create_app
from orchestrator.web.live.daemon_routes import DaemonRoutes
from orchestrator.web.serve import listening, serve_during


class _LossyFile(io.FileIO):
    """A file that drops what it cannot write, so that a full disk breaks no error handler."""

    def write(self, data: Any, /) -> int:
        try:
            return super().write(data)
        except OSError:
            return len(data)


def prepare_process() -> tuple[LabPaths, Callable[[str], None]]:
    """Set up a daemon's process. Return its paths, and a function that reports to its parent once."""
    # PYTHONPATH was set for this process only. Child processes must not inherit it, because Compose
    # version 1 is also a Python program, and fails if it imports our libraries.
    os.environ.pop("PYTHONPATH", None)
    paths = LabPaths.from_environment()
    # The parent reads until the pipe is closed, so no child process may inherit the pipe.
    starter = os.dup(1)
    os.dup2(2, 1)
    stderr = _LossyFile(2, "w", closefd=False)
    sys.stderr = io.TextIOWrapper(stderr, "utf-8", "backslashreplace", line_buffering=True)
    clear_leftovers(paths.logs)

    def report(message: str) -> None:
        with contextlib.suppress(BrokenPipeError), os.fdopen(starter, "wb") as pipe:
            pipe.write(message.encode(errors="replace"))

    return paths, report


def serve_runs(
    daemon: Daemon, listener: socket.socket, token: str, first: Callable[[], None]
) -> None:
    """Call ``first``, and carry out commands until the controller stops or a signal arrives.

    An active live run is then ended: its faults are undone and its run directory is written.

    Raises:
        LabError: that run could not be ended cleanly.
    """

    def work() -> None:
        first()
        daemon.controller.work()

    daemon.address = listener.getsockname()[1], token
    routes = DaemonRoutes(daemon.controller, daemon.handlers())
    app = create_app(daemon.paths.logs, routes.answer, token)
    serve_during(app, listener, work, daemon.controller.close)


def run_daemon(spec: ClusterSpec, owner_pid: int, prepare: Callable[[Daemon], None]) -> None:
    """Serve one live run until it ends. ``prepare`` is called before the run starts."""
    paths, report = prepare_process()
    daemon = Daemon(paths, spec, owner_pid=owner_pid)
    prepare(daemon)

    def begun(answer: Future[PlainReply]) -> None:
        refusal = answer.exception()
        message = READY
        if isinstance(refusal, Refusal):
            cause = refusal.__cause__
            message = str(cause) if isinstance(cause, LabError) else refusal.sentence
            daemon.controller.stop()
        report(message)

    def begin() -> None:
        daemon.controller.ask("begin", {}).add_done_callback(begun)

    with listening(0) as (listener, _):
        serve_runs(daemon, listener, secrets.token_urlsafe(), begin)
    drop_empty(daemon_stderr_path(paths, spec))
