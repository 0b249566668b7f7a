"""The fork server. Its standard input is the listening socket.

A stub sends one request. The server replies with the fork's process ID, and later with its exit
code.
"""

import contextlib
import gc
import importlib
import os
import pkgutil
import select
import signal
import socket
from typing import Final

from tests.support.warm import command, popen

_PACKAGES: Final = ("orchestrator", "node", "paxos")
_NOT_IMPORTED: Final = ("__main__", ".benchmarks", ".generate", ".trial", "supervisor", "worker")
"""Parts of the names of programs, and of large packages that few commands need."""


class Server:
    """Forks for each stub that connects, and tells the stub when its fork has exited."""

    def __init__(self, listener: socket.socket) -> None:
        self._listener = listener
        self._pids: dict[socket.socket, int] = {}
        """The process ID of each stub's fork."""
        # Python writes to this pair on SIGCHLD, which wakes `select`.
        self._signal_reader, self._signal_writer = socket.socketpair()
        self._signal_writer.setblocking(False)
        signal.set_wakeup_fd(self._signal_writer.fileno(), warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda _number, _frame: None)

    def serve(self) -> command.Request:
        """Serve forever. Return only in a fork, with the request that the fork must run."""
        while True:
            readable, _, _ = select.select(
                [self._signal_reader, *self._pids, self._listener], [], []
            )
            if readable[0] is self._signal_reader:
                self._report_exits()
            elif readable[0] is not self._listener:
                # A stub sends nothing after its request, so it has been killed.
                self._kill_fork(readable[0])
            elif request := self._fork_for_next_stub():
                return request

    def _fork_for_next_stub(self) -> command.Request | None:
        """Accept a stub and fork. Return its request in the fork, and None in the server."""
        stub, _ = self._listener.accept()
        request = command.receive_request(stub)
        if request is None:
            stub.close()
            return None
        pid = os.fork()
        if pid == 0:
            stub.close()
            self._close()
            return request
        for descriptor in request.descriptors.values():
            os.close(descriptor)
        self._pids[stub] = pid
        _reply(stub, pid)
        return None

    def _report_exits(self) -> None:
        self._signal_reader.recv(4096)
        for stub, pid in list(self._pids.items()):
            exited_pid, status = os.waitpid(pid, os.WNOHANG)
            if exited_pid == pid:
                _reply(stub, os.waitstatus_to_exitcode(status))
                del self._pids[stub]
                stub.close()

    def _kill_fork(self, stub: socket.socket) -> None:
        pid = self._pids.pop(stub)
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        stub.close()

    def _close(self) -> None:
        signal.set_wakeup_fd(-1)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        for connection in (self._listener, self._signal_reader, self._signal_writer, *self._pids):
            connection.close()


def _reply(stub: socket.socket, number: int) -> None:
    # The stub may just have been killed.
    with contextlib.suppress(ConnectionError):
        stub.send(str(number).encode())


def _import_project() -> None:
    gc.disable()
    for package in _PACKAGES:
        path = importlib.import_module(package).__path__
        for module in pkgutil.walk_packages(path, f"{package}."):
            if not any(part in module.name for part in _NOT_IMPORTED):
                # A command that needs a broken module imports it again, and reports the error.
                with contextlib.suppress(Exception):
                    importlib.import_module(module.name)
    # Otherwise each fork's garbage collector would scan these objects, and copy their pages.
    gc.freeze()
    gc.enable()


def main() -> None:
    """Import the project, and run one command in each fork."""
    listener = socket.socket(fileno=os.dup(0))
    address = listener.getsockname()
    popen.install(lambda: address)
    _import_project()
    command.run(Server(listener).serve())


if __name__ == "__main__":
    main()
