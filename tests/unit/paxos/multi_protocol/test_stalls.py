"""The search for stalls, and the stalls that it found. See docs/internals/verification.md."""

from dataclasses import replace

import pytest

from paxos.multi_protocol import effects
from paxos.multi_protocol.messages import Accepted
from paxos.multi_protocol.replica import Replica
from tests.benchmarks.stalls import main
from tests.support.multi.stall_search.load_plan import LoadPlan, SingleWrite, Writer, draw_load_plan
from tests.support.multi.stall_search.load_run import run_load_plan
from tests.support.multi.stall_search.plan import Flapping, Plan, draw_plan
from tests.support.multi.stall_search.run import GIVE_UP_MS, replica_of, run_plan
from tests.support.multi.stall_search.timed_cluster import TimedCluster
from tests.support.thorough import THOROUGH

SEEDS = range(2000 if THOROUGH else 120)
BATCH_COUNT = 4
TIMING_SEEDS = range(8)
STALLS = {
    # Each is a drawn plan without the nodes, faults and clients that its stall does not need.
    "new node beside a busy leader": Plan(
        size=4,
        leader=1,
        pauses_ms={2: 400, 1: 100},
        round_trip_ms=300,
        far=(2,),
        late_starters=(2,),
        silent=((2, 1),),
    ),
    "leader restarts behind long links": Plan(
        size=3,
        leader=3,
        pauses_ms={2: 400},
        round_trip_ms=300,
        far=(3,),
        restart=(3, 300),
        closed=((1, 2),),
    ),
    "leader restarts among slow disks": Plan(
        size=3, leader=3, pauses_ms={2: 400}, sync_ms=600, slow=(1, 2, 3), restart=(3, 0)
    ),
    "leader's Accepts are lost": Plan(
        size=3, leader=2, pauses_ms={2: 400}, lost=((2, 1, "Accept"), (2, 3, "Accept"))
    ),
    "Forwards to a busy leader are lost": Plan(
        size=3, leader=1, pauses_ms={3: 400, 2: 400}, lost=((2, 1, "Forward"),)
    ),
    "link to the relay flaps": Plan(
        size=3,
        leader=2,
        pauses_ms={3: 400},
        silent=((2, 3), (3, 2)),
        flapping=Flapping(link=(1, 3), up_ms=100, down_ms=100),
    ),
    # The same plan, with a leader that no node reaches.
    "link flaps while the leader is silent": Plan(
        size=3,
        leader=2,
        pauses_ms={3: 400},
        silent=((1, 2), (2, 1), (2, 3), (3, 2)),
        flapping=Flapping(link=(1, 3), up_ms=100, down_ms=100),
    ),
    "restarted leader's Prepares are lost": Plan(
        size=3,
        leader=1,
        pauses_ms={1: 400},
        restart=(1, 0),
        lost=((1, 2, "Prepare"), (1, 3, "Prepare")),
    ),
}
SLOW_NODE_BEHIND_A_RELAY = Plan(
    size=3,
    leader=2,
    pauses_ms={1: 400, 2: 400},
    deadline_ms=3900,
    sync_ms=600,
    slow=(1,),
    silent=((1, 2),),
)
RELAYED_UNDER_LOAD = LoadPlan(
    size=3,
    leader=1,
    pauses_ms={},
    writers=(Writer(2, 20_000, pause_ms=50),) * 2,
    single_writes=tuple(SingleWrite(2, 1, after_ms) for after_ms in range(0, 1000, 100)),
    silent=((1, 2), (2, 1)),
)
STALLS_UNDER_LOAD = {
    "link to the leader falls silent on a LAN": replace(RELAYED_UNDER_LOAD, timing_seed=2),
    "slow link to the leader falls silent": replace(
        RELAYED_UNDER_LOAD, round_trip_ms=40, far=(1, 2, 3), mbit_per_s=4
    ),
    "only Forward is lost beside a busy leader": LoadPlan(
        size=3,
        leader=1,
        pauses_ms={},
        writers=(Writer(1, 32_768, pause_ms=5),),
        single_writes=(SingleWrite(2, 1, after_ms=0),),
        lost_once=((2, 1, "Forward"),),
    ),
}


def outcomes_of(stall, replica_class):
    for seed in TIMING_SEEDS:
        yield run_plan(replace(STALLS[stall], timing_seed=seed), replica_class)


@pytest.mark.parametrize("stall", STALLS)
def test_known_stall_gets_no_answer_with_the_election_of_0_10(stall):
    assert any(outcome.has_no_answer for outcome in outcomes_of(stall, replica_of("0.10.0")))


@pytest.mark.parametrize("stall", STALLS)
def test_known_stall_is_answered_in_time(stall):
    assert [outcome for outcome in outcomes_of(stall, Replica) if outcome.is_late] == []


def test_client_with_a_short_deadline_gets_answers_although_commits_are_lost():
    """This is outside the guarantee, and some waits exceed the search's limit."""
    lost = (1, 2, "Commit"), (1, 3, "Commit")
    plan = Plan(size=3, leader=1, pauses_ms={3: 400}, deadline_ms=320, lost=lost)
    plans = [replace(plan, timing_seed=seed) for seed in TIMING_SEEDS]
    assert any(run_plan(p, replica_of("0.10.0")).has_no_answer for p in plans)
    assert not any(run_plan(p).has_no_answer for p in plans)


def test_slow_node_finds_its_relay_in_time():
    """Its pre-votes end while it syncs, so it must take a route as soon as a reply shows one."""
    plans = [replace(SLOW_NODE_BEHIND_A_RELAY, timing_seed=seed) for seed in TIMING_SEEDS]
    assert any(run_plan(plan, replica_of("0.10.0")).is_late for plan in plans)
    assert not any(run_plan(plan).is_late for plan in plans)


@pytest.mark.parametrize("batch", range(BATCH_COUNT))
def test_seeds_are_safe_and_in_time_within_the_guarantee(batch):
    outcomes = {seed: run_plan(draw_plan(seed)) for seed in SEEDS[batch::BATCH_COUNT]}
    promised = {seed: o for seed, o in outcomes.items() if o and o.is_within_guarantee}
    assert len(promised) > len(outcomes) / 3
    assert {seed: o for seed, o in promised.items() if o.is_late} == {}


def test_seeds_draw_every_fault():
    plans = [draw_plan(seed) for seed in SEEDS]
    plans = [plan for plan in plans if plan.covered_clients()]
    for fault in ("late_starters", "restart", "silent", "closed", "lost", "flapping"):
        assert {bool(getattr(plan, fault)) for plan in plans} == {False, True}, fault
    assert {plan.size for plan in plans} == {3, 4, 5, 7}


def test_vote_leaves_only_after_its_sync():
    arrivals_ms = []

    class Observed(Replica):
        def step(self, given):
            if isinstance(getattr(given, "message", None), Accepted) and given.source == 2:
                arrivals_ms.append(cluster.now_ms - began_ms)
            return super().step(given)

    cluster = TimedCluster(Plan(size=3, leader=1, pauses_ms={}, sync_ms=100, slow=(2,)), Observed)
    for _ in range(2):  # The first write also elects the leader.
        began_ms = cluster.now_ms
        cluster.request(1, "put", "k", "v")
        cluster.run(5000)
    assert arrivals_ms
    assert min(arrivals_ms) >= 80


def test_nodes_that_apply_different_values_are_caught():
    class Disagreeing(Replica):
        def step(self, given):
            value = str(self.context.node_id)
            return [
                replace(effect, value=value) if isinstance(effect, effects.Applied) else effect
                for effect in super().step(given)
            ]

    with pytest.raises(AssertionError, match="slot 1"):
        run_plan(Plan(size=3, leader=1, pauses_ms={1: 400}), Disagreeing)


def test_trace_does_not_change_a_run():
    plan, lines = STALLS["leader restarts behind long links"], []
    assert run_plan(plan, trace=lines.append) == run_plan(plan)
    assert lines


@pytest.mark.parametrize("mode", [["--trace", "3274"], ["--seeds", "3274", "3275"]])
def test_command_fails_only_with_the_election_that_stalls(mode):
    assert main([*mode, "--release", "0.10.0"]) == 1
    assert main(mode) == 0


def test_sync_that_outlasts_the_timeout_may_delay_an_answer_but_not_prevent_it():
    outcome = run_plan(draw_plan(3262))
    assert outcome.is_late
    assert not outcome.violates_guarantee
    assert replace(outcome, has_time_bound=True).violates_guarantee
    assert replace(outcome, wait_ms=GIVE_UP_MS).violates_guarantee


@pytest.mark.parametrize("stall", STALLS_UNDER_LOAD)
def test_known_stall_under_load_is_late_in_0_11(stall):
    plan = STALLS_UNDER_LOAD[stall]
    outcome = run_load_plan(plan, replica_of("0.11.0"))
    assert outcome.wait_ms > outcome.limit_ms
    # Only a node with further clients can answer a later command.
    assert outcome.is_passed == (plan.writers[0].node == 2)


def test_queue_on_a_slow_link_is_neither_late_nor_passed():
    writers = (Writer(2, 32_768, pause_ms=1),) * 24
    outcome = run_load_plan(LoadPlan(size=3, leader=1, pauses_ms={}, writers=writers, mbit_per_s=4))
    assert 1000 < outcome.wait_ms <= outcome.limit_ms
    assert outcome.passed_ms == 0


def test_seeds_under_load_draw_every_fault():
    plans = [draw_load_plan(seed) for seed in SEEDS]
    for fault in ("silent", "closed", "lost_once", "heal_ms", "narrow"):
        assert {bool(getattr(plan, fault)) for plan in plans} == {False, True}, fault
    assert {1, 32_768} <= {client.value_bytes for plan in plans for client in plan.clients}


@pytest.mark.parametrize("mode", [["--trace", "12"], ["--seeds", "12", "12"]])
def test_command_finds_a_stall_under_load(mode):
    assert main(["--load", *mode, "--release", "0.11.0"]) == 1


@pytest.mark.parametrize("stall", STALLS_UNDER_LOAD)
def test_known_stall_under_load_is_answered_in_time(stall):
    plans = [replace(STALLS_UNDER_LOAD[stall], timing_seed=seed) for seed in range(3)]
    assert [outcome for outcome in map(run_load_plan, plans) if outcome.is_late] == []


def test_seeds_under_load_are_safe_and_in_time():
    seeds = range(400 if THOROUGH else 10)
    outcomes = {seed: run_load_plan(draw_load_plan(seed)) for seed in seeds}
    covered = {seed: outcome for seed, outcome in outcomes.items() if outcome}
    assert len(covered) > len(outcomes) / 2
    assert {seed: outcome for seed, outcome in covered.items() if outcome.is_passed} == {}
    # No time limit holds for a node whose link is slower than the other nodes' writes.
    timed = [seed for seed in covered if not draw_load_plan(seed).outruns_narrow_nodes]
    assert len(timed) > len(outcomes) / 2
    assert {seed: covered[seed] for seed in timed if covered[seed].is_late} == {}
