"""Runs in which a proposer that picks the wrong one of two reports gets a second value chosen.

The recorded counterexamples have the reports in only one order. A proposer that takes the last
report, or compares values, would pass them.
"""

from collections.abc import Iterator, Sequence
from itertools import permutations, product
from typing import Any

from paxos.sandbox.recipe import Stories


def report_stories() -> Stories:
    """Return a story for each order of the two reports, by sender and by value."""
    stories = {}
    for (stale, fresh), (low, high) in product(
        permutations(("n1", "n3")), permutations(("apple", "pear"))
    ):
        stories[f"broken/reports-{stale}-{low}"] = {
            "version": 1,
            "title": "A quorum reports two values",
            "predict": "Does n3 propose the value with the higher ballot?",
            "manual": True,
            "nodes": 3,
            "instances": ["fruit"],
            "steps": [
                *_ballot("n1", low, (stale, "n2"), (stale,)),
                *_ballot("n2", high, (fresh, "n2"), (fresh, "n2")),
                *_ballot("n3", "kiwi", (stale, "n2"), (stale, "n2")),
            ],
            "expectations": [],
            "must_happen": [{"fact": "n3 proposed", "lines": {"event": "accept_sent"}}],
            "notice": "Only the ballots of the reports matter.",
        }
    return stories


def _ballot(
    proposer: str, value: str, promising: Sequence[str], accepting: Sequence[str]
) -> Iterator[dict[str, Any]]:
    def deliver(kind: str, source: str, to: str) -> dict[str, Any]:
        return {"deliver": {"kind": kind, "from": source, "to": to, "ballot": f"1.{proposer}"}}

    yield {"propose": {"name": value, "at": proposer, "value": value}}
    yield from (deliver("prepare", proposer, node) for node in promising)
    yield from (deliver("promise", node, proposer) for node in promising)
    yield from (deliver("accept", proposer, node) for node in accepting)
