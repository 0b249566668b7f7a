"""The Docker names, networks and addresses of one trial (one run of ``paxos-lab try``).

Every object is labelled with the process that created it. Trials can therefore run side by side,
and the leftovers of a killed trial are recognised because their process no longer exists.
"""

import contextlib
import os
import re
import secrets
import socket
import threading
from collections.abc import Callable, Iterator
from ipaddress import IPv4Network
from pathlib import Path
from typing import Any, Final, NamedTuple

import docker
from docker.errors import APIError, NotFound
from docker.types import IPAMConfig, IPAMPool

from orchestrator.backends import topology
from orchestrator.backends.docker import engine
from orchestrator.backends.docker.names import LABEL
from orchestrator.utils.errors import LabError
from orchestrator.utils.system import is_running
from paxos.events import node_key

_PROCESS_LABEL: Final = f"{LABEL}.try.process"
_MACHINE_LABEL: Final = f"{LABEL}.try.machine"
_OWN_NAME: Final = re.compile(r".+_try-[0-9a-f]{8}_(control|to-n[0-9]+|n[0-9]+-[0-9]+)")
"""The names of a trial's networks, containers and volumes. A user's copy has their labels too."""
_NETWORK_PREFIX_BITS: Final = 27
# The first address of a network is the host's.
_SLOTS: Final = range(2, 31)


class TrialNetwork(NamedTuple):
    """A trial's network. A container's address is ``subnet[slot]``; see ``TrialResources``."""

    name: str
    subnet: IPv4Network


class TrialResources:
    """One trial's Docker objects. Networks are created on demand and shared by its containers."""

    def __init__(self, api: docker.APIClient) -> None:
        self.api: Final = api
        self.name: Final = f"{_first_name()}{secrets.token_hex(4)}"
        self.labels: Final = {
            LABEL: "1",
            _PROCESS_LABEL: str(os.getpid()),
            _MACHINE_LABEL: _machine(),
        }
        self._lock = threading.RLock()
        self._free = list(_SLOTS)
        self._subnets: list[IPv4Network] = []
        self._networks: dict[str, TrialNetwork] = {}

    @contextlib.contextmanager
    def slot(self) -> Iterator[int]:
        """Reserve an address index that no other container of the trial uses during the block."""
        number = self._free.pop(0)
        try:
            yield number
        finally:
            self._free.append(number)

    def control(self) -> TrialNetwork:
        """Return the control network, which no fault affects.

        Creating this network reserves a block of addresses for all of the trial's networks.
        """
        with self._lock, engine.doing("creating a network for the trial"):
            if made := self._networks.get(topology.CONTROL_NETWORK):
                return made
            # This network publishes ports, so it cannot be internal. Turning off IP masquerading
            # keeps it isolated instead.
            options = {"com.docker.network.bridge.enable_ip_masquerade": "false"}
            for block in _settings().trial_blocks:
                self._subnets = list(block.subnets(new_prefix=_NETWORK_PREFIX_BITS))
                try:
                    return self._make(topology.CONTROL_NETWORK, 0, options=options)
                except APIError as error:
                    if "overlap" not in str(error).lower():
                        raise
        raise LabError(
            "all address ranges for trials are used by other Docker networks: "
            f"choose another range, for example with {topology.SUBNET_PREFIX_VARIABLE}=10.214"
        )

    def towards(self, peer: str) -> TrialNetwork:
        """Return the network on which the other nodes reach their proxies for ``peer``."""
        with self._lock, engine.doing(f"creating the network for the link to {peer}"):
            self.control()
            name = f"to-{peer}"
            return self._networks.get(name) or self._make(name, node_key(peer), internal=True)

    def close(self) -> None:
        """Remove all Docker objects of this trial."""
        _find(self.api, f"{self.name}_", lambda _process: True).remove(self.api)

    def _make(self, name: str, index: int, **kind: Any) -> TrialNetwork:
        network = TrialNetwork(f"{self.name}_{name}", self._subnets[index])
        pool = IPAMPool(subnet=str(network.subnet), gateway=str(network.subnet[1]))
        self.api.create_network(
            network.name, ipam=IPAMConfig(pool_configs=[pool]), labels=self.labels, **kind
        )
        self._networks[name] = network
        return network


class LeftoverResources(NamedTuple):
    """The names of Docker objects that trials have created."""

    containers: list[str]
    networks: list[str]
    volumes: list[str]

    def remove(self, api: docker.APIClient) -> None:
        """Remove these objects. Control networks go last, because they reserve the addresses."""
        ways: tuple[Callable[[str], None], ...] = (
            # Also remove the anonymous volumes that an image may declare.
            lambda name: api.remove_container(name, force=True, v=True),
            api.remove_network,
            api.remove_volume,
        )
        for remove, names in zip(ways, self, strict=True):
            for name in sorted(names, reverse=True):
                with engine.doing(f"removing {name}"), contextlib.suppress(NotFound):
                    remove(name)


def abandoned(api: docker.APIClient) -> LeftoverResources:
    """Return the leftovers of killed trials on this machine."""
    return _find(api, _first_name(), lambda process: not is_running(process))


def _find(
    api: docker.APIClient, first_name: str, is_meant: Callable[[int], bool]
) -> LeftoverResources:
    def names(entries: list[Any] | None) -> list[str]:
        return sorted(
            name
            for row in entries or []
            if row["Labels"].get(_MACHINE_LABEL) == _machine()
            if (name := row.get("Name") or "".join(row["Names"]).lstrip("/")).startswith(first_name)
            if _OWN_NAME.fullmatch(name) and is_meant(int(row["Labels"][_PROCESS_LABEL]))
        )

    ours = {"label": f"{LABEL}=1"}
    with engine.doing("listing the Docker resources of trials"):
        return LeftoverResources(
            names(api.containers(all=True, filters=ours)),
            names(api.networks(filters=ours)),
            names(api.volumes(filters=ours)["Volumes"]),
        )


def _settings() -> topology.ComposeSettings:
    return engine.layout_of(topology.DEFAULT_NODE_COUNT).settings


def _first_name() -> str:
    return f"{_settings().project}_try-"


def _machine() -> str:
    """Identify the host and PID namespace, within which a process ID is unique."""
    space = Path("/proc/self/ns/pid")
    return f"{socket.gethostname()}/{space.stat().st_ino if space.exists() else 0}"
