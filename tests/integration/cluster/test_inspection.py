"""Read-only inspection of local nodes with ``state``, ``status`` and ``logs``; also ``clean``."""

import contextlib
import io
import json
import os
import re
from pathlib import Path

import pytest
from rich.console import Console

from node.wire import control_pb2
from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.logs import Printer, _follow_files
from orchestrator.admin.state import read_cluster, show_state
from orchestrator.admin.status import read_status, rule_in_words
from orchestrator.backends.docker.teardown import everything, remove
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import PROJECT_VARIABLE
from orchestrator.cli.main import app
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from paxos import storage
from paxos.events import Event, decode, encode
from tests.support.web.server import recorded

FOUND = FoundCluster(ClusterSpec("local", 3))


@pytest.fixture(scope="module")
def paths(tmp_path_factory: pytest.TempPathFactory) -> LabPaths:
    """Create a home with the disks of three stopped nodes that have chosen a value."""
    home = LabPaths(tmp_path_factory.mktemp("home"))
    cluster = LocalCluster(home, ClusterSpec("local", 3))
    with contextlib.closing(cluster), contextlib.closing(Clients(cluster)) as clients:
        cluster.open()
        repair_cluster(cluster, clients)
        assert clients.propose("n1", 1, "apple", 20_000, None).outcome == "ok"
        # While the nodes run, only their run can query them.
        assert {node.condition for node in read_cluster(home, FOUND).nodes} == {"in a run"}
        with pytest.raises(LabError, match="a run uses"):
            remove(home, [3], everything(home, [3], engine=False, images=False), print)
    return home


def test_state_shows_the_disks_of_stopped_nodes(paths: LabPaths) -> None:
    state = read_cluster(paths, FOUND)
    accepted = {node.node: node.disk[1]["accepted"] for node in state.nodes if 1 in node.disk}
    assert [vote["value"] for vote in accepted.values() if vote].count("apple") >= 2
    assert [node.memory for node in state.nodes] == [None] * 3
    out = Console(file=io.StringIO(), width=80)
    show_state(out, state, [1])
    assert isinstance(out.file, io.StringIO)
    output = " ".join(out.file.getvalue().split())
    assert "n1, n2, n3: no process; memory is gone" in output
    assert re.search(rf"n1 .*{re.escape(accepted['n1']['ballot'])} .*'apple'", output)
    assert output.count("round: ") == 1


def test_state_reads_each_disk_once(paths, monkeypatch):
    reads, read = [], storage.read_storage
    monkeypatch.setattr(storage, "read_storage", lambda disk: reads.append(str(disk)) or read(disk))
    read_cluster(paths, FOUND)
    assert [Path(place).name for place in reads] == ["n1", "n2", "n3"]


def test_state_flags_different_learned_values_even_in_an_instance_that_it_does_not_list(paths):
    state = read_cluster(paths, FOUND)
    assert state.as_json([1])["disagreements"] == []
    for node, value in zip(state.nodes, ("apple", "pear", "apple"), strict=True):
        node.disk[7] = {"learned": {"value": value}}
    learned = [{"value": "apple", "nodes": ["n1", "n3"]}, {"value": "pear", "nodes": ["n2"]}]
    assert state.as_json([1])["disagreements"] == [{"instance": 7, "learned": learned}]
    out = Console(file=io.StringIO(), width=80)
    show_state(out, state, [1])
    assert "instance 7: n1 n3 learned 'apple'; n2 learned 'pear'." in out.file.getvalue()


def test_state_names_the_owner_of_a_directory_that_a_node_may_not_write(paths, monkeypatch):
    user = os.geteuid() + 1
    monkeypatch.setattr(os, "geteuid", lambda: user)
    monkeypatch.setattr(os, "access", lambda path, mode: mode != os.W_OK or Path(path).name != "n2")
    remarks = [node.remark for node in read_cluster(paths, FOUND).nodes]
    assert [f"chown -R {user} " in remark for remark in remarks] == [False, True, False]


def test_status_of_stopped_local_nodes_is_read_from_disk(paths: LabPaths) -> None:
    nodes = read_status(paths, FOUND)["nodes"]
    assert [node["condition"] for node in nodes] == ["no process"] * 3
    assert [node["incarnation"] for node in nodes] == [1] * 3
    assert max(node["highest_instance"] for node in nodes) == 1


def test_logs_of_local_nodes_are_merged(
    paths: LabPaths, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv(HOME_VARIABLE, str(paths.home))
    words = ["logs", "--world", "local", "--no-follow", "--last", "30"]
    app.main([*words, "--json"], standalone_mode=False)
    events = [decode(row.encode()) for row in capsys.readouterr().out.splitlines()]
    assert len(events) == 30
    ends = {event["node"]: event["event"] for event in events}
    assert ends == dict.fromkeys(["n1", "n2", "n3"], "node_stopped")
    app.main(words, standalone_mode=False)
    assert capsys.readouterr().out.count("stops") == 3


def test_partly_written_event_is_delivered_once_and_complete(tmp_path: Path) -> None:
    path = tmp_path / "state" / "local" / "3" / "n1.log"
    path.parent.mkdir(parents=True)
    own = (event for event in recorded("local-partition") if event["node"] == "n1")
    first, second = encode(next(own)), encode(next(own))
    path.write_bytes(first + second[:30])
    came: list[Event] = []
    with _follow_files(LabPaths(tmp_path), FOUND, came.extend, 10) as follower:
        with path.open("ab") as file:
            file.write(second[30:])
        assert follower.drain("n1", 20)
    assert came == [decode(first), decode(second)]


def test_clean_without_an_engine_removes_local_state_alone(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "state" / "local" / "5" / "n1").mkdir(parents=True)
    (tmp_path / "state" / "notes").mkdir()
    (tmp_path / "logs" / "run").mkdir(parents=True)
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setenv(PROJECT_VARIABLE, "nobodys")
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
    app.main(["clean", "--force"], standalone_mode=False)
    out = capsys.readouterr().out
    assert "No Docker engine answers" in out
    assert "1 folder:" in out
    assert not (tmp_path / "state" / "local" / "5").exists()
    assert (tmp_path / "state" / "notes").is_dir()
    assert (tmp_path / "logs" / "run").is_dir()


def test_unanswered_clean_prompt_suggests_force(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Under make, the error names the make setting."""
    monkeypatch.setenv("PAXOS_LAB_FROM_MAKE", "1")
    (tmp_path / "state" / "local" / "5" / "n1").mkdir(parents=True)
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
    monkeypatch.setattr("sys.stdin", io.StringIO())
    with pytest.raises(LabError, match="the confirmation prompt got no answer; use FORCE=1"):
        app.main(["clean"], standalone_mode=False)
    assert (tmp_path / "state" / "local" / "5").is_dir()


@pytest.mark.parametrize(
    ("rule", "words"),
    [
        (
            control_pb2.GateRule(action=control_pb2.GateRule.HOLD, kinds=["accept"], source=1),
            "hold accept from n1",
        ),
        (
            control_pb2.GateRule(action=control_pb2.GateRule.DROP, percent=20),
            "drop 20 % of everything",
        ),
        (
            control_pb2.GateRule(
                action=control_pb2.GateRule.DELAY,
                kinds=["learn", "learned"],
                to=5,
                delay_ms=10,
                delay_most_ms=30,
                first_instance=4,
                last_instance=4,
            ),
            "delay learn and learned to n5 by 10 to 30 ms of instance 4",
        ),
    ],
)
def test_message_filter_rule_is_described_in_words(rule: control_pb2.GateRule, words: str) -> None:
    assert rule_in_words(rule) == words


def make_event(node: str, seq: int, at_ns: int) -> Event:
    """Build an event that ``logs`` prints."""
    return {
        "v": 1,
        "node": node,
        "incarnation": 1,
        "seq": seq,
        "at_ns": at_ns,
        "event": "node_stopped",
        "reason": "received SIGTERM",
    }


def test_events_of_several_nodes_are_printed_in_time_order(
    capsys: pytest.CaptureFixture[str],
) -> None:
    printer = Printer(Console(), 0, raw=True)
    printer.put([make_event("n1", 1, 10), make_event("n1", 2, 30)])
    printer.put([make_event("n2", 1, 20)])
    printer.print_all(2)
    rows = [json.loads(row) for row in capsys.readouterr().out.splitlines()]
    assert [(row["node"], row["seq"]) for row in rows] == [("n2", 1), ("n1", 2)]
