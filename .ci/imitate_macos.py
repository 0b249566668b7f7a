"""Make Python's standard library on Linux resemble that on macOS, for ``.ci/as-on-macos``.

Importing this module applies the changes. Sockets that gRPC or uvloop open are not affected.
"""

import errno
import fcntl
import os
import select
import socket
from typing import Any, Final

_MISSING_NAMES: Final = {
    os: (
        "O_DIRECT",
        "O_PATH",
        "O_TMPFILE",
        "eventfd",
        "fdatasync",
        "getxattr",
        "memfd_create",
        "pidfd_open",
        "pipe2",
        "posix_fadvise",
        "posix_fallocate",
        "sched_getaffinity",
        "sched_setaffinity",
    ),
    select: ("epoll",),
    socket: ("SO_PEERCRED", "TCP_CORK", "TCP_KEEPIDLE", "TCP_QUICKACK", "TCP_USER_TIMEOUT"),
}
_F_FULLFSYNC: Final = 51
_SOCKET_PATH_LIMIT_BYTES: Final = 103

_real_bind: Final = socket.socket.bind
_real_fcntl: Final = fcntl.fcntl
# Tests that replace ``os.fsync`` must not see the calls of ``F_FULLFSYNC``.
_real_fsync: Final = os.fsync


def _bind(sock: socket.socket, address: Any) -> None:
    """Refuse long paths of Unix sockets, and IPv4 loopback addresses other than 127.0.0.1."""
    if sock.family == socket.AF_UNIX and len(os.fsencode(address)) > _SOCKET_PATH_LIMIT_BYTES:
        raise OSError("AF_UNIX path too long")
    if (
        sock.family == socket.AF_INET
        and address[0].startswith("127.")
        and address[0] != "127.0.0.1"
    ):
        raise OSError(errno.EADDRNOTAVAIL, "Can't assign requested address")
    _real_bind(sock, address)


def _fcntl(descriptor: int, command: int, argument: Any = 0) -> Any:
    """Carry out ``F_FULLFSYNC`` as an ordinary sync."""
    if command == _F_FULLFSYNC:
        _real_fsync(descriptor)
        return 0
    return _real_fcntl(descriptor, command, argument)


for module, names in _MISSING_NAMES.items():
    for name in names:
        vars(module).pop(name, None)
# Python chose its Linux version of this function before `sched_getaffinity` was removed.
vars(os).update(process_cpu_count=os.cpu_count)
vars(fcntl).update(F_FULLFSYNC=_F_FULLFSYNC, fcntl=_fcntl)
socket.socket.bind = _bind  # type: ignore[assignment, method-assign]
