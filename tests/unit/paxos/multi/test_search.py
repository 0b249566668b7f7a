"""Exhaustive searches of the real core. Each has three nodes and two commands, at n1 and n2.

The state counts are pinned, so that a search cannot shrink unnoticed. A change of the core may
change them; update them when the other assertions still hold.
"""

import pytest

from paxos._multi.context import Settings
from paxos._multi.replica import Replica
from tests.support.multi.schedules import variant
from tests.support.multi.search import Bound, Search

ONE_SLOT = Bound(clients=(1, 2), ballots=((1, 1), (1, 2)), slot_count=1, restarts=(1, 2, 3))
SNAPSHOTS = ONE_SLOT._replace(forwards=True, settings=Settings(checkpoint_slot_count=1))
THREE_BALLOTS = ONE_SLOT._replace(ballots=(*ONE_SLOT.ballots, (2, 2)))
TWO_SLOTS = ONE_SLOT._replace(slot_count=2, restarts=(3,))

BASIC_MOVES = {"prepare", "promise", "accept", "accepted", "nack", "commit", "entries"}


@pytest.mark.parametrize(
    ("bound", "state_count", "node_state_count", "further_moves"),
    [
        pytest.param(ONE_SLOT, 8_423, 261, set(), id="one slot"),
        pytest.param(
            SNAPSHOTS,
            134_578,
            1_403,
            {"forward", "have", "snapshot"},
            id="snapshots",
            marks=pytest.mark.slow,
        ),
        pytest.param(THREE_BALLOTS, 41_333, 606, set(), id="three ballots", marks=pytest.mark.slow),
        pytest.param(TWO_SLOTS, 167_286, 538, set(), id="two slots", marks=pytest.mark.slow),
    ],
)
def test_agreement_and_the_invariants_hold_in_every_state(
    bound, state_count, node_state_count, further_moves
):
    """Every kind of message, and a restart, changes a node somewhere in the search."""
    outcome = Search(bound).run()
    assert outcome.violation is None
    assert outcome.moves.keys() == {"request", "timer", "restart"} | BASIC_MOVES | further_moves
    assert (outcome.state_count, outcome.node_state_count) == (state_count, node_state_count)


@pytest.mark.parametrize(
    ("name", "bound", "violation"),
    [
        ("commit-any-ballot", ONE_SLOT, "two values in slot 1"),
        pytest.param(
            "votes-after-compaction", SNAPSHOTS, "two values in slot 1", marks=pytest.mark.slow
        ),
        pytest.param(
            "no-sessions",
            TWO_SLOTS._replace(restarts=(), forwards=True),
            "a write ran twice",
            marks=pytest.mark.slow,
        ),
    ],
)
def test_the_search_finds_a_broken_variant(name, bound, violation):
    """The invariants are not checked for a variant, so it must really do harm."""
    assert Search(bound, variant(name)).run().violation == violation


def test_the_search_reports_a_broken_invariant(monkeypatch):
    """The patched candidate keeps its ballot after it has applied the slot of its Prepare."""
    monkeypatch.setattr(Replica, "restart_outdated_election", lambda _self: None)
    violation = Search(ONE_SLOT).run().violation
    assert violation == "a candidate has not applied the first slot of its Prepare"
