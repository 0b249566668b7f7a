"""How often `try --kv` finds each mistake of the tests' Raft node, in virtual time.

python -m tests.benchmarks.raft_mistakes [--seeds 10] [-- OPTIONS OF THE NODE]
"""

# ruff: noqa: T201

import argparse
import os
import statistics
import tempfile

from orchestrator.trial.report import Outcome
from tests.support.trial.raft import MISTAKES
from tests.support.trial.virtual_store import try_virtually


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seeds", type=int, default=10, help="runs for each mistake")
    parser.add_argument("--first-seed", type=int, default=1)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--mistake", action="append", choices=MISTAKES)
    parser.add_argument("words", nargs="*")
    given = parser.parse_args()
    seeds, mistakes = (
        range(given.first_seed, given.first_seed + given.seeds),
        given.mistake or MISTAKES,
    )
    found_count = 0
    for mistake in mistakes:
        words = [*given.words, "--mistake", mistake]
        runs = (try_virtually(words, seed, node_count=given.nodes) for seed in seeds)
        times = [run.seconds for run in runs if run.report.outcome is Outcome.BROKEN]
        found_count += len(times)
        median = f", median {statistics.median(times):.0f} s" if times else ""
        print(f"{mistake:<24}{len(times):3} of {len(seeds)}{median}", flush=True)
    print(f"{'all':<24}{found_count:3} of {len(seeds) * len(mistakes)}")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as home:
        os.environ["PAXOS_LAB_HOME"] = home
        main()
