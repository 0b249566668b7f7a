"""The division of a node's file descriptors between its own work and incoming connections.

Spare descriptors alone are not enough. gRPC's threads can take a freed one before the disk thread
does, and gRPC cannot use them to connect to a peer. So connections never get the last descriptors.
"""

import resource
import socket
from contextlib import suppress
from typing import Final

from node.config import Address, Config

_WANTED_COUNT: Final = 10_240
"""The highest soft limit that every macOS allows, even if its hard limit is "unlimited"."""
_MAX_COUNT: Final = 2**31 - 1
"""The highest value of a gRPC option."""
_OWN_COUNT: Final = 64
"""For the state directory, the event loop and gRPC itself, which need about 45 together."""
_PER_PEER_COUNT: Final = 4
"""For the connection to a peer, its replacement, and name lookups."""
_CONTROL_DIVISOR: Final = 8
"""The Control service gets an eighth of the connections, because only the lab calls it."""
_MIN_CLIENT_COUNT: Final = 4
"""Even under a tiny limit, an address admits the peers and this many clients."""


def raise_open_file_limit() -> int:
    """Raise a low soft limit on open files as far as the hard limit allows, and return it."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = min(_WANTED_COUNT, _as_count(hard))
    if _as_count(soft) < wanted:
        # A sandbox may forbid the change. The node then works within the limit that it has.
        with suppress(OSError, ValueError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
            soft = wanted
    return _as_count(soft)


def connections_per_listener(config: Config, open_file_count: int) -> tuple[int, int]:
    """Return how many connections each public socket may hold, and each one for control.

    gRPC has no limit on their sum.
    """
    peer_count = len(config.peers)
    free_count = open_file_count - _OWN_COUNT - _PER_PEER_COUNT * peer_count
    control_count = free_count // _CONTROL_DIVISOR
    public_count = free_count - control_count
    min_count = peer_count + _MIN_CLIENT_COUNT
    return (
        max(public_count // sum(map(_count_listeners, config.listen)), min_count),
        max(control_count // _count_listeners(config.control_listen), min_count),
    )


def _as_count(limit: int) -> int:
    return _MAX_COUNT if limit == resource.RLIM_INFINITY else min(limit, _MAX_COUNT)


def _count_listeners(address: Address) -> int:
    """Count the IP addresses of a host, because gRPC listens on each."""
    host = address.host.strip("[]")
    if host == "localhost":
        # gRPC's resolver returns 127.0.0.1 and ::1, even if the hosts file lists only one.
        return 2
    try:
        return len(set(socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)))
    except OSError, UnicodeError:
        # If gRPC cannot use the address either, binding it reports the error.
        return 1
