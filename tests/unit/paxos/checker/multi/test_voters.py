"""The checker derives each epoch's voters, and neither believes nor wrongly accuses a node."""

import json
import random

import pytest

from paxos.checker import check_lines, explain
from paxos.checker.input.reader import collect
from paxos.checker.multi.check import check
from paxos.checker.multi.incremental import IncrementalCheck
from paxos.checker.multi.kept_disks import KeptDisks
from paxos.checker.multi.start import Start, read_start
from paxos.checker.run_description import Run
from paxos.events.multi.epochs import EPOCH_SLOT_COUNT
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.replica import Replica
from paxos.variants.multi import VARIANTS
from tests.support.multi.cluster import Cluster, deliver_at_random
from tests.support.multi.logs import check_part, edited, first, table_of, violated
from tests.support.multi.parts import check_in_parts, pieces_at_lags
from tests.support.multi.recovery.disk_contents import contents_of
from tests.support.thorough import THOROUGH

MEMBERS = ["n1", "n2", "n3", "n4", "n5"]
THREE = MEMBERS[:3]
SLOT = EPOCH_SLOT_COUNT + 1


def name_voters(cluster, node, voters):
    epoch = cluster[node].learner.store.configuration.epoch
    cluster.request(node, "voters", "", " ".join(voters), expected=epoch)


def write(cluster, node=1, key="fruit"):
    cluster.request(node, "put", key, "apple")
    cluster.settle()


def with_two_spares(replica_class=Replica):
    cluster = Cluster(5, replica_class)
    name_voters(cluster, 1, THREE)
    cluster.settle()
    write(cluster)
    return cluster


def random_run(seed):
    """Return a correct cluster after changes of voters, restarts, new disks and lost messages."""
    rng = random.Random(seed)
    cluster = Cluster(5, checkpoint_slot_count=3)
    for step in range(900):
        draw, node = rng.random(), rng.choice(cluster.members)
        if draw < 0.02 and cluster[node].learner.votes:
            cluster.request(node, "put", "fruit", f"v{step}")
        elif 0.02 <= draw < 0.035:
            name_voters(cluster, node, sorted(rng.sample(MEMBERS, rng.randint(1, 5))))
        elif 0.035 <= draw < 0.037:
            cluster.replace_disk(5, f"disk{step}")
            epoch = cluster[1].learner.store.configuration.epoch
            cluster.request(1, "admit", "n5", f"disk{step}", expected=epoch)
        elif draw < 0.042:
            cluster.start(node)
        elif draw < 0.06 or not cluster.network:
            if cluster.timers():
                cluster.fire(*rng.choice(cluster.timers()))
        else:
            deliver_at_random(cluster, rng, may_be_any=draw < 0.15)
    return cluster


def start_of(cluster, readable=(1, 2, 3, 4, 5)):
    kept = KeptDisks(5)
    for node in readable:
        kept.add(f"n{node}", contents_of(cluster.disks[node]))
    learners = {f"n{node}": cluster[node].learner for node in cluster.members}
    return kept.start({node: (own.applied, own.store.dump()) for node, own in learners.items()})


def has_unknown_voters(verdict):
    return any(
        {"R5", "agreement"} <= set(o["rules"]) and "voters" in o["reason"]
        for o in verdict.not_checked
    )


def test_correct_runs_pass_whole_in_parts_and_with_lost_events():
    change_count = 0
    for seed in range(60 if THOROUGH else 4):
        events, rng = random_run(seed).events, random.Random(seed)
        whole = check_lines(events)
        assert (whole.verdict, whole.not_checked) == ("ok", []), seed
        change_count += sum(bool(epoch["spares"]) for epoch in whole.epochs)
        parts = check_in_parts(pieces_at_lags(events, rng, 5, 20), MEMBERS)
        assert {part.verdict for part in parts} == {"ok"}, seed
        assert not any(map(has_unknown_voters, parts)), seed
        assert parts[-1].epochs == whole.epochs
        listing = [
            event for event in events if event["event"] != "slot_opened" or rng.random() < 0.5
        ]
        for kept in (listing, rng.sample(events, len(events) - 100)):
            damaged = check_lines(kept, table_of(events, MEMBERS), trusted=True)
            assert not damaged.violations, seed
            assert all(epoch in whole.epochs for epoch in damaged.epochs), seed
        assert not check_part(events, rng.randrange(len(events))).violations, seed
    assert change_count >= 4


def test_verdict_lists_each_epochs_voters_and_spares():
    verdict = check_lines(with_two_spares().events)
    assert verdict.as_json()["epochs"] == [
        {"epoch": 0, "voters": MEMBERS, "spares": [], "quorum": 3},
        {"epoch": 1, "voters": THREE, "spares": ["n4", "n5"], "quorum": 2},
    ]
    assert len(verdict.chosen[SLOT].acceptances) == 2


def test_verdict_without_a_spare_lists_no_epochs():
    cluster = Cluster(5)
    write(cluster)
    assert "epochs" not in check_lines(cluster.events).as_json()


@pytest.mark.parametrize("event", ["epoch_started", "slot_opened"])
@pytest.mark.parametrize("forged", [["n1"], ["n3", "n4", "n5"], MEMBERS])
def test_forged_list_is_reported_and_not_believed(event, forged):
    events = edited(with_two_spares().events, event, {"voters": THREE}, voters=forged)
    verdict = check_lines(events)
    assert [(v.rule, v.at["event"]) for v in verdict.violations] == [("L2", event)]
    assert verdict.epochs[-1]["voters"] == THREE


@pytest.mark.parametrize("acceptors", [["n1"], ["n1", "n4"], ["n3", "n4", "n5"]])
def test_quorum_of_the_wrong_list_violates_r5(acceptors):
    events = edited(with_two_spares().events, "slot_learned", {"slot": SLOT}, acceptors=acceptors)
    assert violated(check_lines(events)) == {"R5"}


def test_nodes_that_agree_on_a_wrong_list_are_all_caught(monkeypatch):
    """The patched nodes ignore the change, and log that all five vote."""
    everyone = Cluster(5)[1].learner.membership
    fixed = property(lambda _self: everyone, lambda _self, _membership: None)
    monkeypatch.setattr(Learner, "membership", fixed, raising=False)
    cluster = with_two_spares()
    assert violated(check_lines(cluster.events)) >= {"R1", "L2"}
    cluster.kill(1)
    write(cluster, 4)
    culprits = {(v.rule, v.at["node"]) for v in check_lines(cluster.events).violations}
    assert {node for rule, node in culprits if rule == "R1"} == {"n4", "n5"}
    assert ("R3", "n4") in culprits
    assert any(why["rule"] == "R1" and not why["ok"] for why in explain(cluster.events)["whys"])


def test_log_that_begins_after_the_change_leaves_the_quorums_unchecked():
    cluster = with_two_spares()
    begin = len(cluster.events)
    write(cluster)
    verdict = check_part(cluster.events, begin)
    assert (verdict.verdict, verdict.epochs[-1]["epoch"], dict(verdict.chosen)) == ("ok", 0, {})
    assert has_unknown_voters(verdict)


def test_change_is_followed_after_a_gap_in_the_commands():
    cluster = Cluster(5)
    write(cluster)
    name_voters(cluster, 1, THREE)
    cluster.settle()
    write(cluster)
    events = edited(cluster.events, "slot_learned", {"slot": SLOT}, acceptors=["n1", "n4"])
    table = table_of(events, MEMBERS)
    events.remove(first(events, "slot_opened"))
    assert violated(check_lines(events, table)) == {"R5"}


def test_next_part_and_live_check_know_the_voters(tmp_path):
    cluster = with_two_spares()
    earlier = cluster.events[:]
    cluster.events.clear()
    write(cluster)
    later = edited(cluster.events, "slot_learned", {}, acceptors=["n1", "n4"])
    log = collect(earlier, Run.parse(table_of(earlier, MEMBERS)))
    check(log, hands_over=True).next_start.write(tmp_path, "run")
    start = read_start(tmp_path, "run")
    assert start.voters[1] == THREE
    assert violated(check_in_parts([later], MEMBERS, start)[0]) == {"R5"}
    live, table = IncrementalCheck(Start()), table_of([], MEMBERS)
    assert live.add(earlier, table).ok
    verdict = live.add(later, table)
    assert (violated(verdict), verdict.epochs[-1]["voters"]) == ({"R5"}, THREE)


def test_next_part_does_not_rely_on_a_change_without_a_quorum(tmp_path):
    cluster = with_two_spares()
    earlier = edited(cluster.events, "slot_learned", {"slot": 1}, acceptors=["n1"])
    cluster.events.clear()
    write(cluster)
    log = collect(earlier, Run.parse(table_of(earlier, MEMBERS)))
    check(log, hands_over=True).next_start.write(tmp_path, "run")
    (verdict,) = check_in_parts([cluster.events], MEMBERS, read_start(tmp_path, "run"))
    assert has_unknown_voters(verdict)
    assert [epoch["epoch"] for epoch in verdict.epochs] == [0]


def test_wrong_list_is_reported_despite_a_violation_in_a_later_epoch():
    cluster = with_two_spares()
    name_voters(cluster, 1, MEMBERS)
    cluster.settle()
    write(cluster)
    events = edited(cluster.events, "slot_opened", {"slot": SLOT}, voters=MEMBERS)
    events = edited(events, "slot_learned", {"slot": SLOT + EPOCH_SLOT_COUNT}, acceptors=["n1"])
    assert violated(check_lines(events)) == {"L2", "R5"}


class TestTwoLists:
    """n3, n4 and n5 edit their lists, and each side then writes without the other."""

    @pytest.fixture
    def lines(self):
        cluster = with_two_spares(VARIANTS["edited-lists"].replica)
        for node in (3, 4, 5):
            name_voters(cluster, node, MEMBERS)
        cluster.kill(1)
        cluster.kill(2)
        write(cluster, 3, "bob")
        for node in (3, 4, 5):
            cluster.kill(node)
        cluster.start(1)
        cluster.start(2)
        write(cluster, 1, "alice")
        return cluster.events

    def test_verdict_and_explanation_name_both_lists_and_both_majorities(self, lines):
        verdict = check_lines(lines).as_json()
        (rivals,) = verdict["rival_quorums"]
        assert (verdict["anomaly"], rivals["voters"]) == ("two values learned", THREE)
        quorums = sorted((q["acceptors"], q["voters"]) for q in rivals["quorums"])
        assert quorums == [(MEMBERS[:2], THREE), (MEMBERS[2:], MEMBERS)]
        assert rivals["sentence"] in verdict["headline"]
        assert any(rivals["sentence"] in why["sentence"] for why in explain(lines)["whys"])

    def test_only_the_answer_from_the_value_that_is_not_chosen_is_wrong(self, lines):
        assert {v.at["node"] for v in check_lines(lines).violations if v.rule == "L3"} == {"n3"}


def test_snapshot_without_the_voters_violates_l2():
    cluster = Cluster(5, VARIANTS["snapshot-without-voters"].replica, checkpoint_slot_count=1)
    cluster.kill(5)
    name_voters(cluster, 1, THREE)
    cluster.settle()
    write(cluster)
    write(cluster)
    cluster.start(5)
    write(cluster)
    violation = check_lines(cluster.events).violations[0]
    assert (violation.rule, violation.at["event"]) == ("L2", "snapshot_installed")


class TestKeptDisks:
    def test_two_of_three_voters_prove_a_value_chosen(self):
        cluster = with_two_spares()
        assert SLOT in start_of(cluster, (2, 3)).chosen
        assert SLOT not in start_of(cluster, (3, 4, 5)).chosen

    def test_run_is_checked_with_the_voters_on_the_disks(self):
        cluster = with_two_spares()
        cluster.events.clear()
        for node in cluster.members:
            cluster.start(node)
        start = start_of(cluster)
        write(cluster)
        (verdict,) = check_in_parts([cluster.events], MEMBERS, start)
        assert (verdict.verdict, verdict.epochs[-1]["voters"]) == ("ok", THREE)
        events = edited(cluster.events, "slot_opened", {}, voters=["n1"])
        assert violated(check_in_parts([events], MEMBERS, start)[0]) == {"L2"}

    def test_node_that_recovers_other_voters_violates_l2(self):
        cluster = with_two_spares()
        cluster.events.clear()
        cluster.start(4)
        cluster[4].learner.store.configuration.voters = MEMBERS
        (verdict,) = check_in_parts([cluster.events], MEMBERS, start_of(cluster))
        assert violated(verdict) == {"L2"}

    def test_stores_that_disagree_leave_the_voters_unknown(self):
        cluster = with_two_spares()
        store = json.loads(cluster[1].learner.store.dump())
        stores = {SLOT - 1: json.dumps(store | {"voters": ["n4"]}), SLOT: json.dumps(store)}
        cluster.events.clear()
        write(cluster)
        (verdict,) = check_in_parts([cluster.events], MEMBERS, Start(stores))
        assert not verdict.violations
        assert has_unknown_voters(verdict)
