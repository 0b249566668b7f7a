"""What each acceptor promised, accepted and refused, in the order of arrival."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Final

from orchestrator.console.flow import LOST_DISKS, proposal_text
from orchestrator.console.multi.labels import slot_range
from orchestrator.console.slides.requests import ArrivedRequest, Reaction, requests_of
from paxos.events import Event, event_id_of

_MAX_MARK_COUNT: Final = 12
"""A longer history loses its middle, unless the scenario delivered each message."""
_VERBS: Final = {
    Reaction.UNANSWERED: "did not answer",
    Reaction.NO_VOTE: "did not vote on",
    Reaction.DECIDED: "sent the chosen value for",
}


@dataclass(slots=True)
class _History:
    """The marks of one acceptor. A series of slots with the same outcome shares one mark."""

    marks: list[str] = field(default_factory=list)
    _series: list[ArrivedRequest] = field(default_factory=list)

    def add_mark(self, mark: str) -> None:
        self._series = []
        self.marks.append(mark)

    def add_request(self, request: ArrivedRequest) -> None:
        if self._series and _continues(self._series[-1], request):
            self.marks.pop()
        else:
            self._series = []
        self._series.append(request)
        self.marks.append(_mark(self._series[0].arrival, request))


def histories(events: Sequence[Event], members: Sequence[str], *, is_manual: bool) -> list[str]:
    """Describe each member, given the events of one instance or of a Multi-Paxos run."""
    requests = requests_of(events)
    by_node = {node: _History() for node in members}
    for event in events:
        history = by_node.get(event["node"])
        if history and (request := requests.get(event_id_of(event))):
            history.add_request(request)
        elif history and history.marks and event["event"] == "node_started":
            history.add_mark("restarted")
        elif event["event"] == "fault_applied" and event["detail"].get("fault") in LOST_DISKS:
            for node in by_node.keys() & event["targets"]:
                by_node[node].add_mark(LOST_DISKS[event["detail"]["fault"]])
        elif event["event"] == "disk_changed" and event["of"] in by_node:
            marks = {"new": "got a new disk", "restored": "got its other disk back"}
            if event["change"] in marks:
                by_node[event["of"]].add_mark(marks[event["change"]])
    return [_text(history.marks, is_manual=is_manual) for history in by_node.values()]


def _continues(last: ArrivedRequest, request: ArrivedRequest) -> bool:
    """Return whether a request is like the last one, but for the next slot."""
    return (
        not (last.is_prepare or request.is_prepare)
        and (last.outcome, last.arrival["ballot"]) == (request.outcome, request.arrival["ballot"])
        and request.arrival.get("slot") == last.arrival.get("slot", 0) + 1
    )


def _mark(first: Event, request: ArrivedRequest) -> str:
    arrival = request.arrival
    if request.outcome is Reaction.PROMISED:
        return f"promised {arrival['ballot']}"
    if request.is_prepare:
        contents = f"({arrival['ballot']})"
    elif "slot" in arrival:
        contents = f"({arrival['ballot']}, {slot_range(first['slot'], arrival['slot'])})"
    else:
        contents = proposal_text(arrival)
    if request.outcome is Reaction.ACCEPTED:
        return f"accepted {contents}"
    verb = _VERBS.get(request.outcome, request.outcome)
    return f"{verb} {'Prepare' if request.is_prepare else 'Accept'}{contents}"


def _text(marks: list[str], *, is_manual: bool) -> str:
    if len(marks) > _MAX_MARK_COUNT + 1 and not is_manual:
        half = _MAX_MARK_COUNT // 2
        marks = [*marks[:half], f"({len(marks) - 2 * half:,} more)", *marks[-half:]]
    return " → ".join(marks) or "no request arrived"
