"""Benchmark of the CPU time that the main commands need to start. Run it manually.

``python -m tests.benchmarks.command_start [CLONE]``. Each command really runs, on local processes
and with a fake Docker engine that has no containers. The figures are those of the command's own
process: the time of all its imports, however late in the run, and its total time. Another clone,
with its own ``.venv``, takes turns with this one, so that both meet the same noise.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from orchestrator.utils.paths import HOME_VARIABLE, PROJECT
from tests.support.fakes import pretended_engine

WITHOUT_CLUSTER = (
    "--help",
    "list",
    "scenario partition --world sim",
    "scenario partition --world local",
    "check",
    "diagram",
    "runs",
)
WITH_CLUSTER = ("propose n1 apple", "state", "status", "logs --no-follow")

# `-X importtime` measures elapsed time, which depends on the machine's load.
TIMED_COMMAND = """
import _frozen_importlib, _thread, sys, time

report_path = sys.argv.pop(1)
find_and_load = _frozen_importlib._find_and_load
importing_threads = set()
imports_s = 0

def timed_import(*arguments):
    global imports_s
    if _thread.get_ident() in importing_threads:
        return find_and_load(*arguments)
    importing_threads.add(_thread.get_ident())
    began_s = time.thread_time()
    try:
        return find_and_load(*arguments)
    finally:
        imports_s += time.thread_time() - began_s
        importing_threads.remove(_thread.get_ident())

_frozen_importlib._find_and_load = timed_import
try:
    import paxos_lab_start
    paxos_lab_start.main()
finally:
    with open(report_path, "w") as report:
        print([imports_s, time.process_time(), len(sys.modules)], file=report)
"""


@dataclass(frozen=True)
class Cost:
    imports_s: float
    total_s: float
    module_count: int


def run(clone, command, environment):
    """Run a command of a clone, and return its cost."""
    with tempfile.NamedTemporaryFile() as report:
        done = subprocess.run(
            [clone / ".venv/bin/python", "-P", "-c", TIMED_COMMAND, report.name, *command.split()],
            env=environment,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"{command} failed in {clone}:\n{done.stdout}{done.stderr}"
        return Cost(*json.load(report))


def measure(clones, command, environment, round_count):
    """Print each clone's medians for a command."""
    # The first round fills the bytecode cache.
    _, *rounds = (
        [run(clone, command, environment) for clone in clones] for _ in range(1 + round_count)
    )
    for clone, costs in zip(clones, zip(*rounds, strict=True), strict=True):
        sys.stdout.write(
            f"{command:33} {clone.name:12} "
            f"imports {median(cost.imports_s for cost in costs):.3f} s  "
            f"total {median(cost.total_s for cost in costs):.3f} s  "
            f"{costs[-1].module_count:5,} modules\n"
        )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("clone", nargs="?", type=Path, help="another clone to compare with")
    parser.add_argument("--rounds", type=int, default=9)
    options = parser.parse_args()
    clones = [options.clone.resolve(), PROJECT] if options.clone else [PROJECT]
    with tempfile.TemporaryDirectory() as home, pretended_engine() as engine:
        environment = os.environ | {HOME_VARIABLE: home, "DOCKER_HOST": engine.address}
        environment.pop("PYTHONDONTWRITEBYTECODE", None)
        for command in WITHOUT_CLUSTER:
            measure(clones, command, environment, options.rounds)
        run(PROJECT, "up --world local", environment)
        try:
            for command in WITH_CLUSTER:
                measure(clones, command, environment, options.rounds)
        finally:
            run(PROJECT, "down --world local", environment)


if __name__ == "__main__":
    main()
