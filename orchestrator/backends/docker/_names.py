"""The names and addresses of Docker objects that :class:`Layout` does not give."""

import re
from ipaddress import IPv4Network
from typing import Final

from orchestrator.backends.topology import Layout

LAB_IMAGE: Final = "paxos-lab/lab:latest"

LAB_LABEL: Final = "lab.paxos.lab"
"""The label of the ``lab`` service's containers and network. Its value is the project name."""

BEING_REPLACED: Final = re.compile("[0-9a-f]{12}_")
"""The prefix that Compose adds to a container's name while it replaces the container."""


def lab_network_name(layout: Layout) -> str:
    """Return the name of the ``lab`` service's own network."""
    return f"{layout.project}_lab"


def lab_subnet(layout: Layout) -> IPv4Network:
    """Return that network's subnet: that of the control network, one lower in the third octet."""
    control = layout.control_subnet
    return IPv4Network((control.network_address - 256, control.prefixlen))
