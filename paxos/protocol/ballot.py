"""Ballots (the paper's proposal numbers) and three schemes for choosing the next one.

A ballot is a (round, node) pair, ordered by round and then by node, so two
proposers never share one ("Paxos Made Simple" §2.5). A scheme only chooses the
next round. Ballots compare in the same way under every scheme.
"""

from dataclasses import dataclass
from enum import StrEnum
from typing import ClassVar, Final

NodeId = int
"""1 to 99 for members, 101 to 109 for guests (proposers without an acceptor)."""

GUESTS: Final = range(101, 110)
RANGE_SIZE: Final = 1000
"""How many rounds a proposer owns under :attr:`NumberScheme.RANGES`."""
MOST_ROUND: Final = 2**53 - 1
"""The highest round allowed. JavaScript reads a log's numbers as doubles, exact only up to here."""

_NAMES: Final = {n: f"g{n - 100}" if n in GUESTS else f"n{n}" for n in range(GUESTS.stop)}


def node_name(node_id: NodeId) -> str:
    """Return a node's display name: 5 is ``n5``, and 101 is the guest ``g1``."""
    return _NAMES.get(node_id) or f"n{node_id}"


@dataclass(frozen=True, slots=True, order=True)
class Ballot:
    """A proposal number: unique to its proposer, totally ordered, never reused."""

    round: int
    node_id: NodeId

    ZERO: ClassVar[Ballot]

    def __post_init__(self) -> None:
        assert self.round >= 0, f"the round must not be negative, but is {self.round}"
        assert self.node_id >= 0, f"the node ID must not be negative, but is {self.node_id}"

    def __str__(self) -> str:
        return f"{self.round}.{node_name(self.node_id)}"


Ballot.ZERO = Ballot(0, 0)
"""Lower than every ballot that a proposer can use. It means "no promise yet"."""


@dataclass(frozen=True, slots=True)
class Proposal:
    """A value bound to a ballot."""

    ballot: Ballot
    value: str


class NumberScheme(StrEnum):
    """How a proposer chooses its next round. All are safe, but ``RANGES`` can block forever."""

    ROUNDS = "rounds"
    """One above the highest round seen, whichever node used that round."""

    INTERLEAVED = "interleaved"
    """Proposer ``id`` uses the rounds k·N + id, where N is the number of acceptors."""

    RANGES = "ranges"
    """One block of 1,000 rounds per proposer: 0-999 for n1, 1000-1999 for n2, ...

    The classic teaching scheme. Ballots never collide, but progress can stop: if
    a majority has promised a round of the highest block and that block's proposer
    is gone, no other proposer can ever complete the instance.
    """


class RangeExhausted(Exception):
    """A proposer has no ballot left above those it has seen.

    The message names the blocking ballot and, under ``RANGES``, the proposer's block.
    """


def next_round(
    scheme: NumberScheme, node_id: NodeId, member_count: int, last_round: int, highest: Ballot
) -> int:
    """Return the round of a proposer's next ballot.

    Args:
        scheme: how rounds are chosen. A guest always uses ``ROUNDS``.
        member_count: N, the number of acceptors.
        last_round: the highest round that this proposer has used in the instance,
            or -1. The result is higher, so no ballot is used twice.
        highest: the highest ballot that this proposer has seen. The next ballot is higher.

    Raises:
        RangeExhausted: no such round is left. Under ``RANGES`` the limit is the end
            of the proposer's block, because the next block belongs to another node.
            Under the other schemes the limit is ``MOST_ROUND``. A single message can reach
            that limit, because a guest may send a ballot whose round is ``MOST_ROUND``.
    """
    # A new round is not always necessary: n5 could outbid 3.n2 with 3.n5. But a new round
    # (4.n5) is easier for a reader to follow and costs nothing.
    least = max(last_round, highest.round) + 1
    blocker = str(highest)
    if last_round > highest.round:
        blocker = f"its own {Ballot(last_round, node_id)}"
    if scheme is NumberScheme.RANGES and node_id not in GUESTS:
        first = (node_id - 1) * RANGE_SIZE
        last = first + RANGE_SIZE - 1
        # n1 may use round 0, because ballot (0, n1) is still above `Ballot.ZERO`.
        round_ = first if last_round < 0 and highest == Ballot.ZERO else max(least, first)
        if round_ > last:
            raise RangeExhausted(
                f"{node_name(node_id)} owns the numbers {first} to {last} "
                f"and is blocked by {blocker}"
            )
        return round_
    round_ = least
    if scheme is NumberScheme.INTERLEAVED and node_id not in GUESTS:
        round_ += (node_id - least) % member_count
    if round_ > MOST_ROUND:
        raise RangeExhausted(f"{node_name(node_id)} has no number left above {blocker}")
    return round_
