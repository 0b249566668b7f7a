#!/usr/bin/env python3
"""Start a Chromium that does not notice changes of the machine's networks.

Chromium aborts its pending requests, even on loopback, whenever a network changes, as when
containers start. No option prevents that, so on Linux the kernel is made to refuse the socket
that reports such changes. The browser's path is in ``PAXOS_LAB_TEST_BROWSER``, because
Playwright passes only its own arguments.
"""

import ctypes
import errno
import os
import platform
import socket
import struct
import sys
from typing import Final

BROWSER_VARIABLE: Final = "PAXOS_LAB_TEST_BROWSER"

_SOCKET_CALLS: Final = {"x86_64": (0xC000003E, 41), "aarch64": (0xC00000B7, 198)}
"""Of each machine: how the kernel's audit names it, and the number of the system call."""
_SET_NO_NEW_PRIVILEGES: Final = 38
_SET_SECCOMP: Final = 22
_BY_FILTER: Final = 2
_LOAD, _JUMP_IF_EQUAL, _RETURN = 0x20, 0x15, 0x06
_ALLOW: Final = 0x7FFF0000
_REFUSE: Final = 0x00050000 | errno.EAFNOSUPPORT


class _Program(ctypes.Structure):
    _fields_ = (("length", ctypes.c_ushort), ("rules", ctypes.c_char_p))


def hear_no_networks() -> None:
    """Deny this process and its children the socket that reports network changes."""
    machine = _SOCKET_CALLS.get(platform.machine())
    if sys.platform != "linux" or machine is None:
        return
    name, call = machine
    # Machine, call and first argument, each at its place in what a filter is given.
    rules = b"".join(
        struct.pack("=HBBI", *rule)
        for rule in (
            (_LOAD, 0, 0, 4),
            (_JUMP_IF_EQUAL, 0, 5, name),
            (_LOAD, 0, 0, 0),
            (_JUMP_IF_EQUAL, 0, 3, call),
            (_LOAD, 0, 0, 16),
            (_JUMP_IF_EQUAL, 0, 1, socket.AF_NETLINK),
            (_RETURN, 0, 0, _REFUSE),
            (_RETURN, 0, 0, _ALLOW),
        )
    )
    program = _Program(len(rules) // 8, rules)
    kernel = ctypes.CDLL(None)
    kernel.prctl(_SET_NO_NEW_PRIVILEGES, 1, 0, 0, 0)
    # Where the kernel takes no filters, the browser is started all the same.
    kernel.prctl(_SET_SECCOMP, _BY_FILTER, ctypes.byref(program), 0, 0)


if __name__ == "__main__":
    hear_no_networks()
    os.execv(os.environ[BROWSER_VARIABLE], [os.environ[BROWSER_VARIABLE], *sys.argv[1:]])  # noqa: S606
