"""The manual's shell blocks that copy or delete local disks, pasted as a user pastes them."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.paths import ROOT
from tests.support.terminal import latest_verdict, terminal_in
from tests.support.thorough import if_thorough

BASH = "bash --norc -i"
ZSH = pytest.param("zsh -f -i", marks=pytest.mark.needs("zsh"))
in_each_shell = pytest.mark.parametrize("shell", [BASH, ZSH])
UP = "up --world local --nodes 3"
WITHOUT_THE_COMMAND = "paxos-lab() { return 127; }\n"


def blocks_under(page, heading):
    """Return the shell blocks between a heading of a page and the next heading."""
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    section = text.split(f"# {heading}\n")[1].split("\n#")[0]
    return re.findall(r"(?s)```sh\n(.*?)```", section)


def paste(shell, text, folder, **variables):
    """Give text to an interactive shell, and return whether its last command succeeded."""
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    result = subprocess.run(
        shell.split(),
        input=f"{text}exit\n",
        cwd=folder,
        env={**os.environ, "PATH": path, "HISTFILE": os.devnull, **variables},
        text=True,
        timeout=400,
        check=False,
        # Otherwise the shell would read from the terminal of pytest.
        start_new_session=True,
    )
    return result.returncode == 0


def paste_into(terminal, shell, text):
    return paste(
        shell,
        text,
        terminal.home,
        PAXOS_LAB_HOME=str(terminal.home),
        PAXOS_LAB_PORT_BASE=str(terminal.port_base),
        DOCKER_HOST="unix:///nowhere/docker.sock",
        TMPDIR=str(terminal.home.parent),
    )


def local_blocks(name="3"):
    """Return the backup and the restore of a directory in ``state/local``."""
    blocks = blocks_under("how-to/manage-disks-and-voters.md", "Directories of local processes")
    return [block.replace("state/local/5", f"state/local/{name}") for block in blocks]


def experiment():
    heading = "Start a node on an older copy of its disk"
    (block,) = blocks_under("how-to/manage-disks-and-voters.md", heading)
    return block


def contents(folder):
    return {
        path.relative_to(folder): path.is_file() and path.read_bytes() for path in folder.rglob("*")
    }


@pytest.fixture
def terminal(tmp_path, monkeypatch):
    """A terminal whose lab directory, like the temporary directory, has a space in its path."""
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
    home = tmp_path / "my files" / "lab"
    home.mkdir(parents=True)
    with terminal_in(home) as terminal:
        yield terminal


@pytest.fixture
def disks(terminal):
    """The directory of a stopped cluster. The blocks do not interpret its files."""
    folder = terminal.home / "state/local/3"
    for node in ("n1", "n2", "n3"):
        (folder / node).mkdir(parents=True)
        (folder / node / "segment-000001.jsonl").write_text("current")
    return folder


@pytest.mark.parametrize("shell", [BASH, *if_thorough(ZSH)])
def test_backup_of_a_running_cluster_brings_its_decision_back_after_clean(terminal, shell):
    backup, restore = local_blocks()
    terminal.done(UP)
    terminal.done("propose n1 apple")
    assert paste_into(terminal, shell, backup)
    terminal.done("clean --force")
    assert not (terminal.home / "state/local/3/n1").exists()
    assert paste_into(terminal, shell, restore)
    (instance,) = terminal.json("state")["instances"]
    assert instance["nodes"]["n1"]["disk"]["learned"]["value"] == "apple"


@in_each_shell
def test_second_backup_fails_and_second_restore_keeps_all_disks(terminal, disks, shell):
    backup, restore = local_blocks()
    older = contents(disks)
    assert paste_into(terminal, shell, backup)
    (disks / "n1/segment-000002.jsonl").write_text("newer")
    newer = contents(disks)
    assert not paste_into(terminal, shell, backup)
    for _ in range(2):
        assert paste_into(terminal, shell, restore)
        assert contents(disks) == contents(disks.with_name("3.bak")) == older
    assert newer in [contents(folder) for folder in disks.parent.glob("3.old.*/3")]


@in_each_shell
def test_wrong_name_or_missing_backup_changes_nothing(terminal, disks, shell):
    _, restore = local_blocks()
    before = contents(disks.parent)
    for block in (*local_blocks("7"), restore):
        assert not paste_into(terminal, shell, block)
        assert contents(disks.parent) == before


@in_each_shell
def test_blocks_change_nothing_if_the_lab_commands_fail(terminal, disks, shell):
    backup, restore = local_blocks()
    before = contents(disks.parent)
    for block in (backup, experiment()):
        assert not paste_into(terminal, shell, WITHOUT_THE_COMMAND + block)
        assert contents(disks.parent) == before
    shutil.copytree(disks, disks.with_name("3.bak"))
    before = contents(disks.parent)
    assert not paste_into(terminal, shell, WITHOUT_THE_COMMAND + restore)
    assert contents(disks.parent) == before


@pytest.mark.parametrize("shell", [BASH, *if_thorough(ZSH)])
def test_backup_copies_a_disk_that_is_a_symbolic_link(terminal, disks, shell):
    backup, _ = local_blocks()
    target = (disks / "n1").rename(terminal.home / "elsewhere")
    (disks / "n1").symlink_to(target)
    assert paste_into(terminal, shell, backup)
    shutil.rmtree(target)
    assert (disks.with_name("3.bak") / "n1/segment-000001.jsonl").read_text() == "current"


@pytest.mark.parametrize("shell", [ZSH, *if_thorough(BASH)])
@pytest.mark.usefixtures("disks")
def test_experiment_finds_the_violation_twice_and_leaves_the_users_lab(terminal, shell):
    before = contents(terminal.home)
    afterwards = 'test "$PAXOS_LAB_HOME" -ef .\n'
    assert paste_into(terminal, shell, experiment() * 2 + afterwards)
    assert contents(terminal.home) == before
    labs = [folder for folder in terminal.home.parent.iterdir() if folder != terminal.home]
    verdicts = [latest_verdict(lab) for lab in labs]
    assert [verdict["older_disks"] for verdict in verdicts] == [["n2"], ["n2"]]
    assert {verdict["verdict"] for verdict in verdicts} == {"violated"}
