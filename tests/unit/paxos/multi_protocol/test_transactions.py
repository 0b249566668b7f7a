"""Transactions and binary data in the store, and their limits."""

import pytest

from paxos.multi_protocol.commands import (
    MAX_BATCH_BYTES,
    Command,
    Entry,
    Status,
    decode_batch,
    encode_batch,
    validate,
)
from paxos.multi_protocol.data import (
    MAX_KEY_BYTES,
    MAX_VALUE_BYTES,
    NO_END,
    InvalidCommand,
    byte_count,
)
from paxos.multi_protocol.kv.keys import entry_bytes
from paxos.multi_protocol.kv.transactions import (
    MAX_PART_COUNT,
    MAX_RANGE_COUNT,
    MAX_TXN_BYTES,
    Comparison,
    Operation,
    Txn,
)
from paxos.multi_protocol.limits import Limits
from paxos.multi_protocol.store import Store
from tests.support.multi.store import put, run, transact

BINARY = b"\xff\x00"


def command(*then, comparisons=(), otherwise=(), op="txn"):
    return Command("s", 1, op, "", txn=Txn(tuple(comparisons), then, tuple(otherwise)))


def test_all_writes_share_one_revision_and_later_operations_see_them():
    store = Store()
    result = transact(store, put("a", "1"), put("b", "2"), Operation("get", "a", end=NO_END))
    assert (result.status, result.revision) == (Status.OK, 2)
    assert result.parts == ((), (), (("a", Entry("1", 2, 2, 1)), ("b", Entry("2", 2, 2, 1))))


@pytest.mark.parametrize(
    ("comparison", "holds"),
    [
        (("a", "value", "=", "1"), True),
        (("a", "value", "<", BINARY), True),
        (("a", "created", ">", 2), False),
        (("a", "modified", "<", 3), True),
        (("a", "version", "!=", 1), False),
        (("a", "lease", "=", ""), True),
        (("missing", "created", "=", 0), True),
        (("missing", "value", "!=", "1"), False),
    ],
)
def test_the_comparisons_select_the_branch(comparison, holds):
    store = Store()
    transact(store, put("a", "1"))
    txn = Txn((Comparison(*comparison),), (put("b", "then"),), (put("b", "otherwise"),))
    assert run(store, "txn", txn=txn).status is (Status.OK if holds else Status.MISMATCH)
    assert store.entries["b"].value == ("then" if holds else "otherwise")


def test_a_repeat_after_a_snapshot_returns_the_count_and_deletes_nothing():
    store = Store()
    transact(store, put("a/1", ""), put("a/2", ""), put("b", ""))
    delete = command(Operation("delete", "a/", end="a0"))
    assert store.run(delete).deleted_count == 2
    transact(store, put("a/3", ""))
    store = Store.load(store.dump())
    again = store.run(delete)
    assert (again.repeated, again.deleted_count, again.revision) == (True, 2, 3)
    assert set(store.entries) == {"a/3", "b"}


def test_a_transaction_that_does_not_fit_changes_nothing_and_its_deletes_make_room():
    store = Store(Limits(store_bytes=2 * entry_bytes("a", "1")))
    transact(store, put("a", "1"))
    assert transact(store, put("b", "1"), put("c", "1")).status is Status.STORE_FULL
    assert (set(store.entries), store.revision) == ({"a"}, 2)
    overlapping = Operation("delete", "a"), Operation("delete", "a", end="b")
    assert transact(store, *overlapping, *(put(key, "1") for key in "bcd")).status != Status.OK
    assert transact(store, put("b", "1"), put("c", "1"), *overlapping).status is Status.OK


@pytest.mark.parametrize(("limit", "status"), [(138, Status.OK), (137, Status.STORE_FULL)])
def test_a_leased_key_counts_132_bytes_besides_its_json(limit, status):
    """The checker's model and every release must refuse exactly the same writes."""
    store = Store(Limits(store_bytes=limit))
    lease = run(store, "grant", ttl_s=5).lease
    assert transact(store, put("a", "1", lease)).status is status


def test_binary_keys_sort_by_bytes_and_survive_a_batch_and_a_snapshot():
    store, writes = Store(), command(put(BINARY, "1"), put("é", BINARY), put(b"\x80", ""))
    assert decode_batch(encode_batch([writes])) == (writes,)
    store.run(writes)
    loaded = Store.load(store.dump())
    assert (loaded.entries, loaded.byte_count) == (store.entries, store.byte_count)
    assert [key for key, _ in loaded.find("a", NO_END)] == [b"\x80", "é", BINARY]


def gets(count, end=None):
    return [Operation("get", "k", end=end)] * count


def sized(size):
    """Return puts whose keys and values have this many bytes, all of which need an escape."""
    rest = size - 2 * MAX_VALUE_BYTES - 3
    lengths = MAX_VALUE_BYTES, MAX_VALUE_BYTES, rest
    return [put(key, "\1" * length) for key, length in zip("abc", lengths, strict=True)]


@pytest.mark.parametrize(
    "make",
    [
        lambda excess: command(*gets(MAX_PART_COUNT + excess)),
        lambda excess: command(otherwise=gets(MAX_RANGE_COUNT + excess, "z")),
        lambda excess: command(comparisons=[Comparison("k", "version", "=", 0)] * (128 + excess)),
        lambda excess: command(*sized(MAX_TXN_BYTES + excess)),
        lambda excess: command(
            *sized(MAX_TXN_BYTES - 2 + excess), comparisons=[Comparison("k", "value", "=", "v")]
        ),
        lambda excess: command(put(b"\xff" * (MAX_KEY_BYTES + excess), "")),
        lambda excess: command(put("k", b"\xff" * (MAX_VALUE_BYTES + excess))),
    ],
    ids=["operations", "ranges", "comparisons", "bytes", "compared bytes", "key", "value"],
)
def test_a_transaction_is_valid_at_each_limit_and_not_past_it(make):
    validate(make(0))
    with pytest.raises(InvalidCommand):
        validate(make(1))


def test_the_largest_transaction_fits_in_a_batch():
    comparisons = [Comparison("\1", "modified", "!=", -(2**63) + 1)] * MAX_PART_COUNT
    lease = "7" + "f" * 15
    puts = [put(bytes([128 + index]), b"\xff", lease) for index in range(MAX_PART_COUNT)]
    then = [*puts[3:], *sized(MAX_TXN_BYTES - 5 * MAX_PART_COUNT)]
    largest = command(*then, comparisons=comparisons, otherwise=puts)
    validate(largest)
    assert byte_count(encode_batch([largest])) <= MAX_BATCH_BYTES


@pytest.mark.parametrize(
    "invalid",
    [
        command(put("a", "1"), put("a", "2")),
        command(put("b", "1"), Operation("delete", "a", end="c")),
        command(put("a", "1"), op="query"),
        command(put("", "1")),
        command(put("a", b"valid text")),
        command(put("a", "1", lease="0")),
        command(Operation("txn", "a")),
        command(comparisons=[Comparison("a", "version", "=", "1")]),
    ],
)
def test_an_invalid_transaction_is_refused(invalid):
    with pytest.raises(InvalidCommand):
        validate(invalid)


@pytest.mark.parametrize(
    "txn",
    [
        "[]",
        '{"then":[]}',
        '{"comparisons":[1],"then":[],"otherwise":[]}',
        '{"comparisons":[{"key":"a","field":"version","relation":[],"expected":1}],"then":[],"otherwise":[]}',
        '{"comparisons":[],"then":[{"op":"get","key":{"base64":"?"}}],"otherwise":[]}',
    ],
)
def test_a_batch_with_a_malformed_transaction_is_refused(txn):
    with pytest.raises(InvalidCommand):
        decode_batch(f'[{{"session":"s","number":1,"op":"txn","key":"","txn":{txn}}}]')
