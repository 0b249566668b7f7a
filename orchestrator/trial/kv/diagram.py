"""The rows of a space-time diagram: which messages it shows, folds and marks."""

import bisect
import re
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Final

from orchestrator.trial.kv.journal import Entry
from paxos.checker.registers import Fault, Operation, Status, Violation

ROW_LIMIT_COUNT: Final = 1500
PASSED_PERIOD_S: Final = 3
"""How much of a part that passed is shown, from its first successful write on."""
_EARLIER_FAULT_COUNT: Final = 4
_NUMBERING: Final = re.compile(rb'"(?:msg_id|in_reply_to)":\d+|"id":\d+(?=}$)')
"""The numbers in which a repeat of a message may differ."""
_SUCCESS: Final = re.compile(rb'"type":"(?:read|write|cas)_ok"')


@dataclass(frozen=True)
class Focus:
    """An account's steps, the period to show, and the time and name of the message to open at."""

    steps: Sequence[Operation | Fault]
    start_ns: int
    end_ns: int
    opening_ns: int
    opening: str


@dataclass(eq=False)
class DiagramRow:
    """A fault, a gap, or a message and its repeats.

    Attributes:
        kind: ``fault``, ``repair`` or ``gap``; ``held`` where a held message is sent; or else how
            the message ended: ``request``, ``reply``, ``delivered``, ``lost`` or ``in-flight``.
        text: the sentence of a row without messages.
        step: its number in the account, or 0.
        values: the values of the account's writes that the message contains.
        origins: the rows at which the held ones among its messages were sent.
    """

    at_ns: int
    kind: str
    text: str = ""
    entries: list[Entry] = field(default_factory=list)
    step: int = 0
    values: Sequence[str] = ()
    origins: list[DiagramRow] = field(default_factory=list)
    is_opening: bool = False


def step_time_ns(step: Operation | Fault) -> int:
    """Return when a step of an account began."""
    return step.at if isinstance(step, Fault) else step.start


def focus_on(violation: Violation) -> Focus:
    """Show the account's operations, and open at the reply that it turns on."""
    operations = violation.operations
    turning = violation.turning_point
    end_ns = max(op.end or op.start for op in operations)
    name = f"the reply in step {violation.steps.index(turning) + 1}"
    return Focus(violation.steps, operations[0].start, end_ns, turning.end or end_ns, name)


def focus_on_end(request: Operation | None, entries: Sequence[Entry]) -> Focus:
    """Show the end of a run, and open at a request that got no answer, or else at the end."""
    end_ns = entries[-1].sent_ns if entries else 0
    if request:
        return Focus((), request.start, end_ns, request.start, "the first open request")
    return Focus((), end_ns, end_ns, end_ns, "the last message")


def focus_on_start(operations: Sequence[Operation], entries: Sequence[Entry]) -> Focus:
    """Show the oldest messages of the journal, and open at the first successful write among them."""
    first_ns = entries[0].sent_ns
    writes = (op for op in operations if op.may_write and op.status is Status.OK)
    opening_ns = next((op.start for op in writes if op.start >= first_ns), first_ns)
    return Focus((), first_ns, opening_ns + PASSED_PERIOD_S * 10**9, opening_ns, "the first write")


def rows_of(entries: Iterable[Entry], faults: Sequence[Fault], focus: Focus) -> list[DiagramRow]:
    """Return the rows in the order of their times."""
    start_ns, end_ns = _start_ns(faults, focus.start_ns), focus.end_ns
    steps: dict[Hashable, int] = {}
    for number, step in enumerate(focus.steps, 1):
        if isinstance(step, Fault):
            steps[step] = number
        else:
            steps["request", step.start] = number
            steps["reply", step.end] = number
    values = {str(x.value) for x in focus.steps if isinstance(x, Operation) and x.f != "read"}
    wanted = re.compile(rb"(?<!\d)(?:%s)(?!\d)" % "|".join(values or ["(?!)"]).encode())
    rows = [
        DiagramRow(f.at, "repair" if f.is_repair else "fault", f.text, step=steps.get(f, 0))
        for f in faults
        if start_ns <= f.at <= end_ns or f in steps
    ]
    for entry in entries:
        at_ns = entry.ended_ns or entry.sent_ns
        is_early = entry.sent_ns < start_ns and (entry.event != "delivered" or at_ns < start_ns)
        if is_early or entry.sent_ns > end_ns:
            continue
        mentioned = sorted(
            {value.decode() for value in wanted.findall(_NUMBERING.sub(b"", entry.line))}
        )
        origins = (
            [DiagramRow(entry.sent_ns, "held", "", [entry], 0, mentioned)] if entry.was_held else []
        )
        rows += origins
        if not entry.was_held or (entry.event == "delivered" and at_ns <= end_ns):
            step_number = steps.get((entry.event, at_ns), 0)
            rows.append(
                DiagramRow(
                    at_ns, entry.event or "in-flight", "", [entry], step_number, mentioned, origins
                )
            )
    rows.sort(key=lambda row: row.at_ns)
    # The journal may have dropped the message, so take the nearest.
    for row in sorted(rows, key=lambda row: (abs(row.at_ns - focus.opening_ns), not row.step))[:1]:
        row.is_opening = True
    return _limited(_folded(rows))


def _start_ns(faults: Sequence[Fault], first_ns: int) -> int:
    """Go back a few faults and then to a repair, because the cause precedes the operations."""
    earlier = [fault for fault in faults if fault.at < first_ns][: 1 - _EARLIER_FAULT_COUNT]
    return max((fault.at for fault in earlier if fault.is_repair), default=0)


def _folded(rows: list[DiagramRow]) -> list[DiagramRow]:
    """Add each message to an earlier row of the same content, link and fate.

    No message is moved up past a fault, a step, or a message with new content that one of its two
    nodes received, because that order may be the cause of the failure.
    """
    kept: list[DiagramRow] = []
    open_rows: dict[Hashable, DiagramRow] = {}
    known: set[Hashable] = set()
    folded_into: dict[DiagramRow, DiagramRow] = {}
    for row in rows:
        row.origins = [folded_into.get(origin, origin) for origin in row.origins]
        if row.step or row.is_opening or not row.entries:
            open_rows.clear()
            kept.append(row)
            continue
        entry = row.entries[0]
        if row.kind == "reply" and _SUCCESS.search(entry.line):
            # The client's next request is a new operation, even if it looks the same.
            open_rows = {key: other for key, other in open_rows.items() if other.kind != "request"}
            kept.append(row)
            continue
        kind = entry.sender, _NUMBERING.sub(b"", entry.line)
        key = kind, row.kind, entry.was_held, entry.event
        if first := open_rows.get(key):
            first.entries.append(entry)
            first.origins += [origin for origin in row.origins if origin not in first.origins]
            folded_into[row] = first
            continue
        if row.kind == "delivered" and kind not in known:
            known.add(kind)
            open_rows = {
                other: open_row
                for other, open_row in list(open_rows.items())[-ROW_LIMIT_COUNT // 10 :]
                if open_row.kind != "delivered"
                or entry.dest not in (open_row.entries[0].sender, open_row.entries[0].dest)
            }
        open_rows[key] = row
        kept.append(row)
    return kept


def _limited(rows: list[DiagramRow]) -> list[DiagramRow]:
    """Keep the rows that are nearest to the account's, and put a gap in place of the others."""
    anchors = [index for index, row in enumerate(rows) if row.step or row.is_opening] or [0]

    def rank(index: int) -> tuple[bool, int]:
        after = bisect.bisect_left(anchors, index)
        distance = min(abs(index - x) for x in anchors[max(0, after - 1) : after + 1])
        # Messages with a value of the account are kept at a greater distance.
        return bool(distance), distance // (10 if rows[index].values else 1)

    kept: list[DiagramRow] = []
    previous = -1
    for position in [*sorted(sorted(range(len(rows)), key=rank)[:ROW_LIMIT_COUNT]), len(rows)]:
        if gap_count := position - previous - 1:
            text = f"[{gap_count:,} rows not shown; see messages.log]"
            kept.append(DiagramRow(rows[previous + 1].at_ns, "gap", text))
        kept += rows[position : position + 1]
        previous = position
    return kept
