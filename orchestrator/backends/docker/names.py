"""The names and addresses of Docker objects that :class:`Layout` does not give."""

import re
from dataclasses import replace
from ipaddress import IPv4Network
from typing import Final

from orchestrator.backends.topology import Layout
from paxos.protocols import PROTOCOL_NAMES

LABEL: Final = "lab.paxos"
"""The label, with the value 1, of the Docker objects that Paxos Lab creates."""

LAB_IMAGE: Final = "paxos-lab/lab:latest"

LAB_LABEL: Final = "lab.paxos.lab"
"""The label of the ``lab`` service's containers and network. Its value is the project name."""

BEING_REPLACED: Final = re.compile("[0-9a-f]{12}_")
"""The prefix that Compose adds to a container's name while it replaces the container."""


def is_container_name(layout: Layout, name: str) -> bool:
    """Return whether Paxos Lab gives this name to a node or a helper container of a cluster."""
    node = f"n[1-{layout.node_count}]"
    disk_command = "(survey|recover|new-disk|restore-disk|allow-older)-[0-9a-f]{8}"
    kinds = f"{node}|format|reader-{node}|{disk_command}"
    return bool(re.fullmatch(f"({BEING_REPLACED.pattern})?{layout.project}_({kinds})", name))


def is_lab_container_name(project: str, name: str) -> bool:
    """Return whether a name is that of a project's ``lab`` service, or of its daemon."""
    # Compose 1 joins the parts of a name with underscores, and Compose 2 with hyphens.
    kinds = "lab([-_][0-9]+|[-_]run[-_][0-9a-f]+)?|live-[0-9a-f]{8}"
    return bool(re.fullmatch(f"({BEING_REPLACED.pattern})?{re.escape(project)}[-_]({kinds})", name))


def disk_volume_names(layout: Layout) -> set[str]:
    """Return the names of the volumes that hold a cluster's disks, for both protocols."""
    layouts = [replace(layout, protocol=name) for name in PROTOCOL_NAMES]
    return {candidate.volume_name(number) for candidate in layouts for number in layout.node_ids}


def identity_volume_name(layout: Layout) -> str:
    """Return the name of the volume that holds the ID of a cluster."""
    return f"{layout.project}_identity"


def lab_network_name(layout: Layout) -> str:
    """Return the name of the ``lab`` service's own network."""
    return f"{layout.project}_lab"


def lab_subnet(layout: Layout) -> IPv4Network:
    """Return that network's subnet: that of the control network, one lower in the third octet."""
    control = layout.control_subnet
    return IPv4Network((control.network_address - 256, control.prefixlen))
