"""Tests that both engines visit the same states, and that the state counts stay pinned."""

import json
import os
import re
import subprocess
import sys
from dataclasses import replace

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from paxos.explorer import (
    ALWAYS,
    MODELS,
    Ended,
    Explored,
    Model,
    ModelError,
    Progress,
    ProtocolUnderTest,
    explore,
    search,
)
from paxos.explorer.arrays import ArraySearch, ArrayTables, Layout, Seen, Words, unique
from paxos.explorer.tables import Tables
from paxos.variants import VARIANTS
from tests.support.core.explorer_cases import (
    all_results,
    explored,
    model_of,
    protocol_under_test,
    visited,
)
from tests.support.thorough import THOROUGH

# Of the correct protocol: distinct, generated, depth. A changed count is a
# changed protocol, or a changed model.
PINNED: dict[Model, tuple[int, int, int]] = {
    Model(3, 1, 1, 1): (16_006, 44_851, 44),
    Model(3, 1, 1, 1, whole_steps=True): (1_787, 5_091, 17),
    Model(3, 1, 1, 1, crashes=1): (174_435, 617_001, 51),
    Model(3, 1, 1, 1, crashes=1, whole_steps=True): (22_994, 85_372, 21),
    Model(3, 1, 1, 1, crashes=1, disk_faults=1): (517_364, 1_981_449, 53),
    Model(3, 1, 1, 1, crashes=1, disk_faults=1, whole_steps=True): (77_311, 312_372, 23),
    Model(2, 2, 2, 2, whole_steps=True): (52_613, 225_761, 26),
    Model(2, 1, 1, 1, crashes=1, disk_faults=1): (2_207, 6_464, 37),
    Model(1, 1, 2, 2, crashes=2, disk_faults=2): (22_331, 52_175, 38),
}
if THOROUGH:
    # With whole steps the same is above.
    PINNED[Model(2, 2, 2, 2)] = (307_345, 889_871, 62)

# What both engines explore to the end: the bounds, and who is put to the test.
BOTH: list[tuple[Model, str | None]] = [
    (Model(3, 1, 1, 1), None),
    (Model(3, 1, 1, 1, crashes=1, whole_steps=True), None),
    (Model(2, 1, 1, 1, crashes=1, disk_faults=1), None),
    (Model(2, 1, 1, 1, crashes=1, disk_faults=1, whole_steps=True), None),
    (Model(2, 2, 1, 2 if THOROUGH else 1, whole_steps=True), None),
    (Model(1, 1, 2, 2, crashes=2, disk_faults=2), None),
    (Model(3, 1, 1, 1), "promise-omits-accepted"),
    (Model(3, 1, 1, 1), "small-quorum"),
    (Model(3, 1, 1, 1), "strict-accept"),
    (Model(1, 1, 2, 2, crashes=2, whole_steps=True), "number-reused"),
    (Model(2, 1, 1, 1, crashes=1), "reply-before-write"),
    # A copy needs a message and costs a fault, which no other action does.
    (Model(2, 1, 1, 1, crashes=1, disk_faults=1), "promises-copied"),
    (Model(2, 1, 1, 1, crashes=1, disk_faults=1), "corrupt-skipped"),
    (Model(2, 1, 1, 1, crashes=1, disk_faults=1, whole_steps=True), "written-in-place"),
    (Model(2, 1, 1, 1, crashes=1, disk_faults=1, whole_steps=True), "sync-retried"),
]


def without_duration(found: Explored) -> dict[str, object]:
    """Return a search's result without its duration."""
    progress = found.progress
    return {
        "ended": found.ended,
        "counts": (progress.distinct, progress.generated, progress.depth, progress.frontier),
        "most_used": found.most_used,
        "calls": found.call_count,
        "verdicts": found.verdicts,
        "lengths": {name: len(trace) for name, trace in found.traces.items()},
    }


class TestCounts:
    @pytest.mark.parametrize("model", PINNED, ids=str)
    def test_state_count_matches_pinned_value(self, model: Model) -> None:
        exploration = explored(model)
        progress = exploration.progress
        assert (progress.distinct, progress.generated, progress.depth) == PINNED[model]
        assert exploration.complete
        assert set(exploration.verdicts.values()) == {"holds", "seen"}

    @pytest.mark.parametrize(("model", "variant"), BOTH, ids=str)
    def test_engines_agree_on_counts_verdicts_and_trace_lengths(
        self, model: Model, variant: str | None
    ) -> None:
        """The plain engine is the reference for the numpy engine."""
        plain = explore(model, protocol_under_test(variant), engine="plain")
        assert plain.complete
        assert without_duration(plain) == without_duration(explored(model, variant))

    @pytest.mark.parametrize("name", ["accept-below-promise", "stale-promises", "half-quorum"])
    @pytest.mark.parametrize("whole_steps", [True, False])
    def test_engines_stop_at_the_same_level(self, name: str, whole_steps: bool) -> None:
        """A level is completed before the search stops, so the order within it is irrelevant."""
        size = VARIANTS[name].counterexample_bounds
        assert size is not None
        model, under_test = model_of(size, whole_steps=whole_steps), protocol_under_test(name)
        plain = explore(model, under_test, engine="plain", until=ALWAYS)
        assert plain.ended is Ended.FOUND
        assert plain.first_broken == VARIANTS[name].violates
        assert without_duration(plain) == without_duration(
            explore(model, under_test, engine="arrays", until=ALWAYS)
        )

    def test_available_returns_the_messages_in_the_network(self) -> None:
        """Callers that run their own search loop rely on this."""
        search = visited(Model(2, 1, 1, 1))
        for state in search.reached:
            needed = {
                (place, row.need) for place, row, _ in search.rows(state) if row.need is not None
            }
            held = {place: search.tables.available(place, state[:2]) for place in (0, 1)}
            assert all(held[place] >> bit & 1 for place, bit in needed)
            assert bool(needed) <= any(held.values())

    def test_result_names_the_bounds_that_were_reached(self) -> None:
        """Nothing beyond such a bound was checked."""
        assert explore(Model(1, 1, 1, 2, crashes=1)).met_bounds == ("ballots", "crashes")
        assert explore(Model(1, 1, 1, 2, crashes=7), limit=10).met_bounds == ()

    def test_named_models_are_keyed_by_their_names(self) -> None:
        assert all(MODELS[name].name == name for name in MODELS)


class TestStops:
    MODEL = Model(3, 1, 1, 1)

    @pytest.fixture(params=["plain", "arrays"])
    def engine(self, request: pytest.FixtureRequest) -> str:
        return str(request.param)

    def test_search_stops_at_state_limit(self, engine: str) -> None:
        exploration = explore(self.MODEL, engine=engine, limit=15_000)
        assert exploration.ended is Ended.LIMIT
        assert not exploration.complete
        assert 15_000 < exploration.distinct < 16_006
        assert {exploration.verdicts[name] for name in ALWAYS} == {"unknown"}
        assert exploration.verdicts["chosen"] == "seen"

    def test_unreached_property_is_unknown_after_early_stop(self, engine: str) -> None:
        """Only a complete search reports ``never``."""
        exploration = explore(self.MODEL, engine=engine, limit=100)
        assert exploration.verdicts["chosen"] == "unknown"

    def test_search_stops_at_level_of_until_property(self, engine: str) -> None:
        exploration = explore(self.MODEL, engine=engine, until=("chosen",))
        assert exploration.ended is Ended.FOUND
        assert exploration.verdicts["chosen"] == "seen"
        assert exploration.verdicts["learned"] == "unknown"
        assert len(exploration.traces["chosen"]) == exploration.progress.depth - 1

    def test_search_stops_when_watch_returns_false(self, engine: str) -> None:
        seen: list[Progress] = []

        def watch(progress: Progress) -> bool:
            seen.append(progress)
            return len(seen) < 12

        exploration = explore(self.MODEL, engine=engine, watch=watch)
        assert exploration.ended is Ended.STOPPED
        assert len(seen) == 12
        assert seen[-1].depth <= exploration.progress.depth <= 12
        assert [p.distinct for p in seen] == sorted(p.distinct for p in seen)
        assert exploration.verdicts["agreement"] == "unknown"

    def test_watch_returning_true_does_not_change_result(self, engine: str) -> None:
        watched = explore(Model(2, 1, 1, 1), engine=engine, watch=lambda _: True)
        assert without_duration(watched) == without_duration(
            explore(Model(2, 1, 1, 1), engine=engine)
        )

    def test_violation_found_before_limit_is_reported(self, engine: str) -> None:
        """One counterexample is enough for ``broken``."""
        exploration = explore(
            self.MODEL, protocol_under_test("one-promise"), engine=engine, limit=500
        )
        assert exploration.ended is Ended.LIMIT
        assert exploration.verdicts["R4"] == "broken"
        assert exploration.verdicts["R1"] == "unknown"

    def test_unknown_engine_is_rejected(self) -> None:
        with pytest.raises(ModelError, match="unknown engine 'fast'; use plain or arrays"):
            explore(self.MODEL, engine="fast")

    @pytest.mark.parametrize(
        ("bounds", "text"),
        [
            ({"nodes": 0}, "nodes must be from 1 to 9, not 0"),
            ({"nodes": 2, "proposing": 3}, "proposing must be from 1 to 2, not 3"),
            ({"values": 5}, "values must be from 1 to 4, not 5"),
            ({"ballots": 0}, "ballots must be .*, not 0"),
            ({"crashes": -1}, "crashes must be .*, not -1"),
            ({"disk_faults": 4}, "disk_faults must be .*, not 4"),
        ],
    )
    def test_out_of_range_bound_is_rejected(self, bounds: dict[str, int], text: str) -> None:
        with pytest.raises(ModelError, match=text):
            replace(Model(), **bounds)  # type: ignore[arg-type]


def test_results_do_not_depend_on_hash_seed() -> None:
    # Hash seeds are random in each process unless PYTHONHASHSEED is set.
    another = "77" if os.environ.get("PYTHONHASHSEED") != "77" else "1"
    output = subprocess.run(
        [
            sys.executable,
            "-c",
            "from tests.support.core.explorer_cases import all_results; print(all_results())",
        ],
        env=os.environ | {"PYTHONHASHSEED": another},
        capture_output=True,
        check=True,
        text=True,
        timeout=160,
    ).stdout
    assert output == all_results() + "\n"
    assert json.loads(output)[1]["R3"]


# The words of the engine with numpy.


@st.composite
def layouts(draw: st.DrawFn) -> tuple[Layout, tuple[int, ...], tuple[int, int, int]]:
    """A layout that fits 64 bits, and a state that fits the layout."""
    widths = tuple(draw(st.lists(st.integers(1, 20), min_size=1, max_size=3)))
    counters = draw(st.tuples(*[st.integers(0, 1)] * 3))
    parts = tuple(draw(st.integers(0, (1 << width) - 1)) for width in widths)
    a, b, c = (draw(st.integers(0, (1 << width) - 1)) for width in counters)
    return Layout(widths, counters), parts, (a, b, c)


class TestWords:
    @given(layouts())
    def test_unpack_inverts_pack(
        self, packed: tuple[Layout, tuple[int, ...], tuple[int, int, int]]
    ) -> None:
        layout, parts, used = packed
        word = layout.pack(parts, used)
        assert layout.unpack(word) == (parts, used)
        assert word < 1 << sum(layout.widths) + sum(layout.counters)

    @given(layouts(), st.data())
    def test_word_order_matches_state_order(
        self, packed: tuple[Layout, tuple[int, ...], tuple[int, int, int]], data: st.DataObject
    ) -> None:
        """Re-encoded states therefore stay sorted."""
        layout, parts, used = packed
        other = tuple(data.draw(st.integers(0, (1 << width) - 1)) for width in layout.widths)
        words = layout.pack(parts, used), layout.pack(other, used)
        assert (words[0] < words[1]) == (parts < other)

    @given(st.lists(st.integers(0, 2**64 - 1)) | st.lists(st.integers(0, 5)))
    def test_unique_sorts_and_deduplicates(self, numbers: list[int]) -> None:
        distinct = unique(np.array(numbers, np.uint64))
        assert distinct.tolist() == sorted(set(numbers))

    @given(st.lists(st.sets(st.integers(0, 40) | st.integers(2**64 - 9, 2**64 - 1)), max_size=12))
    def test_seen_behaves_like_a_set(self, levels: list[set[int]]) -> None:
        seen, expected = Seen(), set[int]()
        for level in levels:
            words = np.array(sorted(level), np.uint64)
            new = seen.without(words)
            assert new.tolist() == sorted(level - expected)
            if len(new):
                seen.add(new)
            expected |= level
        everything = np.array(sorted(expected), np.uint64)
        assert not len(seen.without(everything))


def narrow(model: Model, spare: int, under_test: ProtocolUnderTest | None = None) -> ArraySearch:
    """A search whose words have only so many bits for the parts of all nodes."""
    engine = ArraySearch(Tables(model, under_test or ProtocolUnderTest()))
    ballots, crashes, faults = engine._arrays.counters
    engine._arrays.counters = 64 - spare - crashes - faults, crashes, faults
    engine._arrays.layout = Layout((spare // model.nodes,) * model.nodes, engine._arrays.counters)
    assert spare <= 64 - ballots - crashes - faults
    return engine


class TestWidening:
    MODEL = Model(3, 1, 1, 1, whole_steps=True)

    @pytest.fixture
    def moved(self, monkeypatch: pytest.MonkeyPatch) -> list[list[int]]:
        """Record the array lengths each time a search re-encodes its states."""
        lengths: list[list[int]] = []
        widen = ArrayTables.widen

        def watched(self: ArrayTables, words: list[Words]) -> list[Words]:
            lengths.append([len(array) for array in words])
            return widen(self, words)

        monkeypatch.setattr(ArrayTables, "widen", watched)
        return lengths

    @pytest.mark.parametrize(
        ("model", "variant", "bits"),
        [(MODEL, None, 18), (Model(2, 1, 1, 1, crashes=1), "promise-forgotten", 14)],
    )
    def test_widening_loses_no_states(
        self,
        moved: list[list[int]],
        monkeypatch: pytest.MonkeyPatch,
        model: Model,
        variant: str | None,
        bits: int,
    ) -> None:
        # Small pieces, so that a level is in the midst of its work when it must stop.
        monkeypatch.setattr("paxos.explorer.arrays._CHUNK", 16)
        under_test = protocol_under_test(variant)
        exploration = narrow(model, bits, under_test).run((), 10**6, None)
        assert sum(moved[-1]) > 100
        assert len(moved[-1]) > exploration.progress.depth // 2
        assert without_duration(exploration) == without_duration(
            explore(model, under_test, engine="plain")
        )

    def test_widening_keeps_order_and_parts(self) -> None:
        narrowed = narrow(self.MODEL, 18)
        arrays, words = narrowed._arrays, narrowed._levels[0]
        following = words
        while not arrays.is_too_narrow:
            words = following
            found_next = [after for _, after, _, _ in arrays.successors(words)]
            following = unique(np.concatenate(found_next))
        old = arrays.layout
        (moved,) = arrays.widen([words])
        assert arrays.layout != old
        assert len(words) > 50
        before = [old.unpack(int(word)) for word in words]
        assert [arrays.layout.unpack(int(word)) for word in moved] == before
        assert moved.tolist() == sorted(moved.tolist())

    def test_oversized_model_ends_search_with_partial_result(self) -> None:
        """A silent overflow would give wrong results."""
        exploration = narrow(self.MODEL, 12).run((), 10**6, None)
        assert exploration.ended is Ended.TOO_LARGE
        assert re.search(
            r"too large.*needs .* bits for its nodes, and only 12 are available", exploration.why
        )
        assert exploration.distinct > 1
        assert set(exploration.verdicts.values()) <= {"unknown", "seen"}


def test_search_uses_requested_engine() -> None:
    """The default is numpy if it is installed."""
    kinds = {engine: type(search(Model(), engine=engine)).__name__ for engine in ("", "plain")}
    assert kinds == {"": "ArraySearch", "plain": "PlainSearch"}
