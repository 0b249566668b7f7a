"""The key-value store, without a cluster."""

import pytest

from paxos.multi_protocol.commands import Command, Entry, Result, Status
from paxos.multi_protocol.data import MAX_VALUE_BYTES, byte_count
from paxos.multi_protocol.kv.keys import entry_bytes
from paxos.multi_protocol.limits import MAX_CLIENT_SESSION_COUNT, MAX_STORE_BYTES
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.multi_protocol.store import Store
from tests.support.multi.store import run


@pytest.fixture
def store():
    """Return a store in which ``a`` was created at revision 2 and changed at revision 3."""
    store = Store()
    run(store, "put", "a", "old")
    run(store, "put", "a", "1")
    return store


@pytest.fixture
def full():
    """Return a store that is exactly at its limit. Its last key, ``rest``, has a short value."""
    store, value = Store(), "x" * MAX_VALUE_BYTES
    while run(store, "put", f"k{len(store.entries)}", value).status is Status.OK:
        pass
    room = MAX_STORE_BYTES - store.byte_count - entry_bytes("rest", "")
    assert run(store, "put", "rest", "x" * room).status is Status.OK
    assert store.byte_count == MAX_STORE_BYTES
    return store


def test_revisions_and_versions_count_as_in_etcd(store):
    """Deleting a missing key changes nothing, and a deleted key starts again at version 1."""
    entry = Entry("1", created=2, modified=3, version=2)
    assert run(store, "get", "a") == Result(Status.OK, 3, found=True, entry=entry)
    assert run(store, "delete", "a") == Result(Status.OK, 4, found=True, entry=entry)
    assert run(store, "delete", "a") == Result(Status.OK, 4)
    assert store.byte_count == 0
    run(store, "put", "a", "")
    assert store.entries == {"a": Entry("", 5, 5, 1)}


@pytest.mark.parametrize(
    ("key", "compare", "expected", "matches"),
    [
        ("a", "value", "1", True),
        ("a", "value", "old", False),
        ("a", "created", 2, True),
        ("a", "created", 0, False),
        ("a", "modified", 3, True),
        ("a", "modified", 2, False),
        ("a", "version", 2, True),
        ("a", "version", 1, False),
        ("missing", "value", "", False),
        ("missing", "version", 0, True),
        ("missing", "created", 1, False),
    ],
)
def test_cas_writes_only_if_the_field_matches(store, key, compare, expected, matches):
    """A missing key has no value, and its numbers are 0."""
    result = run(store, "cas", key, "new", compare=compare, expected=expected)
    assert result[:2] == ((Status.OK, 4) if matches else (Status.MISMATCH, 3))
    assert ("new" in [entry.value for entry in store.entries.values()]) == matches


def test_cas_without_a_value_deletes(store):
    """This is etcd's transaction with a DeleteRange."""
    run(store, "cas", "a", compare="value", expected="1")
    assert store.entries == {}


@pytest.mark.parametrize(
    ("first", "end", "keys"),
    [("a", "c", "ab"), ("b", None, "bcé"), ("b", "b", ""), ("c", "a", ""), ("\0", "\0", "")],
)
def test_a_range_is_sorted_and_excludes_its_end(store, first, end, keys):
    for key in "écb":
        run(store, "put", key, "1")
    assert [key for key, _ in run(store, "range", first, end=end).entries] == list(keys)


def test_a_repeated_write_gets_its_first_result_without_the_old_value(store):
    """An earlier number is superseded. Neither changes the store."""
    store.run(Command("bob", 0, "put", "a", "2"))
    before = store.dump()
    repeated = store.run(Command("alice", 2, "put", "a", "1"))
    assert repeated == Result(Status.OK, 3, found=True, repeated=True)
    assert store.run(Command("alice", 1, "put", "a", "old")).status is Status.SUPERSEDED
    assert store.dump() == before


def test_a_failed_cas_fails_again_when_it_would_now_match(store):
    """The client has been told that it failed."""
    cas = Command("bob", 1, "cas", "a", "3", "value", "2")
    store.run(cas)
    run(store, "put", "a", "2")
    assert store.run(cas).status is Status.MISMATCH


def test_a_full_store_refuses_one_more_byte(full):
    value, revision = full.entries["rest"].value, full.revision
    assert run(full, "put", "rest", value + "x").status is Status.STORE_FULL
    assert run(full, "put", "rest", value[1:] + "é").status is Status.STORE_FULL
    assert run(full, "put", "rest", value[1:] + '"').status is Status.STORE_FULL
    assert run(full, "cas", "new", "", compare="version", expected=0).status is Status.STORE_FULL
    assert (full.revision, full.byte_count) == (revision, MAX_STORE_BYTES)
    assert run(full, "put", "rest", value.upper()).status is Status.OK


def test_a_full_store_serves_reads_admits_and_deletes(full):
    """The deletes come from new sessions, which need space too."""
    assert run(full, "get", "k0").found
    assert len(run(full, "range", "k", end="l").entries) == len(full.entries) - 1
    assert run(full, "admit", "n3", "new", expected=0).status is Status.OK
    assert full.run(Command("bob", 1, "delete", "k0")).status is Status.OK
    assert full.run(Command("n3/new/1", 1, "delete", "k1")).status is Status.OK
    assert run(full, "put", "k0", "x" * MAX_VALUE_BYTES).status is Status.OK


def test_the_limit_is_about_the_size_of_a_snapshot(full):
    text = full.dump()
    assert 0.99 * MAX_STORE_BYTES < byte_count(text) <= MAX_STORE_BYTES
    assert Store.load(text).byte_count == MAX_STORE_BYTES


def test_client_sessions_are_limited_but_lent_sessions_are_not():
    """The limit survives a snapshot, and known sessions keep working."""
    store = Store()
    for index in range(MAX_CLIENT_SESSION_COUNT):
        assert store.run(Command(f"c{index}", 1, "delete", "a")).status is Status.OK
    for copy in (store, Store.load(store.dump())):
        assert copy.run(Command("late", 1, "put", "a", "1")).status is Status.TOO_MANY_SESSIONS
        assert copy.entries == {}
        assert copy.run(Command("c0", 2, "put", "a", "1")).status is Status.OK
        assert copy.run(Command("n1/original/1", 1, "put", "a", "1")).status is Status.OK


@pytest.mark.parametrize(
    ("disk", "epoch", "status", "voting"),
    [
        ("second", 1, Status.OK, "second"),
        ("second", 0, Status.MISMATCH, "first"),
        ("second", 2, Status.MISMATCH, "first"),
        ("first", 1, Status.OK, "first"),
        (ORIGINAL_DISK, 1, Status.MISMATCH, "first"),
    ],
)
def test_admit_needs_the_current_epoch_and_a_new_disk(store, disk, epoch, status, voting):
    """The disk ``first`` started epoch 1."""
    run(store, "admit", "n3", "first", expected=0)
    assert run(store, "admit", "n3", disk, expected=epoch).status is status
    assert (store.configuration.voting_disk("n3"), store.configuration.epoch) == (
        voting,
        2 if voting == "second" else 1,
    )


def test_admit_deletes_only_the_sessions_of_the_old_disk(store):
    """Otherwise sessions would pile up with replacements."""
    for session in ("n2/original/1", "n3/original/1"):
        store.run(Command(session, 1, "delete", "a"))
    run(store, "admit", "n3", "new", expected=0)
    assert sorted(store.sessions) == ["alice", "n2/original/1"]


def test_load_restores_everything_that_dump_wrote(store):
    """The text does not depend on the order in which keys were written."""
    run(store, "put", '\x00"é\U0001f600', "\n\\")
    run(store, "admit", "n3", "new", expected=0)
    store.run(Command("n3/new/1", 1, "cas", "a", "2", "version", 9))
    loaded = Store.load(store.dump())
    assert list(loaded.entries) != list(store.entries)
    # Only the history of changes is not restored.
    loaded.history = store.history
    assert (vars(loaded), loaded.dump()) == (vars(store), store.dump())
    assert Store.load("").dump() == Store().dump()


def test_a_lease_adds_the_released_size_to_an_entry():
    """With another size, replaying a stored log could refuse a write that once succeeded."""
    assert entry_bytes("k", "v", "1f") - entry_bytes("k", "v") == 32
