"""A summary of a run in a few sentences, which ``paxos-lab try`` quotes for a failed check.

The event catalogue gives each sentence a weight, and heavier sentences are selected first. Among
sentences of equal weight, one sentence of every kind is selected before a second of any kind.
The number of sentences of one kind is limited, so proposers that compete for forty ballots do not
crowd out the rest of the run.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Final

from orchestrator.console.milestones import Milestone, milestones_of
from orchestrator.utils.wrapping import wrapped
from paxos.checker import merge
from paxos.events import Event, bundled, event_id_of, narrate, weight_of

_LEARNED_EVENT: Final = "value_learned"
"""Only the first node that learns a value is mentioned."""
_MAX_SENTENCES_PER_KIND: Final = 4
"""The largest number of sentences of one kind."""


@dataclass(frozen=True, slots=True)
class Point:
    """An event that matters for the outcome of a run.

    Attributes:
        step: the heading of the scenario's step in which it happened; may be empty.
        rank: the sort key, which is the negated weight followed by the number of earlier points
            of the same kind. Points with a lower rank are selected first.
    """

    step: str
    text: str
    rank: tuple[int, int]


@dataclass(frozen=True, slots=True)
class Digest:
    """The rows to print, each with whether it is a heading, and how many events did not fit."""

    rows: tuple[tuple[str, bool], ...]
    left_out: int


def digest(
    events: Iterable[Event], instances: Collection[int], line_budget: int, width: int
) -> Digest:
    """Choose the sentences that summarise a run.

    Args:
        events: all events of the run, in any order.
        line_budget: the largest number of lines.
    """
    points = list(_points(events, instances))
    printed: set[int] = set()
    steps: set[str] = set()
    for number in sorted(range(len(points)), key=lambda index: (points[index].rank, index)):
        point = points[number]
        cost = len(_point_lines(point, width))
        if point.step and point.step not in steps:
            cost += len(_heading(point.step, width))
        if cost <= line_budget and point.rank[1] < _MAX_SENTENCES_PER_KIND:
            line_budget -= cost
            printed.add(number)
            steps.add(point.step)
    rows: list[tuple[str, bool]] = []
    step = ""
    for number in sorted(printed):
        point = points[number]
        if point.step != step:
            step = point.step
            rows += [(line, True) for line in _heading(step, width)]
        rows += [(line, False) for line in _point_lines(point, width)]
    return Digest(tuple(rows), len(points) - len(printed))


def _points(events: Iterable[Event], instances: Collection[int]) -> Iterator[Point]:
    step = ""
    learned_values: set[tuple[int, str]] = set()
    counts: Counter[str] = Counter()
    selected = []
    ordered = list(_with_proposals(merge(events)))
    milestones = milestones_of(ordered)
    for event in ordered:
        if event["event"] == "step_started":
            selected.append(event)
        is_foreign = "instance" in event and event["instance"] not in instances
        if is_foreign or not (weight_of(event) or event_id_of(event) in milestones):
            continue
        if event.get("mechanism") == "failpoint":
            # The node's last event already reports this, and names the failpoint.
            continue
        if event["event"] == _LEARNED_EVENT:
            value = (event["instance"], repr(event["value"]))
            if value in learned_values:
                continue
            learned_values.add(value)
        selected.append(event)
    for bundle in bundled(_joined(selected)):
        event = bundle.events[0]
        if event["event"] == "step_started":
            step = narrate(event)
            continue
        milestone = milestones.get(event_id_of(event), Milestone(bundle.text, weight_of(event)))
        kind = f"{event['event']} {event.get('fault')} {event.get('outcome')} {milestone.weight}"
        yield Point(step, milestone.text, (-milestone.weight, counts[kind]))
        counts[kind] += 1


def _with_proposals(events: Sequence[Event]) -> Iterator[Event]:
    """Yield the events, moving each ``propose_received`` up to the step that sent the request."""
    receipts = {
        event["cause"]: event
        for event in events
        if event["event"] == "propose_received" and "cause" in event
    }
    for event in events:
        if event["event"] == "propose_invoked" and event_id_of(event) in receipts:
            yield receipts[event_id_of(event)]
        elif event["event"] != "propose_received" or "cause" not in event:
            yield event


def _joined(events: Iterable[Event]) -> Iterator[Event]:
    """Yield the events, merging consecutive equal faults at several nodes into one."""
    last: Event | None = None
    for event in events:
        if last is not None and _without_target(last) == _without_target(event):
            last = {**last, "targets": [*last["targets"], *event["targets"]]}
            continue
        if last is not None:
            yield last
        last = event
    if last is not None:
        yield last


def _without_target(event: Event) -> tuple[Any, ...]:
    if event["event"] != "fault_applied":
        return (event["node"], event["incarnation"], event["seq"])
    return (event["fault"], event["evidence"])


def _heading(step: str, width: int) -> list[str]:
    return wrapped(step, width, first="> ", later="  ")


def _point_lines(point: Point, width: int) -> list[str]:
    return wrapped(point.text, width, first="    ", later="      ")
