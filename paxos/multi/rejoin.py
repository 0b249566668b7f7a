"""How a new disk is allowed to vote: that of an added node, or one that replaces a lost disk.

The store names one voting disk for each node, and the command ``admit`` changes that name. A node
with a new disk sends the ``admit`` itself. That is safe, because a disk votes only in the slots after
its admission. But an ``admit`` cannot be taken back, and the node's previous disk can then no longer
vote. So this module decides when a disk may send one:

1. At each start, a disk first sends a *probe*, a command that changes nothing. It sends ``admit``
   only after it has applied that probe, which shows that the other nodes had a majority without it.
   Otherwise the ``admit`` could wait at a leader until the previous disk returns and votes for it.
2. A disk stores no slot while it asks, and never asks once it has stored one. So a disk that has
   voted is never admitted again, which ``Store`` requires.
3. Any other disk gives way to a disk that was formatted later. A disk that never reached its peers
   has left no trace in the log, so only the time in its name can show that. A wrong clock can make
   the wrong disk give way, but cannot affect safety.
4. Only the disk of a member asks. A disk that a ticket formatted without ``rejoin=True`` asks only
   while its node is invited, so an empty mount point never takes the vote from the node's real disk.
5. Before its ``admit`` leaves, a disk proves that it has room for the state. Otherwise it could
   become a voter and fail at its first checkpoint, which can leave the cluster without a majority.

The probe is an ``admit`` of the original disk, which the store ignores, so it needs no new record
or message. A process with the number of another running node never applies its probe, as long as
that node's messages do not reach it.

``rejoin=True`` excludes ``create=True``, because an empty directory does not show whether the
cluster is new. Requests wait until the admission, because the store refuses writes from a disk
without a vote.

The costs are that a kill before the admission repeats the catch-up, and that each start of a new
disk writes a file to prove its room. That room is not reserved, and the state can outgrow it.

docs/internals/protocol-and-storage.md has the argument for the first rule, and what it cannot
prevent.
"""

import re
from collections.abc import Iterable
from typing import Final

from paxos.multi_protocol import effects
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.configuration import INVITED
from paxos.multi_protocol.data import byte_count
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.protocol import node_name
from paxos.storage.version_tags import REJOIN_SESSION

JOIN_PREFIX: Final = "join-"
"""The start of the name of a disk that may only take up an invitation."""

_IF_MAJORITY_IS_LOST: Final = (
    "If too many disks are lost for good, restore the data to a new cluster, as "
    "docs/how-to/operate-a-service.md describes"
)
_TIME_IN_NAME: Final = re.compile(r"([0-9a-f]{16})-")
_CLOCK_TOLERANCE_MS: Final = 60_000
_COPY_COUNT: Final = 3
"""A disk holds a checkpoint, a log of about that size, and briefly the next checkpoint."""


def replacement_name(formatted_ns: int, directory_id: str) -> str:
    """Return the name of a replacement disk that is formatted at this time of the wall clock."""
    return f"{formatted_ns:016x}-{directory_id}"


def _formatted_ns(disk: str) -> int:
    match = _TIME_IN_NAME.match(disk)
    return int(match[1], 16) if match else 0


class Rejoin:
    """One disk's request for a vote.

    Attributes:
        is_waiting: whether the disk still asks. Once this is false, it stays false.
    """

    def __init__(self, learner: Learner, incarnation: int) -> None:
        self.is_waiting = learner.applied == 0 and not learner.votes
        self._learner = learner
        self._node = node_name(learner.context.node_id)
        self._disk = learner.context.disk
        self._is_first_start = incarnation == 1
        # The store never admits the original disk, and keeps no session for an `admit`. The number
        # tells this probe from those of earlier starts, for which the previous disk may have voted.
        session = f"{self._node}/{self._disk}/probe/{REJOIN_SESSION}"
        self._probe = Command(session, incarnation, "admit", self._node, ORIGINAL_DISK, expected=0)
        self._is_probe_applied = False
        self._requested: Command | None = None
        self._has_asked_for_room = False

    def next_inputs(
        self, step_effects: Iterable[effects.Effect], uptime_ms: float
    ) -> list[effects.Input]:
        """Return the core's inputs that replace the previous command with the one that is due.

        Call this with the effects of each step of the core while ``is_waiting`` holds. The core
        repeats a command until it is applied, as it does a client's.
        """
        for effect in step_effects:
            if isinstance(effect, effects.Answer) and self._probe.name in dict(effect.results):
                self._is_probe_applied = True
        previous = self._requested
        due = self._due_command(uptime_ms)
        self._requested = due
        self.is_waiting = due is not None
        inputs: list[effects.Input] = []
        if previous and previous != due:
            inputs.append(effects.Abandoned(previous.name))
        if due and previous != due:
            inputs.append(effects.Requested((due,)))
        return inputs

    def take_room_bytes(self) -> int:
        """Return the room that the disk must prove with its next write, which is 0 except once."""
        if self._has_asked_for_room or self._requested in (None, self._probe):
            return 0
        state_bytes = byte_count(self._learner.store.dump())
        self._has_asked_for_room = True
        return _COPY_COUNT * state_bytes

    def _due_command(self, uptime_ms: float) -> Command | None:
        if self._learner.votes or self._is_removed or self._has_successor(uptime_ms):
            return None
        if not self._is_probe_applied:
            return self._probe
        if not (self._is_invited or (self._is_voter and not self._disk.startswith(JOIN_PREFIX))):
            return None
        session = f"{self._node}/{self._disk}/{REJOIN_SESSION}"
        epoch = self._learner.store.configuration.epoch
        return Command(session, epoch, "admit", self._node, self._disk, expected=epoch)

    @property
    def _is_invited(self) -> bool:
        return self._learner.store.configuration.voting_disk(self._node) == INVITED

    @property
    def _is_voter(self) -> bool:
        return self._learner.context.node_id in self._learner.membership.voters

    @property
    def _is_removed(self) -> bool:
        return self._learner.context.node_id in self._learner.membership.removed

    def _has_successor(self, uptime_ms: float) -> bool:
        voting_disk = self._learner.store.configuration.voting_disk(self._node)
        later_by_ms = (_formatted_ns(voting_disk) - _formatted_ns(self._disk)) / 1e6
        # At its first start, a disk knows its age. A time in the future then shows a wrong clock,
        # which must not keep every new disk out until that time.
        is_in_future = self._is_first_start and later_by_ms > uptime_ms + _CLOCK_TOLERANCE_MS
        return later_by_ms > 0 and not is_in_future

    def why_no_vote(self) -> str:
        """Return why the disk does not vote and what to do, or an empty text if it votes."""
        if self._learner.votes:
            return ""
        if self._is_removed:
            return (
                f"{self._node} does not vote, because it was removed from the cluster. Switch it off "
                "once the call of remove has returned ok, and send requests to a member"
            )
        if self.is_waiting and self._disk.startswith(JOIN_PREFIX):
            return (
                f"{self._node} does not vote yet. It waits until the members connect to it, and it "
                "has caught up. If that lasts, check that a majority of the voters runs, that the "
                "ticket is from this cluster, and that the node is still a member. The members dial "
                "the address that was passed to add, even if the ticket was edited. If that address "
                "is wrong, pass peers= with the members' addresses to this node, or remove it and "
                "add it under a new number. Keep this directory, because the others may already "
                "count on its vote"
            )
        if not (self.is_waiting or self._is_voter or self._is_invited):
            return (
                f"{self._node} does not vote, because this cluster has not invited it. Call add at a "
                "member, and start this node with that ticket on a new, empty directory"
            )
        if not self.is_waiting and self._disk.startswith(JOIN_PREFIX):
            return (
                f"{self._node} does not vote, because the cluster has admitted another disk for it. "
                "Check the path, and that the node's volume is mounted. If that disk is lost for "
                "good, start this node once on a new, empty directory with rejoin=True"
            )
        if not self.is_waiting:
            return (
                f"{self._node} does not vote, because another disk has replaced this one. Keep this "
                "directory, and start the node on the newer disk, which may be hidden below this "
                "one's mount point. If that disk is lost and the other nodes serve requests, start "
                "this node once on a new, empty directory with rejoin=True"
            )
        membership = self._learner.membership
        if not self._is_voter:
            # An added node knows the voters only once it has caught up.
            return (
                f"{self._node} does not vote, because its disk is new, and waits until a majority of "
                "the voters admits it. If its old disk still exists, stop the node, and start it on "
                f"that disk. {_IF_MAJORITY_IS_LOST}"
            )
        if len(membership.voters) <= membership.quorum:
            problem = "a cluster of fewer than 3 nodes has no majority left that could admit it"
        else:
            problem = f"waits until {membership.quorum} other nodes with voting disks admit it"
        return (
            f"{self._node} does not vote, because its disk is new, and {problem}. If its old disk "
            "still exists, stop the node, and start it on that disk. "
            f"{_IF_MAJORITY_IS_LOST}. Only if no node of this cluster has ever voted, start each "
            "once on a new directory with create=True"
        )
