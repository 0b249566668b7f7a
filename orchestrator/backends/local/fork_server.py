"""A fork server that starts local nodes quickly and kills them when the orchestrator exits.

Importing a node's modules takes longer than the rest of its start-up. The fork server imports
them once, and each node is a fork of it with its own session, files and settings.

A killed orchestrator cannot clean up, and a paused node cannot notice that the orchestrator is
gone. The fork server does notice, because its socket closes. It then kills all nodes, including
paused ones. If the fork server itself is killed, the kernel kills the nodes, but only on Linux.

On macOS a fork cannot use libraries that have touched the system frameworks, as gRPC has. So
on systems other than Linux the server imports nothing, and each fork execs a new interpreter.

The server runs as ``python -m orchestrator.backends.local.fork_server``, with the socket as its
standard input.
"""

import atexit
import contextlib
import ctypes
import gc
import json
import os
import select
import signal
import socket
import subprocess
import sys
import threading
import traceback
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Final, NoReturn

from orchestrator.utils import interpreter

_LOADS_AHEAD: Final = sys.platform == "linux"
_PRELOAD_FLAG: Final = "ahead"
_PR_SET_PDEATHSIG: Final = 1
_REQUEST_LIMIT_BYTES: Final = 1 << 16
_NUMBER_BYTES: Final = 4


class Process:
    """A node's process, with a subset of the :class:`subprocess.Popen` interface.

    Args:
        status_pipe: a pipe on which the fork server writes the process ID and later the exit
            code. If it closes before the exit code arrives, the server has died and the node counts
            as killed. This end is closed once the exit code is known, because a finished run's
            objects can wait long for the garbage collector.
    """

    def __init__(self, status_pipe: int) -> None:
        self._status_pipe = status_pipe
        self._lock = threading.Lock()
        self._pid: int | None = None
        self.returncode: int | None = None

    def __del__(self) -> None:
        if self.returncode is None:
            os.close(self._status_pipe)

    @property
    def pid(self) -> int:
        """The process ID, or 0 if the process could not be started."""
        with self._lock:
            if self._pid is None:
                self._pid = self._read() or 0
            return self._pid

    def poll(self) -> int | None:
        """Return the exit code, negative for a signal, or ``None`` if the process is running."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.wait(0)
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        """Wait for the process to exit, and return its exit code.

        Raises:
            subprocess.TimeoutExpired: it is still running.
        """
        if self.pid and not self._await_exit_code(timeout):
            raise subprocess.TimeoutExpired("node", timeout or 0)
        with self._lock:
            if self.returncode is None:
                code = self._read()
                self.returncode = -signal.SIGKILL if code is None else code
                os.close(self._status_pipe)
            return self.returncode

    def send_signal(self, number: int) -> None:
        """Send a signal, unless the process has exited."""
        if self.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def terminate(self) -> None:
        """Send SIGTERM."""
        self.send_signal(signal.SIGTERM)

    def kill(self) -> None:
        """Send SIGKILL."""
        self.send_signal(signal.SIGKILL)

    def _await_exit_code(self, timeout_s: float | None) -> bool:
        """Wait until the exit code is known or can be read; return ``False`` on timeout."""
        with self._lock:
            if self.returncode is not None:
                return True
            # Another thread may read the exit code meanwhile, and close the original.
            status_pipe = os.dup(self._status_pipe)
        try:
            poller = select.poll()
            poller.register(status_pipe, select.POLLIN)
            return bool(poller.poll(None if timeout_s is None else timeout_s * 1000))
        finally:
            os.close(status_pipe)

    def _read(self) -> int | None:
        data = os.read(self._status_pipe, _NUMBER_BYTES)
        return int.from_bytes(data, "little", signed=True) if data else None


class ForkServer:
    """A handle to the fork server process, which is started together with the first node.

    Args:
        loads_ahead: whether the server imports the node's modules before it forks.
    """

    def __init__(self, *, loads_ahead: bool = _LOADS_AHEAD) -> None:
        self._flags = [_PRELOAD_FLAG] if loads_ahead else []
        self._lock = threading.Lock()
        self._process: subprocess.Popen[bytes] | None = None
        self._socket: socket.socket | None = None

    def start(
        self, settings: Mapping[str, str], out: int, errors: int, flags: Sequence[str] = ()
    ) -> Process:
        """Start a node.

        Args:
            settings: the node's ``PAXOS_`` environment variables. The node inherits no such
                variables from the orchestrator, because containers and simulated nodes do not
                inherit them either.
            out: the file descriptor for its log.
            flags: the arguments after ``serve``.
        """
        request = json.dumps({"settings": dict(settings), "flags": list(flags)}).encode()
        with self._lock:
            status_pipe, write_end = os.pipe()
            # Return without waiting for the process ID. If Ctrl-C interrupted that wait, the caller
            # would have no handle with which to stop the node.
            process = Process(status_pipe)
            try:
                socket.send_fds(self._opened(), [request], [out, errors, write_end])
            finally:
                os.close(write_end)
            return process

    def close(self) -> None:
        """Stop the fork server, which kills all nodes that still run."""
        if self._socket is not None and self._process is not None:
            self._socket.close()
            self._process.wait()
        self._socket = None
        self._process = None

    def _opened(self) -> socket.socket:
        if self._process is not None and self._process.poll() is not None:
            self.close()
        if self._socket is None:
            self._socket, other = socket.socketpair()
            with other:
                self._process = subprocess.Popen(
                    interpreter.command("orchestrator.backends.local.fork_server", *self._flags),
                    stdin=other.fileno(),
                    stdout=subprocess.DEVNULL,
                    env=interpreter.surroundings(),
                    # Ctrl-C in the terminal must reach only the orchestrator, which undoes
                    # its faults before it stops the nodes.
                    start_new_session=True,
                )
        return self._socket


FORK_SERVER: Final = ForkServer()
"""The fork server of this process."""
atexit.register(FORK_SERVER.close)


def _node_main() -> Callable[[list[str]], int]:
    # structlog imports rich if it is installed, which it is for the orchestrator. Hide it, so
    # that a node starts as it does in its image, which has no rich, and starts faster.
    sys.modules["rich"] = None  # type: ignore[assignment]
    import node.__main__  # noqa: PLC0415
    import node.serve  # noqa: PLC0415 - otherwise each fork would import it

    return node.__main__.main


def _serve_lab(*, loads_ahead: bool) -> None:
    if loads_ahead:
        _node_main()
        # Keep the garbage collector off these objects, so that the forks share their pages.
        gc.freeze()
    lab = socket.socket(fileno=os.dup(0))
    request_fd = lab.fileno()
    wakeup_read, wakeup_write = os.pipe()
    os.set_blocking(wakeup_write, False)
    signal.set_wakeup_fd(wakeup_write)
    signal.signal(signal.SIGCHLD, lambda *_: None)
    server_pid = os.getpid()
    status_pipes: dict[int, int] = {}
    while True:
        ready, _, _ = select.select([request_fd, wakeup_read], [], [])
        if wakeup_read in ready:
            os.read(wakeup_read, 4096)
            _report_exits(status_pipes)
        if request_fd in ready:
            request, descriptors, _, _ = socket.recv_fds(lab, _REQUEST_LIMIT_BYTES, 3)
            if not request:
                lab.close()
                break
            process = os.fork()
            if process == 0:
                out, errors, status_pipe = descriptors
                _detach(
                    server_pid,
                    out,
                    errors,
                    (lab.detach(), wakeup_read, wakeup_write, status_pipe, *status_pipes.values()),
                )
                if not loads_ahead:
                    _exec_node(request.decode())
                _run_node(json.loads(request))
            for descriptor in descriptors[:2]:
                os.close(descriptor)
            status_pipes[process] = descriptors[2]
            _send_number(descriptors[2], process)
    for process in status_pipes:
        os.kill(process, signal.SIGKILL)


def _report_exits(status_pipes: dict[int, int]) -> None:
    for process in list(status_pipes):
        ended, status = os.waitpid(process, os.WNOHANG)
        if ended:
            status_pipe = status_pipes.pop(process)
            _send_number(status_pipe, os.waitstatus_to_exitcode(status))
            os.close(status_pipe)


def _send_number(status_pipe: int, number: int) -> None:
    # The orchestrator may have closed its end of the pipe.
    with contextlib.suppress(BrokenPipeError):
        os.write(status_pipe, number.to_bytes(_NUMBER_BYTES, "little", signed=True))


def _detach(parent: int, out: int, errors: int, others: Iterable[int]) -> None:
    """Give a fork its own session and standard streams, and make it die with its parent."""
    signal.set_wakeup_fd(-1)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    os.setsid()
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)
        # The parent may have exited before the prctl call.
        if os.getppid() != parent:
            os._exit(1)
    devnull = os.open(os.devnull, os.O_RDONLY)
    for number, descriptor in enumerate((devnull, out, errors)):
        os.dup2(descriptor, number)
    for descriptor in (devnull, out, errors, *others):
        os.close(descriptor)


def _exec_node(request: str) -> NoReturn:
    command = interpreter.command("orchestrator.backends.local.fork_server", request)
    os.execv(sys.executable, command)  # noqa: S606 - no shell is needed


def _run_node(request: dict[str, Any]) -> NoReturn:
    code = 1
    try:
        for name in [name for name in os.environ if name.startswith("PAXOS_")]:
            del os.environ[name]
        os.environ.update(request["settings"])
        code = _node_main()(["serve", *request["flags"]])
    except BaseException:  # A fork must never return into the server's loop.
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code)


if __name__ == "__main__":
    match sys.argv[1:]:
        case [argument] if argument != _PRELOAD_FLAG:
            _run_node(json.loads(argument))
        case flags:
            _serve_lab(loads_ahead=bool(flags))
