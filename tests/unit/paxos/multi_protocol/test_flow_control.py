"""The rules of flow control, one message at a time."""

import pytest

from paxos.multi_protocol.commands import Command, encode_batch
from paxos.multi_protocol.effects import (
    Abandoned,
    LinkChanged,
    Received,
    Requested,
    Timer,
    TimerFired,
)
from paxos.multi_protocol.flow_control.peer_progress import State
from paxos.multi_protocol.limits import LIMITS
from paxos.multi_protocol.messages import (
    Accept,
    Commit,
    Entries,
    Forward,
    Have,
    Ping,
    Pong,
    Prepare,
    Promise,
    Snapshot,
    payload_bytes,
)
from paxos.protocol import Ballot
from tests.support.multi.cluster import Cluster
from tests.support.multi.schedules import among, campaign, events, led_by_n1

LARGE = "x" * 30_000


def request_large(cluster, node, count):
    commands = tuple(Command(f"s{number}", 1, "put", "k", LARGE) for number in range(count))
    cluster.step(node, Requested(commands))
    return [command.name for command in commands]


def exchange_ping(cluster, source, to):
    cluster.deliver(cluster.take(Ping, source, to))
    cluster.deliver(cluster.take(Pong, to, source))


def sent_bytes(packets):
    return sum(payload_bytes(packet.message) for packet in packets)


def test_large_accept_is_repeated_only_after_a_pong_shows_that_it_was_lost():
    cluster = led_by_n1()
    request_large(cluster, 1, 1)
    assert len(cluster.take(Accept, to=2)) == 1
    for _ in range(4):
        cluster.fire(1, Timer.RESEND)
    assert cluster.take(Accept, to=2) == []
    exchange_ping(cluster, 1, 2)
    assert len(cluster.take(Accept, to=2)) == 1


def test_slow_accept_is_not_repeated():
    cluster = led_by_n1(5)
    request_large(cluster, 1, 1)
    for _ in range(4):
        cluster.fire(1, Timer.RESEND)
    cluster.deliver(cluster.take(to=2))
    cluster.deliver(cluster.take(source=2))
    assert cluster.take(Accept, to=2) == []


def test_small_accept_is_repeated_without_a_ping():
    cluster = led_by_n1()
    cluster.request(1, "put", "k", "v")
    for _ in range(2):
        cluster.fire(1, Timer.RESEND)
    assert (len(cluster.take(Accept, to=2)), cluster.take(Ping)) == (2, [])


def test_snapshot_is_repeated_only_after_a_pong_or_on_a_new_link():
    cluster = led_by_n1(checkpoint_slot_count=1)
    for _ in range(3):
        cluster.request(1, "put", "k", LARGE)
        cluster.flush(among(1, 2))
    request, counts = Received(3, Have(0, lacks=True)), []
    for given in (request, request, request, LinkChanged(3, is_up=True), request, request):
        cluster.step(1, given)
        if given is request and cluster[1].outbox.peers[3].state is not State.TRANSFER:
            assert cluster.take(Snapshot) == [], "n3 must accept the offer first"
            exchange_ping(cluster, 1, 3)
        counts.append(len(cluster.take(Snapshot)))
    assert counts == [1, 0, 0, 0, 1, 0]
    exchange_ping(cluster, 1, 3)
    assert len(cluster.take(Snapshot)) == 1


@pytest.mark.parametrize("sender", [1, 2], ids=["leader", "follower"])
def test_snapshot_that_keeps_getting_lost_is_sent_with_a_growing_delay(sender):
    cluster = led_by_n1(checkpoint_slot_count=1)

    def write_without_n3():
        for _ in range(4):
            cluster.request(2, "put", "k", LARGE)
            cluster.flush(among(1, 2))

    def is_sent(applied=0):
        cluster.step(sender, Received(3, Have(applied, lacks=True)))
        exchange_ping(cluster, sender, 3)
        return bool(cluster.take(Snapshot, sender))

    def intervals_until_sent():
        for count in range(100):
            if is_sent():
                return count
            # Without reachable peers the leader repeats nothing, so its own timer ends.
            assert Timer.RESEND in cluster[sender].context.timers
            cluster.step(sender, TimerFired(Timer.RESEND, ()))
        raise AssertionError("the snapshot is never sent again")

    write_without_n3()
    assert [intervals_until_sent() for _ in range(11)] == [0, 0, 1, 2, 4, 8, 16, 32, 64, 64, 64]
    installed = cluster[sender].learner.snapshot.slot
    write_without_n3()
    cluster.step(sender, Received(3, Have(installed, lacks=False)))
    assert is_sent(), "the delay ends once the peer has reported the snapshot's slot"


def test_large_promise_is_not_repeated_while_it_is_in_flight():
    cluster = led_by_n1()
    request_large(cluster, 1, 1)
    cluster.deliver(cluster.take(Accept, to=2))
    for number in (5, 5, 6):
        cluster.step(2, Received(3, Prepare(2, Ballot(number, 3))))
    assert len(cluster.take(Promise)) == 1
    exchange_ping(cluster, 2, 3)
    cluster.step(2, Received(3, Prepare(2, Ballot(6, 3))))
    assert len(cluster.take(Promise)) == 1


def test_pong_from_before_a_restart_confirms_nothing():
    cluster = led_by_n1()
    request_large(cluster, 1, 1)
    cluster.take()
    cluster.step(1, Received(2, Pong(1, 10**9)))
    for _ in range(3):
        cluster.fire(1, Timer.RESEND)
    assert cluster.take(Accept, to=2) == []


def test_resends_to_a_silent_peer_back_off_although_new_slots_are_chosen():
    cluster = led_by_n1()

    def commit_count():
        count = 0
        for _ in range(40):
            cluster.request(1, "get", "k")
            cluster.flush(among(1, 2))
            cluster.fire(1, Timer.RESEND)
            count += len(cluster.take(Commit, to=3))
        return count

    assert commit_count() == 8 + 2
    cluster.step(1, Received(3, Have(1, lacks=False)))
    assert commit_count() == 8 + 2


def test_node_forwards_one_window_and_the_rest_as_commands_are_applied():
    cluster = led_by_n1()
    names = request_large(cluster, 2, 100)
    forwards = cluster.take(Forward)
    assert 0 <= sent_bytes(forwards) - LIMITS.window_bytes < 2 * len(LARGE)
    cluster.step(2, Abandoned(names[-1]))
    cluster.deliver(forwards)
    cluster.flush()
    assert [name in cluster.results for name in names] == [True] * 99 + [False]
    assert "s99" not in cluster[1].learner.store.sessions


def test_abandoned_commands_that_were_lost_do_not_block_the_window():
    cluster = led_by_n1()
    for name in request_large(cluster, 2, 40):
        cluster.step(2, Abandoned(name))
    cluster.take()
    name = cluster.request(2, "get", "k")
    assert cluster.take(Forward) == []
    cluster.settle()
    assert name in cluster.results


def test_repeated_command_is_not_held_back_beside_its_waiting_copy():
    cluster = led_by_n1()
    first, *_ = request_large(cluster, 2, 40)
    request_large(cluster, 2, 1)
    assert first in cluster[2].clients.waiting
    assert first not in cluster[2].admission.held_back


def test_new_leader_gets_one_batch_at_first():
    cluster = led_by_n1()
    names = request_large(cluster, 2, 30)
    cluster.take()
    cluster.request(3, "get", "k")
    cluster.step(3, LinkChanged(1, is_up=False))
    cluster.deliver(cluster.take(Prepare, to=2))
    assert 0 < sent_bytes(cluster.take(Forward, 2, 3)) < 2 * LIMITS.batch_bytes
    cluster.settle()
    assert set(names) <= cluster.results.keys()


def test_command_that_is_held_back_again_gets_its_result_from_the_first_copy():
    cluster = led_by_n1()
    names = request_large(cluster, 2, 10)
    forwards = cluster.take(Forward)
    cluster.step(2, LinkChanged(1, is_up=True))
    assert names[-1] in cluster[2].admission.held_back
    cluster.take()
    cluster.deliver(forwards[-1:])
    cluster.flush(lambda packet: type(packet.message) is Forward)
    assert not cluster.results[names[-1]].repeated


def excused_count(cluster, node, keep_busy):
    """Return how many election timeouts in a row a node lets pass without sending anything."""
    for count in range(100):
        keep_busy()
        cluster.take()
        cluster.fire(node, Timer.ELECTION)
        if cluster.take():
            return count
    raise AssertionError("the node waits forever")


@pytest.mark.parametrize(("is_in_phase_2", "count"), [(True, 1), (False, 0)])
def test_traffic_of_others_excuses_timeouts_only_until_newer_slots_are_applied(
    is_in_phase_2, count
):
    """The Forward of n2 is lost. If the leader's slots are applied, it has no queue to wait in."""
    cluster = led_by_n1()
    request_large(cluster, 2, 2)
    cluster.take()

    def write_at_the_leader():
        for _ in range(4):
            cluster.request(1, "put", "k", "x" * 32_768)
            cluster.flush()
        if not is_in_phase_2:
            cluster.fire(1, Timer.RESEND)
            cluster.flush()

    assert excused_count(cluster, 2, write_at_the_leader) == count


@pytest.mark.parametrize(("applied_count", "is_excused"), [(3, True), (6, True), (7, False)])
def test_slots_in_phase_2_and_as_many_again_are_ahead_of_a_command(applied_count, is_excused):
    """The node n2 has three votes when its command becomes late."""
    cluster = led_by_n1()
    ballot, first = cluster[1].leader.ballot, cluster[1].learner.applied + 1
    value = encode_batch([Command("c", 1, "put", "k", "x" * 32_768)])
    cluster.request(2, "get", "k")
    for slot in range(first, first + 3):
        cluster.step(2, Received(1, Accept(slot, ballot, value, chosen=first - 1)))
    cluster.step(2, TimerFired(Timer.ELECTION, ()))
    for slot in range(first + 3, first + applied_count + 1):
        cluster.step(2, Received(1, Accept(slot, ballot, value, chosen=slot - 1)))
    cluster.take()
    cluster.step(2, TimerFired(Timer.ELECTION, ()))
    assert cluster[2].learner.applied == first - 1 + applied_count
    assert (cluster.take(Forward) == []) == is_excused


def test_traffic_excuses_only_eight_timeouts_of_a_stalled_log():
    """The leader n1 has left two slots open. n3 keeps sending a command to n2."""
    cluster = led_by_n1()
    request_large(cluster, 1, 4)
    cluster.deliver(cluster.take(Accept, to=2))
    cluster.request(2, "get", "k")

    def receive_forward():
        cluster.step(2, Received(3, Forward(1, (Command("c", 1, "put", "k", LARGE),))))

    assert [excused_count(cluster, 2, receive_forward) for _ in range(2)] == [8, 0]


def test_timeout_is_not_excused_on_quiet_links():
    cluster = led_by_n1()
    request_large(cluster, 2, 10)
    assert excused_count(cluster, 2, lambda: None) == 0
    assert events(cluster, "multi_round_persisted", 2)


def offer_catch_up(cluster, node):
    cluster.step(node, Received(3, Ping(99, 0, offered_bytes=10**6)))
    cluster.take()


@pytest.mark.parametrize("is_catching_up", [False, True])
def test_command_that_a_later_one_has_passed_is_sent_again_at_the_next_timeout(is_catching_up):
    cluster = led_by_n1()
    name = cluster.request(2, "get", "k")
    cluster.take()
    cluster.request(2, "put", "k", "x" * 32_768)
    cluster.flush()
    if is_catching_up:
        offer_catch_up(cluster, 2)
    cluster.fire(2, Timer.ELECTION)
    (forward,) = cluster.take(Forward, to=1)
    assert [command.name for command in forward.message.commands] == [name]


def test_commands_that_are_applied_in_order_excuse_the_timeouts_of_later_ones():
    cluster = led_by_n1()
    for _ in range(12):
        cluster.request(2, "put", "k", "x" * 32_768)
    forwards = cluster.take(Forward)
    for forward in forwards[:-1]:
        cluster.deliver([forward])
        cluster.flush()
        cluster.fire(2, Timer.ELECTION)
        assert cluster.take(Forward) == []


@pytest.mark.parametrize("cause", ["timeout", "link"])
def test_copy_of_a_passed_command_can_be_excused_again(cause):
    cluster = led_by_n1()
    cluster.request(2, "get", "k")
    cluster.take()
    cluster.request(2, "get", "k")
    cluster.flush()
    if cause == "timeout":
        cluster.fire(2, Timer.ELECTION)
    else:
        cluster.step(2, LinkChanged(1, is_up=True))
    assert cluster.take(Forward)
    offer_catch_up(cluster, 2)
    cluster.fire(2, Timer.ELECTION)
    assert cluster.take() == []


def test_copy_that_left_before_a_resubmission_passes_no_command():
    cluster = led_by_n1()
    for _ in range(6):
        cluster.request(2, "put", "k", "x" * 32_768)
    forwards = cluster.take(Forward)
    cluster.step(2, LinkChanged(1, is_up=True))
    cluster.take()
    cluster[2].admission.estimate_slots_ahead()
    before = cluster[2].learner.applied
    cluster.deliver(forwards[-1:])
    cluster.flush(is_lost=lambda packet: isinstance(packet.message, Forward))
    assert cluster[2].learner.applied == before + 1
    assert not cluster[2].admission.is_oldest_passed


def test_single_node_needs_no_flow_control():
    cluster = Cluster(1)
    names = request_large(cluster, 1, 100)
    cluster.flush()
    assert set(names) <= cluster.results.keys()
    assert not events(cluster, "multi_ping_sent")


@pytest.mark.parametrize(
    "event", [LinkChanged(1, is_up=False), Received(1, Pong(0, 0))], ids=["down", "behind"]
)
def test_source_is_replaced_without_a_timeout_if_it_is_known_to_be_useless(event):
    cluster = Cluster(3)

    def offer(peer):
        cluster.step(3, Received(peer, Ping(9, 0, offered_bytes=10**6)))
        return cluster.take(Pong)[0].message.source

    assert [offer(1), offer(2)] == [1, 1]
    cluster.step(3, event)
    cluster.fire(3, Timer.RESEND)
    assert offer(2) == 2


@pytest.mark.parametrize(("megabytes", "counts"), [(1, [6, 76, 76]), (10, [20, 220, 220])])
def test_larger_offer_gives_a_source_more_election_timeouts(megabytes, counts):
    """The first source gets the least time."""
    source = Cluster(5)[5].outbox.source
    offer = Ping(9, 0, offered_bytes=megabytes * 10**6)

    def timeouts_until_taken(peer):
        for count in range(300):
            if source.on_ping(peer, offer) == peer:
                return count
            source.pass_time(source.context.settings.election_timeout_ms)
        raise AssertionError("the source is never replaced")

    assert [timeouts_until_taken(peer) for peer in (1, 2, 3, 1)] == [0, *counts]


def test_poll_ends_at_the_first_reported_slot_although_the_peer_moves_on():
    cluster = Cluster(3)
    poll = cluster[3].outbox.poll
    poll.start()
    targets = []
    for applied in (5, 9, 2):
        cluster.step(3, Received(1, Pong(applied, 0)))
        targets.append(poll.targets[1])
    assert targets == [5, 5, 2]


def test_source_that_is_ahead_excuses_election_timeouts_until_it_times_out():
    source = Cluster(3)[3].outbox.source
    assert not source.excuses_timeout()
    source.on_ping(1, Ping(9, 0, offered_bytes=10**6))
    assert source.excuses_timeout()
    source.pass_time(60_000)
    assert not source.excuses_timeout()


@pytest.mark.parametrize(("size_bytes", "is_sent"), [(3000, True), (5000, False)])
def test_only_few_values_are_sent_without_an_offer(size_bytes, is_sent):
    progress = Cluster(3)[1].outbox.peers[3]
    entries = Entries(1, ("x" * size_bytes,))
    assert progress.allowed_entries(entries, is_source=False) == (entries if is_sent else None)
    assert (progress.ping().offered_bytes == 0) == is_sent


@pytest.mark.parametrize(("has_source", "peers"), [(False, [1, 2]), (True, [1])])
def test_node_polls_all_peers_until_it_has_a_source(has_source, peers):
    cluster = Cluster(3)
    cluster[3].outbox.poll.start()
    if has_source:
        cluster.step(3, Received(1, Ping(9, 0, offered_bytes=10**6)))
    cluster.step(3, TimerFired(Timer.RESEND, ()))
    assert [packet.to for packet in cluster.take(Ping)] == peers


def test_new_command_is_forwarded_although_a_copy_in_its_batch_is_withheld():
    cluster = led_by_n1()
    request_large(cluster, 2, 1)
    cluster.take()
    _, new = request_large(cluster, 2, 2)
    (forward,) = cluster.take(Forward)
    assert [command.name for command in forward.message.commands] == [new]


def test_command_that_is_admitted_at_a_timeout_is_sent_at_once():
    """Abandoned commands fill the window until the timeout, although the log grows."""
    cluster = led_by_n1()
    for name in request_large(cluster, 2, 40):
        cluster.step(2, Abandoned(name))
    cluster.take()
    name = cluster.request(2, "get", "k")
    cluster.request(1, "get", "k")
    cluster.flush()
    cluster.fire(1, Timer.RESEND)
    cluster.flush()
    cluster.fire(2, Timer.ELECTION)
    cluster.flush()
    assert name in cluster.results


def test_promise_comes_in_small_parts_that_excuse_timeouts():
    cluster = led_by_n1()
    request_large(cluster, 1, 30)
    cluster.deliver(cluster.take(Accept, to=2))
    cluster.kill(1)
    campaign(cluster, 3, "get", "k")
    ballot, sizes = cluster[3].leader.ballot, []
    while not cluster[3].leader.leads:
        cluster.deliver(cluster.take(Prepare))
        promises = cluster.take(Promise)
        sizes.append(sent_bytes(promises))
        cluster.deliver(promises)
        cluster.fire(3, Timer.ELECTION)
        assert cluster[3].leader.ballot == ballot
    assert LIMITS.batch_bytes < max(sizes) <= 2 * LIMITS.batch_bytes < sum(sizes)


@pytest.mark.parametrize(
    ("slots", "is_excused"), [((2, 2, 2), False), ((2, 4), True), ((2, 4, 16), False)]
)
def test_only_a_report_that_advances_excuses_the_timeout_of_its_sender(slots, is_excused):
    """A candidate that can send but not receive must not keep the others from electing a leader."""
    cluster = led_by_n1()
    request_large(cluster, 1, 30)
    cluster.deliver(cluster.take(Accept, to=2))
    cluster.request(2, "get", "k")
    cluster.step(2, Received(3, Prepare(2, Ballot(5, 3))))
    cluster[2].outbox.traffic.moved_bytes = 0
    for slot in slots:
        cluster.step(2, Received(3, Prepare(slot, Ballot(5, 3))))
    cluster.fire(2, Timer.ELECTION)
    assert (cluster[2].leader.ballot is None) == is_excused
