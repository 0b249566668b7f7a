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

from orchestrator.places import Places
from orchestrator.terminal.holder import holders


@dataclass(frozen=True)
class Terminal:
    """Where commands are typed."""

    home: Path
    port_base: int

    def begin(self, words: str, **streams: Any) -> "subprocess.Popen[str]":
        """Let a command go on."""
        piped = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        environment = {
            **os.environ,
            "PAXOS_LAB_HOME": str(self.home),
            "PAXOS_LAB_PORT_BASE": str(self.port_base),
            "DOCKER_HOST": "unix:///nowhere/docker.sock",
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
