"""Runs that show the harm of picking the value of the wrong report, or of the wrong vote.

They illustrate a call that has failed the rule check, and never decide whether an answer passes.
"""

from collections.abc import Iterator, Sequence
from itertools import permutations, product
from typing import Any, Final

from paxos.sandbox.recipe import Stories

_VALUES: Final = (
    ("apple", "pear", "kiwi"),
    ("pear", "apple", "kiwi"),
    ("apple", "pear", "apple"),
)
"""A value that one acceptor accepts, the value that is chosen next, and a last client's value."""


def report_stories() -> Stories:
    """Return stories with two reports in each order, with three, and with votes for two values."""
    runs = [
        [
            *_proposal("n1", low, (stale, "n2"), (stale,)),
            *_proposal("n2", high, (fresh, "n2"), (fresh, "n2")),
            *_proposal("n3", last, (stale, "n2"), (stale, "n2")),
        ]
        for (low, high, last), (stale, fresh) in product(_VALUES, permutations(("n1", "n3")))
    ]
    sized = [*((3, steps) for steps in runs), (3, _votes_for_two_values()), (5, _three_reports())]
    return {
        f"broken/reports-{number}": {
            "version": 1,
            "title": "A run with your code",
            "predict": "Which rule does your code break?",
            "manual": True,
            "nodes": node_count,
            "instances": ["fruit"],
            "steps": list(steps),
            "expectations": [],
            "must_happen": [{"fact": "a node proposed", "lines": {"event": "accept_sent"}}],
            "notice": "The ballots decide which value counts.",
        }
        for number, (node_count, steps) in enumerate(sized)
    }


def _three_reports() -> Iterator[dict[str, Any]]:
    """Let n5 receive the lowest report, then the highest, and then the one in between."""
    yield from _proposal("n1", "apple", ("n1", "n4", "n5"), ("n1",))
    yield from _proposal("n3", "plum", ("n3", "n4", "n5"), ("n3",))
    yield from _proposal("n4", "pear", ("n2", "n4", "n5"), ("n2", "n4", "n5"))
    yield from _proposal("n5", "kiwi", ("n1", "n2", "n3"), ("n1", "n2", "n3"))


def _votes_for_two_values() -> Iterator[dict[str, Any]]:
    majority = ("n2", "n3")
    yield from _proposal("n1", "apple", ("n1", "n2"), ("n1",))
    yield _deliver("accepted", "n1", "n1", "1.n1")
    yield from _proposal("n2", "pear", majority, majority)
    yield from (_deliver("accepted", node, "n2", "1.n2") for node in majority)
    yield from ({"fire": {"node": "n1", "timer": timer}} for timer in ("patience", "retry"))
    yield from _ballot("n1", "2.n1", majority, majority)
    yield from (_deliver("accepted", node, "n1", "2.n1") for node in majority)


def _proposal(
    proposer: str, value: str, promising: Sequence[str], accepting: Sequence[str]
) -> Iterator[dict[str, Any]]:
    yield {"propose": {"name": f"request-{proposer}", "at": proposer, "value": value}}
    yield from _ballot(proposer, f"1.{proposer}", promising, accepting)


def _ballot(
    proposer: str, ballot: str, promising: Sequence[str], accepting: Sequence[str]
) -> Iterator[dict[str, Any]]:
    yield from (_deliver("prepare", proposer, node, ballot) for node in promising)
    yield from (_deliver("promise", node, proposer, ballot) for node in promising)
    yield from (_deliver("accept", proposer, node, ballot) for node in accepting)


def _deliver(kind: str, source: str, to: str, ballot: str) -> dict[str, Any]:
    return {"deliver": {"kind": kind, "from": source, "to": to, "ballot": ballot}}
