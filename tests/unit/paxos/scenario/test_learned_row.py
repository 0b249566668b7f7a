"""A ``learned`` step that waits for a measured row."""

import pytest

from paxos.scenario import ScenarioError, parse
from paxos.simulator.player import play

MEASURE = {"measure": {"row": "calm", "at": "n1", "proposals": 3}}


def scenario_of(*steps):
    return parse("test", {"title": "Test", "nodes": 3, "steps": list(steps)})


def test_unknown_row_is_rejected_with_a_suggestion():
    with pytest.raises(ScenarioError, match=r"steps\[1\].* named 'clam'; did you mean calm"):
        scenario_of(MEASURE, {"learned": {"row": "clam"}})


def test_wait_for_a_row_ends_when_all_of_it_is_learned():
    assert play(scenario_of(MEASURE, {"learned": {"row": "calm"}}), 3, 1).failure is None


def test_timeout_names_the_instances_that_a_node_lacks():
    """Only the messages of the first instance reach n3 before it is isolated."""
    steps = (
        {"delay": {"name": "slow", "to": "n3", "delay_ms": 4500}},
        {"measure": MEASURE["measure"] | {"every_ms": 2000}},
        {"isolate": "n3"},
        {"learned": {"row": "calm"}, "limit_s": 1},
    )
    assert ": n3 lacks 2 of 3 (first 'calm 2');" in play(scenario_of(*steps), 3, 1).failure
