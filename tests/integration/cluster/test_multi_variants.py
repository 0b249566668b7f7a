"""The scenarios of the broken Multi-Paxos variants, on local processes."""

import contextlib

import pytest

from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from paxos.variants.multi import VARIANTS
from tests.support.thorough import THOROUGH
from tests.support.views import assert_views_are_true

SAMPLE = ("leader-reads-alone", "commit-any-ballot", "checkpoint-drops-tail", "new-disk-votes")
"""These cover clients, messages, checkpoints and replacement. The simulator always runs all."""


@pytest.mark.parametrize("name", VARIANTS if THOROUGH else SAMPLE)
def test_the_checker_catches_the_variant_on_local_processes(tmp_path, name):
    scenario = read_scenario(find_scenario(name))
    with contextlib.closing(Session(LabPaths(tmp_path), silent=True)) as session:
        result = session.run_and_print(plan_run(scenario, "local", scenario.node_counts[0]))
    assert result.caught, (result.verdict.as_text(), result.unmet)
    assert_views_are_true(result.folder)
