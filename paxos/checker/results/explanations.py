"""Explanations of individual events, as stored in ``why.json``.

They answer questions such as: why was this request rejected, why may this value be proposed,
which quorum justified learning it, and what is this proposal waiting for? Most come from the
rules' own evidence (:mod:`paxos.checker.facts`), and a violation is explained by its own
sentence. Ignored messages and stuck proposals (:mod:`paxos.checker.stuck`) concern no rule, so
they are explained directly from the events.

A sentence must be true of any log, including an incomplete one and the recorded traffic of another
implementation. It states as a fact only what the log shows (:mod:`paxos.checker.results.evidence`).

The running time is linear in the number of events. If there are more explanations than the
limit, those of the least informative kinds are dropped and counted.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from operator import itemgetter
from pathlib import Path
from typing import IO, Any, Final

from paxos.checker import facts
from paxos.checker.history import History
from paxos.checker.input.reader import collect, load
from paxos.checker.log import Log
from paxos.checker.multi.check import Checked, OnShard, check
from paxos.checker.multi.kinds import is_multi
from paxos.checker.multi.projection import Slot
from paxos.checker.multi.slot_history import SlotHistory
from paxos.checker.multi.start import Start, first_positions
from paxos.checker.order.keys import key_at, parse_event_id
from paxos.checker.results.evidence import Evidence
from paxos.checker.results.rule_results import RuleResults, apply_rules
from paxos.checker.results.sentences import MESSAGE_NAMES, explain_fact, explain_ignored
from paxos.checker.rules import Violation
from paxos.checker.run_description import Run
from paxos.checker.stuck import find_stuck
from paxos.events import Event, event_id_of
from paxos.events.multi.rules import LOG_RULES
from paxos.events.rules import RULEBOOK

LIMIT: Final = 20_000
"""The default maximum number of explanations."""

ALSO: Final = frozenset(
    {
        "timeout_fired",
        "fault_undone",
        "gate_changed",
        "message_dropped",
        "message_held",
        "message_released",
    }
)
"""Types of event that no rule uses but :func:`explain_log` needs to explain stuck proposals."""

SCHEMA_VERSION: Final = 1
_EVENT_LIMIT: Final = 24
"""The maximum number of events that one explanation cites."""

KINDS: Final = (
    "stuck",
    "accept",
    "refusal",
    "chosen",
    "learned",
    "answer",
    "nack",
    "ballot",
    "promise",
    "accepted",
    "recovered",
    "ignored",
    "durable",
)
"""All kinds of explanation, most informative first. Later kinds are dropped first.

- ``stuck``: which replies a timed-out phase or an unanswered request lacks, and why.
- ``accept``: which value the Promises allow (R4).
- ``refusal``: which promise made an acceptor send a Nack (R1).
- ``chosen``: which acceptors chose the value, and which client proposed it.
- ``learned``: which quorum accepted the value (R5).
- ``answer``: why the reply to a client is true (R7).
- ``nack``: where the higher ballot of a received Nack started (R3).
- ``ballot``: the node's previous ballot (R3).
- ``promise``: when the reported value was accepted (R2).
- ``accepted``: an Accepted that violates R1.
- ``recovered``: which record the state comes from (R6 b).
- ``ignored``: why the node ignored a message.
- ``durable``: which record was synced before a reply (R6 a).
"""

_KIND_OF_FACT: Final = {
    facts.Refused: "refusal",
    facts.Reported: "promise",
    facts.Begun: "ballot",
    facts.Outbid: "nack",
    facts.Justified: "accept",
    facts.JustifiedByEarlier: "accept",
    facts.Learnt: "learned",
    facts.OnDisk: "durable",
    facts.Recovered: "recovered",
    facts.OneChosen: "chosen",
    facts.ValueRequested: "chosen",
    facts.Answered: "answer",
}
_KIND_OF_EVENT: Final = {
    "promise_sent": "promise",
    "accepted_sent": "accepted",
    "prepare_sent": "ballot",
    "prepare_received": "ballot",
    "accept_sent": "accept",
    "accept_received": "accept",
    "state_persisted": "accepted",
    "state_recovered": "recovered",
    "disk_read": "recovered",
    "earlier_state": "recovered",
}
_KIND_OF_LOG_RULE: Final = {"L1": "learned", "L2": "recovered", "L4": "accept"}

Broadcast = tuple[int, str, str, int, str]


def explain(
    events: Iterable[Event],
    run: Mapping[str, Any] | None = None,
    *,
    trusted: bool = False,
    limit: int = LIMIT,
) -> dict[str, Any]:
    """Explain every event of a log for which there is an explanation.

    Args:
        events: the events of all nodes and the orchestrator, in any order. They are not
            modified.
        run: the content of ``run.json``, if there is one.
        trusted: skip validation of the events.
        limit: the maximum number of explanations; see :data:`KINDS`.

    Returns:
        ``{"v", "whys", "left_out"}``: the explanations in merged order, and the number
        dropped of each kind. An explanation is ``{"line", "also", "kind", "rule",
        "instance", "sentence", "events", "ok"}``. ``also`` lists further events that it
        applies to (the rest of a broadcast), ``events`` lists the evidence, and ``ok`` is
        false exactly if a rule is violated.

    Raises:
        LogFormatError: an event or ``run`` is malformed.
    """
    description = None if run is None else Run.parse(run)
    return explain_log(collect(events, description, trusted=trusted, also=ALSO), limit)


def explain_path(*paths: str | Path, limit: int = LIMIT) -> dict[str, Any]:
    """Explain a run directory, or one or more log files, as :func:`explain` does.

    Raises:
        LogFormatError: the input is not a log. The message names the file and line.
    """
    return explain_log(load(*paths, also=ALSO), limit)


def explain_log(log: Log, limit: int = LIMIT) -> dict[str, Any]:
    """Explain a log that was read with :data:`ALSO`. The log can still be checked afterwards."""
    if log.is_mixed:
        # Event IDs are ambiguous, so neither the writer nor the order of an event is known.
        return {"v": SCHEMA_VERSION, "whys": [], "left_out": {}}
    if is_multi(log):
        return check_and_explain_slots(log, None, limit)[1]
    results = apply_rules(log, with_facts=True)
    kept, left_out = _most_informative(explanations_of(results), limit)
    broadcasts = broadcasts_of(results.history)
    return {
        "v": SCHEMA_VERSION,
        "whys": [explanation_json(explanation, broadcasts) for explanation in kept],
        "left_out": left_out,
    }


@dataclass(frozen=True, slots=True)
class Explanation:
    """An explanation whose text is built only if it is kept.

    Attributes:
        place: the index of its event in the merged log.
        kind, rule, instance, event: as in the result of :func:`explain`. ``rule`` is ``None``
            if no rule applies.
        is_ok: false if the explanation reports a violation.
        describe: builds the sentence and its evidence.
    """

    place: int
    kind: str
    rule: str | None
    instance: int
    event: Event
    is_ok: bool
    describe: Callable[[], tuple[str, Iterable[Event]]]


def check_and_explain_slots(
    log: Log,
    file: IO[bytes] | None,
    limit: int,
    only: int | None = None,
    *,
    start: Start | None = None,
    hands_over: bool = False,
) -> tuple[Checked, dict[str, Any]]:
    """Check a Multi-Paxos log, and explain every slot, or just the slot numbered ``only``.

    See :func:`check` for ``start`` and ``hands_over``.
    """
    attempts: list[_SlotExplanations] = []

    def explainer() -> OnShard:
        attempts[:] = [_SlotExplanations(log, limit, only)]
        return attempts[0].add_shard

    checked = check(log, file, explainer, start, hands_over=hands_over)
    attempts[0].add_violations(checked.violations)
    return checked, attempts[0].as_json()


class _SlotExplanations:
    """The most informative explanations of the slots so far. ``instance`` is the slot."""

    def __init__(self, log: Log, limit: int, only: int | None) -> None:
        self._limit = limit
        self._only = only
        self._firsts = {node: key_at(*begin) for node, begin in first_positions(log).items()}
        self._counts: Counter[str] = Counter()
        # The rank of each explanation, the index of its event in the merged log, and its JSON.
        self._kept: list[tuple[tuple[bool, int], int, Any]] = []

    def add_shard(self, slots: list[Slot], check_slot: Callable[[Slot], RuleResults]) -> None:
        explanations: list[Explanation] = []
        broadcasts: dict[Broadcast, list[str]] = {}
        histories: dict[int, History] = {}
        for results in (check_slot(slot) for slot in slots if self._only in {None, slot.number}):
            # An event with a negative place was explained in an earlier part of the run.
            explanations += (
                explanation for explanation in explanations_of(results) if explanation.place >= 0
            )
            histories |= dict.fromkeys(results.history.instances, results.history)
            broadcasts |= broadcasts_of(results.history)

        def as_json(explanation: Explanation) -> dict[str, Any]:
            why = explanation_json(explanation, broadcasts)
            history = histories[explanation.instance]
            assert isinstance(history, SlotHistory), "a Multi-Paxos log must have slot histories"
            events = [name for name in why["events"] if self._is_in_log(name)]
            return why | {"sentence": history.reworded(why["sentence"]), "events": events}

        self._add(explanations, as_json)

    def _is_in_log(self, name: str) -> bool:
        node, key = parse_event_id(name)
        return node in self._firsts and key >= self._firsts[node]

    def add_violations(self, violations: Iterable[Violation]) -> None:
        """Add the violations that were not found in any slot's projection."""
        explained = {(why["line"], why["rule"]) for _, _, why in self._kept if not why["ok"]}
        new = [v for v in violations if (event_id_of(v.at), v.rule) not in explained]
        new = [v for v in new if v.rule in LOG_RULES or v.part == "b"]
        explanations = [_of_violation(v) for v in new if self._only in {None, v.instance}]
        self._add(explanations, lambda explanation: explanation_json(explanation, {}))

    def _add(self, explanations: list[Explanation], as_json: Callable[[Explanation], Any]) -> None:
        self._counts.update(explanation.kind for explanation in explanations)
        ranked = self._kept + [
            ((explanation.is_ok, KINDS.index(explanation.kind)), explanation.place, explanation)
            for explanation in explanations
        ]
        ranked.sort(key=itemgetter(0))
        self._kept = [
            (rank, place, why if isinstance(why, dict) else as_json(why))
            for rank, place, why in ranked[: self._limit]
        ]

    def as_json(self) -> dict[str, Any]:
        whys = [why for _, _, why in sorted(self._kept, key=itemgetter(1))]
        left_out = self._counts - Counter(why["kind"] for why in whys)
        return {
            "v": SCHEMA_VERSION,
            "whys": whys,
            "left_out": {kind: left_out[kind] for kind in KINDS if kind in left_out},
        }


def explanations_of(results: RuleResults) -> list[Explanation]:
    """Return all explanations of a checked history."""
    history = results.history
    evidence = Evidence(history)
    return [
        *(_of_violation(violation) for violation in results.violations),
        *(_of_fact(evidence, fact) for fact in results.facts),
        *_ignored(history),
        # In Multi-Paxos a client waits for a command, not for one slot.
        *(() if isinstance(history, SlotHistory) else _stuck(history)),
    ]


def _most_informative(
    explanations: list[Explanation], limit: int
) -> tuple[list[Explanation], dict[str, int]]:
    """Return at most ``limit`` explanations in merged order, and the counts of those dropped."""
    rank = {kind: number for number, kind in enumerate(KINDS)}
    # The sort is stable: it keeps the first of each kind, and rule order within one event.
    ranked = sorted(
        explanations, key=lambda explanation: (explanation.is_ok, rank[explanation.kind])
    )
    left_out: dict[str, int] = {}
    for explanation in ranked[limit:]:
        left_out[explanation.kind] = left_out.get(explanation.kind, 0) + 1
    return sorted(ranked[:limit], key=lambda explanation: explanation.place), left_out


def _broadcast_of(event: Event) -> Broadcast | None:
    if event["event"] not in {"prepare_sent", "accept_sent"}:
        return None
    return event["instance"], event["node"], event["event"], event["incarnation"], event["ballot"]


def broadcasts_of(history: History) -> dict[Broadcast, list[str]]:
    """Return the event IDs of the requests in each broadcast."""
    broadcasts: dict[Broadcast, list[str]] = {}
    for instance in history.instances.values():
        for events in instance.proposers.values():
            for event in events:
                key = _broadcast_of(event)
                if key is not None:
                    broadcasts.setdefault(key, []).append(event_id_of(event))
    return broadcasts


def explanation_json(
    explanation: Explanation, broadcasts: Mapping[Broadcast, list[str]]
) -> dict[str, Any]:
    """Word an explanation, and return its entry in ``why.json``."""
    sentence, events = explanation.describe()
    name = event_id_of(explanation.event)
    key = _broadcast_of(explanation.event)
    also = broadcasts.get(key, []) if key is not None else []
    names = dict.fromkeys(event_id_of(event) for event in events)
    return {
        "line": name,
        # The explanation also covers later sends of the same request.
        "also": also[also.index(name) + 1 :] if name in also else [],
        "kind": explanation.kind,
        "rule": explanation.rule,
        "instance": explanation.instance,
        "sentence": sentence,
        "events": [other for other in names if other != name][:_EVENT_LIMIT],
        "ok": explanation.is_ok,
    }


def _of_violation(violation: Violation) -> Explanation:
    if (violation.rule, violation.part) == ("R6", "b"):
        kind = "recovered"
    elif violation.rule in LOG_RULES:
        kind = _KIND_OF_LOG_RULE.get(violation.rule, "answer")
    else:
        kind = RULEBOOK[violation.rule].kind or _KIND_OF_EVENT[violation.at["event"]]
    return Explanation(
        violation.place,
        kind,
        violation.rule,
        violation.instance,
        violation.at,
        is_ok=False,
        describe=lambda: (violation.sentence, violation.lines),
    )


def _of_fact(evidence: Evidence, fact: facts.Fact) -> Explanation:
    return Explanation(
        evidence.history.order.place(fact.event),
        _KIND_OF_FACT[type(fact.found)],
        fact.rule,
        fact.instance,
        fact.event,
        is_ok=True,
        describe=lambda: explain_fact(evidence, fact),
    )


def _ignored(history: History) -> Iterator[Explanation]:
    for event in history.order.events:
        if "ignored" in event and event["event"] in MESSAGE_NAMES:
            yield Explanation(
                history.order.place(event),
                "ignored",
                None,
                event["instance"],
                event,
                is_ok=True,
                describe=lambda line=event: explain_ignored(history, line),  # type: ignore[misc]
            )


def _stuck(history: History) -> Iterator[Explanation]:
    for stuck in find_stuck(history):
        yield Explanation(
            history.order.place(stuck.event),
            "stuck",
            None,
            stuck.instance,
            stuck.event,
            is_ok=True,
            describe=lambda stuck=stuck: (stuck.sentence, stuck.events),  # type: ignore[misc]
        )
