"""The verdict and the explanations of a long log, combined from those of its shards."""

from collections import Counter
from collections.abc import Callable
from functools import partial
from operator import itemgetter
from typing import IO, Any, Final, Protocol

from paxos.checker.history import History
from paxos.checker.log import Log
from paxos.checker.multi.check import check
from paxos.checker.multi.kinds import is_multi
from paxos.checker.results.checking import Totals, multi_verdict, single_verdict, totals_of
from paxos.checker.results.coverage import PER_RUN
from paxos.checker.results.explanations import (
    ALSO,
    KINDS,
    LIMIT,
    SCHEMA_VERSION,
    Explanation,
    broadcasts_of,
    check_and_explain_slots,
    explain_log,
    explanation_json,
    explanations_of,
)
from paxos.checker.results.rule_results import RuleResults
from paxos.checker.results.verdict import Verdict
from paxos.checker.rules import RULES
from paxos.checker.rules.findings import Findings
from paxos.checker.shards.choices import PackedChoices
from paxos.checker.shards.history import ShardedLog, spooled_without

_RULE_ORDER: Final = {name: index for index, name in enumerate(RULES)}


def check_in_shards(log: Log, file: IO[bytes], shard_events: int) -> Verdict:
    """Return what ``check_log`` returns, for a spooled log."""
    if is_multi(log):
        return multi_verdict(log, check(log, file))
    return _combined(ShardedLog(log, file, shard_events), _Verdicts, with_facts=False).verdict(log)


def check_and_explain_in_shards(
    log: Log, file: IO[bytes], shard_events: int, limit: int = LIMIT
) -> tuple[Verdict, dict[str, Any]]:
    """Return the verdict and the explanations of a spooled log that was read with ``ALSO``."""
    if is_multi(log) and not log.is_mixed:
        checked, whys = check_and_explain_slots(log, file, limit)
        return multi_verdict(log, checked), whys
    verdict = check_in_shards(spooled_without(log, file, ALSO), file, shard_events)
    if log.is_mixed:
        return verdict, explain_log(log)
    sharded = ShardedLog(log, file, shard_events)
    return verdict, _combined(sharded, partial(_Explanations, limit), with_facts=True).as_json()


class _Combiner(Protocol):
    def add(self, results: RuleResults) -> None:
        """Add the result of the next shard."""


def _combined[Result: _Combiner](
    log: ShardedLog, new: Callable[[], Result], *, with_facts: bool
) -> Result:
    """Apply the rules to all shards. Treat incarnations without events as ``apply_rules`` does."""
    result = new()
    for results in log.apply_rules(with_facts=with_facts, silence_is_gap=False):
        if results.history.silent and results.violations:
            break
        result.add(results)
    else:
        return result
    # An incarnation that logged nothing may explain the violation, so start over and treat that
    # incarnation as a gap.
    result = new()
    for results in log.apply_rules(with_facts=with_facts, silence_is_gap=True):
        result.add(results)
    return result


class _Verdicts:
    """The sum of the shards' findings."""

    def __init__(self) -> None:
        self._history: History | None = None
        self._findings: list[Findings] = []
        self._chosen = PackedChoices()
        self._event_count = 0
        self._omissions: list[dict[str, Any]] = []
        self._coverage: dict[str, int] = {}

    def add(self, results: RuleResults) -> None:
        self._history = results.history
        for latest, earlier in zip(results.findings, self._findings, strict=False):
            latest.checked_count += earlier.checked_count
            latest.violations[:0] = earlier.violations
            latest.uncertainties[:0] = earlier.uncertainties
        self._findings = results.findings
        totals = totals_of(results.history)
        self._chosen.add(totals.chosen)
        self._omissions += totals.omissions
        self._event_count += totals.event_count
        for fact, count in totals.coverage.items():
            self._coverage[fact] = count + (0 if fact in PER_RUN else self._coverage.get(fact, 0))

    def verdict(self, log: Log) -> Verdict:
        assert self._history is not None, "at least one shard must be added, even for an empty log"
        totals = Totals(self._chosen, self._event_count, self._coverage, self._omissions)
        return single_verdict(log, RuleResults(self._history, self._findings, []), totals)


class _Explanations:
    """The most informative explanations of the shards so far, as ``explain_log`` selects them."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._counts: Counter[str] = Counter()
        # The rank of each explanation, the index of its event in the merged log, and its JSON.
        self._kept: list[tuple[tuple[int, ...], int, Any]] = []

    def add(self, results: RuleResults) -> None:
        answers = explanations_of(results)
        self._counts.update(answer.kind for answer in answers)
        # The sort is stable, so equal ranks stay in the order of their instances.
        ranked = self._kept + [(_rank(answer), answer.place, answer) for answer in answers]
        ranked.sort(key=itemgetter(0))
        broadcasts = broadcasts_of(results.history)
        self._kept = [
            (rank, place, a if isinstance(a, dict) else explanation_json(a, broadcasts))
            for rank, place, a in ranked[: self._limit]
        ]

    def as_json(self) -> dict[str, Any]:
        whys = [answer for _, _, answer in sorted(self._kept, key=itemgetter(1))]
        left_out = self._counts - Counter(answer["kind"] for answer in whys)
        return {
            "v": SCHEMA_VERSION,
            "whys": whys,
            "left_out": {kind: left_out[kind] for kind in KINDS if kind in left_out},
        }


def _rank(answer: Explanation) -> tuple[int, ...]:
    """Return a sort key that puts explanations in the order in which ``explain_log`` keeps them."""
    first = (answer.is_ok, KINDS.index(answer.kind))
    if answer.rule is not None:
        return (*first, _RULE_ORDER[answer.rule])
    # Ignored messages and timeouts are listed in merged order, and then the open client requests.
    return (*first, 1) if answer.event["event"] == "propose_received" else (*first, 0, answer.place)
