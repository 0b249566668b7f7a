"""The expectations on the state give the same results on local processes as in the simulator."""

import contextlib

import pytest

from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.utils.paths import LabPaths
from tests.support.expected_state import HELD_ACCEPTS, IN_EVERY_WORLD


@pytest.mark.parametrize("name", IN_EVERY_WORLD)
def test_expected_state_is_the_state_after_the_last_step(tmp_path, name):
    case = IN_EVERY_WORLD[name]
    with contextlib.closing(Session(LabPaths(tmp_path), silent=True)) as session:
        case.assert_results(session.run_and_print(plan_run(case.scenario, "local", 3)))


def test_value_that_an_earlier_run_chose_does_not_count(tmp_path):
    with contextlib.closing(Session(LabPaths(tmp_path), silent=True)) as session:
        for _ in range(2):
            HELD_ACCEPTS.assert_results(
                session.run_and_print(plan_run(HELD_ACCEPTS.scenario, "local", 3))
            )
