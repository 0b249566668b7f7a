"""``status``, ``state`` and ``logs`` while a scenario runs on nodes of its own."""

import json
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import CliRunner

from node.state.formatting import make_ready
from orchestrator.admin.current import make_current, mark_borrowed
from orchestrator.admin.inspected_cluster import find
from orchestrator.admin.inspector import local_nodes
from orchestrator.backends.docker.throwaway import temporary_layout
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.spec import ClassesCode, ClusterSpec, DiskUse, VariantCode
from orchestrator.cli.main import app
from orchestrator.results.announcements import announcing
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from tests.support.terminal import ended, terminal

__all__ = ["terminal"]

STOPS_AFTER_A_KILL = """
version: 1
protocol: multi
title: A write, and a node that is down
predict: What is on the disks?
nodes: 3
settings: {election_timeout_ms: 120000}
steps:
  - put: {key: fruit, value: pear, at: n1}
  - applied: {}
  - {kill: n3, look: Look now.}
expectations: []
must_happen: [{fact: a leader was elected, lines: {event: leader_elected}}]
notice: The write is on every disk.
"""
ORDINARY = ClusterSpec("local", 3)
TEMPORARY = replace(ORDINARY, disks=DiskUse.TEMPORARY)
OWN_NODES = {
    "ordinary": ORDINARY,
    "multi": replace(TEMPORARY, protocol="multi", run_name="multi-log", pre_vote=False),
    "variant": replace(TEMPORARY, code=VariantCode("no-sync")),
    "classes": replace(TEMPORARY, code=ClassesCode(ClassesFile.of(Path("mine.py"), b""))),
    "manual": replace(TEMPORARY, manual=True),
    "quorums": replace(TEMPORARY, quorums=(1, 3)),
    "disk faults": replace(TEMPORARY, disk_faults=True, run_name="disk-faults"),
}


@pytest.fixture
def paths(terminal, monkeypatch):
    monkeypatch.setenv(HOME_VARIABLE, str(terminal.home))
    return LabPaths(terminal.home)


def running(paths, spec):
    return announcing(paths, read_scenario(find_scenario("basic")), "run", spec)


def shown(paths, protocol=None):
    return find(paths, None, None, protocol=protocol, is_read_only=True)[0]


def output(words):
    result = CliRunner().invoke(app, words.split(), catch_exceptions=False)
    assert result.exit_code == 0, result.output
    return result.stdout


@pytest.mark.usefixtures("paths")
def test_commands_show_the_nodes_of_a_multi_paxos_scenario(terminal):
    file = terminal.home / "stops.yaml"
    file.write_text(STOPS_AFTER_A_KILL, "utf-8")
    with terminal.begin(f"scenario '{file}' --step", stdin=subprocess.PIPE) as scenario:
        assert any("Look now." in line for line in scenario.stdout)
        status = json.loads(output("status --json"))
        assert status["protocol"] == "multi"
        assert [node["on_disk"]["accepted_slots"] for node in status["nodes"]] == [[1]] * 3
        assert "pear" in output("state")
        assert "pear" in output("state --records n3")
        assert "n3 killed" in output("logs --no-follow")
        ended(scenario)


@pytest.mark.parametrize("spec", OWN_NODES.values(), ids=OWN_NODES)
def test_nodes_of_a_scenario_come_before_stopped_disks_until_it_ends(paths, spec):
    make_ready(paths.state / "local/5", "paxos-lab-local-5", (1, 2, 3, 4, 5))
    with running(paths, spec):
        assert local_nodes(paths, shown(paths)).disks == LocalCluster(paths, spec).disks
        # `recover` must not change them.
        assert find(paths, None, None)[0].node_count == 5
    assert shown(paths).node_count == 5


@pytest.mark.parametrize("spec", [spec for spec in OWN_NODES.values() if spec.is_throwaway])
def test_temporary_containers_are_found_under_their_names(paths, spec):
    containers = replace(spec, world="docker")
    with running(paths, containers):
        assert temporary_layout(shown(paths).spec).project == temporary_layout(containers).project
    with pytest.raises(LabError, match="no running cluster"):
        shown(paths)


def test_current_cluster_comes_before_the_nodes_of_a_scenario(paths, capsys):
    make_current(paths, ORDINARY)
    with mark_borrowed(paths, ORDINARY), running(paths, ORDINARY):
        assert (shown(paths).scenario, capsys.readouterr().err) == ("", "")
        with running(paths, OWN_NODES["multi"]):
            assert shown(paths).spec == ORDINARY
            assert "--protocol multi" in " ".join(capsys.readouterr().err.split())
            assert shown(paths, "multi").scenario == "basic"
