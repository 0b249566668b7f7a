"""Runner for ``paxos-lab`` commands, with a separate home and ports and no Docker engine."""

import contextlib
import json
import os
import shlex
import socket
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

import pytest

from orchestrator.admin.live_client import run_owners
from orchestrator.utils.paths import LabPaths
from tests.support.core.staging import TWO_BALLOTS, scenario

_RANGE_SIZE: Final = 200
"""The number of ports for a terminal: its nodes' client ports, and their control ports."""
_PORT_BASES: Final = range(12_000, 32_000, _RANGE_SIZE)


@dataclass(frozen=True)
class Terminal:
    """The environment in which a test runs commands."""

    home: Path
    port_base: int
    has_engine: bool = False

    @property
    def environment(self) -> dict[str, str]:
        """The environment variables of a command."""
        return {
            **os.environ,
            "PAXOS_LAB_HOME": str(self.home),
            "PAXOS_LAB_PORT_BASE": str(self.port_base),
            **({} if self.has_engine else {"DOCKER_HOST": "unix:///nowhere/docker.sock"}),
            "WORLD": "",
        }

    def begin(self, words: str, **streams: Any) -> subprocess.Popen[str]:
        """Start a command without waiting for it."""
        piped = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        command = [sys.executable, "-m", "orchestrator", *shlex.split(words)]
        return subprocess.Popen(command, env=self.environment, text=True, **piped | streams)

    def done(self, words: str, code: int = 0) -> str:
        """Run a command, assert its exit code and return its output as one line."""
        return ended(self.begin(words), code)

    def json(self, words: str, code: int = 0) -> Any:
        """Run a command with ``--json`` and parse its output."""
        return json.loads(self.done(f"{words} --json", code))

    def answer(self, words: str, code: int = 0) -> dict[str, Any]:
        """Run a command that makes one client request, and return the answer's JSON."""
        (answer,) = self.json(words, code)["answers"]
        return answer

    def down(self, code: int = 0) -> dict[str, Any]:
        """End the live run, and return its stored verdict."""
        self.done("down", code)
        return latest_verdict(self.home)


def latest_verdict(home: Path) -> dict[str, Any]:
    """Return the stored verdict of the run that ended last."""
    return json.loads((home / "logs/latest/verdict.json").read_bytes())


def ended(process: subprocess.Popen[str], code: int = 0) -> str:
    """Wait for a command, assert its exit code and return its output as one line."""
    said = " ".join(filter(None, process.communicate(timeout=240)))
    assert process.returncode == code, said
    assert "Traceback" not in said
    return " ".join(said.split())


@contextlib.contextmanager
def terminal_in(home: Path) -> Iterator[Terminal]:
    """Provide a terminal, and stop any cluster that it leaves running."""
    with _reserved_port_base() as base:
        terminal = Terminal(home, base)
        try:
            yield terminal
        finally:
            if run_owners(LabPaths(home)):
                terminal.begin("down").communicate(timeout=240)


@contextlib.contextmanager
def _reserved_port_base() -> Iterator[int]:
    """Reserve a range of unused ports against all test runs on this machine, and yield its base.

    The reservation is the UDP port with the base's number, which no node uses.
    """
    for base in _PORT_BASES:
        with socket.socket(type=socket.SOCK_DGRAM) as reservation:
            try:
                reservation.bind(("127.0.0.1", base))
                for port in range(base + 1, base + _RANGE_SIZE):
                    _probe(port)
            except OSError:
                continue
            yield base
            return
    raise AssertionError(f"no port base in {_PORT_BASES} has {_RANGE_SIZE} free ports")


def _probe(port: int) -> None:
    """Raise ``OSError`` if a local cluster would refuse a port.

    A cluster holds the UDP port with the same number, even while the port's node is down.
    """
    with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
        # Ignore an earlier test's connections that are still closing.
        tcp.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        udp.bind(("127.0.0.1", port))
        tcp.bind(("127.0.0.1", port))


def play_manually(terminal: Terminal) -> None:
    """Choose a value and lose a disk under manual delivery, then replay the saved scenario."""
    # The deliveries take longer than this timeout, which must not run out by itself.
    assert "prepare 1.n1 from n1 to n3" in terminal.done("propose n1 apple --timeout-ms 1")
    assert "waiting messages: prepare" in terminal.done("deliver accept n1 n2 --ballot 1.n1", 2)
    assert "leave the message undelivered" in terminal.done("cut n1 n2", 2)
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
    assert "disk is not damaged" in terminal.done("refuses n3", 2)
    terminal.done("disk-fault n3 lose")
    terminal.done("refuses n3")
    assert "n3 stays down" in terminal.done("down", 1)
    assert latest_verdict(terminal.home)["verdict"] == "ok"
    assert 'Not met: expected "every fault was undone' in terminal.done("check", 1)
    terminal.done(f"scenario '{terminal.home}/logs/latest/scenario.yaml' --world sim --seed 1")


def stage_two_ballots(terminal: Terminal) -> None:
    """Run a manual scenario on the current cluster, and check what it leaves on the disks."""
    file = terminal.home / "staged.yaml"
    file.write_text(json.dumps(scenario(*TWO_BALLOTS, {"kill": "n2"})))
    (result,) = json.loads(terminal.begin(f"scenario '{file}' --json").communicate(timeout=240)[0])
    assert (result["exit_code"], result["conformance"]["verdict"]) == (0, "ok")
    (instance,) = terminal.json("state")["instances"]
    n1, n2, n3 = (node["disk"] for node in instance["nodes"].values())
    assert (n1["promised"], n1["accepted"]) == ("9.n1", None)
    assert (n2["promised"], n2["accepted"]) == ("5.n1", {"ballot": "5.n1", "value": "x"})
    assert n3 is None


UP = "up --world local --nodes 3"


@pytest.fixture
def terminal(tmp_path, monkeypatch):
    """A terminal with no cluster running."""
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
    with terminal_in(tmp_path) as shell:
        yield shell
