"""What the verdict on a Multi-Paxos log says besides the results of its rules."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from paxos.checker._multi.operations import Conflict


def counted(count: int, one: str, many: str = "") -> str:
    """Format a count with its noun."""
    return f"{count:,} {one if count == 1 else many or one + 's'}"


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
    """

    slot_count: int
    operation_count: int
    omissions: tuple[Omission, ...]
    conflicts: Mapping[tuple[str, str], Conflict]
    labels: Mapping[int, str]
    wrong_answers: tuple[dict[str, Any], ...]

    def scope(self) -> str:
        """Return a phrase such as ``12 slots, 30 operations``."""
        return f"{counted(self.slot_count, 'slot')}, {counted(self.operation_count, 'operation')}"

    def not_checked(self) -> list[dict[str, Any]]:
        """Return the omissions as JSON."""
        return [{"rules": list(one.rules), "reason": one.reason} for one in self.omissions]

    def as_json(self) -> dict[str, Any]:
        """Return the fields that only the ``verdict.json`` of a Multi-Paxos run has."""
        return {
            "protocol": "multi",
            "slot_count": self.slot_count,
            "operation_count": self.operation_count,
            "not_checked": self.not_checked(),
            "conflicts": [
                {
                    "key": one.key,
                    "sentence": one.sentence,
                    "operations": [
                        {"text": text, "lines": list(events), "session": session, "number": number}
                        for (text, events), (session, number) in zip(
                            one.operations, one.names, strict=True
                        )
                    ],
                }
                for one in self.conflicts.values()
            ],
            **({"wrong_answers": list(self.wrong_answers)} if self.wrong_answers else {}),
        }
