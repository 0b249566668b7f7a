"""A live Multi-Paxos cluster of local processes, used through the CLI and the real etcdctl."""

import json
import re
import shutil

import pytest

from tests.support.multi.etcdctl import etcdctl, needs_etcdctl
from tests.support.terminal import UP, terminal

__all__ = ["terminal"]

UP_MULTI = f"{UP} --protocol multi"


def latest_verdict(terminal):
    """Return the verdict of the run that ended last."""
    return json.loads((terminal.home / "logs/latest/verdict.json").read_text())


@needs_etcdctl
def test_etcdctl_reads_its_write_after_the_leader_is_killed(terminal):
    base = terminal.port_base
    assert f"etcdctl --endpoints 127.0.0.1:{base + 1} put" in terminal.done(UP_MULTI)
    assert etcdctl(base + 1, "put", "fruit", "apple") == ["OK"]
    terminal.done("kill n1")
    assert etcdctl(base + 2, "get", "fruit") == ["fruit", "apple"]
    assert "'fruit' is 'apple' (revision 2" in terminal.done("get fruit")
    assert "Safety held. 3 client operations were checked" in terminal.done("down")


@needs_etcdctl
@pytest.mark.slow
def test_stale_read_that_only_etcdctl_sees_is_a_violation(terminal):
    base = terminal.port_base
    terminal.done(f"{UP_MULTI} --variant leader-reads-alone")
    etcdctl(base + 1, "put", "fruit", "apple")
    terminal.done("partition n1 n2,n3")
    etcdctl(base + 2, "put", "fruit", "pear")
    assert etcdctl(base + 1, "get", "fruit") == ["fruit", "apple"]
    assert "Safety was violated" in terminal.done("down", 1)
    rules = {one["rule"] for one in latest_verdict(terminal)["violations"]}
    assert rules
    assert rules <= {"L3", "linearizable"}


@pytest.mark.slow
def test_store_survives_down_and_up(terminal):
    terminal.done(UP_MULTI)
    terminal.done("configure --checkpoint-slot-count 3")
    assert "Set 'fruit' to 'apple' (revision 2" in terminal.done("put fruit apple --at n2")
    assert "Not changed: 'fruit' is 'apple'" in terminal.done("cas fruit plum pear", 1)
    assert "Set 'fruit' to 'pear'" in terminal.done("cas fruit apple pear")
    assert "revision 2" in terminal.done("retry put-1")
    assert "Not changed: 'fruit' is 'pear'" in terminal.done("cas fruit fig --absent", 1)
    assert "Nothing to delete" in terminal.done("delete nut")
    terminal.done("applied")
    assert terminal.json("status")["leader"] in {"n1", "n2", "n3"}
    assert re.search(r"Leader: n\d.* in n\d's memory.*'fruit' 'pear'", terminal.done("state"))
    terminal.done("down")
    terminal.done(f"scenario '{terminal.home}/logs/latest/scenario.yaml' --world sim --seed 1")

    disks = terminal.home / "state/local/3-multi"
    assert any("pear" in path.read_text() for path in disks.glob("n*/segment-*"))
    store = terminal.json("state")["store"]
    assert (store["from"], store["revision"]) == ("disks", 3)
    assert [(one["key"], one["value"]) for one in store["entries"]] == [("fruit", "pear")]
    assert "on disk" in terminal.done("status")
    assert "slot" in terminal.done("logs --no-follow")

    terminal.done(UP_MULTI)
    assert terminal.json("get fruit")["answers"][0]["value"] == "pear"
    assert "Deleted 'fruit' (revision 4" in terminal.done("delete fruit")
    assert "Safety held" in terminal.done("down")
    terminal.done("clean --force --nodes 3")
    assert not disks.exists()


@pytest.mark.slow
def test_each_protocol_refuses_the_commands_and_disks_of_the_other(terminal):
    terminal.done(UP)
    for words in ("put a b", "get a", "delete a", "cas a b c", "workload", "applied"):
        assert "needs Multi-Paxos" in terminal.done(words, 2)
    assert "--slot does not apply" in terminal.done("hold x --slot 1", 2)
    assert "already running single-decree Paxos" in terminal.done(UP_MULTI, 2)
    terminal.done("down")

    terminal.done(UP_MULTI)
    for words in ("propose n1 a", "learned", "measure row n1 1"):
        assert "is for single-decree Paxos" in terminal.done(words, 2)
    assert "--instance does not apply" in terminal.done("hold x --instance a", 2)
    assert "does not support Multi-Paxos" in terminal.done("recover n1", 2)
    assert "stop them with `make down`" in terminal.done(UP, 2)
    terminal.done("put a b")
    terminal.done("down")
    assert "does not support Multi-Paxos" in terminal.done("whatif latest --at n1/1/1", 2)
    assert "add --protocol multi" in terminal.done("state")
    assert terminal.json("state --protocol multi")["store"]["key_count"] == 1

    local = terminal.home / "state/local"
    shutil.rmtree(local / "3-multi")
    shutil.copytree(local / "3", local / "3-multi")
    assert "its disk is for single-decree Paxos" in terminal.done(UP_MULTI, 2)


@pytest.mark.parametrize(
    ("words", "error"),
    [
        ("explore --protocol multi", "explore does not support Multi-Paxos"),
        ("try --protocol multi", "try does not support Multi-Paxos"),
        ("kill n1 --protocol multi", "determines the protocol"),
        (f"{UP_MULTI} --variant nothing", "there is no Multi-Paxos variant 'nothing'"),
        (f"{UP} --variant no-sessions", "needs --protocol multi"),
        ("scenario basic --variant no-sessions", "is a variant of Multi-Paxos"),
        ("state --protocol multi", "found no Multi-Paxos cluster"),
    ],
)
def test_wrong_protocol_or_variant_is_explained(terminal, words, error):
    assert error in terminal.done(words, 2)


@pytest.mark.slow
def test_long_run_is_split_into_parts_without_false_violations(terminal, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_PART_EVENTS", "300")
    terminal.done(UP_MULTI)
    terminal.done("configure --checkpoint-slot-count 10")
    terminal.done("workload --operations 150 --name first --background")
    terminal.done("kill n1")
    assert "150 requests" in terminal.done("await first --limit-s 120")
    terminal.done("start n1")
    assert "40 ok" in terminal.done("workload")
    assert re.search(r"saved in \d+ parts.* Safety held", terminal.done("down"))


@pytest.mark.slow
def test_manual_delivery_and_disk_faults(terminal):
    terminal.done(f"{UP_MULTI} --manual")
    assert "prepare 1.n1 for slot 1 from n1 to n3" in terminal.done("put fruit apple --at n1")
    assert "waiting messages: prepare" in terminal.done("deliver accept n1 n2", 2)
    for request, reply in (("prepare", "promise"), ("accept", "accepted")):
        for node in ("n2", "n3"):
            terminal.done(f"deliver {request} n1 {node} --ballot 1.n1")
            terminal.done(f"deliver {reply} {node} n1 --slot 1")
    assert "Set 'fruit' to 'apple'" in terminal.done("await put-1")
    terminal.done("get fruit --at n2")
    assert "prepare 2.n2" in terminal.done("fire n2 election")
    terminal.done("kill n3")
    terminal.done("disk-fault n3 corrupt")
    assert "n3 refuses its disk" in terminal.done("refuses n3")
    assert "Safety held" in terminal.done("down", 1)


@pytest.mark.slow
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
    assert [one["key"] for one in terminal.json("state")["store"]["entries"]] == ["mine"]
