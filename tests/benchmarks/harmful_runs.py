"""Measure how often the run that is shown for an unsafe answer violates agreement.

python -m tests.benchmarks.harmful_runs [--half held-out|development] [--count 12] [--seed 1]

It draws a seeded sample from one half of the mutants, and only the other half was used to develop
the scenarios. Both halves come from the same solutions, so many of their mutants behave alike, and
students' mistakes may be harder to show.

A mutant counts as unsafe if its first failed call sends, stores or learns something that a rule
forbids, or does not store what its reply relies on. Mutants are left out if they pass or raise an
exception, or if that call only fails to make progress or sends a wrong Nack. Not every unsafe
mutant can violate agreement.
"""

import argparse
import random
import sys
import time
from itertools import islice

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.utils.paths import PROJECT
from paxos.grading.exercises.texts import EXERCISES
from paxos.grading.rule_check import clauses
from paxos.sandbox import SandboxError
from paxos.sandbox.user_code.answers import guarded_roles
from paxos.sandbox.user_code.grade import check_roles
from tests.support.core.answer_mutants import STYLES, failed_call, mutants

HALVES = ("development", "held-out")
_PROGRESS_CLAUSES = (clauses.SEND_ACCEPT, clauses.NACK_PREPARE, clauses.NACK_ACCEPT)


def is_unsafe(mutant):
    """Decide by the rule check alone, so that the search cannot choose its own test cases."""
    try:
        call = failed_call(mutant.exercise, mutant.source, STYLES[mutant.style])
    except SandboxError:
        return False
    if call is None or call.clause in _PROGRESS_CLAUSES:
        return False
    if call.method == "find_chosen":
        return call.returned != ("None",)
    return "the sender must get" not in call.required


def unsafe_mutants(name, half, seed):
    """Yield the unsafe mutants of one half, in a seeded order. The halves never change."""
    harmless = (PROJECT / "tests" / "data" / "harmless_mutants.txt").read_text().splitlines()
    every = list(mutants([name]))
    random.Random(0).shuffle(every)
    part = every[HALVES.index(half) :: 2]
    random.Random(seed).shuffle(part)
    return (mutant for mutant in part if str(mutant) not in harmless and is_unsafe(mutant))


def violates_agreement(mutant, exercise):
    try:
        with guarded_roles({**STYLES[mutant.style], exercise.name: mutant.source}) as roles:
            run = check_roles(roles, exercise, scenario_data(), None).run
    except SandboxError:
        return False
    return run is not None and any(violation.rule == "agreement" for violation in run.violations)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--half", choices=HALVES, default="held-out")
    parser.add_argument("--count", type=int, default=12, help="mutants for each exercise")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    scenario_data()
    for exercise in EXERCISES:
        unsafe = unsafe_mutants(exercise.name, options.half, options.seed)
        sample = list(islice(unsafe, options.count))
        started_s = time.process_time()
        missed = [mutant for mutant in sample if not violates_agreement(mutant, exercise)]
        mean_s = (time.process_time() - started_s) / len(sample)
        sys.stdout.write(
            f"{exercise.name}: {len(sample) - len(missed)} of {len(sample)}, "
            f"{mean_s:.2f} s of CPU time each\n" + "".join(f"  missed: {m}\n" for m in missed)
        )


if __name__ == "__main__":
    main()
