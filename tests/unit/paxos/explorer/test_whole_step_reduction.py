"""Tests that whole steps preserve every state in which no node has pending effects.

``whole_steps`` carries out a step's effects together. This is sound because no node sees
another's pending effects, and a message that is sent earlier can still arrive just as late.

There is one exception. A ballot whose node crashes before its first effect uses up a ballot and
does nothing. Whole steps omit that state, because the same nodes with an extra ballot can do at
least as much. Also, a broken storage that continues after a failed sync is interrupted only once
per step, so it is compared without crashes.
"""

from collections.abc import Hashable
from dataclasses import replace

import pytest

from paxos.explorer import Model
from paxos.explorer.plain_engine import PlainSearch
from tests.support.core.explorer_cases import visited
from tests.support.thorough import THOROUGH

Nodes = tuple[Hashable, ...]
Used = tuple[int, ...]


def at_rest(search: PlainSearch) -> set[tuple[Nodes, Used]]:
    """Return the states without pending effects, independent of a search's numbering."""
    count = search.model.nodes
    states_by_node: list[dict[int, Hashable]] = []
    for table in search.tables.nodes:
        states_by_node.append({})
        for number, part in enumerate(table.parts.items):
            local = table.locals.items[part.local]
            if not local.pending:
                states_by_node[-1][number] = local.key(), frozenset(table.sent_envelopes(part.sent))
    return {
        (
            tuple(known[part] for known, part in zip(states_by_node, state, strict=False)),
            state[count:],
        )
        for state in search.reached
        if all(part in known for known, part in zip(states_by_node, state, strict=False))
    }


def thriftiest(states: set[tuple[Nodes, Used]]) -> set[tuple[Nodes, Used]]:
    """Of the states with equal nodes, drop those that have used more of the bounds."""
    ways: dict[Nodes, set[Used]] = {}
    for nodes, used in states:
        ways.setdefault(nodes, set()).add(used)
    return {
        (nodes, used)
        for nodes, all_used in ways.items()
        for used in all_used
        if not any(
            less != used and all(map(int.__le__, less, used, strict=True)) for less in all_used
        )
    }


MODELS = [
    Model(3, 1, 1, 1),
    Model(2, 2, 1, 1),
    Model(1, 1, 2, 3 if THOROUGH else 2),
    Model(2, 1, 2, 1, crashes=1),
    Model(1, 1, 2, 2, crashes=1),
    Model(1, 1, 1, 1, crashes=2),
    Model(2, 1, 1, 1, crashes=1, disk_faults=1),
    Model(1, 1, 1, 2, crashes=2, disk_faults=2),
    Model(2, 1, 1, 1, disk_faults=2),
]
BROKEN = [
    (Model(3, 1, 1, 1), "promise-omits-accepted"),
    (Model(1, 1, 2, 2, crashes=1), "number-reused"),
    (Model(2, 1, 1, 1, crashes=1), "reply-before-write"),
    (Model(2, 1, 1, 1, crashes=1), "sync-lies"),
    (Model(2, 1, 1, 1, crashes=1, disk_faults=1), "promises-copied"),
    (Model(2, 1, 1, 1, crashes=1, disk_faults=1), "corrupt-skipped"),
    (Model(2, 1, 1, 1, crashes=1, disk_faults=1), "written-in-place"),
    (Model(2, 1, 1, 1, disk_faults=2), "sync-retried"),
]


@pytest.mark.parametrize(
    ("model", "variant"), [*((model, None) for model in MODELS), *BROKEN], ids=str
)
def test_states_without_pending_effects_are_the_same(model: Model, variant: str | None) -> None:
    single = visited(model, variant)
    whole = visited(replace(model, whole_steps=True), variant)
    expected, actual = at_rest(single), at_rest(whole)
    assert len(actual) == whole.distinct, "with whole steps every state is one at rest"
    assert len(expected) < single.distinct, "single effects lie between them"
    assert not actual - expected, f"{len(actual - expected)} too many"
    missing = thriftiest(expected) - thriftiest(actual)
    assert not missing, f"{len(missing)} too few"
    assert single.traces.keys() == whole.traces.keys()
