"""A proxy for one call. It runs a callback before it passes the node's reply to the caller."""

import contextlib
import socket
import threading
from collections.abc import Callable, Iterator
from typing import Final

from orchestrator.trial.targets.forwarder import dial, pass_on, shut

# HTTP/2 (RFC 9113 §4.1): a gRPC reply ends with a HEADERS frame that has the END_STREAM flag.
_HEAD_BYTES: Final = 9
_HEADERS: Final = 1
_END_STREAM: Final = 1
_POLL_S: Final = 0.05


@contextlib.contextmanager
def relay(address: str, at_reply: Callable[[], None]) -> Iterator[str]:
    """Start a proxy for ``address`` and yield the proxy's own address.

    Raises:
        OSError: nothing listens at ``address``.
    """
    is_over = threading.Event()

    def serve() -> None:
        while not is_over.is_set():
            with contextlib.suppress(TimeoutError), listener.accept()[0] as caller:
                caller.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                asking = threading.Thread(target=pass_on, args=(caller, node), daemon=True)
                asking.start()
                _replies(node, caller, at_reply)
                is_over.wait()
                shut(caller)
                asking.join()

    with socket.create_server(("127.0.0.1", 0)) as listener, dial(address) as node:
        listener.settimeout(_POLL_S)
        serving = threading.Thread(target=serve, daemon=True)
        serving.start()
        try:
            yield f"127.0.0.1:{listener.getsockname()[1]}"
        finally:
            is_over.set()
            shut(node)
            serving.join()


def _replies(node: socket.socket, caller: socket.socket, at_reply: Callable[[], None]) -> None:
    with contextlib.suppress(OSError), node.makefile("rb") as frames:
        while len(head := frames.read(_HEAD_BYTES)) == _HEAD_BYTES:
            frame = head + frames.read(int.from_bytes(head[:3]))
            if head[3] == _HEADERS and head[4] & _END_STREAM:
                at_reply()
                caller.sendall(frame)
                return
            caller.sendall(frame)
    shut(caller)
