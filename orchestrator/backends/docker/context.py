"""Where the Docker engine is, found as the ``docker`` command finds it.

``DOCKER_HOST`` comes first, then the context that ``DOCKER_CONTEXT`` names, then
the one that `docker context use` has chosen: Docker Desktop, Colima, OrbStack
and rootless engines are known by theirs. The SDK looks at the first alone, and
takes long to load.
"""

import hashlib
import os
import socket
from pathlib import Path
from typing import Any, Final
from urllib.parse import urlsplit

from orchestrator.utils.json_io import object_in

DEFAULT: Final = "default"
_SOCKET: Final = "unix:///var/run/docker.sock"
_WITHOUT_HOST: Final = {"unix", "http+unix", "npipe", "fd"}


def context_name() -> str:
    """The context in force; ``default`` where the environment or nobody says which engine."""
    if os.environ.get("DOCKER_HOST"):
        return DEFAULT
    named = os.environ.get("DOCKER_CONTEXT")
    return named or str(object_in(_folder() / "config.json").get("currentContext") or DEFAULT)


def engine_address() -> str | None:
    """The engine's address, as ``unix:///…`` or ``tcp://…``; ``None`` if its context is not there."""
    name = context_name()
    if name == DEFAULT:
        return os.environ.get("DOCKER_HOST") or _SOCKET
    digest = hashlib.sha256(name.encode()).hexdigest()
    meta = object_in(_folder() / "contexts" / "meta" / digest / "meta.json")
    address = meta.get("Endpoints", {}).get("docker", {}).get("Host")
    return None if address is None else str(address)


def other_machine(address: str | None) -> str | None:
    """The machine that an engine's address names, if it is not this one.

    Nothing is sent there: an address is of this machine if a socket can have it.
    """
    if address is None:
        return None
    parts = urlsplit(address if "://" in address else f"tcp://{address}")
    # A socket or a pipe has a path alone.
    name = None if parts.scheme in _WITHOUT_HOST else parts.hostname
    if not name:
        return None
    try:
        found = socket.getaddrinfo(name, 0, type=socket.SOCK_STREAM)
    except OSError:
        return name
    return None if any(_is_here(family, place) for family, _, _, _, place in found) else name


def _is_here(family: int, place: Any) -> bool:
    try:
        with socket.socket(family, socket.SOCK_STREAM) as probe:
            probe.bind(place)
    except OSError:
        return False
    return True


def _folder() -> Path:
    return Path(os.environ.get("DOCKER_CONFIG") or Path.home() / ".docker")
