"""The shares of the tests that CI runs in turn."""

import subprocess
import sys
from collections import Counter

import pytest

from tests.support import shares
from tests.support.make_targets import pytest_arguments
from tests.support.paths import ROOT


def collect(target, *variables):
    """Run a make target's pytest command, but only collect the tests."""
    arguments = [*pytest_arguments(target, *variables), "--collect-only", "--quiet"]
    command = [sys.executable, "-m", "pytest", *arguments]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)


def collected_tests(target, *variables):
    done = collect(target, *variables)
    assert done.returncode == 0, done.stdout + done.stderr
    return Counter(line for line in done.stdout.splitlines() if line.startswith("tests/"))


@pytest.mark.timeout(900)
def test_shares_together_hold_every_test_exactly_once():
    together = Counter()
    for share in (shares.ALWAYS, *shares.NUMBERED):
        together += collected_tests("test-share", f"SHARE={share}")
    assert together == collected_tests("test-all")
    files = {ROOT / test.partition("::")[0] for test in together}
    assert files == set(ROOT.glob("tests/**/test_*.py"))


def test_default_is_the_committed_share_and_the_tests_of_every_run():
    number = (ROOT / ".ci" / "share").read_text().strip()
    assert number in shares.NUMBERED
    assert f"--share=always,{number}" in pytest_arguments("test-share")


def test_unknown_share_is_refused():
    done = collect("test-share", "SHARE=always,99")
    assert done.returncode == pytest.ExitCode.USAGE_ERROR
    assert "'99'" in done.stderr


@pytest.mark.parametrize("pattern", shares.ALWAYS_PATTERNS)
def test_each_pattern_selects_files_for_every_run(pattern):
    files = [file.relative_to(ROOT).as_posix() for file in ROOT.glob(pattern)]
    assert set(map(shares.share_of, files)) == {shares.ALWAYS}


def test_files_without_a_recorded_time_are_spread_over_the_numbered_shares():
    found = {shares.share_of(f"tests/new/test_{number}.py") for number in range(50)}
    assert found == set(shares.NUMBERED)


def test_shares_get_equal_times_and_equal_docker_times():
    count = len(shares.NUMBERED)
    docker = {f"tests/docker/test_{number}.py": 5 for number in range(count)}
    short = {f"tests/unit/test_{number}.py": 1 for number in range(10 * (count - 1))}
    seconds = docker | short | {"tests/unit/test_long.py": 10}
    assigned = shares.balance(seconds)
    for share in shares.NUMBERED:
        files = {file for file in seconds if assigned[file] == share}
        assert sum(seconds[file] for file in files) == 15
        assert len(files & docker.keys()) == 1
