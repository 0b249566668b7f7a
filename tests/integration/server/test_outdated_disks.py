"""Commands on a local cluster in which a disk is an older copy, and the ways out."""

import shutil

import pytest

from tests.support.terminal import UP, terminal_in

UP_MULTI = f"{UP} --protocol multi"


@pytest.fixture
def terminal(tmp_path):
    with terminal_in(tmp_path) as terminal:
        yield terminal


def restore(copy, disk):
    shutil.rmtree(disk)
    shutil.copytree(copy, disk)


def give_n2_an_older_disk(terminal, up, write):
    """Leave n2 down in a live run. Its latest disk is kept in ``latest``."""
    terminal.done(up)
    (disk,) = terminal.home.glob("state/local/*/n2")
    terminal.done("stop n2")
    shutil.copytree(disk, terminal.home / "older")
    for words in ("start n2", write, "stop n2"):
        terminal.done(words)
    shutil.copytree(disk, terminal.home / "latest")
    restore(terminal.home / "older", disk)
    return disk


def causes(terminal):
    return {absence["node"]: absence["cause"] for absence in terminal.json("status")["out"]}


def test_node_is_refused_until_its_latest_disk_is_back(terminal):
    disk = give_n2_an_older_disk(terminal, UP, "propose n1 apple")
    terminal.done("start n2", 2)
    assert causes(terminal) == {"n2": "outdated"}
    restore(terminal.home / "latest", disk)
    terminal.done("start n2")
    assert terminal.down()["verdict"] == "ok"


def test_up_and_scenarios_leave_the_node_out_until_the_user_allows_it(terminal):
    give_n2_an_older_disk(terminal, UP, "propose n1 apple")
    terminal.done("down", 1)
    terminal.done("scenario sizes --world local --nodes 3")
    terminal.done(UP)
    assert causes(terminal) == {"n2": "outdated"}
    terminal.done("start n2", 2)
    assert "n2" in terminal.done(f"{UP} --unsafe-older-disk")
    assert terminal.json("status")["voters"] == ["n1", "n2", "n3"]


def test_recover_brings_the_node_back_without_its_vote(terminal):
    give_n2_an_older_disk(terminal, UP, "propose n1 apple")
    terminal.done("recover n2")
    status = terminal.json("status")
    assert (status["out"], status["never_vote"]) == ([], ["n2"])


@pytest.mark.parametrize("restarts_cluster", [False, True])
def test_replace_gives_the_node_its_vote_back(terminal, restarts_cluster):
    give_n2_an_older_disk(terminal, UP_MULTI, "put fruit apple")
    if restarts_cluster:
        terminal.done("down", 1)
        terminal.done(UP_MULTI)
    terminal.done("start n2", 2)
    terminal.done("replace n2")
    terminal.done("kill n1")
    assert terminal.answer("get fruit --at n2")["value"] == "apple"
    assert terminal.down()["verdict"] == "ok"
