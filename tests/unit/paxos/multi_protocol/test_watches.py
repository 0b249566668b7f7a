"""Watches: each change is reported once and in order, or the watch ends."""

import pytest

from paxos.multi_protocol.data import NO_END
from paxos.multi_protocol.kv.keys import entry_bytes
from paxos.multi_protocol.kv.watches import Compacted, Watch
from paxos.multi_protocol.limits import Limits
from paxos.multi_protocol.store import Store
from tests.support.multi.store import put, run, transact

SIZE = entry_bytes("a", "1")


def taken(watch, store):
    reply = watch.take(store, store.revision)
    return [(revision, c.key, bool(c.new)) for revision, c in reply.changes] if reply else []


def store_with(keys, **limits):
    store = Store(Limits(**limits))
    for key in keys:
        run(store, "put", key, "1")
    return store


def test_a_watch_gets_the_changes_of_its_range_once():
    store, watch = store_with("abc"), Watch("b", "c", 1)
    assert taken(watch, store) == [(3, "b", True)]
    run(store, "delete", "b")
    assert taken(watch, store) == [(5, "b", False)]
    assert taken(watch, store) == []


def test_replies_cover_adjoining_revisions():
    store, watch = store_with("aba"), Watch("a", None, 2)
    assert [watch.take(store, last)[:2] for last in (2, 4)] == [(1, 2), (2, 4)]


@pytest.mark.parametrize("limit", [{"history_revision_count": 2}, {"history_bytes": 2 * SIZE}])
def test_a_watch_ends_when_its_next_revision_is_discarded(limit):
    assert len(taken(Watch("a", NO_END, 2), store_with("ab", **limit))) == 2
    with pytest.raises(Compacted) as raised:
        taken(Watch("a", NO_END, 2), store_with("abc", **limit))
    assert raised.value.revision == 3


def test_a_reply_holds_whole_revisions_within_its_limit():
    store, watch = store_with("a", watch_reply_bytes=2 * SIZE), Watch("a", NO_END, 2)
    transact(store, put("b", "1"), put("c", "1"))
    transact(store, put("d", "1"), put("e", "1"), put("f", "1"))
    assert [len(taken(watch, store)) for _ in range(2)] == [1, 2]
    with pytest.raises(Compacted):
        taken(watch, store)


def test_only_a_single_revision_may_exceed_the_batch_size():
    store = store_with("abc")
    replies = [Watch("a", NO_END, 2).take(store, 4, size) for size in (1, 2 * SIZE)]
    assert [len(reply.changes) for reply in replies] == [1, 2]


def test_deletes_count_towards_the_limit_of_a_reply():
    store = store_with("ab", watch_reply_bytes=30)
    run(store, "delete", "a")
    run(store, "delete", "b")
    assert taken(Watch("a", NO_END, 4), store) == [(4, "a", False)]


def test_old_values_count_towards_a_reply_only_if_the_client_gets_them():
    store = store_with("", watch_reply_bytes=2 * SIZE)
    run(store, "put", "a", "long" * SIZE)
    run(store, "put", "a", "1")
    assert taken(Watch("a", None, 3), store) == [(3, "a", True)]
    with pytest.raises(Compacted):
        taken(Watch("a", None, 3, with_old=True), store)


def test_a_watch_of_one_key_outlasts_a_snapshot_only_if_it_missed_nothing():
    store = Store.load(store_with("ab").dump())
    run(store, "delete", "a")
    assert taken(Watch("a", None, 3), store) == [(4, "a", False)]
    for key in "b", "missing":
        with pytest.raises(Compacted):
            taken(Watch(key, None, 3), store)
