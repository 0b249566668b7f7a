"""The Multi-Paxos fuzzer with changes of the voters."""

import hashlib
from dataclasses import replace

import pytest

from paxos.multi_protocol.configuration import Configuration
from paxos.simulator.implementation import CORRECT
from paxos.simulator.multi.coverage import COUNTED_CHANGES
from paxos.simulator.multi.fuzz import find, run_plan, shrink
from paxos.simulator.multi.moves import ChangeDisk, ChangeVoters, Move, MultiPlan, Role, Target
from paxos.simulator.multi.plan import make_plan
from paxos.simulator.multi.run import PlanRun
from paxos.simulator.seed_loop import Tally
from paxos.variant_lookup import implementation_of
from tests.support.thorough import THOROUGH

N1, N2, N3, N4, N5 = (Target(Role.ANY, index) for index in range(5))


def plan_of(*actions):
    """Return a plan for five nodes whose actions follow each other at once."""
    moves = tuple(Move(0, action) for action in actions)
    return MultiPlan(1, 5, (), moves, replaces=True, reconfigures=True)


def performed(*actions):
    run = PlanRun(plan_of(*actions), CORRECT)
    run.perform()
    return run


def test_plans_without_changes_are_those_of_release_1_1_0():
    plans = [make_plan(seed, replaces=flag) for seed in range(1, 41) for flag in (False, True)]
    drawn = [
        (
            plan.node_count,
            plan.settings,
            plan.commands,
            plan.replaces,
            plan.lasting,
            plan.reports_links,
        )
        for plan in plans
    ]
    assert hashlib.sha256(repr(drawn).encode()).hexdigest()[:16] == "f1a0c7a3b93364aa"


@pytest.mark.timeout(900)
def test_no_seed_fails_and_every_kind_of_change_happens_sometimes():
    tally = Tally(facts=(*COUNTED_CHANGES, "replacements", "lasting_answers"))
    failed = find(range(1, 301 if THOROUGH else 21), tally=tally, reconfigures=True)
    assert failed is None, (failed.plan.seed, failed.rule, failed.problem)
    assert tally.unseen == ()


def test_disk_is_kept_if_a_list_that_may_be_chosen_needs_it():
    losses = ChangeDisk("lose", N1), ChangeDisk("lose", N4)
    assert performed(*losses).disks.unsettled == ["n1", "n4"]
    assert performed(ChangeVoters(N2, removed=(N3, N4, N5)), *losses).disks.unsettled == ["n4"]


def test_change_is_skipped_if_its_list_lacks_a_majority_of_disks():
    loss = ChangeDisk("lose", N1)
    assert len(performed(loss, ChangeVoters(N2, removed=(N4, N5))).voters.possible()) == 2
    assert len(performed(loss, ChangeVoters(N2, removed=(N3, N4, N5))).voters.possible()) == 1


def test_run_ends_by_adding_all_nodes():
    outcome = run_plan(plan_of(ChangeVoters(N1, removed=(N4, N5))))
    assert (outcome.rule, outcome.counts["returned_voters"]) == (None, 2)


def test_spare_that_cannot_be_added_again_violates_liveness(monkeypatch):
    monkeypatch.setattr(Configuration, "is_current", lambda self, _command: self.epoch == 0)
    outcome = run_plan(plan_of(ChangeVoters(N1, removed=(N4, N5))))
    assert "could not be added" in outcome.problem


def test_shrunk_plan_keeps_a_change():
    implementation = implementation_of("removed-node-votes", protocol="multi")
    failure = run_plan(
        replace(make_plan(1, reconfigures=True), checks_liveness=False), implementation
    )
    least, _ = shrink(failure, implementation, event_limit=3 * len(failure.events))
    assert len(least.plan.commands) < len(failure.plan.commands)
    assert any(isinstance(move.action, ChangeVoters) for move in least.plan.commands)
