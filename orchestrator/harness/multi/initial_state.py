"""Reads the disks and the stores of Multi-Paxos nodes at the beginning of a run."""

from collections.abc import Sequence
from typing import Any

from orchestrator.backends.base import Cluster
from orchestrator.backends.multi.client import current_stores
from orchestrator.backends.rpc import Clients
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.checker.multi.kept_disks import KeptDisks
from paxos.checker.multi.start import Start


def initial_state(cluster: Cluster, clients: Clients, nodes: Sequence[str]) -> Start:
    """Return what the checker starts from, because a run's log lacks the earlier commands.

    Raises:
        NodeSilent: a node did not answer in time.
    """
    kept = KeptDisks(len(cluster.members))
    disks = readable_disks(cluster, nodes)
    for node, disk in disks.items():
        kept.add(node, disk)
    in_memory = current_stores(clients, nodes)
    start = kept.start(in_memory)
    if all(memory.difference is not None for memory in start.memories.values()):
        return start
    # Busy nodes have applied slots since the first reading. The votes for them are on disk by now.
    for node, disk in readable_disks(cluster, list(disks)).items():
        kept.add(node, disk)
    return kept.start(in_memory)


def readable_disks(cluster: Cluster, nodes: Sequence[str]) -> dict[str, dict[str, Any]]:
    """Return the contents of the nodes' disks, without those that cannot be read."""

    def read(node: str) -> dict[str, Any] | None:
        try:
            return cluster.read_disk(node)
        except LabError:
            # The other disks may suffice. `state` and the web UI's disk panel report the error.
            return None

    return {node: disk for node, disk in zip(nodes, at_once(read, nodes), strict=True) if disk}
