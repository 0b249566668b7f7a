"""``paxos-lab`` as typed in a terminal, with a home and ports of its own, and no engine."""

import contextlib
import itertools
import json
import os
import shlex
import socket
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from orchestrator.admin.live_client import holders
from orchestrator.utils.paths import Places


@dataclass(frozen=True)
class Terminal:
    """Where commands are typed."""

    home: Path
    port_base: int
    has_engine: bool = False

    def begin(self, words: str, **streams: Any) -> "subprocess.Popen[str]":
        """Let a command go on."""
        piped = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        environment = {
            **os.environ,
            "PAXOS_LAB_HOME": str(self.home),
            "PAXOS_LAB_PORT_BASE": str(self.port_base),
            **({} if self.has_engine else {"DOCKER_HOST": "unix:///nowhere/docker.sock"}),
            "WORLD": "",
        }
        command = [sys.executable, "-m", "orchestrator", *shlex.split(words)]
        return subprocess.Popen(command, env=environment, text=True, **piped | streams)

    def done(self, words: str, code: int = 0) -> str:
        """All that a command says, in one row; it must end with this code."""
        return ended(self.begin(words), code)

    def json(self, words: str, code: int = 0) -> Any:
        """What it says to a program."""
        return json.loads(self.done(f"{words} --json", code))


def ended(process: "subprocess.Popen[str]", code: int = 0) -> str:
    """All that it has said, in one row."""
    said = " ".join(filter(None, process.communicate(timeout=240)))
    assert process.returncode == code, said
    assert "Traceback" not in said
    return " ".join(said.split())


@contextlib.contextmanager
def terminal_in(home: Path) -> Iterator[Terminal]:
    """One after which nothing is up."""
    with socket.socket(type=socket.SOCK_DGRAM) as claim:
        for base in itertools.count(12_000, 200):
            with contextlib.suppress(OSError):
                claim.bind(("127.0.0.1", base))
                break
        terminal = Terminal(home, base)
        try:
            yield terminal
        finally:
            if holders(Places(home)):
                terminal.begin("down").communicate(timeout=240)


def play_by_hand(terminal: Terminal) -> None:
    """A decision and a lost disk on three manual nodes, up to the scenario that they leave."""
    assert "prepare 1.n1 from n1 to n3" in terminal.done("propose n1 apple")
    assert "there is: prepare" in terminal.done("deliver accept n1 n2 --ballot 1.n1", 2)
    assert "don't deliver it" in terminal.done("cut n1 n2", 2)
    for ask, answer in (("prepare", "promise"), ("accept", "accepted")):
        for node in ("n2", "n3"):
            assert f"{answer} 1.n1" in terminal.done(f"deliver {ask} n1 {node} --ballot 1.n1")
            terminal.done(f"deliver {answer} {node} n1 --ballot 1.n1")
    assert "'apple' is chosen" in terminal.done("await apple")
    assert "apple" in terminal.done("state")
    terminal.done("propose n2 pear --instance new")
    terminal.done("fire n2 patience")
    terminal.done("kill n3")
    assert terminal.json("status")["standing"] == ["n3 is down"]
    assert "nothing to refuse" in terminal.done("refuses n3", 2)
    terminal.done("disk-fault n3 lose")
    assert "n3 refuses its disk" in terminal.done("refuses n3")
    assert "safety is ok. n3 stays down" in terminal.done("down", 1)
    assert "Not met: every fault was undone" in terminal.done("check", 1)
    terminal.done(f"scenario '{terminal.home}/logs/latest/scenario.yaml' --world sim --seed 1")


UP = "up --world local --nodes 3"


@pytest.fixture
def terminal(tmp_path, monkeypatch):
    """Nothing is up yet."""
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
    with terminal_in(tmp_path) as found:
        yield found
