"""A recorded run as Markdown slides: its messages, what the acceptors did, and the results."""

import sys
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from orchestrator.console.fault_phases import FaultPhases
from orchestrator.console.flow import Flow, message_row
from orchestrator.console.flow_text import shortened
from orchestrator.console.multi.facts import Facts
from orchestrator.console.multi.table import log_table
from orchestrator.console.multi.texts import message_text
from orchestrator.console.multi.transcript import shown_rows
from orchestrator.console.reporters import SCREEN
from orchestrator.console.rows import Row
from orchestrator.console.slides.acceptor_table import histories
from orchestrator.console.slides.arrivals import Arrivals
from orchestrator.console.slides.markup import markdown_table, markdown_text
from orchestrator.console.slides.mermaid import SequenceDiagrams
from orchestrator.results.flow_options import FlowOptions
from orchestrator.results.writer import ALL_STEPS
from paxos.checker import Verdict
from paxos.events import Event, event_id_of
from paxos.events.rules import rule_label
from paxos.protocols import ProtocolName

_MAX_INSTANCE_COUNT: Final = 20
_SLIDE_BREAK: Final = "\n\n---\n\n"
_HISTORY_HEADING: Final = ("Acceptor", "In order of arrival")


@dataclass(frozen=True, slots=True)
class _Contents:
    """The part of the output that depends on the protocol. Each table gets a slide."""

    rows: list[Row]
    tables: list[str]
    omissions: list[str]


def markdown_of(events: Sequence[Event], verdict: Verdict, options: FlowOptions) -> str:
    """Describe a run, given its events in merged order."""
    violations = verdict.violations[:1]
    required = {*options.events, *(event_id_of(violation.at) for violation in violations)}
    describe = _multi_contents if verdict.protocol == ProtocolName.MULTI else _single_contents
    contents = describe(events, verdict, options, required)
    results = [markdown_text(f"Violated: {rule_label(v.rule)}. {v.sentence}") for v in violations]
    results += [*_expectations(verdict), *contents.omissions]
    slides = [
        *SequenceDiagrams(contents.rows, verdict.members).slides(),
        *contents.tables,
        "\n\n".join(results),
    ]
    title = markdown_text(verdict.title or verdict.run or "A run of Paxos")
    return f"# {title}{_SLIDE_BREAK}{_SLIDE_BREAK.join(filter(None, slides))}"


def _row_limit(options: FlowOptions) -> int:
    # With manual delivery, each message is part of the trace that the author wrote.
    return sys.maxsize if options.manual else SCREEN


def _single_contents(
    events: Sequence[Event], verdict: Verdict, options: FlowOptions, required: Collection[str]
) -> _Contents:
    active = (e for e in events if e["event"] == "propose_invoked" or "ballot" in e)
    used = verdict.chosen.keys() & {event.get("instance") for event in active}
    wanted = sorted(used.intersection(options.instances or used) or sorted(used)[:1])
    instances = {*wanted[:_MAX_INSTANCE_COUNT], *(v.instance for v in verdict.violations[:1])}
    arranged = _of_instances(FaultPhases().arrange(events), instances)
    flow = Flow(arranged, instances, required, is_manual=options.manual)
    flow_rows = shortened(flow, _row_limit(options))
    rows = Arrivals(flow_rows, arranged, _single_text, is_manual=options.manual).rows()
    tables = []
    for instance in flow.instances:
        own = _of_instances(arranged, {instance})
        disks = {node: state for state, nodes in flow.disks(instance).items() for node in nodes}
        marks = histories(own, flow.members, is_manual=options.manual)
        cells = [(node, text, disks[node]) for node, text in zip(flow.members, marks, strict=True)]
        heading = f"On disk at the end{f', instance {instance}' * (len(instances) > 1)}"
        tables.append(markdown_table((*_HISTORY_HEADING, heading), cells))
    omissions = _hidden_messages(rows, flow.message_count)
    if other_count := len(used - instances):
        omissions.insert(0, f"Not shown: {other_count:,} of {len(used):,} instances.")
    return _Contents(rows, tables, omissions)


def _of_instances(events: Sequence[Event], instances: Collection[int]) -> list[Event]:
    return [event for event in events if "instance" not in event or event["instance"] in instances]


def _single_text(event: Event, _kind: str) -> str | None:
    # Learned and Status have no ballot, and the terminal does not list them either.
    return message_row(event, "", "").text if "ballot" in event else None


def _multi_contents(
    events: Sequence[Event], verdict: Verdict, options: FlowOptions, required: Collection[str]
) -> _Contents:
    facts = Facts(events)
    flow_rows = shown_rows(events, facts, required, _row_limit(options), is_manual=options.manual)
    rows = Arrivals(
        flow_rows,
        FaultPhases().arrange(events),
        lambda event, kind: message_text(event, kind, facts),
        is_manual=options.manual,
    ).rows()
    marks = histories(events, facts.members, is_manual=options.manual)
    slots, sentences = log_table(events, facts, is_safe=not verdict.violations)
    log = [markdown_table(("Slot", "Batch", *facts.members), slots)] if slots else []
    tables = [
        markdown_table(_HISTORY_HEADING, list(zip(facts.members, marks, strict=True))),
        "\n\n".join([*log, *map(markdown_text, sentences)]),
    ]
    return _Contents(rows, tables, _hidden_messages(rows, len(facts.sent)))


def _hidden_messages(rows: Sequence[Row], sent_count: int) -> list[str]:
    hidden_count = sent_count - len({name for row in rows for name in row.messages})
    return [f"Not shown: {hidden_count:,} of {sent_count:,} messages."] if hidden_count else []


def _expectations(verdict: Verdict) -> Iterator[str]:
    """Yield a list of the expectations that were met, and one of the others."""
    met = [e for e in verdict.expectations if e["met"] and e["expectation"] != ALL_STEPS]
    unmet = [e for e in verdict.expectations if not e["met"]]
    for heading, expectations in (("were met", met), ("were not met", unmet)):
        if expectations:
            yield f"These expectations {heading}:"
            yield "\n".join(f"- {markdown_text(e['expectation'])}" for e in expectations)
