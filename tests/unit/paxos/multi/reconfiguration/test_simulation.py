"""Changes of members in a seeded simulation, and the planted bugs that it must catch."""

import asyncio
import json
from collections import Counter
from dataclasses import replace
from functools import cache

import pytest

from paxos.multi.change import Change
from paxos.multi_protocol.commands import CHANGES, decode_batch
from paxos.multi_protocol.configuration import INVITED, RETIRED, Configuration
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.membership import Membership
from paxos.multi_protocol.messages import Accept
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.store import Store
from paxos.protocol import majority
from tests.support.multi.node_simulation.checker import Violation
from tests.support.multi.node_simulation.reconfiguration.checker import MembershipChecker
from tests.support.multi.node_simulation.reconfiguration.cluster import simulate
from tests.support.multi.node_simulation.reconfiguration.random_run import run_seed
from tests.support.thorough import THOROUGH

SITUATIONS = {
    *(
        f"{call} {end}"
        for call in ("write", "invite", "retire")
        for end in ("ok", "failed", "unknown")
    ),
    *("joined", "joiner caught up by snapshot", "no founder left"),
    *("leader removed", "stopped voter removed", "invitation removed"),
    *("concurrent changes", "change overtaken by another", "applied after unknown"),
    *("partition", "lost message", "power cut during a sync"),
    *("lost disk", "disk replaced", "majority at risk"),
    *("bare majority answered", "bare majority needed a node that had missed a change"),
}
SEED_LIMIT_COUNT = 300
"""A change to the node changes each seed's run, so a search takes as many seeds as it needs."""


@cache
def seen_in(seed):
    return +run_seed(seed).seen


@pytest.mark.parametrize("seed", range(200 if THOROUGH else 15))
def test_random_changes_and_faults_break_no_rule(seed):
    seen = seen_in(seed)
    assert seen["bare majority answered"] or seen["majority at risk"]


def test_random_runs_reach_every_situation():
    seen = Counter()
    for seed in range(SEED_LIMIT_COUNT):
        if SITUATIONS - set(seen):
            seen += seen_in(seed)
    assert not SITUATIONS - set(seen)


def test_same_seed_chooses_the_same_values():
    assert run_seed(0).chosen == run_seed(0).chosen != run_seed(1).chosen


# --- faults that a seed has found ------------------------------------------------------


def test_removal_is_refused_if_the_node_becomes_the_last_voter_during_the_roll_call():
    async def scenario(cluster):
        host = cluster.hosts[2]
        assert await cluster.write(host, 2000)
        first = cluster.spawn(cluster.change(host, "retire", 1, 5000))
        await asyncio.sleep(0.03)  # This is less than one question of a roll call takes.
        await cluster.change(host, "retire", 2, 5000)
        await first

    cluster = simulate(scenario, 0, founder_count=2, longest_sync_s=0.001, checkpoint_slot_count=50)
    assert [call.status for call in cluster.checker.changes] == ["ok", "failed"]
    assert list(cluster.checker.voters) == [2]


# --- planted bugs ----------------------------------------------------------------------


def assert_a_seed_breaks(rule, *, first_seed=0):
    """Run seeds until one breaks this rule. A ``first_seed`` that is known to do so saves time."""
    broken = {}
    for seed in range(first_seed, first_seed + SEED_LIMIT_COUNT):
        try:
            run_seed(seed)
        except Violation as violation:
            broken[seed] = str(violation).partition(",")[0]
            if broken[seed].startswith(rule):
                return
    pytest.fail(f"no seed breaks the rule that {rule}; other violations: {broken}")


def test_quorum_of_the_founders_is_caught(monkeypatch):
    def stored_membership(learner):
        return replace(real(learner), voters=frozenset(learner.context.founders))

    real = Learner.stored_membership
    monkeypatch.setattr(Learner, "stored_membership", stored_membership)
    assert_a_seed_breaks("a majority of the voters", first_seed=6)


def let_removed_nodes_vote(monkeypatch):
    """The bug has two halves, because the node withholds its vote and its peers would not count it."""

    def has_voting_disk(learner):
        return real(learner) or learner.context.node_id in learner.membership.removed

    def is_quorum(membership, nodes):
        return len((membership.voters | membership.removed) & {*nodes}) >= membership.quorum

    real = Learner.has_voting_disk.fget
    monkeypatch.setattr(Learner, "has_voting_disk", property(has_voting_disk))
    monkeypatch.setattr(Membership, "is_quorum", is_quorum)


def test_removed_node_that_votes_is_caught(monkeypatch):
    let_removed_nodes_vote(monkeypatch)
    assert_a_seed_breaks("a majority of the voters")


def test_wrong_quorum_that_goes_unchecked_leads_to_two_values_in_a_slot(monkeypatch):
    let_removed_nodes_vote(monkeypatch)
    monkeypatch.setattr(MembershipChecker, "is_majority", lambda *_: True)
    assert_a_seed_breaks("each slot has one value", first_seed=7)


def test_change_that_counts_once_it_is_accepted_is_caught(monkeypatch):
    def on_vote_request(replica, source, message):
        real(replica, source, message)
        if not (isinstance(message, Accept) and message.slot in replica.acceptor.accepted):
            return
        store = replica.learner.store
        for command in decode_batch(message.value):
            if command.op in CHANGES and store.configuration.is_current(command):
                disks = store.configuration.disks | {
                    command.key: INVITED if command.op == "invite" else RETIRED
                }
                members = json.loads(command.value)
                changed = Configuration(disks=disks, addresses=members)
                replica.learner.membership = changed.membership(replica.context.founders)

    real = Replica.on_vote_request
    monkeypatch.setattr(Replica, "on_vote_request", on_vote_request)
    assert_a_seed_breaks("a majority of the voters")


def test_snapshot_without_the_members_is_caught(monkeypatch):
    def install(learner, snapshot):
        store = json.loads(snapshot.store)
        store.pop("addresses", None)
        real(learner, replace(snapshot, store=json.dumps(store)))

    real = Learner.install
    monkeypatch.setattr(Learner, "install", install)
    assert_a_seed_breaks("a majority of the voters", first_seed=8)


def test_promise_counted_from_a_node_that_never_sent_one_is_caught(monkeypatch):
    """The candidate awaits only the peers that it has met, and counts every other voter."""

    def start_election(leader, highest):
        ballot = real(leader, highest)
        leader.election.awaited = dict.fromkeys(leader.context.members, leader.election.first)
        return ballot

    real = Leader.start_election
    monkeypatch.setattr(Leader, "start_election", start_election)
    assert_a_seed_breaks("a majority of the voters promised")


def test_change_that_ignores_a_failed_probe_is_caught(monkeypatch):
    def run(change):
        async def request(command, timeout_ms):
            reply = await change.request(command, timeout_ms)
            return replace(reply, status="mismatch") if command.op == "admit" else reply

        return real(replace(change, request=request))

    real = Change.run
    monkeypatch.setattr(Change, "run", run)
    assert_a_seed_breaks("an acknowledged change is in use")


def test_roll_call_that_refuses_nothing_is_caught(monkeypatch):
    monkeypatch.setattr(Change, "_check_answers", lambda *_: "")
    assert_a_seed_breaks("the cluster converges", first_seed=49)


def test_write_that_runs_again_after_its_session_was_deleted_is_caught(monkeypatch):
    """A removal or a new disk deletes the node's sessions, so the store must refuse their writes."""

    def earlier_result(store, command):
        return real(store, command) if command.session in store.sessions else None

    real = Store.earlier_result
    monkeypatch.setattr(Store, "earlier_result", earlier_result)
    assert_a_seed_breaks("a command is applied at most once", first_seed=43)


def test_quorum_that_does_not_shrink_with_a_removal_is_caught(monkeypatch):
    quorum = property(lambda membership: majority(len(membership.voters | membership.removed)))
    monkeypatch.setattr(Membership, "quorum", quorum)
    assert_a_seed_breaks("a bare majority answers", first_seed=4)
