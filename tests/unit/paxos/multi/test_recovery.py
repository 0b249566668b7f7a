"""How soon a cluster of ``Node`` objects serves again, in the simulation. Times are virtual."""

from collections import Counter
from dataclasses import replace
from functools import cache

import pytest

from paxos.multi import Node
from paxos.multi_protocol.clients import Clients
from paxos.multi_protocol.election import Elector
from paxos.multi_protocol.marker import ChosenMarkTracker
from tests.support.multi.flow_rules import RULES, install_switches
from tests.support.multi.node_simulation.checker import Violation
from tests.support.multi.node_simulation.recovery.outages import RULE
from tests.support.multi.node_simulation.recovery.plan import Fault, Plan, draw
from tests.support.multi.node_simulation.recovery.run import run_plan
from tests.support.thorough import THOROUGH

SEEDS_WITH_RARE_RULES = [305, 1075, 9177]
"""Here fire the limit of excuses, the later source's time, and the snapshot delay."""


@cache
def summary(seed):
    cluster = run_plan(draw(seed))
    return cluster.outages.longest_s, cluster.traffic_checksum


@pytest.mark.parametrize("seed", [2, 3])
def test_quick_seeds_stay_within_their_limits(seed):
    assert summary(seed)[0] > 0


@pytest.mark.parametrize("seed", range(6, 80) if THOROUGH else [7, 8])
def test_random_faults_stay_within_their_limits(seed):
    assert run_plan(draw(seed)).outages.longest_s > 0


@pytest.mark.parametrize(
    "seed", [75, 98, 133, 195], ids=["stale excuse", "duel", "unsent commands", "large Promises"]
)
def test_seed_that_has_found_a_stall_stays_within_its_limits(seed):
    assert run_plan(draw(seed)).outages.longest_s > 0


def test_candidate_without_clients_waits_for_large_promises():
    """Its peers share a slow link to it, so each part of a Promise takes longer than a timeout."""
    plan = draw(99)
    assert run_plan(replace(plan, seed=2, faults=plan.faults[:1])).outages.longest_s > 0


def test_same_seed_sends_the_same_messages():
    assert run_plan(draw(2)).traffic_checksum == summary(2)[1] != summary(3)[1]


@pytest.mark.timeout(900)
def test_every_rule_of_flow_control_fires(monkeypatch):
    """A change to the node changes each seed's run, so this takes as many seeds as it needs."""
    fired = install_switches(monkeypatch)
    for seed in [*SEEDS_WITH_RARE_RULES, *range(160)]:
        if RULES.keys() - +fired:
            run_plan(draw(seed))
    assert not RULES.keys() - +fired


KILLED_SOURCE = Plan(
    node_count=5,
    state_bytes=2_000_000,
    clients="all",
    faults=(Fault("wipe", "follower", duration_s=0.3), Fault("kill", "sender", duration_s=12)),
)
SILENT_LEADERS = Plan(seed=2, clients="all", faults=(Fault("pause", duration_s=0.3),) * 14)
"""A pause causes an election only if it hits the right moment. With six, most seeds have too few."""


def store_no_mark(patch):
    patch.setattr(ChosenMarkTracker, "with_mark", lambda _, effect: effect)


def report_no_lost_link(patch):
    report = Node._on_link_changed
    patch.setattr(Node, "_on_link_changed", lambda node, link: link.is_up and report(node, link))


def never_end_the_back_off(patch):
    def restart_timer(elector):
        elector.attempt_count = most[elector] = max(most[elector], elector.attempt_count)
        real_restart_timer(elector)

    real_restart_timer, most = Elector.restart_timer, Counter()
    patch.setattr(Elector, "restart_timer", restart_timer)


@pytest.mark.parametrize(
    ("plant", "plan"),
    [
        (store_no_mark, draw(100)),
        (report_no_lost_link, draw(89)),
        (report_no_lost_link, KILLED_SOURCE),
        (never_end_the_back_off, SILENT_LEADERS),
    ],
)
def test_planted_cause_of_a_slow_recovery_is_caught(monkeypatch, plant, plan):
    run_plan(plan)
    plant(monkeypatch)
    with pytest.raises(Violation, match=RULE):
        run_plan(plan)


def test_restart_of_all_nodes_with_a_full_log_on_slow_links_takes_under_two_seconds():
    plan = Plan(state_bytes=6_000_000, log_share=0.95, mbit_s=5, faults=(Fault("restart all"),))
    assert run_plan(plan).outages.longest_s < 2


@pytest.mark.parametrize("node_count", [3, 5])
def test_flapping_link_does_not_depose_the_leader(monkeypatch, node_count):
    def candidacy_count(*faults):
        candidates.clear()
        run_plan(Plan(node_count=node_count, clients="all", pause_s=0.05, faults=faults))
        return len(candidates)

    def take_over(clients):
        if clients.leader.ballot is None:
            candidates.append(clients.context.node_id)
        real_take_over(clients)

    real_take_over, candidates = Clients.take_over, []
    monkeypatch.setattr(Clients, "take_over", take_over)
    usual_count, flap = candidacy_count(), Fault("flap", duration_s=12)
    assert candidacy_count(flap) == usual_count
    # A node that does not ask its peers takes each reset for the leader's failure.
    monkeypatch.setattr(Elector, "may_lead_now", lambda elector: elector.is_cut_off)
    assert candidacy_count(flap) - usual_count > 4
