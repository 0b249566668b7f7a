"""Fuzzer runs for tests. They are found by what they show, because seeds shift with the plans."""

from dataclasses import replace
from functools import cache

from paxos.multi_protocol.replica import Replica
from paxos.simulator.multi.fuzz import run_plan, run_seed
from paxos.simulator.multi.plan import make_plan
from paxos.simulator.multi.world import MultiImplementation
from paxos.variant_lookup import implementation_of

FIRST_SEEDS = {"applied-slot-reused": 13, "expire-ignores-renewal": 15, "expire-without-log": 9}
"""Where the search starts for a variant that few seeds expose, or whose earlier runs cannot be
checked fully in parts.

To find a new one, run ``paxos-lab fuzz --protocol multi --variant NAME --seeds 1..1000``.
"""


@cache
def outcome_of(variant, seed):
    return run_seed(seed, implementation_of(variant, protocol="multi"))


def with_leader(leader_class):
    """Return a replica class with another leader."""
    return type("Planted", (Replica,), {"leader_class": leader_class})


def verdicts(replica_class, seeds, **options):
    """Yield the log checker's verdict on each seed's plan. No invariant is asserted."""
    implementation = MultiImplementation(name="planted", replica=replica_class)
    for seed in seeds:
        plan = replace(make_plan(seed, **options), checks_liveness=False)
        yield run_plan(plan, implementation).verdict


def first_outcome(variant, shows=lambda verdict: verdict.violations):
    """Return the first of a few runs whose verdict shows something."""
    first = FIRST_SEEDS.get(variant, 1)
    for seed in range(first, first + 40):
        if shows(outcome_of(variant, seed).verdict):
            return outcome_of(variant, seed)
    raise AssertionError(f"no seed from {first} on shows this for {variant}")
