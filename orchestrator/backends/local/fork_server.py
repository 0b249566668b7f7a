"""Nodes as forks of one process that has loaded them, and that dies with the lab.

To load a node's modules takes longer than all else that its start does. So a
process, the tether, loads them once for all nodes that a lab ever starts, and
each node is a fork of it, with a session, files and settings of its own.

A lab that is killed can undo nothing, and a node that it paused could not even
notice that the lab is gone. The tether notices, for its socket ends, and kills
the nodes, stopped or not. Should it be killed itself, the kernel does the same
where it has such a service, which is Linux's own.

Where a fork may not use what was loaded before it (macOS: whatever has touched the
system's frameworks, as gRPC does), the tether loads nothing, and each node is a
Python of its own.

``python -m orchestrator.backends.local.fork_server`` is the process; its standard input is the socket.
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
_AHEAD: Final = "ahead"
_PR_SET_PDEATHSIG: Final = 1
_REQUEST_LIMIT_BYTES: Final = 1 << 16
_NUMBER_BYTES: Final = 4


class Process:
    """A node's process, with what :class:`subprocess.Popen` has of it.

    Args:
        life: a pipe that brings the process id when it has begun, and its exit code
            when it has ended. The end of the tether is its end, too.
    """

    def __init__(self, life: int) -> None:
        self._life = life
        self._lock = threading.Lock()
        self._pid: int | None = None
        self.returncode: int | None = None

    def __del__(self) -> None:
        os.close(self._life)

    @property
    def pid(self) -> int:
        """The process id; 0 when it could not begin."""
        with self._lock:
            if self._pid is None:
                self._pid = self._read() or 0
            return self._pid

    def poll(self) -> int | None:
        """The exit code, negative for a signal, once it has ended."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.wait(0)
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        """Wait for the end; the exit code.

        Raises:
            subprocess.TimeoutExpired: it goes on.
        """
        if self.pid and self.returncode is None:
            looked = select.poll()
            looked.register(self._life, select.POLLIN)
            if not looked.poll(None if timeout is None else timeout * 1000):
                raise subprocess.TimeoutExpired("node", timeout or 0)
        with self._lock:
            if self.returncode is None:
                code = self._read()
                self.returncode = -signal.SIGKILL if code is None else code
            return self.returncode

    def send_signal(self, number: int) -> None:
        """Send a signal, unless it has ended."""
        if self.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def terminate(self) -> None:
        """SIGTERM."""
        self.send_signal(signal.SIGTERM)

    def kill(self) -> None:
        """SIGKILL."""
        self.send_signal(signal.SIGKILL)

    def _read(self) -> int | None:
        told = os.read(self._life, _NUMBER_BYTES)
        return int.from_bytes(told, "little", signed=True) if told else None


class ForkServer:
    """The process whose forks are nodes; it begins with the first of them.

    Args:
        loads_ahead: whether it loads their code once for all of them.
    """

    def __init__(self, *, loads_ahead: bool = _LOADS_AHEAD) -> None:
        self._words = [_AHEAD] if loads_ahead else []
        self._lock = threading.Lock()
        self._process: subprocess.Popen[bytes] | None = None
        self._socket: socket.socket | None = None

    def start(
        self, settings: Mapping[str, str], out: int, errors: int, flags: Sequence[str] = ()
    ) -> Process:
        """Start a node.

        Args:
            settings: its ``PAXOS_`` variables. Those of the lab's own surroundings must
                not leak into one world only, so they don't count.
            out: a file descriptor for its log.
            flags: what follows ``serve``.
        """
        request = json.dumps({"settings": dict(settings), "flags": list(flags)}).encode()
        with self._lock:
            life, told = os.pipe()
            # It is not waited for: an interrupt must find its process in the lab's hands.
            process = Process(life)
            try:
                socket.send_fds(self._opened(), [request], [out, errors, told])
            finally:
                os.close(told)
            return process

    def close(self) -> None:
        """End the process, and with it each node that still runs."""
        if self._socket is not None and self._process is not None:
            self._socket.close()
            self._process.wait()
        self._socket = self._process = None

    def _opened(self) -> socket.socket:
        if self._process is not None and self._process.poll() is not None:
            self.close()
        if self._socket is None:
            self._socket, other = socket.socketpair()
            with other:
                self._process = subprocess.Popen(
                    interpreter.command("orchestrator.backends.local.fork_server", *self._words),
                    stdin=other.fileno(),
                    stdout=subprocess.DEVNULL,
                    env=interpreter.surroundings(),
                    # A Ctrl-C in the terminal is the lab's: it undoes its faults
                    # first, and ends the nodes then.
                    start_new_session=True,
                )
        return self._socket


TETHER: Final = ForkServer()
"""The one of this lab."""
atexit.register(TETHER.close)


def _node_main() -> Callable[[list[str]], int]:
    # The lab prints with rich, and a node's logger would load it because it is
    # there. A node's image has none: so it starts here as it does there, and sooner.
    sys.modules["rich"] = None  # type: ignore[assignment]
    import node.__main__  # noqa: PLC0415
    import node.serve  # noqa: PLC0415 - the command line would load it in each fork

    return node.__main__.main


def _serve_lab(*, loads_ahead: bool) -> None:
    if loads_ahead:
        _node_main()
        # What is loaded is nobody's garbage, and stays shared between the forks.
        gc.freeze()
    lab = socket.socket(fileno=os.dup(0))
    asked = lab.fileno()
    woken, wake = os.pipe()
    os.set_blocking(wake, False)
    signal.set_wakeup_fd(wake)
    signal.signal(signal.SIGCHLD, lambda *_: None)
    this = os.getpid()
    lives: dict[int, int] = {}
    while True:
        ready, _, _ = select.select([asked, woken], [], [])
        if woken in ready:
            os.read(woken, 4096)
            _tell_ended(lives)
        if asked in ready:
            request, given, _, _ = socket.recv_fds(lab, _REQUEST_LIMIT_BYTES, 3)
            if not request:
                lab.close()
                break
            process = os.fork()
            if process == 0:
                out, errors, life = given
                _settle(this, out, errors, (lab.detach(), woken, wake, life, *lives.values()))
                if not loads_ahead:
                    _begin_anew(request.decode())
                _become(json.loads(request))
            for descriptor in given[:2]:
                os.close(descriptor)
            lives[process] = given[2]
            _tell(given[2], process)
    for process in lives:
        os.kill(process, signal.SIGKILL)


def _tell_ended(lives: dict[int, int]) -> None:
    for process in list(lives):
        ended, status = os.waitpid(process, os.WNOHANG)
        if ended:
            life = lives.pop(process)
            _tell(life, os.waitstatus_to_exitcode(status))
            os.close(life)


def _tell(life: int, number: int) -> None:
    # Nobody may want to know any more.
    with contextlib.suppress(BrokenPipeError):
        os.write(life, number.to_bytes(_NUMBER_BYTES, "little", signed=True))


def _settle(parent: int, out: int, errors: int, others: Iterable[int]) -> None:
    """Let a fork be a process of its own, that ends with its parent."""
    signal.set_wakeup_fd(-1)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    os.setsid()
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)
        # The parent may have ended before the kernel was asked.
        if os.getppid() != parent:
            os._exit(1)
    nothing = os.open(os.devnull, os.O_RDONLY)
    for number, descriptor in enumerate((nothing, out, errors)):
        os.dup2(descriptor, number)
    for descriptor in (nothing, out, errors, *others):
        os.close(descriptor)


def _begin_anew(request: str) -> NoReturn:
    command = interpreter.command("orchestrator.backends.local.fork_server", request)
    os.execv(sys.executable, command)  # noqa: S606 - no shell is needed


def _become(request: dict[str, Any]) -> NoReturn:
    code = 1
    try:
        for name in [name for name in os.environ if name.startswith("PAXOS_")]:
            del os.environ[name]
        os.environ.update(request["settings"])
        code = _node_main()(["serve", *request["flags"]])
    except BaseException:  # Of a fork nothing may go on but the node.
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code)


if __name__ == "__main__":
    match sys.argv[1:]:
        case [word] if word != _AHEAD:
            _become(json.loads(word))
        case words:
            _serve_lab(loads_ahead=bool(words))
