"""Tests that dropping dead messages keeps the verdicts, and that the reduction checks itself."""

from dataclasses import replace

import pytest

from paxos.explorer import ALWAYS, ENGINES, Model, NotReducible, dead_messages, explore
from paxos.explorer.actions import Envelope
from paxos.explorer.reduced import ReducedSearch
from paxos.protocol import Accepted
from tests.support.core.explorer_cases import protocol_under_test, visited
from tests.support.thorough import THOROUGH

ONE_BALLOT = Model(3, 1, 1, 1, whole_steps=True)
WITH_A_CRASH = replace(ONE_BALLOT, crashes=1)
TWO_NODES = Model(2, 2, 1, 2, whole_steps=True)


@pytest.mark.parametrize(
    ("model", "count"),
    [(ONE_BALLOT, 221), (WITH_A_CRASH, 2_134), *([(TWO_NODES, None)] if THOROUGH else [])],
    ids=lambda value: value.bounds if isinstance(value, Model) else "",
)
def test_reduced_states_equal_full_states_without_dead_messages(
    model: Model, count: int | None
) -> None:
    """No state is lost and none is added: the reduced set is the image of the whole one.

    A property is seen, or not, and after as many steps. A changed count is a changed
    protocol, or a changed reduction.
    """
    whole = visited(model)
    bare = ReducedSearch(whole.tables)
    assert bare.run((), 10**6, None).complete
    assert {bare.without_dead(state) for state in whole.reached} == set(bare.reached)
    assert len(bare.reached) < len(whole.reached) / 2
    assert count is None or len(bare.reached) == count
    assert {n: len(t) for n, t in bare.traces.items()} == {
        n: len(t) for n, t in whole.traces.items()
    }


@pytest.mark.parametrize("name", ["accept-below-promise", "promise-omits-accepted", "one-promise"])
def test_variant_is_caught_at_same_depth_or_reduction_refuses(name: str) -> None:
    """The reduction must not hide a planted bug."""
    under_test = protocol_under_test(name)
    model = Model(3, 2, 2, 2, whole_steps=True)
    whole = explore(model, under_test, until=ALWAYS)
    assert whole.first_broken is not None
    try:
        bare = explore(replace(model, reduced=True), under_test, until=ALWAYS)
    except NotReducible:
        return
    assert bare.first_broken == whole.first_broken
    assert len(bare.traces[bare.first_broken]) == len(whole.traces[whole.first_broken])


@pytest.mark.parametrize(
    "model", [WITH_A_CRASH, replace(TWO_NODES, values=2)], ids=["crash", "duel"]
)
def test_both_engines_visit_the_same_states(model):
    def counts(engine):
        explored = explore(replace(model, reduced=True), engine=engine)
        steps = {name: len(trace) for name, trace in explored.traces.items()}
        return explored.distinct, explored.progress.generated, explored.progress.depth, steps

    assert counts("arrays") == counts("plain")


def test_array_engine_strips_a_part_once_for_each_set_of_ignored_messages(monkeypatch):
    """Many views of a recipient ignore the same messages, so they must share the work."""
    strip = dead_messages.DeadMessages.strip
    calls = []

    def recorded(dead, *arguments):
        calls.append(arguments)
        return strip(dead, *arguments)

    monkeypatch.setattr(dead_messages.DeadMessages, "strip", recorded)
    explore(replace(WITH_A_CRASH, reduced=True), engine="arrays")
    assert len(calls) == len(set(calls)) == 2_321


@pytest.mark.parametrize("engine", ENGINES)
def test_step_that_revives_a_dead_message_raises_not_reducible(monkeypatch, engine):
    """The wrong claim is that a proposer needs no replies while it is in phase 1."""
    monkeypatch.setattr(
        dead_messages, "_is_over", lambda local, _: local.memory.proposer.phase == "preparing"
    )
    with pytest.raises(NotReducible, match="relevant again"):
        explore(replace(ONE_BALLOT, reduced=True), engine=engine)


@pytest.mark.parametrize("engine", ENGINES)
def test_live_message_classed_as_dead_raises_not_reducible(
    monkeypatch: pytest.MonkeyPatch, engine: str
) -> None:
    """A wrong hint could hide a bug, so each dropped message is given to the real object."""
    right = dead_messages._is_done_with

    def wrong(local: object, envelope: Envelope, known: object, *, crashes: bool) -> bool:
        if isinstance(envelope.message, Accepted):
            return True
        return right(local, envelope, known, crashes=crashes)  # type: ignore[arg-type]

    monkeypatch.setattr(dead_messages, "_is_done_with", wrong)
    with pytest.raises(NotReducible, match="was dropped as dead but has an effect"):
        explore(replace(ONE_BALLOT, reduced=True), engine=engine)


def test_forgotten_promise_is_caught_or_reduction_refuses() -> None:
    """Messages that are dead for the correct protocol are live in this variant."""
    model = Model(3, 2, 1, 2, 1, whole_steps=True, reduced=True)
    try:
        explored = explore(model, protocol_under_test("promise-forgotten"), until=ALWAYS)
    except NotReducible:
        return
    assert explored.first_broken == "R6"
