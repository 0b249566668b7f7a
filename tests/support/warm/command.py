"""A stub's request, and the steps that turn a fork of the server into the requested command."""

import atexit
import contextlib
import fcntl
import marshal
import os
import runpy
import signal
import socket
import sys
import tempfile
import threading
import traceback
from dataclasses import dataclass
from typing import Final, NoReturn, TextIO

_MAX_REQUEST_BYTES: Final = 1 << 20
_MAX_DESCRIPTOR_COUNT: Final = 253
"""The most that Linux passes in one message."""


@dataclass(frozen=True)
class Request:
    """What a real start would have inherited from the caller."""

    arguments: list[str]
    """The interpreter's arguments, such as ``-P -m MODULE ...``."""
    environment: dict[bytes, bytes]
    directory: str
    umask: int
    descriptors: dict[int, int]
    """For each of the stub's file descriptors, the number that it has in this process."""


def receive_request(stub: socket.socket) -> Request | None:
    """Read a stub's request. Return None if the stub was killed before it sent one."""
    message, received, _, _ = socket.recv_fds(stub, _MAX_REQUEST_BYTES, _MAX_DESCRIPTOR_COUNT)
    if not message:
        return None
    fields = marshal.loads(message)  # noqa: S302 - only this user can connect
    fields["descriptors"] = dict(zip(fields["descriptors"], received, strict=True))
    return Request(**fields)


def run(request: Request) -> NoReturn:
    """Run the command in this process, as ``python -m`` would."""
    # A signal to this command's process group must not reach the server or other commands.
    os.setsid()
    os.chdir(request.directory)
    os.umask(request.umask)
    os.environb.clear()
    os.environb.update(request.environment)
    # `tempfile` remembers the directory that it found in the server's environment.
    tempfile.tempdir = None
    _renumber(request.descriptors)
    _reopen_standard_streams()
    _extend_search_path(request)
    sys.argv = request.arguments[request.arguments.index("-m") + 1 :]
    _exit_without_teardown(_run_module(sys.argv[0]))


def _run_module(module: str) -> int:
    """Run a module and return its exit code, or a signal's number as a negative code."""
    # `runpy` warns if the module is already imported. For a package, it runs `__main__`.
    if not hasattr(sys.modules.get(module), "__path__"):
        sys.modules.pop(module, None)
    try:
        runpy.run_module(module, run_name="__main__", alter_sys=True)
    except SystemExit as stop:
        if stop.code is None or isinstance(stop.code, int):
            return (stop.code or 0) % 256
        sys.stderr.write(f"{stop.code}\n")
        return 1
    except BaseException as error:
        traceback.print_exc()
        return -signal.SIGINT if isinstance(error, KeyboardInterrupt) else 1
    return 0


def _exit_without_teardown(exit_code: int) -> NoReturn:
    """Exit as the interpreter does, but free no modules, which takes longer than most commands."""
    # Python has no public way to run these two steps of its shutdown.
    threading._shutdown()
    atexit._run_exitfuncs()
    for stream in (sys.stdout, sys.stderr):
        # The command may have closed the stream, or its reader may be gone.
        with contextlib.suppress(OSError, ValueError):
            stream.flush()
    if exit_code < 0:
        signal.signal(-exit_code, signal.SIG_DFL)
        signal.raise_signal(-exit_code)
    os._exit(exit_code)


def _renumber(descriptors: dict[int, int]) -> None:
    """Give each file the number that it had in the stub."""
    # One file's wanted number may be another's current one, so first move all out of the way.
    moved = {}
    for wanted, current in descriptors.items():
        moved[wanted] = fcntl.fcntl(current, fcntl.F_DUPFD, max(descriptors) + 1)
        os.close(current)
    for wanted, current in moved.items():
        os.dup2(current, wanted)
        os.close(current)


def _reopen_standard_streams() -> None:
    """Replace the streams, which remember whether the server's files were seekable or terminals."""
    sys.stdin = sys.__stdin__ = _reopen(sys.stdin)
    sys.stdout = sys.__stdout__ = _reopen(sys.stdout)
    sys.stderr = sys.__stderr__ = _reopen(sys.stderr)
    sys.stderr.reconfigure(line_buffering=True)
    if os.environ.get("PYTHONUNBUFFERED"):
        sys.stdout.reconfigure(line_buffering=True)


def _reopen(stream: TextIO) -> TextIO:
    return open(
        stream.fileno(), stream.mode, encoding=stream.encoding, errors=stream.errors, closefd=False
    )


def _extend_search_path(request: Request) -> None:
    entries = os.environ.get("PYTHONPATH", "").split(os.pathsep)
    if request.arguments[0] != "-P":
        entries.insert(0, request.directory)
    sys.path[:0] = [entry for entry in entries if entry and entry not in sys.path]
