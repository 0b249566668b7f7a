"""The folders of the source and of the tests, and the tests' times, environment and summary."""

import os
import re
import subprocess
import sys
from collections import Counter
from types import SimpleNamespace

import pytest

from tests.support.environment import remove_caller_settings
from tests.support.paths import ROOT
from tests.support.schedule.pace import Pace
from tests.support.schedule.passed import USES_ORJSON

TESTS = ROOT / "tests"
SOURCE = [file for top in ("paxos", "node", "orchestrator") for file in (ROOT / top).rglob("*")]
FILE_LIMIT = 30


def run_pytest(folder, plugin, *arguments):
    """Run pytest on a folder with only one of our plug-ins, and return its output."""
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", f"--rootdir={folder}"]
    command += ["-p", f"tests.support.{plugin}", "--import-mode=importlib", *arguments, str(folder)]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False).stdout


def test_no_source_path_has_a_leading_underscore():
    """The user docs define the public names, so a path needs no mark of privacy."""
    paths = [file.relative_to(ROOT).as_posix() for file in SOURCE if file.is_file()]
    assert "paxos/__init__.py" in paths
    # Python's caches can outlive the files that they were compiled from.
    marked = [path for path in paths if re.search(r"/_(?!_\w+__\.)", path)]
    assert [path for path in marked if "/__pycache__/" not in path] == []


def test_no_source_folder_is_crowded():
    """A folder that outgrows the limit needs subfolders."""
    counts = Counter(file.parent for file in SOURCE if file.suffix == ".py")
    assert {folder: count for folder, count in counts.items() if count > FILE_LIMIT} == {}


def test_no_test_folder_is_crowded():
    """A folder that outgrows the limit needs subfolders."""
    counts = Counter(file.parent for file in TESTS.rglob("*") if file.suffix in {".py", ".mjs"})
    assert {folder: count for folder, count in counts.items() if count > FILE_LIMIT} == {}


def test_every_test_file_is_in_a_folder_for_its_kind():
    """The folder decides the markers, so a test elsewhere would lack them."""
    kinds = {file.relative_to(TESTS).parts[0] for file in TESTS.rglob("test_*.py")}
    assert kinds == {"unit", "integration", "browser", "docker", "project"}


def test_skips_are_summarised_by_reason(tmp_path):
    """Tests in different places that lack the same tool share one line."""
    reasons = ["no engine", "no browser", "no engine"]
    tests = [f"def test_{n}(): pytest.skip({reason!r})" for n, reason in enumerate(reasons)]
    (tmp_path / "test_skips.py").write_text("\n".join(["import pytest", *tests]), encoding="utf-8")
    assert "\n    2  no engine\n    1  no browser\n" in run_pytest(tmp_path, "skips")


@pytest.mark.parametrize(("ci", "outcome"), [("", "1 skipped"), ("true", "1 error")])
def test_missing_program_is_an_error_only_in_ci(tmp_path, monkeypatch, ci, outcome):
    monkeypatch.setenv("CI", ci)
    tests = [f"@pytest.mark.needs({name!r})\ndef test_{name}(): pass" for name in ("sh", "absent")]
    (tmp_path / "test_needs.py").write_text("\n".join(["import pytest", *tests]))
    assert f"1 passed, {outcome}" in run_pytest(tmp_path, "skips", "-o", "markers=needs")


@pytest.mark.parametrize("script", [None, "#!/bin/sh\nexit 1\n"], ids=["missing", "too old"])
def test_unusable_nodejs_causes_a_skip_and_leaks_no_file(tmp_path, monkeypatch, script):
    if script:
        (tmp_path / "node").write_text(script)
        (tmp_path / "node").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv("CI", raising=False)
    (tmp_path / "test_web.py").write_text(
        "import gc\n"
        "from tests.support.web.nodejs import ask_node\n"
        "def test_script(): ask_node('texts.mjs', {})\n"
        "def test_next(): pass\n"
        "def test_collection(): gc.collect()\n"
    )
    output = run_pytest(tmp_path, "skips", "-Werror")
    assert "2 passed, 1 skipped in" in output
    assert "Node.js 26" in output
    assert "harmless" in output


def test_second_run_takes_exactly_the_tests_that_did_not_pass(tmp_path):
    """One name is a prefix of the others, and the first run does not reach the last test."""
    record = tmp_path / "passed"
    (tmp_path / "test_two_runs.py").write_text(
        "import pytest\n"
        "def test_a(): pass\n"
        "def test_a_skipped(): pytest.skip()\n"
        "def test_a_failed(): assert False\n"
        "def test_a_unreached(): pass\n"
    )
    run_pytest(tmp_path, "schedule.passed", "--exitfirst", f"--record-passed={record}")
    output = run_pytest(tmp_path, "schedule.passed", f"--without-passed={record}")
    assert "1 failed, 1 passed, 1 skipped, 1 deselected" in output


def test_second_run_repeats_the_passed_tests_that_use_orjson(tmp_path):
    record = tmp_path / "passed"
    for name in ("tests/unit/node/test_log.py", "tests/unit/test_other.py"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("def test_a(): pass\n")
    assert "2 passed" in run_pytest(tmp_path, "schedule.passed", f"--record-passed={record}")
    output = run_pytest(tmp_path, "schedule.passed", f"--without-passed={record}")
    assert "tests/unit/node/test_log.py ." in output
    assert "1 passed, 1 deselected" in output
    assert all((ROOT / path).exists() for path in USES_ORJSON)


def test_caller_settings_are_removed_but_locations_are_kept(monkeypatch):
    removed = ["FORCE_COLOR", "NO_COLOR", "COLUMNS", "PYTHONSAFEPATH", "PAXOS_LAB_HOME", "NODES"]
    kept = dict.fromkeys(["PATH", "PYTHONPATH", "DOCKER_HOST", "CI"], "1")
    monkeypatch.setattr(os, "environ", dict.fromkeys(removed, "1") | kept)
    remove_caller_settings()
    assert os.environ == kept | {"TERM": "xterm"}


def test_summary_has_a_word_for_a_failure():
    report = pytest.TestReport("a.py::one", (), {}, "failed", None, "call")
    assert Pace(config=None).pytest_report_teststatus(report) == ("failed", "", "FAILED")


def test_slowest_files_are_listed_first(capsys):
    pace = Pace(config=None)
    for test, seconds in [("a.py::one", 2), ("b.py::one", 3), ("a.py::two", 2)]:
        pace.pytest_runtest_logreport(
            pytest.TestReport(test, (), {}, "passed", None, "call", duration=seconds)
        )
    pace.pytest_terminal_summary(SimpleNamespace(section=lambda _: None, write_line=print))
    assert capsys.readouterr().out.split() == ["4.0", "s", "a.py", "3.0", "s", "b.py"]
