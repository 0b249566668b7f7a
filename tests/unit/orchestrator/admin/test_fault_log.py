"""``logs`` reads each fault of a live run once, although the run's feed is replaced."""

import contextlib
from types import SimpleNamespace

import pytest

from orchestrator.admin import fault_log
from orchestrator.admin.discovery import FoundCluster
from orchestrator.backends.spec import ClusterSpec
from orchestrator.results.feed import FEED_FILE, Feed
from orchestrator.results.journal import Journal
from orchestrator.utils.paths import LabPaths
from paxos.events import encode

SPEC = ClusterSpec("docker", 3)
JOURNAL = Journal(lambda _events: None)
FAULTS = [JOURNAL.write("faults_restored", of=node, faults="a cut") for node in ("n1", "n2")]


@pytest.fixture(autouse=True)
def owners(monkeypatch):
    listed = [SimpleNamespace(run="run", spec=SPEC, is_daemon=True, is_of_web_ui=False)]
    monkeypatch.setattr(fault_log, "run_owners", lambda *_, **__: listed)
    return listed


@pytest.fixture(autouse=True)
def feed(tmp_path):
    (tmp_path / "logs/run").mkdir(parents=True)
    with contextlib.closing(Feed(tmp_path / "logs/run" / FEED_FILE)) as new_feed:
        new_feed.append([encode(FAULTS[0])])
        yield new_feed


@pytest.fixture
def faults(tmp_path):
    with contextlib.closing(fault_log.FaultLog(LabPaths(tmp_path), FoundCluster(SPEC))) as log:
        assert log.read() == FAULTS[:1]
        yield log


def test_last_fault_is_read_once_when_the_finished_log_replaces_the_feed(tmp_path, feed, faults):
    feed.append([encode(FAULTS[1])])
    finished = tmp_path / "finished"
    finished.write_bytes(b"".join(map(encode, reversed(FAULTS))))
    finished.replace(tmp_path / "logs/run" / FEED_FILE)
    assert [faults.read(), faults.read()] == [FAULTS[1:], []]


def test_no_fault_is_lost_or_repeated_if_the_owner_is_briefly_not_found(owners, feed, faults):
    owner = owners.pop()
    assert faults.read() == []
    owners.append(owner)
    feed.append([encode(FAULTS[1])])
    assert faults.read() == FAULTS[1:]
