"""The server process: HTTP on a background thread, the live run on the main thread."""

import contextlib
import secrets
import socket
import threading
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Final

import uvicorn
from starlette.applications import Starlette

from orchestrator.live.controller import LiveController
from orchestrator.live.terminal_api import SharedRunSource
from orchestrator.utils.signals import interruptible_once, undisturbed
from orchestrator.web.app import create_app
from orchestrator.web.files import PageError
from orchestrator.web.live.proxy import Relay

_END_LIMIT_S: Final = 10.0
_TOKEN_BYTES: Final = 24
"""Long enough to be unguessable, and short enough that the URL fits on one terminal line."""


def serve(
    logs: Path,
    port: int,
    controller: LiveController | None = None,
    on_ready: Callable[[str, LiveController], None] | None = None,
    host_names: Sequence[str] = (),
    *,
    shared: SharedRunSource | None = None,
    relay: Relay | None = None,
    _published: tuple[str, int] | None = None,
) -> None:
    """Print the URL, and serve the web UI on 127.0.0.1 until Ctrl-C.

    On Ctrl-C, an active live run is ended: its faults are undone and its run directory is
    written. The other arguments are those of :func:`create_app`.

    Args:
        port: the port to listen on; 0 lets the system choose.
        on_ready: prints the URL, which contains the token.
        _published: set only in the ``lab`` container. It holds the address to listen on, and the
            port on the host's 127.0.0.1 that the Docker engine forwards to that address.

    Raises:
        PageError: the port is unavailable, or the web UI's files are missing.
        LabError: a live run could not be ended cleanly.
    """
    token = secrets.token_urlsafe(_TOKEN_BYTES)
    app = create_app(logs, controller, token, host_names, shared=shared, relay=relay)
    controller = app.state.controller
    # Ctrl-C is the normal way to stop the server, so it is not an error.
    ctrl_c = contextlib.suppress(KeyboardInterrupt)
    listen = listening(port) if _published is None else _listening(port, *_published)
    with listen as (listener, address), ctrl_c, undisturbed():
        if shared is not None:
            shared.address = listener.getsockname()[1], token
        server = Server(configuration(app))
        # The server and its workers are daemon threads, so that a slow response does not delay the
        # exit.
        thread = threading.Thread(target=server.run, args=([listener],), name="server", daemon=True)
        # The daemon is never asked for stories or sandbox runs.
        serves_page = shared is None or shared.spec is None
        if serves_page:
            app.state.sandbox.warm()
        thread.start()
        try:
            with contextlib.suppress(KeyboardInterrupt), interruptible_once():
                # The socket is already listening, so the URL can be printed.
                (on_ready or _print_url)(f"{address}#token={token}", controller)
                if serves_page:
                    app.state.made.warm()
                controller.work()
        finally:
            try:
                controller.close()
                if relay is not None:
                    relay.let_go()
            finally:
                server.should_exit = True
                thread.join(_END_LIMIT_S)


def _print_url(address: str, _controller: LiveController) -> None:
    print(f"The web UI is at {address} (Ctrl-C stops it).", flush=True)


@contextlib.contextmanager
def listening(port: int) -> Iterator[tuple[socket.socket, str]]:
    """Listen on 127.0.0.1, and yield the socket and its URL.

    Raises:
        PageError: the port is unavailable.
    """
    with _listening(port, "127.0.0.1") as socket_and_url:
        yield socket_and_url


@contextlib.contextmanager
def _listening(port: int, host: str, url_port: int = 0) -> Iterator[tuple[socket.socket, str]]:
    # asyncio sets TCP_NODELAY only if the protocol is given explicitly. Without it, each small
    # response waits 40 ms for the previous one to be acknowledged.
    listener = socket.socket(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_TCP)
    with listener:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            listener.bind((host, port))
            listener.listen()
        except (OSError, OverflowError) as error:
            raise PageError(
                f"cannot listen on {host}:{port} ({error}): choose another port with --port, "
                "or with `make web PORT=N`; 0 lets the system choose"
            ) from error
        yield listener, f"http://127.0.0.1:{url_port or listener.getsockname()[1]}/"


class Server(uvicorn.Server):
    """A uvicorn server that closes the event streams before it waits for its connections."""

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """End every event stream and sandbox process, then shut down."""
        app = self.config.app
        assert isinstance(app, Starlette), "config.app must be the Starlette application"
        app.state.controller.end_streams()
        if sandbox := getattr(app.state, "sandbox", None):
            sandbox.close()
        await super().shutdown(sockets)


def configuration(app: Starlette) -> uvicorn.Config:
    """Return the uvicorn configuration: quiet, and without unused features."""
    return uvicorn.Config(
        app,
        log_level="warning",
        access_log=False,
        server_header=False,
        # httptools, if installed, would send chunked responses to HTTP/1.0 clients.
        http="h11",
        # Run on the same event loop whether or not uvloop is installed.
        loop="asyncio",
        ws="none",
        lifespan="off",
        timeout_graceful_shutdown=1,
    )
