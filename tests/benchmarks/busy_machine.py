"""Run the built-in scenarios beside busy processes. Run it manually.

``python -m tests.benchmarks.busy_machine [--busy 30] [--world local|docker] [SCENARIO…]``.
For ``docker``, start the containers first with ``make up``. The exit code is 0 if all passed.
"""

import argparse
import contextlib
import json
import os
import subprocess
import sys
import time

from orchestrator.scenarios.catalog import scenario_names
from orchestrator.utils.signals import interruptible

# A busy process also ends when its parent is gone, so even SIGKILL leaves none behind.
SPIN = """
import os, sys
while os.getppid() == int(sys.argv[1]):
    sum(range(100_000))
"""
# One series, as in `make scenarios`. The command line cannot name a subset.
SERIES = """
import sys
from orchestrator.cli.commands.scenario import run_scenarios
from orchestrator.scenarios.scenario_file import ScenarioFile
from orchestrator.utils.errors import LabError
try:
    files = [ScenarioFile.named(name) for name in sys.argv[2:]]
    sys.exit(run_scenarios(files, sys.argv[1], [], None, 0, None, as_json=True))
except LabError as error:
    print(error, file=sys.stderr)
    sys.exit(2)
except KeyboardInterrupt:
    sys.exit(130)
"""


@contextlib.contextmanager
def busy_processes(count):
    """Keep this many processes computing during the block."""
    command, started = [sys.executable, "-ISc", SPIN, str(os.getpid())], []
    try:
        while len(started) < count:
            started.append(subprocess.Popen(command))
        yield started
    finally:
        for process in started:
            process.kill()
        for process in started:
            process.wait()


def run_series(world, names):
    """Run the scenarios, and return the exit code and the JSON entry of each run."""
    command = [sys.executable, "-c", SERIES, world, *names]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as series:
        try:
            printed, _ = series.communicate()
        except KeyboardInterrupt:
            # SIGTERM lets the series undo its faults.
            series.terminate()
            series.communicate()
            raise
    return series.returncode, json.loads(printed or "[]")


def row(run):
    """Return one run's result, with its first unmet expectation if it failed."""
    outcome = "timed out" if run["timed_out"] else "FAILED" if run["exit_code"] else "passed"
    text = f"{outcome:9} {run['elapsed_s']:6.1f} s  {run['folder']}\n"
    unmet = [check for check in run["expectations"] if not check["met"]]
    return text + "".join(f"    {c['expectation']}: {c['evidence']}\n" for c in unmet[:1])


def main():
    """Print a row for each run and the totals, and return the exit code of the series."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--busy", type=int, default=30, help="number of busy processes")
    parser.add_argument("--world", choices=["local", "docker"], default="local")
    parser.add_argument("names", nargs="*", metavar="SCENARIO", help="default: all")
    options = parser.parse_args()
    with interruptible(), busy_processes(options.busy):
        began = time.monotonic()
        code, runs = run_series(options.world, options.names or scenario_names())
        took_s, load = time.monotonic() - began, os.getloadavg()[0]
    passed = sum(run["exit_code"] == 0 for run in runs)
    sys.stdout.writelines(map(row, runs))
    sys.stdout.write(
        f"{passed} passed, {len(runs) - passed} failed in {took_s:.0f} s, exit code {code} "
        f"({options.world}, {options.busy} busy processes, {os.cpu_count()} cores, "
        f"load {load:.0f})\n"
    )
    return code


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
