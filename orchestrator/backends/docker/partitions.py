"""Network partitions of a container cluster, which has one Docker network for each pair of nodes.

:class:`DockerLinkNetworks` cuts and heals links. :class:`Wiring` knows the address that each node
must have on each network, and makes the calls to Docker.

Nodes listen on fixed addresses. So a container that is on a network with another address, as it
may be after a plain `docker network connect`, is as good as disconnected.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from functools import cached_property
from ipaddress import IPv4Network
from typing import Any

import docker

from orchestrator.backends.base import Pair
from orchestrator.backends.docker.engine import Container, doing, inspect_if_exists
from orchestrator.backends.topology import Layout, LinkNetwork
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.events import node_key


class DockerLinkNetworks:
    """Links that are cut by disconnecting a container from a network. Implements ``LinkNetworks``.

    Only the node with the higher ID is disconnected, which is enough because the network has only
    two members. That node gets its previous address back when it is reconnected.

    Args:
        removed: the nodes that have no container.
    """

    def __init__(
        self, api: docker.APIClient, layout: Layout, removed: Collection[str] = ()
    ) -> None:
        self._wiring = Wiring(api, layout, removed)

    def unplug(self, pairs: Iterable[Pair]) -> None:
        """Disconnect these links, unless they are disconnected already."""
        at_once(self._wiring.disconnect, [self._wiring.links[pair][1] for pair in pairs])

    def plug(self, pairs: Iterable[Pair]) -> None:
        """Reconnect those of these links that are disconnected, with their previous addresses."""
        self._wiring.repair([end for pair in set(pairs) for end in self._wiring.links[pair]])

    def replug(self) -> list[Pair]:
        """Reconnect all disconnected links, and return them."""
        if pairs := self.unplugged():
            self.plug(pairs)
        return pairs

    def unplugged(self) -> list[Pair]:
        """Return the links on which a container is missing or has the wrong address."""
        containers = self._wiring.containers()
        return self._wiring.broken_links(containers) if containers else []

    def has_control(self, node: str) -> bool:
        """Return whether a node has its address on the control network."""
        containers = self._wiring.containers([node])
        return bool(containers) and not broken([self._wiring.control[node]], containers)

    def restore_addresses(self) -> list[str]:
        """Repair the control network, and reserve the addresses of the nodes that are down.

        Returns:
            The nodes that were reconnected to the control network.
        """
        repaired = self._wiring.repair(self._wiring.control.values())
        self._wiring.reserve(self._wiring.control.keys())
        return [attachment.node for attachment in repaired]


@dataclass(frozen=True, slots=True)
class Attachment:
    """A node's place on one network."""

    node: str
    network: str
    address: str

    def entry(self, container: Container) -> Mapping[str, Any] | None:
        """Return the container's settings for this network, if it is connected."""
        networks: Mapping[str, Mapping[str, Any]] = container["NetworkSettings"]["Networks"] or {}
        return networks.get(self.network)

    def requested(self, container: Container) -> str:
        """Return the address for the container's next start, or "" if Docker will choose one."""
        return str(((self.entry(container) or {}).get("IPAMConfig") or {}).get("IPv4Address", ""))

    def works(self, container: Container) -> bool:
        """Return whether the container is connected, and not with another address."""
        if (entry := self.entry(container)) is None:
            return False
        if container["State"]["Running"]:
            return bool(entry["IPAddress"] == self.address)
        return self.requested(container) in {self.address, ""}


class Wiring:
    """The attachments of one cluster.

    Args:
        removed: the nodes that have no container. The caller may keep it up to date.
    """

    def __init__(self, api: docker.APIClient, layout: Layout, removed: Collection[str]) -> None:
        self._api = api
        self._layout = layout
        self._removed = removed

    @cached_property
    def control(self) -> dict[str, Attachment]:
        """Each node's attachment to the control network."""
        name = self._layout.control_network_name
        subnet = self._subnet(name)
        # The bridge has the first address, and the nodes follow in order.
        return {n: Attachment(n, name, str(subnet[1 + node_key(n)])) for n in self._layout.members}

    @cached_property
    def links(self) -> dict[Pair, list[Attachment]]:
        """The two ends of each link, lower node first."""
        return dict(at_once(self._ends, self._layout.link_networks))

    def containers(self, nodes: Collection[str] = ()) -> dict[str, Container]:
        """Inspect the containers that exist, of these nodes or of all."""
        existing = [node for node in nodes or self._layout.members if node not in self._removed]
        containers = at_once(lambda node: inspect_if_exists(self._api, self._name(node)), existing)
        return {
            node: container
            for node, container in zip(existing, containers, strict=True)
            if container is not None
        }

    def broken_links(self, containers: Mapping[str, Container]) -> list[Pair]:
        """Return the links with an end in these containers that does not work."""
        return [pair for pair, ends in self.links.items() if broken(ends, containers)]

    def repair(self, wanted: Collection[Attachment]) -> list[Attachment]:
        """Connect those of these attachments that do not work, and return them."""
        containers = self.containers()
        faulty = broken(wanted, containers)
        self._reconnect(faulty, containers)
        return faulty

    def reserve(self, nodes: Collection[str]) -> None:
        """Make sure that those of these nodes that are down get their addresses when they start."""
        containers = self.containers()
        to_reserve = [
            attachment
            for attachment in self._all(containers)
            if attachment.node in nodes
            and not containers[attachment.node]["State"]["Running"]
            and attachment.entry(containers[attachment.node]) is not None
        ]
        self._free_addresses(to_reserve, containers)
        unreserved = [
            end for end in to_reserve if end.requested(containers[end.node]) != end.address
        ]
        self._reconnect(unreserved, containers)

    def disconnect(self, attachment: Attachment) -> None:
        """Disconnect a container from a network, unless it is disconnected or removed already."""
        if attachment.node in self._removed:
            return
        try:
            with doing(f"disconnecting {attachment.node} from {attachment.network}"):
                self._api.disconnect_container_from_network(
                    self._name(attachment.node), attachment.network
                )
        except LabError:
            # Disconnecting a container twice fails, which is harmless. The error text differs
            # between engines, so check the container's networks instead.
            if any(
                attachment.entry(container) is not None
                for container in self.containers([attachment.node]).values()
            ):
                raise

    def _reconnect(self, wanted: list[Attachment], containers: Mapping[str, Container]) -> None:
        self._free_addresses(wanted, containers)
        connected = [end for end in wanted if end.entry(containers[end.node]) is not None]
        at_once(self.disconnect, connected)
        at_once(self._connect, wanted)

    def _free_addresses(
        self, wanted: Collection[Attachment], containers: Mapping[str, Container]
    ) -> None:
        """Disconnect each node that has taken one of these addresses from another node."""
        addresses = {attachment.address for attachment in wanted}
        for faulty in broken(self._all(containers), containers):
            if (faulty.entry(containers[faulty.node]) or {}).get("IPAddress") in addresses:
                self.disconnect(faulty)

    def _connect(self, attachment: Attachment) -> None:
        with doing(f"connecting {attachment.node} to {attachment.network}"):
            # By default Docker would assign another address and no alias.
            self._api.connect_container_to_network(
                self._name(attachment.node),
                attachment.network,
                ipv4_address=attachment.address,
                aliases=[attachment.node],
            )

    def _all(self, nodes: Collection[str]) -> list[Attachment]:
        ends = (end for both in self.links.values() for end in both)
        return [a for a in (*self.control.values(), *ends) if a.node in nodes]

    def _ends(self, planned: LinkNetwork) -> tuple[Pair, list[Attachment]]:
        name = self._layout.network_name(planned)
        pair = (f"n{planned.low}", f"n{planned.high}")
        link = LinkNetwork(planned.low, planned.high, self._subnet(name))
        return pair, [Attachment(n, name, str(link.address(node_key(n)))) for n in pair]

    def _subnet(self, network: str) -> IPv4Network:
        # Ask the engine, because a cluster that was created with other settings keeps its addresses.
        with doing(f"inspecting the network {network}"):
            return IPv4Network(self._api.inspect_network(network)["IPAM"]["Config"][0]["Subnet"])

    def _name(self, node: str) -> str:
        return self._layout.container_name(node_key(node))


def broken(wanted: Iterable[Attachment], containers: Mapping[str, Container]) -> list[Attachment]:
    """Return the attachments of these containers that do not work."""
    return [end for end in wanted if end.node in containers and not end.works(containers[end.node])]
