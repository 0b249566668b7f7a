"""The layout of the tests: their folders, their times and the summary of skips."""

import json
import subprocess
import sys
from collections import Counter
from types import SimpleNamespace

import pytest

from tests.support.pace import Pace
from tests.support.paths import ROOT

TESTS = ROOT / "tests"
FILE_LIMIT = 30


def run_pytest(folder, plugin, *arguments):
    """Run pytest on a folder with only one of our plug-ins, and return its output."""
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", f"--rootdir={folder}"]
    command += ["-p", f"tests.support.{plugin}", "--import-mode=importlib", *arguments, str(folder)]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False).stdout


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


def test_times_of_short_lists_do_not_replace_those_of_full_lists(tmp_path, monkeypatch):
    times = tmp_path / "times.json"
    times.write_text(json.dumps({"short": {}, "full": {"deleted.py": 1}}))
    monkeypatch.setattr("tests.support.pace.TIMES", times)
    for is_full, seconds in [(True, 9), (True, 4), (False, 1)]:
        pace = Pace(SimpleNamespace(getoption={"--keep-times": True, "--thorough": is_full}.get))
        pace.pytest_runtest_logreport(
            pytest.TestReport(__file__, (), {}, "passed", None, "call", duration=seconds)
        )
        pace.pytest_sessionfinish()
    assert json.loads(times.read_text()) == {"short": {__file__: 1}, "full": {__file__: 4}}


def test_slowest_files_are_listed_first(capsys):
    pace = Pace(config=None)
    for test, seconds in [("a.py::one", 2), ("b.py::one", 3), ("a.py::two", 2)]:
        pace.pytest_runtest_logreport(
            pytest.TestReport(test, (), {}, "passed", None, "call", duration=seconds)
        )
    pace.pytest_terminal_summary(SimpleNamespace(section=lambda _: None, write_line=print))
    assert capsys.readouterr().out.split() == ["4.0", "s", "a.py", "3.0", "s", "b.py"]
