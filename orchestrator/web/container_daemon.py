"""The daemon in a container of its own; see :mod:`orchestrator.admin.clients.container_client`.

Compose does not manage this container, so `docker compose stop` and `down` do not stop it. The
daemon therefore watches for those commands, and ends the run itself.
"""

import contextlib
import json
import os
import signal
import sys
import threading
from collections.abc import Iterable
from typing import Any, Final

import docker

from orchestrator.admin.live_client import daemon_stderr_path
from orchestrator.admin.stored_spec import read_spec
from orchestrator.backends.docker import engine
from orchestrator.backends.docker.lab import exec_socket, lab_service
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import Layout
from orchestrator.live.terminal_api import Daemon
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.web.daemon_server import run_daemon

_RESTART_LIMIT_S: Final = 5.0
"""The run continues if a node starts within this time, as in `docker compose restart`."""
_ALIVE: Final = frozenset({"running", "paused"})
_FATAL: Final = frozenset({str(signal.SIGTERM.value), str(signal.SIGKILL.value)})
_FROM_OUTSIDE: Final = frozenset({"stop", "destroy", "remove"})
"""Engine events that no injected fault causes. ``remove`` is Podman's name for ``destroy``."""


def main(spec: ClusterSpec, owner_pid: int) -> None:
    """Hold a live run until it is ended, or until the cluster is stopped from outside."""
    with daemon_stderr_path(LabPaths.from_environment(), spec).open("wb") as errors:
        os.dup2(errors.fileno(), sys.stderr.fileno())
    layout = engine.layout_of(spec.node_count)
    api = engine.connect()
    events = api.events(decode=True, filters={"type": "container", "label": engine.COUNT_LABEL})

    def watch(daemon: Daemon) -> None:
        threading.Thread(target=_watch, args=(api, layout, events, daemon), daemon=True).start()

    try:
        run_daemon(spec, owner_pid, watch)
    except LabError as error:
        # `docker compose down` may remove the nodes before their disks have been read.
        print(error, file=sys.stderr)
    # The container's other processes die when this process exits. Wait for them, because a
    # forwarder may not have passed on the last reply yet.
    exec_socket.await_forwarders()


def _watch(
    api: docker.APIClient, layout: Layout, events: Iterable[dict[str, Any]], daemon: Daemon
) -> None:
    """Stay on the control network only while a node runs, and end the run with the cluster.

    `docker compose down` cannot remove a network that has a container on it. To leave the network
    in time, this function reacts as soon as the last node is sent a fatal signal, instead of
    waiting for the node to exit. It sends the engine no queries meanwhile.
    """
    names = {layout.container_name(number) for number in layout.node_ids}
    containers = engine.containers_of(api, layout)
    alive = {name for name in names & containers.keys() if containers[name]["State"] in _ALIVE}
    serving = set(alive)
    is_stopped = False
    ending: threading.Timer | None = None
    for event in events:
        action = event["Action"]
        about = event["Actor"]["Attributes"]
        if (name := about.get("name")) not in names:
            continue
        with contextlib.suppress(LabError):
            if action == "start":
                alive.add(name)
                serving.add(name)
                is_stopped = False
                if ending is not None:
                    ending.cancel()
                    ending = None
                lab_service.join_control(api, layout)
            elif action == "die" or (action == "kill" and about.get("signal") in _FATAL):
                if action == "die":
                    alive.discard(name)
                if serving == {name}:
                    lab_service.leave_control(api, layout, lab_service.own_id())
                serving.discard(name)
        is_stopped |= action in _FROM_OUTSIDE and not serving
        if is_stopped and not alive and ending is None:
            ending = threading.Timer(_RESTART_LIMIT_S, daemon.end_with_cluster)
            ending.start()


if __name__ == "__main__":
    main(*read_spec(json.loads(sys.argv[1])))
