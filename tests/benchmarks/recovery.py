"""Run seeds of the simulation that measures recovery, in virtual time.

python -m tests.benchmarks.recovery --seeds 0..199

With --rules, each rule of flow control is then switched off in turn, in the seeds in which it has
made a difference. The exit code is 1 if a seed fails with all rules.

A seed's *outage* is its longest wait of a client at a healthy node.
"""

# ruff: noqa: T201

import argparse
import logging
import multiprocessing
import statistics
import sys
from collections import Counter
from contextlib import ExitStack
from typing import NamedTuple

import pytest

from tests.support.multi.node_simulation.checker import Violation
from tests.support.multi.node_simulation.recovery.plan import draw
from tests.support.multi.node_simulation.recovery.run import run_plan


class Outcome(NamedTuple):
    seed: int
    problem: str
    fired: Counter
    outage_s: float = 0
    share_of_limit: float = 0
    sent_bytes: int = 0
    traffic_share: float = 0


def run_seed(seed, *, has_switches=False, off=None):
    with pytest.MonkeyPatch.context() as patch:
        fired = Counter()
        if has_switches:
            # A mutant of the core may lack an expression, so only --rules imports the switches.
            from tests.support.multi.flow_rules import install_switches  # noqa: PLC0415

            fired = install_switches(patch, off)
        try:
            cluster = run_plan(draw(seed))
        except Violation as violation:
            return Outcome(seed, str(violation), +fired)
    outages, sent_bytes = cluster.outages, cluster.network.sent_bytes
    return Outcome(
        seed,
        "",
        +fired,
        outages.longest_s,
        outages.largest_share,
        sent_bytes,
        cluster.traffic_share,
    )


def run_job(job):
    seed, has_switches, off = job
    return run_seed(seed, has_switches=has_switches, off=off)


def print_outages(outcomes):
    print("| Links | Seeds | Median outage | Longest | Largest share of the limit |")
    groups = {"LAN": [], "other, without loss": [], "with loss": []}
    for outcome in outcomes:
        plan = draw(outcome.seed)
        is_lan = plan.mbit_s >= 100 and plan.round_trip_s <= 0.002
        name = "with loss" if plan.loss else "LAN" if is_lan else "other, without loss"
        groups[name].append((outcome.outage_s, outcome.share_of_limit, plan.seed))
    for name, rows in groups.items():
        if rows:
            times_s, shares, _ = zip(*rows, strict=True)
            longest = f"{max(times_s):.1f} s (seed {max(rows)[2]})"
            median = f"{statistics.median(times_s):.2f} s"
            print(f"| {name} | {len(rows)} | {median} | {longest} | {max(shares):.0%} |")


def print_rule(name, pairs, fired_count):
    """Print what changes without a rule. Each pair has a seed's outcomes with and without it."""
    passed = [(base, other) for base, other in pairs if not other.problem]
    changes_s = sorted(other.outage_s - base.outage_s for base, other in passed) or [0]
    ratios = sorted(other.sent_bytes / max(1, base.sent_bytes) for base, other in passed) or [1]
    print(
        f"| {name} | {fired_count} | {len(pairs) - len(passed)} of {len(pairs)} "
        f"| {statistics.mean(changes_s):+.2f} ({changes_s[0]:+.1f} to {changes_s[-1]:+.1f}) "
        f"| {statistics.mean(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f}) |",
        flush=True,
    )


def compare_rules(run_all, outcomes, names, seed_count):
    from tests.support.multi.flow_rules import RULES  # noqa: PLC0415

    print("| Without the rule | Seeds in which it fires | Fail | Outage, s | Traffic, ratio |")
    for name in names or RULES:
        fired = [outcome for outcome in outcomes if outcome.fired[name]]
        chosen = sorted(fired, key=lambda outcome: -outcome.fired[name])[:seed_count]
        without = run_all(run_job, [(outcome.seed, True, name) for outcome in chosen])
        print_rule(name, list(zip(chosen, without, strict=True)), len(fired))


def seed_range(text):
    first, _, last = text.partition("..")
    return range(int(first), int(last or first) + 1)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seeds", type=seed_range, default=range(200), help="default: 0..199")
    parser.add_argument("--jobs", type=int, help="processes (default: one per core)")
    parser.add_argument("--rules", nargs="*", help="the rules to switch off (default: all)")
    parser.add_argument("--rule-seeds", type=int, default=12, help="the most seeds for each rule")
    given = parser.parse_args()
    logging.disable()
    with ExitStack() as stack:
        pool = given.jobs != 1 and stack.enter_context(multiprocessing.Pool(given.jobs))
        run_all, outcomes = (pool.imap if pool else map), []
        for outcome in run_all(run_job, [(s, given.rules is not None, None) for s in given.seeds]):
            outcomes.append(outcome)
            if outcome.problem:
                print(f"Seed {outcome.seed} violates the rule that {outcome.problem}", flush=True)
        passed = [outcome for outcome in outcomes if not outcome.problem]
        print_outages(passed)
        shares = sorted(outcome.traffic_share for outcome in passed) or [0]
        print(f"Traffic: {statistics.median(shares):.0%} of its limit, at most {shares[-1]:.0%}")
        if given.rules is not None:
            compare_rules(run_all, passed, given.rules, given.rule_seeds)
    sys.exit(len(passed) < len(outcomes))


if __name__ == "__main__":
    main()
