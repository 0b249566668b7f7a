"""Helpers that run ``paxos-lab`` in a temporary home, to record released data and to open it."""

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from pathlib import Path

from orchestrator.utils.paths import HOME_VARIABLE
from tests.support.terminal import terminal_in


def lab(
    home: Path,
    *words: str,
    exit_codes: Collection[int] = (0,),
    cwd: Path | None = None,
    **variables: str,
) -> str:
    """Run a command, check its exit code, and return its standard output."""
    # The socket does not exist, so no command finds the machine's Docker engine.
    isolated = {HOME_VARIABLE: str(home), "DOCKER_HOST": f"unix://{home}/no-docker.sock"}
    done = subprocess.run(
        # With -P, a node.py in the working directory cannot shadow the package node.
        [sys.executable, "-P", "-m", "orchestrator", *words],
        env={**os.environ, **isolated, **variables},
        cwd=cwd,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=360,
        check=False,
    )
    assert done.returncode in exit_codes, f"{words}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


@contextmanager
def live_cluster(
    home: Path, *flags: str, down_exit_codes: Collection[int] = (0,), **variables: str
) -> Iterator[int]:
    """Run ``up`` for three local nodes, yield the port of n1, and run ``down`` on exit."""
    which = ("--world", "local", "--nodes", "3")
    with terminal_in(home) as terminal:
        lab(home, "up", *which, *flags, PAXOS_LAB_PORT_BASE=str(terminal.port_base), **variables)
        try:
            yield terminal.port_base + 1
        finally:
            lab(home, "down", *which, exit_codes=down_exit_codes)


def install_runs(release: Path, logs: Path) -> dict[str, str]:
    """Copy a release's runs into a log folder, and map each recorded name to the new name.

    Archived runs are unpacked. Each new name starts with a timestamp, as ``runs`` requires.
    The parts of a live run get their original names, by which they refer to each other.
    """
    names = {}
    for source in sorted((release / "runs").iterdir()):
        folder = logs / source.stem
        if source.is_dir():
            shutil.copytree(source, folder)
        else:
            shutil.unpack_archive(source, folder)
        table = json.loads((folder / "run.json").read_bytes())
        day, time, _ = table["run"].split("-", 2)
        name = table["run"] if "part" in table else f"{day}-{time}-{source.stem}"
        names[source.stem] = folder.rename(logs / name).name
    return names
