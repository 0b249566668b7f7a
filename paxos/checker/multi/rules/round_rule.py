"""The check that a node recovers the highest round that it has used (R6).

A node that forgets a round may use the same ballot again, for another value.
"""

from paxos.checker.multi.log_facts import LogFacts, process_of
from paxos.checker.multi.projection import Placed
from paxos.checker.multi.tally import Tally
from paxos.events import Event, event_id_of


class RoundRule:
    """A reader of the merged log that knows the highest round on each disk."""

    def __init__(self, tally: Tally, facts: LogFacts) -> None:
        self._tally = tally
        self._starts = facts.starts
        # By node and disk: the first event that shows the highest round.
        self._rounds: dict[tuple[str, object], Event] = {}

    def add(self, placed: Placed) -> None:
        """Take the next event, after ``facts`` has taken it."""
        event = placed[1]
        if event["event"] in {"multi_round_persisted", "checkpoint_persisted", "multi_recovered"}:
            disk = self._disk(event)
            highest = self._rounds.setdefault(disk, event)
            if event["round"] > highest["round"]:
                self._rounds[disk] = event
            elif event["round"] < highest["round"] and event["event"] == "multi_recovered":
                self._report(placed, highest)

    def _disk(self, event: Event) -> tuple[str, object]:
        # A disk whose name the log does not show is not compared with any other.
        start = self._starts.get(process_of(event))
        return event["node"], event["incarnation"] if start is None else start.get("disk", "")

    def _report(self, placed: Placed, highest: Event) -> None:
        event = placed[1]
        sentence = (
            f"{event['node']} recovered round {event['round']} ({event_id_of(event)}), but its "
            f"disk had held round {highest['round']} ({event_id_of(highest)})"
        )
        self._tally.broken("R6", "round", placed, sentence, highest, slot=event["slot"] + 1)
