"""Reconfiguration: which nodes vote in an epoch ("Paxos Made Simple" §3, last paragraph).

The voters are a part of the replicated state, so all nodes agree on them:

- A cluster starts with its *founders*.
- ``invite`` makes a new node a member without a vote. It gets the log, and once it has caught up,
  an ``admit`` for its disk makes it a voter.
- ``retire`` removes a member for good. Its number is never used again.

Each of these commands ends the epoch when it is *applied*, and the next epoch starts with phase 1
in slots that no node has used. So each slot has exactly one set of voters, and any two quorums for
that slot share a node. Quorums of different epochs need not share one.

The nodes to which a node happens to be connected never affect a quorum. Only ``paxos.multi.Node``
sends ``invite`` and ``retire``; every other driver keeps its founders.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from paxos.protocol import NodeId, majority

INVITED: Final = "(invited)"
RETIRED: Final = "(retired)"
"""The store has such a mark in place of the node's voting disk. No ``admit`` can name one."""


@dataclass(frozen=True, slots=True)
class Membership:
    """The voters of one epoch, and the nodes that were removed before it."""

    voters: frozenset[NodeId]
    removed: frozenset[NodeId]

    @property
    def quorum(self) -> int:
        """The number of voters that form a quorum."""
        return majority(len(self.voters))

    def is_quorum(self, nodes: Iterable[NodeId]) -> bool:
        """Return whether these nodes include a majority of the voters. Other nodes do not count."""
        return len(self.voters.intersection(nodes)) >= self.quorum


def membership_of(
    founders: Iterable[NodeId], members: Iterable[str], disks: Mapping[str, str]
) -> Membership:
    """Return the membership that a store holds.

    Args:
        members: the names of the members, or none before the first ``invite`` or ``retire``.
        disks: the store's voting disks and marks, by the name of their node.
    """
    voters = [node_number(name) for name in _voting_members(members, disks)]
    removed = [node_number(name) for name, disk in disks.items() if disk == RETIRED]
    return Membership(frozenset(voters or founders), frozenset(removed))


def may_change(node: str, mark: str, members: Iterable[str], disks: Mapping[str, str]) -> bool:
    """Return whether a node may get a mark, after which the cluster would have these members."""
    if mark == INVITED:
        # If a number were free again, the removed node's old configuration could take it.
        return node not in disks
    return disks.get(node) != RETIRED and bool(_voting_members(members, disks))


def node_number(name: str) -> NodeId:
    """Return the number in a member's name, such as 4 for ``n4``."""
    return int(name.removeprefix("n"))


def _voting_members(members: Iterable[str], disks: Mapping[str, str]) -> list[str]:
    return [name for name in members if disks.get(name) not in {INVITED, RETIRED}]
