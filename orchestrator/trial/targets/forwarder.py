"""TCP forwarder from a container's per-peer network to the proxy on 127.0.0.1."""

import contextlib
import socket
import threading
from typing import Final

_CHUNK_BYTES: Final = 1 << 16


class Forwarder:
    """A listener on the host's address in a Docker network. It accepts only one source address.

    A container that is disconnected from this network can still reach the listener through its
    default route. Its connections then come from a different source address, so they are rejected
    and the link stays cut.

    Raises:
        OSError: ``host`` is not an address of this machine.
    """

    def __init__(self, host: str, caller: str, relay: str, port: int = 0) -> None:
        self._listener = socket.create_server((host, port))
        self.port: Final[int] = self._listener.getsockname()[1]
        self.address: Final = f"{host}:{self.port}"
        self._caller = caller
        self._relay = relay
        self._open: set[socket.socket] = set()
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def hang_up(self) -> None:
        """Close the current connections, but keep accepting new ones."""
        shut(*self._open.copy())

    def close(self) -> None:
        """Stop listening and close all connections."""
        # A shutdown interrupts `accept` on Linux. Other systems do not matter, because only a Linux
        # host has an address in a Docker network.
        shut(self._listener)
        self._thread.join()
        self._listener.close()
        self.hang_up()

    def _serve(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                near, (source, _) = self._listener.accept()
                if source == self._caller:
                    self._open.add(near)
                    threading.Thread(target=self._join, args=(near,), daemon=True).start()
                else:
                    near.close()

    def _join(self, near: socket.socket) -> None:
        def carry(source: socket.socket, target: socket.socket) -> None:
            pass_on(source, target)
            shut(source, target)

        with near, contextlib.suppress(OSError), dial(self._relay) as far:
            back = threading.Thread(target=carry, args=(far, near), daemon=True)
            back.start()
            carry(near, far)
            back.join()
        self._open.discard(near)


def dial(address: str) -> socket.socket:
    """Open a connection to ``host:port``."""
    host, _, port = address.rpartition(":")
    return socket.create_connection((host, int(port)))


def pass_on(source: socket.socket, target: socket.socket) -> None:
    """Copy bytes from ``source`` to ``target`` without delay, until either one closes."""
    with contextlib.suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while chunk := source.recv(_CHUNK_BYTES):
            target.sendall(chunk)


def shut(*ends: socket.socket) -> None:
    """Shut sockets down to wake the threads that are blocked on them. Closing would not."""
    for end in ends:
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)
