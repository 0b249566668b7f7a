"""An ``absent`` that needs an event, an instance, a key or a value that no step can cause."""

import json
import re
from collections.abc import Iterator, Sequence
from typing import Final

from orchestrator.scenarios.slips import field_types as types
from orchestrator.scenarios.slips.inputs import Inputs
from orchestrator.scenarios.slips.slip import ScenarioWarning, listed, quoted
from paxos.events import LONG_VALUE_BYTES, logged_value
from paxos.protocols import ProtocolName
from paxos.scenario import IndexedEvents, Pattern, Patterns, Scenario
from paxos.scenario import model as do
from paxos.scenario import pattern as fit
from paxos.scenario.multi import actions as multi

_CAUSES: Final = {
    "message_held": ("hold",),
    "message_released": ("hold",),
    "message_dropped": ("drop", "cut_one_way", "partition", "isolate", "cut", "hold"),
    "message_delayed": ("delay",),
    "message_duplicated": ("duplicate",),
    "message_reordered": ("reorder",),
    "failpoint_armed": ("failpoint",),
    "failpoint_hit": ("failpoint",),
    "power_lost": ("power_loss", "failpoint"),
    "next_round_set": ("next_round",),
    "leases_timed_out": ("lock",),
    "watch_replied": ("watch",),
}
"""The events that need a step, and the steps that can cause each. A full ``hold`` drops messages."""
_MEMBERSHIP_EVENTS: Final = frozenset(
    {"epoch_started", "replacement_started", "replacement_finished", "disk_changed"}
)
_WORKLOAD_TEXT: Final = re.compile(r"[kv]\d+")
_WORD: Final = re.compile(r"[^\W\d_]+")
_BATCH_WORDS: Final = (
    "session number op key value compare expected version lease ttl_s lab original read "
    "put get delete cas txn grant renew revoke expire comparisons field created relation then "
    "otherwise"
)
"""The words in a slot's batch that come from its format, and not from a step."""


def vacuous_absences(
    patterns: Patterns, scenario: Scenario, inputs: Inputs, log: IndexedEvents
) -> Iterator[ScenarioWarning]:
    """Yield the errors in a sequence of patterns. Each path begins with a pattern's position."""
    for position, pattern in enumerate(patterns):
        if not pattern.absent:
            continue
        reasons = _reasons(pattern, scenario, inputs, log)
        if first := next(((path, reason) for path, reason in reasons if reason), None):
            path, reason = first
            text = f"this `absent` tests nothing, because {reason}"
            yield ScenarioWarning((position, path), text, is_error=True)


def _reasons(
    pattern: Pattern, scenario: Scenario, inputs: Inputs, log: IndexedEvents
) -> Iterator[tuple[str, str | None]]:
    """Yield fields of the pattern, each with the reason why it never matches, if there is one."""
    # The sandbox can also act on a single message, without a step.
    if not log.of(pattern.event) and scenario.sandbox is None:
        yield "event", _why_never_logged(pattern.event, inputs)
    for path, condition in pattern.conditions:
        # What was logged can happen, even if no step explains it.
        for single in _alternatives(condition):
            if log.find((Pattern(pattern.event, _with_instance(pattern, path, single)),)):
                continue
            if path == "step":
                yield path, _why_no_step(single, scenario)
            elif scenario.protocol == ProtocolName.MULTI:
                yield path, _why_not_in_store(pattern.event, path, single, inputs, log)
            else:
                yield path, _why_not_proposed(pattern, path, single, inputs)


def _alternatives(condition: fit.Condition) -> list[fit.Condition]:
    if isinstance(condition, fit.Is):
        return [fit.Is((value,)) for value in condition.values]
    return [condition]


def _with_instance(
    pattern: Pattern, path: str, condition: fit.Condition
) -> tuple[tuple[str, fit.Condition], ...]:
    """Return one condition of a pattern, together with the pattern's instance."""
    instance = {} if (name := _instance_of(pattern)) is None else {"instance": fit.Is((name,))}
    return tuple({**instance, path: condition}.items())


def _instance_of(pattern: Pattern) -> str | None:
    match dict(pattern.conditions).get("instance"):
        case fit.Is((str(name),)):
            return name
        case _:
            return None


def _why_never_logged(event: str, inputs: Inputs) -> str | None:
    if event == "expectation_checked":
        return f"{event} is logged after the patterns are checked; leave it out"
    if event in _MEMBERSHIP_EVENTS and not inputs.changes_membership:
        return f"{event} needs a step such as `replace`; add one, or name another event"
    causes = _CAUSES.get(event)
    if causes and not any(_verb(action) in causes for action in inputs.actions):
        return f"{event} needs a step such as `{causes[0]}`; add one, or name another event"
    return None


def _verb(action: do.Action) -> str | None:
    """Return an action's name in a scenario file, if it can be one of :data:`_CAUSES`."""
    match action:
        case do.GateRule(action="cut"):
            return "cut_one_way"
        case do.GateRule(action=verb) | do.Cut(fault=verb) | do.Command(verb) | multi.Request(verb):
            return verb
        case do.Failpoint():
            return "failpoint"
        case do.NextRound():
            return "next_round"
        case _:
            return None


def _why_no_step(condition: fit.Condition, scenario: Scenario) -> str | None:
    count = len(scenario.steps)
    match condition:
        case fit.Is((int(number),)) if number > count and scenario.sandbox is None:
            return f"the scenario has no step {number}; write a number up to {count}"
        case _:
            return None


def _why_not_proposed(
    pattern: Pattern, path: str, condition: fit.Condition, inputs: Inputs
) -> str | None:
    """Check a condition on an instance or a value of single-decree Paxos."""
    instance = _instance_of(pattern)
    if path == "instance":
        return None if instance is None else inputs.why_unproposed(instance)
    if types.type_at(pattern.event, path) != "value":
        return None
    values = inputs.values if instance is None else inputs.proposed[instance]
    match condition:
        case fit.Is((str(value),)) if instance is not None:
            return inputs.why_unproposed(instance, value)
        case fit.Is((str(value),)) if value not in values:
            return _missing(f"no step proposes {quoted(value)}", values)
        case fit.Contains(part):
            return _why_not_contained(part, "proposed value", values)
        case _:
            return None


def _why_not_in_store(
    event: str, path: str, condition: fit.Condition, inputs: Inputs, log: IndexedEvents
) -> str | None:
    """Check a condition on a key, a value or a slot's batch of Multi-Paxos."""
    noun = path.rpartition(".")[2]
    is_from_client = types.EVENTS[event]["by"] != "node"
    # A change of the membership adds commands with the lab's own keys and values.
    if noun not in {"key", "value"} or (inputs.changes_membership and not is_from_client):
        return None
    keys = [request.key for request in inputs.requests]
    values = [text for r in inputs.requests for text in (r.value, r.holder) if text is not None]
    if types.is_batch(event, path):
        expected = [request.expected for request in inputs.requests if request.expected]
        if not isinstance(condition, fit.Contains):
            return None
        return _why_not_in_batch(condition.part, [*keys, *values, *expected], log)
    texts = [text for text in (keys if noun == "key" else values) if text]
    has_workload = any(isinstance(action, multi.Workload) for action in inputs.actions)
    match condition:
        # A command that has no key is logged with an empty one.
        case fit.Is((str(text),)) if text and text not in texts:
            if has_workload and _WORKLOAD_TEXT.fullmatch(text):
                return None
            return _missing(f"no step has the {noun} {quoted(text)}", texts)
        case fit.Contains(part) if not (has_workload and re.fullmatch(r"[kv]?\d*", part)):
            return _why_not_contained(part, f"{noun} of a step", texts)
        case _:
            return None


def _why_not_in_batch(part: str, texts: Sequence[str], log: IndexedEvents) -> str | None:
    for event in log.of("slot_opened"):
        if isinstance(event["value"], dict) and part in _as_json(event["commands"]):
            return (
                f"{quoted(part)} is in a batch above {LONG_VALUE_BYTES} bytes, whose text is not "
                f"logged; write a condition on `slot`, which is {event['slot']} in this run"
            )
    # Compare words, because the rest of `part` may be the batch's punctuation and numbers.
    known = f"{_BATCH_WORDS} {_as_json(texts)}"
    for word in _WORD.findall(part):
        if word not in known:
            return _missing(f"no step has a key or a value with {quoted(word)}", texts)
    return None


def _as_json(data: object) -> str:
    return json.dumps(data, ensure_ascii=False, separators=(",", ":"))


def _why_not_contained(part: str, noun: str, texts: Sequence[str]) -> str | None:
    containing = [text for text in texts if part in text]
    if not containing:
        return _missing(f"no {noun} contains {quoted(part)}", texts)
    if "value" in noun and all(logged_value(text) != text for text in containing):
        return (
            f"the log has only bytes and sha256 of a value above {LONG_VALUE_BYTES} bytes; "
            "write a condition on one of those"
        )
    return None


def _missing(cause: str, texts: Sequence[str]) -> str:
    return f"{cause}; write one of {listed(texts)}" if any(texts) else f"{cause}; add such a step"
