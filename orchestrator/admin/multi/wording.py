"""Sentences about a Multi-Paxos cluster's leader, disks and store, for ``state`` and ``status``."""

from collections.abc import Collection, Mapping
from typing import Final

from orchestrator.backends.multi.reports import Data, leader_of
from paxos.multi_protocol.records import ORIGINAL_DISK

NO_REPLACEMENT: Final = "Epoch 0: no disk has been replaced."


def disks_sentence(epoch: int, disks: Mapping[str, str], non_voting: Collection[str]) -> str:
    """Give the epoch, and the name of each node's disk."""
    if not epoch and not non_voting and set(disks.values()) <= {ORIGINAL_DISK}:
        return NO_REPLACEMENT
    names = (
        f"{node} {disk}{' (does not vote)' * (node in non_voting)}" for node, disk in disks.items()
    )
    return f"Epoch {epoch}. Disks: {', '.join(names)}."


def leader_sentence(memories: Mapping[str, Data]) -> str:
    """Say which node leads, and which others still act as leaders."""
    leader = leader_of(memories)
    if leader is None:
        return "Leader: none. The next client request starts an election."
    text = f"Leader: {leader}, with ballot {memories[leader]['highest']}."
    for node, memory in memories.items():
        if memory["role"] == "leader" and node != leader:
            text += f" {node} still acts as leader with the older ballot {memory['highest']}."
    return text


def contents_text(store: Data) -> str:
    """Count a store's keys, and its leases if it has any."""
    counts = {noun: store.get(f"{noun}_count") for noun in ("key", "lease")}
    return ", ".join(
        f"{count:,} {noun}{'s' * (count != 1)}"
        for noun, count in counts.items()
        if count is not None
    )
