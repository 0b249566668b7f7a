"""The replacements of a fuzz plan, and the limit on how many disks the plan may take away."""

from paxos.lab._replacement import NoQuorum, Replacement
from paxos.lab.faults import Faults
from paxos.lab.world import World
from paxos.protocol import majority
from paxos.scenario._multi.actions import Replace


class DiskChanges:
    """The nodes that may lack a vote, and the attempts to replace their disks.

    No protocol survives the loss of a majority of its disks, so a plan must not cause one. A node
    counts as *unsettled* from the first change to its disk until a later replacement succeeds.
    """

    def __init__(self, world: World, faults: Faults) -> None:
        self._world, self._faults = world, faults
        self._attempts: list[Replacement] = []
        # The attempt that can settle each changed node, or None if there is none yet.
        self._changed: dict[str, Replacement | None] = {}
        self._restored: set[str] = set()

    @property
    def unsettled(self) -> list[str]:
        """The nodes whose disk may have no durable vote, in the order of their first change."""
        attempts = self._changed.items()
        return [node for node, one in attempts if one is None or one.operation.outcome != "ok"]

    @property
    def is_replacing(self) -> bool:
        """Whether an attempt is in progress."""
        return any(not one.operation.outcome for one in self._attempts)

    def can_spare(self, node: str) -> bool:
        """Return whether the settled nodes form a quorum without this node."""
        count = len(self._world.members)
        return count - len({node, *self.unsettled}) >= majority(count)

    def note_change(self, node: str, *, is_restored: bool = False) -> None:
        """Record that a node's disk was lost, damaged or exchanged."""
        self._changed[node] = None
        if is_restored:
            self._restored.add(node)

    def may_replace(self, node: str) -> bool:
        """Return whether a replacement may be tried. It checks for a quorum by itself.

        That check cannot know that a restored disk is about to lose its vote to a delayed ``admit``.
        """
        return self.can_spare(node) or not (self._restored - {node}) & set(self.unsettled)

    def replace(self, node: str, timeout_ms: int) -> bool:
        """Begin a replacement, and return whether it found a quorum."""
        attempt = Replacement(self._world, self._faults, Replace(node, timeout_ms=timeout_ms))
        self._attempts.append(attempt)
        try:
            attempt.begin()
        except NoQuorum:
            return False
        self._changed[node] = attempt
        return True

    def interrupt(self) -> bool:
        """End all attempts, as a kill of their command would. Return whether there were any."""
        was_replacing = self.is_replacing
        for attempt in self._attempts:
            attempt.end("unknown", "it was interrupted")
        self._attempts.clear()
        return was_replacing
