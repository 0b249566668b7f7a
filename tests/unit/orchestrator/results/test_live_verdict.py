"""What a viewer of a live run is told, given how much the checker has covered."""

from itertools import groupby

import pytest

from orchestrator.results.streaming.live_verdict import Coverage, LiveVerdict, ViewerResult


def verdict(result, prefix_count):
    """Return a verdict whose cut also has many events beyond the prefix."""
    return LiveVerdict(result, Coverage(prefix_count + 50, prefix_count, 10**6), b"", b"")


def told(lags_s):
    """Return the changes of the result in a safe run, with one event and one lag for each second."""
    viewer = ViewerResult(100)
    results = [
        viewer.update(verdict("ok", 100 + now_s - lag_s), 100 + now_s, now_s)
        for now_s, lag_s in enumerate(lags_s)
    ]
    return [result for result, _ in groupby(results)]


@pytest.mark.parametrize("result", ["ok", "unknown"])
def test_result_waits_for_every_event_that_had_arrived(result):
    viewer = ViewerResult(100)
    assert viewer.update(None, 100, 0) == "checking"
    assert viewer.update(verdict(result, 99), 100, 0) == "checking"
    assert viewer.update(verdict(result, 100), 100, 60) == result


def test_violation_is_told_whatever_it_covers():
    assert ViewerResult(100).update(verdict("violated", 1), 100, 0) == "violated"


def test_busy_run_is_ok_without_flickering_although_no_verdict_covers_all_of_it():
    assert told([2, 2, 2, 3, 4, 5, 6, 7, 8] * 10) == ["checking", "ok"]


def test_checker_that_falls_behind_must_catch_up_again():
    slow = [2, 2, 2, *range(3, 11), *[8, 9, 10] * 5]
    assert told(slow) == ["checking", "ok", "checking"]
    assert told([*slow, 2]) == ["checking", "ok", "checking", "ok"]


def test_checker_that_is_always_far_behind_is_never_ok():
    assert told([20] * 100) == ["checking"]
