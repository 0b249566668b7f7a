"""Detection of logs from another run, by comparing received messages with their send events.

A receive event names its send event in ``cause``, and within one run both describe the same
message. A file from another run reuses the event IDs for different events, so most of its
references do not match. If all nodes share a clock, its messages may also seem to arrive before
they were sent. A single mismatch does not mark a file as foreign; the rules check that mismatch.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

from paxos.checker.order.keys import Key, key_of, parse_event_id
from paxos.events import Event, event_id_of, logged_value
from paxos.events.messages import FIELDS
from paxos.worlds import WorldName

_SENT: Final[Mapping[str, tuple[str, tuple[str, ...]]]] = {
    "propose_received": ("propose_invoked", ("value",)),
    **{
        f"{kind}_received": (f"{kind}_sent", tuple(fields))
        for kind, fields in FIELDS.items()
        if fields
    },
}
"""For each receive event: its send event, and the fields that must be equal in both."""

# Maps each world (backend) in which all events share one clock to how far that clock may jump
# back during a run. Docker is not listed, because containers may have a different clock from the
# orchestrator.
_CLOCK_SLACK_NS: Final[dict[str, int]] = {WorldName.SIM: 0, WorldName.LOCAL: 1_000_000_000}
_MIN_BAD_REFERENCES: Final = 2


@dataclass(slots=True)
class _ReferenceCounts:
    """Counts of one node's references to another node's events.

    Attributes:
        matching: references that match their send event.
        wrong: references to an event that describes something else.
        early: messages that arrived before they were sent.
        missing: references to a missing event.
        first_mismatch: a description of the first wrong or early reference.
        first_missing: a description of the first reference to a missing event.
    """

    matching: int = 0
    wrong: int = 0
    early: int = 0
    missing: int = 0
    first_mismatch: str = ""
    first_missing: str = ""


def compare_references(
    events: Mapping[str, Sequence[Event]],
    was_read: Callable[[str, Key], bool],
    world: str,
    unexpected_ends: Collection[str] = (),
) -> tuple[dict[str, str], dict[str, str]]:
    """Find the writers whose logs are from a different run than the others.

    Args:
        events: each writer's used events, in its order.
        was_read: returns whether the event with this writer and key was read, used or not.
        world: the world of the run, if known.
        unexpected_ends: writers whose logs do not end where the orchestrator recorded. For these,
            one wrong reference is enough.

    Returns:
        Two mappings from writer to a description of the evidence. The first has the writers
        from another run. The second has the writers that match no other log, but only because
        the referenced events are missing. In that case a log may just be truncated.
    """
    clock_slack_ns = _CLOCK_SLACK_NS.get(world)
    counts = _count_references(events, was_read, clock_slack_ns)
    foreign: dict[str, str] = {}
    while True:
        suspects = {
            node: total
            for node, total in _totals_by_node(counts, foreign).items()
            if total.wrong >= max(_MIN_BAD_REFERENCES, total.matching)
            or (total.wrong and node in unexpected_ends)
            or (total.early and (clock_slack_ns == 0 or total.early * 4 >= total.matching))
        }
        if not suspects:
            break
        node = max(
            suspects,
            key=lambda name: (_suspicious_share(suspects[name]), suspects[name].wrong, name),
        )
        foreign[node] = suspects[node].first_mismatch
    unmatched = {
        node: total.first_missing
        for node, total in _totals_by_node(counts, foreign).items()
        if not total.matching and total.missing >= _MIN_BAD_REFERENCES
    }
    return foreign, unmatched


def _totals_by_node(
    counts_by_pair: Mapping[tuple[str, str], _ReferenceCounts], excluded: Collection[str]
) -> dict[str, _ReferenceCounts]:
    """Sum each node's counts over the references that it makes and that others make to it."""
    sums: dict[str, _ReferenceCounts] = {}
    for pair, counts in counts_by_pair.items():
        if any(node in excluded for node in pair):
            continue
        for node in pair:
            total = sums.setdefault(node, _ReferenceCounts())
            total.matching += counts.matching
            total.wrong += counts.wrong
            total.early += counts.early
            total.missing += counts.missing
            total.first_mismatch = total.first_mismatch or counts.first_mismatch
            total.first_missing = total.first_missing or counts.first_missing
    return sums


def _suspicious_share(counts: _ReferenceCounts) -> float:
    suspicious = counts.wrong + counts.early
    return suspicious / (suspicious + counts.matching)


def _count_references(
    events: Mapping[str, Sequence[Event]],
    was_read: Callable[[str, Key], bool],
    clock_slack_ns: int | None,
) -> dict[tuple[str, str], _ReferenceCounts]:
    """Compare each received message with the event that sent it."""
    sent = {
        node: {key_of(event): event for event in node_events}
        for node, node_events in events.items()
    }
    counts_by_pair: dict[tuple[str, str], _ReferenceCounts] = {}
    for node, node_events in events.items():
        for event in node_events:
            cause = event.get("cause")
            expected_send = _SENT.get(event["event"])
            if cause is None or expected_send is None:
                continue
            sender, key = parse_event_id(cause)
            if sender == node or sender not in sent:
                continue
            counts = counts_by_pair.get((sender, node))
            if counts is None:
                counts = _ReferenceCounts()
                counts_by_pair[sender, node] = counts
            send = sent[sender].get(key)
            if send is None:
                # A missing event proves nothing, because the log may be truncated.
                wrong = was_read(sender, key)
                early = False
            else:
                wrong = not _is_same_message(send, event, node, expected_send)
                early = (
                    clock_slack_ns is not None and send["at_ns"] > event["at_ns"] + clock_slack_ns
                )
            counts.wrong += wrong
            counts.early += early
            if wrong or early:
                problem = "which is a different event" if wrong else "which was written later"
            elif send is None:
                counts.missing += 1
                counts.first_missing = (
                    counts.first_missing
                    or f"{event_id_of(event)} refers to {cause}, which is missing"
                )
                continue
            else:
                counts.matching += 1
                continue
            counts.first_mismatch = (
                counts.first_mismatch or f"{event_id_of(event)} refers to {cause}, {problem}"
            )
    return counts_by_pair


def _is_same_message(
    send: Event, event: Event, node: str, expected_send: tuple[str, tuple[str, ...]]
) -> bool:
    event_type, fields = expected_send
    return (
        send["event"] == event_type
        and send["to"] == node
        and send["instance"] == event["instance"]
        and all(
            send.get(name) == event.get(name) or _logged(send.get(name)) == _logged(event.get(name))
            for name in fields
        )
    )


def _logged(field: Any) -> Any:
    """Normalise a value or pair to its logged form. The orchestrator may not shorten it."""
    if isinstance(field, str):
        return logged_value(field)
    if isinstance(field, dict) and "value" in field:
        return {**field, "value": _logged(field["value"])}
    return field
