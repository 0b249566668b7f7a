"""The interface through which the step runner replaces disks and changes the voters."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final, Protocol

# The step runner does not import the protocol, so it repeats this. A test compares the copies.
ORIGINAL_DISK: Final = "original"

READ_KEY: Final = "paxos-lab/replace"
"""The key that a replacement reads to test the cluster. Its value does not matter."""
VOTERS_READ_KEY: Final = "paxos-lab/voters"
"""The key that a change of the voters reads for the same purpose."""


@dataclass(frozen=True, slots=True)
class NodeState:
    """A node's disk, and what its store says about the cluster.

    Attributes:
        voting_disks: the name of the voting disk of every member.
        voters: the members that vote in this epoch, sorted. The others are spares.
        knows_spares: whether the node runs a release that can follow a change of the voters.
    """

    disk: str
    epoch: int
    voting_disks: Mapping[str, str]
    voters: tuple[str, ...]
    knows_spares: bool = True


@dataclass(frozen=True, slots=True)
class DiskState:
    """The state of a healthy disk.

    Attributes:
        epoch: the epoch that was recorded when the disk was formatted.
        has_vote: whether the store in the disk's checkpoint names it as its node's voting disk.
            This is true of an original disk without a checkpoint.
        stored: the state with which the node would start, if the disk has a checkpoint.
    """

    name: str
    epoch: int
    has_vote: bool
    stored: NodeState | None = None


class ReplacementActions(Protocol):
    """The actions of a replacement or a change of the voters, in a Multi-Paxos backend.

    The first four methods block, and those that take a node need it to be down. The others return
    at once, and call their callback exactly once, from any thread. They may be called from a
    callback. Their requests are those of an external client: only the nodes log them.
    """

    def own_states(self) -> dict[str, NodeState]:
        """Return the state of each running node that answers. It may be behind the cluster's."""

    def inspect_disk(self, node: str) -> DiskState | None:
        """Return what the node's disk holds, or ``None`` if it is lost, damaged or half replaced."""

    def install_new_disk(self, node: str, epoch: int) -> str:
        """Set the node's disk aside, even a sound one. Format a new one and return its name.

        The node's next incarnation must be above all earlier ones.
        """

    def restore_old_disk(self, node: str) -> str:
        """Exchange the node's disk with the one that was set aside last.

        Return the name of the restored disk, or an empty string if it is unreadable. The node's
        next incarnation must be above all earlier ones, because event IDs contain it.

        Raises:
            NotPossible: no disk was set aside.
        """

    def read_through(
        self,
        node: str,
        timeout_s: float,
        answer: Callable[[NodeState | None], None],
        key: str = READ_KEY,
    ) -> None:
        """Get a key at a node, and then fetch its state. Answer ``None`` if either fails."""

    def admit(
        self,
        via: str,
        node: str,
        disk: str,
        epoch: int,
        timeout_s: float,
        answer: Callable[[bool], None],
    ) -> None:
        """Send ``admit`` to the node ``via``. Answer whether it replied that the disk now votes."""

    def set_voters(
        self,
        via: str,
        voters: tuple[str, ...],
        epoch: int,
        timeout_s: float,
        answer: Callable[[bool], None],
    ) -> None:
        """Send ``voters`` to the node ``via``. Answer whether it replied that this took effect."""

    def call_later(self, delay_s: float, callback: Callable[[], None]) -> None:
        """Call a function after a delay."""
