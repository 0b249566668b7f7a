"""The message flow of a run as text: shortened if necessary, with a heading for each instance."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import Final

from rich.text import Text

from orchestrator.console.fault_phases import FaultPhases
from orchestrator.console.flow import Flow
from orchestrator.console.rows import Kind, Row, names, unprinted, with_brief_faults
from orchestrator.utils.wrapping import wrapped
from paxos.checker import merge
from paxos.events import Event, event_id_of
from paxos.scenario import Scenario
from paxos.scenario.pattern import IndexedEvents

_INDENT: Final = "  "
_ENDPOINTS_WIDTH: Final = 18
"""Room for ``n1 ← n1 n2 n3 n4`` and a gap."""
_TEXT_WIDTH: Final = 33
STYLES: Final = {Kind.STEP: "bold", Kind.FAULT: "yellow", Kind.CHOSEN: "green"}

_BallotOfInstance = tuple[int | None, str | None]


@dataclass(frozen=True, slots=True)
class Transcript:
    """A run as it is printed.

    Attributes:
        shown: the IDs of the log events that the text shows.
        hidden_count: the number of protocol messages that it does not show.
    """

    text: list[Text]
    shown: set[str]
    hidden_count: int


def required_events(scenario: Scenario, events: Sequence[Event]) -> list[tuple[Event, ...] | None]:
    """Return the events that match each ``show`` entry of a scenario, or ``None`` for no match."""
    log_events = IndexedEvents(_named_instances(events))
    log_events.extend(events)
    return [log_events.find(patterns) for patterns in scenario.show]


def transcript_of(
    scenario: Scenario,
    events: Sequence[Event],
    row_limit: int,
    width: int,
    *,
    evidence: Iterable[Event] = (),
    ascii_only: bool = False,
    is_at_stop: bool = False,
) -> Transcript:
    """Describe a run: its message flow, and then what the acceptors have on disk.

    Args:
        events: all events of the run, in any order.
        row_limit: the number of rows above which whole ballots are left out.
        evidence: further events that must be shown, such as those that violate a rule.
        is_at_stop: the run waits at a stop, which shows the disks itself. The text always begins
            after the previous stop, unless there is evidence to show.
    """
    events = merge(events)
    required = {
        event_id_of(e) for matches in required_events(scenario, events) for e in matches or ()
    }
    evidence_ids = set(map(event_id_of, evidence))
    required |= evidence_ids
    used = {event["instance"] for event in events if event["event"] == "propose_invoked"}
    instances = shown_instances(scenario, events)
    flow = Flow(FaultPhases().arrange(events), instances, required, is_manual=scenario.manual)
    rows = shortened(flow, row_limit)
    new_rows = rows if evidence_ids else unprinted(rows, events, is_at_stop=is_at_stop)
    text = list(_flow_text(flow, new_rows, width, ascii_only=ascii_only))
    if not is_at_stop:
        text += _disks_text(flow, width)
    if others := len(used - instances):
        text += sentence_text(
            f"{others} more instances were only measured, and are not shown.", width
        )
    hidden_count = flow.message_count - len({name for row in rows for name in row.messages})
    return Transcript(text, {name for row in rows for name in row.events}, hidden_count)


def shown_instances(scenario: Scenario, events: Sequence[Event]) -> set[int]:
    """Return the instances whose messages and disks are printed."""
    used = {event["instance"] for event in events if event["event"] == "propose_invoked"}
    scenario_instances = {_named_instances(events).get(name) for name in scenario.instances}
    # A `measure` step uses many instances of its own. At most one serves as an example.
    return used & scenario_instances or set(sorted(used)[:1])


def _named_instances(events: Sequence[Event]) -> dict[str, int]:
    return next((event["instances"] for event in events if event["event"] == "run_started"), {})


def shortened(flow: Flow, row_limit: int) -> list[Row]:
    """Leave out whole ballots, the later ones first, and put a note in their place.

    Three kinds of ballot always stay: each proposer's first ballot, a ballot in which a value was
    chosen, and a ballot with an event that must be shown. So the result may exceed the limit.
    """
    rows = with_brief_faults(flow.rows())
    ballots: dict[_BallotOfInstance, list[Row]] = {}
    for row in rows:
        if row.ballot is not None:
            ballots.setdefault((row.instance, row.ballot), []).append(row)
    first_ballots = {(key[0], str(key[1]).partition(".")[2]): key for key in reversed(ballots)}
    left_out: set[_BallotOfInstance] = set()
    excess = len(rows) - row_limit
    for key, ballot_rows in reversed(ballots.items()):
        is_needed = key in first_ballots.values() or any(
            row.kind is Kind.CHOSEN or not row.events.isdisjoint(flow.required)
            for row in ballot_rows
        )
        if excess > 0 and not is_needed:
            left_out.add(key)
            excess -= len(ballot_rows)
    # The first row of a ballot that is left out becomes the note; its other rows vanish.
    starts = {ballots[key][0] for key in left_out}
    rows = [row for row in rows if row in starts or (row.instance, row.ballot) not in left_out]
    kept: list[Row] = []
    for (is_gap, instance), run in groupby(rows, lambda row: (row in starts, row.instance)):
        group = list(run)
        kept += [_omission_note([str(row.ballot) for row in group], instance)] if is_gap else group
    return kept


def _omission_note(ballots: Sequence[str], instance: int | None) -> Row:
    ballot_range = f"{len(ballots)} ballots, {ballots[0]} to {ballots[-1]}"
    text = f"[not shown: {ballot_range if len(ballots) > 1 else f'ballot {ballots[0]}'}]"
    return Row(Kind.NOTE, text, instance)


def _flow_text(flow: Flow, rows: Sequence[Row], width: int, *, ascii_only: bool) -> Iterator[Text]:
    current = None
    seen = set()
    for index, row in enumerate(rows):
        instance = _instance_at(rows, index, is_first=current is None)
        if instance not in {None, current}:
            if current is not None:
                yield Text()
            yield Text(f"Instance {instance}{', continued' * (instance in seen)}", "bold cyan")
            current = instance
            seen.add(instance)
        style = STYLES.get(row.kind, "")
        if row.kind is Kind.STEP:
            yield from (Text(line, style) for line in wrapped(row.text, width, "> ", _INDENT))
        elif row.hub:
            yield from message_text(row, flow.members, width, ascii_only=ascii_only)
        else:
            subject = f"{names(row.peers)} " if row.peers else ""
            yield from sentence_text(subject + row.text, width, style)


def _instance_at(rows: Sequence[Row], index: int, *, is_first: bool) -> int | None:
    """Return a row's instance. For a step's heading, use the instance of the rows below it."""
    if rows[index].kind is not Kind.STEP and not is_first:
        return rows[index].instance
    for offset, row in enumerate(rows[index:]):
        if row.instance is not None:
            return row.instance
        if offset and row.kind is Kind.STEP and not is_first:
            break
    return None


def message_text(row: Row, members: list[str], width: int, *, ascii_only: bool) -> Iterator[Text]:
    """Yield the lines of a row that shows messages."""
    arrow = (("->", "<-") if ascii_only else ("→", "←"))[row.is_reply]
    endpoints = f"{row.hub} {arrow} {'all' if row.peers == set(members) else names(row.peers)}"
    remarks = f"[{remarks_text(row)}]" if row.remarks else ""
    start = f"{_INDENT}{endpoints:<{_ENDPOINTS_WIDTH - 2}}  "
    hanging_indent = " " * min(len(_INDENT) + _ENDPOINTS_WIDTH, width // 3)
    *leading_lines, last = wrapped(row.text, width, start, hanging_indent)
    yield from map(Text, leading_lines)
    style = STYLES.get(row.kind, "dim")
    for column in (len(start) + _TEXT_WIDTH, 0):
        padded = f"{last}  ".ljust(column) if remarks else last
        if not remarks or len(padded) + len(remarks) <= width:
            yield Text.assemble(padded, (remarks, style))
            return
    yield Text(last)
    yield from (Text(line, style) for line in wrapped(remarks, width, hanging_indent))


def remarks_text(row: Row) -> str:
    """Return the remarks of a row, each with the peers that it concerns."""
    return "; ".join(_remark(row, remark, peers) for remark, peers in row.remarks.items())


def _remark(row: Row, remark: str, peers: set[str]) -> str:
    if peers and "{peers}" in remark:
        return remark.format(peers=names(peers))
    return f"{remark} for {names(peers)}" if peers and peers != row.peers else remark


def _disks_text(flow: Flow, width: int) -> Iterator[Text]:
    disks = {instance: flow.disks(instance) for instance in flow.instances}
    for instance, states in disks.items():
        yield Text(f"On disk at the end{f', instance {instance}' * (len(disks) > 1)}", "bold cyan")
        yield from disk_rows(states, width)


def disk_rows(states: dict[str, list[str]], width: int) -> Iterator[Text]:
    """Yield each acceptor state beside the nodes that have it."""
    for state, nodes in states.items():
        start = f"{_INDENT}{names(nodes):<{_ENDPOINTS_WIDTH - 2}}  "
        yield from map(Text, wrapped(state, width, start, _INDENT * 2))


def sentence_text(text: str, width: int, style: str = "") -> list[Text]:
    """Return a sentence as indented, wrapped lines."""
    return [Text(line, style) for line in wrapped(text, width, _INDENT, _INDENT * 2)]
