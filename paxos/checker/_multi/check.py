"""The check of a Multi-Paxos log: all rules, one shard of slots at a time."""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import IO, Final

from paxos.checker._multi import client_rules, store_rules
from paxos.checker._multi.client_rules import ClientRules
from paxos.checker._multi.kinds import SINGLE_DECREE, USED
from paxos.checker._multi.log_facts import LogFacts
from paxos.checker._multi.node_rules import NodeRules
from paxos.checker._multi.operations import Conflict, check_history
from paxos.checker._multi.projection import Placed, Slot, project, slots_named
from paxos.checker._multi.shards import Shards, SpooledOrder
from paxos.checker._multi.slot_history import (
    SLOT_RULES,
    Setting,
    SlotHistory,
    apply_slot_rules,
    has_earlier_ballot,
)
from paxos.checker._multi.store_rules import StoreRules
from paxos.checker._multi.summary import Omission, Summary, counted
from paxos.checker._multi.tally import Tally
from paxos.checker._order.writers import find_event
from paxos.checker._shards.choices import PackedChoices
from paxos.checker.facts import Fact
from paxos.checker.gaps import ALL_RULES, Doubt, Gaps, doubts_of_other_runs
from paxos.checker.history import Chosen, History, quoted, value_key
from paxos.checker.judged import Judged
from paxos.checker.log import ORCHESTRATOR, Log
from paxos.checker.order import Order, name_at
from paxos.checker.rules.findings import Violation
from paxos.events import Line, line_id, show
from paxos.events._multi.rules import LOG_RULES

RULE_NAMES: Final = (*SLOT_RULES, *LOG_RULES)

_LABEL_COUNT: Final = 5
"""How many slots the text of a verdict lists."""
_EARLIER: Final = "began before this log"
_NO_MODEL: Final = "this log does not show all commands from slot 1 on"
_SLOTS: Final = "slot"
_BALLOTS: Final = "ballot"
_OMISSIONS: Final = {
    # Each value is the singular noun, the plural if it is irregular, and the sentence.
    _SLOTS: ("slot", "", "the earlier events of {} that " + _EARLIER),
    _BALLOTS: ("slot", "", "the Promises for {} whose leader's election " + _EARLIER),
    store_rules.STORES: ("checkpoint", "", "the content of {}, because " + _NO_MODEL),
    store_rules.ANSWERS: ("answer", "", "the results in {}, because " + _NO_MODEL),
    client_rules.REPLIES: ("reply", "replies", "{} for which the log has no node's answer"),
    client_rules.COMMANDS: ("command", "", "the origin of {} whose arrival is not in this log"),
}
_COVERAGE: Final[Mapping[str, tuple[str, Callable[[Line], bool]]]] = {
    "slot_applied": ("a node applied a slot", bool),
    "commands_answered": ("a node answered commands", bool),
    "multi_nack_sent": ("an acceptor refused", bool),
    "multi_round_persisted": ("a node started an election", bool),
    "multi_promise_sent": ("a promise reported a value", lambda line: bool(line["accepted"])),
    "slot_opened": ("a leader filled a gap", lambda line: line["origin"] == "gap"),
    "checkpoint_persisted": ("a node wrote a checkpoint", bool),
    "snapshot_installed": ("a node installed a snapshot", bool),
    "epoch_started": ("a node started a new epoch", bool),
    "node_started": ("a node started again", lambda line: line["incarnation"] > 1),
}

OnShard = Callable[[list[Slot], Callable[[Slot], Judged]], None]
"""A callback that receives a shard's slots, and a function that finds a slot's evidence."""


@dataclass(frozen=True, slots=True)
class Checked:
    """The findings for a Multi-Paxos log.

    Attributes:
        counts: the number of checks that each rule made.
        violations: in merged order, with events of the log as evidence, not projected events.
    """

    order: Order
    members: tuple[str, ...]
    counts: Mapping[str, int]
    violations: list[Violation]
    doubts: list[Doubt]
    chosen: Mapping[int, Chosen | None]
    coverage: Mapping[str, int]
    event_count: int
    summary: Summary


def check(
    log: Log, file: IO[bytes] | None = None, explainer: Callable[[], OnShard] | None = None
) -> Checked:
    """Apply all rules to a log.

    Args:
        file: the temporary file that holds the events, if the log is too long for memory.
        explainer: returns a callback for explanations. It is called again if the check starts
            over. As in ``apply_rules``, the check starts over if it finds a violation while an
            incarnation has no events.
    """
    order = Order(log.lines) if file is None else SpooledOrder(log.lines, file)
    gaps = Gaps(log, order)
    checked = _Check(log, order, gaps, explainer and explainer()).run(file)
    if gaps.silent and checked.violations:
        gaps = Gaps(log, order, silence_hides=True)
        checked = _Check(log, order, gaps, explainer and explainer()).run(file)
    return checked


def _log_facts_of(log: Log) -> LogFacts:
    """Return empty facts that know where the nodes' logs begin."""
    return LogFacts(
        {
            node: (min(spans), spans[min(spans)].numbers[0])
            for node, spans in log.spans.items()
            if spans and node != ORCHESTRATOR
        },
        is_later_part=bool(log.run and log.run.previous_part),
    )


class _Check:
    def __init__(self, log: Log, order: Order, gaps: Gaps, on_shard: OnShard | None) -> None:
        self._log, self._order, self._gaps, self._on_shard = log, order, gaps, on_shard
        self._log_facts = _log_facts_of(log)
        self._tally = Tally(order, gaps)
        self._setting = Setting(log, order, gaps, self._log_facts)
        self._store = StoreRules(self._tally, self._log_facts)
        self._doubts: list[Doubt] = []
        self._labels: dict[int, str] = {}
        self._chosen = PackedChoices()
        self._coverage = Counter({"a value was chosen": 0})
        self._coverage.update({fact: 0 for fact, _ in _COVERAGE.values()})

    def _merged(self) -> Iterable[Line]:
        return self._order.merged if isinstance(self._order, SpooledOrder) else self._order.lines

    def run(self, file: IO[bytes] | None) -> Checked:
        for numbers, events in self._read(file):
            self._check_shard(numbers, events)
        operation_count, conflicts = self._check_operations()
        violations = [] if self._log.is_mixed else self._tally.violations
        return Checked(
            self._order,
            self._gaps.members,
            self._tally.checked,
            sorted(violations, key=lambda one: (one.place, RULE_NAMES.index(one.rule))),
            self._all_doubts(),
            self._chosen,
            dict(self._coverage),
            self._log.line_count,
            Summary(
                len(self._chosen),
                operation_count,
                tuple(self._omissions()),
                conflicts if violations else {},
                self._labels,
                tuple(self._tally.wrong_answers) if violations else (),
            ),
        )

    def _read(self, file: IO[bytes] | None) -> Shards:
        """Split the merged log into shards, and apply the rules that span slots on the way."""
        shards, log_facts = Shards(file), self._log_facts
        nodes, clients = NodeRules(self._tally), ClientRules(self._tally, log_facts)
        stray: Line | None = None
        for placed in enumerate(self._merged()):
            line = placed[1]
            if _is_misplaced(line):
                stray = stray or line
                continue
            log_facts.add(line)
            shards.add(placed)
            nodes.add(placed)
            clients.add(placed)
            if (fact := _COVERAGE.get(line["event"])) is not None:
                self._coverage[fact[0]] += fact[1](line)
        clients.finish()
        if stray is not None:
            reason = f"{line_id(stray)} is not a valid event for its writer in a Multi-Paxos run"
            self._doubts.append(Doubt(ALL_RULES, reason))
        return shards

    def _check_shard(self, numbers: range, events: list[Placed]) -> None:
        named: set[int] = set()
        by_slot: defaultdict[int, list[Placed]] = defaultdict(list)
        for placed in events:
            line = placed[1]
            named.update(slots_named(line))
            if line["event"] in store_rules.EVENTS and line["slot"] in numbers:
                by_slot[line["slot"]].append(placed)
        slots = project(events, filter(numbers.__contains__, named), self._log_facts)
        for slot in slots:
            self._check_slot(slot)
        for number in sorted(by_slot):
            self._store.check_slot(number, by_slot[number])
        if self._on_shard is not None:
            self._on_shard(slots, self._explained)

    def _check_slot(self, slot: Slot) -> None:
        tally = self._tally
        history, findings = apply_slot_rules(self._setting, slot)
        for found in findings:
            tally.checked[found.rule] += found.judged
            tally.violations += [self._for_real_log(one, history) for one in found.violations]
            self._doubts += found.doubts
        if slot.began_earlier:
            tally.skipped.update((rule, _SLOTS) for rule in SLOT_RULES)
        elif has_earlier_ballot(slot, self._log_facts):
            tally.skipped["R4", _BALLOTS] += 1
        chosen = _first_choice(history, slot)
        # A slot that began before the log may have a chosen value that the log does not show,
        # so such a slot is never listed as having no chosen value.
        if chosen is not None or ((slot.proposed or slot.opened) and not slot.began_earlier):
            self._chosen.add({slot.number: chosen})
            self._coverage["a value was chosen"] += chosen is not None
            if chosen is not None and len(self._labels) < _LABEL_COUNT:
                self._labels[slot.number] = history.reworded(quoted(chosen.value))
                values = {value_key(one.value) for one in history.instances[slot.number].chosen}
                if len(values) > 1:
                    self._labels[slot.number] += f", the first of {len(values)} values,"

    def _explained(self, slot: Slot) -> Judged:
        facts: list[Fact] = []
        return Judged(*apply_slot_rules(self._setting, slot, facts.append), facts)

    def _real(self, name: str) -> Line:
        line = find_event(self._log.lines, name)
        assert line is not None, f"the evidence cites {name}, which is not in the log"
        return line

    def _for_real_log(self, violation: Violation, history: SlotHistory) -> Violation:
        names = dict.fromkeys(map(line_id, violation.lines))
        lines = tuple(map(self._real, names))
        at, sentence = self._real(line_id(violation.at)), history.reworded(violation.sentence)
        return replace(violation, sentence=sentence, lines=lines, at=at)

    def _check_operations(self) -> tuple[int, dict[tuple[str, str], Conflict]]:
        tally = self._tally
        # A log may begin after the nodes' start and still show every command.
        shows_all = not (tally.skipped or self._store.has_lost_track)
        starts_empty = not self._log_facts.has_past or shows_all
        found = check_history(self._merged(), starts_empty=starts_empty)
        tally.checked["linearizable"] = found.operation_count
        self._doubts += [Doubt(("linearizable",), reason) for reason in found.undecided]
        conflicts = {}
        for conflict in found.conflicts:
            # The conflict exists only from its last event on. Reporting it at that event lists
            # it after any violation that caused it.
            lines = tuple(sorted(map(self._real, conflict.events), key=self._order.place))
            at = lines[-1]
            if not tally.shows_all_before(at):
                reason = f"a write to {show('value', conflict.key)} may be among the missing events"
                self._doubts.append(Doubt(("linearizable",), reason))
                continue
            sentence = conflict.sentence[0].lower() + conflict.sentence[1:].removesuffix(".")
            place = self._order.place(at)
            tally.violations.append(
                Violation("linearizable", "", at.get("slot", 0), sentence, lines, at, place)
            )
            conflicts[line_id(at), sentence] = conflict
        return found.operation_count, conflicts

    def _all_doubts(self) -> list[Doubt]:
        open_ends = {own.open_end for own in self._gaps.nodes.values()}
        doubts = [one for one in self._gaps.doubts if one.reason not in open_ends] + self._doubts
        doubts[:0] = doubts_of_other_runs(self._log, doubts)
        # A doubt that affects all single-decree rules affects the Multi-Paxos rules too.
        return [
            replace(one, rules=RULE_NAMES) if one.rules == ALL_RULES else one
            for one in dict.fromkeys(doubts)
        ]

    def _omissions(self) -> Iterator[Omission]:
        # If events are missing, the verdict is unknown and already gives that as the reason, so
        # the skipped checks are not listed.
        skipped = self._tally.skipped if self._tally.is_whole else {}
        for what, (one, many, sentence) in _OMISSIONS.items():
            if rules := tuple(rule for rule in RULE_NAMES if (rule, what) in skipped):
                yield Omission(rules, sentence.format(counted(skipped[rules[0], what], one, many)))
        # A node that stayed down may have made a last disk write without logging it. No message
        # reported that write, so no other node relies on it, and only R6 is affected.
        for node, own in self._gaps.nodes.items():
            if own.open_end is not None and own.is_whole:
                end = name_at(node, own.ends_at)
                reason = f"the disk of {node}, which went down at {end} and did not restart"
                yield Omission(("R6",), reason)


def _is_misplaced(line: Line) -> bool:
    """Return whether an event is single-decree, or is a node's event from the orchestrator."""
    event = line["event"]
    if line["node"] == ORCHESTRATOR and event in USED:
        return event not in {"command_invoked", "command_completed"}
    return event in SINGLE_DECREE


def _first_choice(history: History, slot: Slot) -> Chosen | None:
    """Return a slot's first chosen value. Of its evidence, only the headers are kept."""
    for chosen in history.instances[slot.number].chosen:
        acceptances = {
            node: {name: line[name] for name in ("node", "incarnation", "seq", "at_ns")}
            for node, line in chosen.acceptances.items()
        }
        return replace(chosen, acceptances=acceptances)
    return None
