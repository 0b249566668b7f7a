"""Search for clients of Multi-Paxos that wait too long under lasting faults.

Run it as ``python -m tests.benchmarks.stalls``. It exits with 1 if a run violates the guarantee,
or if any run fails a check of safety. See docs/internals/verification.md.
"""

import argparse
import gc
import sys
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pprint import pformat
from statistics import mean
from typing import NamedTuple

from paxos.simulator.old_elections import EARLIER_ELECTIONS
from tests.support.multi.stall_search.load_plan import draw_load_plan
from tests.support.multi.stall_search.load_run import run_load_plan
from tests.support.multi.stall_search.plan import draw_plan
from tests.support.multi.stall_search.run import (
    GIVE_UP_MS,
    PASSED_LIMIT_MS,
    Outcome,
    replica_of,
    run_plan,
)

RELEASES = tuple(dict.fromkeys([*EARLIER_ELECTIONS, "0.11.0"]))
GROUPS = {True: "within the guarantee", False: "outside the guarantee"}
ROWS = {
    "Runs": len,
    "Late runs": lambda runs: sum(run.is_late for run in runs),
    "Late runs whose syncs are shorter than the timeout": lambda runs: sum(
        run.is_late and run.has_time_bound for run in runs
    ),
    f"Runs with no answer in {GIVE_UP_MS // 1000} s": lambda runs: sum(
        run.has_no_answer for run in runs
    ),
    "Longest wait in ms": lambda runs: max(run.wait_ms for run in runs),
    "Mean ballots": lambda runs: f"{mean(run.ballot_count for run in runs):.2f}",
    "Most ballots": lambda runs: max(run.ballot_count for run in runs),
}
LOAD_ROWS = {
    f"Runs with a command passed for {PASSED_LIMIT_MS // 1000} s": lambda runs: sum(
        run.is_passed for run in runs
    ),
    "Longest time passed in ms": lambda runs: max(run.passed_ms for run in runs),
    "Mean kB sent": lambda runs: round(mean(run.sent_bytes for run in runs) / 1000),
}


class Search(NamedTuple):
    """How a search draws and runs a plan, and the rows of its table."""

    draw: Callable
    run: Callable
    rows: dict


LASTING_FAULTS = Search(draw_plan, run_plan, ROWS)
UNDER_LOAD = Search(draw_load_plan, run_load_plan, ROWS | LOAD_ROWS)


def show(line):
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()


def outcome_text(outcome):
    passed = f"passed for {outcome.passed_ms} ms, " if outcome.passed_ms else ""
    slow = "" if outcome.has_time_bound else " (its syncs are too slow for the limit to apply)"
    return (
        f"{outcome.wait_ms} ms, limit {outcome.limit_ms} ms, {passed}"
        f"{outcome.ballot_count} ballots, {GROUPS[outcome.is_within_guarantee]}{slow}"
    )


def run_seed(draw, run, release, seed):
    """Return a seed's outcome, ``None`` if it covers no client, or the text of its error."""
    try:
        return run(draw(seed), replica_of(release))
    except Exception as error:
        return repr(error)


def search(kind, seeds, release, job_count):
    """Print each late or failed seed, and a table. Return whether the search has passed."""
    groups, error_count = {True: [], False: []}, 0
    with ProcessPoolExecutor(job_count, initializer=gc.freeze) as pool:
        outcomes = pool.map(partial(run_seed, kind.draw, kind.run, release), seeds, chunksize=20)
        for seed, outcome in zip(seeds, outcomes, strict=True):
            if isinstance(outcome, Outcome):
                groups[outcome.is_within_guarantee].append(outcome)
                if outcome.is_late:
                    show(f"seed {seed}: {outcome_text(outcome)}")
            elif outcome:
                error_count += 1
                show(f"seed {seed} FAILED: {outcome}")
    show(f"\n| Seeds {seeds[0]} to {seeds[-1]} | {' | '.join(GROUPS.values())} |\n|---|---|---|")
    for title, figure in kind.rows.items():
        cells = [str(figure(runs)) if runs else "-" for runs in groups.values()]
        show(f"| {title} | {' | '.join(cells)} |")
    show(f"\nRuns that failed a check of safety or raised an error: {error_count}")
    return not error_count and not any(run.violates_guarantee for run in groups[True])


def replay(kind, seed, release):
    """Print a seed's plan and events. Return whether it has passed."""
    plan = kind.draw(seed)
    show(f"{pformat(plan, compact=True)}\nCovered clients at nodes: {plan.covered_clients()}")
    show("Times are in ms. A message is shown when it is sent, with -x if it is lost.")
    outcome = kind.run(plan, replica_of(release), trace=show)
    if outcome is None:
        return True
    show(f"{'Late' if outcome.is_late else 'In time'}: {outcome_text(outcome)}")
    return not outcome.violates_guarantee


def main(arguments=None):
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.stalls", description=__doc__)
    mode = parser.add_mutually_exclusive_group(required=True)
    mode.add_argument("--seeds", nargs=2, type=int, metavar=("FIRST", "LAST"), help="run a range")
    mode.add_argument("--trace", type=int, metavar="SEED", help="replay one seed, with its events")
    parser.add_argument("--jobs", type=int, default=1, help="the number of processes (default: 1)")
    parser.add_argument("--release", choices=RELEASES, help="run an earlier election")
    parser.add_argument(
        "--load",
        action="store_true",
        help="draw many clients, large values, bandwidth, and faults that begin under load",
    )
    given = parser.parse_args(arguments)
    kind = UNDER_LOAD if given.load else LASTING_FAULTS
    if given.trace is not None:
        return 0 if replay(kind, given.trace, given.release) else 1
    first, last = given.seeds
    if first > last:
        parser.error(f"--seeds {first} {last} is an empty range; give the lower seed first")
    if given.jobs < 1:
        parser.error(f"--jobs must be at least 1, not {given.jobs}")
    return 0 if search(kind, range(first, last + 1), given.release, given.jobs) else 1


if __name__ == "__main__":
    sys.exit(main())
