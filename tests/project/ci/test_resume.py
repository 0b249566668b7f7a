"""How `make test-all` is stopped and resumed."""

import re
import subprocess
import sys

import pytest

from tests.support.paths import ROOT

TESTS = """\
import os
import pytest

@pytest.fixture
def bad_teardown():
    yield
    assert os.environ["STATE"] == "fixed"

def test_passes(): pass
def test_is_skipped(): pytest.importorskip("os" if os.environ["STATE"] == "fixed" else "absent")
def test_fails(): assert os.environ["STATE"] == "fixed"
def test_fails_in_teardown(bad_teardown): pass
def test_is_interrupted():
    if os.environ["STATE"] != "fixed":
        raise KeyboardInterrupt
def test_last(): pass
"""


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Return a function that runs the tests above, and returns the exit code and the counts."""
    (tmp_path / "test_long.py").write_text(TESTS)

    def run_tests(state, *options):
        monkeypatch.setenv("STATE", state)
        command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "--resume"]
        command += [
            "-p",
            "tests.support.schedule.resume",
            f"--rootdir={tmp_path}",
            *options,
            tmp_path,
        ]
        done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
        summary = re.search(r"All runs on this code: (.*), in ", done.stdout)
        assert summary, done.stdout + done.stderr
        own_count = re.search(r"= .*?(\d+) passed.* in ", done.stdout)
        return done.returncode, summary[1], int(own_count[1]) if own_count else 0

    return run_tests


@pytest.mark.parametrize("workers", [[], ["-p", "xdist.plugin", "-n1"]], ids=["alone", "worker"])
def test_resumed_run_takes_only_the_tests_that_have_not_passed(run, workers):
    assert run("broken")[:2] == (2, "1 passed, 2 failed, 1 skipped, 2 not run")
    assert run("fixed", *workers) == (0, "6 passed, 0 failed, 0 skipped, 0 not run", 5)
    assert run("fixed", *workers) == (0, "6 passed, 0 failed, 0 skipped, 0 not run", 0)


def test_changed_code_or_a_cleared_cache_starts_over_but_a_new_log_does_not(run, tmp_path):
    run("fixed")
    (tmp_path / "logs").mkdir()
    (tmp_path / "logs/events.jsonl").touch()
    assert run("fixed")[2] == 0
    assert run("fixed", "--cache-clear")[2] == 6
    (tmp_path / "source.py").write_text("changed = True")
    assert run("fixed")[2] == 6
