"""The replicated log and the store that Multi-Paxos nodes hold when a live run starts.

They are for display only, and are no part of the run's event log.
"""

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Final

from orchestrator.admin.multi.replicas import rebuild_store, slots_on_disks
from orchestrator.backends.ballots import ballot_text
from orchestrator.backends.base import Cluster
from orchestrator.backends.multi.client import replica_state
from orchestrator.backends.multi.reports import Data, checkpoint_epoch
from orchestrator.backends.rpc import Clients, at_once
from orchestrator.harness.multi.initial_state import readable_disks
from orchestrator.harness.recording import RealRun
from paxos.events import Event, logged_value
from paxos.multi_protocol.data import packed, to_json
from paxos.multi_protocol.limits import LIMITS
from paxos.multi_protocol.store import Store

# The result is sent to the web UI again with every change of ``live.json``, so it must be small.
_MAX_PROPOSAL_COUNT: Final = 24
_MAX_ENTRIES_CHARS: Final = 64_000


def earlier_log(cluster: Cluster, clients: Clients, nodes: Sequence[str], run: RealRun) -> Data:
    """Return the highest slot in use, each node's state and the store; nothing for unused nodes."""
    replies = at_once(partial(replica_state, clients), nodes)
    if not any(state.promised.node_id or state.applied_slot for state in replies):
        return {}
    disks = readable_disks(cluster, nodes)
    slots = slots_on_disks(disks, len(cluster.members))
    node_states: dict[str, Data] = {}
    for node, reply in zip(nodes, replies, strict=True):
        node_states[node] = {
            "promised": ballot_text(reply.promised),
            "leads": ballot_text(reply.highest) if reply.role == "leader" else None,
        }
        # An event log that begins with the node's start already says what the node recovered.
        if not any(log_range["first"] == 1 for log_range in run.pieces[node]):
            node_states[node] |= {
                "applied_slot": reply.applied_slot,
                "checkpoint_slot": reply.checkpoint_slot,
                "proposals": _proposals(node, slots[-_MAX_PROPOSAL_COUNT:]),
            }
    last, store = _newest_store(disks, slots, run.initial_stores)
    return {
        "slot": max(slot for r in replies for slot in (r.applied_slot, *r.accepted_slots)),
        "nodes": node_states,
        "store": store_fields(last, store),
        **_voters_field(disks, store, cluster.members),
    }


def before_next_part(before: Data, latest: Event | None) -> Data:
    """Return the earlier state of a long run's next part: only the voters, if there are spares.

    Args:
        before: the earlier state of the current part.
        latest: the run's event that opened the highest slot or began the highest epoch.
    """
    if latest is None:
        slot, voters = before.get("slot"), before.get("voters")
    else:
        slot = latest["slot"]
        # A live cluster never has lowered limits.
        voters = {LIMITS.epoch_of(slot): latest["voters"]} if "voters" in latest else None
    return {"slot": slot, "nodes": {}, "voters": voters} if voters else {}


def _voters_field(disks: Mapping[str, Data], store: Store, members: Sequence[str]) -> Data:
    """Return the voters of each epoch on the disks, unless no epoch has spares."""
    checkpoints = filter(None, (disk["checkpoint"] for disk in disks.values()))
    voters_by_epoch = {
        checkpoint_epoch(checkpoint): (checkpoint["store"] or {}).get("voters")
        for checkpoint in checkpoints
    }
    voters_by_epoch[store.configuration.epoch] = store.configuration.voters
    voters = {
        epoch: list(names) if names and len(names) < len(members) else None
        for epoch, names in voters_by_epoch.items()
    }
    return {"voters": voters} if any(voters.values()) else {}


def store_fields(slot: int, store: Store) -> Data:
    """Describe the store after a slot. Of a large store, list only the latest keys that fit."""
    entries = []
    free_chars = _MAX_ENTRIES_CHARS
    for key, entry in sorted(store.entries.items(), key=lambda pair: -pair[1].modified):
        fields = {name: packed(field) for name, field in {"key": key, **entry.fields()}.items()}
        if (size := len(to_json(fields))) <= free_chars:
            entries.append(fields)
            free_chars -= size
    return {
        "slot": slot,
        "revision": store.revision,
        "key_count": len(store.entries),
        "entries": entries[::-1],
        "sessions": {name: number for name, (number, _) in store.sessions.items()},
        "leases": {name: lease._asdict() for name, lease in store.leases.items()},
        "stamp": store.stamp,
        "epoch": store.configuration.epoch,
        "disks": store.configuration.disks,
        **({"voters": store.configuration.voters} if store.configuration.voters else {}),
    }


def _proposals(node: str, slots: Sequence[Data]) -> list[Data]:
    return [
        {
            "slot": slot["slot"],
            "ballot": proposal["ballot"],
            "value": logged_value(proposal["value"]),
        }
        for slot in slots
        if (proposal := slot["accepted"].get(node))
    ]


def _newest_store(
    disks: Mapping[str, Data], slots: Sequence[Data], in_memory: Mapping[int, str]
) -> tuple[int, Store]:
    """Return the store from the disks, unless a node has applied more slots than they prove."""
    slot, store = rebuild_store(disks, slots)
    applied = max(in_memory, default=0)
    return (applied, Store.load(in_memory[applied])) if applied > slot else (slot, store)
