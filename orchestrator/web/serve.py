"""The server process: HTTP on a background thread, while the main thread receives the signals."""

import contextlib
import secrets
import socket
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Final

import uvicorn
from starlette.applications import Starlette

from orchestrator.utils.signals import interruptible_once, undisturbed
from orchestrator.web.app import ExtraRoutes, LiveHandler, create_app, without_cluster
from orchestrator.web.files import PageError

_END_LIMIT_S: Final = 10.0
_WAKE_EVERY_S: Final = 1.0
_TOKEN_BYTES: Final = 24
"""Long enough to be unguessable, and short enough that the URL fits on one terminal line."""


def _print_url(address: str) -> None:
    print(f"The web UI is at {address} (Ctrl-C stops it).", flush=True)


def serve(
    logs: Path,
    port: int,
    live: LiveHandler = without_cluster,
    on_ready: Callable[[str], None] = _print_url,
    host_names: Sequence[str] = (),
    *,
    extras: Sequence[ExtraRoutes] = (),
    on_stop: Callable[[], None] = lambda: None,
    _published: tuple[str, int] | None = None,
) -> None:
    """Print the URL, and serve the web UI on 127.0.0.1 until Ctrl-C.

    The other arguments are those of :func:`create_app`.

    Args:
        port: the port to listen on; 0 lets the system choose.
        on_ready: prints the URL, which contains the token.
        on_stop: called after Ctrl-C, while the server still answers.
        _published: set only in the ``lab`` container. It holds the address to listen on, and the
            port on the host's 127.0.0.1 that the Docker engine forwards to that address.

    Raises:
        PageError: the port is unavailable, or the web UI's files are missing.
    """
    token = secrets.token_urlsafe(_TOKEN_BYTES)
    app = create_app(logs, live, token, host_names, extras=extras)

    def wait_for_ctrl_c() -> None:
        # The socket is already listening, so the URL can be printed.
        on_ready(f"{address}#token={token}")
        for extra in extras:
            extra.warm()
        while True:
            # Python handles a signal that reached another thread only when this one wakes.
            time.sleep(_WAKE_EVERY_S)

    listen = listening(port) if _published is None else _listening(port, *_published)
    with listen as (listener, address):
        for extra in extras:
            extra.open()
        serve_during(app, listener, wait_for_ctrl_c, on_stop)


def serve_during(
    app: Starlette, listener: socket.socket, work: Callable[[], None], close: Callable[[], None]
) -> None:
    """Serve while this thread calls ``work`` and then ``close``.

    The first Ctrl-C or SIGTERM interrupts ``work``. No signal interrupts ``close``.
    """
    # Ctrl-C is the normal way to stop the server, so it is not an error.
    with contextlib.suppress(KeyboardInterrupt), undisturbed():
        server = Server(configuration(app))
        # The server and its workers are daemon threads, so that a slow response does not delay the
        # exit.
        thread = threading.Thread(target=server.run, args=([listener],), name="server", daemon=True)
        thread.start()
        try:
            with contextlib.suppress(KeyboardInterrupt), interruptible_once():
                work()
        finally:
            try:
                close()
            finally:
                server.should_exit = True
                thread.join(_END_LIMIT_S)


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
        """End every event stream, close the extra routes, then shut down."""
        app = self.config.app
        assert isinstance(app, Starlette), "config.app must be the Starlette application"
        app.state.stopping.set()
        for extra in app.state.extras:
            extra.close()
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
