"""The verdict on the recovery of Multi-Paxos nodes, across ``down`` and ``up``."""

import json
import shutil

import pytest

from tests.support.multi.etcdctl import etcdctl, needs_etcdctl
from tests.support.multi.recovery.bugs import plant
from tests.support.terminal import UP, latest_verdict, terminal, terminal_in

__all__ = ["terminal"]

pytestmark = [pytest.mark.timeout(600), needs_etcdctl]


@pytest.fixture(scope="module")
def used_home(tmp_path_factory):
    """A stopped cluster with a checkpoint, marked slots, and an unmarked last write."""
    with terminal_in(tmp_path_factory.mktemp("used")) as first:
        first.done(f"{UP} --protocol multi")
        first.done("configure --checkpoint-slot-count 1")
        # The later writes go to n1, so only the checkpoint has n2's session.
        etcdctl(first.port_base + 2, "lease", "grant", "3600")
        for key in ("fruit", "b"):
            etcdctl(first.port_base + 2, "put", key, "apple")
        first.done("configure --checkpoint-slot-count 1000")
        # The lease causes a pulse, which marks the last write too if `down` is slow. A verdict
        # names the first wrong key in sorted order, so "marked" must sort before the others.
        for key in ("marked", "other", "recent"):
            etcdctl(first.port_base + 1, "put", key, "apple")
        assert first.down()["verdict"] == "ok"
    return first.home


def restart_and_read(terminal, used_home):
    shutil.copytree(used_home, terminal.home, symlinks=True, dirs_exist_ok=True)
    terminal.done(f"{UP} --protocol multi")
    return etcdctl(terminal.port_base + 1, "get", "b")


def test_correct_recovery_gets_a_short_verdict(terminal, used_home):
    assert restart_and_read(terminal, used_home) == ["b", "apple"]
    said = terminal.done("down")
    assert latest_verdict(terminal.home)["verdict"] == "ok"
    assert said.count("Not checked") == said.count("Not checked: the earlier events of") == 1
    assert "[put 'marked' = 'apple']" in terminal.done("check")


@pytest.mark.cold
@pytest.mark.parametrize(
    ("bug", "rule", "named"),
    [
        ("checkpoint loses a key", "L2", "the key 'fruit'"),
        ("checkpoint loses the sessions", "L2", "the session"),
        ("checkpoint loses the leases", "L2", "the lease"),
        ("replay skips the commands", "L2", "the key 'marked'"),
        ("unmarked votes are dropped", "L1", "chosen before this run"),
        ("checkpoint is ignored", "R6", "an empty store"),
    ],
)
def test_bug_in_recovery_is_caught(
    terminal, used_home, tmp_path_factory, monkeypatch, bug, rule, named
):
    """The orchestrator has the bug too, so the checker must not rely on that code."""
    plant(bug, source := tmp_path_factory.mktemp("source"))
    monkeypatch.chdir(source)
    monkeypatch.setenv("PYTHONPATH", str(source))
    restart_and_read(terminal, used_home)
    verdict = terminal.down(1)
    assert (verdict["verdict"], verdict["violations"][0]["rule"]) == ("violated", rule)
    assert named in verdict["headline"]


def test_lagging_lost_and_replaced_disks_cause_no_violation(terminal, used_home):
    def restart(change_disks=lambda: None):
        terminal.begin("down").communicate(timeout=240)
        verdict = latest_verdict(terminal.home)
        assert verdict["verdict"] == "ok"
        start = json.loads((terminal.home / "logs/latest/start.json").read_bytes())
        assert {difference for *_, difference in start["memories"].values()} == {""}
        change_disks()
        terminal.done(f"{UP} --protocol multi")
        assert etcdctl(terminal.port_base + 1, "get", "recent") == ["recent", "apple"]

    restart_and_read(terminal, used_home)
    disk = next(terminal.home.rglob("n3/segment-*")).parent
    older = terminal.home / "older"
    restart(lambda: disk.rename(older))
    terminal.done("configure --checkpoint-slot-count 2")
    for key in "xyz":
        etcdctl(terminal.port_base + 1, "put", key, "pear")
    restart(lambda: shutil.copytree(older, disk, dirs_exist_ok=True))
    terminal.done("replace n2")
    restart()
    assert terminal.down()["verdict"] == "ok"
