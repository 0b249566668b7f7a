"""The parts of the verdict on a Multi-Paxos log other than the results of its rules."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

from paxos.checker.multi.operations import Conflict
from paxos.checker.rules.findings import Violation
from paxos.events.multi.slots import slot_name
from paxos.events.rules import rule_label
from paxos.protocols import ProtocolName

ANOMALIES: Final = (
    "two values chosen",
    "two values learned",
    "write applied twice",
    "lost write",
    "stale read",
    "invented value",
)
"""The kinds of violation that have a name. One that can cause another comes before it."""

COUNTED: Final = {
    "transaction_count": ("transaction",),
    "lease_count": ("lease",),
    "expiry_count": ("expiry", "expiries"),
    "watch_reply_count": ("watch reply", "watch replies"),
}
"""The keys of ``verdict.json`` that count the checks of these features, with their nouns."""


def heading_of(violation: Violation) -> str:
    """Return a phrase such as ``R1 (promise kept) was violated in slot 3``."""
    rule = rule_label(violation.rule) + (f", part {violation.part}," if violation.part else "")
    slot = f" in slot {slot_name(violation.instance)}" if violation.instance else ""
    return f"{rule} was violated{slot}"


def headline_of(
    violations: Sequence[Violation], anomalies: Sequence[tuple[str, Violation]]
) -> tuple[str, str]:
    """Return the name of the most telling violation, if it has one, and a sentence about it."""
    if anomalies:
        name, violation = min(anomalies, key=lambda pair: (ANOMALIES.index(pair[0]), pair[1].place))
        return name, _as_sentence(violation.sentence)
    if violations:
        return "", f"{heading_of(violations[0])}: {violations[0].sentence}."
    return "", ""


def _as_sentence(clause: str) -> str:
    # A node's name, such as n1, keeps its small letter.
    return f"{clause[0] if clause[1].isdigit() else clause[0].upper()}{clause[1:]}."


def counted(count: int, singular: str, plural: str = "") -> str:
    """Format a count with its noun."""
    return f"{count:,} {singular if count == 1 else plural or singular + 's'}"


@dataclass(frozen=True, slots=True)
class Omission:
    """A part of a log that some rules could not check, although no event of the run is missing."""

    rules: tuple[str, ...]
    reason: str


@dataclass(frozen=True, slots=True)
class Summary:
    """The size of a Multi-Paxos run, the parts that were not checked, and its conflicts.

    Attributes:
        slot_count: the slots with a proposal, except those whose outcome precedes the log.
        operation_count: the answered operations that were checked for linearizability.
        conflicts: the operations that violate linearizability, by the ID of the violating event
            and the violation's sentence.
        labels: the chosen batch of each of the first slots, in its short form.
        wrong_answers: the entries of the key of that name in ``verdict.json``.
        anomaly, headline: see :func:`headline_of`; both are empty if there is no violation.
        counts: for each key of :data:`COUNTED`, how many were checked.
        voters: the latest epochs with their voters, if there has been a spare.
        rivals: the entries of ``rival_quorums`` in ``verdict.json``.
    """

    slot_count: int
    operation_count: int
    omissions: tuple[Omission, ...]
    conflicts: Mapping[tuple[str, str], Conflict]
    labels: Mapping[int, str]
    wrong_answers: tuple[dict[str, Any], ...]
    anomaly: str
    headline: str
    counts: Mapping[str, int]
    voters: tuple[tuple[int, tuple[str, ...]], ...] = ()
    rivals: tuple[dict[str, Any], ...] = ()

    def counts_text(self) -> str:
        """Return a phrase such as `` (3 transactions, 1 lease)``, or "" if all counts are 0."""
        parts = [counted(self.counts[key], *COUNTED[key]) for key in COUNTED if self.counts[key]]
        return f" ({', '.join(parts)})" if parts else ""

    def scope(self) -> str:
        """Return a phrase such as ``12 slots, 30 operations``."""
        return f"{counted(self.slot_count, 'slot')}, {counted(self.operation_count, 'operation')}"

    def not_checked(self) -> list[dict[str, Any]]:
        """Return the omissions as JSON."""
        return [{"rules": list(o.rules), "reason": o.reason} for o in self.omissions]

    def as_json(self) -> dict[str, Any]:
        """Return the fields that only the ``verdict.json`` of a Multi-Paxos run has."""
        return {
            "protocol": ProtocolName.MULTI.value,
            **({"headline": self.headline, "anomaly": self.anomaly} if self.headline else {}),
            "slot_count": self.slot_count,
            "operation_count": self.operation_count,
            **(self.counts if any(self.counts.values()) else {}),
            "not_checked": self.not_checked(),
            "conflicts": [
                {
                    "key": conflict.key,
                    "sentence": _as_sentence(sentence),
                    "operations": [
                        {
                            "text": str(step),
                            "lines": list(step.events),
                            "session": step.session,
                            "number": step.number,
                        }
                        for step in conflict.operations
                    ],
                }
                for (_, sentence), conflict in self.conflicts.items()
            ],
            **({"wrong_answers": list(self.wrong_answers)} if self.wrong_answers else {}),
            **({"rival_quorums": list(self.rivals)} if self.rivals else {}),
        }
