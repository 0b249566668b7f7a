"""The readers of announced scenarios: the routes of the web UI, and ``logs``."""

import contextlib
import errno
import json
import shutil
from urllib.error import HTTPError
from urllib.request import urlopen

import pytest

from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.fault_log import FaultLog
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.results import announcements, feed
from orchestrator.results.announcements import KEPT_COUNT, announcing
from orchestrator.results.journal import Journal
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from orchestrator.web.live import scenarios
from tests.support.web.server import serving

JOURNAL = Journal(lambda _events: None)
EVENTS = [JOURNAL.write("step_started", step=step, say="A step.") for step in range(1, 6)]
FAULT = JOURNAL.write("faults_restored", of="n1", faults="a cut")
CLUSTER = ClusterSpec("local", 3)


@pytest.fixture
def url(tmp_path):
    with serving(tmp_path / "logs") as address:
        yield address


def running(home, run="run", spec=CLUSTER):
    return announcing(LabPaths(home), read_scenario(find_scenario("basic")), run, spec)


def announce(home, run="run"):
    with running(home, run) as announcement:
        announcement.add_events(EVENTS)


def fault_log(home, spec=CLUSTER):
    return contextlib.closing(FaultLog(LabPaths(home), FoundCluster(spec)))


def get(url, path):
    return urlopen(url + path, timeout=60)  # noqa: S310 - the test's own server


def listed(url):
    with get(url, "live/scenarios.json") as response:
        return json.load(response)["scenarios"]


def streamed(url, epoch, after=0):
    with get(url, f"live/scenario-events?epoch={epoch}&after={after}") as response:
        return [json.loads(row[5:]) for row in response if row.startswith(b"data:")]


def test_stream_resumes_at_its_cursor_and_ends_with_the_entry(tmp_path, url):
    announce(tmp_path)
    (entry,) = listed(url)
    assert (entry["state"], entry["result"]) == ("ended", None)
    assert streamed(url, entry["id"], after=2) == [*EVENTS[2:], entry]


def test_long_run_is_marked_as_truncated(tmp_path, url, monkeypatch):
    monkeypatch.setattr(announcements, "EVENT_LIMIT_COUNT", 3)
    announce(tmp_path)
    (entry,) = listed(url)
    assert entry["is_truncated"]
    assert streamed(url, entry["id"])[:-1] == EVENTS[:3]


def test_only_the_latest_scenarios_are_kept(tmp_path, url):
    runs = [f"run-{number}" for number in range(KEPT_COUNT + 2)]
    for run in runs:
        announce(tmp_path, run)
    assert [entry["run"] for entry in listed(url)] == runs[2:]


def test_unwritable_announcement_does_not_fail_the_run(tmp_path, url):
    (tmp_path / "state").touch()
    announce(tmp_path)
    assert listed(url) == []


def test_unknown_scenario_and_bad_cursor_are_refused(tmp_path, url):
    announce(tmp_path)
    for epoch, after in (("1-1", 0), ("..", 0), (listed(url)[0]["id"], -1)):
        with pytest.raises(HTTPError, match="409") as refused:
            streamed(url, epoch, after)
        refused.value.close()


def test_entry_has_only_the_documented_fields(tmp_path, url):
    announce(tmp_path)
    (entry,) = listed(url)
    assert entry["members"] == ["n1", "n2", "n3"]
    assert set(entry) == {
        *("id", "run", "scenario", "title", "world", "members"),
        *("state", "has_exited", "result"),
    }


def test_fault_after_the_event_limit_reaches_only_logs(tmp_path, url, monkeypatch):
    monkeypatch.setattr(announcements, "EVENT_LIMIT_COUNT", 3)
    monkeypatch.setattr(scenarios, "EVENT_LIMIT_COUNT", 3)
    with running(tmp_path) as announcement, fault_log(tmp_path) as faults:
        announcement.add_events([*EVENTS, FAULT])
        assert faults.read() == [FAULT]
    assert streamed(url, listed(url)[0]["id"], after=1)[:-1] == EVENTS[1:3]


def test_run_whose_feed_is_incomplete_is_not_listed_as_ended(tmp_path, url, monkeypatch):
    def fail(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    with running(tmp_path) as announcement:
        monkeypatch.setattr(feed, "_write_all", fail)
        announcement.add_events([*EVENTS, FAULT])
    (entry,) = listed(url)
    assert entry["state"] != "ended"


def test_logs_reads_each_fault_of_consecutive_scenarios_once(tmp_path):
    with fault_log(tmp_path) as faults:
        for _ in range(2):
            with running(tmp_path) as announcement:
                assert faults.read() == []
                announcement.add_events([*EVENTS, FAULT])
            assert faults.read() == [FAULT]
        assert faults.read() == []


def test_logs_reads_only_the_scenario_on_its_cluster(tmp_path):
    throwaway = ClusterSpec("local", 3, disks=DiskUse.THROWAWAY)
    others = CLUSTER, ClusterSpec("docker", 3), ClusterSpec("local", 5, disks=DiskUse.THROWAWAY)
    with running(tmp_path, spec=throwaway.borrowed()) as announcement:
        announcement.add_events([FAULT])
        for spec in (throwaway, *others):
            with fault_log(tmp_path, spec) as faults:
                assert faults.read() == ([FAULT] if spec is throwaway else [])


@pytest.mark.parametrize("disks", [DiskUse.KEPT, DiskUse.THROWAWAY])
def test_logs_ignores_a_scenario_on_temporary_disks(tmp_path, disks):
    temporary = ClusterSpec("local", 3, disks=DiskUse.TEMPORARY)
    with running(tmp_path, spec=temporary) as announcement:
        announcement.add_events([FAULT])
        with fault_log(tmp_path, ClusterSpec("local", 3, disks=disks)) as faults:
            assert faults.read() == []


def test_logs_ignores_a_scenario_that_was_killed(tmp_path):
    """A copy of the directory says "running" and names a process that exists, but has no lock."""
    with running(tmp_path / "original") as announcement:
        announcement.add_events([FAULT])
        shutil.copytree(tmp_path / "original", tmp_path / "copy")
        for home, expected in (("original", [FAULT]), ("copy", [])):
            with fault_log(tmp_path / home) as faults:
                assert faults.read() == expected
