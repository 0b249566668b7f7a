"""The commands to suggest for a cluster, complete with its world, size and protocol.

They have the ``make`` form. ``command_hints.typed`` adapts them to the installation when a
message is printed.
"""

import shlex
from dataclasses import dataclass, replace
from typing import Final

from orchestrator.utils import container
from paxos.protocols import ProtocolName, protocol_info
from paxos.worlds import WorldName

_DEFAULT_NODE_COUNT: Final = 5
_TAKE_PROTOCOL: Final = frozenset({"up", "web"})
"""The targets that cannot tell the protocol from the cluster."""


@dataclass(frozen=True, slots=True)
class ClusterHints:
    """The known settings of the cluster that the user means. ``None`` leaves a setting out."""

    world: WorldName | None = None
    node_count: int | None = None
    protocol: ProtocolName = ProtocolName.SINGLE

    def make(self, target: str, node: str | None = None) -> str:
        """Return the command that applies a make target to this cluster, or to one of its nodes."""
        settings = {"NODE": node, "WORLD": self.world, "NODES": self.node_count}
        words = [f"{name}={shlex.quote(str(value))}" for name, value in settings.items() if value]
        protocol = protocol_info(self.protocol).make_setting if target in _TAKE_PROTOCOL else ""
        return " ".join(["make", target, *words]) + protocol

    @property
    def up(self) -> str:
        """The command that starts this cluster, without the settings that are its defaults."""
        # The lab container cannot keep local processes running.
        world = None if self.world == WorldName.DOCKER or container.IN_CONTAINER else self.world
        count = None if self.node_count == _DEFAULT_NODE_COUNT else self.node_count
        return ClusterHints(world, count, self.protocol).make("up")

    def how_to_start(self) -> str:
        """Return a clause that says how to start the cluster, in each world that is possible."""
        local = replace(self, world=WorldName.LOCAL).up
        docker = replace(self, world=WorldName.DOCKER).up
        if self.world == WorldName.DOCKER or container.IN_CONTAINER:
            return f"start containers with `{docker}`"
        if self.world == WorldName.LOCAL:
            return f"start local processes with `{local}`"
        return f"start local processes with `{local}`, or containers with `{docker}`"

    def how_to_switch(self, protocol: ProtocolName) -> str:
        """Return a clause that says how to restart the running cluster with another protocol."""
        up = replace(self, protocol=protocol).up
        return (
            f"to switch to {protocol_info(protocol).title}, run `{self.make('down')}` and then `{up}` "
            "(each protocol keeps its own disks)"
        )
