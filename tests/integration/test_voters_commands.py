"""``add`` and ``remove`` on local processes, and what the other commands then report."""

import re
import shutil

import pytest

from tests.support.multi.etcdctl import etcdctl, needs_etcdctl
from tests.support.paths import ROOT
from tests.support.terminal import latest_verdict, terminal_in

UP = "up --world local --protocol multi"


@pytest.fixture
def terminal(tmp_path):
    with terminal_in(tmp_path) as new_terminal:
        yield new_terminal


def commands_under(heading):
    """Return the arguments of each command in the shell blocks of a section of the guide."""
    guide = (ROOT / "docs/how-to/manage-disks-and-voters.md").read_text("utf-8")
    text = guide.split(f"# {heading}\n")[1].split("\n#")[0]
    lines = "".join(re.findall(r"(?s)```sh\n(.*?)```", text)).splitlines()
    assert all(line.startswith("paxos-lab ") for line in lines)
    return [line.removeprefix("paxos-lab ") for line in lines]


def test_commands_of_the_demonstration_work_as_written(terminal):
    *live, broken = commands_under("Why the log must decide")
    for command in live:
        terminal.done(command)
    assert latest_verdict(terminal.home)["verdict"] == "ok"
    assert terminal.json("state")["store"]["entries"][0]["value"] == "pear"
    terminal.done(broken, 1)
    assert latest_verdict(terminal.home)["verdict"] == "violated"


@needs_etcdctl
def test_commands_count_only_the_voters(terminal):
    terminal.done(UP)
    # A client's key with this name must not be taken for the checkpoint's field.
    terminal.done("put voters n5")
    remove, _, add = commands_under("Change the voters")
    assert terminal.answer(remove)["spares"] == ["n4", "n5"]
    status = terminal.json("status")
    assert (status["voters"], status["spares"]) == (["n1", "n2", "n3"], ["n4", "n5"])
    assert status["quorum"] == 2

    port = terminal.port_base + 4
    etcdctl(port, "get", "voters")
    marks = [row.rpartition(", ")[2] for row in etcdctl(port, "member", "list")]
    assert marks == ["false", "false", "false", "true", "true"]
    assert etcdctl(port, "endpoint", "status")[0].split(", ")[5] == "true"

    assert "still a spare" in terminal.done("replace n4")
    terminal.done("kill n3 n5")
    for refused in ("remove n1 n2 n3", "remove n1", "add n5"):
        terminal.done(refused, 2)
    terminal.done("put fruit apple")
    state = terminal.json("state")
    last = state["slots"][-1]
    assert (sorted(last["accepted"]), state["spares"]) == (["n1", "n2"], ["n4", "n5"])
    assert "apple" in last["chosen"]
    assert terminal.down()["verdict"] == "ok"

    # Two of the five disks are left, and they are a majority of the voters.
    for node in ("n3", "n4", "n5"):
        shutil.rmtree(terminal.home / "state/local/5-multi" / node)
    terminal.done(UP)
    assert terminal.json("status")["can_choose"]
    terminal.done("replace n4")
    terminal.done("replace n5")
    assert terminal.answer(add)["spares"] == []
    assert terminal.answer("get fruit --at n5")["value"] == "apple"
    assert terminal.down()["verdict"] == "ok"
