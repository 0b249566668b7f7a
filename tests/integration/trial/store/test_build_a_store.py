"""The commands of "Build a replicated store", run as the page gives them."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.trial.store_project.running import write_program
from tests.support.trial.store_project.tutorial import (
    CHECKS,
    NODES,
    PAGE,
    PROBLEMS,
    REAL_PROCESSES,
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


def test_skeleton_fails_the_check_of_stage_1(monkeypatch):
    command, folder = re.search(r"\$ (.* --skeleton .*)\n\$ cd (.*)", PAGE).groups()
    assert run(command.split()).returncode == 0
    monkeypatch.chdir(folder)
    assert {path.name for path in Path().iterdir()} == {"README.md", "store.py"}
    assert " ".join(CHECKS[1].words) in Path("README.md").read_text(encoding="utf-8")
    assert PROBLEMS[0].words == CHECKS[1].words
    done = run(PROBLEMS[0].words)
    assert done.returncode == 1
    assert PROBLEMS[0].shown in done.stdout


@pytest.mark.timeout(300)
@pytest.mark.parametrize(
    "stage", [1, *(pytest.param(stage, marks=pytest.mark.thorough) for stage in (2, 3)), 4]
)
def test_solution_passes_its_check(stage):
    done = run_on_solution(CHECKS[stage])
    assert done.returncode == 0, done.stdout
    assert CHECKS[stage].shown in done.stdout


@pytest.mark.parametrize("stage", [1, 2, 3])
def test_solution_fails_the_next_stage_as_the_page_shows(stage):
    done = run_on_solution(PROBLEMS[stage])
    assert done.returncode == 1
    assert PROBLEMS[stage].shown.splitlines()[0] in done.stdout


def test_solution_also_runs_as_real_processes():
    write_program(NODES[4], Path())
    done = run(["paxos-lab", "try", "--kv", "--only", "kv.quiet", "--", "python3", "store.py"])
    assert (done.returncode, results_in(done.stdout)) == (0, {"kv.quiet": "passed"})


@pytest.mark.thorough
@pytest.mark.timeout(300)
def test_solution_passes_the_last_step():
    done = run_on_solution(REAL_PROCESSES)
    assert done.returncode == 0, done.stdout
    shown = results_in(REAL_PROCESSES.shown)
    if "needs strace" in done.stdout:
        shown["kv.power"] = "not checked"
    assert results_in(done.stdout) == shown, done.stdout
