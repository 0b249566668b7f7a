"""The check that a node recovers its highest round."""

import pytest

from paxos.checker import check_lines
from tests.support.multi.logs import edited, steady_run


@pytest.mark.parametrize("checkpoint_slot_count", [5, 500])
@pytest.mark.parametrize(("recovered", "rules"), [(0, ["R6"]), (1, []), (2, [])])
def test_only_a_lower_round_after_a_restart_violates_r6(checkpoint_slot_count, recovered, rules):
    """A higher round is legal, because a killed process may leave a write that it never logged."""
    cluster = steady_run(checkpoint_slot_count=checkpoint_slot_count)
    cluster.start(1)
    events = edited(cluster.events, "multi_recovered", {"incarnation": 2}, round=recovered)
    violations = check_lines(events).violations
    assert [violation.rule for violation in violations] == rules
    for violation in violations:
        evidence = [event["event"] for event in violation.lines]
        assert evidence == ["multi_round_persisted", "multi_recovered"]


def test_new_disk_may_start_without_a_round():
    cluster = steady_run()
    cluster.replace_disk(1, "second")
    assert check_lines(cluster.events).violations == ()
