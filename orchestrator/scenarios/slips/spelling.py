"""Texts and nested fields that the catalogue allows, but that a run cannot have logged.

A text that is missing from the log is no slip, because that is what ``absent`` checks. It is one
if the field has a fixed set of texts, or if the log has nearly the same text in that field.
"""

import re
from collections.abc import Iterator, Sequence
from difflib import get_close_matches
from typing import Any, Final

from orchestrator.scenarios.slips import field_types as types
from orchestrator.scenarios.slips.slip import ScenarioWarning, listed, passes_unmatched, quoted
from paxos.events import CATALOGUE, Event, failpoints
from paxos.faults.scripted import rules_of
from paxos.protocol.effects import Timer
from paxos.protocols import ProtocolName
from paxos.runner.script import rows_of
from paxos.scenario import IndexedEvents, Patterns, Scenario
from paxos.scenario import model as do
from paxos.scenario import pattern as fit
from paxos.scenario.multi import actions
from paxos.scenario.reading import closest

_SENTENCE_FIELDS: Final = frozenset(CATALOGUE["plain"]["fields"])
_SIMILAR: Final = 0.8
"""The similarity from which a text counts as a misspelling of a logged one."""
_MAX_COMPARED_COUNT: Final = 1_000


def unknown_texts(
    patterns: Patterns, scenario: Scenario, log: IndexedEvents
) -> Iterator[ScenarioWarning]:
    """Yield the slips in a sequence of patterns. Each path begins with a pattern's position."""
    for position, pattern in enumerate(patterns):
        events = log.of(pattern.event) if pattern.conditions else []
        for path, condition in pattern.conditions:
            start = f"`{path}` of {pattern.event}"
            if path == "instance":
                continue
            if meant := _path_meant(path, events):
                text = f"{start} is not in the log, but {meant} is"
                is_error = passes_unmatched(pattern, path)
                yield ScenarioWarning((position, path), text, is_error=is_error)
            elif isinstance(condition, fit.Is):
                logged = [fit.look(event, path) for event in events]
                for value in condition.values:
                    if value is None or value in logged:
                        continue
                    if advice := _advice(pattern.event, path, value, logged, scenario):
                        text = f"{start} is never {quoted(value)}; {advice}"
                        yield ScenarioWarning((position, path), text, is_error=pattern.absent)
                    elif similar := _similar_sentence(value, logged, scenario):
                        # A correct `absent` may name a sentence that resembles a logged one.
                        text = f"{start} is never {quoted(value)}; {_most_similar(similar)}"
                        yield ScenarioWarning((position, path), text)


def _path_meant(path: str, events: Sequence[Event]) -> str | None:
    """Return the logged path that a nested path misspells, if any."""
    names = path.split(".")
    for depth, name in enumerate(names[1:], start=1):
        parents = (fit.look(event, ".".join(names[:depth])) for event in events)
        keys = {key for parent in parents if isinstance(parent, dict) for key in parent}
        if name not in keys and (meant := _nearly(name, sorted(keys))):
            return ".".join([*names[:depth], meant, *names[depth + 1 :]])
    return None


def _advice(event: str, path: str, value: Any, logged: list[Any], scenario: Scenario) -> str | None:
    """Explain a value that the field never had, if it may be a slip."""
    texts = list(dict.fromkeys(text for text in logged if isinstance(text, str)))
    if not isinstance(value, str):
        return "write it in quotes" if str(value) in texts else None
    if value in (str(number) for number in logged if isinstance(number, int)):
        return "write it without quotes"
    if scenario.protocol == ProtocolName.MULTI and types.is_batch(event, path):
        if value.startswith("["):
            return None
        return "it is a slot's whole batch, so write {contains: TEXT}, or use command_invoked"
    if proposed := _proposed_values(event, path, scenario):
        return None if value in proposed else f"the steps propose only {listed(proposed)}"
    if choices := _choices(event, path, scenario):
        if value in choices:
            return None
        if path == "rule" and f"{value}-1" in choices:
            return f"that filter has a numbered rule for each link, so write {{contains: {value}}}"
        meant = closest(value, choices[:_MAX_COMPARED_COUNT])
        return f"did you mean {quoted(meant)}?" if meant else f"write one of {listed(choices)}"
    if value in _written_texts(scenario):
        return None
    if " " not in value and (similar := _nearly(value, texts)):
        return _most_similar(similar)
    if path in _SENTENCE_FIELDS and value and any(value in text for text in texts):
        return f"the log has a longer text, which {{contains: {quoted(value)}}} would match"
    return None


def _similar_sentence(value: Any, logged: list[Any], scenario: Scenario) -> str | None:
    """Return a logged text that resembles a value of several words."""
    if not isinstance(value, str) or " " not in value or value in _written_texts(scenario):
        return None
    return _nearly(value, [text for text in logged if isinstance(text, str)])


def _most_similar(text: str) -> str:
    return f"the most similar text in the log is {quoted(text)}"


def _nearly(word: str, texts: Sequence[str]) -> str | None:
    """Return a text that ``word`` misspells. One that differs only in numbers is another text."""
    shape = re.sub(r"\d+", "0", word)
    if any(re.sub(r"\d+", "0", text) == shape for text in texts):
        return None
    by_lower = {text.lower(): text for text in texts[:_MAX_COMPARED_COUNT]}
    close = get_close_matches(word.lower(), by_lower, 1, _SIMILAR)
    return by_lower[close[0]] if close else None


def _choices(event: str, path: str, scenario: Scenario) -> list[str]:
    """Return every text that a field can have in this scenario, or nothing if that is open."""
    is_multi = scenario.protocol == ProtocolName.MULTI
    steps = [step.action for step in scenario.steps]
    choices: Sequence[str] = ()
    if path == "kind":
        choices = (*(actions.MESSAGE_KINDS if is_multi else do.MESSAGE_KINDS), "probe", "propose")
    elif path == "timer":
        choices = actions.TIMERS if is_multi else [timer.value for timer in Timer]
    elif path == "outcome":
        # A node calls its reply `chosen` where the client calls it `ok`.
        choices = ("chosen", *do.OUTCOMES[1:]) if event == "propose_answered" else do.OUTCOMES
    elif path == "failpoint":
        choices = (*failpoints.WORDS.values(), *failpoints.SIMULATED_WORDS.values())
    elif path == "rule" and not (scenario.sandbox or any(isinstance(s, do.Cut) for s in steps)):
        # Sandbox commands add rules of their own, and so does a cut on real nodes.
        filters = (step for step in steps if isinstance(step, do.GateRule))
        choices = [rule.name for step in filters for rule in rules_of(step, 0)]
    return list(dict.fromkeys(choices))


def _proposed_values(event: str, path: str, scenario: Scenario) -> list[str]:
    """Return the values of the proposals, if a field has a value of single-decree Paxos."""
    if (
        scenario.protocol == ProtocolName.MULTI
        or scenario.sandbox
        or types.type_at(event, path) != "value"
    ):
        return []
    values = [step.action.value for step in scenario.steps if isinstance(step.action, do.Propose)]
    measured = [name for row in rows_of(scenario).values() for name in row]
    return list(dict.fromkeys([*values, *measured]))


def _written_texts(scenario: Scenario) -> set[str | None]:
    """Return the keys, values and filter names of the steps. They are meant as they are spelled."""
    steps = [step.action for step in scenario.steps]
    requests = [step for step in steps if isinstance(step, actions.Request)]
    filters = [step for step in steps if isinstance(step, do.GateRule)]
    return {
        *(step.value for step in steps if isinstance(step, do.Propose)),
        *(text for op in requests for text in (op.key, op.value, op.expected, op.holder)),
        *(rule.name for step in filters for rule in rules_of(step, 0)),
    }
