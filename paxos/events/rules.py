"""The rules by which a log is judged: their names, and what each needs of a log.

They stand beside the log's format because checker, explorer and scenarios all name
them, and may share nothing else. What breaks one is said in :mod:`paxos.checker.rules`.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final


@dataclass(frozen=True, slots=True)
class RuleEntry:
    """One rule. It is in doubt whatever is missing, unless it says that it can do without.

    Attributes:
        title: in a few words.
        kind: of the answer to *why* that tells a breach (``paxos.checker.why.KINDS``);
            ``None`` where the line that broke it decides.
        needs_members: whether it must know who the acceptors are.
        needs_last_batch: whether it must know what a killed node left on disk unsaid.
    """

    title: str
    kind: str | None
    needs_members: bool = True
    needs_last_batch: bool = True


RULEBOOK: Final[Mapping[str, RuleEntry]] = {
    "R1": RuleEntry("promise kept", None, needs_members=False, needs_last_batch=False),
    "R2": RuleEntry("honest promise", None, needs_members=False, needs_last_batch=False),
    "R3": RuleEntry("one value per ballot", None, needs_members=False, needs_last_batch=False),
    "R4": RuleEntry("justified accept", "accept", needs_last_batch=False),
    "R5": RuleEntry("justified learning", "learned", needs_last_batch=False),
    "R6": RuleEntry("durable before reply", "durable", needs_members=False),
    "R7": RuleEntry("honest answer", "answer", needs_members=False, needs_last_batch=False),
    "agreement": RuleEntry("at most one value is chosen", "chosen"),
    "validity": RuleEntry("a chosen value was proposed", "chosen"),
}
"""The rules by their short names, in the order in which they are told."""


def rule_label(name: str) -> str:
    """Return a rule as it is shown to people, for example ``R1 (promise kept)``.

    ``agreement``, ``validity`` and names that are not in the rulebook are returned unchanged.
    """
    is_numbered = name in RULEBOOK and name[1:].isdigit()
    return f"{name} ({RULEBOOK[name].title})" if is_numbered else name


OWN_CLASSES: Final = "own-classes"
"""What a log names as its variant where somebody's own classes ran: a name, never a path.

Their acceptors are held to "Paxos Made Simple", and no more.
"""
