"""The control calls that only Multi-Paxos nodes serve. ``kv_client`` calls their etcd API."""

from collections.abc import Iterable

from node.wire import control_pb2
from orchestrator.backends.calls import NodeCalls
from paxos.events import node_key


def replica_state(
    clients: NodeCalls, node: str, timeout_s: float | None = None, *, key_limit: int = 0
) -> control_pb2.ReplicaStateReply:
    """Return a node's role, slots, settings and first ``key_limit`` keys.

    Raises:
        NodeSilent: the node did not answer in time.
    """
    request = control_pb2.ReplicaStateRequest(key_limit=key_limit)
    reply: control_pb2.ReplicaStateReply = clients.call_control(
        node, "ReplicaState", request, timeout_s
    )
    return reply


def current_stores(clients: NodeCalls, nodes: Iterable[str]) -> dict[str, tuple[int, str]]:
    """Return each node's last applied slot and its store.

    Raises:
        NodeSilent: a node did not answer in time.
    """
    request = control_pb2.ReplicaStateRequest(with_store=True)
    replies = {node: clients.call_control(node, "ReplicaState", request) for node in nodes}
    return {node: (reply.applied_slot, reply.store) for node, reply in replies.items()}


def set_voters(
    clients: NodeCalls, via: str, voters: Iterable[str], epoch: int, timeout_s: float
) -> bool:
    """Send ``voters`` to the node ``via``, and return whether the command took effect."""
    request = control_pb2.SetVotersRequest(voters=map(node_key, voters), epoch=epoch)
    return bool(clients.call_control(via, "SetVoters", request, timeout_s).admitted)


def admit_disk(
    clients: NodeCalls, via: str, node: str, disk: str, epoch: int, timeout_s: float
) -> bool:
    """Ask the node ``via`` to admit a node's new disk, and return whether that disk now votes.

    Raises:
        NodeSilent: there was no result in time. The command may still take effect.
    """
    request = control_pb2.AdmitRequest(node_id=node_key(node), disk=disk, epoch=epoch)
    return bool(clients.call_control(via, "Admit", request, timeout_s).admitted)
