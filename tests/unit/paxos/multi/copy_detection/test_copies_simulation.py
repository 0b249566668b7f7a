"""Copies, rollbacks, twins and restores in the simulation, and the planted bugs that it catches."""

from collections import Counter
from functools import cache

import pytest

from paxos.multi.copy_detection import start_check
from paxos.multi.copy_detection.refusals import Refusals
from paxos.multi.copy_detection.start_check import StartCheck
from paxos.multi.copy_detection.start_file import StartFile
from paxos.multi.copy_detection.witness import Witness
from paxos.multi.driver import ReplicaDriver
from paxos.storage import StorageError
from tests.support.multi.node_simulation.checker import Violation
from tests.support.multi.node_simulation.copies import mistakes
from tests.support.multi.node_simulation.copies.random_run import run_seed
from tests.support.thorough import THOROUGH

SITUATIONS = {
    *(f"{wrong} stopped" for wrong in ("older copy", "twin", "founder created again")),
    *("restored nodes stopped", "node of a drill refused", "node of an earlier cluster refused"),
    *("copy of a stopped node", "copy of a running node", "write that needs the vote"),
    *(f"witness {fate}" for fate in ("keeps running", "restarts", "loses power")),
    *("peer without memories", "rejoin afterwards", "real directory afterwards"),
    *(f"{kind} file of starts" for kind in ("missing", "damaged", "older")),
    *(f"power cut during a {step}" for step in ("start", "sync", "stop")),
    *("power cut while the starts are stored", "idle twin kept out"),
    *(
        f"{refused} stopped again without a witness"
        for refused in ("older copy", "twin", "founder created again", "restored nodes", "original")
    ),
    *("witness has forgotten its refusal", "refusal ended by the real peer"),
}


@cache
def situations_of(seed):
    return run_seed(seed).seen


@pytest.mark.parametrize("seed", range(100 if THOROUGH else 10))
def test_random_mistakes_lose_no_write_and_lock_no_correct_node_out(seed):
    assert situations_of(seed)["write ok"] > 5


def test_random_mistakes_reach_every_situation():
    """A change to the node changes each seed's run, so this takes as many seeds as it needs."""
    seen = Counter()
    for seed in range(200):
        if SITUATIONS - set(seen):
            seen += situations_of(seed)
    assert not SITUATIONS - set(seen)


def test_same_seed_reaches_the_same_situations():
    assert run_seed(1).seen == situations_of(1) != situations_of(2)


# --- planted bugs ----------------------------------------------------------------------


def believe_a_peer_that_contradicts_me(patch):
    def why_refuse(witness, peer, introduction, **facts):
        return real(witness, peer, introduction | {"disk": "unknown"}, **facts)

    real = Witness.why_refuse
    patch.setattr(Witness, "why_refuse", why_refuse)


def ignore_records_that_i_lack(patch):
    def why_refuse(witness, peer, introduction, **facts):
        try:
            return real(witness, peer, introduction, **facts)
        except StorageError:
            return ""

    real = Witness.why_refuse
    patch.setattr(Witness, "why_refuse", why_refuse)


def go_on_without_a_vote(patch):
    patch.setattr(ReplicaDriver, "has_voted", True)


def stop_despite_a_vote(patch):
    patch.setattr(ReplicaDriver, "has_voted", False)


def skip_the_wait(patch):
    patch.setattr(StartCheck, "_has_tried_members", lambda _: True)
    patch.setattr(StartCheck, "on_link_changed", lambda *_: None)


def store_no_memories(patch):
    patch.setattr(StartCheck, "take_write", lambda _: None)


def store_no_memories_on_a_timer(patch):
    patch.setattr(start_check, "_STORE_INTERVAL_S", 10**6)


def name_a_record_that_is_not_durable(patch):
    real = Witness.position
    patch.setattr(Witness, "position", lambda witness, record: real(witness, record + 1))


def take_an_unknown_start_for_a_conflict(patch):
    def why_refuse(witness, peer, introduction, **facts):
        memory = witness.introduction(peer)["memories"].get(introduction["disk"])
        if memory and all(token != memory.token for _, token, _ in introduction["starts"]):
            return "it does not know the start that I remember"
        return real(witness, peer, introduction, **facts)

    real = Witness.why_refuse
    patch.setattr(Witness, "why_refuse", why_refuse)


def accept_a_second_start(patch):
    patch.setattr(start_check, "why_refuse_second_start", lambda *_: "")


def store_no_refusal(patch):
    patch.setattr(StartFile, "write_refusals", lambda *_: None)


def let_any_acceptance_end_a_refusal(patch):
    patch.setattr(Refusals, "on_accepted_by", lambda own, peer, _: own._by_peer.pop(peer, None))


def let_no_refusal_end(patch):
    patch.setattr(Refusals, "on_accepted_by", lambda *_: False)


def keep_the_file_of_an_ended_refusal(patch):
    real = StartFile.write_refusals
    patch.setattr(StartFile, "write_refusals", lambda file, data: data and real(file, data))


def remember_nothing(patch):
    patch.setattr(Witness, "on_position", lambda *_: False)


@pytest.mark.parametrize(
    ("plant", "mistake", "rule"),
    [
        # One for each case in the docstring of paxos/multi/copy_detection/start_check.py.
        (accept_a_second_start, mistakes.start_idle_twin, "a second start is refused"),
        (believe_a_peer_that_contradicts_me, mistakes.boot_node_of_a_drill, "no correct node is"),
        (ignore_records_that_i_lack, mistakes.roll_back, "an outdated node"),
        (go_on_without_a_vote, mistakes.create_again, "an outdated node"),
        (stop_despite_a_vote, mistakes.boot_node_of_an_earlier_cluster, "no correct node is"),
        (skip_the_wait, mistakes.roll_back, "an outdated node sends nothing"),
        (store_no_memories, mistakes.roll_back, "an outdated node"),
        (store_no_memories_on_a_timer, mistakes.roll_back, "an outdated node"),
        (name_a_record_that_is_not_durable, mistakes.roll_back, "no correct node is"),
        (take_an_unknown_start_for_a_conflict, mistakes.spoil_file_of_starts, "no correct node is"),
        (store_no_refusal, mistakes.roll_back, "a refusal survives a restart"),
        (store_no_refusal, mistakes.create_again, "a refusal survives a restart"),
        (let_any_acceptance_end_a_refusal, mistakes.roll_back, "an outdated node"),
        (let_no_refusal_end, mistakes.meet_node_of_a_drill_first, "no correct node is"),
        (keep_the_file_of_an_ended_refusal, mistakes.meet_node_of_a_drill_first, "no correct node"),
    ],
)
def test_planted_bug_is_caught(monkeypatch, plant, mistake, rule):
    plant(monkeypatch)
    with pytest.raises(Violation, match=rule):
        [run_seed(seed, [mistake]) for seed in range(100)]


def test_rollback_without_witnesses_loses_a_write(monkeypatch):
    """So the simulation's rollbacks are harmful, and the checker sees the harm."""

    async def roll_back_unseen(cluster):
        def require(condition, rule, *evidence):
            real_require(
                condition or rule.startswith(("an outdated node", "a refusal")), rule, *evidence
            )

        real_require, cluster.checker.require = cluster.checker.require, require
        await mistakes.roll_back(cluster)

    remember_nothing(monkeypatch)
    with pytest.raises(Violation, match=r"each slot has one value|apply one sequence"):
        [run_seed(seed, [roll_back_unseen]) for seed in range(20)]
