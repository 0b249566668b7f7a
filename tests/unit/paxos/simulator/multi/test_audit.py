"""Mistakes that rarely do harm: counting an old reply, and forgetting what a restart needs."""

from dataclasses import replace

import pytest

from paxos.multi_protocol.effects import Persist
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.records import Checkpoint, recover
from paxos.multi_protocol.replica import Replica
from paxos.protocol import Ballot
from paxos.simulator.multi import node
from paxos.simulator.multi.fuzz import find
from tests.support.multi.fuzzing import verdicts, with_leader
from tests.support.multi.logs import violated

SEEDS = range(1, 21)


class AnyVoteLeader(Leader):
    def counts(self, _vote):
        return True


class RoundlessCheckpoints(Replica):
    def checkpoint(self, snapshot):
        return replace(super().checkpoint(snapshot), round=0)


def test_counting_an_accepted_of_an_earlier_ballot_breaks_an_invariant(monkeypatch):
    monkeypatch.setattr(Leader, "counts", AnyVoteLeader.counts)
    # About one seed in ten finds it. The search starts at the first of them, to save time.
    assert "whose Accepted for its ballot" in find(range(25, 101)).problem


def test_counting_an_accepted_of_an_earlier_ballot_violates_r5_after_a_comeback():
    runs = verdicts(with_leader(AnyVoteLeader), SEEDS, has_short_epochs=True)
    assert any("R5" in violated(verdict) for verdict in runs)


def test_counting_a_promise_of_an_earlier_ballot_breaks_an_invariant(monkeypatch):
    on_promise = Leader.on_promise

    def with_any_ballot(leader, source, promise):
        on_promise(leader, source, replace(promise, ballot=leader.ballot))

    monkeypatch.setattr(Leader, "on_promise", with_any_ballot)
    assert "whose last Promise for its ballot" in find(SEEDS).problem


@pytest.mark.parametrize(
    ("dropped", "invariant"),
    [
        ({"round": 0}, "the round is"),
        ({"promised": Ballot.ZERO}, "the promise is"),
        ({"accepted": ()}, "the votes in unapplied slots are"),
    ],
)
def test_checkpoint_that_drops_a_field_breaks_an_invariant(monkeypatch, dropped, invariant):
    checkpoint = Replica.checkpoint
    monkeypatch.setattr(
        Replica, "checkpoint", lambda *given: replace(checkpoint(*given), **dropped)
    )
    assert invariant in find(SEEDS).problem


def test_checkpoint_that_drops_the_round_violates_r6():
    assert any(violated(verdict) == {"R6"} for verdict in verdicts(RoundlessCheckpoints, SEEDS))


def test_recovery_that_ignores_the_round_of_a_checkpoint_violates_r6(monkeypatch):
    def without_round(checkpoint, *records):
        return recover(checkpoint and replace(checkpoint, round=0), *records)

    monkeypatch.setattr(node, "recover", without_round)
    assert find(SEEDS).rule == "R6"


def test_leader_that_ignores_its_stored_round_breaks_an_invariant(monkeypatch):
    start = Leader.__init__
    monkeypatch.setattr(Leader, "__init__", lambda *given: start(*given[:-1], Checkpoint()))
    assert "the round is" in find(SEEDS).problem


def test_prepare_that_leaves_before_its_round_is_stored_breaks_an_invariant(monkeypatch):
    start_election = Leader.start_election

    def persisting_last(leader, highest):
        ballot = start_election(leader, highest)
        leader.context.effects.sort(key=lambda effect: isinstance(effect, Persist))
        return ballot

    monkeypatch.setattr(Leader, "start_election", persisting_last)
    assert "only after its round is on disk" in find(SEEDS).problem
