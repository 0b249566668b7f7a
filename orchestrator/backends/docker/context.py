"""Discovery of the Docker engine's address, in the same order as the ``docker`` command.

``DOCKER_HOST`` comes first, then the context in ``DOCKER_CONTEXT``, then the one that
`docker context use` selected. Docker Desktop, Colima, OrbStack and rootless engines rely on
contexts. The SDK's reader is not used, because the SDK is slow to import, and commands such as
`status` need the address even if no engine runs. It also ignores a context that does not exist.
"""

import hashlib
import os
import socket
from pathlib import Path
from typing import Any, Final
from urllib.parse import urlsplit

from orchestrator.utils.json_io import object_in

DEFAULT: Final = "default"
NO_PERMISSION: Final = "no permission to use the Docker engine: run as a user in the group docker"
_SOCKET: Final = "unix:///var/run/docker.sock"
_WITHOUT_HOST: Final = {"unix", "http+unix", "npipe", "fd"}


def context_name() -> str:
    """Return the name of the current context.

    It is ``default`` if ``DOCKER_HOST`` is set, or if no context is selected.
    """
    if os.environ.get("DOCKER_HOST"):
        return DEFAULT
    named = os.environ.get("DOCKER_CONTEXT")
    return named or str(
        object_in(_config_folder() / "config.json").get("currentContext") or DEFAULT
    )


def engine_address() -> str | None:
    """Return the engine's ``unix://`` or ``tcp://`` address.

    Return ``None`` if the selected context does not exist.
    """
    name = context_name()
    if name == DEFAULT:
        return os.environ.get("DOCKER_HOST") or _SOCKET
    address = _endpoint_of(name).get("Host")
    return None if address is None else str(address)


def other_machine(address: str | None) -> str | None:
    """Return the host name in an engine's address, or ``None`` if the engine is local.

    Nothing is sent to that host. An address is local if a socket can bind to it.
    """
    if address is None:
        return None
    parts = urlsplit(address if "://" in address else f"tcp://{address}")
    # The address of a socket or pipe has only a path.
    name = None if parts.scheme in _WITHOUT_HOST else parts.hostname
    if not name:
        return None
    try:
        addresses = socket.getaddrinfo(name, 0, type=socket.SOCK_STREAM)
    except OSError:
        return name
    return None if any(_is_here(family, place) for family, _, _, _, place in addresses) else name


def _is_here(family: int, place: Any) -> bool:
    try:
        with socket.socket(family, socket.SOCK_STREAM) as probe:
            probe.bind(place)
    except OSError:
        return False
    return True


def tls_settings(name: str) -> dict[str, Any]:
    """Return the arguments of the SDK's ``TLSConfig`` for a context; empty if it has no TLS."""
    folder = _context_folder("tls", name) / "docker"
    authority, certificate, key = (folder / f"{file}.pem" for file in ("ca", "cert", "key"))
    settings: dict[str, Any] = {}
    if authority.is_file():
        settings["ca_cert"] = str(authority)
    if certificate.is_file() and key.is_file():
        settings["client_cert"] = (str(certificate), str(key))
    return settings and settings | {"verify": not _endpoint_of(name).get("SkipTLSVerify")}


def _endpoint_of(name: str) -> dict[str, Any]:
    """Return a context's description of its engine; empty if the context does not exist."""
    meta = object_in(_context_folder("meta", name) / "meta.json")
    return dict(meta.get("Endpoints", {}).get("docker", {}))


def _context_folder(kind: str, name: str) -> Path:
    return _config_folder() / "contexts" / kind / hashlib.sha256(name.encode()).hexdigest()


def _config_folder() -> Path:
    """Return the configuration directory of the ``docker`` command."""
    return Path(os.environ.get("DOCKER_CONFIG") or Path.home() / ".docker")
