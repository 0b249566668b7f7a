"""Run a range of seeds of the simulation that adds and removes library nodes."""

# ruff: noqa: T201

import argparse
import sys
from collections import Counter

from tests.support.multi.node_simulation.checker import Violation
from tests.support.multi.node_simulation.reconfiguration.random_run import run_seed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", nargs=2, type=int, default=[0, 99], metavar=("FIRST", "LAST"))
    first, last = parser.parse_args().seeds
    if first > last:
        parser.error(f"--seeds {first} {last} is an empty range: give the lower seed first")
    seen, failed_count = Counter(), 0
    for seed in range(first, last + 1):
        try:
            seen += run_seed(seed).seen
        except Violation as violation:
            failed_count += 1
            print(f"seed {seed} breaks the rule that {violation}", flush=True)
    for situation, count in sorted(seen.items()):
        print(f"{count:9,}  {situation}")
    print(f"{failed_count:,} of {last - first + 1:,} seeds failed")
    return 1 if failed_count else 0


if __name__ == "__main__":
    sys.exit(main())
