"""Which Multi-Paxos disks vote, according to the checkpoints on the disks.

A node writes a checkpoint whenever an epoch starts, so its last checkpoint names the voting disks
of the epoch that it has reached.
"""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Self

from paxos._multi.records import ORIGINAL_DISK
from paxos.protocol import NodeId, node_name
from paxos.storage import Recovered


def voting_disk_in(store: str, node: str) -> str:
    """Return a node's voting disk according to the store in a checkpoint."""
    return _replacements_in(store).get(node, ORIGINAL_DISK)


def _replacements_in(store: str) -> dict[str, str]:
    # A store can be megabytes long, so parse only this field, which follows all text keys.
    _, separator, rest = store.rpartition(',"disks":')
    disks: dict[str, str] = json.JSONDecoder().raw_decode(rest)[0] if separator else {}
    return disks


@dataclass(frozen=True, slots=True)
class Claim:
    """What one disk says about the voting disks.

    Attributes:
        disk: the name of this disk.
        slot: the slot of its last checkpoint, or 0.
        replacements: the voting disk of each node whose disk had been replaced at that slot.
    """

    disk: str
    slot: int
    replacements: Mapping[str, str]

    @classmethod
    def of(cls, recovered: Recovered) -> Self:
        """Take the claim from the contents of a state directory."""
        if recovered.checkpoint is None:
            return cls(recovered.disk, 0, {})
        return cls(
            recovered.disk, recovered.checkpoint.slot, _replacements_in(recovered.checkpoint.store)
        )

    def voting_disk(self, node_id: NodeId) -> str:
        """Return a node's voting disk as of this disk's checkpoint."""
        return self.replacements.get(node_name(node_id), ORIGINAL_DISK)


def unnamed_among(claims: Mapping[NodeId, Claim]) -> list[NodeId]:
    """Return the nodes whose current disk is not their voting disk in the newest checkpoint."""
    if not claims:
        return []
    newest = max(claims.values(), key=lambda claim: claim.slot)
    return [node_id for node_id, own in claims.items() if own.disk != newest.voting_disk(node_id)]


def voters_among(claims: Mapping[NodeId, Claim]) -> list[NodeId]:
    """Return the nodes whose current disk votes.

    Two checkpoints must name the disk as its node's voting disk: the disk's own checkpoint, and
    the newest checkpoint on any disk. A new disk fails the first test until its admission is
    durable. An old disk that has been replaced fails the second test.
    """
    unnamed = unnamed_among(claims)
    return [
        node_id
        for node_id, own in claims.items()
        if own.disk == own.voting_disk(node_id) and node_id not in unnamed
    ]
