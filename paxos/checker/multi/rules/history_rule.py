"""The rule ``linearizable``: the witness first, and a search only where the witness fails.

The *witness* is the order of the commands in the replicated log. If it explains every result and
respects real time, it proves linearizability. A *late* call is one that this order puts before a
call that had already been answered when it arrived (see :mod:`paxos.checker.multi.witness`).

Each call that arrives at a node is a separate operation, except that the retries of a write in a
client's own session count as one. A result whose revision is older than that of an earlier answer
is a violation, even where the model knows nothing. A renewal makes no revision; it is a violation
if an earlier answer came from the slot that ended its lease, or from a later one.

If a client sends two different writes with the same session and number, both must get the result of
the write that ran.

A write in a client's own session that seems to take effect before it arrived is not checked if it
may be a retry of a call that the log lacks: on kept disks, or after too many unanswered calls.

The search is skipped for ranges, queries and commands on leases, and in a log with a ``txn``,
``revoke`` or ``expire``, whose changes it would miss. The rule is unknown if a wrong result is not
searched, if the search reaches its limit, or if it finds an order in a later part of a run.
"""

from collections.abc import Callable, Hashable, Iterable
from itertools import islice
from typing import Final

from paxos.checker.multi.calls import Call, CallLog, name_of, order_by_clock
from paxos.checker.multi.causal_order import order_by_messages
from paxos.checker.multi.commands import RECONFIGURATIONS
from paxos.checker.multi.labels import command_text, name_text
from paxos.checker.multi.operations import ANYTHING, SEARCHED, Conflict, search
from paxos.checker.multi.rules.store_rules import ANSWERS, StoreRules
from paxos.checker.multi.tally import Tally
from paxos.checker.multi.witness import CallTimeline, StaleCall
from paxos.events import Event, show
from paxos.events.multi.slots import slot_name

RULE: Final = "linearizable"
REAL_TIME: Final = "real time"
RETRIES: Final = "retry"
"""The labels under which the rule counts the calls whose order in real time it cannot check."""

_MAX_CONFLICT_COUNT: Final = 20
_MAX_LATE_COUNT: Final = 500
"""How many late calls are examined for the clearest explanations."""


class HistoryRule:
    """The check of the clients' calls, after the model has run all slots.

    Args:
        merged: returns the events in merged order.
        has_past: whether a command may have arrived at a node without that being known.
    """

    def __init__(
        self,
        tally: Tally,
        log: CallLog,
        store: StoreRules,
        merged: Callable[[], Iterable[Event]],
        *,
        has_past: bool,
    ) -> None:
        self._tally = tally
        self._log = log
        self._store = store
        self._merged = merged
        self._has_past = has_past

    def check(self) -> int:
        """Report the violations, and return the number of answered calls that were checked."""
        tally = self._tally
        log = self._log
        witness, stale_calls, has_clock = self._late_calls()
        if self._has_past or not tally.is_complete:
            # The first arrival of such a write may be missing from the log.
            if retry_count := sum(stale.call.may_be_retry for stale in stale_calls):
                tally.skipped[RULE, RETRIES] = retry_count
            stale_calls = [stale for stale in stale_calls if not stale.call.may_be_retry]
        conflicts = self._conflicts(witness, stale_calls)
        for conflict in conflicts:
            tally.conflict(conflict)
        answered = [
            call
            for call in log.calls
            if call.answer and call.answer.place >= 0 and call.command["op"] not in RECONFIGURATIONS
        ]
        unfit = [call for call in answered if not call.fits]
        count = len(answered) - self._search(unfit, {c.key for c in conflicts})
        for session, number in sorted({name_of(c.command) for c in unfit} & log.ambiguous)[:1]:
            name = name_text({"session": session, "number": number})
            tally.add_uncertainty(f"a client sent different writes as {name}", RULE)
        if has_clock or _is_ordered_by_messages(answered):
            tally.checked[RULE] = count
        else:
            tally.skipped[RULE, REAL_TIME] = count
        return count

    def _late_calls(self) -> tuple[CallTimeline, list[StaleCall], bool]:
        """Order the calls by the clock if possible, and otherwise by messages."""
        if order_by_clock(self._log.moments):
            witness, stale_calls = self._late_in_this_order()
            # Copies of one virtual machine can share a clock's name. If such clocks make a correct
            # call seem late, then the call's own command led to the answer that seems earlier.
            if not any(map(self._contradicts_messages, stale_calls)):
                return witness, stale_calls, True
        order_by_messages(self._log.moments, self._merged())
        witness, stale_calls = self._late_in_this_order()
        # Without the missing events, a reply may be linked to the wrong answer.
        return witness, stale_calls if self._tally.is_complete else [], False

    def _late_in_this_order(self) -> tuple[CallTimeline, list[StaleCall]]:
        witness = CallTimeline(self._log, self._store)
        stale_calls = (
            stale
            for stale in witness.late_calls()
            if max(stale.answer.place, stale.earlier.place) >= 0
            # A retry of a write that ran before the model's first slot is rightly late.
            if not stale.call.may_be_retry or self._store.has_run(stale.call.content)
        )
        return witness, list(islice(stale_calls, _MAX_LATE_COUNT))

    def _contradicts_messages(self, late: StaleCall) -> bool:
        return any(
            self._tally.order.before(arrival.header, late.earlier.header)
            for arrival in late.arrivals
        )

    def _conflicts(self, witness: CallTimeline, late: list[StaleCall]) -> list[Conflict]:
        """Explain one late call per node and key. If some are named anomalies, only those."""
        conflicts: dict[Hashable, Conflict] = {}
        # A wrong answer may name any slot, and so make a correct one seem old.
        trusts_slots = all(call.fits is not False for call in self._log.calls)
        for stale in late:
            node = stale.answer.header["node"]
            if stale.is_visible:
                conflict = witness.conflict(stale)
                conflicts.setdefault((node, conflict.anomaly and conflict.key), conflict)
            elif trusts_slots and stale.call.fits and stale.answer.place >= 0:
                sentence = (
                    f"{node} answered {command_text(stale.call.command)} from slot "
                    f"{slot_name(stale.slot)} ({stale.answer.id}), which was chosen "
                    f"before that command arrived ({stale.call.arrival.id})"
                )
                events = map(self._tally.event, (stale.answer.id, stale.call.arrival.id))
                self._tally.broken(
                    "L3", "old slot", (stale.answer.place, next(events)), sentence, *events
                )
        anomalies = [c for c in conflicts.values() if c.anomaly]
        return (anomalies or list(conflicts.values()))[:_MAX_CONFLICT_COUNT]

    def _search(self, unfit: list[Call], explained: set[str]) -> int:
        """Search the keys of the calls that have no place in the witness.

        Returns:
            The number of these calls that remain unchecked.
        """
        tally = self._tally
        store = self._store
        if not unfit:
            return 0
        first = store.first_slot
        initial: Callable[[str], Hashable] = store.first_value
        if store.has_lost_track:
            first = self._log.first_listed_slot()
            initial = lambda _key: ANYTHING  # noqa: E731 - it replaces a method
        # The search would miss what transactions and leases do to a key, and blame a right result.
        searched = () if self._log.has_unnamed_keys else SEARCHED
        unchecked = [
            call
            for call in unfit
            if call.command["op"] not in searched
            or (call.answer and call.answer.header["slot"] < first)
        ]
        for call in unchecked:
            if call.fits is None:
                tally.skipped[RULE, ANSWERS] += 1
            else:
                tally.add_uncertainty(
                    f"no other order was tried for the wrong result of {command_text(call.command)}",
                    RULE,
                )
        keys = {call.command["key"] for call in set(unfit) - set(unchecked)} - explained
        findings = list(islice(search(self._log, keys, first, initial), _MAX_CONFLICT_COUNT))
        is_excused = not findings and any(
            c.fits is False and c.command["key"] in keys for c in unfit
        )
        if is_excused and any(call.arrival.place < 0 for call in self._log.calls):
            # That order may use an unanswered write whose effect an earlier part has seen already.
            tally.add_uncertainty(
                "the order that explains a wrong result may not fit earlier parts", RULE
            )
        for finding in findings:
            if isinstance(finding, str):
                tally.add_uncertainty(finding, RULE)
            elif tally.shows_all_before(tally.last_of(finding.events)):
                tally.conflict(finding)
            else:
                key = show("value", finding.key)
                tally.add_uncertainty(f"a write to {key} may be among the missing events", RULE)
        return len(unchecked)


def _is_ordered_by_messages(calls: list[Call]) -> bool:
    """Return whether the log orders all calls: one node took them, or one program made them."""
    nodes = {call.arrival.header["node"] for call in calls}
    return len(nodes) <= 1 or all("cause" in call.command for call in calls)
