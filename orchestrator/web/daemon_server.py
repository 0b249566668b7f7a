"""The daemon's server, which is the same in a process of the host and in a container."""

import contextlib
import io
import os
import sys
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from orchestrator.admin.live_client import READY, daemon_stderr_path, drop_empty
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.controller import LiveController
from orchestrator.live.refusal import Refusal
from orchestrator.live.run_source import ClusterRunSource
from orchestrator.live.terminal_api import SharedRunSource
from orchestrator.results.staging import clear_leftovers
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.web.serve import serve


class _LossyFile(io.FileIO):
    """A file that drops what it cannot write, so that a full disk breaks no error handler."""

    def write(self, data: Any, /) -> int:
        try:
            return super().write(data)
        except OSError:
            return len(data)


def run_daemon(
    spec: ClusterSpec, owner_pid: int, prepare: Callable[[SharedRunSource], None]
) -> None:
    """Serve one live run until it ends. ``prepare`` is called before the run starts."""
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
    source = ClusterRunSource(paths, spec.world, spec.node_count, protocol=spec.protocol, spec=spec)
    shared = SharedRunSource(paths, source, spec, owner_pid)
    prepare(shared)

    def begun(answer: Future[dict[str, Any]]) -> None:
        refusal = answer.exception()
        message = READY
        if isinstance(refusal, Refusal):
            cause = refusal.__cause__
            message = str(cause) if isinstance(cause, LabError) else refusal.sentence
            shared.controller.stop()
        with contextlib.suppress(BrokenPipeError):
            os.write(starter, message.encode(errors="replace"))
        os.close(starter)

    def begin(_address: str, controller: LiveController) -> None:
        controller.ask("begin", {}).add_done_callback(begun)

    serve(paths.logs, 0, shared.controller, begin, shared=shared)
    drop_empty(daemon_stderr_path(paths, spec))
