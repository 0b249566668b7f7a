"""The ``Verdict`` class, with its text and its JSON."""

import json
import textwrap
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from pathlib import Path
from typing import Any, Final

from paxos.checker.gaps import Uncertainty
from paxos.checker.history import Chosen
from paxos.checker.multi.summary import Summary, heading_of
from paxos.checker.order.happened_before import merge
from paxos.checker.results.coverage import COVERAGE_TEXT
from paxos.checker.rules import Violation
from paxos.events import event_id_of, node_key, show
from paxos.events.election import OtherElection, election_field
from paxos.events.multi.slots import slot_name
from paxos.events.older_disk import older_disk_sentence
from paxos.events.quorums import majority, sizes_field
from paxos.events.rules import rule_label
from paxos.events.subject import UNIDENTIFIED
from paxos.events.witnessed import NOT_CHECKED
from paxos.protocols import ProtocolName

OK: Final = "ok"
VIOLATED: Final = "violated"
UNKNOWN: Final = "unknown"
DEPARTED: Final = "departed"

SCHEMA_VERSION: Final = 1
_WIDTH: Final = 80
# The text shows this many items of a list; the JSON has all of them.
_SHOWN: Final = 5
# A longer list of rules is shown without titles, to keep the summary short.
_MAX_LABELLED_RULES: Final = 3


@dataclass(frozen=True, slots=True)
class RuleVerdict:
    """The result of one rule.

    Attributes:
        verdict: ``ok``, ``violated`` or ``unknown``; also ``not judged`` in a log that was
            recorded from network traffic.
        title: the rule's title.
        judged: how many replies, ballots, learned values and so on were checked.
        reason: why the rule was not checked.
    """

    verdict: str
    title: str
    judged: int
    reason: str = ""


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of checking a log.

    Attributes:
        verdict: ``violated`` if a rule was violated, else ``unknown`` if a rule could not
            be fully checked, else ``ok``.
        rules: the result of each rule by short name, in display order.
        chosen: the first value chosen in each checked instance, or ``None``.
        violations: all violations, in merged order.
        unknown: what is missing, and which rules it affects.
        coverage: how often each situation in :data:`COVERAGE_COUNTERS` occurs in the log.
        expectations: the results of the scenario's expectations. They do not affect
            ``verdict``.
        conformance: the result of the replay through the protocol core, if there was one.
            It does not affect ``verdict``, because a safe implementation may differ from ours.
        event_count: the number of events that belong to checked instances.
        other_line_count: the number of events of other instances, which were not checked.
        outside_count: the number of events of checked instances from before or after the
            run, which were not checked.
        quorums: the run's quorum sizes for phase 1 and phase 2, if it has its own. ``quorum`` is
            then the size for phase 2.
        subject: a few words that say which code ran, as far as the log shows it.
        older_disks: the nodes that started on an older copy of their disk. Paxos does not
            tolerate that, so it is the likely cause of any violation.
        election: the Multi-Paxos election that ``run.json`` records, if it is not the current one.
        is_part: the log is one of several parts of a run, so ``ok`` says nothing about the others.

    For Multi-Paxos, read *slot* for *instance*. Such a verdict has more rules and JSON fields.
    """

    verdict: str
    rules: Mapping[str, RuleVerdict]
    chosen: Mapping[int, Chosen | None]
    violations: tuple[Violation, ...]
    unknown: tuple[Uncertainty, ...]
    coverage: Mapping[str, int]
    members: tuple[str, ...]
    quorum: int
    line_count: int
    event_count: int
    run: str = ""
    scenario: str = ""
    title: str = ""
    world: str = ""
    names: Mapping[int, str] | None = None
    expectations: tuple[Mapping[str, Any], ...] = ()
    conformance: Mapping[str, Any] | None = None
    other_line_count: int = 0
    other_instance_count: int = 0
    outside_count: int = 0
    _multi: Summary | None = field(default=None, repr=False)
    quorums: tuple[int, int] | None = field(default=None, repr=False, kw_only=True)
    _omissions: tuple[dict[str, Any], ...] = field(default=(), repr=False, kw_only=True)
    subject: str = field(default=UNIDENTIFIED, repr=False, compare=False, kw_only=True)
    older_disks: tuple[str, ...] = field(default=(), repr=False, kw_only=True)
    election: OtherElection | None = field(default=None, repr=False, kw_only=True)
    is_part: bool = field(default=False, repr=False, kw_only=True)

    @property
    def ok(self) -> bool:
        """Whether every rule that is not in :attr:`unchecked_rules` was fully checked and held."""
        return self.verdict == OK

    @property
    def protocol(self) -> ProtocolName:
        """``single`` for a log of single-decree Paxos, or ``multi`` for one of Multi-Paxos."""
        return ProtocolName.SINGLE if self._multi is None else ProtocolName.MULTI

    @property
    def slot_count(self) -> int:
        """The number of Multi-Paxos slots that were checked; 0 for single-decree Paxos."""
        return 0 if self._multi is None else self._multi.slot_count

    @property
    def operation_count(self) -> int:
        """The number of operations checked for linearizability; 0 for single-decree Paxos."""
        return 0 if self._multi is None else self._multi.operation_count

    @property
    def headline(self) -> str:
        """A sentence that names the main violation of a Multi-Paxos run; otherwise empty."""
        return "" if self._multi is None else self._multi.headline

    @property
    def anomaly(self) -> str:
        """The name of the violation in :attr:`headline`, such as ``stale read``, if it has one."""
        return "" if self._multi is None else self._multi.anomaly

    @property
    def epochs(self) -> list[dict[str, Any]]:
        """The ``voters``, ``spares`` and ``quorum`` of each ``epoch``, if there has been a spare."""
        return [
            {
                "epoch": epoch,
                "voters": list(voters),
                "spares": [node for node in self.members if node not in voters],
                "quorum": majority(len(voters)),
            }
            for epoch, voters in (() if self._multi is None else self._multi.voters)
        ]

    @property
    def not_checked(self) -> list[dict[str, Any]]:
        """The checks that a complete log did not allow, each with ``rules`` and a ``reason``."""
        return list(self._omissions) if self._multi is None else self._multi.not_checked()

    @property
    def unchecked_rules(self) -> dict[str, list[str]]:
        """The rules that recorded network traffic cannot confirm, grouped by reason."""
        by_reason: dict[str, list[str]] = {}
        for name, rule in self.rules.items():
            if rule.verdict == NOT_CHECKED:
                by_reason.setdefault(rule.reason, []).append(name)
        return by_reason

    @property
    def departed(self) -> bool:
        """Whether the log differs from what the protocol core would have written."""
        return self.conformance is not None and self.conformance["verdict"] == DEPARTED

    def with_conformance(self, found: Mapping[str, Any]) -> Verdict:
        """Return a copy with the result of a replay through the protocol core.

        Args:
            found: a ``verdict``, a ``sentence``, and ``departures`` that each have a
                ``line`` and a ``sentence``.
        """
        return replace(self, conformance=found)

    def with_expectations(self, expectations: Iterable[Mapping[str, Any]]) -> Verdict:
        """Return a copy with the results of a scenario's expectations (objects with ``met``)."""
        return replace(self, expectations=tuple(expectations))

    def as_json(self) -> dict[str, Any]:
        """Return the content of ``verdict.json``."""
        names = self.names or {}
        return {
            "v": SCHEMA_VERSION,
            "verdict": self.verdict,
            **({"covers": "part"} if self.is_part else {}),
            "run": self.run,
            "scenario": self.scenario,
            "title": self.title,
            "world": self.world,
            "members": list(self.members),
            "quorum": self.quorum,
            **sizes_field(self.quorums),
            **election_field(self.election),
            "lines": self.line_count,
            "events": self.event_count,
            "not_judged": {
                "lines": self.other_line_count,
                "instances": self.other_instance_count,
                "outside": self.outside_count,
            },
            "rules": {
                name: {"verdict": rule.verdict, "title": rule.title, "judged": rule.judged}
                | ({"reason": rule.reason} if rule.reason else {})
                for name, rule in self.rules.items()
            },
            "chosen": {
                str(number): _chosen_json(chosen, names.get(number))
                for number, chosen in self.chosen.items()
            },
            "violations": [_violation_json(violation) for violation in self.violations],
            "unknown": [_uncertainty_json(uncertainty) for uncertainty in self.unknown],
            "coverage": dict(self.coverage),
            "conformance": None if self.conformance is None else dict(self.conformance),
            "expectations": [dict(expectation) for expectation in self.expectations],
            **({"older_disks": list(self.older_disks)} if self.older_disks else {}),
            **({"not_checked": self.not_checked} if self._omissions else {}),
            **({"epochs": self.epochs} if self.epochs else {}),
            **({} if self._multi is None else self._multi.as_json()),
        }

    def write(self, path: Path) -> None:
        """Write ``verdict.json``."""
        with path.open("w", encoding="utf-8") as file:
            json.dump(self.as_json(), file, ensure_ascii=False, indent=1)
            file.write("\n")

    def as_text(self, rest: str = "in verdict.json", width: int = _WIDTH) -> str:
        """Format the verdict for a terminal, without colour. The summary comes last.

        Args:
            rest: where the reader can find the items that the text leaves out.
        """
        parts = [
            _wrapped(self.headline, width),
            self._table(width),
            self.not_checked_text(width),
            self.breaches_text(rest=rest, width=width),
            self.conformance_text(width),
            self.voters_text(width),
            self.chosen_text(width),
            self.coverage_text(width, with_unseen=True),
            self.uncertainties_text(rest, width),
            _wrapped(self.sentence(), width),
        ]
        return "\n\n".join(part for part in parts if part)

    def breaches_text(
        self, most: int = _SHOWN, rest: str = "in verdict.json", width: int = _WIDTH
    ) -> str:
        """Format the first violations with their evidence; return "" if there are none."""
        parts = [
            _violation_text(violation, width, self._multi) for violation in self.violations[:most]
        ]
        hidden = len(self.violations) - most
        if hidden > 0:
            parts.append(f"{hidden} more {rest}.")
        return "\n\n".join(parts)

    def sentence(self) -> str:
        """Return the summary as a sentence, followed by one about any older disks."""
        text = self.summary()
        text = f"{text[0].upper()}{text[1:]}."
        if not self.older_disks:
            return text
        cause = older_disk_sentence(self.older_disks, is_violated=self.verdict == VIOLATED)
        return f"{text} {cause}"

    def summary(self) -> str:
        """Return one clause that says whether safety held, and over which events."""
        return ("in this part of a longer run, " if self.is_part else "") + self._result_text()

    def scope_text(self) -> str:
        """Return a phrase that counts what was checked, and any events that were not."""
        return self._events_text() + self._skipped_events_text()

    def _events_text(self) -> str:
        events = _counted(self.event_count, "event")
        if self._multi is None:
            return events
        return f"{self._multi.scope()} and {events}{self._multi.counts_text()}"

    def _result_text(self) -> str:
        events = self._events_text()
        skipped = self._skipped_events_text()
        unseen = [name for name, rule in self.rules.items() if rule.verdict == NOT_CHECKED]
        if self.verdict == OK and self._multi is not None and self._multi.omissions:
            held = _counted(len(self.rules) - len(unseen), "rule")
            omitted = {rule for omission in self._multi.omissions for rule in omission.rules}
            partly = [name for name in self.rules if name in omitted and name not in unseen]
            skipped += f"; checked in part: {_rule_list(partly)}" if partly else ""
            skipped += f"; not checked: {_rule_list(unseen)}" if unseen else ""
            return f"safety held as far as the log shows: {held} checked over {events}{skipped}"
        if self.verdict == OK and unseen:
            held = _counted(len(self.rules) - len(unseen), "rule")
            return (
                f"in the recorded traffic, {held} held over {events}{skipped}; "
                f"not checked: {_rule_list(unseen)}"
            )
        if self.verdict == OK and self._omissions:
            held = _counted(len(self.rules), "rule")
            return f"safety held as far as the log shows: {held} checked over {events}{skipped}"
        if self.verdict == OK:
            return f"safety held: {len(self.rules)} rules checked over {events}{skipped}"
        if self.verdict == VIOLATED:
            first = self.violations[0]
            others = [
                name
                for name, rule in self.rules.items()
                if rule.verdict == VIOLATED and name != first.rule
            ]
            later = f", then {show('rules', others)}" if others else ""
            return (
                f"safety was violated: {rule_label(first.rule)} at {event_id_of(first.at)}{later}; "
                f"checked over {events}{skipped}"
            )
        uncertain = [name for name, rule in self.rules.items() if rule.verdict == UNKNOWN]
        which = (
            "no rule could"
            if len(uncertain) == len(self.rules)
            else f"{_rule_list(uncertain)} could not"
        )
        return f"safety is unknown: {which} be fully checked over {events}{skipped}"

    def _skipped_events_text(self) -> str:
        """Return a clause that counts the unchecked events, or "" if there are none."""
        parts = []
        if self.other_line_count:
            instances = _counted(self.other_instance_count, "other instance")
            parts.append(f"{_counted(self.other_line_count, 'event')} of {instances}")
        if self.outside_count:
            parts.append(f"{_counted(self.outside_count, 'event')} from before or after the run")
        if not parts:
            return ""
        is_one = self.other_line_count + self.outside_count == 1
        return f"; {' and '.join(parts)} {'was' if is_one else 'were'} not checked"

    def _table(self, width: int) -> str:
        rows = []
        for short, rule in self.rules.items():
            name = short.ljust(max(map(len, self.rules)))
            count_text = f"{rule.judged:,} checked" if rule.judged else "nothing to check"
            row = f"{name:<10} {rule.title:<28} {rule.verdict:<9} {count_text:>16}"
            if rule.verdict == NOT_CHECKED:
                row = _wrapped(f"{name:<10} {rule.title:<28} not checked", width, "  ")
            elif len(row) > width:
                row = _wrapped(
                    f"{name:<10} {rule.title:<28} {rule.verdict}, {count_text}", width, "  "
                )
            rows.append(row)
        return "\n".join(rows)

    def not_checked_text(self, width: int) -> str:
        """Format the checks that a complete log did not allow, with the reasons."""
        if self._multi is not None or self._omissions:
            return "\n".join(
                _wrapped(f"Not checked ({', '.join(o['rules'])}): {o['reason']}.", width, "  ")
                for o in self.not_checked
            )
        return "\n".join(
            _wrapped(f"Not checked ({', '.join(rules)}): {reason}.", width, "  ")
            for reason, rules in self.unchecked_rules.items()
        )

    def uncertainties_text(self, rest: str, width: int) -> str:
        """Format the first reasons why rules are unknown."""
        rows = [
            _wrapped(f"- {uncertainty.reason} ({', '.join(uncertainty.rules)})", width, "  ")
            for uncertainty in self.unknown[:_SHOWN]
        ]
        if len(self.unknown) > _SHOWN:
            rows.append(f"- and {len(self.unknown) - _SHOWN} more {rest}")
        return "\n".join(rows)

    def conformance_text(self, width: int = _WIDTH) -> str:
        """Format the result of the conformance replay; return "" if there was none."""
        conformance = self.conformance
        if conformance is None:
            return ""
        rows = [_wrapped(f"Conformance: {conformance['sentence']}.", width, "  ")]
        rows += [
            _wrapped(f"  {departure['line']:<10} {departure['sentence']}", width, " " * 13)
            for departure in conformance["departures"][:_SHOWN]
        ]
        if self.departed and not self.older_disks:
            hint = (
                "The replay uses the current code. If you have edited it since the nodes started, "
                "they ran older code: stop the cluster, start it again, and repeat the run."
            )
            rows.append(_wrapped(hint, width, "  "))
        return "\n".join(rows)

    def voters_text(self, width: int) -> str:
        """Format the voters of the latest epochs, if there has been a spare."""
        rows = []
        for epoch in self.epochs[-_SHOWN:]:
            row = f"epoch {epoch['epoch']}: voters {' '.join(epoch['voters'])}"
            row += f"; spares {' '.join(epoch['spares'])}" if epoch["spares"] else ""
            rows.append(_wrapped(f"{row}; a majority is {epoch['quorum']}", width, "  "))
        return "\n".join(rows)

    def chosen_text(self, width: int, *, is_spelled_out: bool = False) -> str:
        """Format what is chosen in the first instances.

        Args:
            is_spelled_out: say which words are a name, a ballot and an event's ID, and that an
                incomplete log may hide a chosen value.
        """
        named, ballot, event = ("named ", "ballot ", "event ") if is_spelled_out else ("", "", "")
        names = self.names or {}
        rows = []
        unit = "instance" if self._multi is None else "slot"
        for number, chosen in islice(self.chosen.items(), _SHOWN):
            label = f"{unit} {number if self._multi is None else slot_name(number)}"
            is_earlier = any(omission["instance"] == number for omission in self._omissions)
            if is_earlier:
                label += " (from before this run)"
            elif names.get(number) is not None:
                label += f" ({named}{names[number]})"
            if chosen is None:
                result = "the known votes form no quorum" if is_earlier else "no value is chosen"
                if is_spelled_out and self.unknown:
                    result = "the log shows no chosen value"
                rows.append(f"{label}: {result}")
                continue
            acceptors = show("acceptors", sorted(chosen.acceptances, key=node_key))
            value = (self._multi and self._multi.labels.get(number)) or show("value", chosen.value)
            rows.append(
                _wrapped(
                    f"{label}: {value} is chosen at {ballot}{chosen.ballot}, "
                    f"accepted by {acceptors} ({event}{event_id_of(chosen.moment)})",
                    width,
                    "  ",
                )
            )
        if len(self.chosen) > _SHOWN:
            count = sum(chosen is not None for chosen in self.chosen.values())
            rows.append(f"in total: a value is chosen in {count} of {len(self.chosen)} {unit}s")
        return "\n".join(rows)

    def coverage_text(self, width: int, *, with_unseen: bool) -> str:
        """Format the situations that occurred, with their counts."""
        coverage = {COVERAGE_TEXT.get(fact, fact): count for fact, count in self.coverage.items()}
        seen = [f"{fact} ({count:,})" for fact, count in coverage.items() if count]
        unseen = [fact for fact, count in coverage.items() if not count]
        parts = []
        if seen:
            parts.append(_wrapped(f"Seen: {'; '.join(seen)}.", width, "  "))
        if unseen and with_unseen:
            parts.append(_wrapped(f"Not seen: {'; '.join(unseen)}.", width, "  "))
        return "\n".join(parts)


# --- formatting --------------------------------------------------------------------------


def _chosen_json(chosen: Chosen | None, name: str | None) -> dict[str, Any] | None:
    if chosen is None:
        return None
    fields = {
        "value": chosen.value,
        "ballot": chosen.ballot,
        "acceptors": sorted(chosen.acceptances, key=node_key),
        "line": event_id_of(chosen.moment),
        "at_ns": chosen.moment["at_ns"],
    }
    return fields if name is None else {"name": name, **fields}


def _violation_json(violation: Violation) -> dict[str, Any]:
    return {
        "rule": violation.rule,
        "part": violation.part,
        "instance": violation.instance,
        "sentence": violation.sentence,
        "at": event_id_of(violation.at),
        "lines": [event_id_of(event) for event in violation.lines],
        "events": list(violation.lines),
    }


def _uncertainty_json(uncertainty: Uncertainty) -> dict[str, Any]:
    return {
        "rules": list(uncertainty.rules),
        "reason": uncertainty.reason,
        "node": uncertainty.node,
        "instance": uncertainty.instance,
    }


def _rule_list(names: Sequence[str]) -> str:
    """Join rule names for a sentence, with their titles if the list is short."""
    is_short = len(names) <= _MAX_LABELLED_RULES
    return show("rules", [rule_label(name) if is_short else name for name in names])


def _violation_text(violation: Violation, width: int, multi: Summary | None = None) -> str:
    rule = rule_label(violation.rule) + (f", part {violation.part}," if violation.part else "")
    heading = f"{rule} was violated in instance {violation.instance}"
    if multi is not None:
        heading = heading_of(violation)
    rows = [_wrapped(f"{heading}: {violation.sentence}.", width, "  ")]
    if multi and (conflict := multi.conflicts.get((event_id_of(violation.at), violation.sentence))):
        rows += [
            _wrapped(
                f"  - {step}" + f" ({' to '.join(step.events)})" * bool(step.events), width, "    "
            )
            for step in conflict.operations
        ]
        return "\n".join(rows)
    rows += [
        _wrapped(f"  {event_id_of(event):<10} {violation.describe_event(event)}", width, " " * 13)
        for event in merge(violation.lines)
    ]
    return "\n".join(rows)


def _wrapped(text: str, width: int, indent: str = "") -> str:
    return textwrap.fill(
        text,
        width,
        subsequent_indent=indent,
        break_on_hyphens=False,
        drop_whitespace=True,
    )


def _counted(count: int, what: str) -> str:
    return f"{count:,} {what}{'s' * (count != 1)}"
