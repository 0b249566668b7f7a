"""The differences between the nodes of 0.11.0 and today's. Any traffic could excuse a timeout."""

from typing import override

from paxos.multi_protocol import replica, without_pre_vote
from paxos.multi_protocol.flow_control import admission


class Admission(admission.Admission):
    """Admission control that ignores the order in which commands are applied."""

    @property
    @override
    def is_oldest_passed(self) -> bool:
        """Never."""
        return False


class Replica(replica.Replica):
    """A node of 0.11.0."""

    admission_class = Admission  # type: ignore[mutable-override]


class WithoutPreVote(without_pre_vote.WithoutPreVote):
    """A node of 0.11.0 under manual delivery."""

    admission_class = Admission  # type: ignore[mutable-override]
