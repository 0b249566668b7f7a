"""The lab's end of a container's cable: it passes bytes on to a relay on 127.0.0.1."""

import contextlib
import socket
import threading
from typing import Final

_CHUNK_BYTES: Final = 1 << 16


class Forwarder:
    """Listens at this machine's address on a network of Docker's, for one caller alone.

    A container whose cable is out still has a default route to this address. It then comes
    from another address of its own, and is shut out like everybody else.

    Raises:
        OSError: ``host`` is no address of this machine.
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
        """End the connections that there are; new ones are let in."""
        shut(*self._open.copy())

    def close(self) -> None:
        """Let nobody in any more."""
        # That ends an accept on Linux, and only there has a machine such an address.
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
    """A connection to ``host:port``."""
    host, _, port = address.rpartition(":")
    return socket.create_connection((host, int(port)))


def pass_on(source: socket.socket, target: socket.socket) -> None:
    """Send on what comes, without delay, until one of them ends."""
    with contextlib.suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while chunk := source.recv(_CHUNK_BYTES):
            target.sendall(chunk)


def shut(*ends: socket.socket) -> None:
    """Wake whoever waits on them, which closing them does not."""
    for end in ends:
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)
