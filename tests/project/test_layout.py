"""The layout of the tests: their folders, their tiers and the summary of skips."""

import json
import re
import subprocess
import sys
from collections import Counter
from types import SimpleNamespace

import pytest

from tests.support import tiers
from tests.support.make_targets import pytest_arguments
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
    """The folder decides the markers, so a test elsewhere would be in the wrong tier."""
    kinds = {file.relative_to(TESTS).parts[0] for file in TESTS.rglob("test_*.py")}
    assert kinds == {"unit", "integration", "browser", "docker", "project"}


def test_each_test_is_in_exactly_one_tier(tmp_path):
    """``test`` and ``test-slow`` together lose no test, even in a new folder."""
    default = {"tests/unit/new/test_new.py", tiers.SMOKE_FILES[0]}
    files = default | {"tests/new/test_new.py", tiers.SLOW_UNIT_FILES[0]}
    for name in files:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(
            f"import pytest\nprint('imported {name}')\n"
            "def test_a(): pass\n@pytest.mark.slow\ndef test_b(): pass\n"
        )
    tests, imported = {}, {}
    for target in ("test", "test-slow", "test-all"):
        unrelated = {"--numprocesses=auto", "--pace", "--thorough"}
        arguments = [word for word in pytest_arguments(target) if word not in unrelated]
        printed = run_pytest(tmp_path, "tiers", "--collect-only", "-qs", *arguments)
        tests[target] = set(re.findall(r"\S+::test_\w", printed))
        imported[target] = set(re.findall(r"imported (\S+)", printed))
    assert len(tests["test-all"]) == 2 * len(files)
    assert tests["test"] == {f"{name}::test_a" for name in default}
    assert tests["test-slow"] == tests["test-all"] - tests["test"]
    assert imported["test"] == default


def test_tiers_name_existing_files():
    names = (*tiers.SMOKE_FILES, *tiers.SLOW_UNIT_FILES)
    assert [name for name in names if not (ROOT / name).is_file()] == []


def test_default_tier_has_a_file_of_every_unit_test_folder():
    files = list((TESTS / "unit").rglob("test_*.py"))
    covered = {file.parent for file in files if tiers.is_default_file(file, ROOT)}
    assert covered == {file.parent for file in files}


@pytest.mark.parametrize("words", ["tests/docker", "/clone/tests/docker", "-k lease", "-m docker"])
def test_a_path_keyword_or_marker_selects_tests_of_any_tier(words):
    """Otherwise naming a slow file would run nothing."""
    assert "--tier=default" not in pytest_arguments("test", f"PYTEST_ARGS={words}")
    assert "--tier=default" in pytest_arguments("test", "PYTEST_ARGS=-x")


def test_quick_tier_names_existing_unit_test_folders():
    folders = [ROOT / word for word in pytest_arguments("test-quick") if word.startswith("tests/")]
    names = {folder.name for folder in folders}
    assert names == {"protocol", "multi", "storage", "checker", "simulator"}
    assert all(list(folder.glob("test_*.py")) for folder in folders)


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


def test_times_of_make_test_do_not_replace_those_of_test_all(tmp_path, monkeypatch):
    times = tmp_path / "times.json"
    times.write_text(json.dumps({"test": {}, "test-all": {"deleted.py": 1}}))
    monkeypatch.setattr("tests.support.pace.TIMES", times)
    for tier, seconds in [(None, 9), (None, 4), ("default", 1)]:
        pace = Pace(SimpleNamespace(getoption={"--keep-times": True, "--tier": tier}.get))
        pace.pytest_runtest_logreport(
            pytest.TestReport(__file__, (), {}, "passed", None, "call", duration=seconds)
        )
        pace.pytest_sessionfinish()
    assert json.loads(times.read_text()) == {"test": {__file__: 1}, "test-all": {__file__: 4}}


def test_only_test_all_and_its_shares_run_the_full_lists_of_cases():
    targets = ("test", "test-quick", "test-slow", "test-share", "test-all")
    with_full_lists = [one for one in targets if "--thorough" in pytest_arguments(one)]
    assert with_full_lists == ["test-share", "test-all"]


def test_slowest_files_are_listed_first(capsys):
    pace = Pace(config=None)
    for test, seconds in [("a.py::one", 2), ("b.py::one", 3), ("a.py::two", 2)]:
        pace.pytest_runtest_logreport(
            pytest.TestReport(test, (), {}, "passed", None, "call", duration=seconds)
        )
    pace.pytest_terminal_summary(SimpleNamespace(section=lambda _: None, write_line=print))
    assert capsys.readouterr().out.split() == ["4.0", "s", "a.py", "3.0", "s", "b.py"]
