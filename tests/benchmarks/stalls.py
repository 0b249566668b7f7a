"""Search for clients of Multi-Paxos that wait too long under lasting faults.

Run it as ``python -m tests.benchmarks.stalls``. It exits with 1 if a run within the guarantee is
late, or if any run fails a check of safety. See docs/internals/fuzzer.md.
"""

import argparse
import gc
import sys
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pprint import pformat
from statistics import mean

from paxos.simulator._multi.releases import EARLIER_ELECTIONS
from tests.support.multi.stall_search.plan import draw_plan
from tests.support.multi.stall_search.run import GIVE_UP_MS, Outcome, replica_of, run_plan

GROUPS = {True: "within the guarantee", False: "with loss by kind or flapping"}
ROWS = {
    "Runs": len,
    "Late runs": lambda runs: sum(one.is_late for one in runs),
    f"Runs with no answer in {GIVE_UP_MS // 1000} s": lambda runs: sum(
        one.has_no_answer for one in runs
    ),
    "Longest wait in ms": lambda runs: max(one.wait_ms for one in runs),
    "Mean ballots": lambda runs: f"{mean(one.ballot_count for one in runs):.2f}",
    "Most ballots": lambda runs: max(one.ballot_count for one in runs),
}


def show(line):
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()


def outcome_text(outcome):
    return (
        f"{outcome.wait_ms} ms, limit {outcome.limit_ms} ms, {outcome.ballot_count} ballots, "
        f"{GROUPS[outcome.is_within_guarantee]}"
    )


def run_seed(release, seed):
    """Return a seed's outcome, ``None`` if it covers no client, or the text of its error."""
    try:
        return run_plan(draw_plan(seed), replica_of(release))
    except Exception as error:
        return repr(error)


def search(seeds, release, job_count):
    """Print each late or failed seed, and a table. Return whether the search has passed."""
    groups, error_count = {True: [], False: []}, 0
    with ProcessPoolExecutor(job_count, initializer=gc.freeze) as pool:
        outcomes = pool.map(partial(run_seed, release), seeds, chunksize=20)
        for seed, outcome in zip(seeds, outcomes, strict=True):
            if isinstance(outcome, Outcome):
                groups[outcome.is_within_guarantee].append(outcome)
                if outcome.is_late:
                    show(f"seed {seed}: {outcome_text(outcome)}")
            elif outcome:
                error_count += 1
                show(f"seed {seed} FAILED: {outcome}")
    show(f"\n| Seeds {seeds[0]} to {seeds[-1]} | {' | '.join(GROUPS.values())} |\n|---|---|---|")
    for title, figure in ROWS.items():
        cells = [str(figure(runs)) if runs else "-" for runs in groups.values()]
        show(f"| {title} | {' | '.join(cells)} |")
    show(f"\nRuns that failed a check of safety or raised an error: {error_count}")
    return not error_count and not any(one.is_late for one in groups[True])


def replay(seed, release):
    """Print a seed's plan and events. Return whether it has passed."""
    plan = draw_plan(seed)
    show(f"{pformat(plan, compact=True)}\nCovered clients at nodes: {plan.covered_clients()}")
    show("Times are in ms. A message is shown when it is sent, with -x if it is lost.")
    outcome = run_plan(plan, replica_of(release), trace=show)
    if outcome is None:
        return True
    show(f"{'Late' if outcome.is_late else 'In time'}: {outcome_text(outcome)}")
    return not (outcome.is_late and outcome.is_within_guarantee)


def main(arguments=None):
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.stalls", description=__doc__)
    mode = parser.add_mutually_exclusive_group(required=True)
    mode.add_argument("--seeds", nargs=2, type=int, metavar=("FIRST", "LAST"), help="run a range")
    mode.add_argument("--trace", type=int, metavar="SEED", help="replay one seed, with its events")
    parser.add_argument("--jobs", type=int, default=1, help="the number of processes (default: 1)")
    parser.add_argument("--release", choices=EARLIER_ELECTIONS, help="run an earlier election")
    given = parser.parse_args(arguments)
    if given.trace is not None:
        return 0 if replay(given.trace, given.release) else 1
    first, last = given.seeds
    if first > last:
        parser.error(f"--seeds {first} {last} is an empty range; give the lower seed first")
    if given.jobs < 1:
        parser.error(f"--jobs must be at least 1, not {given.jobs}")
    return 0 if search(range(first, last + 1), given.release, given.jobs) else 1


if __name__ == "__main__":
    sys.exit(main())
