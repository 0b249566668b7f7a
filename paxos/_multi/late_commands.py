"""The rule for a command that gets no result.

A command is *late* after half an election timeout, and its node then runs a pre-vote (see
``election``). **The command's age is the number of pre-votes that have ended while it was late.
Only a result resets the age, and the age decides the next step:**

1. At age 1, the node sends the command again, along the route that the pre-vote has found.
2. From age 2, or without a route, it hands the command over to all peers that answered. They treat
   it like their own, so they relay it, or follow this rule themselves.
3. From age 4, or without a route, it starts a ballot instead, but only after a *stall*: a timeout
   in which a majority answered, no slot was applied and no ballot appeared. With a route it takes
   four stalls. A node that already has a ballot starts no other.

A node does not wait for a stall if a majority reports that it has lost the leader.

Why this ends every wait, if the node or one of its neighbours reaches a majority:

- A route, a reconnection, another node's ballot and other nodes' results neither reset the age nor
  keep the timeout from ending. So the command soon gets to every neighbour, and is late there too.
- If a leader has a majority, then every node with a majority has a route, and relays the command.
- Otherwise the log stalls, and a node with a majority starts a ballot. Each ballot doubles the
  timeouts, up to eight times the setting. So the highest one finishes, if an election fits in that.

A node keeps one age for all its late commands, because a client that gives up and tries again sends
a new command. So the result of any of them resets the age, and so does a new slot if none is left.
On busy links, ``admission`` may start a timeout again without changing the age. These steps affect
only progress.
"""

from enum import Enum, auto
from typing import Final

HAND_OVER_AGE: Final = 2
MAX_STALL_COUNT: Final = 4
"""A route does not work after this many stalls. A lower number would depose slow leaders."""


class Step(Enum):
    """What a node does with its late commands when a timeout ends."""

    RESEND = auto()
    HAND_OVER = auto()
    START_BALLOT = auto()


def next_step(age: int, stall_count: int, *, has_route: bool) -> Step:
    """Return the step at the end of a pre-vote.

    Args:
        stall_count: 0 unless this timeout was a stall. Otherwise the stalls since the log last grew,
            the leader changed, or a majority failed to answer.
    """
    if stall_count >= (MAX_STALL_COUNT if has_route else 1):
        return Step.START_BALLOT
    if has_route and age < HAND_OVER_AGE:
        return Step.RESEND
    return Step.HAND_OVER
