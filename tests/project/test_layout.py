"""The layout of the tests: their folders, their tiers and the summary of skips."""

import re
import shlex
import subprocess
import sys
from collections import Counter
from types import SimpleNamespace

import pytest
from _pytest.mark.expression import Expression

from tests.support.pace import Pace
from tests.support.paths import ROOT

TESTS = ROOT / "tests"
FILE_LIMIT = 30


def pytest_arguments(target, *variables):
    """Return the arguments with which a target of the Makefile runs pytest."""
    command = ["make", "--dry-run", target, *variables]
    # Under `make test PYTEST_ARGS=...`, MAKEFLAGS would pass the outer arguments on.
    clean = ["env", "-u", "MAKEFLAGS", "-u", "PYTEST_ARGS", *command]
    printed = subprocess.run(clean, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    return shlex.split(re.search(r"-m pytest (.*)", printed)[1])


def selects(target, markers):
    """Return whether a target runs a test that has these markers."""
    arguments = pytest_arguments(target)
    if "-m" not in arguments:
        return True
    return Expression.compile(arguments[arguments.index("-m") + 1]).evaluate(markers.__contains__)


def test_no_test_folder_is_crowded():
    """A folder that outgrows the limit needs subfolders."""
    counts = Counter(file.parent for file in TESTS.rglob("*") if file.suffix in {".py", ".mjs"})
    assert {folder: count for folder, count in counts.items() if count > FILE_LIMIT} == {}


def test_every_test_file_is_in_a_folder_for_its_kind():
    """The folder decides the markers, so a test elsewhere would be in the wrong tier."""
    kinds = {file.relative_to(TESTS).parts[0] for file in TESTS.rglob("test_*.py")}
    assert kinds == {"unit", "integration", "browser", "docker", "project"}


@pytest.mark.parametrize(
    ("markers", "is_default"),
    [
        (set(), True),
        ({"slow"}, False),
        ({"browser"}, False),
        ({"docker"}, False),
        ({"browser", "smoke"}, True),
        ({"docker", "smoke"}, True),
    ],
)
def test_each_test_is_in_exactly_one_tier(markers, is_default):
    """CI runs ``test`` and ``test-slow``, and must lose nothing."""
    assert selects("test", markers) == is_default
    assert selects("test-slow", markers) != is_default
    assert selects("test-all", markers)


def test_a_path_selects_tests_of_any_tier():
    """Otherwise naming a slow file would run nothing."""
    assert "-m" not in pytest_arguments("test", "PYTEST_ARGS=tests/docker")
    assert "-m" in pytest_arguments("test", "PYTEST_ARGS=-x")


def test_quick_tier_names_existing_unit_test_folders():
    folders = [ROOT / word for word in pytest_arguments("test-quick") if word.startswith("tests/")]
    assert {folder.name for folder in folders} == {"protocol", "storage", "checker", "simulator"}
    assert all(list(folder.glob("test_*.py")) for folder in folders)


def test_skips_are_summarised_by_reason(tmp_path):
    """Tests in different places that lack the same tool share one line."""
    reasons = ["no engine", "no browser", "no engine"]
    tests = [f"def test_{n}(): pytest.skip({reason!r})" for n, reason in enumerate(reasons)]
    (tmp_path / "test_skips.py").write_text("\n".join(["import pytest", *tests]), encoding="utf-8")
    command = [sys.executable, "-m", "pytest", "-p", "tests.support.skips", str(tmp_path)]
    printed = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert "\n    2  no engine\n    1  no browser\n" in printed


def test_only_test_all_runs_the_full_lists_of_cases():
    targets = ("test", "test-quick", "test-slow", "test-all")
    assert [one for one in targets if "--thorough" in pytest_arguments(one)] == ["test-all"]


def test_slowest_files_are_listed_first(capsys):
    pace = Pace(config=None)
    for test, seconds in [("a.py::one", 2), ("b.py::one", 3), ("a.py::two", 2)]:
        pace.pytest_runtest_logreport(
            pytest.TestReport(test, (), {}, "passed", None, "call", duration=seconds)
        )
    pace.pytest_terminal_summary(SimpleNamespace(section=lambda _: None, write_line=print))
    assert capsys.readouterr().out.split() == ["4.0", "s", "a.py", "3.0", "s", "b.py"]
