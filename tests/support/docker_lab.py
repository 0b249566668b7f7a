"""A Docker cluster for tests, isolated from the user's clusters.

It has its own names, addresses and ports. Leftovers are removed before and after use.
"""

import contextlib
import fcntl
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any, Final

import docker
import pytest

from orchestrator.backends.docker.compose.compose_cli import find_compose
from orchestrator.backends.docker.engine import connect, layout_of
from orchestrator.backends.docker.provision import start_majority
from orchestrator.backends.docker.teardown import everything, remove, take_over
from orchestrator.backends.spec import ClusterSpec
from orchestrator.backends.topology import NODE_COUNTS, Layout
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths

PROJECT: Final = "paxos-test"
COMMAND_LIMIT_S: Final = 400


@dataclass(frozen=True, slots=True)
class Lab:
    """The command line and the Docker engine of a test cluster.

    Attributes:
        home: the directory for the tests' state and logs.
        layout: the test cluster's layout.
        api: the Docker client, for verifying what a command did.
    """

    home: Path
    layout: Layout
    api: docker.APIClient

    def run(self, *words: str, answer: str = "") -> subprocess.CompletedProcess[str]:
        """Run ``paxos-lab`` as a user would."""
        return subprocess.run(
            [sys.executable, "-m", "orchestrator", *words],
            input=answer,
            capture_output=True,
            text=True,
            timeout=COMMAND_LIMIT_S,
            check=False,
        )

    def done(self, *words: str) -> str:
        """Run a command that must succeed, and return its output."""
        done = self.run(*words)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def json(self, *words: str) -> Any:
        """Run a command with ``--json`` on this cluster, and parse its output."""
        count = str(self.layout.node_count)
        return json.loads(self.done(*words, "--json", "--world", "docker", "--nodes", count))

    def inspect(self, number: int) -> dict[str, Any]:
        """Return Docker's description of a node's container."""
        container: dict[str, Any] = self.api.inspect_container(self.layout.container_name(number))
        return container

    def addresses(self) -> dict[str, dict[str, tuple[str, bool]]]:
        """Return each node's address in each network, and whether its name is an alias there."""
        return {
            f"n{number}": {
                network: (place["IPAddress"], f"n{number}" in place["Aliases"])
                for network, place in self.inspect(number)["NetworkSettings"]["Networks"].items()
            }
            for number in self.layout.node_ids
        }


@cache
def compose_command() -> tuple[str, ...]:
    """Return the command that runs Compose. Finding it can take a second."""
    return tuple(find_compose()[0])


@contextlib.contextmanager
def lab_of(node_count: int, home: Path) -> Iterator[Lab]:
    """Provide a lab without a cluster, and remove everything that it creates afterwards.

    Waits for any other test run on this machine, which would use the same names and ports.
    """
    lock = Path(tempfile.gettempdir()) / f"{PROJECT}-{node_count}.lock"
    with lock.open("ab") as held, pytest.MonkeyPatch.context() as patch:
        fcntl.flock(held, fcntl.LOCK_EX)
        patch.setenv("PAXOS_LAB_PROJECT", PROJECT)
        patch.setenv("PAXOS_LAB_SUBNET_PREFIX", "10.219")
        patch.setenv("PAXOS_LAB_PORT_BASE", str(18_000 + 200 * node_count))
        patch.setenv(HOME_VARIABLE, str(home))
        patch.delenv("WORLD", raising=False)
        patch.setitem(os.environ, "NO_COLOR", "1")
        _remove(node_count)
        try:
            with contextlib.closing(connect()) as api:
                yield Lab(home, layout_of(node_count), api)
        finally:
            _remove(node_count)


@contextlib.contextmanager
def lab_that_is_up(node_count: int, home: Path) -> Iterator[Lab]:
    """Provide a lab whose nodes are running."""
    with lab_of(node_count, home) as lab:
        start_majority(LabPaths(lab.home), ClusterSpec("docker", node_count), print)
        yield lab


def _remove(node_count: int) -> None:
    paths = LabPaths.from_environment()
    # An earlier test run had a different home directory.
    take_over([node_count])
    belongings = everything(paths, [node_count], engine=True, images=False)
    remove(paths, [node_count], belongings, lambda _sentence: None)


@pytest.fixture(params=NODE_COUNTS)
def layout(request: pytest.FixtureRequest) -> Layout:
    """The layout for each cluster size in turn."""
    return Layout(request.param)
