"""Work on a locked directory leaves alone another directory that has taken its path."""

import os
import shutil
from itertools import count

import pytest

from node.state.formatting import format_all, format_one, owned
from node.state.multi.disk_swap import new_disk, restore_disk
from node.state.recovery import replace_disk
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.store import Store
from paxos.storage import StorageError, open_storage
from tests.support.core.disks import record
from tests.support.late_mount import contents, mount_copy

MEMBERS = (1, 2, 3)
EXPLANATION = "no longer names the directory that the node locked"


@pytest.fixture(autouse=True)
def _skip_fsync(monkeypatch):
    monkeypatch.setattr("node.state.files.sync_content", lambda _: None)
    monkeypatch.setattr("node.state.files.sync_names", lambda _: None)


def run(root, protocol):
    """Start, fill several segments, and write a checkpoint if the protocol has them."""
    with owned(root / "n1") as files:
        storage, _ = open_storage(files, "lab", 1, MEMBERS, protocol=protocol)
        for number in (1, 2, 3):
            storage.append([record(number, 9000)])
            storage.sync()
        if protocol == "multi":
            storage.checkpoint(Checkpoint(3, Store().dump()))


def lose(root, _protocol):
    for segment in root.glob("n1/segment*"):
        segment.unlink()


def damage(root, _protocol):
    (root / "n1/segment-000001.jsonl").write_text("damaged\n")


def format_node(root, protocol):
    format_one(root / "n1", "lab", 1, MEMBERS, protocol=protocol)


def recover(root, _protocol):
    replace_disk(root, "lab", MEMBERS, 1, 0)


def replace(root, _protocol):
    new_disk(root, "lab", MEMBERS, 1, disk="b", epoch=0, above=0)


def restore(root, _protocol):
    restore_disk(root / "n1", above=2)


def mount_at_step(patch, folder, step):
    """Mount a copy before this system call under the lock. Return a list that gets its contents."""
    steps, mounted = count(), []

    def mounting(call):
        def counted(*arguments, **more):
            if next(steps) == step:
                mounted.append(mount_copy(folder)[1])
            return call(*arguments, **more)

        return counted

    def flock(*_):
        for name in ("open", "pwrite", "rename", "unlink", "mkdir", "rmdir"):
            patch.setattr(os, name, mounting(getattr(os, name)))
        patch.setattr("fcntl.flock", lambda *_: None)

    patch.setattr("fcntl.flock", flock)
    return mounted


@pytest.mark.parametrize(
    ("protocol", "prepare", "work"),
    [
        ("single", run, run),
        ("multi", run, run),
        ("single", lose, format_node),
        ("multi", lose, format_node),
        ("single", damage, recover),
        ("multi", run, replace),
        ("multi", replace, restore),
    ],
)
def test_mount_at_any_step_stops_the_work_and_is_left_untouched(tmp_path, protocol, prepare, work):
    model = tmp_path / "model"
    format_all(model, "lab", MEMBERS, protocol=protocol)
    prepare(model, protocol)
    for step in count():
        root, message = shutil.copytree(model, tmp_path / str(step)), ""
        with pytest.MonkeyPatch.context() as patch:
            mounted = mount_at_step(patch, root / "n1", step)
            try:
                work(root, protocol)
            except StorageError as error:
                message = str(error)
        if not mounted:
            break
        assert [contents(root / "n1")] == mounted, step
        assert EXPLANATION in message, step
    assert step > 3
    assert not message


@pytest.mark.parametrize("tear", [False, True])
def test_power_loss_undoes_changes_in_the_locked_directory_only(tmp_path, tear):
    folder = tmp_path / "n1"
    folder.mkdir()
    for name in "abcd":
        (folder / name).write_text(name * 2)
    with owned(folder) as files:
        files.write("a", 0, b"XY")
        files.write("new", 0, b"new")
        files.rename("b", "c")
        files.remove("d")
        hidden, before = mount_copy(folder)
        if tear:
            files.tear()
        files.lose_power(lambda _: None)
    assert contents(folder) == before
    left = {path.name: path.read_text() for path in hidden.iterdir()}
    assert left == {"a": "Xa" if tear else "aa", "b": "bb", "c": "cc", "d": "dd", "lock": ""}
