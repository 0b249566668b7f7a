"""The replicated log that Multi-Paxos nodes hold when a live run starts.

It becomes the field ``before`` of ``live.json`` and ``run.json``, so that the web UI can draw
nodes that are not new. It is for display only, and is no part of the run's event log.
"""

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any, Final, NotRequired, TypedDict

from node.wire.control_pb2 import ReplicaStateReply
from orchestrator.admin.multi.replicas import slots_on_disks
from orchestrator.backends.ballots import ballot_text
from orchestrator.backends.base import Cluster
from orchestrator.backends.multi.client import replica_state
from orchestrator.backends.multi.reports import Data, checkpoint_epoch
from orchestrator.backends.rpc import Clients
from orchestrator.harness.multi.initial_state import readable_disks
from orchestrator.harness.recording import RealRun
from orchestrator.live.earlier_store import newest_store, store_fields
from orchestrator.utils.threads import at_once
from paxos.events import Event, logged_value
from paxos.multi_protocol.limits import LIMITS
from paxos.multi_protocol.store import Store

# The result is sent to the web UI again with every change of ``live.json``, so it must be small.
_MAX_PROPOSAL_COUNT: Final = 24

type VotersByEpoch = dict[int, list[str] | None]
"""The voters of each epoch (a range of slots with fixed voters). ``None`` means every node."""


class AcceptedProposal(TypedDict):
    """The proposal that a node has accepted for a slot."""

    slot: int
    ballot: str
    value: str | Data


class EarlierNode(TypedDict):
    """A node's state. The optional fields are left out if the run's events already show them.

    Attributes:
        leads: the node's ballot, if it acts as leader.
        proposals: its proposals in the latest slots.
    """

    promised: str | None
    leads: str | None
    applied_slot: NotRequired[int]
    checkpoint_slot: NotRequired[int]
    proposals: NotRequired[list[AcceptedProposal]]


class EarlierLog(TypedDict, total=False):
    """The state of a cluster before a run. It is empty if there is nothing to show.

    Attributes:
        slot: the highest slot in use.
        voters: present only if some epoch has spares, which are nodes that do not vote.
    """

    slot: int
    nodes: dict[str, EarlierNode]
    store: Data
    voters: VotersByEpoch


def earlier_log(
    cluster: Cluster, clients: Clients, nodes: Sequence[str], run: RealRun
) -> EarlierLog:
    """Read the state of these nodes from their memory and their disks."""
    states = dict(zip(nodes, at_once(partial(replica_state, clients), nodes), strict=True))
    if not any(state.promised.node_id or state.applied_slot for state in states.values()):
        return {}
    disks = readable_disks(cluster, nodes)
    slots = slots_on_disks(disks, len(cluster.members))
    newest = newest_store(disks, slots, run.initial_stores)
    earlier = EarlierLog(
        slot=max(map(_highest_slot, states.values())),
        nodes={node: _earlier_node(node, state, slots, run) for node, state in states.items()},
        store=store_fields(newest.slot, newest.store),
    )
    voters = _voters_by_epoch(disks, newest.store, len(cluster.members))
    if any(voters.values()):
        earlier["voters"] = voters
    return earlier


def before_next_part(before: Mapping[str, Any], latest: Event | None) -> EarlierLog:
    """Return the earlier state of a long run's next part: only the voters, if there are spares.

    Args:
        before: the earlier state of the current part.
        latest: the run's event that opened the highest slot or began the highest epoch.
    """
    if latest is None and "voters" in before:
        return EarlierLog(slot=before["slot"], nodes={}, voters=before["voters"])
    if latest is not None and "voters" in latest:
        # A live cluster never has lowered limits.
        epoch = LIMITS.epoch_of(latest["slot"])
        return EarlierLog(slot=latest["slot"], nodes={}, voters={epoch: latest["voters"]})
    return {}


def _highest_slot(state: ReplicaStateReply) -> int:
    return max([state.applied_slot, *state.accepted_slots])


def _earlier_node(
    node: str, state: ReplicaStateReply, slots: Sequence[Data], run: RealRun
) -> EarlierNode:
    earlier = EarlierNode(
        promised=ballot_text(state.promised),
        leads=ballot_text(state.highest) if state.role == "leader" else None,
    )
    # An event log that begins with the node's start already says what the node recovered.
    starts_in_run = any(log_range["first"] == 1 for log_range in run.pieces[node])
    if not starts_in_run:
        earlier["applied_slot"] = state.applied_slot
        earlier["checkpoint_slot"] = state.checkpoint_slot
        earlier["proposals"] = _proposals(node, slots[-_MAX_PROPOSAL_COUNT:])
    return earlier


def _proposals(node: str, slots: Sequence[Data]) -> list[AcceptedProposal]:
    return [
        AcceptedProposal(
            slot=slot["slot"], ballot=proposal["ballot"], value=logged_value(proposal["value"])
        )
        for slot in slots
        if (proposal := slot["accepted"].get(node))
    ]


def _voters_by_epoch(disks: Mapping[str, Data], store: Store, member_count: int) -> VotersByEpoch:
    """Return the voters in the epoch of each disk's checkpoint, and in the store's epoch."""
    checkpoints = [disk["checkpoint"] for disk in disks.values() if disk["checkpoint"]]
    stored_voters = {
        checkpoint_epoch(checkpoint): (checkpoint["store"] or {}).get("voters")
        for checkpoint in checkpoints
    }
    stored_voters[store.configuration.epoch] = store.configuration.voters
    return {
        epoch: list(voters) if voters and len(voters) < member_count else None
        for epoch, voters in stored_voters.items()
    }
