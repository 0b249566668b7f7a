"""The lists of voters whose majorities a fuzz run may still need."""

from collections.abc import Callable, Collection

from paxos.events import node_key
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.learner import Learner
from paxos.protocol import NodeId, majority, node_name
from paxos.simulator.multi.world import MultiWorld


class VoterLists:
    """The voters of the last epoch that has chosen a slot, and every list that may follow them.

    A change that got no answer may still be chosen, for as long as its epoch lasts. And until the
    new voters have chosen a slot, they may need the old voters to learn of the change.
    """

    def __init__(self, world: MultiWorld) -> None:
        self._world = world
        self.everyone = frozenset(map(node_name, world.members))
        self._epoch = 0
        self._voters = self.everyone
        # Each list that was sent, with the epoch that its command would end.
        self._sent: list[tuple[int, frozenset[str]]] = []

    def possible(self) -> set[frozenset[str]]:
        """Return the lists that are in use or may yet be."""
        for number, node in self._world.processes.items():
            if node.replica is not None:
                epoch = self._epoch_chosen_by_known_voters(node.replica.learner)
                if epoch > self._epoch:
                    self._epoch = epoch
                    self._voters = self.known_at(number)
        return {self._voters, *(voters for epoch, voters in self._sent if epoch >= self._epoch)}

    def _epoch_chosen_by_known_voters(self, learner: Learner) -> int:
        """Return an epoch in which the voters in a node's store have chosen a slot, or else 0."""
        start = self._world.limits.start_of(learner.epoch)
        if learner.applied > start:
            return learner.epoch
        previous = learner.epoch - 1
        was_full = start - 1 in learner.log
        may_have_changed = any(epoch == previous for epoch, _ in self._sent)
        return previous if was_full and not may_have_changed else 0

    def have_majorities(self, nodes: Collection[str], *other_lists: frozenset[str]) -> bool:
        """Return whether some nodes include a majority of each possible list, and of ``more``."""
        lists = (*self.possible(), *other_lists)
        return all(len(voters.intersection(nodes)) >= majority(len(voters)) for voters in lists)

    def known_at(self, number: NodeId) -> frozenset[str]:
        """Return the voters in a node's store. Assume all nodes if the node is down."""
        replica = self._world.processes[number].replica
        return (
            frozenset(replica.learner.store.configuration.voters if replica else ())
            or self.everyone
        )

    def send(self, number: NodeId, voters: frozenset[str], note: Callable[[str], None]) -> None:
        """Ask a node to end its epoch with these voters, unless the node is down."""
        if (replica := self._world.processes[number].replica) is None:
            return
        epoch = replica.learner.store.configuration.epoch
        names = " ".join(sorted(voters, key=node_key))
        note(f"client to {node_name(number)}: the voters after epoch {epoch} are {names}")
        self._sent.append((epoch, voters))
        command = Command("", 0, "voters", "", names, expected=epoch)
        self._world.call(number, command, lambda _result: None, timeout_ms=5_000)
