"""The table of a node's open client calls."""

import pytest

from paxos.multi_protocol.calls import CallRefused, Calls, TooManyCalls
from paxos.multi_protocol.commands import Command, Status, validate
from paxos.multi_protocol.data import InvalidCommand
from paxos.multi_protocol.limits import MAX_OPEN_CALL_COUNT, Limits
from tests.support.multi.cluster import Cluster

PUT = Command("", 0, "put", "k", "v")
GET = Command("", 0, "get", "k")
OWN_PUT = PUT._replace(session="alice", number=7)


@pytest.fixture
def calls():
    """Return the table of n1 after its first start."""
    return Calls("n1", "original", 1)


def test_open_writes_borrow_different_sessions_and_closed_ones_are_reused(calls):
    """A session has one write in progress at a time."""
    first, second = (calls.open(PUT, call, votes=True) for call in "ab")
    assert (first.session, second.session) == ("n1/original/1", "n1/original/2")
    assert calls.close(first.name) == ["a"]
    assert calls.open(PUT, "c", votes=True).name == (first.session, first.number + 1)


def test_closing_a_command_twice_frees_its_session_once(calls):
    """A result can arrive after the call was cancelled."""
    first = calls.open(PUT, "a", votes=True)
    assert calls.cancel(first.name, "a")
    second = calls.open(PUT, "b", votes=True)
    assert calls.close(first.name) == []
    assert calls.open(PUT, "c", votes=True).session != second.session
    assert len(calls) == 2


@pytest.mark.parametrize("request_", [PUT, GET], ids=["put", "get"])
def test_a_restart_keeps_the_sessions_and_raises_the_numbers(calls, request_):
    """A new disk has its own sessions, because it counts its starts from 1 again."""
    before = calls.open(request_, "a", votes=True)
    after = Calls("n1", "original", 2).open(request_, "a", votes=True)
    assert (after.session, after.number > before.number + 10**9) == (before.session, True)
    replaced = Calls("n100", "d" * 32, 1).open(request_, "a", votes=True)
    assert replaced.session.startswith(f"n100/{'d' * 32}/")
    validate(replaced)


@pytest.fixture
def few_numbers(monkeypatch):
    monkeypatch.setattr("paxos.multi_protocol.calls.NUMBERS_PER_INCARNATION", 10)


def used_name(calls, request):
    name = calls.open(request, "a", votes=True).name
    calls.close(name)
    return name


@pytest.mark.usefixtures("few_numbers")
@pytest.mark.parametrize("earlier_count", [10, 11, 25])
def test_write_takes_effect_after_a_start_that_used_up_its_numbers(earlier_count):
    cluster = Cluster(size=1)
    for _ in range(earlier_count):
        cluster.request(1, "put", "k", "old")
        cluster.settle()
    cluster.start(1)
    name = cluster.request(1, "put", "k", "new")
    cluster.settle()
    assert cluster.results[name].status is Status.OK
    assert cluster[1].learner.store.entries["k"].value == "new"


@pytest.mark.usefixtures("few_numbers")
def test_reads_of_different_starts_never_share_a_name():
    starts = [Calls("n1", "original", incarnation, offset=4) for incarnation in (1, 2, 3)]
    assert len({used_name(calls, GET) for calls in starts for _ in range(25)}) == 75


@pytest.mark.usefixtures("few_numbers")
def test_session_with_one_write_in_each_slot_is_never_replaced():
    limits = Limits(epoch_slot_count=4)
    names = []
    for incarnation in 1, 2:
        calls = Calls(
            "n1", "original", incarnation, limits, epoch=lambda: limits.epoch_of(len(names))
        )
        for _ in range(100):
            names.append(used_name(calls, PUT))  # noqa: PERF401 - the epoch depends on the list
    assert {session for session, _ in names} == {"n1/original/1"}
    assert names == sorted(set(names))


def test_every_read_gets_a_new_name(calls):
    """The name of a read is never lent to a write."""
    own_get = GET._replace(session="alice", number=7)
    first, second = (calls.open(own_get, call, votes=True) for call in "ab")
    assert first.name != second.name
    calls.close(first.name)
    assert calls.open(PUT, "c", votes=True).session != first.session


def test_repeated_calls_wait_for_the_same_write(calls):
    """The command is abandoned only when its last call is cancelled."""
    assert [calls.open(OWN_PUT, call, votes=True) for call in "abc"] == [OWN_PUT] * 3
    assert not calls.cancel(OWN_PUT.name, "b")
    assert not calls.cancel(OWN_PUT.name, "b")
    assert len(calls) == 2
    assert calls.close(OWN_PUT.name) == ["a", "c"]
    assert len(calls) == 0
    assert calls.open(PUT, "d", votes=True).session == "n1/original/1"


def test_a_disk_that_does_not_vote_lends_no_session(calls):
    """It still takes reads, and writes that have a session."""
    with pytest.raises(CallRefused, match="send writes to another node"):
        calls.open(PUT, "a", votes=False)
    calls.open(GET, "b", votes=False)
    calls.open(OWN_PUT, "c", votes=False)
    assert len(calls) == 2


def test_the_number_of_open_calls_is_limited(calls):
    commands = [calls.open(PUT, call, votes=True) for call in range(MAX_OPEN_CALL_COUNT)]
    with pytest.raises(TooManyCalls, match="1,024 open calls"):
        calls.open(GET, "late", votes=True)
    calls.close(commands[0].name)
    calls.open(GET, "late", votes=True)
    assert len(calls) == MAX_OPEN_CALL_COUNT


@pytest.mark.parametrize("request_", [PUT._replace(session="n1/original/1"), PUT._replace(key="")])
def test_an_invalid_request_opens_no_call(calls, request_):
    """A client must not use a node's session."""
    with pytest.raises(InvalidCommand):
        calls.open(request_, "a", votes=True)
    assert len(calls) == 0
