"""Quick questions to the Docker engine. For a Unix socket they avoid the slow SDK."""

import contextlib
import json
import socket
from collections.abc import Iterator
from typing import Final
from urllib.parse import urlencode

from orchestrator.backends.docker.context import NO_PERMISSION, engine_address
from orchestrator.backends.docker.names import LABEL
from orchestrator.utils.errors import LabError

ANSWER_LIMIT_S: Final = 2.0
_REPLY_LIMIT_BYTES: Final = 4096


def ping_socket(address: str) -> bool:
    """Return whether the reply from a ``unix://`` address is that of a working engine.

    Raises:
        OSError: the socket cannot be opened, or there is no reply in time.
    """
    with _request(address, "/_ping") as probe:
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


def may_have_lab_containers() -> bool:
    """Return ``False`` only if the engine confirms that no container has the lab's label."""
    address = engine_address()
    if address is None or not address.startswith("unix://"):
        return True
    query = urlencode({"all": 1, "filters": json.dumps({"label": [f"{LABEL}=1"]})})
    try:
        with _request(address, f"/containers/json?{query}") as probe, probe.makefile("rb") as reply:
            _, _, body = reply.read(_REPLY_LIMIT_BYTES).partition(b"\r\n\r\n")
    except OSError:
        return True
    return body.strip() != b"[]"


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


@contextlib.contextmanager
def _request(address: str, path: str) -> Iterator[socket.socket]:
    """Send a GET request to a ``unix://`` address, and yield the socket that gets the reply."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as probe:
        probe.settimeout(ANSWER_LIMIT_S)
        probe.connect(address.removeprefix("unix://"))
        probe.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        yield probe


def _ping_with_sdk() -> bool:
    from docker.errors import DockerException  # noqa: PLC0415 - slow to load, and seldom needed

    from orchestrator.backends.docker.engine import connect  # noqa: PLC0415

    try:
        with connect(ANSWER_LIMIT_S) as api:
            return bool(api.ping())
    except DockerException, LabError:
        return False
