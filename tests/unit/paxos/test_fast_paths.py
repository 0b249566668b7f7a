"""Each optimised code path gives the same result as the straightforward one."""

import gc
import weakref
from array import array

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paxos import protocol
from paxos.checker.log import Span
from paxos.checker.order import happened_before
from paxos.simulator import World
from paxos.simulator.seed_loop import rare_collections
from paxos.storage import STORAGE_OPS, read_storage
from paxos.storage.virtual import VirtualFiles

WRITERS = st.sampled_from(["n1", "n2", "n10", "orchestrator"])


@given(st.lists(st.tuples(WRITERS, st.integers(-1, 2), WRITERS, st.integers(0, 8)), max_size=8))
def test_sorting_by_time_never_changes_the_merged_order(drawn):
    """Also with equal times, clocks that go back, and causes that come later or never."""
    events, at_ns = [], 0
    for seq, (node, step_ns, other, quoted) in enumerate(drawn, 1):
        at_ns += step_ns
        event = {"event": "any", "node": node, "incarnation": 1, "seq": seq, "at_ns": at_ns}
        if quoted == 8:
            event |= {"event": "disk_read", "of": other, "incarnation_read": 1}
        elif quoted:
            event["cause" if quoted % 2 else "message"] = f"{other}/1/{quoted}"
        events.append(event)
    assert (
        happened_before.merge(events)
        == happened_before.Merge(happened_before.by_writer(events)).run()
    )


def test_simulated_log_needs_no_merging():
    """All its events have the same clock."""
    world = World(1)
    world.propose(1, 1, "apple")
    world.run()
    writers = happened_before.by_writer(world.lines)
    assert happened_before._by_time(writers) == happened_before.Merge(writers).run()


def test_unused_simulations_are_collected_soon():
    """The garbage collector's settings are restored."""
    before = gc.get_threshold()
    with rare_collections() as run_done:
        world = weakref.ref(World(1))
        run_done()
        run_done()
        assert world() is None
    assert gc.get_threshold() == before


def test_a_closed_world_keeps_its_log_and_needs_no_collector():
    """Also in the middle of a run, with messages and timers in its queue."""
    with rare_collections():
        world = World(1)
        world.propose(1, 1, "apple")
        world.run(3)
        assert world.next_ns() is not None
        log = world.log()
        parts = [weakref.ref(part) for part in (world, world.network, world.nodes[1].disk)]
        world.close()
        world.close()
        assert world.log() == log
        del world
        assert [part() for part in parts] == [None] * 3


def test_a_closed_world_gives_no_verdict():
    world = World(1)
    world.close()
    with pytest.raises(ValueError, match=r"call verdict\(\) before close"):
        world.verdict()


@pytest.mark.parametrize(
    ("numbers", "holes"),
    [([1, 2, 3], []), ([2, 3], [(1, 1)]), ([1, 1, 3], [(2, 2)]), ([1, 2, 2], []), ([], [])],
)
def test_duplicate_event_does_not_hide_a_missing_one(numbers, holes):
    """The number of events is then the same as without a gap."""
    assert list(Span(array("Q", numbers)).holes(1)) == holes


def test_larger_segments_are_fewer_and_recover_the_same_state():
    """Only the first segment has the minimum length."""
    files = VirtualFiles()
    STORAGE_OPS.format(files, "c", 1, (1,))
    storage, _ = STORAGE_OPS.open(files, "c", 1, (1,))
    storage.segment_room_bytes = 100_000
    for number in range(1, 801):
        storage.append([protocol.RoundRecord(number, 1)])
    assert sum(name.startswith("segment") for name in files.names()) == 2
    assert len(read_storage(files).instances) == 800


def test_old_garbage_is_collected_between_short_batches_of_runs(monkeypatch):
    """Otherwise the memory of a sweep would grow with every seed."""
    for limit in ("_RUNS_PER_COLLECTION", "_MAX_RUNS_PER_COLLECTION"):
        monkeypatch.setattr(f"paxos.simulator.seed_loop.{limit}", 6)
    world = World(1)
    gc.collect()
    world = weakref.ref(world)
    for _ in range(6):
        with rare_collections() as run_done:
            run_done()
    assert world() is None
