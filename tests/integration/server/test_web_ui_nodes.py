"""The nodes that the web UI has started: their daemon, and how the CLI shows them."""

import contextlib
import json
import os
import signal

import pytest

from node.state.formatting import make_ready
from orchestrator.admin.live_client import run_owners
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.utils.paths import LabPaths
from paxos.variants.multi import VARIANTS
from tests.support.terminal import UP, terminal
from tests.support.web.server import Listener, lab_web, live_run

__all__ = ["terminal"]

WEB = "--world", "local", "--nodes", "3"


def outputs(terminal, words):
    """Run a command that must succeed, and return its standard output and standard error."""
    process = terminal.begin(words)
    out, err = process.communicate(timeout=240)
    assert process.returncode == 0, err
    return out, " ".join(err.split())


@pytest.mark.cold
def test_killed_daemon_ends_the_stream_and_a_new_run_can_start(tmp_path):
    with lab_web(tmp_path, *WEB) as (site, server):
        assert site.post("live/begin", {})[0] == 200
        (daemon,) = run_owners(LabPaths(tmp_path))
        assert daemon.process != server.pid
        with Listener(site) as stream:
            os.kill(daemon.process, signal.SIGKILL)
            assert "ended" not in [message.event for message in stream]
        state = site.live()
        assert (state["run"], state["state"], state["available"]) == (None, "none", True)
        assert site.get("live/events")[0] == 409
        assert site.post("live/commands", {"kill": "n1"})[0] == 409
        with live_run(site) as run:
            site.command(kill="n1")
        # A tab that was hidden still gets the whole run.
        with Listener(site) as stream:
            first, *_, last = (message for message in stream if message.event != "live")
        assert (first.cursor, last.content["run"]) == (len(first.lines), run)


@pytest.mark.cold
def test_killed_server_leaves_a_saved_run_and_no_daemon(tmp_path):
    with lab_web(tmp_path, *WEB) as (site, server):
        run = site.post("live/begin", {})[1]["run"]
        site.command(pause="n1")
        server.kill()
        # The daemon shares the server's standard error, so this also waits for the daemon.
        assert server.communicate(timeout=240)[1] == ""
    assert run_owners(LabPaths(tmp_path)) == []
    assert (tmp_path / "logs" / run / "verdict.json").exists()


def test_commands_show_the_nodes_of_the_web_ui_and_not_older_disks(terminal):
    older = terminal.home / "state/local/3"
    make_ready(older, "paxos-lab-local-3", (1, 2, 3))
    with lab_web(terminal.home, *WEB) as (site, _), live_run(site) as run:
        terminal.done("propose n2 pear")
        cut = terminal.done("cut n1 n3")
        terminal.done("heal")
        site.command(kill="n3")

        status = terminal.json("status")
        assert (status["run"], status["standing"]) == (run, ["n3 is down"])
        assert status["cluster"] == "paxos-lab-local-3-throwaway"
        assert [node["condition"] for node in status["nodes"]] == ["running", "running", "exited"]

        (instance,) = terminal.json("state")["instances"]
        for place in ("disk", "memory"):
            assert instance["nodes"]["n2"][place]["accepted"]["value"] == "pear"
        assert "pear" in terminal.done("state --records n2")

        log = terminal.done("logs --no-follow --last 500")
        assert "pear" in log
        assert cut in log

    state, notice = outputs(terminal, "state --json")
    assert json.loads(state)["nodes"][0]["disk"] == str(older / "n1")
    assert "3-correct-live" in notice


def test_offer_warns_of_throwaway_disks_and_status_advises_a_command_for_those_nodes(terminal):
    with lab_web(terminal.home, *WEB) as (site, _):
        assert "throwaway" in site.live()["why"]
        with live_run(site):
            terminal.done("propose n1 apple")
            site.command(kill="n3")
            terminal.done("disk-fault n3 lose")
            (absent,) = terminal.json("status")["out"]
            assert absent["next"] == "make down WORLD=local NODES=3"
            # The exit code reports that n3 stays down.
            terminal.done("down --world local --nodes 3", 1)
            assert site.live()["run"] is None


@pytest.mark.parametrize("protocol", ["single", "multi"])
def test_logs_leave_out_an_earlier_cluster_whose_disks_were_erased(terminal, protocol):
    with lab_web(terminal.home, *WEB, "--protocol", protocol) as (site, _):
        with live_run(site):
            pass
        with live_run(site):
            site.command(kill="n1")
            site.command(start="n1")
            log, _ = outputs(terminal, "logs --no-follow --last 5000 --json")
    events = [json.loads(line) for line in log.splitlines()]
    starts = [(event["node"], event["incarnation"]) for event in events if event["seq"] == 1]
    assert sorted(starts) == [("n1", 1), ("n1", 2), ("n2", 1), ("n3", 1)]


def test_broken_variant_of_the_web_ui_comes_before_the_current_cluster(terminal):
    terminal.done(UP)
    with lab_web(terminal.home, "--world", "local", "--nodes", "5") as (site, _):
        variant = next(iter(VARIANTS))
        assert site.post("live/begin", {"protocol": "multi", "variant": variant})[0] == 200
        state, notice = outputs(terminal, "status --json")
        assert json.loads(state)["cluster"] == "paxos-lab-local-5-unsafe"
        assert "3 local processes" in notice
        assert variant in terminal.done("state")
        assert terminal.json("status --nodes 3")["cluster"] == "paxos-lab-local-3"
        assert site.post("live/end", {})[0] == 200


@pytest.mark.parametrize(
    ("disks", "suffix"), [(DiskUse.BORROWED, "unsafe"), (DiskUse.THROWAWAY, "throwaway")]
)
def test_throwaway_disks_of_1_0_0_keep_their_name_until_they_are_erased(tmp_path, disks, suffix):
    make_ready(tmp_path / "state/local/3-correct-live", "paxos-lab-local-3-unsafe", (1, 2, 3))
    cluster = LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3, disks=disks))
    with contextlib.closing(cluster):
        assert cluster.disks[1] == "paxos-lab-local-3-unsafe"
        cluster.open()
        assert cluster.membership.present == cluster.members
        assert cluster.read_disk("n1")["cluster"] == f"paxos-lab-local-3-{suffix}"
