"""Fake programs, a fake Docker engine and a fake Windows file system."""

import contextlib
import json
import re
import socketserver
import tempfile
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any, Final

import pytest

from orchestrator.backends.docker import lock


class Programs:
    """A directory of fake programs that replaces the PATH.

    Args:
        folder: the directory to create.
        patch: used to set the PATH.
    """

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch) -> None:
        self._folder = folder
        self._folder.mkdir(parents=True)
        patch.setenv("PATH", str(folder))

    def add(self, name: str, script: str = "exit 0") -> None:
        """Add a fake program.

        Args:
            name: the program's name.
            script: its shell code, which runs after the arguments have been recorded.
        """
        path = self._folder / name
        note = f'echo "{name} $*" >> "{self._folder}/.calls"'
        path.write_text(f"#!/bin/sh\n{note}\n{script}\n", encoding="utf-8")
        path.chmod(0o755)

    @property
    def calls(self) -> list[str]:
        """The command lines that were run, in order."""
        calls = self._folder / ".calls"
        return calls.read_text(encoding="utf-8").splitlines() if calls.exists() else []


_PORTS: Final = (7000, 7100)


@dataclass
class Engine:
    """The state of a fake Docker engine.

    Attributes:
        address: its address, in the form that a Docker context uses.
        info: its reply to ``docker info``.
        version: its reply to ``docker version``.
        health: the result of its containers' health checks.
        things: its containers, networks and volumes, as a listing shows them.
        changes: the modifying requests received, such as ``DELETE volumes/one``.
        image_labels: the labels of its images, by image ID.
    """

    address: str
    info: dict[str, Any] = field(default_factory=dict)
    version: dict[str, Any] = field(default_factory=lambda: {"ApiVersion": "1.43"})
    health: str = "healthy"
    things: dict[str, dict[str, dict[str, Any]]] = field(
        default_factory=lambda: {"containers": {}, "networks": {}, "volumes": {}}
    )
    changes: list[str] = field(default_factory=list)
    image_labels: dict[str, dict[str, str]] = field(default_factory=dict)

    def add(self, kind: str, name: str, labels: dict[str, str], state: str = "running") -> None:
        """Add a container, network or volume."""
        entry: dict[str, Any] = {"Name": name, "Labels": labels, "Id": f"id-of-{name}"}
        if kind == "containers":
            entry |= {"ImageID": "image", "Names": [f"/{name}"], "State": state}
        self.things[kind][name] = entry

    def answer(self, method: str, path: str, body: dict[str, Any]) -> Any:
        """Return the reply to a request, or ``None`` if the object does not exist."""
        if path in {"_ping", "version", "info"}:
            return {"_ping": "OK", "version": self.version, "info": self.info}[path]
        kind, _, rest = path.partition("/")
        name, _, verb = rest.partition("/")
        if kind == "images":
            return {"Config": {"Labels": self.image_labels.get(name)}}
        things = self.things[kind]
        if method == "GET" and name in {"", "json"}:
            return {"Volumes": list(things.values())} if kind == "volumes" else [*things.values()]
        if method != "GET":
            self.changes.append(f"{method} {path}")
        if name == "create":
            if "Image" in body:
                # This engine has no images.
                return None
            if body["Name"] not in things:
                self.add(kind, body["Name"], body["Labels"])
            return things[body["Name"]]
        if name not in things:
            return None
        if method == "DELETE":
            return things.pop(name)
        if verb == "stop":
            things[name]["State"] = "exited"
        if kind != "containers":
            return things[name]
        state = things[name]["State"]
        if verb in {"logs", "wait"}:
            return things[name]["said" if verb == "logs" else "ended"]
        fields = {"Status": state, "Running": state == "running", "Paused": False}
        fields |= {"ExitCode": 0 if state == "running" else 3, "Health": {"Status": self.health}}
        ports = {f"{port}/tcp": [{"HostIp": "127.0.0.1", "HostPort": "17501"}] for port in _PORTS}
        host = {"PortBindings": ports}
        return things[name] | {"State": fields, "Config": {"Tty": True}, "HostConfig": host}


class _Handler(BaseHTTPRequestHandler):
    """The minimum of HTTP that the Docker SDK needs."""

    engine: Engine

    def do_GET(self) -> None:
        """Pass a request to the engine."""
        length = int(self.headers.get("Content-Length") or 0)
        body = json.loads(self.rfile.read(length) or b"{}")
        path = re.sub(r"^/(v[0-9.]+/)?|\?.*$", "", self.path)
        reply = self.engine.answer(self.command, path, body)
        answer = {"message": f"no such thing: {path}"} if reply is None else reply
        said = answer if isinstance(answer, str) else json.dumps(answer)
        self.send_response(404 if reply is None else 200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(said)))
        self.end_headers()
        # A ping closes its socket after the status line.
        with contextlib.suppress(BrokenPipeError):
            self.wfile.write(said.encode())

    do_POST = do_DELETE = do_GET  # noqa: N815 - the base class looks for these names

    def address_string(self) -> str:
        """Return a placeholder, because a Unix socket's client has no address."""
        return "here"

    def log_message(self, *_: object) -> None:
        """Suppress request logging."""


@contextlib.contextmanager
def pretended_engine() -> Iterator[Engine]:
    """Serve a fake engine on a temporary Unix socket."""
    # A socket's path must be short.
    with tempfile.TemporaryDirectory() as folder:
        path = f"{folder}/engine.sock"
        engine = Engine(f"unix://{path}")
        handler = type("Handler", (_Handler,), {"engine": engine})
        with (
            socketserver.ThreadingUnixStreamServer(path, handler) as server,
            pytest.MonkeyPatch.context() as patch,
        ):
            # The default queue of five connections is too short for parallel calls.
            server.socket.listen(64)
            # The lock is a running container, which this engine cannot provide.
            patch.setattr(lock, "locked", lambda *_: contextlib.nullcontext())
            thread = threading.Thread(target=server.serve_forever, args=(0.01,))
            thread.start()
            try:
                yield engine
            finally:
                server.shutdown()
                thread.join()
