"""Names, addresses and ports of a cluster of containers.

Every pair of nodes has a network of its own, its *cable*.  A partition unplugs
exactly the cables that cross it, so any shape can be cut, also one in which A
reaches B and B reaches C but A does not reach C.  The cables are internal and
lead nowhere else.  A further network, *control*, is touched by no fault: on it
the lab commands the nodes, and its ports are published on 127.0.0.1 only.
"""

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network
from itertools import combinations
from typing import Final, Self

from orchestrator.utils.errors import LabError

NODE_COUNTS: Final = (3, 5, 7, 9)
DEFAULT_NODE_COUNT: Final = 5

CONTROL_PORT: Final = 7000
"""Where a node's control service listens, on its control address only."""

PAXOS_PORT: Final = 7100
"""Where a node's public service listens, on all its cables and on control."""

DEFAULT_PROJECT: Final = "paxos-lab"
"""What begins the name of every project; the number of nodes ends it."""

DEFAULT_SUBNET_PREFIX: Final = "10.213"
"""The first two octets of every address; the third begins with the count."""

CONTROL_NETWORK: Final = "control"

PROJECT_VARIABLE: Final = "PAXOS_LAB_PROJECT"
SUBNET_PREFIX_VARIABLE: Final = "PAXOS_LAB_SUBNET_PREFIX"
PORT_BASE_VARIABLE: Final = "PAXOS_LAB_PORT_BASE"
TAKE_OVER_VARIABLE: Final = "PAXOS_LAB_TAKE_OVER"
IDENTITY_VARIABLE: Final = "PAXOS_LAB_IDENTITY"
"""By which `make up` tells Compose the identity that most disks have."""

STATES_FOLDER: Final = "/states"
"""Where a container that sees to all disks has their volumes."""

HEALTH_FILE: Final = "/run/paxos/healthy"

_PROJECT: Final = re.compile(r"[a-z][a-z0-9-]{0,30}[a-z0-9]")
_CABLE_PREFIX_BITS: Final = 29
_ALL_CABLES_PREFIX_BITS: Final = 23
_CONTROL_PREFIX_BITS: Final = 28
_PORT_LIMIT: Final = 65_535
_UNSAFE_PORTS_ABOVE: Final = 10_000
_UNSAFE_THIRD_OCTET: Final = 100
# The host keeps the first address of a network for its bridge.
_FIRST_HOST: Final = 2


class ComposeError(LabError):
    """A setting of the cluster cannot be used; the text names it."""


@dataclass(frozen=True, slots=True)
class ComposeSettings:
    """What of a cluster may have to differ from one machine to another.

    Attributes:
        subnet_prefix: The first two octets of all subnets, as ``10.213``.
        port_base: Node *i*'s control port is published as ``port_base + i``
            and its public port as ``port_base + 100 + i``; ``None`` takes a
            base that no other number of nodes uses.
        project: What begins the names of all that is made. Two clusters of
            one size can be on a machine when all three differ.
    """

    subnet_prefix: str = DEFAULT_SUBNET_PREFIX
    port_base: int | None = None
    project: str = DEFAULT_PROJECT

    def __post_init__(self) -> None:
        """Refuse what Docker would refuse later, in the words of the setting."""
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
                "private range, such as 10.213, so that no public address is hidden"
            )
        base = self.port_base
        highest = _PORT_LIMIT - _UNSAFE_PORTS_ABOVE - 100 - max(NODE_COUNTS)
        if base is not None and not 1024 <= base <= highest:
            raise ComposeError(f"{PORT_BASE_VARIABLE} is {base}: it must be from 1024 to {highest}")

    @property
    def trial_blocks(self) -> list[IPv4Network]:
        """Addresses above those of all clusters, a block for each ``try --image`` that runs."""
        thirds = range(2 * _UNSAFE_THIRD_OCTET, 256, 2)
        return [IPv4Network(f"{self.subnet_prefix}.{third}.0/23") for third in thirds]

    @classmethod
    def from_environment(cls, environment: Mapping[str, str] = os.environ) -> Self:
        """Read the settings that the environment gives.

        Raises:
            ComposeError: A variable holds what cannot be used.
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
class Cable:
    """The network of one pair of nodes; the one with the lower id has the lower address."""

    low: int
    high: int
    subnet: IPv4Network

    @property
    def name(self) -> str:
        """The cable's name within its project, as ``n1-n2``."""
        return f"n{self.low}-n{self.high}"

    def address(self, node_id: int) -> IPv4Address:
        """The address of one of its two nodes."""
        assert node_id in {self.low, self.high}, f"n{node_id} is not on {self.name}"
        return self.subnet[_FIRST_HOST + (node_id == self.high)]

    def peer(self, node_id: int) -> int:
        """The node at the other end."""
        assert node_id in {self.low, self.high}, f"n{node_id} is not on {self.name}"
        return self.low + self.high - node_id


@dataclass(frozen=True, slots=True)
class Layout:
    """Names, addresses and ports of one cluster of containers.

    Attributes:
        unsafe: What tells its nodes to be unfit for data, by variable. Such a
            cluster has names, addresses and ports of its own: it may be up
            beside the one that `make up` starts.
    """

    node_count: int
    settings: ComposeSettings = DEFAULT_SETTINGS
    unsafe: tuple[tuple[str, str], ...] = ()

    def __post_init__(self) -> None:
        """Refuse a number of nodes that no layout is made for."""
        if self.node_count not in NODE_COUNTS:
            raise ComposeError(f"a cluster has 3, 5, 7 or 9 nodes, not {self.node_count}")

    @property
    def project(self) -> str:
        """The name of the project, which begins the name of all that it makes."""
        kind = "unsafe-" if self.unsafe else ""
        return f"{self.settings.project}-{kind}{self.node_count}"

    @property
    def target(self) -> str:
        """The stage of the Dockerfile that makes its image."""
        return "unsafe" if self.unsafe else "node"

    @property
    def image(self) -> str:
        """The name of that image."""
        return f"paxos-lab/node:{'unsafe' if self.unsafe else 'latest'}"

    @property
    def node_ids(self) -> range:
        """The ids of the nodes, from 1."""
        return range(1, self.node_count + 1)

    @property
    def members(self) -> tuple[str, ...]:
        """Their names."""
        return tuple(f"n{node_id}" for node_id in self.node_ids)

    @property
    def disk_flags(self) -> tuple[str, ...]:
        """What tells a command of the node which disks there are."""
        members = ",".join(self.members)
        return "--cluster", self.project, "--members", members, "--root", STATES_FOLDER

    @property
    def cables(self) -> tuple[Cable, ...]:
        """All cables, ordered by their pair."""
        pairs = combinations(self.node_ids, 2)
        return tuple(
            Cable(low, high, self._cable_subnet(index)) for index, (low, high) in enumerate(pairs)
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
        """Where a node is on the control network."""
        return self.control_subnet[_FIRST_HOST + node_id - 1]

    def peer_sources(self, node_id: int) -> tuple[IPv4Network | IPv4Address, ...]:
        """Wherever a call of one of a node's peers can come from.

        The lab's own address can't be named instead: that is the bridge's, a proxy's
        or the node's own, from engine to engine.
        """
        cables = self._cable_subnet(0).supernet(new_prefix=_ALL_CABLES_PREFIX_BITS)
        return cables, *(self.control_address(peer) for peer in self.node_ids if peer != node_id)

    def control_port(self, node_id: int) -> int:
        """The port of the host that leads to a node's control service."""
        return self._port_base + node_id

    def paxos_port(self, node_id: int) -> int:
        """The port of the host that leads to a node's public service."""
        return self._port_base + 100 + node_id

    def cables_of(self, node_id: int) -> tuple[Cable, ...]:
        """The cables that end at a node, ordered by the peer's id."""
        ours = [cable for cable in self.cables if node_id in {cable.low, cable.high}]
        return tuple(sorted(ours, key=lambda cable: cable.peer(node_id)))

    def container_name(self, node_id: int) -> str:
        """The name of a node's container."""
        return f"{self.project}_n{node_id}"

    def volume_name(self, node_id: int) -> str:
        """The name of the volume with a node's state directory."""
        return f"{self.project}_n{node_id}"

    def network_name(self, cable: Cable) -> str:
        """The name of a cable's network."""
        return f"{self.project}_cable-{cable.name}"

    @property
    def control_network_name(self) -> str:
        """The name of the control network."""
        return f"{self.project}_{CONTROL_NETWORK}"

    @property
    def _port_base(self) -> int:
        return self._safe_port_base + (_UNSAFE_PORTS_ABOVE if self.unsafe else 0)

    @property
    def _safe_port_base(self) -> int:
        if self.settings.port_base is not None:
            return self.settings.port_base
        # The default cluster has the numbers that are easy to say.  The other
        # counts keep clear of them and of each other, so that two clusters can
        # be up at once.
        if self.node_count == DEFAULT_NODE_COUNT:
            return CONTROL_PORT
        return CONTROL_PORT + 100 * self.node_count

    def _cable_subnet(self, index: int) -> IPv4Network:
        prefix = self.settings.subnet_prefix
        first = IPv4Address(f"{prefix}.{self._third_octet}.0")
        size = 2 ** (32 - _CABLE_PREFIX_BITS)
        return IPv4Network((first + index * size, _CABLE_PREFIX_BITS))
