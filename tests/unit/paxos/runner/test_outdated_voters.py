"""Refusals while the only running node has missed a change of the voters."""

import re

import pytest

from tests.support.multi.transcripts import run_of, scenario_of


def refusal_of(step):
    """Return why a step fails while only n5 runs, which believes that all five nodes vote."""
    before = {"kill": "n5"}, {"remove": ["n4", "n5"]}, {"kill": "all"}, {"start": "n5"}
    run = run_of(scenario_of(*before, step, nodes=5))
    return run.operations.all[-1].reason


def test_add_names_the_voters_on_the_stopped_disks_and_advises_no_replacement():
    reason = refusal_of({"add": "n4"})
    assert re.findall(r"n\d(?:, n\d)+", reason) == ["n1, n2, n3"] * 2
    assert "replace" not in reason


@pytest.mark.parametrize("node", ["n1", "n4"])
def test_replace_counts_the_voters_on_the_stopped_disks(node):
    assert re.findall(r"\d+ other", refusal_of({"replace": node})) == ["2 other"]
