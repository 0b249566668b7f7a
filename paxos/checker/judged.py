"""Every rule applied to a log, for the verdict and for who asks why alike."""

from collections.abc import Callable
from dataclasses import dataclass

from paxos.checker.facts import Fact
from paxos.checker.history import History
from paxos.checker.log import Log
from paxos.checker.rules import RULES
from paxos.checker.rules.findings import Findings, Violation
from paxos.checker.sight import why_not_applied


@dataclass(frozen=True, slots=True)
class Judged:
    """What the rules found.

    Attributes:
        findings: of each rule, in the order of ``RULES``.
        facts: what they judged by, if somebody asks.
    """

    history: History
    findings: list[Findings]
    facts: list[Fact]

    @property
    def violations(self) -> list[Violation]:
        """The breaches that all rules found, in the order of the rules."""
        return [violation for found in self.findings for violation in found.violations]


def apply_rules(log: Log, *, tells: bool = False) -> Judged:
    """Apply every rule to a log.

    A start of which no line is there did nothing, so it casts no doubt. But its
    lines may have been lost: a breach stands only if it stands without them, too.

    Args:
        tells: whether somebody asks why.
    """
    judged = _apply(History(log), tells=tells)
    if judged.history.silent and judged.violations:
        judged = _apply(History(log, silence_hides=True), tells=tells)
    return judged


def _apply(history: History, *, tells: bool) -> Judged:
    facts: list[Fact] = []
    tell: Callable[[Fact], None] | None = facts.append if tells else None
    findings = [
        Findings(name, history) if why_not_applied(history, name) else rule(history, tell)
        for name, (_, rule) in RULES.items()
    ]
    return Judged(history, findings, facts)
