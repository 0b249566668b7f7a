"""The state of Multi-Paxos nodes as JSON data, for ``state`` and ``status``."""

from collections.abc import Mapping, Sequence
from typing import Any

from node.wire import control_pb2
from orchestrator.backends.ballots import ballot_text

Data = dict[str, Any]


def in_memory(reply: control_pb2.ReplicaStateReply) -> Data:
    """Convert a running node's report, without the entries of its store."""
    return {
        "role": reply.role,
        "highest": ballot_text(reply.highest),
        "promised": ballot_text(reply.promised),
        "applied_slot": reply.applied_slot,
        "checkpoint_slot": reply.checkpoint_slot,
        "accepted_slots": list(reply.accepted_slots),
        "epoch": reply.epoch,
        "disk": reply.disk,
        "votes": reply.votes,
        "voting_disks": dict(sorted(reply.voting_disks.items())),
        "revision": reply.revision,
        "key_count": reply.key_count,
        **lease_fields(reply.lease_count),
        "store_bytes": reply.store_bytes,
        "session_count": reply.session_count,
    }


def on_disk(report: Mapping[str, Any]) -> Data:
    """Summarise the contents of a state directory, as ``python -m node read`` prints them."""
    state = report["recovered"]
    return {
        "promised": state["promised"],
        "round": state["round"],
        "checkpoint_slot": state["slot"],
        "accepted_slots": [proposal["slot"] for proposal in state["accepted"]],
        "epoch": checkpoint_epoch(report["checkpoint"]),
        "disk": report["disk"],
    }


def checkpoint_epoch(checkpoint: Mapping[str, Any] | None) -> int:
    """Return the epoch of a disk's checkpoint. Its store has it, whatever an epoch's length is."""
    store = checkpoint and checkpoint["store"]
    return int(store.get("epoch", 0)) if store else 0


def memories_of(nodes: Sequence[Mapping[str, Any]]) -> dict[str, Data]:
    """Return what each node has in memory, if that is known."""
    return {node["node"]: node["in_memory"] for node in nodes if node.get("in_memory")}


def latest_reports(nodes: Sequence[Mapping[str, Any]]) -> dict[str, Data]:
    """Return what each node has in memory, or else on disk, if that is known."""
    reports = {node["node"]: node.get("in_memory") or node.get("on_disk") for node in nodes}
    return {node: report for node, report in reports.items() if report}


def leader_of(memories: Mapping[str, Data]) -> str | None:
    """Return the node that acts as leader with the highest ballot.

    Several nodes may act as leader, because an old leader may not know yet that it was replaced.
    """
    leaders = [node for node, memory in memories.items() if memory["role"] == "leader"]
    return max(leaders, key=lambda node: _rank(memories[node]["highest"]), default=None)


def _rank(ballot: str) -> tuple[int, int]:
    round_, _, node = ballot.partition(".n")
    return int(round_), int(node)


def lease_fields(lease_count: int) -> Data:
    """Return the field that counts a store's leases. A store without leases has no such field."""
    return {"lease_count": lease_count} if lease_count else {}
