"""The commands of "Build a replicated store", run as the page gives them, on real processes.

The short list has only the quick commands. test_kv_store_stages.py runs all in virtual time.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.thorough import THOROUGH
from tests.support.trial.store_project.running import write_program
from tests.support.trial.store_project.tutorial import (
    CHECKS,
    MESSAGE_TARGET_COUNT,
    NODES,
    PAGE,
    PROBLEMS,
    STEPS,
    message_count_in,
    results_in,
)


@pytest.fixture(autouse=True)
def _shell(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path / "home"))
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)


def run(words):
    assert words[0] == "paxos-lab"
    command = [sys.executable, "-m", "orchestrator", *words[1:]]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def run_on_solution(step):
    write_program(NODES[step.stage], Path())
    return run(step.words)


def test_page_has_a_check_for_each_stage_and_a_problem_before_it():
    assert (list(CHECKS), list(PROBLEMS)) == ([1, 2, 3, 4], [0, 1, 2, 3])
    assert len(STEPS) == PAGE.count("$ paxos-lab try --kv") == 8


def test_skeleton_fails_the_check_of_stage_1(monkeypatch):
    command, folder = re.search(r"\$ (.* --skeleton .*)\n\$ cd (.*)", PAGE).groups()
    assert run(command.split()).returncode == 0
    monkeypatch.chdir(folder)
    assert {path.name for path in Path().iterdir()} == {"README.md", "store.py"}
    assert " ".join(CHECKS[1].words) in Path("README.md").read_text(encoding="utf-8")
    assert PROBLEMS[0].words == CHECKS[1].words
    done = run(PROBLEMS[0].words)
    assert (done.returncode, results_in(done.stdout)) == (1, results_in(PROBLEMS[0].shown))


@pytest.mark.timeout(300)
@pytest.mark.parametrize("stage", CHECKS if THOROUGH else [1])
def test_solution_passes_its_check(stage):
    done = run_on_solution(CHECKS[stage])
    assert done.returncode == 0, done.stdout
    results, shown = results_in(done.stdout), results_in(CHECKS[stage].shown)
    if "needs strace" in done.stdout:
        shown["kv.power"] = "not checked"
    assert results == shown, done.stdout


@pytest.mark.thorough
def test_stage_1_gets_no_verdict_in_a_partition():
    done = run_on_solution(PROBLEMS[1])
    assert (done.returncode, results_in(done.stdout)) == (3, results_in(PROBLEMS[1].shown))


@pytest.mark.thorough
def test_stage_2_sends_more_messages_than_stage_3_may():
    """A busy machine only raises the count, so stage 3's count is tested in virtual time."""
    done = run_on_solution(PROBLEMS[2])
    assert done.returncode == 0, done.stdout
    assert message_count_in(done.stdout) > MESSAGE_TARGET_COUNT


def test_stage_3_forgets_chosen_commands_in_a_restart():
    """Either a client or the learner's assertion notices it first, and the page names both."""
    done = run_on_solution(PROBLEMS[3])
    is_lost_write = results_in(done.stdout) == results_in(PROBLEMS[3].shown)
    assert is_lost_write or "has two chosen commands" in done.stdout, done.stdout
