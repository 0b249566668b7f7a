"""Run a range of seeds of the simulation that adds, removes or copies library nodes.

python -m tests.benchmarks.reconfiguration_seeds [--copies] --seeds FIRST LAST
"""

# ruff: noqa: T201

import argparse
import sys
from collections import Counter

from tests.support.multi.node_simulation.checker import Violation
from tests.support.multi.node_simulation.copies import random_run as copies_run
from tests.support.multi.node_simulation.reconfiguration import random_run as changes_run


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", nargs=2, type=int, default=[0, 99], metavar=("FIRST", "LAST"))
    parser.add_argument("--copies", action="store_true", help="run the mistakes with directories")
    given = parser.parse_args()
    first, last = given.seeds
    run_seed = (copies_run if given.copies else changes_run).run_seed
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
