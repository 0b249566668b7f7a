"""Application of all rules to a log, shared by verdicts and explanations."""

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
    """The results of all rules.

    Attributes:
        findings: the result of each rule, in the order of ``RULES``.
        facts: the evidence for the checks that passed, if explanations were requested.
    """

    history: History
    findings: list[Findings]
    facts: list[Fact]

    @property
    def violations(self) -> list[Violation]:
        """The violations of all rules, in rule order."""
        return [violation for found in self.findings for violation in found.violations]


def apply_rules(log: Log, *, tells: bool = False) -> Judged:
    """Apply every rule to a log.

    An incarnation without any event is assumed to have done nothing, so it does not make
    the verdict unknown. But the incarnation may have had events that were lost. So if there is
    a violation, the rules are applied again with that incarnation treated as a gap, and only the
    violations that remain are reported.

    Args:
        tells: whether to collect evidence for explanations.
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
