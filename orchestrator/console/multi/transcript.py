"""The text of a Multi-Paxos run: its message flow, shortened if necessary, and its closing table."""

from collections.abc import Collection, Iterable, Iterator, Sequence

from rich.text import Text

from orchestrator.console.fault_phases import FaultPhases
from orchestrator.console.flow_text import (
    STYLES,
    Transcript,
    message_text,
    required_events,
    sentence_text,
)
from orchestrator.console.multi.facts import Facts
from orchestrator.console.multi.flow import MultiFlow, SlotRow
from orchestrator.console.multi.table import closing_table
from orchestrator.console.rows import Kind, names, unprinted, with_brief_faults
from orchestrator.utils.wrapping import wrapped
from paxos.checker import merge
from paxos.events import Event, event_id_of
from paxos.events.multi.slots import slot_name
from paxos.scenario import Scenario


def multi_transcript_of(
    scenario: Scenario,
    events: Sequence[Event],
    row_limit: int,
    width: int,
    *,
    evidence: Iterable[Event] = (),
    ascii_only: bool = False,
    is_at_stop: bool = False,
) -> Transcript:
    """Describe a run. The arguments are those of ``transcript_of`` for single-decree Paxos."""
    events = merge(events)
    required = {
        event_id_of(e) for matches in required_events(scenario, events) for e in matches or ()
    }
    evidence_ids = set(map(event_id_of, evidence))
    required |= evidence_ids
    facts = Facts(events)
    rows = shown_rows(events, facts, required, row_limit, is_manual=scenario.manual)
    new_rows = rows if evidence_ids else unprinted(rows, events, is_at_stop=is_at_stop)
    text = [
        line for row in new_rows for line in _text(row, facts.members, width, ascii_only=ascii_only)
    ]
    if not is_at_stop:
        text += closing_table(events, facts, width, is_safe=not evidence_ids)
    hidden_count = len(facts.sent.keys() - {name for row in rows for name in row.messages})
    return Transcript(text, {name for row in rows for name in row.events}, hidden_count)


def shown_rows(
    events: Sequence[Event],
    facts: Facts,
    required: Collection[str],
    row_limit: int,
    *,
    is_manual: bool = False,
) -> list[SlotRow]:
    """Return the rows of a run, shortened if there are more than ``row_limit``."""
    flow = MultiFlow(FaultPhases().arrange(events), facts, required, is_manual=is_manual)
    return _shortened(with_brief_faults(flow.rows()), row_limit, required)


def _shortened(rows: list[SlotRow], row_limit: int, required: Collection[str]) -> list[SlotRow]:
    """Leave out phase 2 of uneventful slots, highest slot first, and mark the first omission.

    Elections, faults and the clients' results stay, so the result may exceed the limit.
    """
    slots: dict[int, list[SlotRow]] = {}
    for row in rows:
        if row.slot is not None:
            slots.setdefault(row.slot, []).append(row)
    left_out: set[int | None] = set()
    excess = len(rows) - row_limit
    for slot in sorted(slots, reverse=True)[:-1]:
        is_eventful = any(
            not row.events.isdisjoint(required) or (row.remarks and row.kind is not Kind.CHOSEN)
            for row in slots[slot]
        )
        if excess > 0 and not is_eventful:
            left_out.add(slot)
            excess -= len(slots[slot])
    first = next((row for row in rows if row.slot in left_out), None)
    if first is None:
        return rows
    slots_text = (
        f"slot {slot_name(first.slot or 0)}"
        if len(left_out) == 1
        else f"{len(left_out)} slots from here on"
    )
    note = SlotRow(Kind.NOTE, f"[not shown: phase 2 of {slots_text}]")
    return [
        note if row is first else row for row in rows if row is first or row.slot not in left_out
    ]


def _text(row: SlotRow, members: list[str], width: int, *, ascii_only: bool) -> Iterator[Text]:
    style = STYLES.get(row.kind, "")
    if row.kind is Kind.STEP:
        yield from (Text(line, style) for line in wrapped(row.text, width, "> ", "  "))
    elif row.hub:
        yield from message_text(row, members, width, ascii_only=ascii_only)
    else:
        yield from sentence_text(f"{names(row.peers)} {row.text}".lstrip(), width, style)
