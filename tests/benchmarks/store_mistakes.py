"""How often `try --kv` finds each mistake of the tests' nodes, in virtual time.

python -m tests.benchmarks.store_mistakes raft|multi-paxos [--style NAME] [-- OPTIONS OF THE NODE]
python -m tests.benchmarks.store_mistakes tutorial

The real parts of `try --kv` run with the nodes in the same process. A node's step takes about 1 ms,
and its start 80 ms. A power loss drops the records that the node had not synced when it last sent a
message, as it does for a real program.

The tutorial's store runs without its assertion that a slot has one chosen command, so that only a
client can see a mistake. The faults were developed with other seeds than 401.
"""

# ruff: noqa: T201

import argparse
import functools
import os
import statistics
import sys
import tempfile
from collections import Counter

from orchestrator.trial.report import Outcome
from tests.support.trial.store_project import mistakes
from tests.support.trial.store_project.running import VirtualCore
from tests.support.trial.virtual_store import PROTOCOLS, try_virtually


def runners(protocol, style, node_words):
    """Return a function that runs the default test, for each correct node and each mistake."""
    if protocol == "tutorial":
        nodes = {"Leaderless": mistakes.Leaderless, "Leader": mistakes.Leader, **mistakes.MISTAKES}
        return {
            name: functools.partial(try_virtually, [], create=functools.partial(VirtualCore, node))
            for name, node in nodes.items()
        }
    module = PROTOCOLS[protocol][0]
    words = node_words + module.STYLES[style].split()
    options = {"none": words} | {name: [*words, "--mistake", name] for name in module.MISTAKES}
    return {
        name: functools.partial(try_virtually, words, protocol=protocol)
        for name, words in options.items()
    }


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("protocol", choices=[*PROTOCOLS, "tutorial"])
    parser.add_argument("--seeds", type=int, default=10, help="runs for each mistake")
    parser.add_argument("--first-seed", type=int, default=1)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--style", default="plain", help="one of the node's STYLES")
    parser.add_argument("--mistake", action="append", help="`none` runs the correct node")
    end = sys.argv.index("--") if "--" in sys.argv else len(sys.argv)
    given, node_words = parser.parse_args(sys.argv[1:end]), sys.argv[end + 1 :]
    tests = runners(given.protocol, given.style, node_words)
    seeds = range(given.first_seed, given.first_seed + given.seeds)
    for mistake in given.mistake or tests:
        failures, times, no_verdict_count = Counter(), [], 0
        for seed in seeds:
            run = tests[mistake](seed, node_count=given.nodes)
            results = run.report.results
            failures.update(name for name in results if results[name].outcome is Outcome.BROKEN)
            no_verdict_count += run.report.outcome not in {Outcome.KEPT, Outcome.BROKEN}
            times.append(run.seconds)
        print(
            f"{mistake:<32}{failures.total():3} of {len(seeds)} failed, {no_verdict_count} without "
            f"a verdict, median {statistics.median(times):2.0f} s",
            *(f"{name} {count}" for name, count in failures.most_common()),
            sep="; ",
            flush=True,
        )


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as home:
        os.environ["PAXOS_LAB_HOME"] = home
        main()
