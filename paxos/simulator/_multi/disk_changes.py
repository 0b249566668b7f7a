"""Disk replacements during a fuzz run, and the limit on how many disks the run may lose."""

from paxos.lab._replacement import NoQuorum, Replacement
from paxos.lab.faults import Faults
from paxos.lab.world import World
from paxos.protocol import majority
from paxos.scenario._multi.actions import Replace


class DiskChanges:
    """The nodes that may be unable to vote, and the attempts to replace their disks.

    No protocol survives the loss of a majority of its disks, so a run must never lose that many. A
    node becomes *unsettled* when a fault destroys or damages its disk, or swaps in an empty or
    older disk. The node is settled again when a replacement of its disk succeeds, provided that the
    replacement began after the fault.
    """

    def __init__(self, world: World, faults: Faults) -> None:
        self._world, self._faults = world, faults
        self._attempts: list[Replacement] = []
        # The attempt that can settle each changed node, or None if there is none yet.
        self._changed: dict[str, Replacement | None] = {}
        self._restored: set[str] = set()

    @property
    def unsettled(self) -> list[str]:
        """The unsettled nodes, in the order in which they first became unsettled."""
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
        """Return whether a replacement may be tried.

        A replacement does its own quorum check, which can be wrong in one case. Suppose that the
        replacement of another node was interrupted, and that node's old disk was restored. The
        check counts that node as a voter. But the ``admit`` from the interrupted replacement may
        still take effect and give the vote to the new disk. The node, which runs on its old disk,
        then cannot vote. In this case, a replacement is allowed only if :meth:`can_spare` is true.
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
        """End all attempts, as if each ``replace`` command had been killed.

        Returns:
            Whether an attempt was in progress.
        """
        was_replacing = self.is_replacing
        for attempt in self._attempts:
            attempt.end("unknown", "it was interrupted")
        self._attempts.clear()
        return was_replacing
