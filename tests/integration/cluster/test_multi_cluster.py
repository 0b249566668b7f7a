"""A live Multi-Paxos cluster of local processes, used through the CLI and the real etcdctl."""

import json
import re
import shutil

import pytest
from ruamel.yaml import YAML

from tests.support.multi.etcdctl import etcdctl, needs_etcdctl
from tests.support.terminal import UP, ended, terminal

__all__ = ["terminal"]

UP_MULTI = f"{UP} --protocol multi"


@needs_etcdctl
def test_stale_read_that_only_etcdctl_sees_is_a_violation(terminal):
    base = terminal.port_base
    terminal.done(f"{UP_MULTI} --variant leader-reads-alone")
    etcdctl(base + 1, "put", "fruit", "apple")
    terminal.done("partition n1 n2,n3")
    etcdctl(base + 2, "put", "fruit", "pear")
    assert etcdctl(base + 1, "get", "fruit") == ["fruit", "apple"]
    rules = {violation["rule"] for violation in terminal.down(1)["violations"]}
    assert rules
    assert rules <= {"L3", "linearizable"}


def test_leader_is_a_target_and_the_export_has_its_name(terminal):
    terminal.done(UP_MULTI)
    # The command waits, because there is no leader before the first request.
    isolation = terminal.begin("isolate leader")
    terminal.done("put fruit apple --at n3 --background")
    assert ended(isolation).startswith("n3 ")
    terminal.done("put fruit pear --at n1")
    leader = terminal.json("status")["leader"]
    assert leader != "n3"
    terminal.done("kill leader")
    assert f"{leader} is down" in terminal.json("status")["standing"]
    assert terminal.down()["verdict"] == "ok"
    steps = YAML(typ="safe").load(terminal.home / "logs/latest/scenario.yaml")["steps"]
    assert {"isolate": "n3"} in steps
    assert {"kill": [leader]} in steps


def test_store_survives_down_and_up(terminal):
    terminal.done(UP_MULTI)
    terminal.done("configure --checkpoint-slot-count 3")
    for words, code, expected in (
        ("put fruit apple --at n2", 0, {"status": "ok", "revision": 2}),
        ("cas fruit plum pear", 1, {"status": "mismatch", "value": "apple"}),
        ("cas fruit apple pear", 0, {"status": "ok", "revision": 3}),
        ("retry put-1", 0, {"status": "ok", "revision": 2}),
        ("cas fruit fig --absent", 1, {"status": "mismatch", "value": "pear"}),
        ("delete nut", 0, {"found": False, "revision": 3}),
    ):
        assert expected.items() <= terminal.answer(words, code).items(), words
    terminal.done("applied")
    assert terminal.json("status")["leader"] in {"n1", "n2", "n3"}
    assert re.search(r"Leader: n\d.* in n\d's memory.*'fruit' 'pear'", terminal.done("state"))
    terminal.done("down")
    terminal.done(f"scenario '{terminal.home}/logs/latest/scenario.yaml' --world sim --seed 1")

    disks = terminal.home / "state/local/3-multi"
    assert any("pear" in path.read_text() for path in disks.glob("n*/segment-*"))
    store = terminal.json("state")["store"]
    assert (store["from"], store["revision"]) == ("disks", 3)
    assert [(entry["key"], entry["value"]) for entry in store["entries"]] == [("fruit", "pear")]
    assert all("on_disk" in node for node in terminal.json("status")["nodes"])
    assert "slot" in terminal.done("logs --no-follow")

    terminal.done(UP_MULTI)
    assert terminal.json("get fruit")["answers"][0]["value"] == "pear"
    assert {"found": True, "revision": 4}.items() <= terminal.answer("delete fruit").items()
    assert terminal.down()["verdict"] == "ok"
    terminal.done("clean --force --nodes 3")
    assert not disks.exists()


def test_each_protocol_refuses_the_commands_and_disks_of_the_other(terminal):
    terminal.done(UP)
    for words in ("put a b", "get a", "delete a", "cas a b c", "workload", "applied"):
        assert "Multi-Paxos" in terminal.done(words, 2)
    for words in ("hold x --slot 1", UP_MULTI):
        assert "single-decree Paxos" in terminal.done(words, 2)
    terminal.done("down")

    terminal.done(UP_MULTI)
    for words in ("propose n1 a", "learned", "measure row n1 1"):
        assert "single-decree Paxos" in terminal.done(words, 2)
    for words in ("hold x --instance a", "recover n1", UP):
        assert "Multi-Paxos" in terminal.done(words, 2)
    terminal.done("put a b")
    terminal.done("down")
    assert "does not support Multi-Paxos" in terminal.done("whatif latest --at n1/1/1", 2)
    assert "--protocol multi" in terminal.done("state --world local")
    for words in ("state", "state --world local --protocol multi"):
        assert terminal.json(words)["store"]["key_count"] == 1

    local = terminal.home / "state/local"
    shutil.rmtree(local / "3-multi")
    shutil.copytree(local / "3", local / "3-multi")
    assert "its disk is for single-decree Paxos" in terminal.done(UP_MULTI, 2)


def test_long_run_is_split_into_parts_without_false_violations(terminal, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_PART_EVENTS", "300")
    terminal.done(UP_MULTI)
    terminal.done("configure --checkpoint-slot-count 10")
    terminal.done("workload --operations 150 --name first --background")
    terminal.done("kill n1")
    assert sum(terminal.answer("await first --limit-s 120")["outcomes"].values()) == 150
    terminal.done("start n1")
    assert terminal.answer("workload")["outcomes"] == {"ok": 40}
    terminal.done("down")
    parts = [json.loads(file.read_bytes()) for file in terminal.home.glob("logs/2*/verdict.json")]
    assert len(parts) > 1
    assert {part["verdict"] for part in parts} == {"ok"}


def test_manual_delivery_and_disk_faults(terminal):
    terminal.done(f"{UP_MULTI} --manual")
    assert "prepare 1.n1 for slot 1 from n1 to n3" in terminal.done("put fruit apple --at n1")
    assert "waiting messages: prepare" in terminal.done("deliver accept n1 n2", 2)
    for request, reply in (("prepare", "promise"), ("accept", "accepted")):
        for node in ("n2", "n3"):
            terminal.done(f"deliver {request} n1 {node} --ballot 1.n1")
            terminal.done(f"deliver {reply} {node} n1 --slot 1")
    assert terminal.answer("await put-1")["revision"] == 2
    terminal.done("get fruit --at n2")
    assert "prepare 2.n2" in terminal.done("fire n2 election")
    terminal.done("kill n3")
    terminal.done("disk-fault n3 corrupt")
    terminal.done("refuses n3")
    assert terminal.down(1)["verdict"] == "ok"


def test_scenario_leaves_a_running_cluster_alone(terminal):
    """Scenarios of both protocols use other disks and other ports."""
    terminal.done(UP_MULTI)
    terminal.done("put mine 1")
    run = terminal.json("status")["run"]
    file = terminal.home / "write.yaml"
    file.write_text("{protocol: multi, title: A, nodes: 3, steps: [put: {key: a, value: b}]}")
    terminal.done(f"scenario '{file}'")
    terminal.done("scenario sizes --nodes 3")
    assert terminal.json("status")["run"] == run
    assert [entry["key"] for entry in terminal.json("state")["store"]["entries"]] == ["mine"]


@pytest.mark.parametrize(
    "steps",
    [
        "put: {key: a, value: b}, kill: leader",
        "kill: n3, put: {key: a, value: b, at: n1, background: true}, kill: leader",
        "kill: n3, put: {key: a, value: b, at: n1, background: true}, pause: n1",
    ],
)
def test_wait_for_a_new_leader_ignores_an_election_that_is_logged_late(terminal, steps):
    file = terminal.home / "idle.yaml"
    file.write_text(
        "{protocol: multi, title: A, nodes: 3, "
        f"steps: [{steps}, "
        "{wait: {event: leader_elected}, new: true, limit_s: 1}]}"
    )
    terminal.done(f"scenario '{file}' --world local", 1)
    log = (terminal.home / "logs/latest/events.jsonl").read_text().splitlines()
    (end,) = (event for event in map(json.loads, log) if event["event"] == "run_finished")
    wait_number = len(YAML(typ="safe").load(file)["steps"])
    timed_out = f"step {wait_number}: waited 1 s, but the log still lacks leader_elected;"
    assert end["reason"].startswith(timed_out)
