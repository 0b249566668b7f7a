"""The clock that orders clients' calls across nodes, for the check of linearizability.

All processes on one kernel share its monotonic clock, in containers too. Unlike the wall clock it
never steps. Its readings can be compared only within one boot of one machine, so each is logged
with a name for that clock.
"""

import contextlib
import hashlib
import subprocess
import sys
import time
from functools import cache
from pathlib import Path
from typing import Final

from paxos.events import Event

_BOOT_ID: Final = Path("/proc/sys/kernel/random/boot_id")
_OFFSETS: Final = Path("/proc/self/timens_offsets")


def reading() -> Event:
    """Return the fields ``clock`` and ``clock_ns``, or none if the clock cannot be identified."""
    name = clock_name()
    return {"clock": name, "clock_ns": time.monotonic_ns()} if name else {}


@cache
def clock_name() -> str:
    """Return a name that only processes with the same monotonic clock share, or ``""``."""
    try:
        identity = _boot_id()
    except OSError, subprocess.SubprocessError:
        return ""
    # A time namespace shifts the clock. A kernel without time namespaces lacks this file.
    with contextlib.suppress(FileNotFoundError):
        identity += identity and _OFFSETS.read_bytes()
    # The boot ID is hashed, because logs are shared and it identifies the machine.
    return hashlib.sha256(identity).hexdigest()[:16] if identity else ""


def _boot_id() -> bytes:
    if sys.platform == "darwin":
        command = ["/usr/sbin/sysctl", "-n", "kern.bootsessionuuid"]
        identity = subprocess.run(command, capture_output=True, timeout=5, check=True).stdout
    else:
        identity = _BOOT_ID.read_bytes()
    return identity.strip()
