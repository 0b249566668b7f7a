"""Each invariant of a replica can fail."""

import pytest

from paxos.multi_protocol import invariants
from paxos.multi_protocol.commands import NO_OP
from paxos.multi_protocol.flow_control.peer_progress import State
from paxos.multi_protocol.invariants import broken_invariants
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT, MAX_STORE_BYTES
from paxos.protocol import Ballot, Proposal
from tests.support.multi.schedules import campaign, led_by_n1

LEADER, CANDIDATE, FOLLOWER = 1, 2, 3
HIGH = Ballot(9, 1)
VOTE = Proposal(Ballot(1, 1), NO_OP)

DAMAGE = [
    # The start of the invariant, the node, and the field that gets a wrong value.
    ("no accepted ballot", FOLLOWER, "acceptor.accepted", {2: Proposal(HIGH, NO_OP)}),
    ("the acceptor holds", FOLLOWER, "acceptor.accepted", {1: VOTE}),
    ("the acceptor holds", FOLLOWER, "acceptor.accepted", {EPOCH_SLOT_COUNT + 1: VOTE}),
    ("the highest ballot", FOLLOWER, "acceptor.promised", HIGH),
    ("a node is a candidate", LEADER, "elector.highest", HIGH),
    ("a node is a candidate", LEADER, "context.disk", "new"),
    ("a candidate has not", CANDIDATE, "leader.election.first", 1),
    ("a leader's open slots", LEADER, "leader.open", {}),
    ("the leader's queue", LEADER, "leader.queue", dict.fromkeys(range(4097))),
    ("once a peer has confirmed", LEADER, "outbox.peers.2.link.end_offsets", {"empty": 0}),
    ("once a peer has confirmed", LEADER, "outbox.peers.2.link.end_offsets", {"unsent": 10**6}),
    ("no bytes are confirmed", FOLLOWER, "outbox.peers.2.link.confirmed_offset", 10**6),
    ("no bytes are confirmed", LEADER, "outbox.peers.2.link.pinged_offset", 10**6),
    ("each step starts", LEADER, "outbox.peers.2.link.repeated_bytes", 1),
    ("outside a transfer", LEADER, "outbox.peers.2.sent_slot", 1),
    ("outside a transfer", LEADER, "outbox.peers.2.state", State.DRAIN),
    ("a node stands by", LEADER, "outbox.peers.2.state", State.STAND_BY),
    ("only a leader proposes", LEADER, "leader.ballot", None),
    ("the leader applies", LEADER, "leader.open.2.acceptors", {1, 2}),
    ("the log has every slot", FOLLOWER, "learner.log", {}),
    ("the store is in the epoch", FOLLOWER, "learner.store.configuration.epoch", 1),
    ("the store is within", FOLLOWER, "learner.store.byte_count", -1),
    ("the store is within", FOLLOWER, "learner.store.byte_count", MAX_STORE_BYTES + 1),
    ("the lease timer runs", FOLLOWER, "learner.store.leases", {"7": (2, 1)}),
    ("the election timer runs", LEADER, "context.timers", set()),
]


@pytest.mark.parametrize(("start", "node", "path", "value"), DAMAGE)
def test_a_wrong_field_breaks_exactly_one_invariant(start, node, path, value):
    """n1 has slot 2 open, and has not heard yet that n2 is a candidate."""
    cluster = led_by_n1()
    cluster.request(LEADER, "get", "a")
    campaign(cluster, CANDIDATE, "get", "a")
    owner = cluster[node]
    *parents, field = path.split(".")
    for name in parents:
        owner = owner[int(name)] if name.isdigit() else getattr(owner, name)
    setattr(owner, field, value)
    [broken] = broken_invariants(cluster[node])
    assert broken.startswith(start)


def test_every_invariant_has_a_case():
    """A new invariant needs a row in ``DAMAGE``."""
    starts = tuple(row[0] for row in DAMAGE)
    sentences = [sentence for sentence, _ in invariants._invariants(led_by_n1()[1])]
    assert [sentence for sentence in sentences if not sentence.startswith(starts)] == []
