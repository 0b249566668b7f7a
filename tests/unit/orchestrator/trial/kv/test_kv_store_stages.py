"""The stages of "Build a replicated store" in virtual time, with the options that the page gives."""

import argparse
import functools

import pytest

from orchestrator.trial.report import Outcome
from tests.support.thorough import THOROUGH
from tests.support.trial.store_project.running import VirtualCore
from tests.support.trial.store_project.tutorial import (
    CHECKS,
    MESSAGE_TARGET_COUNT,
    NODES,
    PROBLEMS,
    message_count_in,
    results_in,
)
from tests.support.trial.virtual_store import try_virtually

OUTCOMES = {"passed": Outcome.KEPT, "FAILED": Outcome.BROKEN, "not checked": Outcome.NOT_CHECKED}
SHORT_TIME_S = 40


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


def results_of(stage, step):
    parser = argparse.ArgumentParser()
    parser.add_argument("--only", action="append")
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--no-restarts", action="store_true")
    options, _ = parser.parse_known_args(step.words)
    return try_virtually(
        [],
        1,
        names=options.only,
        node_count=options.nodes,
        restarts=not options.no_restarts,
        time_s=None if THOROUGH or options.only else SHORT_TIME_S,
        create=functools.partial(VirtualCore, NODES[stage]),
    ).report.results


@pytest.mark.parametrize(
    "step",
    [*CHECKS.values(), PROBLEMS[0], PROBLEMS[1]],
    ids=lambda step: f"{step.stage}-{'check' if step.is_check else 'problem'}",
)
def test_stage_gets_the_results_that_the_page_shows(step):
    outcomes = {name: result.outcome for name, result in results_of(step.stage, step).items()}
    assert outcomes == {name: OUTCOMES[word] for name, word in results_in(step.shown).items()}


def test_one_primary_does_not_pass_the_check_of_stage_2():
    assert results_of(1, CHECKS[2])["kv.elections"].outcome is Outcome.NOT_CHECKED


def test_only_a_leader_meets_the_target_for_messages():
    def count(stage):
        return message_count_in(results_of(stage, PROBLEMS[2])["kv.quiet"].detail)

    assert count(3) <= MESSAGE_TARGET_COUNT < count(2)
    assert message_count_in(CHECKS[3].shown) <= MESSAGE_TARGET_COUNT
    assert message_count_in(PROBLEMS[2].shown) > MESSAGE_TARGET_COUNT
