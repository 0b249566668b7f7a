"""The model checker for Multi-Paxos: its state counts, its reductions and its counterexamples.

The state counts are pinned, so that a search cannot shrink unnoticed. A change of the core may
change them; update them, and docs/internals/verification.md, when the other assertions hold.
"""

import random
from dataclasses import replace

import pytest

from paxos.checker import check_lines
from paxos.explorer import Ended
from paxos.explorer.multi import budget, replicas, rules
from paxos.explorer.multi.models import DEFAULT_MODELS, EXPOSED_BY, MEMBERS, MODELS
from paxos.explorer.multi.scenario import Script
from paxos.explorer.multi.search import Search
from paxos.multi_protocol.commands import Entry, Result, Status
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT
from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint
from paxos.multi_protocol.replica import Replica
from paxos.protocol import Ballot
from paxos.scenario import parse
from paxos.simulator.player import play
from paxos.variant_lookup import implementation_of
from paxos.variants.multi import VARIANTS
from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH

STATE_COUNTS = {
    "election": 24_839,
    "two-slots": 4_543,
    "log": 46_352,
    "read": 73_630,
    "restart": 7_656,
    "checkpoint": 2_889,
    "relay": 19_803,
    "lost-disk": 155_847,
    "retry": 119_486,
    "crash": 23_617,
    "snapshot": 13_390,
    "replace": 30_906,
    "voters": 82_298,
    "grow-retry": 3_605,
    "grow": 98_057,
    "roll-over": 19_136,
    "last-slot": 17_486,
    "old-disk": 180_983,
    "forward": 536_009,
    "duel": 207_230,
}
SHORT_LIST_STATE_LIMIT = 50_000
"""The short list searches a larger model only for the counterexamples of its variants."""
VIOLATED = {
    "leader-reads-alone": "reads",
    "no-sessions": "writes",
    "snapshot-without-sessions": "writes",
}


def replayed(moves, model, variant=None):
    script = Script(moves, model, VARIANTS[variant].replica if variant else Replica)
    scenario = parse("test", script.scenario("test", variant))
    return play(scenario, 3, 1, implementation_of(variant, protocol="multi"))


def successors(search, nodes, facts):
    """Yield every step from a state, with no reduction, and the state after it."""
    for index, member in enumerate(MEMBERS):
        for step in search.tables.steps(member, nodes[index], facts):
            if (left := budget.paid(facts, step.cost)) is not None:
                yield step, ((*nodes[:index], step.after, *nodes[index + 1 :]), left | step.added)


@pytest.mark.parametrize(
    "name", [name for name in MODELS if THOROUGH or STATE_COUNTS[name] < SHORT_LIST_STATE_LIMIT]
)
def test_correct_core_has_every_property_and_the_pinned_state_count(name):
    explored = Search(MODELS[name]).run()
    assert set(explored.verdicts.values()) == {"holds", "seen"}
    assert explored.progress.distinct == STATE_COUNTS[name]


def test_docs_give_the_pinned_state_counts():
    page = ROOT / "docs/internals/verification.md"
    rows = page.read_text(encoding="utf-8").splitlines()
    for name, count in STATE_COUNTS.items():
        (row,) = (line for line in rows if line.startswith(f"| `{name}` |"))
        assert f"| {count:,} |" in row
        assert all(variant in row for variant, model in EXPOSED_BY.items() if model == name)


def test_default_models_require_everything_but_the_return_of_an_old_disk():
    required = {goal for name in DEFAULT_MODELS for goal in MODELS[name].reaches}
    assert rules.SOMETIMES.keys() - required == {"chosen", "old-disk"}


@pytest.mark.parametrize("variant", EXPOSED_BY)
def test_counterexample_of_a_variant_replays_and_is_confirmed(variant):
    model = MODELS[EXPOSED_BY[variant]]
    result = Search(model, VARIANTS[variant].replica).run()
    run = replayed(result.counterexamples[VIOLATED.get(variant, "agreement")].moves, model, variant)
    assert run.failure is None
    assert check_lines(run.events).violations


def test_every_node_may_start_phase_1_without_a_request():
    search = Search(MODELS["election"])
    steps = [step for step, _ in successors(search, *search.start()) if step.move.request is None]
    assert {step.move.node for step in steps if budget.BALLOT in step.cost} == set(MEMBERS)


def test_search_reports_a_broken_invariant(monkeypatch):
    """The patched candidate keeps its ballot after it has applied the slot of its Prepare."""
    monkeypatch.setattr(Replica, "restart_outdated_election", lambda _self: None)
    (evidence,) = Search(MODELS["election"]).run().counterexamples["invariants"].evidence
    assert evidence.endswith("a candidate has not applied the first slot of its Prepare")


def test_search_finds_two_chosen_values_if_a_leader_leaves_its_epoch():
    """A subclass is exempt from the invariants, so the bug must really do harm."""

    class UnboundedLeader(Leader):
        def has_free_slot(self):
            return True

    class UnboundedReplica(Replica):
        leader_class = UnboundedLeader

    assert list(Search(MODELS["last-slot"], UnboundedReplica).run().counterexamples) == [
        "agreement"
    ]


def test_roll_over_is_not_reached_if_a_full_epoch_does_not_end(monkeypatch):
    """A change of voters still ends its epoch, which must not count."""
    monkeypatch.setattr(Learner, "is_epoch_full", lambda _self: False)
    verdicts = Search(MODELS["last-slot"]).run().verdicts
    assert (verdicts["spare"], verdicts["roll-over"]) == ("seen", "never")


def test_model_in_which_nothing_is_chosen_does_not_pass(monkeypatch):
    monkeypatch.setattr(Replica.leader_class, "counts", lambda _self, _vote: False)
    explored = Search(MODELS["two-slots"]).run()
    assert (explored.ended, explored.verdicts["chosen"]) == (Ended.COMPLETE, "never")


def test_search_finds_a_bug_that_needs_a_crash_between_two_effects(monkeypatch):
    """The patched node sends its messages before it writes."""
    step = Replica.step

    def writing_last(self, given):
        return sorted(step(self, given), key=lambda e: type(e).__name__ == "Persist")

    monkeypatch.setattr(Replica, "step", writing_last)
    moves = Search(MODELS["crash"]).run().counterexamples["agreement"].moves
    assert any(move.fault and move.inputs for move in moves)
    run = replayed(moves, MODELS["crash"])
    assert run.failure is None
    assert check_lines(run.events).violations


def test_search_finds_an_acknowledged_write_that_a_snapshot_loses(monkeypatch):
    install = Learner.install

    def install_without_keys(self, snapshot):
        install(self, replace(snapshot, store=""))

    monkeypatch.setattr(Learner, "install", install_without_keys)
    assert "writes" in Search(MODELS["restart"]).run(until=["writes"]).counterexamples


class TestReductions:
    MODEL = replace(MODELS["restart"], ballots=2, slots=1, crashes=1, crashing=(3,), timeouts=0)

    @staticmethod
    def levels(search):
        """Yield the states of a plain breadth-first search, with their numbers of changing steps."""
        level, seen, depth = {search.start()}, {search.start()}, 0
        while level:
            following, due = set(), list(level)
            while due:
                state = due.pop()
                yield depth, state
                for step, after in successors(search, *state):
                    if after[0] != state[0] or step.cost:
                        following.add(after)
                    elif after not in seen:
                        seen.add(after)
                        due.append(after)
            level, depth = following - seen, depth + 1
            seen |= level

    def test_reduced_search_keeps_exactly_the_largest_states_of_the_plain_one(self):
        search = Search(self.MODEL)
        search.run()
        reduced = {(nodes, facts) for nodes, known in search.seen.items() for facts in known}
        plain = {state for _, state in self.levels(search)}
        assert reduced <= plain
        assert len(plain) > 5 * len(reduced)
        for nodes, facts in plain:
            assert any(facts & other == facts for other in search.seen[nodes])

    def test_counterexample_is_as_short_as_that_of_the_plain_search(self):
        search = Search(self.MODEL, VARIANTS["votes-after-compaction"].replica)
        explored = search.run()
        shortest = next(
            depth
            for depth, (_, facts) in self.levels(search)
            if any(rules.violated(search.tables.observations(facts), self.MODEL))
        )
        assert explored.progress.depth == shortest + 1

    def test_ignored_fields_exist(self):
        replica = replicas.started(Replica, self.MODEL, 1, ORIGINAL_DISK, Checkpoint())
        roles = replica.leader, replica.learner, replica.elector, replica.admission
        assert {name for role in roles for name in vars(role)} >= replicas.TIMING_FIELDS

    @pytest.mark.parametrize(
        "name", ["crash", "restart", "relay", "retry", "old-disk", "voters", "grow"]
    )
    def test_simulator_follows_random_walks_through_the_tables(self, name):
        """The simulator merges no node states, so it ends elsewhere if a merged field matters."""
        model, rng = MODELS[name], random.Random(1)
        search = Search(model)
        for _ in range(10 if THOROUGH else 4):
            state, moves = search.start(), []
            for _ in range(40):
                if choices := [pair for pair in successors(search, *state) if pair[1] != state]:
                    step, state = rng.choice(choices)
                    moves.append(step.move)
            run = replayed(moves, model)
            assert run.failure is None
            for member, number in zip(MEMBERS, state[0], strict=True):
                both = search.tables.nodes[number].replica, run.world.processes[member].replica
                ours, theirs = (
                    (
                        replica.learner.applied,
                        replica.learner.store.entries,
                        replica.acceptor.promised,
                        replica.leader.ballot,
                        list(replica.leader.open),
                        len(replica.clients.waiting),
                    )
                    for replica in both
                )
                assert ours == theirs


class TestRules:
    MODEL = MODELS["read"]
    APPLE, PEAR, GET = MODEL.requests

    def violated(self, *observations):
        return list(rules.violated(observations, self.MODEL))

    @staticmethod
    def entry(value):
        return Entry(value, 2, 2, 1)

    def test_two_values_need_two_quorums(self):
        votes = [
            rules.Vote(node, 1, Ballot(1, owner), value)
            for owner, value in ((1, "a"), (2, "b"))
            for node in (owner, 3)
        ]
        assert self.violated(*votes[:3]) == []
        assert self.violated(*votes) == ["agreement"]

    def test_only_a_majority_of_the_epochs_voters_chooses_a_value(self):
        """In epoch 1 of this model, only n3 votes."""
        slot = EPOCH_SLOT_COUNT + 1
        votes = [rules.Vote(node, slot, Ballot(1, 1), "a") for node in (1, 2)]
        votes += [rules.Vote(3, slot, Ballot(2, 3), "b"), rules.Vote(3, slot, Ballot(3, 3), "c")]
        assert list(rules.violated(votes[:3], MODELS["voters"])) == []
        assert list(rules.violated(votes[2:], MODELS["voters"])) == ["agreement"]

    def test_store_must_hold_a_write_from_the_slot_of_its_acknowledgement(self):
        reply = rules.Answered(self.APPLE, 2, Result(Status.OK, 2))
        assert self.violated(reply, rules.Stored(1, 1, None, "")) == []
        assert self.violated(reply, rules.Stored(2, 1, None, "")) == ["writes"]

    @pytest.mark.parametrize(
        ("revision", "value", "expected"),
        [(3, "pear", []), (2, "apple", ["reads"]), (3, "apple", ["reads"]), (2, "pear", ["reads"])],
    )
    def test_read_must_return_the_write_that_it_followed(self, revision, value, expected):
        result = Result(Status.OK, revision, found=True, entry=self.entry(value))
        assert self.violated(rules.Answered(self.GET, 3, result)) == expected


class TestScenarioSteps:
    """The steps that were added to the scenario language for counterexamples."""

    @staticmethod
    def run(*steps):
        data = {"version": 1, "protocol": "multi", "title": "t", "nodes": 3, "manual": True}
        return play(parse("test", data | {"steps": list(steps), "expectations": []}), 3, 1)

    def test_deliver_passes_over_older_matches(self):
        run = self.run(
            {"put": {"key": "k", "value": "v", "at": "n1"}},
            {"fire": {"node": "n1", "timer": "election"}},
            {"deliver": {"kind": "prepare", "from": "n1", "to": "n2", "skip": 1}},
            {"deliver": {"kind": "prepare", "from": "n1", "to": "n2", "skip": 1}},
        )
        received = [event for event in run.events if event["event"] == "multi_prepare_received"]
        assert [event["ballot"] for event in received] == ["2.n1"]
        assert run.failure.startswith("step 4: no prepare after the 1 skipped")

    def test_firing_an_election_timer_that_is_not_set_starts_phase_1(self):
        run = self.run(
            {"fire": {"node": "n3", "timer": "election"}},
            {"deliver": {"kind": "prepare", "from": "n3", "to": "n2", "ballot": "1.n3"}},
            {"fire": {"node": "n2", "timer": "resend"}},
        )
        assert run.failure.startswith("step 3:")

    def test_admit_needs_a_new_disk(self):
        assert "n3 has no new disk" in self.run({"admit": {"node": "n3", "at": "n1"}}).failure
