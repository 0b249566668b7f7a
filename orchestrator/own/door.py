"""The lab's end of a container's cable: it passes bytes on to a relay on 127.0.0.1."""

import contextlib
import socket
import threading
from typing import Final

_CHUNK_BYTES: Final = 1 << 16


class Door:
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
        _shut(*self._open.copy())

    def close(self) -> None:
        """Let nobody in any more."""
        # That ends an accept on Linux, and only there has a machine such an address.
        _shut(self._listener)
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
        host, _, port = self._relay.rpartition(":")
        with near, contextlib.suppress(OSError), socket.create_connection((host, int(port))) as far:
            back = threading.Thread(target=_pass_on, args=(far, near), daemon=True)
            back.start()
            _pass_on(near, far)
            back.join()
        self._open.discard(near)


def _pass_on(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while chunk := source.recv(_CHUNK_BYTES):
            target.sendall(chunk)
    _shut(source, target)


def _shut(*ends: socket.socket) -> None:
    for end in ends:
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)
