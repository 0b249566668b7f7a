"""The links of a container cluster: one Docker network for each pair of nodes."""

from collections.abc import Collection, Iterable
from functools import cached_property
from ipaddress import IPv4Network

import docker

from orchestrator.backends.base import Pair
from orchestrator.backends.docker.engine import doing, inspect
from orchestrator.backends.rpc import at_once
from orchestrator.backends.topology import Cable, Layout
from orchestrator.utils.errors import LabError
from paxos.events import node_key


class DockerCables:
    """Links that are cut by disconnecting a container from a network. Implements ``Cables``.

    Only the node with the higher ID is disconnected, which is enough because the network has only
    two members. That node gets its previous address back when it is reconnected.

    Args:
        removed: the nodes that have no container.
    """

    def __init__(
        self, api: docker.APIClient, layout: Layout, removed: Collection[str] = ()
    ) -> None:
        self._removed = removed
        self._api = api
        self._layout = layout

    def unplug(self, pairs: Iterable[Pair]) -> None:
        """Disconnect these links, unless they are disconnected already."""
        at_once(self._disconnect, [pair for pair in pairs if pair[1] not in self._removed])

    def plug(self, pairs: Iterable[Pair]) -> None:
        """Reconnect those of these links that are disconnected, with their previous addresses."""
        wanted = set(pairs)
        at_once(self._connect, [(pair, end) for pair, end in self._loose_ends() if pair in wanted])

    def replug(self) -> list[Pair]:
        """Reconnect all disconnected links, and return them."""
        loose = self._loose_ends()
        at_once(self._connect, loose)
        return _pairs(loose)

    def unplugged(self) -> list[Pair]:
        """Return the disconnected links."""
        return _pairs(self._loose_ends())

    @cached_property
    def _cables(self) -> dict[Pair, Cable]:
        """Each pair's link, with the actual subnet of its network.

        A cluster that was created with other settings keeps its addresses.
        """
        return {
            (f"n{cable.low}", f"n{cable.high}"): cable
            for cable in at_once(self._as_made, self._layout.cables)
        }

    def _as_made(self, cable: Cable) -> Cable:
        name = self._layout.network_name(cable)
        with doing(f"inspecting the network {name}"):
            found = self._api.inspect_network(name)
        return Cable(cable.low, cable.high, IPv4Network(found["IPAM"]["Config"][0]["Subnet"]))

    def _loose_ends(self) -> list[tuple[Pair, str]]:
        """Return a (link, node) pair for each container that is off a link's network."""
        nodes = [node for node in self._layout.members if node not in self._removed]
        plugged = dict(zip(nodes, at_once(self._networks_of, nodes), strict=True))
        return [
            (pair, end)
            for pair, cable in self._cables.items()
            for end in pair
            if end in plugged and self._layout.network_name(cable) not in plugged[end]
        ]

    def _networks_of(self, node: str) -> set[str]:
        container = self._layout.container_name(node_key(node))
        return set(inspect(self._api, container)["NetworkSettings"]["Networks"])

    def _disconnect(self, pair: Pair) -> None:
        cable, end = self._cables[pair], pair[1]
        container = self._layout.container_name(node_key(end))
        network = self._layout.network_name(cable)
        try:
            with doing(f"disconnecting {end} from the link {cable.name}"):
                self._api.disconnect_container_from_network(container, network)
        except LabError:
            # Disconnecting a container twice fails, which is harmless. The error text differs
            # between engines, so check the container's networks instead.
            if network in self._networks_of(end):
                raise

    def _connect(self, loose: tuple[Pair, str]) -> None:
        pair, end = loose
        cable = self._cables[pair]
        container = self._layout.container_name(node_key(end))
        with doing(f"connecting {end} to the link {cable.name}"):
            # By default Docker would assign another address and no alias.
            self._api.connect_container_to_network(
                container,
                self._layout.network_name(cable),
                ipv4_address=str(cable.address(node_key(end))),
                aliases=[end],
            )


def _pairs(loose: Iterable[tuple[Pair, str]]) -> list[Pair]:
    return list(dict.fromkeys(pair for pair, _ in loose))
