"""The daemon of the nodes that the web UI starts itself. It is a child of the web UI's server.

Unlike the daemon of ``up``, it holds one run after another, and exits only with the server. So it
still streams a run that has ended, and the next run need not wait for a new interpreter.

It inherits its listening socket, and reads its token from standard input. When that pipe closes,
even because the server was killed, it ends its run and writes the result to standard output.
"""

import contextlib
import importlib
import json
import os
import secrets
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Sequence
from typing import Final

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.clients.replies import EndNotice, EndReply, LiveState
from orchestrator.admin.live_client import forget_container_daemon
from orchestrator.admin.stored_spec import read_spec, spec_record
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.utils import interpreter
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from orchestrator.web.serve import listening

_EXIT_LIMIT_S: Final = 2.0


class _ChildClient(LiveClient):
    """A client that connects directly, because a child shares its parent's container, if any."""

    def connect(self, timeout_s: float | None) -> socket.socket:
        return socket.create_connection(("127.0.0.1", self.port), timeout_s)


class ChildDaemon:
    """The server's handle to the daemon. Creating it starts the process, without waiting for it.

    Args:
        variant_names: the variants that a request to start a run may choose.

    Attributes:
        is_used: whether the daemon has been asked to start a run.
    """

    def __init__(self, paths: LabPaths, spec: ClusterSpec, variant_names: Sequence[str]) -> None:
        self._paths = paths
        self.is_used = False
        token = secrets.token_urlsafe()
        with listening(0) as (listener, _):
            arguments = json.dumps(spec_record(spec)), str(listener.fileno()), *variant_names
            self._process = subprocess.Popen(
                interpreter.command(__name__, *arguments),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                bufsize=0,
                pass_fds=[listener.fileno()],
                env={**interpreter.surroundings(), HOME_VARIABLE: str(paths.home)},
                # Ctrl-C must reach only the server, which then stops the daemon.
                start_new_session=True,
            )
            port = listener.getsockname()[1]
        self.client: LiveClient = _ChildClient("", spec, self._process.pid, port, token)
        assert self._process.stdin is not None, "the daemon must be started with its input piped"
        self._process.stdin.write(f"{token}\n".encode())

    def is_alive(self) -> bool:
        """Return whether the process is running. If it is not, stop the CLI from finding it."""
        if self._process.poll() is None:
            return True
        forget_container_daemon(self._paths, self.client.token)
        return False

    def state(self) -> LiveState | None:
        """Return the daemon's ``live.json``, or ``None`` if it is unused or has exited.

        Raises:
            Refusal: the daemon does not answer.
        """
        try:
            return self.client.state() if self.is_used and self.is_alive() else None
        except LabError as error:
            if isinstance(error.__cause__, OSError | ValueError):
                # The process is dying. Wait for it, so that the next start replaces it.
                with contextlib.suppress(subprocess.TimeoutExpired):
                    self._process.wait(_EXIT_LIMIT_S)
                return None
            raise Refusal(503, sentence(f"Not available: {error}")) from error

    def close(self) -> None:
        """Close the pipes to a daemon that has exited."""
        for pipe in (self._process.stdin, self._process.stdout):
            assert pipe is not None, "the daemon must be started with its input and output piped"
            pipe.close()

    def stop(self) -> str:
        """Stop the daemon, which ends its run. Return the result of its last run, if it had one.

        Raises:
            LabError: that run has no verdict, or has left a fault active.
        """
        # An unused daemon may still be loading, and a suspended one would never exit.
        self._process.send_signal(signal.SIGCONT if self.is_used else signal.SIGKILL)
        output, _ = self._process.communicate()
        if not self.is_used:
            return ""
        if not output:
            raise LabError(
                "the daemon of the web UI's nodes was killed or has crashed, so a run that was "
                "active has no verdict; `paxos-lab runs` lists the runs"
            )
        ended: EndReply | EndNotice | None = json.loads(output)
        if ended is None:
            return ""
        if "verdict" not in ended or not ended.get("is_undone", True):
            raise LabError(ended["sentence"])
        return ended["sentence"]


def _interrupt_when_input_closes() -> None:
    # A thread that waits in ``sys.stdin`` would hold a lock that the interpreter needs to exit.
    os.read(0, 1)
    signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGTERM)


def main() -> None:
    """Hold the live runs that the server asks for, until it stops."""
    # The server imports this module too, and needs none of these.
    from orchestrator.live.terminal_api import Daemon  # noqa: PLC0415
    from orchestrator.web.daemon_server import prepare_process, serve_runs  # noqa: PLC0415

    record, listener_fd, *variant_names = sys.argv[1:]
    spec, _ = read_spec(json.loads(record))
    token = sys.stdin.readline().strip()
    paths, output = prepare_process()
    # Load it now, while the user has not yet asked for a run.
    importlib.import_module("orchestrator.live.run")
    daemon = Daemon(paths, spec, is_of_web_ui=True, variant_names=variant_names)
    watcher = threading.Thread(target=_interrupt_when_input_closes, daemon=True)
    try:
        with socket.socket(fileno=int(listener_fd)) as listener:
            serve_runs(daemon, listener, token, watcher.start)
        ended = daemon.controller.live.ended if daemon.controller.live else None
    except LabError as error:
        ended = EndNotice(sentence=str(error))
    output(json.dumps(ended))


if __name__ == "__main__":
    main()
