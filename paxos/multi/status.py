"""The result of ``Node.status``."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Status:
    """One node's view of its cluster. A node that does not run reports no peer and no slot.

    Attributes:
        connected: the peers that have a connection with this node in both directions, in order.
        has_majority: whether those peers, with this node if it votes, are a majority of the voters.
        leader: the node that this one takes for the leader, if that is itself or a connected peer
            and ``has_majority`` holds. Otherwise ``None``. Only a request starts an election.
        applied_slot: the last slot of the log that this node has applied.
        snapshot_bytes: the size of the last snapshot that the machine returned or restored, which
            must stay within ``snapshot_limit_bytes``. It is 0 without a machine.
    """

    connected: tuple[int, ...]
    has_majority: bool
    leader: int | None
    applied_slot: int
    snapshot_bytes: int = 0
