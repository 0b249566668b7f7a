"""How the times of the test files are recorded, and how they order the files."""

import json
from types import SimpleNamespace

import pytest

from tests.support.schedule import pace


@pytest.fixture
def times(tmp_path, monkeypatch):
    """The file of times, in a project from which one recorded test file has been deleted."""
    monkeypatch.chdir(tmp_path)
    for name in ("fast.py", "slow.py", "new.py"):
        (tmp_path / name).touch()
    file = tmp_path / "times.json"
    monkeypatch.setattr(pace, "TIMES", file)
    monkeypatch.setattr(pace, "stored_times", lambda: {"fast.py": 1, "slow.py": 20, "gone.py": 3})
    return file


def test_measured_times_replace_the_stored_ones_and_deleted_files_are_dropped(times):
    plugin = pace.Pace(SimpleNamespace(getoption={"--keep-times": True}.get))
    for test, seconds in [("slow.py::a", 4), ("slow.py::b", 5), ("new.py::a", 2)]:
        plugin.pytest_runtest_logreport(
            pytest.TestReport(test, (), {}, "passed", None, "call", duration=seconds)
        )
    plugin.pytest_sessionfinish()
    assert json.loads(times.read_text()) == {"fast.py": 1, "slow.py": 9, "new.py": 2}


@pytest.mark.usefixtures("times")
def test_file_without_a_time_starts_first_and_then_the_longest():
    items = [
        SimpleNamespace(nodeid=file, get_closest_marker=lambda _: None, add_marker=lambda _: None)
        for file in ("fast.py", "new.py", "slow.py")
    ]
    pace.group_and_order(items)
    assert [item.nodeid for item in items] == ["new.py", "slow.py", "fast.py"]
