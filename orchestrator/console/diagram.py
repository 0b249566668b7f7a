"""A recorded run as Markdown for a slide: its message flow, and what the acceptors hold."""

from collections.abc import Iterator, Sequence
from itertools import accumulate
from typing import Final

from orchestrator.console.fault_phases import FaultPhases
from orchestrator.console.flow import Flow
from orchestrator.console.flow_text import shortened
from orchestrator.console.markup import markdown_table, markdown_text
from orchestrator.console.mermaid import SequenceDiagrams
from orchestrator.console.multi.facts import Facts
from orchestrator.console.multi.table import log_table
from orchestrator.console.multi.transcript import shown_rows
from orchestrator.console.reporters import SCREEN
from orchestrator.console.rows import Row, names
from orchestrator.results.flow_options import FlowOptions
from paxos.checker import Verdict
from paxos.events import Event, event_id_of
from paxos.events.rules import rule_label
from paxos.protocols import MULTI

_MAX_INSTANCE_COUNT: Final = 20
_TURNING_POINTS: Final = frozenset({"step_started", "fault_applied", "propose_invoked"})


def markdown_of(events: Sequence[Event], verdict: Verdict, options: FlowOptions) -> str:
    """Describe a run, given its events in merged order."""
    violations = verdict.violations[:1]
    required = {*options.events, *(event_id_of(violation.at) for violation in violations)}
    rows: Sequence[Row]
    if verdict.protocol == MULTI.name:
        facts = Facts(events)
        rows = shown_rows(events, facts, required, SCREEN, is_manual=options.manual)
        sent_count = len(facts.sent)
        tables = list(_log_blocks(events, facts, is_safe=not violations))
    else:
        active = (e for e in events if e["event"] == "propose_invoked" or "ballot" in e)
        used = verdict.chosen.keys() & {event.get("instance") for event in active}
        instances = sorted(used.intersection(options.instances or used) or sorted(used)[:1])
        instances = instances[:_MAX_INSTANCE_COUNT] + [v.instance for v in violations]
        arranged = FaultPhases().arrange(events)
        flow = Flow(arranged, set(instances), required, is_manual=options.manual)
        rows = shortened(flow, SCREEN)
        if options.manual:
            _mark_late_requests(rows, events)
        sent_count = flow.message_count
        tables = [_disk_table(flow, instance) for instance in flow.instances]
        if other_count := len(used.difference(instances)):
            tables.append(f"Not shown: {other_count:,} of {len(used):,} instances.")
    diagrams = list(SequenceDiagrams(rows, verdict.members, events).blocks())
    blocks = [f"# {markdown_text(verdict.title or verdict.run or 'A run of Paxos')}"]
    for number, diagram in enumerate(diagrams, 1):
        blocks += [f"Part {number} of {len(diagrams)}"] * (len(diagrams) > 1) + [diagram]
    blocks += tables
    blocks += (markdown_text(f"Violated: {rule_label(v.rule)}. {v.sentence}") for v in violations)
    if hidden_count := sent_count - len({name for row in rows for name in row.messages}):
        blocks.append(f"Not shown: {hidden_count:,} of {sent_count:,} messages.")
    return "\n\n".join(blocks)


def _mark_late_requests(rows: Sequence[Row], events: Sequence[Event]) -> None:
    """Remark on requests that a caption, fault or proposal overtakes; an arrow looks instant."""
    steps = accumulate(event["event"] in _TURNING_POINTS for event in events)
    step_of = dict(zip(map(event_id_of, events), steps, strict=True))
    late = {
        event["cause"]: event["node"]
        for event in events
        if event["event"] in {"prepare_received", "accept_received"}
        and step_of.get(event.get("cause", "")) not in {None, step_of[event_id_of(event)]}
    }
    for row in rows:
        for name in row.messages & late.keys():
            row.remarks.setdefault("reached {peers} later", set()).add(late[name])


def _disk_table(flow: Flow, instance: int) -> str:
    heading = f"On disk at the end{f', instance {instance}' * (len(flow.instances) > 1)}"
    rows = [(names(nodes), state) for state, nodes in flow.disks(instance).items()]
    return markdown_table(("Acceptors", heading), rows)


def _log_blocks(events: Sequence[Event], facts: Facts, *, is_safe: bool) -> Iterator[str]:
    rows, sentences = log_table(events, facts, is_safe=is_safe)
    if rows:
        yield markdown_table(("Slot", "Batch", *facts.members), rows)
    yield from map(markdown_text, sentences)
