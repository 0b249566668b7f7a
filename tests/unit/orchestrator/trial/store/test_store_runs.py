"""The simulated runs find each planted mistake, pass the correct stores, and shrink a failure."""

import contextlib
import logging
import sys
from unittest import mock

import pytest

from orchestrator.trial.store.cluster import RunSetup
from orchestrator.trial.store.loading import StoreCode
from orchestrator.trial.store.runs import FaultLevel, random_run, repeated, shrunk
from orchestrator.trial.store.search import _node_count
from orchestrator.trial.store.steps import Reboot
from orchestrator.trial.store.surroundings import Surroundings
from tests.support.trial.store_project import mistakes
from tests.support.trial.store_project.running import write_program

FAILING_RUNS = {
    "LeaderlessPromiseNotSaved": (FaultLevel.POWER, 147263097),
    "LeaderlessVoteNotSaved": (FaultLevel.POWER, 988825882),
    "LeaderlessNeverSyncs": (FaultLevel.POWER, 988825882),
    "LeaderlessRepliesBeforeSaving": (FaultLevel.POWER, 311738402),
    "LeaderlessIgnoresReports": (FaultLevel.NONE, 618621385),
    "LeaderlessTakesFirstReport": (FaultLevel.NETWORK, 518567034),
    "LeaderlessTakesLastReport": (FaultLevel.NETWORK, 345085929),
    "LeaderlessAcceptIgnoresPromise": (FaultLevel.NONE, 1),
    "LeaderlessPrepareIgnoresPromise": (FaultLevel.NONE, 389643359),
    "LeaderlessCountsOldPromises": (FaultLevel.NETWORK, 871470395),
    "LeaderlessSharesBallots": (FaultLevel.NONE, 1),
    "LeaderlessReadsLocally": (FaultLevel.NETWORK, 1),
    "LeaderPromiseNotSaved": (FaultLevel.POWER, 781244546),
    "LeaderVoteNotSaved": (FaultLevel.POWER, 24298053),
    "LeaderRepliesBeforeSaving": (FaultLevel.POWER, 24298053),
    "LeaderSavesOnlyFirstVote": (FaultLevel.POWER, 518567034),
    "LeaderAppliesOutOfOrder": (FaultLevel.NONE, 720853606),
    "LeaderIgnoresReports": (FaultLevel.NETWORK, 988825882),
    "LeaderTakesFirstReport": (FaultLevel.NETWORK, 488772651),
    "LeaderLeavesGaps": (FaultLevel.NETWORK, 488772651),
    "LeaderClosesGaps": (FaultLevel.NETWORK, 237219778),
    "LeaderAcceptIgnoresPromise": (FaultLevel.NETWORK, 634147067),
    "LeaderPrepareIgnoresPromise": (FaultLevel.NETWORK, 124855530),
    "LeaderTakesLastReport": (FaultLevel.NETWORK, 34095061),
    "LeaderCountsOldPromises": (FaultLevel.NETWORK, 466781201),
    "LeaderCountsVotesTwice": (FaultLevel.NETWORK, 1),
    "LeaderLearnsStaleVotes": (FaultLevel.NETWORK, 1),
    "LeaderReadsAlone": (FaultLevel.NETWORK, 589890175),
}
"""The runs that `python -m tests.benchmarks.simulated_stores` prints. They change with the faults."""


@contextlib.contextmanager
def simulating(node, folder):
    """Yield a function that plays a run, without the guards that need a process of their own."""
    code = StoreCode(write_program(node, folder))
    surroundings = Surroundings(str(folder))
    with (
        mock.patch.object(logging.root, "handlers", []),
        mock.patch.object(logging.root.manager, "loggerDict", {}),
        mock.patch("sys.path", list(sys.path)),
        code.importable(),
        surroundings.simulated(),
    ):
        yield lambda level, seed: random_run(
            RunSetup(code, surroundings, _node_count(seed), seed), level
        )


@pytest.mark.parametrize("name", FAILING_RUNS)
def test_mistake_fails_a_run_that_the_correct_store_passes(name, tmp_path):
    correct = mistakes.Leaderless if name.startswith("Leaderless") else mistakes.Leader
    with simulating(mistakes.MISTAKES[name], tmp_path / "wrong") as play:
        assert play(*FAILING_RUNS[name])
    with simulating(correct, tmp_path / "correct") as play:
        assert not play(*FAILING_RUNS[name])


def test_lost_vote_is_shrunk_to_steps_that_are_all_needed(tmp_path):
    name = "LeaderSavesOnlyFirstVote"
    with simulating(mistakes.MISTAKES[name], tmp_path) as play:
        failed = play(*FAILING_RUNS[name])
        short = shrunk(failed)
        steps = list(short.steps)
        assert len(steps) < min(30, len(failed.steps) / 2)
        assert any(isinstance(step.cause, Reboot) or step.failing_save for step in steps[3:])
        for step in steps[3:]:
            assert not repeated(short, [x for x in steps if x is not step], describe=False)
