"""Evaluation of a scenario's expectations against the events of a run.

The ``evidence`` texts are written to the log, so they must keep their wording.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

from paxos.events import Event, event_id_of
from paxos.scenario import model as do
from paxos.scenario.end_state import EndState, check_state
from paxos.scenario.multi.actions import Reply
from paxos.scenario.multi.replies import check_reply
from paxos.scenario.pattern import IndexedEvents, sentence


@dataclass(frozen=True, slots=True)
class Finding:
    """The result of checking one expectation or ``must_happen`` entry, with its evidence."""

    expectation: str
    met: bool
    evidence: str


@dataclass(frozen=True, slots=True)
class Run:
    """The facts about a finished run that expectations are checked against.

    Attributes:
        members: the names of the cluster's nodes.
        events: the run's merged events.
        operations: the operation number of each named proposal.
        figures: the statistics of each measured row, by row name and statistic name.
        state: the cluster's state after the last step, if the scenario expects one.
    """

    members: tuple[str, ...]
    events: IndexedEvents
    operations: Mapping[str, int] = field(default_factory=dict)
    figures: Mapping[str, Mapping[str, float | None]] = field(default_factory=dict)
    state: EndState = field(default_factory=EndState)


def check_expectations(scenario: do.Scenario, run: Run) -> list[Finding]:
    """Check the expectations, then the ``must_happen`` entries, in file order."""
    return [
        *(_check_expectation(expectation, run) for expectation in scenario.expectations),
        *(_check_must_happen(entry, run.events) for entry in scenario.must_happen),
    ]


def learners(events: IndexedEvents, instance: str) -> dict[str, str]:
    """Return the value that each node has learned in an instance.

    A node counts if it learned the value or recovered it from its disk after a restart.
    """
    number = events.instances[instance]
    learned: dict[str, str] = {}
    for event in events.of("value_learned", "state_recovered"):
        if event["instance"] != number:
            continue
        if event["event"] == "value_learned":
            learned[event["node"]] = _text(event["value"])
        else:
            # A learned value is written without a sync, so a crash can lose it and the
            # node must learn it again.
            learned.pop(event["node"], None)
            if event.get("learned") is not None:
                learned[event["node"]] = _text(event["learned"]["value"])
    return learned


def _text(value: object) -> str:
    if isinstance(value, dict):
        return f"a value of {value['bytes']} bytes"
    return str(value)


def _check_must_happen(entry: do.MustHappen, events: IndexedEvents) -> Finding:
    matched = events.find(entry.patterns)
    if matched is None:
        return Finding(entry.fact, met=False, evidence=f"the log lacks {sentence(entry.patterns)}")
    return Finding(entry.fact, met=True, evidence=_cite(matched))


def _cite(events: tuple[Event, ...]) -> str:
    names = [event_id_of(event) for event in events]
    if len(names) > 4:
        return f"{len(names)} lines, {names[0]} to {names[-1]}"
    return ", ".join(names)


def _check_expectation(expectation: do.Expectation, run: Run) -> Finding:
    expected = expectation.what
    if isinstance(expected, do.Answer):
        met, evidence = _check_answer(expected, run)
    elif isinstance(expected, Reply):
        met, evidence = check_reply(expected, run.operations.get(expected.of), run.events)
    elif isinstance(expected, do.LearnedExpectation):
        met, evidence = _check_learned(expected, run)
    elif isinstance(expected, do.Measured):
        met, evidence = _check_measured(expected, run)
    else:
        met, evidence = check_state(expected, run.state)
    return Finding(expectation.fact, met, evidence)


def _check_answer(answer: do.Answer, run: Run) -> tuple[bool, str]:
    number = run.operations.get(answer.of)
    if number is None:
        return False, f"no client ever asked for {answer.of}"
    for event in run.events.of("propose_completed"):
        if event["operation"] != number:
            continue
        value = event.get("value")
        evidence = event["outcome"]
        if value is not None:
            evidence += f" with {_text(value)}"
        if event["reason"]:
            evidence += f": {event['reason']}"
        met = (
            event["outcome"] in answer.outcomes
            and (answer.value is None or value == answer.value)
            and (answer.yours is None or event["yours"] == answer.yours)
            and (answer.reason is None or answer.reason in event["reason"])
        )
        return met, evidence
    return False, "its client had no answer when the run ended"


def _check_learned(expected: do.LearnedExpectation, run: Run) -> tuple[bool, str]:
    learned = learners(run.events, expected.instance)
    nodes = expected.by or run.members
    lacking = [node for node in nodes if node not in learned]
    wrong_values = [
        f"{node} learned {learned[node]}"
        for node in nodes
        if learned.get(node, expected.value) != expected.value
    ]
    if wrong_values:
        return False, "; ".join(wrong_values)
    if lacking:
        return False, f"{', '.join(lacking)} did not learn anything"
    return True, f"{', '.join(nodes)}"


def _check_measured(measured: do.Measured, run: Run) -> tuple[bool, str]:
    figure = run.figures.get(measured.row, {}).get(measured.figure)
    if figure is None:
        return False, "it was not measured"
    met = (measured.least is None or figure >= measured.least) and (
        measured.most is None or figure <= measured.most
    )
    return met, f"{figure:g}"
