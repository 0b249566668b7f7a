"""The checker follows an epoch that ends with its last slot, and catches nodes that leave it."""

import random

import pytest

from paxos.checker import check_lines
from paxos.checker.multi.incremental import IncrementalCheck
from paxos.checker.multi.kept_disks import KeptDisks
from paxos.checker.multi.start import Start, read_start
from paxos.events.multi.epochs import EPOCH_SLOT_COUNT, Epochs
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.limits import LIMITS
from paxos.multi_protocol.replica import Replica
from tests.support.multi.cluster import deliver_at_random
from tests.support.multi.full_epochs import ShortEpochs, near_the_limit
from tests.support.multi.logs import table_of
from tests.support.multi.parts import check_in_parts, pieces_at_lags
from tests.support.multi.recovery.disk_contents import contents_of
from tests.support.thorough import THOROUGH

MEMBERS = ["n1", "n2", "n3"]


def write(cluster, keys):
    for key in keys:
        cluster.request(1, "put", key, "1")
        cluster.settle()


def random_run(seed):
    """Return a cluster after full epochs, changes of voters, restarts and lost messages."""
    rng = random.Random(seed)
    cluster = ShortEpochs(2 + seed % 4, checkpoint_slot_count=3)
    for step in range(900):
        draw, node = rng.random(), rng.choice(cluster.members)
        if draw < 0.04 and cluster[node].learner.votes:
            cluster.request(node, "put", "fruit", f"v{step}")
        elif 0.04 <= draw < 0.05:
            voters = " ".join(sorted(rng.sample(MEMBERS, rng.randint(2, 3))))
            cluster.request(node, "voters", "", voters, expected=cluster[node].learner.epoch)
        elif draw < 0.055:
            cluster.start(node)
        elif draw < 0.07 or not cluster.network:
            if cluster.timers():
                cluster.fire(*rng.choice(cluster.timers()))
        else:
            deliver_at_random(cluster, rng, may_be_any=draw < 0.15)
    return cluster


def start_of(cluster):
    kept = KeptDisks(3, cluster[1].context.limits.event_fields().get("limits"))
    for node in cluster.members:
        kept.add(f"n{node}", contents_of(cluster.disks[node]))
    learners = {f"n{node}": cluster[node].learner for node in cluster.members}
    return kept.start({node: (own.applied, own.store.dump()) for node, own in learners.items()})


def test_readers_of_a_log_have_the_nodes_epoch_length():
    assert Epochs().slot_count == LIMITS.epoch_slot_count


@pytest.mark.parametrize("slot_count", [0, 1, -4, "4", 2.5, None])
def test_impossible_epoch_length_in_a_log_is_ignored(slot_count):
    assert Epochs.from_limits({"epoch_slot_count": slot_count}) == Epochs()


def test_correct_runs_with_short_epochs_pass_whole_in_parts_and_live():
    roll_over_count = 0
    for seed in range(60 if THOROUGH else 4):
        cluster, rng = random_run(seed), random.Random(seed)
        events = cluster.events
        epochs = Epochs.from_events(events)
        applied = {event["slot"] for event in events if event["event"] == "slot_applied"}
        roll_over_count += sum(map(epochs.is_last, applied))
        whole = check_lines(events)
        assert (whole.verdict, whole.not_checked) == ("ok", []), seed
        pieces = pieces_at_lags(events, rng, 5, 20)
        parts = check_in_parts(pieces, MEMBERS)
        assert [(part.verdict, part.not_checked) for part in parts] == [("ok", [])] * len(parts)
        assert parts[-1].epochs == whole.epochs
        live = IncrementalCheck(Start())
        table = table_of([], MEMBERS)
        assert {live.add(piece, table).verdict for piece in pieces} == {"ok"}, seed
        kept = [e for e in events if e["event"] == "node_started" or rng.random() < 0.95]
        assert not check_lines(kept, table_of(events, MEMBERS), trusted=True).violations, seed
    assert roll_over_count >= 8


@pytest.mark.parametrize("free_slot_count", [0, 1, 3])
def test_run_on_disks_at_the_real_limit_is_fully_checked(free_slot_count):
    cluster = near_the_limit(free_slot_count)
    start = start_of(cluster)
    write(cluster, "abcde")
    assert cluster[1].learner.applied == EPOCH_SLOT_COUNT + 5 - free_slot_count
    (verdict,) = check_in_parts([cluster.events], MEMBERS, start)
    assert (verdict.verdict, verdict.not_checked, verdict.operation_count) == ("ok", [], 5)


def test_kept_disks_give_the_store_after_a_full_epoch_and_pass_its_length_on(tmp_path):
    cluster = ShortEpochs(4)
    write(cluster, "ab")
    kept = KeptDisks(3, {"epoch_slot_count": 4})
    for node in cluster.members:
        kept.add(f"n{node}", contents_of(cluster.disks[node]))
    cluster.request(1, "put", "c", "1")
    cluster.deliver(cluster.take())
    for node in (2, 3):
        kept.add(f"n{node}", contents_of(cluster.disks[node]))
    cluster.settle()
    start = kept.start({"n1": (4, cluster[1].learner.store.dump())})
    assert start.memories["n1"].difference == ""
    start.write(tmp_path, "run")
    cluster.events.clear()
    write(cluster, "defg")
    (verdict,) = check_in_parts([cluster.events], MEMBERS, read_start(tmp_path, "run"))
    assert (verdict.verdict, verdict.operation_count) == ("ok", 4)
    assert not any("L2" in omission["rules"] for omission in verdict.not_checked)


class UnguardedLeader(Leader):
    def has_free_slot(self):
        return True


class Unguarded(Replica):
    leader_class = UnguardedLeader


class VotesAhead(Unguarded):
    def on_vote_request(self, source, message):
        if self.learner.is_in_epoch(message.slot):
            super().on_vote_request(source, message)
        else:
            self.acceptor.on_accept(source, message)


class HastyLearner(Learner):
    def is_epoch_full(self):
        free_count = self.context.limits.start_of(self.epoch + 1) - 1 - self.applied
        return free_count <= (1 if self.context.node_id == 3 else 0)


class EndsEarly(Replica):
    learner_class = HastyLearner


def broken_run(replica_class, is_short):
    """Return the verdict on a run in which three writes are sent when one slot is left."""
    cluster = ShortEpochs(4, 3, replica_class) if is_short else near_the_limit(3, 3, replica_class)
    start = start_of(cluster)
    write(cluster, "ab")
    for key in "cde":
        cluster.request(1, "put", key, "1")
    cluster.flush()
    (verdict,) = check_in_parts([cluster.events], MEMBERS, start)
    return verdict


@pytest.mark.parametrize("is_short", [True, False])
@pytest.mark.parametrize(
    ("replica_class", "culprit"),
    [
        (Unguarded, ("n1", "multi_accept_sent")),
        (VotesAhead, ("n2", "multi_accepted_sent")),
        (EndsEarly, ("n3", "epoch_started")),
    ],
)
def test_node_that_leaves_its_epoch_is_caught(replica_class, culprit, is_short):
    assert broken_run(Replica, is_short).verdict == "ok"
    violations = [v for v in broken_run(replica_class, is_short).violations if v.rule == "L1"]
    assert culprit in {(v.at["node"], v.at["event"]) for v in violations}
