"""The decisions about a scenario's cluster that a ``Session`` leaves to its caller."""

from dataclasses import dataclass
from typing import Protocol

from orchestrator.backends.base import Unsafe
from orchestrator.backends.topology import DEFAULT_NODE_COUNT
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.cluster_hints import ClusterHints
from paxos.scenario import Scenario


class PlacementPolicy(Protocol):
    """Selects the cluster of each run on real nodes."""

    def unsafe_for(self, scenario: Scenario, node_count: int, /) -> Unsafe:
        """Return the settings of the cluster on which a scenario runs."""

    def state_hints(self, world: str, node_count: int, unsafe: Unsafe, /) -> ClusterHints | None:
        """Return the options with which ``state`` reads a run's disks, or ``None`` if it cannot."""


@dataclass(frozen=True)
class DefaultPlacement:
    """Runs each scenario with its own settings, whichever cluster is the current one."""

    classes: ClassesFile | None

    def unsafe_for(self, scenario: Scenario, _node_count: int, /) -> Unsafe:
        """Return the settings of the cluster on which a scenario runs."""
        return Unsafe.of(scenario).with_classes(self.classes)

    def state_hints(self, world: str, node_count: int, unsafe: Unsafe, /) -> ClusterHints | None:
        """Return the options with which ``state`` reads a run's disks, or ``None`` if it cannot."""
        if unsafe:
            return None
        return ClusterHints(
            world if world == "local" else None,
            None if node_count == DEFAULT_NODE_COUNT else node_count,
        )
