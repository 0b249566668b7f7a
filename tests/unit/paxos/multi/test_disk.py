"""``paxos.multi.Disk``, and the example that uses it."""

import gzip
import json
import os
import resource
import runpy
import shutil
import subprocess
import sys
from contextlib import ExitStack, suppress

import pytest

from paxos import multi
from paxos.storage import ForeignDirectory, NotFormatted, StorageError, StorageFailed
from tests.support.paths import ROOT


def replies(replica, disk):
    disk.sync(write := replica.to_sync())
    return replica.synced(write).replies


def test_writes_survive_restarts_and_checkpoints(tmp_path):
    last = None
    for start, write_count in enumerate([1, 1, 510, 1, 1]):
        with multi.Disk(tmp_path / "n1", 1, 1, cluster="paxos", create=start == 0) as disk:
            replica = multi.Replica(1, 1, disk.records, cluster="paxos")
            replica.get(0, "k")
            for number in range(write_count):
                replica.put(0, "k", f"{start}.{number}")
            assert replies(replica, disk)[0].value == last
            last = f"{start}.{write_count - 1}"
    assert not (tmp_path / "n1/segment-000001.jsonl").exists()


def test_missing_locked_or_foreign_directory_is_rejected(tmp_path):
    for path in (tmp_path, tmp_path / "missing"):
        with pytest.raises(NotFormatted, match="create=True"):
            multi.Disk(path, 1, 3, cluster="paxos")
    with (
        multi.Disk(tmp_path, 1, 3, cluster="paxos", create=True),
        pytest.raises(StorageError, match="in use"),
    ):
        multi.Disk(tmp_path, 1, 3, cluster="paxos")
    with pytest.raises(ForeignDirectory):
        multi.Disk(tmp_path, 2, 3, cluster="paxos", create=True)
    multi.Disk(tmp_path, 1, 3, cluster="paxos").close()


def test_replica_that_lacks_the_latest_records_cannot_write(tmp_path):
    with multi.Disk(tmp_path, 1, 1, cluster="paxos", create=True) as disk:
        replica = multi.Replica(1, 1, disk.records, cluster="paxos")
        replies(replica, disk)
        for records in ([], disk.records):
            with pytest.raises(ValueError, match="does not follow"):
                replies(multi.Replica(1, 1, records, cluster="paxos"), disk)
        replica.put(0, "k", "v")
        assert replies(replica, disk)[0].status == "ok"
    with pytest.raises(ValueError, match="closed"):
        replies(replica, disk)


def test_example_opens_a_directory_of_its_released_version(tmp_path):
    """Release 0.4.0 wrote ``early`` before a checkpoint, and ``late`` after it."""
    (tmp_path / "paxos-n0").mkdir()
    for file in (ROOT / "tests/data/multi_library").glob("segment-*.gz"):
        (tmp_path / "paxos-n0" / file.stem).write_bytes(gzip.decompress(file.read_bytes()))
    bodies = [
        {"type": "init", "node_id": "n0", "node_ids": ["n0"]},
        {"type": "read", "key": "early"},
        {"type": "cas", "key": "late", "from": 501, "to": "new"},
        {"type": "read", "key": "late"},
    ]
    messages = [{"src": "c1", "dest": "n0", "body": body | {"msg_id": 1}} for body in bodies]
    printed = subprocess.check_output(
        [sys.executable, ROOT / "examples/lin_kv_node.py"],
        input="".join(json.dumps(message) + "\n" for message in messages),
        cwd=tmp_path,
        text=True,
    )
    values = [json.loads(line)["body"].get("value") for line in printed.splitlines()]
    assert values == [None, "apple", None, "new"]


def test_example_writes_a_checkpoint_within_a_dozen_requests(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    node = runpy.run_path(str(ROOT / "examples/lin_kv_node.py"))["Node"]("n0", ["n0"], None)
    writes, sync = [], node.disk.sync
    monkeypatch.setattr(node.disk, "sync", lambda write: (writes.append(write), sync(write)))
    with node.disk:
        for number in range(12):
            body = {"type": "write", "msg_id": number, "key": 1, "value": number}
            node.receive({"src": "c1", "dest": "n0", "body": body})
            node.work()
    assert sum(write.replaces_earlier for write in writes) == 1


@pytest.mark.parametrize("path", ["volume", "missing/parents/n1"])
def test_new_volume_or_nested_directory_is_formatted_only_on_request(tmp_path, path):
    (tmp_path / "volume/lost+found").mkdir(parents=True)
    with pytest.raises(NotFormatted, match="fresh name"):
        multi.Disk(tmp_path / path, 1, 3, cluster="paxos")
    multi.Disk(tmp_path / path, 1, 3, cluster="paxos", create=True).close()
    multi.Disk(tmp_path / path, 1, 3, cluster="paxos").close()


@pytest.mark.parametrize("name", ["file", "file/n1", "link"])
def test_path_that_cannot_be_a_directory_does_not_blame_the_disk(tmp_path, name):
    (tmp_path / "file").touch()
    (tmp_path / "link").symlink_to("unmounted/n1")
    with pytest.raises(StorageError, match="instead of a directory"):
        multi.Disk(tmp_path / name, 1, 3, cluster="paxos", create=True)


def test_directory_of_another_account_does_not_blame_the_disk(tmp_path, monkeypatch):
    def deny(_files):
        raise PermissionError

    monkeypatch.setattr("paxos.multi.files.LockedFiles.lock", deny)
    with pytest.raises(StorageError, match="account that owns"):
        multi.Disk(tmp_path, 1, 3, cluster="paxos")
    with pytest.raises(StorageError, match="account that owns"):
        multi.backup_directory(tmp_path, tmp_path / "backup")


def test_error_of_a_damaged_disk_asks_for_a_fresh_cluster_name(tmp_path):
    multi.Disk(tmp_path, 1, 3, cluster="paxos", create=True).close()
    segment = tmp_path / "segment-000001.jsonl"
    segment.write_bytes(segment.read_bytes().replace(b"paxos", b"pixos"))
    with pytest.raises(StorageError, match="fresh name") as caught:
        multi.Disk(tmp_path, 1, 3, cluster="paxos")
    assert "format all" not in str(caught.value)


def test_copy_of_a_segment_fails_a_checkpoint_with_the_advice_for_the_library(tmp_path):
    with multi.Disk(tmp_path, 1, 1, cluster="paxos", create=True) as disk:
        replica = multi.Replica(1, 1, disk.records, cluster="paxos", checkpoint_slot_count=1)
        copy = shutil.copy(tmp_path / "segment-000001.jsonl", tmp_path / "segment-000001.jsonl.bak")
        replica.put(0, "k", "v")
        with pytest.raises(StorageError, match=r"\.bak .*move it away") as caught:
            replies(replica, disk)
    assert "format all" not in str(caught.value)
    copy.unlink()
    multi.Disk(tmp_path, 1, 1, cluster="paxos").close()


def test_segment_that_is_replaced_by_a_copy_fails_the_sync(tmp_path):
    with multi.Disk(tmp_path, 1, 1, cluster="paxos", create=True) as disk:
        replica = multi.Replica(1, 1, disk.records, cluster="paxos")
        for _ in range(2):
            replica.put(0, "k", "v")
            replies(replica, disk)
        segment = max(tmp_path.iterdir())
        shutil.copy(segment, tmp_path / "copy").replace(segment)
        replica.put(0, "k", "w")
        with pytest.raises(StorageFailed):
            replies(replica, disk)


def test_votes_and_checkpoints_are_stored_while_clients_take_every_free_descriptor(tmp_path):
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    with multi.Disk(tmp_path, 1, 1, cluster="paxos", create=True) as disk, ExitStack() as stack:
        replica = multi.Replica(1, 1, disk.records, cluster="paxos", checkpoint_slot_count=3)
        stack.callback(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(limits[0], 1024), limits[1]))
        for number in range(100):
            with suppress(OSError):
                while True:
                    stack.callback(os.close, os.open(os.devnull, os.O_RDONLY))
            replica.put(0, "k", str(number))
            assert replies(replica, disk)[0].status == "ok"
    with multi.Disk(tmp_path, 1, 1, cluster="paxos") as disk:
        replica = multi.Replica(1, 1, disk.records, cluster="paxos")
        replica.get(0, "k")
        assert replies(replica, disk)[0].value == "99"


def contents(folder):
    return {file.name: file.read_bytes() for file in folder.iterdir()}


@pytest.mark.parametrize("write_count", [0, 1, 5], ids=["nothing", "append", "checkpoint"])
def test_volume_that_is_mounted_late_fails_the_sync_and_stays_untouched(tmp_path, write_count):
    path, volume = tmp_path / "n1", tmp_path / "volume"
    multi.Disk(volume, 1, 1, cluster="paxos", create=True).close()
    before = contents(volume)
    with multi.Disk(path, 1, 1, cluster="paxos", create=True) as disk:
        replica = multi.Replica(1, 1, disk.records, cluster="paxos", checkpoint_slot_count=3)
        replies(replica, disk)
        path.rename(tmp_path / "hidden")
        volume.rename(path)
        for _ in range(write_count):
            replica.put(0, "k", "v")
        with pytest.raises(StorageFailed, match="no longer names the directory"):
            replies(replica, disk)
    assert contents(path) == before


def test_directory_whose_parent_cannot_be_read_is_formatted_and_opened(tmp_path, monkeypatch):
    """This imitates a parent with mode 711, because root may read any directory."""

    def open_without_reading_parent(path, *given, **options):
        if path == tmp_path:
            raise PermissionError(13, "Permission denied")
        return real_open(path, *given, **options)

    real_open = os.open
    monkeypatch.setattr(os, "open", open_without_reading_parent)
    (tmp_path / "n1").mkdir()
    for _ in range(2):
        multi.Disk(tmp_path / "n1", 1, 3, cluster="paxos", rejoin=True).close()
    with pytest.raises(StorageFailed, match="Permission denied"):
        multi.Disk(tmp_path / "n2", 2, 3, cluster="paxos", rejoin=True)


def test_directory_with_only_hidden_files_counts_as_empty(tmp_path):
    (tmp_path / ".keep").touch()
    with pytest.raises(NotFormatted, match="missing or empty"):
        multi.Disk(tmp_path, 1, 3, cluster="paxos")
    with multi.Disk(tmp_path, 1, 3, cluster="paxos", rejoin=True) as disk:
        assert not multi.Replica(1, 3, disk.records, cluster="paxos").votes


def test_parent_of_a_directory_is_not_taken_for_a_lost_disk(tmp_path):
    multi.Disk(tmp_path / "data", 1, 3, cluster="paxos", create=True).close()
    with pytest.raises(NotFormatted, match=r"holds data, but no records\. Check the path"):
        multi.Disk(tmp_path, 1, 3, cluster="paxos", rejoin=True)
    assert [path.name for path in tmp_path.iterdir()] == ["data"]
