"""Local clusters in which a node has no usable disk: which scenarios run, and recovery."""

import contextlib
import json
import os
import shutil

import pytest

from node.state.formatting import make_ready, read_directory
from orchestrator.admin.records.disks import directories
from orchestrator.backends.incarnations import highest_in
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.membership import Absence, Membership
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.main import run
from orchestrator.harness.preflight import NodesUnavailable, cast
from orchestrator.live.bells import Bells
from orchestrator.live.refusal import Refusal
from orchestrator.live.run import LiveRun
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.command_hints import typed
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from orchestrator.verification.dry_run import rehearse
from paxos.storage.segment_names import PREPARED, segment_name
from tests.support.web.disks import compare_with_disks

FIVE = ("n1", "n2", "n3", "n4", "n5")
LOST = Absence("lost", "its disk is lost")


@pytest.fixture
def disks(tmp_path):
    """The folder of three formatted disks."""
    where = LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3)).disks
    make_ready(*where)
    return where[0]


@pytest.fixture
def lab(tmp_path, monkeypatch, capsys):
    """A function that runs a command, checks its exit code and returns its output as one line."""
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))

    def call(*words, code=0, nodes="3"):
        ended = 0
        try:
            run([*words, "--world", "local", "--nodes", nodes])
        except SystemExit as exit_:
            ended = exit_.code
        said = " ".join(" ".join(capsys.readouterr()).split())
        assert ended == code, said
        assert "Traceback" not in said
        return said

    return call


def _flip(disk):
    file = disk / segment_name(1)
    file.write_bytes(file.read_bytes().replace(b"format", b"gormat", 1))


def test_records_that_the_web_ui_shows_as_synced_are_on_the_real_disks(lab, tmp_path):
    lab("scenario", "power-loss", "-q", nodes="5")
    log = (tmp_path / "logs" / "latest" / "events.jsonl").read_text()
    lines = [json.loads(row) for row in log.splitlines()]
    seen = compare_with_disks(
        lines, directories(LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 5)))
    )
    assert {"synced row", "survived row", "lost row", "power_lost", "read back"} <= set(+seen)


@pytest.mark.parametrize(("power", "status"), [(False, "survived"), (True, "lost")])
def test_the_web_ui_shows_whether_an_unsynced_slot_survived(tmp_path, power, status):
    paths = LabPaths(tmp_path)
    with contextlib.closing(
        LocalCluster(paths, ClusterSpec("local", 3, protocol="multi"))
    ) as cluster:
        cluster.open()
        live = LiveRun(paths, cluster, Clients(cluster), Bells(), hurts_disks=False)
        with contextlib.closing(live.live.feed):
            live.command({"put": {"name": "first", "at": "n1", "key": "a", "value": "1"}})
            live.wait({"await": "first"})
            live.wait({"applied": {"by": "all"}})
            failpoint = {"node": "n3", "point": "before_sync", "kind": "accept", "power": power}
            live.command({"failpoint": failpoint})
            live.command({"put": {"at": "n1", "key": "b", "value": "2"}})
            live.wait({"exits": "n3"})
            live.command({"start": "n3"})
            live.end()
    log = (tmp_path / "logs" / "latest" / "events.jsonl").read_text()
    seen = compare_with_disks([json.loads(row) for row in log.splitlines()], directories(cluster))
    assert {f"{status} row", "read back"} <= set(+seen)


def _swap(disk):
    earlier = LocalCluster(LabPaths(disk.parent / "earlier"), ClusterSpec("local", 3)).disks
    make_ready(*earlier)
    shutil.rmtree(disk)
    (earlier[0] / disk.name).rename(disk)


def _segments(disk):
    return {file.name: file.read_bytes() for file in disk.glob("segment*")}


@pytest.mark.parametrize(
    ("hurt", "cause"), [(_flip, "damaged"), (shutil.rmtree, "lost"), (_swap, "foreign")]
)
def test_majority_runs_while_a_node_is_out_until_it_is_recovered(lab, disks, tmp_path, hurt, cause):
    hurt(disks / "n3")
    old = _segments(disks / "n3")
    (out,) = json.loads(lab("status", "--json"))["out"]
    assert (out["node"], out["cause"]) == ("n3", cause)
    for said in (lab("status"), lab("scenario", "sizes", "-q")):
        assert out["reason"] in said
        assert out["next"] in said
    assert (disks / "n3.log").read_bytes() == b""
    assert "learned by 2 of 3" in lab("state")
    assert "n3 would refuse to start" in lab("state", "--records", "n3")
    assert json.loads(lab("state", "--records", "n1", "--json"))["can_start"]
    assert ("another cluster" in lab("state")) == (cause == "foreign")
    assert "n1" in lab("logs", "--no-follow")
    said = lab("recover", "n3")
    assert "never votes again" in said
    assert "tolerates no more failures." in said
    assert ("n3/aside-1" if old else "Nothing was left") in said
    assert _segments(disks / "n3" / "aside-1") == old
    assert "n3 never votes" in lab("scenario", "sizes", "-q")
    latest = tmp_path / "logs" / "latest"
    settings = json.loads((latest / "run.json").read_bytes())["settings"]
    assert [node.get("votes") for node in settings.values()] == [None, None, False]
    events = map(json.loads, (latest / "events.jsonl").read_bytes().splitlines())
    assert [event["settings"] for event in events if event["event"] == "run_started"] == [settings]


def test_interrupted_format_is_completed(lab, disks):
    (disks / "n3" / segment_name(1)).rename(disks / "n3" / PREPARED)
    assert "finishes formatting it" in lab("status")
    assert "was never used" in lab("recover", "n3", code=2)
    assert "is unavailable" not in lab("scenario", "sizes", "-q")


def test_fewer_voters_than_a_quorum_is_reported_at_once(lab, disks):
    _flip(disks / "n3")
    lab("recover", "n3")
    _flip(disks / "n2")
    assert not json.loads(lab("status", "--json"))["can_choose"]
    assert "make recover" not in lab("status")
    assert "needs n2, which is unavailable, and the vote of n3" in lab("scenario", "sizes", code=2)
    assert "cannot recover n2" in lab("recover", "n2", code=2)
    _flip(disks / "n1")
    assert "needs 2 healthy disks" in lab("scenario", "sizes", code=2)


def test_recover_rejects_a_healthy_disk_an_unknown_node_and_disks_in_use(lab, disks, tmp_path):
    assert "is healthy" in lab("recover", "n3", code=2)
    assert "has n1 to n3" in lab("recover", "n4", code=2)
    _flip(disks / "n3")
    with contextlib.closing(LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3))) as other:
        other.own()
        assert "another run uses" in lab("recover", "n3", code=2)
    assert not list(disks.glob("*/aside*"))


@pytest.mark.parametrize(
    ("place", "text"),
    [
        ("state/local/3/n3.log.old", '{"v":1,"node":"n3","incarnation":41,"se'),
        ("state/local/3/n1.log", '{"node":"n1","incarnation":77,"cause":"n3/41/5"}'),
        ("logs/.half-written/events.jsonl", '{"of":"n3","incarnation_read":41,'),
    ],
)
def test_the_new_incarnation_is_above_that_of_any_log(lab, disks, tmp_path, place, text):
    """Otherwise two events would have the same ID."""
    shutil.rmtree(disks / "n3")
    (tmp_path / place).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / place).write_text(text, encoding="utf-8")
    assert "as incarnation 42" in lab("recover", "n3")
    assert read_directory(disks / "n3")["incarnation"] == 41


def test_an_incarnation_is_found_wherever_a_log_is_cut_into_chunks():
    """A proposed value cannot exhaust the incarnation numbers."""
    log = b'{"cause":"n3/123/4","value":"n3/9999999999/1","message":"n33/500/1"}'
    assert {highest_in("n3", [log[:cut], log[cut:]]) for cut in range(len(log))} == {123}


@pytest.mark.parametrize("disk", ["546882af", "23456789"])
def test_disk_in_a_session_is_not_taken_for_an_incarnation(disk):
    log = f'{{"cause":"n3/2/4","session":"n3/{disk}/1"}}'.encode()
    assert highest_in("n3", [log]) == 2


@pytest.mark.parametrize(
    ("name", "out", "non_voting", "lack"),
    [
        ("basic", ["n3"], ["n4"], None),
        ("basic", ["n1"], [], "n1, which is unavailable"),
        ("basic", ["n5"], ["n2"], "the vote of n2, whose disk was replaced"),
        # No step commands n3: it is the third of those that are left.
        ("crash-minority", [], ["n3"], "the vote of n3, whose disk was replaced"),
        ("crash-minority", [], ["n5"], None),
        ("partition", ["n2"], [], "n2, which is unavailable"),
    ],
)
def test_preflight_names_the_nodes_that_a_scenario_needs(name, out, non_voting, lack):
    membership = Membership("local", FIVE, dict.fromkeys(out, LOST), tuple(non_voting))
    refused = pytest.raises(
        NodesUnavailable, match=rf"needs {lack}\. .*--world sim.*make clean NODES=5"
    )
    with refused if lack else contextlib.nullcontext():
        cast(read_scenario(find_scenario(name)), membership, rehearse)


def test_series_skips_and_reports_scenarios_that_cannot_run(lab, tmp_path, monkeypatch):
    where = LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 5)).disks
    make_ready(*where)
    _flip(where[0] / "n3")
    monkeypatch.setattr(
        "orchestrator.scenarios.catalog.scenario_names", lambda: ["partition", "basic"]
    )
    said = lab("scenarios", "--json", code=2, nodes="5")
    assert "Skipped: partition needs n3" in said
    assert "1 of 2 scenarios were skipped" in said
    assert "(without n3)" in said


def test_a_live_run_goes_on_without_a_node_and_does_not_start_it(disks, tmp_path):
    _swap(disks / "n3")
    with contextlib.closing(LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3))) as cluster:
        cluster.open()
        live = LiveRun(LabPaths(tmp_path), cluster, Clients(cluster), Bells(), hurts_disks=False)
        with contextlib.closing(live.live.feed):
            assert live.state()["down"] == ["n3"]
            with pytest.raises(Refusal, match=r"n3 is unavailable.*make recover"):
                live.command({"start": "n3"})
            live.command({"restart": "all"})
            live.command({"propose": {"at": "n1", "value": "apple"}})
            assert not live._record.operations.await_all(("apple",), 60)
            live.command({"isolate": "n1"})
            ended = live.end()
    assert (ended["verdict"], ended["is_undone"]) == ("ok", True)
    assert (disks / "n3.log").read_bytes() == b""


def test_recover_step_is_referred_to_the_simulator(lab, tmp_path):
    """Real nodes are recovered between runs."""
    text = find_scenario("disk-faults").read_text(encoding="utf-8")
    file = tmp_path / "own.yaml"
    file.write_text(text.replace("fault: lose", "fault: recover"), encoding="utf-8")
    assert "only the simulator can recover" in lab("scenario", str(file), code=2, nodes="5")


def test_installed_recover_hint_passes_the_node_as_an_argument():
    assert (
        typed("`make recover NODE=n3 NODES=5`", installed=True)
        == "`paxos-lab recover n3 --nodes 5`"
    )


@pytest.mark.parametrize("hindrance", ["full", "not writable"])
def test_node_with_an_unwritable_disk_stays_out_and_keeps_its_vote(
    lab, disks, monkeypatch, hindrance
):
    """No data is lost, so the message suggests nothing destructive."""
    hindered = {disks / "n3"}
    if hindrance == "full":
        monkeypatch.setattr(shutil, "disk_usage", lambda p: (1, 1, 0 if p in hindered else 2**30))
    else:
        monkeypatch.setattr(os, "access", lambda path, _mode: path not in hindered)
    assert f"n3 is unavailable: its disk is {hindrance}." in lab("scenario", "sizes", "-q")
    assert "has lost nothing" in lab("recover", "n3", code=2)
    hindered.add(disks / "n2")
    assert "clean" not in lab("scenario", "sizes", "-q", code=2)


def test_editor_backup_file_does_not_cost_a_vote(lab, disks):
    """The file might be the newest segment, so it is rejected, but the easy fix is named first."""
    shutil.copy(disks / "n3" / segment_name(1), disks / "n3" / f"{segment_name(1)}~")
    assert "moving it away is enough" in lab("status")
