"""The Multi-Paxos fuzzer with epochs that a few slots fill."""

import hashlib
from dataclasses import replace

import pytest

from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.limits import LIMITS
from paxos.simulator.multi import liveness
from paxos.simulator.multi.coverage import COUNTED_FULL_EPOCHS
from paxos.simulator.multi.fuzz import find, run_plan, run_seed
from paxos.simulator.multi.moves import Move, MultiPlan, Request, Role, Target
from paxos.simulator.multi.plan import make_plan
from paxos.simulator.multi.simplify import without_features
from paxos.simulator.seed_loop import Tally
from paxos.variant_lookup import implementation_of
from tests.support.multi.fuzzing import verdicts, with_leader
from tests.support.multi.logs import violated
from tests.support.thorough import THOROUGH

SEEDS = range(1, 41)


class UnguardedLeader(Leader):
    def has_free_slot(self):
        return True


def writes(count, epoch_slot_count):
    """Return a plan without faults, in which each write gets its own slot."""
    write = Move(200_000, Request(Target(Role.ANY), "put", "a", "v"))
    limits = replace(LIMITS, epoch_slot_count=epoch_slot_count)
    return MultiPlan(1, 3, (), (write,) * count, limits=limits, checks_liveness=False)


def test_plans_with_changes_and_long_epochs_are_those_of_release_2_0_0():
    plans = [make_plan(seed, reconfigures=True) for seed in SEEDS]
    drawn = [(plan.settings, plan.commands, plan.conditions, plan.lasting) for plan in plans]
    assert hashlib.sha256(repr(drawn).encode()).hexdigest()[:16] == "3dc86f2e2eb32826"
    assert {plan.limits.epoch_slot_count for plan in plans} == {LIMITS.epoch_slot_count}


def test_seed_decides_whether_the_voters_change_unless_the_option_is_given():
    assert {make_plan(seed, has_short_epochs=True).reconfigures for seed in SEEDS} == {True, False}
    plans = (make_plan(seed, has_short_epochs=True, reconfigures=True) for seed in SEEDS)
    assert all(plan.reconfigures for plan in plans)


@pytest.mark.timeout(900)
def test_no_seed_fails_and_epochs_end_in_every_way_sometimes():
    others = "voter_changes", "replacements", "messages_across_epochs", "lasting_answers"
    tally = Tally(facts=(*COUNTED_FULL_EPOCHS, *others))
    failed = find(range(1, 201 if THOROUGH else 11), tally=tally, has_short_epochs=True)
    assert failed is None, (failed.plan.seed, failed.rule, failed.problem)
    assert tally.unseen == ()


def test_spares_are_added_at_the_end_although_each_request_fills_an_epoch():
    """In this seed a single voter proposes each request twice, and an epoch has two slots."""
    assert run_seed(790, has_short_epochs=True).rule is None


@pytest.mark.parametrize(("write_count", "full_count"), [(2, 0), (3, 1), (7, 2)])
def test_only_full_epochs_are_counted_in_a_run_without_faults(write_count, full_count):
    counts = run_plan(writes(write_count, epoch_slot_count=4)).counts
    expected = dict.fromkeys(COUNTED_FULL_EPOCHS, 0) | {"full_epochs": full_count}
    assert {name: counts[name] for name in COUNTED_FULL_EPOCHS} == expected


def test_leader_that_opens_slots_beyond_its_epoch_violates_agreement():
    runs = verdicts(with_leader(UnguardedLeader), SEEDS, has_short_epochs=True)
    assert any("agreement" in violated(verdict) for verdict in runs)


def test_leader_that_opens_slots_beyond_its_epoch_breaks_an_invariant(monkeypatch):
    monkeypatch.setattr(Leader, "has_free_slot", UnguardedLeader.has_free_slot)
    assert run_seed(1).rule is None
    assert "open slots are in its epoch" in find(SEEDS, has_short_epochs=True).problem


def test_full_epoch_that_does_not_end_violates_liveness(monkeypatch):
    monkeypatch.setattr(liveness, "LIVENESS_EVENT_COUNT", 2_000)
    monkeypatch.setattr(Learner, "is_epoch_full", lambda _self: False)
    assert find(SEEDS, has_short_epochs=True).rule == "liveness"


def test_past_the_stop_ends_a_full_epoch_and_fails_only_by_an_admission():
    implementation = implementation_of("past-the-stop", protocol="multi")
    outcome = run_plan(writes(7, epoch_slot_count=4), implementation)
    assert (outcome.rule, outcome.counts["slots"]) == (None, 7)
    runs = verdicts(implementation.replica, SEEDS, replaces=True, has_short_epochs=True)
    assert any("L1" in violated(verdict) for verdict in runs)


def test_shrinking_tries_to_keep_only_the_length_of_an_epoch():
    plan = writes(1, epoch_slot_count=4)
    lowered = replace(plan, limits=replace(plan.limits, open_call_count=2))
    assert plan in without_features(lambda: lowered)
