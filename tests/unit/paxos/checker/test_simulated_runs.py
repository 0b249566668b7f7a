"""The judge before real runs: correct worlds are never flagged.

The worlds are simulated, so each is told again by its seed. What they do is
left to chance: rivals, kills, power losses, pauses, cuts, loss, duplicates.
"""

import pytest

from paxos.checker import check_lines
from tests.support.core.random_faults import rough_world


@pytest.mark.parametrize("seed", range(30))
def test_a_correct_world_is_not_flagged(seed: int) -> None:
    """A correct run that is flagged is as grave as a wrong run that isn't."""
    verdict = check_lines(rough_world(seed).lines)
    assert verdict.verdict == "ok", verdict.as_text()
