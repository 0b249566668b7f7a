"""Names, addresses and ports of a cluster of containers.

Every pair of nodes has its own Docker network, represented by :class:`LinkNetwork`. A partition
disconnects exactly the links that cross it, so any shape is possible, including one in which A
reaches B and B reaches C but A does not reach C. These networks are internal and lead nowhere
else. The orchestrator reaches the nodes on a separate *control* network, which no fault affects
and whose ports are published on 127.0.0.1 only.
"""

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Network
from itertools import combinations
from typing import Final, Self

from orchestrator.utils.errors import LabError
from paxos.protocols import ProtocolName, protocol_info

NODE_COUNTS: Final = (3, 5, 7, 9)
DEFAULT_NODE_COUNT: Final = 5

CONTROL_PORT: Final = 7000
"""The port of a node's Control service, which listens only on the control network."""

PAXOS_PORT: Final = 7100
"""The port of a node's public service, which listens on all of the node's networks."""

DEFAULT_PROJECT: Final = "paxos-lab"
"""The prefix of the Compose project name, which ends with the number of nodes."""

DEFAULT_SUBNET_PREFIX: Final = "10.213"
"""The first two octets of every address. The third depends on the number of nodes."""

CONTROL_NETWORK: Final = "control"

PROJECT_VARIABLE: Final = "PAXOS_LAB_PROJECT"
SUBNET_PREFIX_VARIABLE: Final = "PAXOS_LAB_SUBNET_PREFIX"
PORT_BASE_VARIABLE: Final = "PAXOS_LAB_PORT_BASE"
TAKE_OVER_VARIABLE: Final = "PAXOS_LAB_TAKE_OVER"
IDENTITY_VARIABLE: Final = "PAXOS_LAB_IDENTITY"
"""The Compose variable that overrides the cluster identity that the nodes expect."""

STATES_FOLDER: Final = "/states"
"""The mount point of all volumes in the container that formats and inspects the disks."""

HEALTH_FILE: Final = "/tmp/healthy"  # noqa: S108 - each container has its own tmpfs

_PROJECT: Final = re.compile(r"[a-z][a-z0-9-]{0,30}[a-z0-9]")
_LINK_PREFIX_BITS: Final = 29
_ALL_LINKS_PREFIX_BITS: Final = 23
_CONTROL_PREFIX_BITS: Final = 28
_MAX_PORT: Final = 65_535
_UNSAFE_PORT_OFFSET: Final = 10_000
_UNSAFE_THIRD_OCTET: Final = 100
# The host keeps the first address of a network for its bridge.
_FIRST_HOST: Final = 2


class ComposeError(LabError):
    """A cluster setting is invalid. The message names it."""


@dataclass(frozen=True, slots=True)
class ComposeSettings:
    """The cluster settings that may need to differ between machines.

    Two clusters of the same size can share a machine if all three settings differ.

    Attributes:
        subnet_prefix: The first two octets of all subnets, such as ``10.213``.
        port_base: Node *i*'s control port is published as ``port_base + i``
            and its public port as ``port_base + 100 + i``. ``None`` selects a
            different base for each cluster size.
        project: The name prefix of all containers, networks and volumes.
    """

    subnet_prefix: str = DEFAULT_SUBNET_PREFIX
    port_base: int | None = None
    project: str = DEFAULT_PROJECT

    def __post_init__(self) -> None:
        """Reject values that Docker would reject later, with an error that names the variable."""
        if not _PROJECT.fullmatch(self.project):
            raise ComposeError(
                f"{PROJECT_VARIABLE} is {self.project!r}: it must be 2 to 32 lower-case letters, "
                "digits and hyphens, such as paxos-lab"
            )
        try:
            network = IPv4Network(f"{self.subnet_prefix}.0.0/16")
        except ValueError as exc:
            raise ComposeError(
                f"{SUBNET_PREFIX_VARIABLE} is {self.subnet_prefix!r}: it must be the "
                "first two octets of a private network, such as 10.213"
            ) from exc
        if not network.is_private:
            raise ComposeError(
                f"{SUBNET_PREFIX_VARIABLE} is {self.subnet_prefix!r}: it must be in a "
                "private range, such as 10.213, or the cluster would shadow public addresses"
            )
        base = self.port_base
        highest = _MAX_PORT - _UNSAFE_PORT_OFFSET - 100 - max(NODE_COUNTS)
        if base is not None and not 1024 <= base <= highest:
            raise ComposeError(f"{PORT_BASE_VARIABLE} is {base}: it must be from 1024 to {highest}")

    @property
    def trial_blocks(self) -> list[IPv4Network]:
        """The address blocks for ``try --image``. Each run takes one; no cluster uses them."""
        third_octets = range(2 * _UNSAFE_THIRD_OCTET, 256, 2)
        return [IPv4Network(f"{self.subnet_prefix}.{third}.0/23") for third in third_octets]

    @classmethod
    def from_environment(cls, environment: Mapping[str, str] = os.environ) -> Self:
        """Read the settings from environment variables.

        Raises:
            ComposeError: A variable has an invalid value.
        """
        prefix = environment.get(SUBNET_PREFIX_VARIABLE) or DEFAULT_SUBNET_PREFIX
        project = environment.get(PROJECT_VARIABLE) or DEFAULT_PROJECT
        text = environment.get(PORT_BASE_VARIABLE)
        try:
            return cls(prefix, int(text) if text else None, project)
        except ValueError as exc:
            raise ComposeError(
                f"{PORT_BASE_VARIABLE} is {text!r}: it must be a whole number"
            ) from exc


DEFAULT_SETTINGS: Final = ComposeSettings()


@dataclass(frozen=True, slots=True)
class LinkNetwork:
    """The Docker network that links two nodes. The lower node ID has the lower address."""

    low: int
    high: int
    subnet: IPv4Network

    @property
    def name(self) -> str:
        """The link's name within its project, such as ``n1-n2``."""
        return f"n{self.low}-n{self.high}"

    def address(self, node_id: int) -> IPv4Address:
        """Return the address of one of its two nodes."""
        assert node_id in {self.low, self.high}, f"n{node_id} is not on {self.name}"
        return self.subnet[_FIRST_HOST + (node_id == self.high)]

    def peer(self, node_id: int) -> int:
        """Return the node at the other end."""
        assert node_id in {self.low, self.high}, f"n{node_id} is not on {self.name}"
        return self.low + self.high - node_id


@dataclass(frozen=True, slots=True)
class Layout:
    """Names, addresses and ports of one cluster of containers.

    Attributes:
        unsafe: The environment variables that make its nodes unsafe. An unsafe
            cluster has its own names, addresses and ports, so it can run next to
            the cluster that `make up` starts.
        protocol: ``single`` or ``multi``. The clusters of the two protocols differ only in their
            volumes and in the nodes' environment. They share container names, addresses and ports,
            so only one of them can run at a time.
    """

    node_count: int
    settings: ComposeSettings = DEFAULT_SETTINGS
    unsafe: tuple[tuple[str, str], ...] = ()
    protocol: ProtocolName = field(default=ProtocolName.SINGLE, kw_only=True)

    def __post_init__(self) -> None:
        """Reject an unsupported number of nodes."""
        if self.node_count not in NODE_COUNTS:
            raise ComposeError(f"a cluster has 3, 5, 7 or 9 nodes, not {self.node_count}")

    @property
    def project(self) -> str:
        """The Compose project name, which prefixes all container, network and volume names."""
        kind = "unsafe-" if self.unsafe else ""
        return f"{self.settings.project}-{kind}{self.node_count}"

    @property
    def target(self) -> str:
        """The Dockerfile stage that builds the cluster's image."""
        return "unsafe" if self.unsafe else "node"

    @property
    def image(self) -> str:
        """The name of the cluster's image."""
        return f"paxos-lab/node:{'unsafe' if self.unsafe else 'latest'}"

    @property
    def node_ids(self) -> range:
        """The ids of the nodes, from 1."""
        return range(1, self.node_count + 1)

    @property
    def members(self) -> tuple[str, ...]:
        """The names of the nodes."""
        return tuple(f"n{node_id}" for node_id in self.node_ids)

    @property
    def disk_flags(self) -> tuple[str, ...]:
        """The flags that describe all disks to a ``python -m node`` command."""
        members = ",".join(self.members)
        return "--cluster", self.project, "--members", members, "--root", STATES_FOLDER

    @property
    def link_networks(self) -> tuple[LinkNetwork, ...]:
        """All links, ordered by their pair of nodes."""
        pairs = combinations(self.node_ids, 2)
        return tuple(
            LinkNetwork(low, high, self._link_subnet(index))
            for index, (low, high) in enumerate(pairs)
        )

    @property
    def control_subnet(self) -> IPv4Network:
        """The addresses of the control network."""
        prefix = self.settings.subnet_prefix
        return IPv4Network(f"{prefix}.{self._third_octet + 9}.0/{_CONTROL_PREFIX_BITS}")

    @property
    def _third_octet(self) -> int:
        return 10 * self.node_count + (_UNSAFE_THIRD_OCTET if self.unsafe else 0)

    def control_address(self, node_id: int) -> IPv4Address:
        """Return a node's address on the control network."""
        return self.control_subnet[_FIRST_HOST + node_id - 1]

    def peer_sources(self, node_id: int) -> tuple[IPv4Network | IPv4Address, ...]:
        """Return all addresses from which a node's peers can call it.

        The Control service uses this as a deny list. An allow list would not work, because the
        orchestrator's source address depends on the engine: it may be the bridge's, a proxy's or
        the node's own.
        """
        all_links_subnet = self._link_subnet(0).supernet(new_prefix=_ALL_LINKS_PREFIX_BITS)
        peer_addresses = (self.control_address(peer) for peer in self.node_ids if peer != node_id)
        return all_links_subnet, *peer_addresses

    def control_port(self, node_id: int) -> int:
        """Return the host port of a node's Control service."""
        return self._port_base + node_id

    def paxos_port(self, node_id: int) -> int:
        """Return the host port of a node's public service."""
        return self._port_base + 100 + node_id

    def link_networks_of(self, node_id: int) -> tuple[LinkNetwork, ...]:
        """Return a node's links, ordered by the peer's ID."""
        ours = [link for link in self.link_networks if node_id in {link.low, link.high}]
        return tuple(sorted(ours, key=lambda link: link.peer(node_id)))

    def container_name(self, node_id: int) -> str:
        """Return the name of a node's container."""
        return f"{self.project}_n{node_id}"

    def volume_name(self, node_id: int) -> str:
        """Return the name of the volume that holds a node's state directory."""
        return f"{self.project}_{protocol_info(self.protocol).volume_prefix}n{node_id}"

    def network_name(self, link: LinkNetwork) -> str:
        """Return the name of a link's Docker network."""
        return f"{self.project}_cable-{link.name}"

    @property
    def control_network_name(self) -> str:
        """The name of the control network."""
        return f"{self.project}_{CONTROL_NETWORK}"

    @property
    def _port_base(self) -> int:
        return self._safe_port_base + (_UNSAFE_PORT_OFFSET if self.unsafe else 0)

    @property
    def _safe_port_base(self) -> int:
        if self.settings.port_base is not None:
            return self.settings.port_base
        # The default size gets the memorable ports. Each other size gets its own range,
        # so that several clusters can run at once.
        if self.node_count == DEFAULT_NODE_COUNT:
            return CONTROL_PORT
        return CONTROL_PORT + 100 * self.node_count

    def _link_subnet(self, index: int) -> IPv4Network:
        prefix = self.settings.subnet_prefix
        first = IPv4Address(f"{prefix}.{self._third_octet}.0")
        size = 2 ** (32 - _LINK_PREFIX_BITS)
        return IPv4Network((first + index * size, _LINK_PREFIX_BITS))
