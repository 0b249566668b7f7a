"""The Multi-Paxos fuzzer: the correct protocol passes, and the log checker catches each variant.

A change to the plans or to the protocol's messages can move a pinned seed. To find the new one,
run ``paxos-lab fuzz --protocol multi --variant NAME --seeds 1..500``.
"""

import pytest

from paxos._multi.clients import Clients
from paxos._multi.leader import Leader
from paxos._multi.store import Store
from paxos.events import problems
from paxos.parts import parts_of
from paxos.simulator._multi.fuzz import (
    COUNTED_WITH_REPLACEMENTS,
    MultiTally,
    find,
    run_plan,
    run_seed,
    shrink,
)
from paxos.variants._multi import VARIANTS
from tests.support.thorough import THOROUGH

CATCHES = [
    ("leader-reads-alone", 1, {"L3"}),
    ("leader-reads-alone", 5, {"L3", "linearizable"}),
    ("no-sessions", 1, {"L2"}),
    ("promise-one-slot", 1, {"R1"}),
    ("commit-any-ballot", 5, {"R5", "agreement", "L1"}),
    ("votes-after-compaction", 1, {"R2"}),
    ("applied-slot-reused", 101, {"R5", "agreement", "L1"}),
    ("snapshot-without-sessions", 1, {"L2"}),
    ("checkpoint-drops-tail", 1, {"R6"}),
    ("new-disk-votes", 1, {"R1", "R2"}),
    ("past-the-stop", 1, {"L1", "R1"}),
]


class TestCorrectProtocol:
    @pytest.mark.slow
    def test_no_seed_fails_and_everything_happens_sometimes(self):
        """A fuzzer that never reaches a situation shows nothing about it."""
        tally = MultiTally()
        failed = find(range(1, 201 if THOROUGH else 37), tally=tally)
        assert failed is None, (failed.plan.seed, failed.rule, failed.problem)
        assert tally.unknown_count == 0
        assert tally.unseen == ()

    @pytest.mark.slow
    def test_no_seed_fails_with_replacements_and_each_kind_happens(self):
        """Replacements finish, are interrupted, refused and resumed, and old disks return."""
        tally = MultiTally(facts=tuple(COUNTED_WITH_REPLACEMENTS))
        failed = find(range(1, 41 if THOROUGH else 13), tally=tally, replaces=True)
        assert failed is None, (failed.plan.seed, failed.rule, failed.problem)
        assert tally.unknown_count == 0
        assert tally.unseen == ()

    def test_a_node_that_gets_no_vote_back_violates_liveness(self, monkeypatch):
        """The other nodes would go on answering without it."""
        monkeypatch.setattr(Store, "is_current", lambda *_: False)
        monkeypatch.setattr("paxos.simulator._multi.run.LIVENESS_EVENT_COUNT", 500)
        outcome = run_seed(2, replaces=True)
        assert "did not finish" in outcome.problem

    def test_a_duplicate_call_may_share_an_answer_that_is_already_due(self):
        """In this seed the client gets the first answer, although its call is logged after it."""
        assert run_seed(386).verdict.ok

    def test_a_seed_always_gives_the_same_valid_log(self):
        """Replay by seed depends on this."""
        lines = run_seed(2).lines
        assert lines == run_seed(2).lines
        assert [problem for line in lines for problem in problems(line)] == []

    def test_a_node_that_does_not_answer_violates_liveness(self, monkeypatch):
        """Safety alone would accept a cluster that does nothing."""
        monkeypatch.setattr(Clients, "answer", lambda *_: None)
        monkeypatch.setattr("paxos.simulator._multi.run.LIVENESS_EVENT_COUNT", 500)
        outcome = run_seed(2)
        assert outcome.rule == "liveness"
        assert outcome.problem.endswith("did not answer")

    def test_a_broken_invariant_fails_the_seed(self, monkeypatch):
        """The assertion becomes a result that can be shrunk."""
        monkeypatch.setattr(Leader, "on_applied", lambda *_: None)
        assert find([2]).rule == "invariant"


class TestVariants:
    def test_every_variant_has_a_pinned_seed(self):
        """A new variant must be found too."""
        assert {variant for variant, _, _ in CATCHES} == set(VARIANTS)

    @pytest.mark.parametrize(("variant", "seed", "rules"), CATCHES)
    def test_log_checker_catches_each_variant(self, variant, seed, rules):
        outcome = run_seed(seed, parts_of(variant, protocol="multi"))
        assert rules <= {violation.rule for violation in outcome.verdict.violations}

    def test_a_shrunk_plan_is_shorter_and_violates_the_same_rule(self):
        """Shrinking stops at its limit with the best plan so far."""
        parts = parts_of("promise-one-slot", protocol="multi")
        found = run_seed(1, parts)
        least, run_count = shrink(found, parts, run_limit=6)
        assert run_count == 6
        assert len(least.plan.commands) < len(found.plan.commands)
        assert run_plan(least.plan, parts).rule == found.rule
