"""How `--add-times` records missing times, and how the times order the test files."""

import json
from types import SimpleNamespace

import pytest

from tests.support import pace, selection

OLD, NEW = "old.py", "new.py"
STORED = {"short": {OLD: 20}, "full": {OLD: 50}}


@pytest.fixture
def times(tmp_path, monkeypatch):
    """The file of times, in a project with one recorded and one new test file."""
    monkeypatch.chdir(tmp_path)
    for name in (OLD, NEW):
        (tmp_path / name).touch()
    file = tmp_path / "times.json"
    file.write_text(json.dumps(STORED))
    monkeypatch.setattr(pace, "TIMES", file)
    return file


def add_times(seconds, *, outcome="passed", last_phase="teardown", is_full=False):
    """Report a run with one test in each file. The new file's test ends as the arguments say."""
    terminal = SimpleNamespace(ensure_newline=print, flush=print, write_line=lambda *_, **__: None)
    plugin = pace.Pace(
        SimpleNamespace(
            getoption={"--add-times": True, "--thorough": is_full}.get,
            pluginmanager=SimpleNamespace(getplugin=lambda _: terminal),
        )
    )
    plugin.pytest_xdist_node_collection_finished([f"{file}::test" for file in seconds])
    for file, duration in seconds.items():
        ending = (outcome, None, last_phase) if file == NEW else ("passed", None, "teardown")
        report = pytest.TestReport(f"{file}::test", (), {}, *ending, duration=duration)
        plugin.pytest_runtest_logreport(report)
    plugin.pytest_sessionfinish()


def test_new_time_is_converted_and_old_times_are_kept(times):
    add_times({OLD: 10, NEW: 3})
    assert json.loads(times.read_text()) == STORED | {"short": {OLD: 20, NEW: 6}}


@pytest.mark.parametrize("run", [{"outcome": "failed"}, {"last_phase": "call"}, {"is_full": True}])
def test_failed_interrupted_or_full_run_adds_no_time(times, run):
    add_times({OLD: 10, NEW: 3}, **run)
    assert json.loads(times.read_text()) == STORED


def test_run_without_a_recorded_file_adds_no_time(times):
    add_times({NEW: 3})
    assert json.loads(times.read_text()) == STORED


def test_grown_and_very_short_files_do_not_distort_the_factor():
    stored = {"a": 4, "b": 8, "grown": 2, "short": 0.1, "shorter": 0.0}
    measured = {"a": 2, "b": 4, "grown": 100, "short": 0.5, "shorter": 0.5, NEW: 5}
    assert pace.missing_times(stored, measured) == {NEW: 10}


@pytest.mark.parametrize("is_adding", [False, True])
def test_current_share_runs_its_short_list_only_to_get_a_missing_time(root, is_adding):
    options = {"--groups": {selection.ALWAYS}, "--without": set(selection.SHARES)}
    config = SimpleNamespace(rootpath=root, getoption=(options | {"--add-times": is_adding}).get)
    is_ignored = selection.pytest_ignore_collect(root / "tests/new/test_new.py", config)
    assert bool(is_ignored) != is_adding
    assert selection.pytest_ignore_collect(root / "tests/project/test_released_data.py", config)


def test_file_without_a_time_starts_first_and_then_the_longest(times):
    times.write_text(json.dumps({"short": {"fast.py": 1, "slow.py": 20}, "full": {}}))
    items = [
        SimpleNamespace(nodeid=file, get_closest_marker=lambda _: None, add_marker=lambda _: None)
        for file in ("fast.py", NEW, "slow.py")
    ]
    pace.group_and_order(SimpleNamespace(getoption={}.get), items)
    assert [item.nodeid for item in items] == [NEW, "slow.py", "fast.py"]
