"""Quick tests of whether the Docker engine answers. For a Unix socket they avoid the slow SDK."""

import socket
from typing import Final

from orchestrator.backends.docker.context import NO_PERMISSION, engine_address
from orchestrator.utils.errors import LabError

ANSWER_LIMIT_S: Final = 2.0


def ping_socket(address: str) -> bool:
    """Return whether the reply from a ``unix://`` address is that of a working engine.

    Raises:
        OSError: the socket cannot be opened, or there is no reply in time.
    """
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as probe:
        probe.settimeout(ANSWER_LIMIT_S)
        probe.connect(address.removeprefix("unix://"))
        probe.sendall(b"GET /_ping HTTP/1.0\r\n\r\n")
        return b"200" in probe.recv(64)


def engine_answers() -> bool:
    """Return whether a Docker engine answers. This is fast if there is none."""
    host = engine_address()
    if host is None:
        return False
    if not host.startswith("unix://"):
        return _ping_with_sdk()
    try:
        return ping_socket(host)
    except OSError:
        return False


def engine_problem() -> str:
    """Explain why an engine that may be running containers cannot be asked; else return "".

    An engine that is not installed or not started runs no containers, so it is no problem.
    """
    address = engine_address()
    if address is None or not address.startswith("unix://"):
        return ""
    try:
        ping_socket(address)
    except PermissionError:
        return NO_PERMISSION
    except TimeoutError:
        return "Docker is not responding: try again, or restart it"
    except OSError:
        return ""
    return ""


def _ping_with_sdk() -> bool:
    from docker.errors import DockerException  # noqa: PLC0415 - slow to load, and seldom needed

    from orchestrator.backends.docker.engine import connect  # noqa: PLC0415

    try:
        with connect(ANSWER_LIMIT_S) as api:
            return bool(api.ping())
    except DockerException, LabError:
        return False
