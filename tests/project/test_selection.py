"""The test files that each make target selects."""

import subprocess
import sys
from collections import Counter

import pytest

from tests.support.make_targets import pytest_calls
from tests.support.paths import ROOT
from tests.support.schedule import pace, selection

FILES = {path.relative_to(ROOT).as_posix() for path in ROOT.glob("tests/**/test_*.py")}
NEW_UNIT, NEW_OTHER = "tests/unit/new/test_new.py", "tests/new/test_new.py"
EVERY_FILE = Counter([*FILES, NEW_UNIT, NEW_OTHER])


@pytest.fixture(scope="module")
def imported(tmp_path_factory):
    """Return a function that counts the files that a target imports, in a tree of empty tests."""
    folder = tmp_path_factory.mktemp("project")
    for name in EVERY_FILE:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(f"print('imported {name}')\ndef test_a(): pass\n")
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", f"--rootdir={folder}"]
    command += [
        "-p",
        selection.__name__,
        "--import-mode=importlib",
        "--collect-only",
        "-qs",
        folder,
    ]

    def count(target, *variables):
        lines = []
        for call in pytest_calls(target, *variables):
            options = set(call) - {"--numprocesses=auto", "--pace", "--thorough", "--resume"}
            lines += subprocess.run(
                [*command, *options], cwd=ROOT, capture_output=True, text=True, check=True
            ).stdout.splitlines()
        return Counter(line.split()[1] for line in lines if line.startswith("imported "))

    return count


def test_two_ci_runs_take_every_file(imported):
    every_run = imported("test") + imported("test-share", "SHARE=always")
    shares = {share: imported("test-share", f"SHARE={share}") for share in selection.SHARES}
    assert sum(shares.values(), every_run) == imported("test-all") == EVERY_FILE
    assert len(shares) == 2
    number = (ROOT / ".ci" / "share").read_text().strip()
    assert imported("test") + imported("test-share") == every_run + shares[number]
    assert every_run[NEW_OTHER] == 1


def test_quick_and_slow_tests_together_hold_every_file_exactly_once(imported):
    quick = imported("test")
    assert quick + imported("test-slow") == EVERY_FILE
    assert (quick[NEW_UNIT], quick[NEW_OTHER]) == (1, 0)
    folders = {file.rpartition("/")[0] for file in FILES if file.startswith("tests/unit/")}
    assert folders <= {file.rpartition("/")[0] for file in quick}


def test_only_expensive_files_take_turns():
    in_shares = [file for file in FILES if selection.group_of(file) in selection.SHARES]
    assert min(pace.stored_times()[file] for file in in_shares) > selection.ALWAYS_LIMIT_S


def test_unknown_share_is_refused(imported):
    with pytest.raises(subprocess.CalledProcessError) as failure:
        imported("test-share", "SHARE=always,99")
    assert failure.value.returncode == pytest.ExitCode.USAGE_ERROR
    assert "'99'" in failure.value.stderr


@pytest.mark.parametrize("pattern", [*selection.QUICK_PATTERNS, *selection.ALWAYS_PATTERNS])
def test_each_pattern_selects_files_for_every_run(pattern):
    files = [file.relative_to(ROOT).as_posix() for file in ROOT.glob(pattern)]
    assert files
    assert set(map(selection.group_of, files)) <= {selection.QUICK, selection.ALWAYS}


@pytest.mark.parametrize("words", ["tests/docker", "/clone/tests/docker", "-k lease", "-m docker"])
def test_a_path_keyword_or_marker_selects_tests_of_any_group(words):
    """Otherwise naming a slow folder would run nothing."""
    assert "--groups=quick" not in pytest_calls("test", f"PYTEST_ARGS={words}")[0]
    assert "--groups=quick" in pytest_calls("test", "PYTEST_ARGS=-x")[0]


def test_test_quick_names_existing_unit_test_folders():
    folders = [ROOT / word for word in pytest_calls("test-quick")[0] if word.startswith("tests/")]
    names = {folder.name for folder in folders}
    assert names == {"protocol", "multi_protocol", "multi", "storage", "checker", "simulator"}
    assert all(list(folder.glob("test_*.py")) for folder in folders)


def test_only_test_all_runs_the_full_lists_of_cases():
    targets = ("test", "test-quick", "test-slow", "test-changed", "test-share", "test-all")
    with_full_lists = [target for target in targets if "--thorough" in pytest_calls(target)[-1]]
    assert with_full_lists == ["test-all"]


def test_test_all_resumes_unless_tests_are_named():
    assert "--resume" in pytest_calls("test-all")[-1]
    assert "--resume" not in pytest_calls("test-all", "PYTEST_ARGS=tests/docker")[-1]


def test_shares_get_equal_times_and_equal_docker_times():
    count = len(selection.SHARES)
    docker = {f"tests/docker/test_{number}.py": 5 for number in range(count)}
    short = {f"tests/unit/test_{number}.py": 1 for number in range(10 * (count - 1))}
    seconds = docker | short | {"tests/unit/test_long.py": 10}
    assigned = selection.balance(seconds)
    for share in selection.SHARES:
        files = {file for file in seconds if assigned[file] == share}
        assert sum(seconds[file] for file in files) == 15
        assert len(files & docker.keys()) == 1
