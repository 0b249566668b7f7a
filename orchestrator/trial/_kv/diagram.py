"""The rows of a failure's space-time diagram: which messages it shows, folds and highlights."""

import bisect
import contextlib
from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any, Final

from orchestrator.trial._kv import contents
from orchestrator.trial._kv.contents import Content
from orchestrator.trial._kv.journal import CLIENT, Entry
from paxos.checker._registers import Fault, Operation, Violation

ROW_LIMIT_COUNT: Final = 1500
_EARLIER_FAULT_COUNT: Final = 4
_REACTION_LIMIT_NS: Final = 100_000_000


@dataclass(eq=False)
class Row:
    """A fault, a gap, or a message and its repeats.

    Attributes:
        kind: ``fault``, ``repair`` or ``gap``; ``held`` where a held message is sent; or else how
            the message ended: ``request``, ``reply``, ``delivered``, ``lost`` or ``in-flight``.
        text: the sentence of a row without messages.
        step: its number in the account, or 0.
        relation: how the message relates to the writes of the account, if it does.
        is_rival: whether it proposes something else for the slot of such a write.
        newer: the higher ballot that the receiver had sent before this message arrived, unless the
            receiver refused the message.
        sequel: the type of a related message that the receiver sent right afterwards, if any.
        origins: the rows at which the held ones among its messages were sent.
    """

    at_ns: int
    kind: str
    text: str = ""
    entries: list[Entry] = field(default_factory=list)
    content: Content | None = None
    step: int = 0
    relation: str = ""
    is_rival: bool = False
    newer: str = ""
    sequel: str = ""
    origins: list["Row"] = field(default_factory=list)


def step_time_ns(step: Operation | Fault) -> int:
    """Return when a step of an account began."""
    return step.at if isinstance(step, Fault) else step.start


def rows_of(entries: Iterable[Entry], faults: Sequence[Fault], violation: Violation) -> list[Row]:
    """Return the rows from somewhat before the account's first operation until its last answer."""
    start_ns = _start_ns(faults, violation.operations[0].start)
    end_ns = max(one.end or one.start for one in violation.operations)
    steps: dict[Hashable, int] = {}
    writes: dict[str, int] = {}
    for number, step in enumerate(violation.steps, 1):
        if isinstance(step, Fault):
            steps[step] = number
        else:
            steps["request", step.start] = steps["reply", step.end] = number
            writes |= {} if step.f == "read" else {str(step.value): number}
    read = {
        one: contents.read(one.line, str(violation.key), frozenset(writes))
        for one in entries
        if one.sent_ns <= end_ns and (one.ended_ns or one.sent_ns) >= start_ns
        if one.sent_ns >= start_ns or one.event == "delivered"
    }
    rows = [
        Row(one.at, "repair" if one.is_repair else "fault", one.text, step=steps.get(one, 0))
        for one in faults
        if start_ns <= one.at <= end_ns or one in steps
    ]
    refused = _refused(read)
    (relations, rivals), newer = _relations(read, writes), _newer_ballots(read)
    sequels = _sequels(read, relations)
    for one, content in read.items():
        shared: dict[str, Any] = {"content": content, "relation": relations.get(one, "")}
        origins = [Row(one.sent_ns, "held", entries=[one], **shared)] if one.was_held else []
        rows += origins
        at_ns = one.ended_ns or one.sent_ns
        if not one.was_held or (one.event == "delivered" and at_ns <= end_ns):
            shared["step"] = steps.get((one.event, at_ns), 0)
            if one not in refused:
                shared |= {"newer": newer.get(one, ""), "sequel": sequels.get(one, "")}
                shared["is_rival"] = one in rivals
            rows.append(Row(at_ns, one.event or "in-flight", "", [one], origins=origins, **shared))
    return _limited(_folded(sorted(rows, key=lambda row: row.at_ns)))


def _start_ns(faults: Sequence[Fault], first_ns: int) -> int:
    """Go back a few faults and then to a repair, because the cause precedes the operations."""
    earlier = [one for one in faults if one.at < first_ns][: 1 - _EARLIER_FAULT_COUNT]
    return max((one.at for one in earlier if one.is_repair), default=0)


def _relations(
    read: dict[Entry, Content], writes: dict[str, int]
) -> tuple[dict[Entry, str], set[Entry]]:
    """Find the messages that carry a write of the account, or name the slot of such a message.

    Also return those among them that propose something else for that slot.
    """
    found = {
        entry: f"carries the write of step {min(writes[value] for value in content.values)}"
        for entry, content in read.items()
        if content.values and CLIENT not in (entry.sender, entry.dest)
    }
    # Only a broadcast proposes a write for its slot. In a Promise, the slot may mean another.
    links = {(one.sender, one.dest, read[one]) for one in found if read[one].slot}
    counts = Counter((sender, content) for sender, _, content in links)
    proposals = [content for (_, content), count in counts.items() if count > 1]
    steps = {one.slot: min(writes[value] for value in one.values) for one in proposals}
    kinds = {one.kind for one in proposals}
    rivals: set[Entry] = set()
    for entry, content in read.items():
        if content.slot in steps and entry not in found:
            found[entry] = f"has the slot of step {steps[content.slot]}"
            if content.kind in kinds:
                found[entry] += ", but not its write"
                rivals.add(entry)
    return found, rivals


def _refused(read: dict[Entry, Content]) -> set[Entry]:
    """Find the deliveries after which the receiver's next message to the sender was a Nack."""
    unanswered: dict[tuple[str, str], list[Entry]] = {}
    found: set[Entry] = set()
    for _, arrives, one in _events(read):
        if arrives:
            unanswered.setdefault((one.dest, one.sender), []).append(one)
        elif (earlier := unanswered.pop((one.sender, one.dest), None)) and read[one].is_refusal:
            found.update(earlier)
    return found


def _newer_ballots(read: dict[Entry, Content]) -> dict[Entry, str]:
    """Find the messages that arrived after their receiver had sent a higher ballot."""
    highest: dict[tuple[str, str], tuple[list[Any], str]] = {}
    found: dict[Entry, str] = {}
    for _, arrives, one in _events(read):
        if ballot := read[one].ballot:
            place = one.dest if arrives else one.sender, ballot[0]
            # A program's ballots may be of types that have no order.
            with contextlib.suppress(TypeError):
                if place in highest and ballot[1] < highest[place][0]:
                    found |= {one: highest[place][1]} if arrives else {}
                elif not arrives:
                    highest[place] = ballot[1], f"{read[one].kind} {read[one].state[0]}"
    return found


def _sequels(read: dict[Entry, Content], related: dict[Entry, str]) -> dict[Entry, str]:
    """Find the deliveries to which a node probably reacted with a new kind of related message."""
    latest: dict[str, list[Entry]] = {}
    have_sent: set[str] = set()
    known: set[Hashable] = set()
    found: dict[Entry, str] = {}
    for at_ns, arrives, one in _events(read):
        if arrives:
            if one.dest in have_sent:
                have_sent.remove(one.dest)
                latest.pop(one.dest, None)
            latest.setdefault(one.dest, []).extend([one] if read[one].ballot else [])
            continue
        have_sent.add(one.sender)
        if one in related and (kind := (one.sender, read[one].kind, read[one].state)) not in known:
            known.add(kind)
            batch = latest.pop(one.sender, [])
            batch = [x for x in batch if read[x].ballot == read[one].ballot] or batch
            for cause in [x for x in batch if x in related] or batch:
                if at_ns - (cause.ended_ns or 0) < _REACTION_LIMIT_NS:
                    found[cause] = read[one].kind
    return found


def _events(entries: Collection[Entry]) -> list[tuple[int, bool, Entry]]:
    """Return each sending and each delivery, with its time and whether it is a delivery."""
    events = [(one.sent_ns, False, one) for one in entries]
    events += [(one.ended_ns or 0, True, one) for one in entries if one.event == "delivered"]
    return sorted(events, key=lambda event: event[:2])


def _folded(rows: list[Row]) -> list[Row]:
    """Add each message to an earlier row of the same link, type, ballot and fate.

    No message is moved up past a fault, a step, or the first message of some kind that one of its
    two nodes received, because that order may be the cause of the failure.
    """
    kept: list[Row] = []
    open_rows: dict[Hashable, Row] = {}
    known: set[Hashable] = set()
    folded_into: dict[Row, Row] = {}
    for row in rows:
        row.origins = [folded_into.get(one, one) for one in row.origins]
        if row.step or not row.content:
            open_rows.clear()
            kept.append(row)
            continue
        entry, content = row.entries[0], row.content
        kind = entry.sender, entry.dest, content.kind, content.state
        key = kind, row.kind, entry.was_held, entry.event, row.newer, row.relation, row.sequel
        if first := open_rows.get(key):
            first.entries.append(entry)
            first.origins += [one for one in row.origins if one not in first.origins]
            folded_into[row] = first
            continue
        if row.kind == "delivered" and kind not in known:
            known.add(kind)
            open_rows = {
                other: one
                for other, one in list(open_rows.items())[-ROW_LIMIT_COUNT // 10 :]
                if one.kind != "delivered"
                or entry.dest not in (one.entries[0].sender, one.entries[0].dest)
            }
        open_rows[key] = row
        kept.append(row)
    return kept


def _limited(rows: list[Row]) -> list[Row]:
    """Keep the rows that are nearest to the account's, and put a gap in place of the others."""
    anchors = [at for at, row in enumerate(rows) if row.step or row.relation] or [len(rows)]

    def rank(at: int) -> tuple[bool, int]:
        after = bisect.bisect_left(anchors, at)
        return not rows[at].step, min(abs(at - x) for x in anchors[max(0, after - 1) : after + 1])

    kept: list[Row] = []
    previous = -1
    for at in [*sorted(sorted(range(len(rows)), key=rank)[:ROW_LIMIT_COUNT]), len(rows)]:
        if gap_count := at - previous - 1:
            text = f"[{gap_count:,} rows not shown; see messages.log]"
            kept.append(Row(rows[previous + 1].at_ns, "gap", text))
        kept += rows[at : at + 1]
        previous = at
    return kept
