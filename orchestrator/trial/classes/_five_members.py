"""Scripted runs in which a quorum of three reports two different values.

They catch a proposer that adopts the most often reported value instead of the value with the
highest ballot. That mistake shows only if two Promises report the older value and one reports the
newer value. It therefore needs a quorum of three, and so five members: with three members, a quorum
has only two Promises. Random faults rarely produce such a quorum.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import product
from typing import Any, Final

from paxos.checker import Violation
from paxos.events import Line, line_id
from paxos.events.rules import OWN_CLASSES
from paxos.scenario import Scenario, Step, parse
from paxos.scenario.model import Deliver

MEMBERS: Final = ("n1", "n2", "n3", "n4", "n5")
_QUORUM: Final = MEMBERS[:3]


def scenarios() -> Iterator[Scenario]:
    """Yield a scenario for each way in which n1, n2 and n3 can report both apple and pear."""
    for held in product(("apple", "pear", None), repeat=len(_QUORUM)):
        low, high = (
            [node for node, own in zip(_QUORUM, held, strict=True) if own == value]
            for value in ("apple", "pear")
        )
        if not (low and high):
            continue
        unaware = [node for node in MEMBERS if node not in low][: len(_QUORUM)]
        data = {
            "version": 1,
            "title": "a quorum reports two values",
            "predict": "Does n5 propose pear, the value with the higher ballot?",
            "manual": True,
            "nodes": len(MEMBERS),
            "instances": ["fruit"],
            "steps": [
                *_ballot("n1", "apple", _QUORUM, low),
                *_ballot("n2", "pear", unaware, high),
                *_ballot("n5", "kiwi", _QUORUM, ()),
            ],
            "expectations": [],
            "must_happen": [
                {"fact": "n5 proposed a value", "lines": {"event": "accept_sent", "node": "n5"}}
            ],
            "notice": "Only the ballots of the reports matter, not their number or their order.",
        }
        scenario = parse(OWN_CLASSES, data)
        steps = tuple(map(_at_any_ballot, scenario.steps))
        yield replace(scenario, steps=steps, variant=OWN_CLASSES)


def story(lines: Sequence[Line], violation: Violation) -> list[str]:
    """List the acceptances and the Promises to n5, up to the violation."""
    rows = []
    for line in lines:
        if line_id(line) == line_id(violation.at):
            break
        if line["event"] == "accepted_sent" or (
            line["event"] == "promise_sent" and line["to"] == MEMBERS[-1]
        ):
            rows.append(violation.tell(line))
    return [*rows, violation.tell(violation.at)]


def _at_any_ballot(step: Step) -> Step:
    """Make a ``deliver`` step match any ballot, because a class may number ballots its own way."""
    action = step.action
    return replace(step, action=replace(action, ballot=None)) if type(action) is Deliver else step


def _ballot(
    proposer: str, value: str, promising: Sequence[str], accepting: Sequence[str]
) -> Iterator[dict[str, Any]]:
    def deliver(kind: str, source: str, to: str) -> dict[str, Any]:
        return {"deliver": {"kind": kind, "from": source, "to": to, "ballot": f"1.{proposer}"}}

    yield {"propose": {"name": value, "at": proposer, "value": value}}
    for node in promising:
        yield deliver("prepare", proposer, node)
        yield deliver("promise", node, proposer)
    for node in accepting:
        yield deliver("accept", proposer, node)
