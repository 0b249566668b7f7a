"""The protocol and the published ports of node containers. The Docker SDK is loaded on demand."""

import contextlib
from collections.abc import Mapping
from typing import Any

from orchestrator.backends.base import Endpoints
from orchestrator.backends.topology import CONTROL_PORT, PAXOS_PORT, Layout
from orchestrator.utils.errors import LabError
from paxos._protocols import PROTOCOL_LABEL, SINGLE
from paxos.events import node_key


def protocol_of(layout: Layout, containers: Mapping[str, Mapping[str, Any]]) -> str | None:
    """Return the protocol of a cluster's node containers, or ``None`` if it has none.

    Args:
        containers: the result of ``engine.containers_of``.
    """
    for name in map(layout.container_name, layout.node_ids):
        if name in containers:
            return str(containers[name]["Labels"].get(PROTOCOL_LABEL, SINGLE.name))
    return None


def containers_protocol(node_count: int) -> str | None:
    """Return the protocol of the containers of `make up`, or ``None`` if there are none."""
    from orchestrator.backends.docker import engine  # noqa: PLC0415 - slow to load

    with contextlib.suppress(LabError), engine.connect() as api:
        layout = engine.layout_of(node_count)
        return protocol_of(layout, engine.containers_of(api, layout))
    return None


def published_endpoints(
    layout: Layout, node: str, container: Mapping[str, Any] | None
) -> Endpoints:
    """Return a node's addresses on the engine's host.

    Args:
        container: the result of ``engine.inspect``, or ``None`` if the container was removed.
    """
    if container is None:
        ports = layout.paxos_port, layout.control_port
        return Endpoints(*(f"127.0.0.1:{port(node_key(node))}" for port in ports))
    bindings = container["HostConfig"]["PortBindings"]

    def published(port: int) -> str:
        place = bindings[f"{port}/tcp"][0]
        return f"{place['HostIp']}:{place['HostPort']}"

    return Endpoints(published(PAXOS_PORT), published(CONTROL_PORT))
