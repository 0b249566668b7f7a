"""How a disk that replaces a lost one gets its vote: it sends the core's ``admit`` for itself.

The core keeps that safe, because a disk votes only in the slots after its admission. This module
decides when a disk may ask, so that an old disk that returns leaves its successor in place:

1. A disk stores no slot while it asks, and never asks once it has stored one. So a disk that has
   voted is never admitted again, which ``Store`` requires.
2. Any other disk gives way to a disk that was formatted later. A disk that never reached its peers
   has left no trace in the log, so only the time in its name can show that. A wrong clock can make
   the wrong disk give way, but cannot affect safety.
"""

import re
from typing import Final

from paxos._multi import effects
from paxos._multi.commands import Command
from paxos._multi.learner import Learner
from paxos.protocol import node_name
from paxos.storage._version_tags import REJOIN_SESSION

_TIME_IN_NAME: Final = re.compile(r"([0-9a-f]{16})-")
_CLOCK_TOLERANCE_MS: Final = 60_000


def replacement_name(formatted_ns: int, directory_id: str) -> str:
    """Return the name of a replacement disk that is formatted at this time of the wall clock."""
    return f"{formatted_ns:016x}-{directory_id}"


def _formatted_ns(disk: str) -> int:
    found = _TIME_IN_NAME.match(disk)
    return int(found[1], 16) if found else 0


class Rejoin:
    """One disk's request for a vote.

    Attributes:
        is_waiting: whether the disk still asks. Once this is false, it stays false.
    """

    def __init__(self, learner: Learner, *, is_first_start: bool) -> None:
        self.is_waiting = learner.applied == 0 and not learner.votes
        self._learner = learner
        self._node, self._disk = node_name(learner.context.node_id), learner.context.disk
        self._is_first_start = is_first_start
        self._admit: Command | None = None

    def next_inputs(self, uptime_ms: float) -> list[effects.Input]:
        """Return the core's inputs that ask for admission in the current epoch, or stop asking.

        Call this after each step of the core while ``is_waiting`` holds. The core repeats the
        command until it is applied, as it does a client's.
        """
        epoch = self._learner.store.epoch
        if self._admit and self._admit.expected == epoch:
            return []
        inputs: list[effects.Input] = [effects.Abandoned(self._admit.name)] if self._admit else []
        if self._learner.votes or self._has_successor(uptime_ms):
            self.is_waiting = False
            return inputs
        session = f"{self._node}/{self._disk}/{REJOIN_SESSION}"
        self._admit = Command(session, epoch, "admit", self._node, self._disk, expected=epoch)
        return [*inputs, effects.Requested((self._admit,))]

    def _has_successor(self, uptime_ms: float) -> bool:
        voting_disk = self._learner.store.voting_disk(self._node)
        later_by_ms = (_formatted_ns(voting_disk) - _formatted_ns(self._disk)) / 1e6
        # At its first start, a disk knows its age. A time in the future then shows a wrong clock,
        # which must not keep every new disk out until that time.
        is_in_future = self._is_first_start and later_by_ms > uptime_ms + _CLOCK_TOLERANCE_MS
        return later_by_ms > 0 and not is_in_future

    def why_no_vote(self) -> str:
        """Return why the disk does not vote and what to do, or an empty text if it votes."""
        if self._learner.votes:
            return ""
        if not self.is_waiting:
            return (
                f"{self._node} does not vote, because another disk has replaced this one. Start it "
                "on that disk, or on an empty directory with rejoin=True"
            )
        context = self._learner.context
        if len(context.peers) < context.quorum:
            problem = "a cluster of fewer than 3 nodes has no majority left that could admit it"
        else:
            problem = f"waits until {context.quorum} other nodes with voting disks admit it"
        return (
            f"{self._node} does not vote, because its disk is new, and {problem}. Only if the whole "
            "cluster is new, empty its directories and start each node once with create=True"
        )
