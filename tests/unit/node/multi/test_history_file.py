"""The changes that a node keeps over a clean restart."""

import pytest

from node.multi import history_file
from node.multi.history_file import NAME, restore_history, save_history
from node.state.directory import Directory
from paxos.multi_protocol.context import Context, Settings
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.messages import Snapshot
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.store import Store
from tests.support.multi.store import put, run, transact


def stopped(folder):
    """Return a store at revision 5 whose history is saved, and its checkpoint of revision 4."""
    store = Store()
    run(store, "grant", lease="7", ttl_s=9)
    transact(store, put(b"\xff", b"\xfe", "7"), put("a", "é\n"))
    run(store, "put", "a", "")
    run(store, "revoke", lease="7")
    checkpoint = store.dump()
    run(store, "put", "later", "1")
    save_history(Directory(folder), store.history, checkpoint)
    return store, checkpoint


def restored(folder, checkpoint):
    store = Store.load(checkpoint)
    restore_history(Directory(folder), store, checkpoint)
    assert store.history.first + len(store.history.changes) == store.revision + 1
    return store.history.changes


@pytest.mark.parametrize(("limit", "revisions"), [(9000, [2, 3, 4]), (300, [4]), (150, [])])
def test_latest_changes_up_to_the_checkpoint_are_restored(tmp_path, monkeypatch, limit, revisions):
    monkeypatch.setattr(history_file, "MAX_SAVED_BYTES", limit)
    store, checkpoint = stopped(tmp_path)
    assert restored(tmp_path, checkpoint) == {rev: store.history.changes[rev] for rev in revisions}


@pytest.mark.parametrize("applied_count", [0, 1])
@pytest.mark.parametrize(("missed_count", "first"), [(0, 2), (1, 8)])
def test_snapshot_discards_the_history_only_if_it_skips_unknown_changes(
    tmp_path, applied_count, missed_count, first
):
    peer, checkpoint = stopped(tmp_path)
    run(peer, "put", "later", "2")
    save_history(Directory(tmp_path), peer.history, checkpoint)
    learner = Learner(Context(1, (1, 2, 3), Settings()), Checkpoint(slot=4, store=checkpoint))
    restore_history(Directory(tmp_path), learner.store, checkpoint)
    for _ in range(applied_count):
        run(learner.store, "put", "later", "1")
    for _ in range(missed_count):
        run(peer, "put", "missed", "1")

    learner.install(Snapshot(9, peer.dump()))
    for store in peer, learner.store:
        run(store, "put", "next", "1")

    assert learner.store.history.first == first
    expected = {rev: changes for rev, changes in peer.history.changes.items() if rev >= first}
    assert learner.store.history.changes == expected


def test_outdated_damaged_or_missing_file_is_ignored(tmp_path):
    store, checkpoint = stopped(tmp_path)
    assert restored(tmp_path, store.dump()) == {}
    data = (tmp_path / NAME).read_bytes()
    for damaged in b"", data[:-1], data.replace(b'"a"', b'"b"'):
        (tmp_path / NAME).write_bytes(damaged)
        assert restored(tmp_path, checkpoint) == {}
    stopped(tmp_path / "missing")
    assert restored(tmp_path / "missing", checkpoint) == {}
