"""The check of a log: it applies the rules and builds a ``Verdict`` from their findings.

``ok`` means that no rule was violated *and* that no missing event could hide a violation.
``violated`` comes with the events that prove the violation. ``unknown`` says what is missing.
The verdict also counts how often the log exercised the protocol (:data:`COVERAGE_COUNTERS`),
because every rule holds trivially in a log in which nothing happened.

An *uncertainty*, such as a missing event, may hide a violation, and so makes a rule ``unknown``.
An *omission* is something that the check leaves out by design, such as the ballots from before the
run. It is reported, but makes no rule ``unknown``. A single rule is *not checked* if this kind of
log cannot confirm it: recorded network traffic, for example, shows no disk writes.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Final

from paxos.checker.gaps import ALL_RULES, Uncertainty, uncertainties_of_other_runs
from paxos.checker.history import Chosen, History
from paxos.checker.input.reader import collect, decoded, load
from paxos.checker.log import Log
from paxos.checker.multi.check import Checked, check
from paxos.checker.multi.kinds import is_multi
from paxos.checker.order.happened_before import Order
from paxos.checker.results.coverage import COVERAGE_COUNTERS
from paxos.checker.results.rule_results import RuleResults, apply_rules
from paxos.checker.results.verdict import OK, UNKNOWN, VIOLATED, RuleVerdict, Verdict
from paxos.checker.rules import RULES, Violation
from paxos.checker.run_description import Run
from paxos.checker.traffic_limits import why_not_checked
from paxos.events import Event, event_id_of, node_key
from paxos.events.multi.rules import LOG_RULES
from paxos.events.older_disk import OLDER_DISK
from paxos.events.quorums import majority
from paxos.events.subject import BUILT_IN, EXTERNAL, UNIDENTIFIED, subject_of
from paxos.events.witnessed import NOT_CHECKED

_EMPTY: Final = "the log is empty"
_NO_INSTANCE_EVENTS: Final = "the log has no event of any instance to check"


def check_path(*paths: str | Path) -> Verdict:
    """Check a run directory, or one or more log files.

    Raises:
        LogFormatError: the input is not a log. The message names the file and line.
    """
    return check_log(load(*paths))


def check_lines(
    lines: Iterable[Event | str | bytes] | bytes,
    run: Mapping[str, Any] | None = None,
    *,
    trusted: bool = False,
) -> Verdict:
    """Check events that are in memory, in any order.

    Args:
        lines: the events of all nodes and the orchestrator, as objects, as one string
            each, or as a single text.
        run: the content of ``run.json``. Without it, ``run_started`` must say where each
            node's log begins, or each log must begin with the node's first event ever.
        trusted: skip validation of the events. The simulator uses this, because it
            produces thousands of events from templates that are validated once.

    Raises:
        LogFormatError: an event or ``run`` is malformed.
    """
    return check_log(
        collect(decoded(lines), None if run is None else Run.parse(run), trusted=trusted)
    )


def check_log(log: Log) -> Verdict:
    """Apply every rule to a log."""
    if is_multi(log):
        return multi_verdict(log, check(log))
    results = apply_rules(log)
    return single_verdict(log, results, totals_of(results.history))


@dataclass(frozen=True, slots=True)
class Totals:
    """The parts of a verdict that summarize the instances. See :class:`Verdict`."""

    chosen: Mapping[int, Chosen | None]
    event_count: int
    coverage: Mapping[str, int]
    omissions: Sequence[dict[str, Any]] = ()


def totals_of(history: History) -> Totals:
    """Summarize the instances of a history."""
    instances = history.instances
    return Totals(
        {number: i.chosen[0] if i.chosen else None for number, i in instances.items()},
        sum(instance.line_count for instance in instances.values()),
        {fact: count(history) for fact, count in COVERAGE_COUNTERS.items()},
        [
            omission
            for number, instance in instances.items()
            if instance.earlier
            for omission in instance.earlier.omissions(number)
        ],
    )


def single_verdict(log: Log, results: RuleResults, totals: Totals) -> Verdict:
    """Build the verdict on a single-decree log."""
    history = results.history
    findings = results.findings
    violations = results.violations
    if log.is_mixed:
        # Event IDs are ambiguous, so neither the writer nor the order of an event is known.
        violations = []
    # The sort is stable, so violations at the same event stay in rule order.
    violations.sort(key=lambda violation: violation.place)
    uncertainties = history.uncertainties + [
        uncertainty for checked in findings for uncertainty in checked.uncertainties
    ]
    # The log of a long live run is split into consecutive parts, each with its own verdict. A part
    # after the first may have no event of any instance, and that is no reason for ``unknown``.
    if not totals.event_count and not (log.line_count and log.run and log.run.previous_part):
        uncertainties.insert(
            0, Uncertainty(ALL_RULES, _NO_INSTANCE_EVENTS if log.line_count else _EMPTY)
        )
    uncertainties[:0] = uncertainties_of_other_runs(log, uncertainties)
    violated = {violation.rule for violation in violations}
    uncertain = {rule for uncertainty in uncertainties for rule in uncertainty.rules}
    rules = {
        name: RuleVerdict(
            VIOLATED if name in violated else UNKNOWN if name in uncertain else OK,
            RULES[name][0],
            rule_findings.checked_count,
        )
        for name, rule_findings in zip(RULES, findings, strict=True)
    }
    for name, rule in rules.items():
        if rule.verdict == OK and (reason := why_not_checked(history, name, rule.judged)):
            rules[name] = RuleVerdict(NOT_CHECKED, rule.title, 0, reason)
    started = _run_started(log, history.order)
    return Verdict(
        verdict=VIOLATED if violated else UNKNOWN if uncertain else OK,
        rules=rules,
        chosen=totals.chosen,
        violations=tuple(_with_full_events(log, violations)),
        unknown=tuple(uncertainties),
        coverage=totals.coverage,
        members=history.members,
        quorum=history.quorum,
        quorums=history.quorums if history.quorum else None,
        line_count=log.line_count,
        event_count=totals.event_count,
        other_line_count=log.other_line_count,
        other_instance_count=log.other_instance_count,
        outside_count=log.outside_count,
        run=started["run"],
        scenario=started["scenario"],
        title=started["title"],
        world=started["world"],
        names={number: name for name, number in started["instances"].items()},
        expectations=_expectations(history.order),
        subject=_subject(log, history.order),
        older_disks=_older_disks(history.order),
        is_part=log.run is not None and log.run.is_part,
        _omissions=tuple(totals.omissions),
    )


def multi_verdict(log: Log, checked: Checked) -> Verdict:
    """Build the verdict on a Multi-Paxos log."""
    violated = {violation.rule for violation in checked.violations}
    uncertain = {rule for uncertainty in checked.uncertainties for rule in uncertainty.rules}
    omitted = {
        rule: omission.reason for omission in checked.summary.omissions for rule in omission.rules
    }
    rules = {}
    for name in checked.rules:
        title = LOG_RULES.get(name) or RULES[name][0]
        count = checked.counts.get(name, 0)
        result = VIOLATED if name in violated else UNKNOWN if name in uncertain else OK
        if result == OK and name in omitted and not count:
            rules[name] = RuleVerdict(NOT_CHECKED, title, 0, omitted[name])
        else:
            rules[name] = RuleVerdict(result, title, count)
    started = _run_started(log, checked.order)
    return Verdict(
        verdict=VIOLATED if violated else UNKNOWN if uncertain else OK,
        rules=rules,
        chosen=checked.chosen,
        violations=tuple(checked.violations),
        unknown=tuple(checked.uncertainties),
        coverage=checked.coverage,
        members=checked.members,
        quorum=majority(len(checked.members)) if checked.members else 0,
        line_count=log.line_count,
        event_count=checked.event_count,
        outside_count=log.outside_count,
        run=started["run"],
        scenario=started["scenario"],
        title=started["title"],
        world=started["world"],
        expectations=_expectations(checked.order),
        subject=_subject(log, checked.order),
        older_disks=_older_disks(checked.order),
        election=log.run.election if log.run else None,
        is_part=log.run is not None and log.run.is_part,
        _multi=checked.summary,
    )


def _expectations(order: Order) -> tuple[Mapping[str, Any], ...]:
    return tuple(
        {name: event[name] for name in ("expectation", "met", "evidence")}
        for event in order.of_event("expectation_checked")
    )


def _older_disks(order: Order) -> tuple[str, ...]:
    return tuple(sorted({event["of"] for event in order.of_event(OLDER_DISK)}, key=node_key))


def _subject(log: Log, order: Order) -> str:
    """Name the code that wrote a log. The verdict calls that code its *subject*."""
    starts = list(order.of_events("run_started", "node_started"))
    if any(event.get("witnessed") for event in starts):
        return EXTERNAL
    variants = [log.run and log.run.variant, *(event.get("variant") for event in starts)]
    if variant := next(filter(None, variants), None):
        return subject_of(str(variant))
    # Any program can write a log without a variant. The orchestrator records settings in a run's
    # description only for its own nodes.
    has_settings = log.run is not None and any(log.run.settings.values())
    return BUILT_IN if has_settings and not log.foreign_logs else UNIDENTIFIED


def _run_started(log: Log, order: Order) -> Mapping[str, Any]:
    """Return the run's names, from ``run.json`` or else from the ``run_started`` event."""
    run = log.run
    if run is not None:
        return {
            "run": run.run,
            "scenario": run.scenario,
            "title": run.title,
            "world": run.world,
            "instances": run.instances,
        }
    for event in order.of_event("run_started"):
        return event
    return {"run": "", "scenario": "", "title": "", "world": "", "instances": {}}


def _with_full_events(log: Log, violations: Sequence[Violation]) -> list[Violation]:
    """Replace the violations' evidence with the full events from the files, including states."""
    full_events = log.full(
        event_id_of(event) for violation in violations for event in violation.lines
    )
    return [
        replace(
            violation,
            lines=tuple(full_events.get(event_id_of(event), event) for event in violation.lines),
            at=full_events.get(event_id_of(violation.at), violation.at),
        )
        for violation in violations
    ]
