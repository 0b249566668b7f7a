"""Faults that were applied, but left no trace in the log."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from orchestrator.scenarios.slips import field_types as types
from orchestrator.scenarios.slips.slip import ScenarioWarning, quoted
from paxos.events import failpoints, messages
from paxos.faults.scripted import rules_of
from paxos.protocol.kinds import OTHER_INPUTS
from paxos.protocols import ProtocolName
from paxos.scenario import IndexedEvents, Scenario
from paxos.scenario import model as do
from paxos.scenario.multi import actions
from paxos.scenario.reading import hint

_FILTER_EVENTS: Final = tuple(event for event in types.EVENTS if "rule" in types.fields_of(event))
_SEND_EVENTS: Final = {
    **messages.SENT,
    **{f"multi_{kind}_sent": kind for kind in actions.MESSAGE_KINDS},
}
_Message = tuple[str, str, str]
"""A message's kind, sender and receiver."""


def idle_faults(scenario: Scenario, log: IndexedEvents) -> Iterator[ScenarioWarning]:
    """Yield the message filters, failpoints and disk faults that affected nothing."""
    # A run that failed has not reached its later steps.
    applied = {event["detail"].get("rule") for event in log.of("fault_applied")}
    affected = [event for event in log.of(*_FILTER_EVENTS) if event["kind"] != "probe"]
    used = {event["rule"] for event in affected}
    # With `from` and `to` swapped, a filter still affects a node's messages to itself.
    used_on_links = {event["rule"] for event in affected if event["source"] != event["to"]}
    sent = {(_SEND_EVENTS[e["event"]], e["node"], e["to"]) for e in log.of(*_SEND_EVENTS)}
    first_steps: dict[do.Action, int] = {}
    for number, step in enumerate(scenario.steps):
        if isinstance(step.action, do.GateRule | do.Failpoint | do.DiskFault):
            first_steps.setdefault(step.action, number)
    for action, number in first_steps.items():
        warning = None
        match action:
            # A rule that blocks a link or its probes takes effect without any message.
            case do.GateRule() if not action.loses_all and "probe" not in action.kinds:
                names = {rule.name for rule in rules_of(action, 0)}
                is_local = len(action.sources) == 1 and action.sources == action.to
                if action.name in applied and not names & (used if is_local else used_on_links):
                    warning = _idle_filter(action, scenario, sent, affects_self=bool(names & used))
            case do.Failpoint():
                warning = _idle_failpoint(action, scenario, log)
            case do.DiskFault():
                warning = _idle_disk_fault(action, scenario, log)
            case _:
                pass
        if warning is not None:
            yield replace(warning, path=("steps", number))


def _idle_filter(
    rule: do.GateRule, scenario: Scenario, sent: set[_Message], *, affects_self: bool
) -> ScenarioWarning:
    effect = "only a node's messages to itself" if affects_self else "no message"
    start = f"the filter {quoted(rule.name)} affected {effect}"
    if _matches_any(rule, sent):
        if 0 < rule.percent < 100:
            detail = f"it picks {rule.percent}% of the matching messages at random"
        else:
            detail = "a filter applies only from its step until it is removed or the run ends"
        return ScenarioWarning((), f"{start}; {detail}", is_note=True)
    reverse = replace(rule, sources=rule.to, to=rule.sources)
    # A pair of filters may be meant to cover both directions, whichever the messages take.
    is_paired = any(
        isinstance(step.action, do.GateRule)
        and set(step.action.sources) == set(rule.to)
        and set(step.action.to) == set(rule.sources)
        for step in scenario.steps
    )
    if is_paired or not _matches_any(reverse, sent):
        return ScenarioWarning(
            (), f"{start}; the log has no such message between two nodes", is_note=True
        )
    return ScenarioWarning(
        (),
        f"{start}; such messages went only the other way (`from` is a message's sender, and `to` "
        "is its receiver)",
        is_note=affects_self or not (rule.sources and rule.to),
    )


def _matches_any(rule: do.GateRule, sent: set[_Message]) -> bool:
    return any(
        source != to
        and kind in (rule.kinds or [kind])
        and source in (rule.sources or [source])
        and to in (rule.to or [to])
        for kind, source, to in sent
    )


def _idle_failpoint(
    failpoint: do.Failpoint, scenario: Scenario, log: IndexedEvents
) -> ScenarioWarning | None:
    node = failpoint.node
    point = failpoint.point
    words = failpoints.WORDS[point], failpoints.SIMULATED_WORDS[point]

    def is_logged(event_type: str) -> bool:
        return any(
            event["node"] == node and event["failpoint"] in words for event in log.of(event_type)
        )

    if not is_logged("failpoint_armed") or is_logged("failpoint_hit"):
        return None
    kinds = actions.MESSAGE_KINDS if scenario.protocol == ProtocolName.MULTI else messages.KINDS
    if point != "between_sends":
        kinds = (*kinds, *OTHER_INPUTS.values())
    if failpoint.kind and failpoint.kind not in kinds:
        advice = hint(failpoint.kind, kinds, fall_back_to_all=True)
        return ScenarioWarning(
            (), f"this failpoint never fired: check its kind {quoted(failpoint.kind)}{advice}"
        )
    if any(isinstance(s.action, do.Exits) and s.action.node == node for s in scenario.steps):
        return None  # That step reports a node that does not exit.
    return ScenarioWarning(
        (), f"this failpoint never fired, and no `exits: {node}` step waits for it"
    )


def _idle_disk_fault(
    fault: do.DiskFault, scenario: Scenario, log: IndexedEvents
) -> ScenarioWarning | None:
    node = fault.node
    applied = [event for event in log.of("fault_applied") if node in event["targets"]]
    if not any(event["detail"].get("fault") == fault.fault for event in applied):
        return None
    own = [event for event in log.of("failpoint_hit", "node_stopped") if event["node"] == node]
    has_lost_power = any(event["fault"] == "power_loss" for event in applied) or any(
        event.get("power") for event in own
    )
    if fault.fault == "tear" and not has_lost_power:
        return ScenarioWarning(
            (),
            f"no write was torn, because {node} never lost power; "
            "`tear` takes effect only at a `power_loss`, or at a failpoint with `power: true`",
        )
    has_exited = bool(own) or any(event["of"] == node for event in log.of("node_exited"))
    # A broken variant may ignore the error.
    if fault.fault == "fail_sync" and not has_exited and scenario.variant is None:
        return ScenarioWarning(
            (),
            f"no sync of {node} failed; `fail_sync` takes effect only at the node's next sync, "
            "after which the node exits with code 4",
        )
    return None
