"""The slots and the store of Multi-Paxos nodes as JSON data.

An epoch is a range of slots with fixed voters and disks. A vote is an accepted proposal. A disk's
mark records up to which slot the node knew the values to be chosen.
"""

import json
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

from node.wire import control_pb2
from orchestrator.backends.multi.reports import Data, lease_fields
from paxos.multi_protocol.commands import Entry, decode_batch
from paxos.multi_protocol.data import InvalidCommand, bytes_of, packed
from paxos.multi_protocol.marker import marked_values
from paxos.multi_protocol.records import NO_MARK, ORIGINAL_DISK, Checkpoint
from paxos.multi_protocol.store import Store
from paxos.protocol import Proposal, majority
from paxos.storage.fields import read_ballot, read_chosen_mark


def voting_disks(disks: Mapping[str, Mapping[str, Any]], members: Sequence[str]) -> dict[str, str]:
    """Return each member's voting disk, according to the newest checkpoint on these disks."""
    replaced = (_newest_checkpoint(disks)["store"] or {}).get("disks", {})
    return {node: replaced.get(node, ORIGINAL_DISK) for node in members}


def spares_on_disks(disks: Mapping[str, Mapping[str, Any]], members: Sequence[str]) -> list[str]:
    """Return the members that are not voters in the newest checkpoint on these disks."""
    voters = _voters_in(_newest_checkpoint(disks)) or members
    return [node for node in members if node not in voters]


def _voters_in(checkpoint: Data) -> list[str]:
    """Return the voters of a checkpoint's epoch, or none if they had never been changed."""
    return list((checkpoint["store"] or {}).get("voters", ()))


def _newest_checkpoint(disks: Mapping[str, Mapping[str, Any]]) -> Data:
    checkpoints = (disk["checkpoint"] for disk in disks.values() if disk["checkpoint"])
    newest: Data = max(checkpoints, key=lambda c: c["slot"], default={"slot": 0, "store": None})
    return newest


def store_in_memory(node: str, reply: control_pb2.ReplicaStateReply) -> Data:
    """Describe a running node's store, with the entries that its reply includes."""
    entries = [
        _entry(
            kv.binary_key or kv.key,
            Entry(kv.binary_value or kv.value, kv.created, kv.modified, kv.version, kv.lease),
        )
        for kv in reply.entries
    ]
    return {
        "from": node,
        "slot": reply.applied_slot,
        "revision": reply.revision,
        "key_count": reply.key_count,
        "entries": entries,
        **lease_fields(reply.lease_count),
    }


def _entry(key: str | bytes, entry: Entry) -> Data:
    return {name: packed(field) for name, field in {"key": key, **entry.fields()}.items()}


def slots_on_disks(disks: Mapping[str, Mapping[str, Any]], member_count: int) -> list[Data]:
    """List each slot that a disk holds, with each node's accepted proposal and the chosen value.

    ``chosen`` is ``None`` unless a majority of the slot's voters hold the same proposal, or a disk
    marks the slot as chosen. Even then a value may have been chosen: a majority may have accepted
    it, and on some of their disks a later ballot or a checkpoint has since replaced the proposal.
    ``learned_by`` lists the nodes whose mark holds the chosen value, because their vote does not.
    """
    accepted: dict[int, dict[str, tuple[str, str]]] = {}
    marked: dict[int, str] = {}
    learners: dict[int, list[str]] = {}
    voters_by_slot: dict[int, list[str]] = {}
    for node, disk in disks.items():
        stored = _recovered_state(disk["recovered"])
        marked.update(marked_values(stored))
        for slot, vote in stored.accepted:
            accepted.setdefault(slot, {})[node] = str(vote.ballot), vote.value
            # A node syncs a checkpoint of an epoch before it votes in that epoch.
            if checkpoint := disk.get("checkpoint"):
                voters_by_slot[slot] = _voters_in(checkpoint)
        for slot, _ in stored.chosen.learned:
            learners.setdefault(slot, []).append(node)
    slots = []
    for slot in sorted(accepted.keys() | marked.keys()):
        proposals = accepted.get(slot, {})
        chosen = marked.get(slot)
        voters = voters_by_slot.get(slot)
        votes = Counter(
            proposal for node, proposal in proposals.items() if not voters or node in voters
        )
        for (_, value), count in votes.items():
            if count >= majority(len(voters) if voters else member_count):
                chosen = value
        nodes = {
            node: {"ballot": proposal[0], "value": proposal[1]}
            for node, proposal in proposals.items()
        }
        learned = {"learned_by": learners[slot]} if slot in learners and slot in marked else {}
        slots.append({"slot": slot, "chosen": chosen, "accepted": nodes, **learned})
    return slots


def _recovered_state(recovered: Data) -> Checkpoint:
    """Return a disk's votes and its mark in the form that a node starts from."""
    votes = tuple(
        (vote["slot"], Proposal(read_ballot(vote, "ballot"), vote["value"]))
        for vote in recovered["accepted"]
    )
    mark = read_chosen_mark(recovered) if "chosen" in recovered else NO_MARK
    return Checkpoint(recovered.get("slot", 0), accepted=votes, chosen=mark)


def rebuild_store(
    disks: Mapping[str, Mapping[str, Any]], slots: Sequence[Data]
) -> tuple[int, Store]:
    """Apply the chosen slots to the newest checkpoint; return the last slot and the store."""
    newest = _newest_checkpoint(disks)
    store = Store.load(json.dumps(newest["store"]) if newest["store"] else "")
    last = newest["slot"]
    epoch = store.configuration.epoch
    chosen = {row["slot"]: row["chosen"] for row in slots if row["chosen"] is not None}
    # No slot is applied after the one that ends the epoch.
    while last + 1 in chosen and store.configuration.epoch == epoch:
        try:
            commands = decode_batch(chosen[last + 1])
        except InvalidCommand:
            break
        last += 1
        for command in commands:
            store.run(command)
    return last, store


def store_on_disks(
    disks: Mapping[str, Mapping[str, Any]], slots: Sequence[Data], key_limit: int
) -> Data:
    """Describe the store that results from the newest checkpoint and the chosen slots after it."""
    last, store = rebuild_store(disks, slots)
    first = sorted(store.entries, key=bytes_of)[:key_limit]
    return {
        "from": "disks",
        "slot": last,
        "revision": store.revision,
        "key_count": len(store.entries),
        "entries": [_entry(key, store.entries[key]) for key in first],
        **lease_fields(len(store.leases)),
    }
