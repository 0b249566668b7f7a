"""Client for a live run that is controlled from a container of the Compose service ``lab``.

`docker compose run --rm lab kill n3` removes its container when the command returns, and a daemon
in that container would die too. So the daemon gets a container of its own, which is removed when
the run ends.

The client asks the Docker engine whether the process is alive. It cannot test a file lock, because
Docker Desktop does not reliably share file locks between containers and the host.
"""

import contextlib
import json
import os
import secrets
import socket
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Any, Final

import docker
from docker.errors import APIError, NotFound
from docker.types import LogConfig

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.stored_spec import discovery_record, read_client, spec_record
from orchestrator.backends.docker import engine
from orchestrator.backends.docker.lab import exec_socket, lab_service
from orchestrator.backends.docker.names import LAB_LABEL
from orchestrator.backends.docker.streams import with_timeout
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import Layout
from orchestrator.utils.container import IN_CONTAINER, PASSED_SETTINGS
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths

_DAEMON_FLAG: Final = "--daemon"
_START_TIMEOUT_S: Final = 600
"""This is long, because the daemon first waits for the nodes, and reports its own timeouts."""


@dataclass(frozen=True, slots=True)
class ContainerClient(LiveClient):
    """A :class:`LiveClient` whose process listens at ``host`` inside a container.

    Attributes:
        started: when the container was started. The ID alone would not reveal a restart, because
            a restarted container keeps its ID.
    """

    container: str = ""
    started: str = ""
    host: str = "127.0.0.1"

    @classmethod
    def of_this_process(cls, run_owner: LiveClient) -> ContainerClient:
        """Return the client by which other containers and the host reach this process."""
        container = lab_service.own_id()
        with engine.connect() as api:
            started = engine.inspect(api, container, "the lab container")["State"]["StartedAt"]
        location = {"container": container, "started": started}
        return read_client(cls, discovery_record(run_owner) | location)

    def is_alive(self) -> bool:
        """Return whether the container has kept running since the discovery file was written.

        Raises:
            LabError: the engine does not answer.
        """
        with engine.connect() as api, engine.doing(f"inspecting the container {self.container}"):
            try:
                state = api.inspect_container(self.container)["State"]
            except NotFound:
                return False
        return bool(state["Running"] and state["StartedAt"] == self.started)

    def connect(self, timeout_s: float | None) -> socket.socket:
        """Open a connection through the Docker engine."""
        try:
            connection = exec_socket.connect(self.container, self.host, self.port)
        except LabError as error:
            raise ConnectionError(str(error)) from error
        connection.settimeout(timeout_s)
        return connection

    def _silence(self) -> str:
        return (
            f"the container {self.container}, which controls the live run, does not answer, so "
            f"nothing was done; end it with `docker kill {self.container}`"
        )


def start_daemon(paths: LabPaths, spec: ClusterSpec) -> str | None:
    """Start the daemon in a copy of a ``lab`` container, and return what it reports.

    Returns:
        ``None`` if this is the host and no ``lab`` container of this lab directory is running.

    Raises:
        LabError: the engine refused.
    """
    layout = engine.layout_of(spec.node_count)
    with engine.connect() as api:
        template = _template_container(api, layout, paths.home)
        if template is None:
            return None
        # Leave out ``owner_pid``, so that the daemon does not exit with the web UI's server. Compose
        # stops that server together with the nodes. An exiting daemon undoes its faults, which
        # would start the nodes again.
        argv = [_DAEMON_FLAG, json.dumps(spec_record(ClusterSpec(spec.world, spec.node_count)))]
        with engine.doing("starting the container that controls the live run"):
            created = api.create_container(
                template["Image"],
                argv,
                name=f"{layout.project}-live-{secrets.token_hex(4)}",
                environment=_environment(template),
                # An image that Compose built has a project label. Clear the label, because this
                # container is not part of the Compose project.
                labels={LAB_LABEL: layout.project, "com.docker.compose.project": ""},
                host_config=api.create_host_config(
                    volumes_from=[template["Id"]],
                    security_opt=template["HostConfig"]["SecurityOpt"],
                    log_config=LogConfig(type="json-file"),
                    auto_remove=True,
                    init=True,
                ),
            )
            return _start(api, created["Id"])


def _environment(template: dict[str, Any]) -> dict[str, str]:
    """Return a container's environment, with the caller's own settings for the run."""
    variables = dict(entry.partition("=")[::2] for entry in template["Config"]["Env"])
    return variables | {name: os.environ[name] for name in PASSED_SETTINGS if os.environ.get(name)}


def _start(api: docker.APIClient, container: str) -> str:
    """Start a container and return the first output that it writes, or nothing if it exits."""
    try:
        output: Any = api.attach(container, stdout=True, stderr=False, stream=True)
        # The stream's own close() leaks its socket.
        with output._response:
            api.start(container)
            first = with_timeout(islice(output, 1), _START_TIMEOUT_S)
            return b"".join(first).decode(errors="replace")
    except BaseException:
        # Also on Ctrl-C. The next run undoes any faults that the daemon has left active.
        with contextlib.suppress(APIError):
            api.remove_container(container, force=True)
        raise


def _template_container(api: docker.APIClient, layout: Layout, home: Path) -> dict[str, Any] | None:
    """Return the container from which the daemon's container copies image, mounts and settings."""
    if IN_CONTAINER:
        return engine.inspect(api, lab_service.own_id(), "the lab container")
    # A container of another project has that project's settings, and would control its nodes.
    running = [c for c in lab_service.containers(api, layout) if c["State"] == "running"]
    of_this_lab = [c for c in running if Path(lab_service.home_on_host(c)).resolve() == home]
    return engine.inspect(api, of_this_lab[0]["Id"], "the lab container") if of_this_lab else None
