"""The checker on Multi-Paxos logs: correct runs pass, and each rule catches a planted bug."""

import copy
import random
from dataclasses import replace

import pytest

from paxos.checker import check_lines
from paxos.checker.multi import model
from paxos.events import event_id_of
from paxos.multi_protocol import limits, recorder, store
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.messages import Accept, Prepare
from paxos.multi_protocol.replica import Replica
from paxos.variants.multi import VARIANTS
from tests.support.multi.cluster import Cluster, random_run
from tests.support.multi.logs import edited, erased, first, run_with_disks, steady_run, violated
from tests.support.transcripts import assert_transcript

RULES = [
    "R1",
    "R2",
    "R3",
    "R4",
    "R5",
    "R6",
    "agreement",
    "validity",
    "L1",
    "L2",
    "L3",
    "L4",
    "linearizable",
]


@pytest.fixture(scope="module")
def events():
    """Return the log of a correct run with five slots and a checkpoint."""
    return steady_run(checkpoint_slot_count=4).events


def test_a_correct_run_is_checked_by_every_rule(events):
    verdict = check_lines(events)
    report = verdict.as_json()
    assert (report["verdict"], report["slot_count"], report["operation_count"]) == ("ok", 5, 5)
    assert list(verdict.rules) == RULES
    assert all(rule.judged for rule in verdict.rules.values())
    assert_transcript("multi-check/correct", f"{verdict.as_text()}\n")


@pytest.mark.parametrize("run", [random_run, run_with_disks])
def test_correct_random_runs_pass(run):
    """Nothing is skipped in a complete log, and the runs reach the hard cases."""
    verdicts = [check_lines(run(seed).events, trusted=True) for seed in range(16)]
    assert [(v.verdict, v.as_json()["not_checked"]) for v in verdicts] == [("ok", [])] * 16
    fact = "a promise reported a value" if run is random_run else "a node started a new epoch"
    assert sum(verdict.coverage[fact] for verdict in verdicts) > 5


class _NewDiskVotes(Replica):
    def __init__(self, context, stored):
        super().__init__(replace(context, disk="original"), stored)


class _IgnoresTheEnd(Learner):
    def has_epoch_ended(self):
        return False


class _PastTheEnd(Replica):
    learner_class = _IgnoresTheEnd


class _OneVote(Leader):
    def _is_chosen(self, slot):
        return bool(slot.acceptors)


class _NoQuorum(Replica):
    leader_class = _OneVote


class _LowestReport(Leader):
    def outranks(self, proposal, other):
        return proposal.ballot < other.ballot


class _TakesLowestReport(Replica):
    leader_class = _LowestReport


class _DropsTail(Replica):
    def checkpoint(self, snapshot):
        return replace(super().checkpoint(snapshot), accepted=())


class _ForgetsRound(Replica):
    def __init__(self, context, stored):
        super().__init__(context, replace(stored, round=0))


def caught(run, replica_class, rule, seed_count=60):
    """Return whether a rule is violated in the random run of some seed."""
    return any(
        rule in violated(check_lines(run(seed, replica_class).events, trusted=True))
        for seed in range(seed_count)
    )


@pytest.mark.parametrize(
    ("variant", "rule"),
    [
        ("leader-reads-alone", "L3"),
        ("no-sessions", "L2"),
        ("no-sessions", "linearizable"),
        ("promise-one-slot", "R1"),
        ("promise-one-slot", "agreement"),
        ("votes-after-compaction", "R2"),
    ],
)
def test_a_broken_variant_is_caught(variant, rule):
    assert caught(random_run, VARIANTS[variant].replica, rule)


@pytest.mark.parametrize(
    ("replica_class", "rule"),
    [(_NewDiskVotes, "R1"), (_PastTheEnd, "L1"), (_NoQuorum, "R5"), (_DropsTail, "R6")],
)
def test_a_bug_in_disks_or_epochs_is_caught(replica_class, rule):
    assert caught(run_with_disks, replica_class, rule)


def two_accepted_values(replica_class):
    """Return a cluster in which only n1 accepted apple at 1.n1, and n2 and n3 chose pear."""
    cluster = Cluster(3, replica_class)
    cluster.request(1, "put", "fruit", "apple")
    cluster.flush(lambda packet: packet.to != 1 and isinstance(packet.message, Accept))
    cluster.start(1)
    cluster.request(2, "put", "fruit", "pear")
    cluster.fire(2, Timer.ELECTION)
    cluster.flush(lambda packet: packet.to == 1)
    return cluster


def test_a_leader_that_ignores_the_highest_report_violates_r4():
    cluster = two_accepted_values(_TakesLowestReport)
    cluster.start(2)
    cluster.request(2, "get", "fruit")
    cluster.flush(lambda packet: packet.to == 3)
    violation = check_lines(cluster.events).violations[0]
    assert (violation.rule, violation.instance) == ("R4", 1)
    assert violation.at["event"] == "multi_accept_sent"
    assert_transcript("multi-check/ignored-report", f"{violation.sentence}\n")


def test_a_commit_of_any_ballot_violates_r5_agreement_and_l1():
    """The node applies the value that lost."""
    cluster = two_accepted_values(VARIANTS["commit-any-ballot"].replica)
    cluster.request(2, "get", "fruit")
    cluster.flush()
    assert violated(check_lines(cluster.events)) >= {"R5", "agreement", "L1"}


def test_a_ballot_that_is_used_again_after_a_restart_violates_r3():
    """The two Prepares meet in their first slot."""
    cluster = Cluster(3, _ForgetsRound)
    for _ in range(2):
        cluster.request(1, "get", "fruit")
        cluster.take(Prepare)
        cluster.start(1)
    assert violated(check_lines(cluster.events)) == {"R3"}


def test_a_promise_in_pages_passes_unless_it_hides_that_it_is_short():
    """Without `last`, the Promise claims that the later slots are empty."""
    cluster = steady_run(message_value_count=2)
    for node in cluster.members:
        cluster.start(node, has_mark=False)
    cluster.request(1, "get", "fruit")
    cluster.settle()
    assert check_lines(cluster.events).ok
    events = copy.deepcopy(cluster.events)
    del first(events, "multi_promise_sent", last=2)["last"]
    assert "R2" in violated(check_lines(events))


@pytest.mark.parametrize(
    ("event", "where", "changes", "rule", "name"),
    [
        ("slot_applied", {"node": "n2", "slot": 2}, {"slot": 1}, "L1", "slot-goes-back"),
        ("slot_applied", {"node": "n3", "slot": 5}, {"value": "[]"}, "L1", "other-value-applied"),
        ("checkpoint_persisted", {"node": "n2"}, {"digest": "0" * 64}, "L2", "wrong-digest"),
        ("commands_answered", {"slot": 3}, {"slot": 2}, "L3", "answer-from-another-slot"),
        ("commands_answered", {"slot": 3}, {"slot": 4}, "L3", "answer-before-apply"),
        ("slot_opened", {"slot": 2}, {"commands": []}, "L4", "batch-differs"),
        ("slot_opened", {"slot": 2}, {"origin": "reported"}, "validity", "value-of-no-client"),
    ],
)
def test_an_edited_event_is_caught(events, event, where, changes, rule, name):
    verdict = check_lines(edited(events, event, where, **changes))
    assert rule in violated(verdict)
    assert_transcript(f"multi-check/{name}", f"{verdict.as_text()}\n")


@pytest.mark.parametrize(
    ("event", "where", "rule", "name"),
    [
        ("multi_persisted", {"node": "n2", "slot": 3}, "R6", "reply-before-sync"),
        ("slot_applied", {"node": "n2", "slot": 3}, "L1", "slot-skipped"),
        ("slot_learned", {"node": "n2", "slot": 3}, "L1", "applied-before-learned"),
        ("commands_received", {"node": "n2"}, "L4", "command-never-received"),
    ],
)
def test_a_step_that_never_happened_is_caught(events, event, where, rule, name):
    changed = erased(events, event, **where)
    verdict = check_lines(changed)
    violation = next(v for v in verdict.violations if v.rule == rule)
    assert all(event in changed for event in violation.lines)
    assert_transcript(f"multi-check/{name}", f"{verdict.as_text()}\n")


def test_a_lost_promise_is_caught_at_the_restart():
    """The promise must survive even if no slot after the checkpoint has a vote."""
    cluster = steady_run(checkpoint_slot_count=5)
    cluster.start(2)
    events = edited(cluster.events, "multi_recovered", {"incarnation": 2}, promised="0.n0")
    verdict = check_lines(events)
    assert violated(verdict) == {"R6"}
    assert "0.n0" not in verdict.as_text()


def test_a_stale_read_by_an_external_client_shows_the_conflicting_operations():
    """Only the nodes' events show this client."""
    cluster = steady_run()
    cluster.request(1, "put", "fruit", "plum")
    cluster.settle()
    cluster.request(1, "get", "fruit")
    cluster.settle()
    first(cluster.events, "commands_answered", slot=7)["results"][0]["entry"]["value"] = "pear"
    verdict = check_lines(cluster.events)
    assert violated(verdict) == {"L3", "linearizable"}
    (conflict,) = verdict.as_json()["conflicts"]
    assert conflict["operations"][-1]["text"] in verdict.as_text()
    assert_transcript("multi-check/external-stale-read", f"{verdict.as_text()}\n")


def with_client(lines, **reply):
    """Return a log in which the orchestrator's client sent the second put and got this reply."""
    lines = copy.deepcopy(lines)
    header = {"v": 1, "node": "orchestrator", "incarnation": 1, "operation": 1}
    put = {"client": "c", "to": "n2", "op": "put", "key": "fruit", "value": "pear"}
    invoked = header | {"seq": 1, "at_ns": 0, "event": "command_invoked", **put}
    first(lines, "commands_received", node="n2")["commands"][0]["cause"] = event_id_of(invoked)
    return [*lines, invoked, header | {"seq": 2, "at_ns": 1, "event": "command_completed", **reply}]


@pytest.mark.parametrize(
    ("changes", "rules"),
    [
        ({}, set()),
        ({"outcome": "unknown", "revision": 9}, set()),
        ({"outcome": "failed"}, {"L3"}),
        ({"status": "mismatch"}, {"L3"}),
        ({"revision": 2}, {"L3"}),
        ({"found": False}, {"L3"}),
        ({"value": "pear"}, {"L3"}),
    ],
)
def test_a_clients_reply_must_be_its_nodes_answer(events, changes, rules):
    """An unknown outcome claims nothing, and any other must match."""
    reply = {"outcome": "ok", "status": "ok", "revision": 3, "found": True, "value": "apple"}
    assert violated(check_lines(with_client(events, **reply | changes))) == rules


@pytest.mark.parametrize(("revision", "is_checked"), [(3, True), (2, False)])
def test_reply_to_a_merged_call_is_matched_by_its_session(events, revision, is_checked):
    """A node names only one cause if the same write arrives twice before it is handled."""
    events = with_client(events, outcome="ok", status="ok", revision=revision)
    (command,) = first(events, "commands_received", node="n2")["commands"]
    del command["cause"]
    first(events, "command_invoked").update(session=command["session"], number=command["number"])
    verdict = check_lines(events)
    assert (verdict.ok, not verdict.not_checked) == (True, is_checked)


def test_the_model_and_the_store_agree_up_to_their_limits():
    """Random commands give equal results and digests, and reach every status."""
    for name in ("MAX_STORE_BYTES", "MAX_CLIENT_SESSION_COUNT"):
        assert getattr(model, name) == getattr(limits, name)
    lowered = {"store_bytes": 900, "client_session_count": 2}
    real, own = store.Store(limits.Limits(**lowered)), model.Model(lowered)
    rng, statuses = random.Random(1), set()
    for step in range(3000):
        session = rng.choice(["a", "b", "c", "n1/original/1", "n2/d0/1", "n2/original/1"])
        value = rng.choice(["", "é\n", '"' * 150, "x" * 300])
        compare = rng.choice(["value", "created", "modified", "version"])
        expected = value if compare == "value" else rng.randrange(3)
        op, key, *arguments = rng.choice(
            [
                *[("put", rng.choice("abé"), value), ("delete", "a"), ("get", "b")] * 5,
                *[("cas", "a", rng.choice([None, "new"]), compare, expected)] * 5,
                ("range", "a", None, None, None, rng.choice([None, "b"])),
                (
                    "admit",
                    "n2",
                    f"d{rng.randrange(2)}",
                    None,
                    real.configuration.epoch - rng.randrange(2),
                ),
            ]
        )
        command = Command(session, step // 3 + rng.randrange(3), op, key, *arguments)
        result = recorder._result(command.name, real.run(command))
        assert own.run(command.fields()) | {"session": session, "number": command.number} == result
        assert own.dump() == real.dump() == model.Model.load(real.dump()).dump()
        statuses.add(result["status"])
    assert len(statuses) == 5
