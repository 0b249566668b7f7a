"""The names, protocol and ports of node containers. The Docker SDK is loaded on demand."""

import contextlib
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from orchestrator.backends.base import Endpoints
from orchestrator.backends.docker.names import BEING_REPLACED
from orchestrator.backends.topology import CONTROL_PORT, PAXOS_PORT, Layout
from orchestrator.utils.errors import LabError
from paxos.events import node_key
from paxos.protocols import PROTOCOL_LABEL, ProtocolName, protocol_info

_LOOPBACK_OF: Final = {"": "127.0.0.1", "0.0.0.0": "127.0.0.1", "::": "::1"}  # noqa: S104
"""The address to connect to if a port is published on all of the host's addresses."""


@dataclass(frozen=True)
class _Aliased(Layout):
    """A layout that refers to containers by their IDs, or by names that a user gave them."""

    aliases: Mapping[int, str] = field(default_factory=dict)

    def container_name(self, node_id: int) -> str:
        """Return a name or an ID that Docker accepts for a node's container."""
        return self.aliases[node_id]


def with_aliases(layout: Layout, aliases: Mapping[int, str]) -> Layout:
    """Return a layout that looks up each node's container in ``aliases``."""
    return _Aliased(
        layout.node_count, layout.settings, layout.unsafe, aliases, protocol=layout.protocol
    )


def without_aliases(layout: Layout) -> Layout:
    """Return a layout with the container names of the Compose file."""
    return Layout(layout.node_count, layout.settings, layout.unsafe, protocol=layout.protocol)


def with_current_names(layout: Layout, containers: Mapping[str, Mapping[str, Any]]) -> Layout:
    """Return a layout with the containers' current names, which `docker rename` may have changed.

    Args:
        containers: the result of ``engine.containers_of``.
    """
    layout = without_aliases(layout)
    names = {number: layout.container_name(number) for number in layout.node_ids}
    renamed = {
        number: name
        for number, usual in names.items()
        for name, container in containers.items()
        if usual not in containers
        and container["Labels"].get("lab.paxos.node") == f"n{number}"
        and container["Labels"].get("com.docker.compose.oneoff") != "True"
        and not BEING_REPLACED.match(name)
    }
    return with_aliases(layout, names | renamed) if renamed else layout


def protocol_of(layout: Layout, containers: Mapping[str, Mapping[str, Any]]) -> ProtocolName | None:
    """Return the protocol of a cluster's node containers, or ``None`` if it has none.

    Args:
        containers: the result of ``engine.containers_of``.
    """
    for name in map(with_current_names(layout, containers).container_name, layout.node_ids):
        if name in containers:
            label = containers[name]["Labels"].get(PROTOCOL_LABEL, ProtocolName.SINGLE)
            return protocol_info(label).name
    return None


def containers_protocol(node_count: int) -> ProtocolName | None:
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
        for place in (bindings or {}).get(f"{port}/tcp") or ():
            if place["HostPort"].isdecimal():
                host = _LOOPBACK_OF.get(place["HostIp"], place["HostIp"])
                return f"{f'[{host}]' if ':' in host else host}:{place['HostPort']}"
        raise LabError(
            f"port {port} of {node} has no fixed host port: give it one in your Compose override "
            "file, and run `make up`"
        )

    return Endpoints(published(PAXOS_PORT), published(CONTROL_PORT))
