"""The rules for a cluster that changes its members.

The checker works out each epoch's voters from the chosen commands, without the product's code.
"""

import math
from collections import defaultdict
from dataclasses import dataclass

from paxos.multi_protocol.commands import decode_batch
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT
from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint
from paxos.protocol import AcceptorRecord
from tests.support.multi.node_simulation.checker import Checker


@dataclass
class ChangeCall:
    """One call of ``add`` or ``remove``. ``last_epoch`` is the epoch in which it returned."""

    op: str
    node: int
    status: str | None = None
    last_epoch: int | None = None


class MembershipChecker(Checker):
    """Adds the members to the history of a run.

    Attributes:
        epochs: for each epoch so far, the voting disk of each voter.
        is_epoch_in_use: whether a slot of the last epoch was applied. A majority of the voters has
            then stored the change that started this epoch.
    """

    def __init__(self, founder_count, epoch_slot_count=EPOCH_SLOT_COUNT):
        super().__init__()
        self.epoch_slot_count = epoch_slot_count
        self.founders = range(1, founder_count + 1)
        self.epochs = [dict.fromkeys(self.founders, ORIGINAL_DISK)]
        self.invited, self.removed, self.changes = set(), set(), []
        self.is_epoch_in_use = False
        self._first_epochs = {}
        self._promises = defaultdict(set)
        self._votes = defaultdict(lambda: defaultdict(set))

    @property
    def epoch(self):
        return len(self.epochs) - 1

    @property
    def voters(self):
        return self.epochs[-1]

    @property
    def members(self):
        return sorted({*self.voters, *self.invited})

    def epoch_of(self, slot):
        return slot // self.epoch_slot_count

    def is_majority(self, disks, epoch):
        """Return whether these pairs of a node and a disk include most of an epoch's voting disks."""
        voters = self.epochs[epoch] if epoch <= self.epoch else {}
        return 2 * len(voters.items() & disks) > len(voters)

    def on_promise(self, context, request):
        self._promises[self.epoch_of(request.slot), request.ballot].add(
            (context.node_id, context.disk)
        )

    def on_elected(self, slot, ballot):
        disks = self._promises[self.epoch_of(slot), ballot]
        is_quorum = self.is_majority(disks, self.epoch_of(slot))
        self.require(is_quorum, "a majority of the voters promised", ballot, disks, self.epochs)

    def on_sync(self, host, records):
        for record in records:
            if isinstance(record, Checkpoint):
                votes = record.accepted
            elif isinstance(record, AcceptorRecord) and record.accepted:
                votes = [(record.instance, record.accepted)]
            else:
                votes = []
            for slot, proposal in votes:
                self._votes[slot, proposal.value][proposal.ballot].add((host.number, host.disk))

    def on_slot(self, slot, value, hosts):
        """Check a slot before it is applied. The votes on lost disks count too."""
        if slot not in self.chosen:
            self.chosen[slot] = value
            votes = self._votes[slot, value]
            is_chosen = any(
                self.is_majority(disks, self.epoch_of(slot)) for disks in votes.values()
            )
            self.require(is_chosen, "a majority of the voters accepted", slot, votes, self.epochs)
            self.require(self.epoch_of(slot) == self.epoch, "no slot follows its epoch's end", slot)
            self.is_epoch_in_use = True
            for command in decode_batch(value):
                if command.op in {"invite", "admit", "retire"}:
                    self._on_change(command, hosts)
            if self.epoch_of(slot + 1) > self.epoch_of(slot):
                self._on_last_slot(slot)
        self.require(self.chosen[slot] == value, "each slot has one value", slot)

    def _on_last_slot(self, slot):
        if self.epoch > self.epoch_of(slot):
            self.seen["change in an epoch's last slot"] += 1
            return
        self.seen["full epoch"] += 1
        self.seen["full epoch during a change"] += any(not call.status for call in self.changes)
        self.seen["full epoch during an invitation"] += bool(self.invited)
        self.epochs.append(self.voters)
        self.is_epoch_in_use = False

    def on_change_reply(self, call, reply):
        call.status, call.last_epoch = reply.status, self.epoch
        self.seen[f"{call.op} {reply.status}"] += 1
        if reply.status == "ok":
            # A node may be switched off now, so the new voters must be able to do without it.
            epoch = self._first_epochs.get((call.op, call.node), math.inf)
            is_in_use = epoch < self.epoch or (epoch == self.epoch and self.is_epoch_in_use)
            self.require(is_in_use, "an acknowledged change is in use", call)

    def _on_change(self, command, hosts):
        node, voters = int(command.key.removeprefix("n")), dict(self.voters)
        if command.op == "admit" and command.value == ORIGINAL_DISK:
            return  # It is a probe.
        if command.expected != self.epoch:
            self.seen["change overtaken by another"] += command.op != "admit"
            return
        if command.op == "admit":
            self.require(node in self.members, "only a member is admitted", node)
            self.seen["disk replaced" if node in voters else "joined"] += 1
            voters[node] = command.value
            self.invited.discard(node)
        else:
            calls = [call for call in self.changes if (call.op, call.node) == (command.op, node)]
            is_wanted = any(call.status != "failed" for call in calls)
            self.require(is_wanted, "a failed change is never applied", calls)
            self._first_epochs[command.op, node] = self.epoch + 1
            if command.op == "invite":
                self._on_invite(node)
            else:
                self._on_retire(node, voters, hosts)
        self.epochs.append(voters)
        self.is_epoch_in_use = False

    def _on_invite(self, node):
        self.require(node not in {*self.members, *self.removed}, "no number is used twice", node)
        self.seen["invited"] += 1
        self.invited.add(node)

    def _on_retire(self, node, voters, hosts):
        running = node in hosts and hosts[node].node
        self.seen["removed"] += 1
        self.seen["leader removed"] += bool(running) and running.leader == node
        self.seen["stopped voter removed"] += node in voters and not running
        self.seen["invitation removed"] += node in self.invited
        self.invited.discard(node)
        self.removed.add(node)
        voters.pop(node, None)
        self.require(voters, "a voter remains", node)
