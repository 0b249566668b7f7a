"""A fork server for the project's own Python processes: commands, daemons and checkers.

In the short lists, ``Popen`` replaces ``python -m orchestrator...`` by ``stub.py``, which
asks for a fork of a process that has imported everything. A fork does the same for its own
subprocesses. A test about start-up, imports or process IDs needs ``@pytest.mark.cold``. Linux only.
"""

import atexit
import contextlib
import fcntl
import gc
import importlib
import marshal
import os
import pkgutil
import runpy
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Final, NoReturn

_STUB: Final = str(Path(__file__).with_name("stub.py"))
_MODULES: Final = {
    "orchestrator",
    "orchestrator.backends.local.fork_server",
    "orchestrator.web.daemon",
    "orchestrator.web.live.child_daemon",
    "orchestrator.results.worker",
    "orchestrator.live.recording.close_part",
}
_NOT_LOADED: Final = ("__main__", ".generate", "worker", "supervisor", ".benchmarks", ".trial")
_READ_AT_START: Final = ("PYTHON", "LC_", "LANG", "PAXOS_LAB_IN_CONTAINER", "GRPC_")

is_enabled = True


def install(address_of_server: Callable[[], str]) -> None:
    """Make ``Popen`` use the fork server for each command that a fork can imitate."""
    plain = subprocess.Popen.__init__
    usual = _start_settings(os.environ)

    def init(self, args, *rest, **how):
        words = [*map(str, args)] if isinstance(args, list | tuple) else [""]
        call = [word for word in words[1:4] if word != "-P"][:2]
        if (
            is_enabled
            and words[0] == sys.executable
            and len(call) == 2
            and call[0] == "-m"
            and call[1] in _MODULES
            and not how.get("preexec_fn")
            and _start_settings(how.get("env") or os.environ) == usual
        ):
            args = [sys.executable, "-I", "-S", _STUB, address_of_server(), *words[1:]]
        plain(self, args, *rest, **how)

    subprocess.Popen.__init__ = init


def _start_settings(environment) -> dict[str, str]:
    return {
        name: value
        for name, value in environment.items()
        if name.startswith(_READ_AT_START) and name not in {"PYTHONPATH", "PYTHONUNBUFFERED"}
    }


def lazy_server() -> Callable[[], str]:
    """Return a function that starts the server when it is first needed, and returns its address."""
    folder = tempfile.TemporaryDirectory(prefix="warm-")
    atexit.register(folder.cleanup)
    address = f"{folder.name}/socket"
    environment, lock, started = dict(os.environ), threading.Lock(), []

    def address_of_server() -> str:
        with lock:
            if not started:
                with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
                    listener.bind(address)
                    listener.listen(64)
                    # The watchdog ends the server.
                    started.append(
                        os.posix_spawn(
                            sys.executable,
                            [sys.executable, "-P", __file__, address],
                            environment,
                            file_actions=[
                                (os.POSIX_SPAWN_DUP2, listener.fileno(), 0),
                                (os.POSIX_SPAWN_OPEN, 1, os.devnull, os.O_WRONLY, 0),
                            ],
                            setpgroup=0,
                        )
                    )
        return address

    return address_of_server


def _load() -> None:
    for package in ("orchestrator", "node", "paxos"):
        path = importlib.import_module(package).__path__
        for module in pkgutil.walk_packages(path, f"{package}."):
            if not any(part in module.name for part in _NOT_LOADED):
                with contextlib.suppress(ImportError):
                    importlib.import_module(module.name)
    gc.freeze()


def _serve(address: str) -> NoReturn:
    gc.disable()
    _load()
    install(lambda: address)
    listener = socket.socket(fileno=os.dup(0))
    wakeup, wakeup_writer = socket.socketpair()
    wakeup_writer.setblocking(False)
    signal.set_wakeup_fd(wakeup_writer.fileno())
    signal.signal(signal.SIGCHLD, lambda *_: None)
    stubs: dict[socket.socket, int] = {}
    while True:
        ready = select.select([listener, wakeup, *stubs], [], [])[0][0]
        if ready is listener:
            stub = listener.accept()[0]
            request, descriptors, _, _ = socket.recv_fds(stub, 1 << 20, 64)
            if not request:
                stub.close()
                continue
            if (pid := os.fork()) == 0:
                signal.set_wakeup_fd(-1)
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                for own in (listener, wakeup, wakeup_writer, stub, *stubs):
                    own.close()
                _run(*marshal.loads(request), descriptors)  # noqa: S302
            for descriptor in descriptors:
                os.close(descriptor)
            stubs[stub] = pid
            with contextlib.suppress(OSError):
                stub.send(b"%d" % pid)
        elif ready is wakeup:
            wakeup.recv(4096)
            for stub, pid in list(stubs.items()):
                has_ended, status = os.waitpid(pid, os.WNOHANG)
                if has_ended:
                    del stubs[stub]
                    with stub, contextlib.suppress(OSError):
                        stub.send(b"%d" % os.waitstatus_to_exitcode(status))
        else:
            # The stub was killed.
            pid = stubs.pop(ready)
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
            ready.close()


def _run(arguments, environment, folder, numbers, descriptors) -> NoReturn:
    code = 1
    try:
        os.setsid()
        aside = [fcntl.fcntl(one, fcntl.F_DUPFD, max(numbers) + 1) for one in descriptors]
        for descriptor in descriptors:
            os.close(descriptor)
        for number, descriptor in zip(numbers, aside, strict=True):
            os.dup2(descriptor, number)
            os.close(descriptor)
        os.chdir(folder)
        os.environb.clear()
        os.environb.update(environment)
        is_unbuffered = bool(os.environ.get("PYTHONUNBUFFERED"))
        sys.stdin = sys.__stdin__ = open(0, closefd=False)  # noqa: SIM115
        sys.stdout = sys.__stdout__ = open(1, "w", 1 if is_unbuffered else -1, closefd=False)  # noqa: SIM115
        sys.stderr = sys.__stderr__ = open(2, "w", 1, errors="backslashreplace", closefd=False)  # noqa: SIM115
        paths = os.environ.get("PYTHONPATH", "").split(os.pathsep)
        sys.path += [path for path in paths if path and path not in sys.path]
        module, *words = arguments[arguments.index("-m") + 1 :]
        sys.argv = [module, *words]
        gc.enable()
        if module != "orchestrator":
            sys.modules.pop(module, None)
        try:
            runpy.run_module(module, run_name="__main__", alter_sys=True)
            code = 0
        except SystemExit as stop:
            code = stop.code if isinstance(stop.code, int) else int(stop.code is not None)
            if isinstance(stop.code, str):
                sys.stderr.write(f"{stop.code}\n")
    except BaseException:  # A fork must never return into the server's loop.
        traceback.print_exc()
    finally:
        with contextlib.suppress(BaseException):
            threading._shutdown()
            atexit._run_exitfuncs()
            sys.stdout.flush()
            sys.stderr.flush()
        os._exit(code)


if __name__ == "__main__":
    _serve(sys.argv[1])
