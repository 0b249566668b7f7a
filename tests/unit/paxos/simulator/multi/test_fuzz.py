"""The Multi-Paxos fuzzer: the correct protocol passes, and each kind of mistake is found."""

from dataclasses import replace
from itertools import takewhile

import pytest

from paxos.events import problems
from paxos.multi_protocol import commands, recorder
from paxos.multi_protocol.calls import Calls
from paxos.multi_protocol.clients import Clients
from paxos.multi_protocol.configuration import Configuration
from paxos.multi_protocol.context import Context
from paxos.multi_protocol.data import MAX_VALUE_BYTES
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.limits import LIMITS
from paxos.multi_protocol.store import Store
from paxos.rng import Rng
from paxos.simulator.multi import liveness
from paxos.simulator.multi.coverage import COUNTED
from paxos.simulator.multi.fuzz import find, run_plan, run_seed, shrink
from paxos.simulator.multi.lock_workload import LockWorkload
from paxos.simulator.multi.node import MultiNode
from paxos.simulator.multi.plan import make_plan
from paxos.simulator.multi.world import MultiWorld
from paxos.simulator.seed_loop import Tally
from paxos.variant_lookup import implementation_of
from paxos.variants.multi import VARIANTS
from tests.support.multi.fuzzing import first_outcome
from tests.support.multi.logs import violated
from tests.support.thorough import THOROUGH

CATCHES = [
    ("leader-reads-alone", {"L3", "linearizable"}),
    ("no-sessions", {"L2"}),
    ("promise-one-slot", {"R1"}),
    ("commit-any-ballot", {"R5", "agreement", "L1"}),
    ("votes-after-compaction", {"R2"}),
    ("applied-slot-reused", {"R5", "agreement", "L1"}),
    ("snapshot-without-sessions", {"L2"}),
    ("checkpoint-drops-tail", {"R6"}),
    ("mark-covers-lost-vote", {"R5", "agreement", "L1"}),
    ("new-disk-votes", {"R1", "R2"}),
    ("past-the-stop", {"L1", "R1"}),
    ("expire-ignores-renewal", {"L2", "L3"}),
    ("expire-without-log", {"L2"}),
    ("watch-skips-gap", {"L6"}),
    ("edited-lists", {"R1"}),
    ("counts-once-accepted", {"R1", "R5"}),
    ("removed-node-votes", {"R1", "R5"}),
    ("snapshot-without-voters", {"L2"}),
]
SEEDS = range(1, 60)


def seeds_from(first):
    """Begin with a seed that is known to show a rare mistake. The others follow, as seeds shift."""
    return first, *range(1, 101)


@pytest.fixture
def fails_quickly(monkeypatch):
    monkeypatch.setattr(liveness, "LIVENESS_EVENT_COUNT", 2_000)


class TestCorrectProtocol:
    @pytest.mark.timeout(1_800)
    def test_no_seed_fails_and_everything_happens_sometimes(self):
        """A fuzzer that never reaches a situation shows nothing about it."""
        tally = Tally(tuple(COUNTED))
        seeds = range(1, 1_001) if THOROUGH else takewhile(lambda _: tally.unseen, range(1, 101))
        failed = find(seeds, tally=tally)
        assert failed is None, (failed.plan.seed, failed.rule, failed.problem)
        assert tally.unseen == ()

    def test_a_queued_duplicate_of_a_refused_write_breaks_no_invariant(self, monkeypatch):
        """It shares the refusal of a full session table with the first call."""
        is_queued, answers = MultiNode._is_queued, []
        monkeypatch.setattr(
            MultiNode, "_is_queued", lambda *given: answers.append(is_queued(*given)) or answers[-1]
        )
        world = MultiWorld(1, limits=replace(LIMITS, client_session_count=1))
        # n2 learns results from later Accepts, and calls queue up while it syncs its votes.
        for at_ms in range(1, 200):
            calls = [(1, "first", at_ms), *[(2, "second", 1)] * (at_ms > 50)]
            for node, session, number in calls:
                write = commands.Command(session, number, "put", "k", "v")
                world.after(at_ms * 1_000_000, world.call, node, write, lambda _result: None)
        world.run()
        assert any(answers)

    def test_transactions_with_the_largest_values_stay_within_their_limit(self):
        locks = LockWorkload(Rng(1), "abc", lambda: "v" * MAX_VALUE_BYTES, LIMITS.message_bytes)
        for _ in range(200):
            Calls("n1", "", 1).open(
                commands.Command("", 0, "txn", "", **locks.arguments("txn")), None, votes=True
            )

    def test_a_seed_always_gives_the_same_valid_log(self):
        """Replay by seed depends on this."""
        for seed in range(1, 4):
            events = run_seed(seed).events
            assert events == run_seed(seed).events
            assert [problem for event in events for problem in problems(event)] == []

    def test_each_seed_leaves_some_features_out(self):
        plans = [make_plan(seed) for seed in SEEDS]
        kinds = [frozenset(type(move.action) for move in plan.commands) for plan in plans]
        assert len(set(kinds)) > 10
        assert {plan.limits == LIMITS for plan in plans} == {True, False}
        assert {plan.replaces for plan in plans} == {True, False}
        assert all(make_plan(seed, replaces=True).replaces for seed in SEEDS)


@pytest.mark.usefixtures("fails_quickly")
class TestPlantedMistakes:
    def test_a_node_that_gets_no_vote_back_violates_liveness(self, monkeypatch):
        """The other nodes would go on answering without it."""
        monkeypatch.setattr(Configuration, "is_current", lambda *_: False)
        assert "did not finish" in find(SEEDS, replaces=True).problem

    def test_a_node_that_does_not_answer_violates_liveness(self, monkeypatch):
        """Safety alone would accept a cluster that does nothing."""
        monkeypatch.setattr(Clients, "answer", lambda *_: None)
        assert find(SEEDS).rule == "liveness"

    def test_a_mistake_that_healing_hides_is_found_under_lasting_faults(self, monkeypatch):
        """Without relays, a node that is cut off from the leader cannot get its command there."""
        on_forward = Clients.on_forward
        monkeypatch.setattr(
            Clients,
            "on_forward",
            lambda self, *given: self.leader.ballot and on_forward(self, *given),
        )
        failure = find(seeds_from(5))
        assert "reached a majority" in failure.problem
        assert run_plan(replace(failure.plan, lasting=())).rule is None

    def test_a_leader_that_compares_reported_ballots_by_round_only_is_found(self, monkeypatch):
        """This needs two leaders in one round, which the pre-vote almost never allows."""
        monkeypatch.setattr(
            Leader, "outranks", lambda _self, vote, other: vote.ballot.round > other.ballot.round
        )
        assert "R4" in violated(find(seeds_from(32)).verdict)

    def test_a_broken_invariant_fails_the_seed(self, monkeypatch):
        """The assertion becomes a result that can be shrunk."""
        monkeypatch.setattr(Leader, "on_applied", lambda *_: None)
        assert find(SEEDS).rule == "invariant"

    def test_an_exception_fails_the_seed_and_names_its_place(self, monkeypatch):
        monkeypatch.setattr(Leader, "outranks", None)
        failure = find(SEEDS)
        assert failure.rule == "exception"
        assert "leader.py" in failure.problem

    def test_a_message_above_the_limit_is_found(self, monkeypatch):
        """A real node would refuse it, every time that it is sent again."""
        monkeypatch.setattr(Context, "fitting_count", lambda _self, values, _: len(list(values)))
        assert "so large" in find(SEEDS).problem

    def test_a_store_that_ignores_its_limit_of_sessions_is_found(self, monkeypatch):
        monkeypatch.setattr(
            Store, "client_session_count", property(lambda _: 0, lambda *_: None), raising=False
        )
        assert find(seeds_from(23)).rule in {"L2", "L3"}

    def test_a_command_that_outlives_its_call_is_found(self, monkeypatch):
        """Otherwise a node without a majority would collect commands without a limit."""
        cancel = Calls.cancel
        monkeypatch.setattr(Calls, "cancel", lambda *arguments: cancel(*arguments) and False)
        assert "no client waits" in find(SEEDS).problem

    def test_messages_that_multiply_are_found(self, monkeypatch):
        send = Context.send
        monkeypatch.setattr(Context, "send", lambda *given: [send(*given) for _ in range(3)])
        monkeypatch.setattr("paxos.simulator.multi.run.MAX_EVENT_COUNT", 3_000)
        assert "flood" in find(SEEDS).problem

    def test_a_log_that_is_never_compacted_is_found(self, monkeypatch):
        monkeypatch.setattr(Learner, "is_checkpoint_due", lambda _self: False)
        assert "checkpoint" in find(SEEDS).problem

    def test_a_malformed_command_that_is_not_refused_is_found(self, monkeypatch):
        monkeypatch.setattr(commands, "validate_number", lambda *_: None)
        assert find(seeds_from(9)) is not None

    def test_a_log_that_is_only_partly_checked_is_a_finding(self, monkeypatch):
        """Without the causes of commands, the clients' replies cannot be matched to answers."""
        recorded = recorder.input_event
        monkeypatch.setattr(recorder, "input_event", lambda *given: recorded(*given[:3]))
        failure = find(SEEDS)
        assert (failure.rule, failure.verdict.verdict) == ("not checked", "ok")

    def test_a_log_that_cannot_be_checked_is_a_finding(self, monkeypatch):
        """Here the log hides what each slot holds, so the checker's model cannot follow."""
        recorded = recorder.effect_event

        def with_unknown_operations(*arguments):
            event = recorded(*arguments)
            for command in event.get("commands", ()) if event else ():
                command["op"] = "unknown"
            return event

        monkeypatch.setattr(recorder, "effect_event", with_unknown_operations)
        # In some seeds another finding comes first, because the false log hides a write.
        rules = {run_seed(seed).rule for seed in SEEDS[:6]}
        assert "not checked" in rules
        assert None not in rules


class TestVariants:
    def test_every_variant_has_a_case(self):
        """A new variant must be found too."""
        assert {variant for variant, _ in CATCHES} == set(VARIANTS)

    @pytest.mark.parametrize(("variant", "rules"), CATCHES)
    def test_log_checker_catches_each_variant(self, variant, rules):
        assert first_outcome(variant, lambda verdict: rules <= violated(verdict))

    def test_a_variant_runs_the_pre_vote_and_forced_elections(self):
        counts = first_outcome("applied-slot-reused").counts
        assert counts["pre_votes"]
        assert counts["forced_elections"]

    def test_a_shrunk_plan_is_shorter_and_violates_the_same_rule(self):
        """Shrinking stops at its limit with the best plan so far."""
        implementation = implementation_of("promise-one-slot", protocol="multi")
        # Some seeds fail only in the liveness check, which shrinking must then keep.
        plans = (replace(make_plan(seed), checks_liveness=False) for seed in SEEDS)
        plan = next(p for p in plans if run_plan(p, implementation).rule)
        failure = run_seed(plan.seed, implementation)
        assert shrink(failure, implementation, event_limit=1)[1] == 1
        least, _ = shrink(failure, implementation, event_limit=5 * len(failure.events))
        assert len(least.plan.commands) < len(failure.plan.commands)
        assert not least.plan.checks_liveness
        assert run_plan(least.plan, implementation).rule == failure.rule
