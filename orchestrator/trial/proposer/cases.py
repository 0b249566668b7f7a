"""What a proposer can meet, the simplest first."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from itertools import product
from typing import Final

from orchestrator.trial.targets.base import MEMBERS
from paxos.protocol import Ballot

STRANGER: Final = "n3"
"""The highest: its first ballot lies above those of the others, so it hears their reports."""


@dataclass(frozen=True)
class Case:
    """One instance.

    Attributes:
        low, high: who has accepted at the lower and the higher of two ``earlier`` ballots.
        reached: for each ballot of the stranger, whom its Prepare reaches and whom its
            Accept, as names in one text; the last entry holds from there on.
        late: whose first Promise waits, and for what: the ``accept`` or the next ``prepare``.
        is_overtaken: a rival has another value chosen just before its first Accept arrives.
        loses_accepted: no Accepted comes back.
        is_killed: afterwards it is killed, started, and asked for another value.
        must_choose: without a choice the case has not shown what it is for.
    """

    low: tuple[str, ...] = ()
    high: tuple[str, ...] = ()
    earlier: tuple[Ballot, Ballot] = (Ballot(1, 1), Ballot(1, 2))
    reached: tuple[tuple[str, str], ...] = (("n1 n2 n3", "n1 n2 n3"),)
    late: Mapping[str, str] = field(default_factory=dict)
    is_overtaken: bool = False
    loses_accepted: bool = False
    is_killed: bool = False
    must_choose: bool = False


def _reports_and_silence() -> list[Case]:
    """Each acceptor has nothing, the lower pair or the higher one, or is silent."""
    cases = []
    for states in product(("nothing", "low", "high", "silent"), repeat=len(MEMBERS)):
        of = dict(zip(MEMBERS, states, strict=True))
        heard = [node for node in MEMBERS if of[node] != "silent"]
        cases.append(
            Case(
                low=tuple(node for node in MEMBERS if of[node] == "low"),
                high=tuple(node for node in MEMBERS if of[node] == "high"),
                reached=((" ".join(heard), " ".join(heard)),),
                # A node may insist on its own acceptor.
                must_choose=len(heard) > 1 and STRANGER in heard,
            )
        )
    return sorted(cases, key=lambda case: (len(case.low + case.high), len(case.reached[0][0])))


_ALL: Final = " ".join(MEMBERS)
_TWO: Final = "n1 n3"
# Compared as text, or by the node first, these stand in the wrong order.
_FAR: Final = (Ballot(9, 2), Ballot(10, 1))

CASES: Final = (
    *_reports_and_silence(),
    # Too few acceptances, or none that it hears of.
    *(Case(reached=((_ALL, node),)) for node in ("", "n1", "n3")),
    Case(loses_accepted=True),
    # Refusals.
    Case(low=("n1",), high=("n3",), earlier=_FAR, reached=((_TWO, _TWO),), must_choose=True),
    Case(low=("n3",), high=("n1",), earlier=_FAR, reached=((_TWO, _TWO),), must_choose=True),
    Case(is_overtaken=True, must_choose=True),
    # Replies that would be a quorum with those of an earlier ballot.
    Case(reached=(("n1", ""), ("n3", _ALL))),
    Case(reached=((_TWO, ""), ("n3", _ALL))),
    Case(reached=((_ALL, "n1"), (_ALL, "n3"))),
    # Replies that come late.
    Case(reached=(("n1", ""), ("n3", _ALL)), late={"n1": "prepare"}),
    Case(low=("n2",), late={"n2": "accept"}, loses_accepted=True),
    # A kill, with a ballot that its own acceptor has seen, and with one that it has not.
    Case(reached=((_ALL, ""),), is_killed=True),
    Case(reached=(("n1 n2", ""),), is_killed=True),
)
