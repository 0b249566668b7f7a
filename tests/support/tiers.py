"""A pytest plug-in that divides the tests between ``make test`` and ``make test-slow``.

The default tier is defined here, and the slow tier is every other test. The default tier is
chosen by path, because importing the other files only to deselect them takes many seconds.
"""

from pathlib import Path
from typing import Final

import pytest

SMOKE_FILES: Final = (
    "tests/browser/stage/test_playback.py",
    "tests/integration/cli/test_help.py",
    "tests/integration/cluster/test_multi_cluster.py",
    "tests/integration/cluster/test_worlds.py",
    "tests/project/test_docs.py",
    "tests/project/test_layout.py",
    "tests/project/test_released_api.py",
)
"""The default tier's files outside ``tests/unit/``. They start a real cluster of each protocol."""

SLOW_UNIT_FILES: Final = (
    "tests/unit/orchestrator/test_flow_order.py",
    "tests/unit/orchestrator/test_index.py",
    "tests/unit/orchestrator/try_kv/test_kv_elections.py",
    "tests/unit/orchestrator/try_kv/test_kv_trial.py",
    "tests/unit/orchestrator/test_lab_service.py",
    "tests/unit/orchestrator/test_lock_steps.py",
    "tests/unit/orchestrator/test_message_flow.py",
    "tests/unit/orchestrator/test_provision.py",
    "tests/unit/orchestrator/test_real_fuzz_swarm.py",
    "tests/unit/orchestrator/test_stories.py",
    "tests/unit/paxos/multi/library/test_catch_up.py",
    "tests/unit/paxos/multi/library/test_machine.py",
    "tests/unit/paxos/multi/library/test_rejoin.py",
    "tests/unit/paxos/multi/library/test_slow_links.py",
    "tests/unit/paxos/checker/test_open_runs.py",
    "tests/unit/paxos/checker/test_mixed_runs.py",
    "tests/unit/paxos/checker/test_register_histories.py",
    "tests/unit/paxos/checker/test_relaxations_model.py",
    "tests/unit/paxos/checker/test_true_sentences.py",
    "tests/unit/paxos/explorer/test_dead_message_reduction.py",
    "tests/unit/paxos/explorer/test_engines.py",
    "tests/unit/paxos/explorer/test_random_walks.py",
    "tests/unit/paxos/explorer/test_rules.py",
    "tests/unit/paxos/explorer/test_whatif.py",
    "tests/unit/paxos/explorer/test_whole_step_reduction.py",
    "tests/unit/paxos/multi/test_checker_logs.py",
    "tests/unit/paxos/multi/test_gallery.py",
    "tests/unit/paxos/multi/test_parts.py",
    "tests/unit/paxos/multi/test_search.py",
    "tests/unit/paxos/sandbox/test_counterexample_branches.py",
    "tests/unit/paxos/sandbox/test_forks.py",
    "tests/unit/paxos/sandbox/test_multi_paxos.py",
    "tests/unit/paxos/sandbox/test_recipes.py",
    "tests/unit/paxos/sandbox/test_repair.py",
    "tests/unit/paxos/scenario/test_simulated_scenarios.py",
    "tests/unit/paxos/scenario/test_verbs.py",
    "tests/unit/paxos/simulator/test_clusters.py",
    "tests/unit/paxos/simulator/test_multi_cut_leader.py",
    "tests/unit/paxos/simulator/test_multi_fuzz.py",
    "tests/unit/paxos/simulator/test_multi_progress.py",
    "tests/unit/paxos/simulator/test_multi_replacement.py",
    "tests/unit/paxos/storage/test_compaction_crashes.py",
    "tests/unit/paxos/storage/test_crashes.py",
    "tests/unit/paxos/storage/test_torn_writes.py",
    "tests/unit/paxos/storage/test_version_4.py",
    "tests/unit/paxos/test_conformance.py",
    "tests/unit/paxos/test_explanations.py",
    "tests/unit/paxos/test_fuzz.py",
    "tests/unit/paxos/test_long_logs.py",
    "tests/unit/paxos/test_merged_log.py",
    "tests/unit/paxos/test_non_voting_node.py",
    "tests/unit/paxos/variants/test_detection.py",
    "tests/unit/web/learn/test_challenge_goals.py",
    "tests/unit/web/multi/test_locks.py",
    "tests/unit/web/multi/test_multi_paxos.py",
    "tests/unit/web/multi/test_operations.py",
    "tests/unit/web/test_algorithm.py",
    "tests/unit/web/test_disk_panel.py",
    "tests/unit/web/test_exports.py",
    "tests/unit/web/test_log_gaps.py",
    "tests/unit/web/test_malformed_files.py",
    "tests/unit/web/test_real_runs.py",
    "tests/unit/web/test_search.py",
    "tests/unit/web/test_share.py",
    "tests/unit/web/test_violation_evidence.py",
    "tests/unit/web/stage/test_stage_captions.py",
)
"""The unit test files that the default tier leaves out."""


def is_default_file(path: Path, root: Path) -> bool:
    """Return whether the default tier collects a test file."""
    name = path.relative_to(root).as_posix()
    return name in SMOKE_FILES or (name.startswith("tests/unit/") and name not in SLOW_UNIT_FILES)


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add ``--tier``."""
    parser.addoption("--tier", choices=("default", "slow"), help="run only the tests of one tier")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Keep the default tier from importing other files."""
    if config.getoption("--tier") == "default" and collection_path.match("test_*.py"):
        # False would override --ignore.
        return None if is_default_file(collection_path, config.rootpath) else True
    return None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the tests of the other tier."""
    if tier := config.getoption("--tier"):
        config.hook.pytest_deselected(items=[item for item in items if _tier_of(item) != tier])
        items[:] = [item for item in items if _tier_of(item) == tier]


def _tier_of(item: pytest.Item) -> str:
    if item.get_closest_marker("slow") or not is_default_file(item.path, item.config.rootpath):
        return "slow"
    return "default"
