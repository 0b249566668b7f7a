"""Tests that the checker reports no violation in correct simulated runs.

Each run is reproducible from its seed, and has random competing proposers, kills, power losses,
pauses, partitions, and lost or duplicated messages.
"""

import pytest

from paxos.checker import check_lines
from tests.support.core.random_faults import rough_world


@pytest.mark.parametrize("seed", range(30))
def test_correct_run_has_no_violation(seed: int) -> None:
    """A false alarm is as serious as a missed violation."""
    verdict = check_lines(rough_world(seed).lines)
    assert verdict.verdict == "ok", verdict.as_text()
