"""Reconfiguration: which nodes vote in an epoch ("Paxos Made Simple" §3, last paragraph).

The voters are a part of the replicated state, so all nodes agree on them. A cluster starts with its
*founders*, which all vote. Commands in the log change that.

The lab has a fixed set of nodes, and one command:

- ``voters`` lists the nodes that vote. Every other founder is a *spare*: it follows the log and
  serves clients. It keeps its disk, so a later ``voters`` may list it again.

The library (``paxos.multi.Node``) lets nodes join and leave:

- ``invite`` makes a new node a member without a vote. It gets the log, and once it has caught up,
  an ``admit`` for its disk makes it a voter.
- ``retire`` removes a member for good. Its number is never used again.

The old voters choose each of these commands. It ends the epoch when it is *applied*, and the next
epoch starts with phase 1 in slots that no node has used. So each slot has exactly one set of voters,
and any two quorums for that slot share a node. Quorums of different epochs need not share one.

An epoch whose last slot is applied ends in the same way, with no command and no change of voters.

The nodes to which a node happens to be connected never affect a quorum.
"""

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, Final, Self

from paxos.multi_protocol.commands import CHANGES, Command, Status
from paxos.multi_protocol.membership import Membership, node_number
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.protocol import NodeId

CONFIGURATION_OPS: Final = frozenset({"admit", "voters", *CHANGES})

INVITED: Final = "(invited)"
RETIRED: Final = "(retired)"
"""A node has such a mark in place of its voting disk. No ``admit`` can name one."""


@dataclass(slots=True)
class Configuration:
    """The part of the replicated state that says which nodes vote, and with which disks.

    Attributes:
        epoch: the number of epochs that have ended.
        disks: the voting disk of each node whose disk was replaced or that was added, or its mark if
            it is invited or was removed.
        addresses: the members with their addresses, or none until the members first change.
        voters: the members that vote, or none until a ``voters`` command has named them.
    """

    epoch: int = 0
    disks: dict[str, str] = field(default_factory=dict)
    addresses: dict[str, str] = field(default_factory=dict)
    voters: list[str] = field(default_factory=list)

    @classmethod
    def from_fields(cls, fields: Mapping[str, Any]) -> Self:
        """Return the configuration in a snapshot's JSON object, which may leave out empty fields."""
        return cls(
            fields.get("epoch", 0),
            fields.get("disks", {}),
            fields.get("addresses", {}),
            fields.get("voters", []),
        )

    def voting_disk(self, node: str) -> str:
        """Return the name of the only disk with which a node may vote."""
        return self.disks.get(node, ORIGINAL_DISK)

    def membership(self, founders: Iterable[NodeId]) -> Membership:
        """Return the voters, spares and removed nodes of a cluster that began with these nodes."""
        if listed := frozenset(map(node_number, self.voters)):
            return Membership(listed, removed=frozenset(), spares=frozenset(founders) - listed)
        voters = [node_number(name) for name in self._voting_among(self.addresses)]
        removed = [node_number(name) for name, disk in self.disks.items() if disk == RETIRED]
        return Membership(frozenset(voters or founders), frozenset(removed))

    def run(self, command: Command) -> Status:
        """Run one of ``CONFIGURATION_OPS``. If it changes anything, it ends the epoch."""
        if command.op == "admit":
            return self._admit(command)
        if not self.is_current(command):
            return Status.MISMATCH
        if command.op == "voters":
            # Each node keeps its disk, so a spare may vote again later.
            self.voters = str(command.value).split()
            self.epoch += 1
            return Status.OK
        return self._change_members(command)

    def is_current(self, command: Command) -> bool:
        """Return whether a command was issued for the current epoch. Only then does it take effect.

        Otherwise a delayed command from an abandoned attempt could undo a later change. This check
        also makes a repeated command harmless, so it needs no session.
        """
        return command.expected == self.epoch

    def _admit(self, command: Command) -> Status:
        """Make a new disk the node's voting disk.

        The caller must not admit a disk again after it was replaced. That disk's sessions are gone,
        so a delayed repeat of one of its writes would run a second time.

        The command needs no space in the store, so that a full store cannot prevent a repair.
        """
        node = command.key
        disk = str(command.value)
        is_member = node in self.addresses or not self.addresses
        is_new = disk not in (ORIGINAL_DISK, self.voting_disk(node))
        if self.is_current(command) and is_member and is_new:
            self.disks[node] = disk
            self.epoch += 1
        return Status.OK if self.voting_disk(node) == disk else Status.MISMATCH

    def _change_members(self, command: Command) -> Status:
        """Invite or retire a node. The command's value has the members after the change."""
        mark = INVITED if command.op == "invite" else RETIRED
        addresses = json.loads(str(command.value))
        if not self._may_mark(command.key, mark, addresses):
            return Status.MISMATCH
        self.addresses = addresses
        self.disks[command.key] = mark
        self.epoch += 1
        return Status.OK

    def _may_mark(self, node: str, mark: str, members: Iterable[str]) -> bool:
        """Return whether a node may get a mark, after which the cluster would have these members."""
        if mark == INVITED:
            # If a number were free again, the removed node's old configuration could take it.
            return node not in self.disks
        return self.disks.get(node) != RETIRED and bool(self._voting_among(members))

    def _voting_among(self, members: Iterable[str]) -> list[str]:
        return [name for name in members if self.disks.get(name) not in {INVITED, RETIRED}]
