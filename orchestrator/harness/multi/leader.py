"""The leader of real Multi-Paxos nodes. The nodes are asked, because their logs arrive late."""

from typing import Final

from orchestrator.backends.base import Cluster, Condition
from orchestrator.backends.multi import reports
from orchestrator.backends.multi.client import replica_state
from orchestrator.backends.rpc import CALL_TIMEOUT_S, Clients, NodeSilent
from orchestrator.utils.threads import at_once

_EXIT_LIMIT_S: Final = 1.0


def find_leader(cluster: Cluster, clients: Clients) -> str | None:
    """Return the running leader with the highest ballot, if there is one.

    Raises:
        NodeSilent: a running node did not answer. It may be the leader.
    """

    def memory_of(node: str) -> reports.Data | None:
        try:
            return reports.in_memory(replica_state(clients, node, CALL_TIMEOUT_S))
        except NodeSilent:
            # The node may just have reached a failpoint.
            if cluster.wait_exit(node, _EXIT_LIMIT_S) is None:
                raise
            return None

    nodes = [node for node in cluster.members if cluster.condition(node) is Condition.RUNNING]
    memories = zip(nodes, at_once(memory_of, nodes), strict=True)
    return reports.leader_of({node: memory for node, memory in memories if memory})
