"""The check of a Multi-Paxos log: all rules, one shard of slots at a time.

A *shard* is a range of slots. :mod:`paxos.checker.multi` defines slot, part and place.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from itertools import chain
from math import inf
from typing import IO, Final

from paxos.checker.facts import Fact
from paxos.checker.gaps import ALL_RULES, Gaps, Uncertainty, uncertainties_of_other_runs
from paxos.checker.history import Chosen, History, quoted_value, value_key
from paxos.checker.log import ORCHESTRATOR, Log
from paxos.checker.multi.api.rules import CALLS, STREAMS, ApiRules
from paxos.checker.multi.calls import CallLog
from paxos.checker.multi.carried import CarriedState
from paxos.checker.multi.commands import TRANSACTIONS
from paxos.checker.multi.handover import Handover
from paxos.checker.multi.kinds import OF_CLIENTS, PHASE_1, SINGLE_DECREE, USED, WHOLE_DISK
from paxos.checker.multi.log_facts import LogFacts
from paxos.checker.multi.projection import Placed, Slot, project, slots_named
from paxos.checker.multi.rules import client_rules, expiry_rule, store_rules, watch_rule
from paxos.checker.multi.rules.client_rules import ClientRules
from paxos.checker.multi.rules.epoch_rules import EpochRules
from paxos.checker.multi.rules.expiry_rule import ExpiryRule
from paxos.checker.multi.rules.history_rule import REAL_TIME, RETRIES, HistoryRule
from paxos.checker.multi.rules.node_rules import NodeRules
from paxos.checker.multi.rules.recovery_rules import MEMORIES, RecoveryRules
from paxos.checker.multi.rules.round_rule import RoundRule
from paxos.checker.multi.rules.store_rules import StoreRules
from paxos.checker.multi.rules.watch_rule import WatchRule
from paxos.checker.multi.shards import Shards, SpooledOrder
from paxos.checker.multi.slot_history import (
    SLOT_RULES,
    SlotContext,
    SlotHistory,
    apply_slot_rules,
    has_earlier_ballot,
)
from paxos.checker.multi.start import Start, first_positions, read_start
from paxos.checker.multi.summary import Omission, Summary, counted, headline_of
from paxos.checker.multi.tally import Tally
from paxos.checker.multi.voters import Voters
from paxos.checker.order.happened_before import Order
from paxos.checker.order.keys import event_id_at
from paxos.checker.results.rule_results import RuleResults
from paxos.checker.rules.findings import Violation
from paxos.checker.shards.choices import PackedChoices
from paxos.events import Event, event_id_of, show
from paxos.events.multi.rules import LOG_RULES

RULE_NAMES: Final = (*SLOT_RULES, *LOG_RULES)

_LABEL_COUNT: Final = 5
"""How many slots the text of a verdict lists."""
_EARLIER: Final = "began before this log"
_NO_MODEL: Final = "this log does not show all commands from slot 1 on"
_NO_RUN: Final = "this log is not a complete run from empty disks"
_SLOTS: Final = "slot"
_BALLOTS: Final = "ballot"
_VOTERS: Final = "voters"
_NEED_VOTERS: Final = ("R1", "R3", "R4", "R5", "agreement", "validity")
_OMISSIONS: Final = {
    # Each value is the singular noun, the plural if it is irregular, and the sentence.
    _SLOTS: ("slot", "", "the earlier events of {} that " + _EARLIER),
    _BALLOTS: ("slot", "", "the Promises for {} whose leader's election " + _EARLIER),
    _VOTERS: ("slot", "", "the quorums in {}, because this log does not show the voters there"),
    store_rules.STORES: ("checkpoint", "", "the content of {}, because " + _NO_MODEL),
    store_rules.ANSWERS: ("answer", "", "the results in {}, because " + _NO_MODEL),
    MEMORIES: (
        "node",
        "",
        "the initial store of {}, because the readable disks did not show all of its slots",
    ),
    REAL_TIME: (
        "operation",
        "",
        "the order in real time of {}, because the nodes logged no common clock",
    ),
    RETRIES: (
        "write",
        "",
        "the order in real time of {} that may have first arrived before this log",
    ),
    client_rules.REPLIES: ("reply", "replies", "{} for which the log has no node's answer"),
    client_rules.COMMANDS: ("command", "", "the origin of {} whose arrival is not in this log"),
    CALLS: ("call", "", "what the clients received in {}, because " + _NO_RUN),
    STREAMS: ("watch stream", "", "what the clients received on {}, because " + _NO_RUN),
    expiry_rule.TIMEOUTS: (
        "expiry",
        "expiries",
        "the timing of {}, because this log does not show the lease's whole time",
    ),
    watch_rule.CONTENTS: (
        "watch reply",
        "watch replies",
        "the changes in {}, because this log does not show the commands that made them",
    ),
    watch_rule.GAPS: (
        "watch reply",
        "watch replies",
        "whether a change from before this log was skipped in {}",
    ),
}
_OF_LATER_SLOTS: Final = PHASE_1 | WHOLE_DISK
_COVERAGE: Final[Mapping[str, tuple[str, Callable[[Event], bool]]]] = {
    "slot_applied": ("a node applied a slot", bool),
    "commands_answered": ("a node answered commands", bool),
    "multi_nack_sent": ("an acceptor refused", bool),
    "multi_round_persisted": ("a node started an election", bool),
    "multi_promise_sent": ("a promise reported a value", lambda event: bool(event["accepted"])),
    "slot_opened": ("a leader filled a gap", lambda event: event["origin"] == "gap"),
    "checkpoint_persisted": ("a node wrote a checkpoint", bool),
    "snapshot_installed": ("a node installed a snapshot", bool),
    "epoch_started": ("a node started a new epoch", bool),
    "node_started": ("a node started again", lambda event: event["incarnation"] > 1),
}

OnShard = Callable[[list[Slot], Callable[[Slot], RuleResults]], None]
"""A callback that receives a shard's slots, and a function that finds a slot's evidence."""


@dataclass(frozen=True, slots=True)
class Checked:
    """The findings for a Multi-Paxos log.

    Attributes:
        rules: the names of the rules that apply to this log.
        counts: the number of checks that each rule made.
        violations: in merged order, with events of the log as evidence, not projected events.
        next_start: what the next part of the run needs, if that was asked for.
    """

    order: Order
    members: tuple[str, ...]
    rules: tuple[str, ...]
    counts: Mapping[str, int]
    violations: list[Violation]
    uncertainties: list[Uncertainty]
    chosen: Mapping[int, Chosen | None]
    coverage: Mapping[str, int]
    event_count: int
    summary: Summary
    next_start: Start | None


def check(
    log: Log,
    file: IO[bytes] | None = None,
    explainer: Callable[[], OnShard] | None = None,
    start: Start | None = None,
    *,
    hands_over: bool = False,
) -> Checked:
    """Apply all rules to a log.

    Args:
        file: the temporary file that holds the events, if the log is too long for memory.
        explainer: returns a callback for explanations. It is called again if the check starts
            over. As in ``apply_rules``, the check starts over if it finds a violation while an
            incarnation has no events.
        start: the state before the log. The default is the ``start.json`` beside its files.
        hands_over: also find the ``start`` of the part that follows this log.

    Raises:
        LogFormatError: ``start.json`` is damaged.
    """
    if start is None and log.files and log.run is not None:
        start = read_start(log.files[0].parent, log.run.run)
    if start is None or not start.leads_to(log):
        start = Start(has_past=bool(log.run and log.run.previous_part))
    order = Order(log.events) if file is None else SpooledOrder(log.events, file)

    def run(gaps: Gaps) -> Checked:
        return _Check(log, order, gaps, start, explainer and explainer()).run(file, hands_over)

    checked = run(gaps := Gaps(log, order))
    if gaps.silent and checked.violations:
        checked = run(Gaps(log, order, silence_is_gap=True))
    return checked


class _Check:
    def __init__(
        self, log: Log, order: Order, gaps: Gaps, start: Start, on_shard: OnShard | None
    ) -> None:
        self._log = log
        self._order = order
        self._gaps = gaps
        self._on_shard = on_shard
        self._start = start
        self._earlier = list(enumerate(start.events, -len(start.events)))
        self._begins = first_positions(log) | dict(start.begins)
        self._log_facts = LogFacts(self._begins, _limits(start, order), has_past=start.has_past)
        epochs = self._log_facts.epochs
        self._tally = Tally(log, order, gaps, self._earlier)
        self._voters = Voters(self._tally, gaps.members, start, epochs)
        self._slot_context = SlotContext(log, self._tally, gaps, self._log_facts, self._voters)
        self._calls = CallLog(epochs)
        self._epoch_rules = EpochRules(self._tally, epochs)
        self._store = StoreRules(
            self._tally, self._log_facts, self._calls, start, self._voters, self._epoch_rules
        )
        self._nodes = NodeRules(self._tally, self._log_facts, start.carried, self._epoch_rules)
        self._recovery = RecoveryRules(self._tally, self._log_facts, start)
        shared = self._tally, self._nodes, self._store, start.carried
        self._expiries = ExpiryRule(*shared)
        self._watches = WatchRule(*shared)
        self._api = ApiRules(self._tally, self._nodes, self._store, self._log_facts)
        # The first slot that an election or a restart in this log may concern.
        self._lowest_shared = inf
        self._labels: dict[int, str] = {}
        self._rivals: list[Event] = []
        self._chosen = PackedChoices()
        self._coverage = Counter({"a value was chosen": 0})
        self._coverage.update({fact: 0 for fact, _ in _COVERAGE.values()})

    def _merged(self) -> Iterator[Placed]:
        events = self._order.merged if isinstance(self._order, SpooledOrder) else self._order.events
        return chain(self._earlier, enumerate(events))

    def run(self, file: IO[bytes] | None, hands_over: bool) -> Checked:
        tally = self._tally
        start = self._start
        store = self._store
        clients = ClientRules(tally, self._log_facts)
        handover = Handover(self._log_facts, self._calls) if hands_over else None
        shards = self._read(file, [clients, *filter(None, [handover])])
        self._api.link(self._calls.calls)
        first = handover.first_slot(self._gaps.members, start.first_slot) if handover else 0
        stores = None if handover else start
        for numbers, events in shards:
            for number, slot_events in self._check_shard(numbers, events):
                if stores is None and number >= first:
                    stores = store.stores_before(first)
                store.check_slot(number, slot_events)
                self._watches.check_up_to(store.slot)
        stores = store.stores_before(first) if stores is None else stores
        self._watches.check_up_to(inf)
        self._expiries.finish()
        clients.finish(self._calls.calls, self._arrived_earlier)
        operation_count = HistoryRule(
            tally,
            self._calls,
            store,
            lambda: (event for _, event in self._merged() if not _is_misplaced(event)),
            has_past=self._log_facts.has_past or not start.has_all_writes,
        ).check()
        is_part = hands_over or bool(start.ends)
        has_all_events = (
            self._log.run is not None and tally.is_complete and not self._gaps.uncertainties
        )
        self._api.finish(self._gaps.members, is_complete=has_all_events and not is_part)
        for operation, name in self._calls.unknown.items():
            reason = f"the checker does not know the operation {show('value', operation)} ({name})"
            tally.add_uncertainty(
                reason, *(name for name in self._rules() if name in LOG_RULES and name != "L1")
            )
        self._voters.check_claims()
        violations = sorted(
            () if self._log.is_mixed else tally.violations,
            key=lambda violation: (violation.place, RULE_NAMES.index(violation.rule)),
        )
        return Checked(
            self._order,
            self._gaps.members,
            self._rules(),
            tally.checked,
            violations,
            self._all_uncertainties(),
            self._chosen,
            dict(self._coverage),
            self._log.line_count,
            Summary(
                len(self._chosen),
                operation_count,
                tuple(self._omissions()),
                tally.conflicts if violations else {},
                self._labels,
                tuple(tally.wrong_answers) if violations else (),
                *headline_of(violations, tally.anomalies if violations else ()),
                self._counts(),
                tuple(self._voters.by_epoch().items()),
                tuple(self._rivals) if violations else (),
            ),
            None
            if handover is None
            else self._recovery.carry(self._next_start(handover, first, stores)),
        )

    def _arrived_earlier(self, command: Event) -> bool | None:
        start = self._start
        if not start.ends:
            return False
        if command["op"] == "expire":
            return self._expiries.timed_out_earlier(command)
        return None if not start.has_all_writes or self._store.may_be_old(command) else False

    def _rules(self) -> tuple[str, ...]:
        has_watches = self._watches.is_used or self._api.has_watches
        used = {expiry_rule.RULE: self._expiries.is_used, watch_rule.RULE: has_watches}
        return tuple(name for name in RULE_NAMES if used.get(name, True))

    def _counts(self) -> dict[str, int]:
        checked = Counter(
            call.command["op"]
            for call in self._calls.calls
            if call.fits is not None and call.result and call.answer and call.answer.place >= 0
            if call.command["op"] in TRANSACTIONS or "lease" in call.result
        )
        return {
            "transaction_count": sum(checked[op] for op in TRANSACTIONS),
            "lease_count": checked["grant"],
            "expiry_count": self._tally.checked[expiry_rule.RULE],
            "watch_reply_count": self._tally.checked[watch_rule.RULE],
        }

    def _read(self, file: IO[bytes] | None, readers: list[ClientRules | Handover]) -> Shards:
        """Split the merged log into shards, and apply the rules that span slots on the way."""
        shards = Shards(file)
        rule_readers = shards, self._nodes, self._calls, self._expiries, self._watches, self._api
        disk_readers = self._recovery, RoundRule(self._tally, self._log_facts)
        adds = [reader.add for reader in (*rule_readers, *disk_readers, self._voters, *readers)]
        misplaced: Event | None = None
        for placed in self._merged():
            place, event = placed
            if place == 0:
                # The earlier part has counted its own checks.
                self._tally.checked.clear()
            if _is_misplaced(event):
                misplaced = misplaced or event
                continue
            self._log_facts.add(event, is_earlier=place < 0)
            for add in adds:
                add(placed)
            if place >= 0 and (fact := _COVERAGE.get(event["event"])) is not None:
                self._coverage[fact[0]] += fact[1](event)
            if place >= 0 and event["event"] in _OF_LATER_SLOTS:
                self._lowest_shared = min(self._lowest_shared, event["slot"])
        if misplaced is not None:
            reason = (
                f"{event_id_of(misplaced)} is not a valid event for its writer in a Multi-Paxos run"
            )
            self._tally.add_uncertainty(reason, *ALL_RULES)
        return shards

    def _check_shard(
        self, numbers: range, events: list[Placed]
    ) -> Iterator[tuple[int, list[Placed]]]:
        """Apply the single-decree rules to each slot of a shard, and yield its events for the model.

        The model must run a slot before the next is checked, because it may determine the voters.
        """
        mentioned_slots: set[int] = set()
        lowest = max(self._lowest_shared, self._start.first_slot)
        by_slot: defaultdict[int, list[Placed]] = defaultdict(list)
        for placed in events:
            place, event = placed
            if place >= 0:
                mentioned_slots.update(slots_named(event))
            elif lowest < numbers.stop:
                # A slot of an earlier part is checked again only if a new event may concern it.
                mentioned_slots.update(number for number in slots_named(event) if number >= lowest)
            if event["event"] in store_rules.EVENTS and event["slot"] in numbers:
                by_slot[event["slot"]].append(placed)
        slots = project(events, filter(numbers.__contains__, mentioned_slots), self._log_facts)
        projected = {slot.number: slot for slot in slots}
        for number in sorted(projected.keys() | by_slot.keys()):
            if (slot := projected.get(number)) is not None:
                slot.began_earlier |= number < self._start.first_slot
                self._check_slot(slot)
            if number in by_slot:
                yield number, by_slot[number]
        if self._on_shard is not None:
            self._on_shard(slots, self._explained)

    def _check_slot(self, slot: Slot) -> None:
        tally = self._tally
        history, findings = apply_slot_rules(self._slot_context, slot)
        values = {value_key(choice.value) for choice in history.instances[slot.number].chosen}
        for checked in findings:
            if checked.violations and checked.rule in {"R5", "agreement"}:
                self._voters.disputed.add(slot.number)
            if checked.violations and checked.rule == "agreement" and history.rivals:
                self._rivals.append(history.rivals)
                self._store.prefer(slot.number, values)
            tally.checked[checked.rule] += checked.checked_count
            tally.uncertainties += checked.uncertainties
            for index, violation in enumerate(checked.violations):
                # The rule reports the second choice before any wrong learning.
                anomaly = "" if index or checked.rule != "agreement" else _disagreement(history)
                real = self._for_real_log(violation, history)
                if not self._may_lack_request(real):
                    tally.add(real, anomaly)
        if slot.began_earlier:
            tally.skipped.update((rule, _SLOTS) for rule in SLOT_RULES)
        elif has_earlier_ballot(slot, self._log_facts):
            tally.skipped["R4", _BALLOTS] += 1
        if self._gaps.members and not history.members:
            tally.skipped.update((rule, _VOTERS) for rule in _NEED_VOTERS)
            return
        chosen = _first_choice(history, slot)
        if (
            chosen is not None
            and history.order.place(history.instances[slot.number].chosen[0].moment) < 0
        ):
            return
        # A slot that began before the log may have a chosen value that the log does not show,
        # so such a slot is never listed as having no chosen value.
        if chosen is not None or ((slot.proposed or slot.opened) and not slot.began_earlier):
            self._chosen.add({slot.number: chosen})
            self._coverage["a value was chosen"] += chosen is not None
            if chosen is not None and len(self._labels) < _LABEL_COUNT:
                self._labels[slot.number] = history.reworded(quoted_value(chosen.value))
                if len(values) > 1:
                    self._labels[slot.number] += f", the first of {len(values)} values,"

    def _may_lack_request(self, violation: Violation) -> bool:
        """Return whether R6 blames a record whose request may be among the missing events.

        A promise that was stored for another slot is shown in a slot when the node repeats it
        there. The request then comes after the record, so a gap after the record matters too.
        """
        node_log = self._gaps.nodes.get(violation.at["node"])
        slot = violation.at.get("slot", 0)
        is_repeated = violation.rule == "R6" and slot != violation.instance
        return is_repeated and node_log is not None and not node_log.is_complete

    def _explained(self, slot: Slot) -> RuleResults:
        facts: list[Fact] = []
        return RuleResults(*apply_slot_rules(self._slot_context, slot, facts.append), facts)

    def _for_real_log(self, violation: Violation, history: SlotHistory) -> Violation:
        names = list(map(event_id_of, violation.lines))
        sentence = history.reworded(violation.sentence)
        if violation.rule in {"R4", "R5"} and (
            trigger := history.trigger_of(violation.rule, violation.at)
        ):
            names.append(trigger[0])
            sentence += f"; {trigger[1]}"
        events = tuple(map(self._tally.event, dict.fromkeys(names)))
        culprit = self._tally.event(event_id_of(violation.at))
        return replace(violation, sentence=sentence, lines=events, at=culprit)

    def _next_start(self, handover: Handover, first: int, stores: Start) -> Start:
        """Add the events and the rules' state to what ``StoreRules.stores_before`` returned."""
        start = self._start
        limits = self._log_facts.limits
        if not self._tally.is_complete:
            # The rules would take a missing event for proof that something did not happen.
            return replace(
                stores, has_past=True, voters=self._voters.for_next_part(), limits=limits
            )
        events, has_all_writes = handover.events(self._merged(), first)
        ends = {
            node: (max(spans), spans[max(spans)].last)
            for node, spans in self._log.spans.items()
            if node in self._begins and spans
        }
        return Start(
            stores.stores,
            dict(start.ends) | ends,
            self._begins,
            events,
            first,
            self._log_facts.has_past or self._store.has_lost_track,
            has_all_writes and start.has_all_writes,
            stores.changes,
            self._watches.carry(self._expiries.carry(self._nodes.carry(CarriedState()))),
            voters=self._voters.for_next_part(),
            limits=limits,
        )

    def _all_uncertainties(self) -> list[Uncertainty]:
        open_ends = {node_log.open_end for node_log in self._gaps.nodes.values()}
        uncertainties = [
            uncertainty
            for uncertainty in self._gaps.uncertainties
            if uncertainty.reason not in open_ends
        ] + self._tally.uncertainties
        uncertainties[:0] = uncertainties_of_other_runs(self._log, uncertainties)
        # An uncertainty about all single-decree rules affects the Multi-Paxos rules too.
        return [
            replace(uncertainty, rules=self._rules())
            if uncertainty.rules == ALL_RULES
            else uncertainty
            for uncertainty in dict.fromkeys(uncertainties)
        ]

    def _omissions(self) -> Iterator[Omission]:
        # If events are missing, the verdict is unknown and already gives that as the reason, so
        # the skipped checks are not listed.
        skipped = self._tally.skipped if self._tally.is_complete else {}
        for omitted, (singular, plural, sentence) in _OMISSIONS.items():
            if rules := tuple(rule for rule in RULE_NAMES if (rule, omitted) in skipped):
                yield Omission(
                    rules, sentence.format(counted(skipped[rules[0], omitted], singular, plural))
                )
        # A node that stayed down may have made a last disk write without logging it. No message
        # reported that write, so no other node relies on it, and only R6 is affected.
        for node, node_log in self._gaps.nodes.items():
            if node_log.open_end is not None and node_log.is_complete:
                end = event_id_at(node, node_log.ends_at)
                reason = f"the disk of {node}, which went down at {end} and did not restart"
                yield Omission(("R6",), reason)


def _limits(start: Start, order: Order) -> dict[str, int]:
    """Return the lowered limits. They are needed first, because one is the length of an epoch."""
    limits = dict(start.limits)
    for event in chain(start.events, order.of_event("node_started")):
        if event["event"] == "node_started":
            limits.update(event.get("limits", {}))
    return limits


def _is_misplaced(event: Event) -> bool:
    """Return whether an event is single-decree, or is a node's event from the orchestrator."""
    event_type = event["event"]
    if event["node"] == ORCHESTRATOR and event_type in USED:
        return event_type not in OF_CLIENTS
    return event_type in SINGLE_DECREE


def _disagreement(history: SlotHistory) -> str:
    """Return the name of a slot's first violation of agreement, if it has one."""
    if history.has_two_choices:
        return "two values chosen"
    return "two values learned" if history.rivals else ""


def _first_choice(history: History, slot: Slot) -> Chosen | None:
    """Return a slot's first chosen value. Of its evidence, only the headers are kept."""
    for chosen in history.instances[slot.number].chosen:
        acceptances = {
            node: {name: event[name] for name in ("node", "incarnation", "seq", "at_ns")}
            for node, event in chosen.acceptances.items()
        }
        return replace(chosen, acceptances=acceptances)
    return None
