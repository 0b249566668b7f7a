"""Record runs on containers, including faults injected with Docker's own commands.

    .venv/bin/python -m tests.released.write_container_runs FOLDER

Pass FOLDER to ``write_data.py``, which needs no container engine itself. This script uses the
checkout's clusters of five nodes, which must have new volumes. Run ``make clean`` before and after.
"""

import argparse
import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Final

from orchestrator.utils.paths import PROJECT
from tests.released.recording import copy_latest_run

CLUSTER: Final = ("--world", "docker", "--nodes", "5")


def main() -> None:
    """Record a live run of each protocol, and a run of the scenario ``partition``."""
    parser = argparse.ArgumentParser(description="Record runs on containers.")
    parser.add_argument("folder", type=Path, help="a new folder for the runs")
    folder = parser.parse_args().folder
    folder.mkdir(parents=True)
    _write_live_run(folder, "single", "propose {node} {value} --instance new")
    _lab("up", *CLUSTER)
    _lab("scenario", "partition", *CLUSTER)
    copy_latest_run(PROJECT, folder, "partition-docker")
    _lab("down", *CLUSTER)
    _write_live_run(folder / "multi", "multi", "put fruit {value} --at {node}")


def _write_live_run(made: Path, protocol: str, command: str) -> None:
    def request(node: str, value: str) -> None:
        _lab(*command.format(node=node, value=value).split())

    _lab("up", *CLUSTER, "--protocol", protocol)
    try:
        _inject_faults(request)
    finally:
        _lab("down", *CLUSTER)
    copy_latest_run(PROJECT, made, "live-outside-docker")


def _inject_faults(request: Callable[[str, str], None]) -> None:
    """Kill n1, pause n3 and disconnect n5, with a request during and after each fault."""
    request("n1", "apple")
    _run("docker", "kill", "paxos-lab-5_n1")
    request("n2", "pear")
    _run("docker", "start", "paxos-lab-5_n1")
    request("n2", "plum")
    _run("docker", "pause", "paxos-lab-5_n3")
    request("n2", "fig")
    _run("docker", "unpause", "paxos-lab-5_n3")
    request("n3", "lime")
    container = "paxos-lab-5_n5"
    networks = json.loads(_run("docker", "inspect", container))[0]["NetworkSettings"]["Networks"]
    links = {name: link["IPAddress"] for name, link in networks.items() if "_cable-" in name}
    for name in links:
        _run("docker", "network", "disconnect", name, container)
    request("n2", "quince")
    for name, address in links.items():
        _run("docker", "network", "connect", "--ip", address, name, container)
    request("n5", "cherry")


def _lab(*words: str) -> None:
    _run(sys.executable, "-m", "orchestrator", *words)


def _run(*command: str) -> str:
    return subprocess.check_output(command, stdin=subprocess.DEVNULL, text=True, timeout=600)


if __name__ == "__main__":
    main()
