"""The assumptions that the rules make about an instance that began before the run.

The log lacks that instance's first events. In their place, ``earlier_state`` events give what each
disk held at the start of the run. The rules take that state as given, and check what follows it.

A disk keeps only its latest vote. So a vote for the same value at a higher ballot counts towards
the quorum that a learner names. So does a disk that was lost or unreadable, if the ballot may be
from before the run.
"""

from dataclasses import dataclass, field
from typing import Any

from paxos.checker.order.keys import incarnation_of, parse_event_id
from paxos.events import Event, ballot_key, show


@dataclass(slots=True)
class EarlierState:
    """The state of one instance at the start of the run.

    Attributes:
        disks: each node's ``earlier_state`` event.
        acceptors: the event that shows each acceptor's first known state.
        unknown: the members whose earlier votes are unknown, because their disks were
            unreadable or had been lost.
    """

    disks: dict[str, Event] = field(default_factory=dict)
    acceptors: dict[str, Event] = field(default_factory=dict)
    unknown: list[str] = field(default_factory=list)

    def may_have_started(self, ballot: str) -> bool:
        """Return whether a ballot's proposer may have started it before the run."""
        owner = ballot.rpartition(".")[2]
        if owner in self.unknown or owner not in self.disks:
            return True
        return bool(ballot_key(ballot)[0] <= self.disks[owner]["round"])

    def may_still_propose(self, event: Event) -> bool:
        """Return whether an event's writer may be working on a proposal from before the run."""
        disk = self.disks.get(event["node"])
        if disk is None:
            return True
        is_same_process = event["incarnation"] == incarnation_of(parse_event_id(disk["read_at"])[1])
        return bool(is_same_process and disk["round"] >= 0)

    def omissions(self, number: int) -> list[dict[str, Any]]:
        """Return the entries of the verdict's ``not_checked`` for this instance."""
        reason = (
            f"the requests, ballots and replaced votes of instance {number} from before this run; "
            "its events in this run were checked against what the disks held at the start"
        )
        omissions = [{"rules": ["R3", "R4", "R5", "R7", "validity"], "reason": reason}]
        if self.unknown:
            reason = (
                f"what {show('nodes', self.unknown)} had accepted in instance {number} before "
                "this run, because no readable disk shows it"
            )
            omissions.append({"rules": ["R5", "R7", "agreement"], "reason": reason})
        return [{**omission, "instance": number} for omission in omissions]
