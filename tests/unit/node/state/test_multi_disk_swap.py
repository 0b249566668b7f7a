"""The exchange of a Multi-Paxos node's disk on real files, and which disks vote afterwards."""

import json
import os
import shutil
from contextlib import closing, suppress
from itertools import count, groupby
from pathlib import Path

import pytest

from node.__main__ import main
from node.state.files import InUse, RealFiles
from node.state.formatting import format_all, owned, read_directory
from node.state.inspection import Health, survey
from node.state.multi.disk_swap import new_disk, restore_disk
from node.state.recovery import NotReplaced
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT
from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint
from paxos.multi_protocol.store import Store
from paxos.protocol import AcceptorRecord, Ballot, Proposal
from paxos.storage import Damaged, open_storage, read_storage
from paxos.storage.damage import corrupt
from paxos.storage.virtual import Killed

MEMBERS = (1, 2, 3)
LAB = "lab", MEMBERS


@pytest.fixture(autouse=True)
def _skip_fsync(monkeypatch):
    """No test here depends on the kernel's sync, which is slow."""
    monkeypatch.setattr("node.state.files.sync_content", lambda _: None)
    monkeypatch.setattr("node.state.files.sync_names", lambda _: None)


@pytest.fixture
def root(tmp_path):
    """A cluster in which n1 was started twice and has written a checkpoint."""
    root = tmp_path / "disks"
    format_all(root, *LAB, protocol="multi")
    start(root, 1)
    start(root, 1, Checkpoint(1, Store().dump()))
    return root


def start(root, node, checkpoint=None):
    """Open a disk as a starting node does, and return what the node recovers."""
    with closing(RealFiles(root / f"n{node}")) as files:
        storage, stored = open_storage(files, "lab", node, MEMBERS, protocol="multi")
        if checkpoint:
            storage.checkpoint(checkpoint)
    return stored


def admitting(disk):
    """Return the checkpoint that starts epoch 1, in which this disk votes for n1."""
    store = Store()
    store.run(Command("s", 1, "put", 'x,"disks":{"n1":"forged"}', ',"disks":{}'))
    store.run(Command("s", 2, "admit", "n1", disk, expected=0))
    return Checkpoint(EPOCH_SLOT_COUNT, store.dump())


def segments(folder):
    """Return the content of each segment in a directory."""
    return {path.name: path.read_bytes() for path in folder.glob("segment-*")}


def voters(root):
    """Return the nodes whose disks vote."""
    return survey(root, *LAB, protocol="multi").voters


@pytest.mark.parametrize("state", ["healthy", "damaged", "lost"])
def test_new_disk_continues_the_incarnations_and_keeps_the_old_one(root, state):
    """Only the caller knows the incarnations of a lost disk."""
    if state == "damaged":
        with closing(RealFiles(root / "n1")) as files:
            corrupt(files)
    if state == "lost":
        shutil.rmtree(root / "n1")
    old = segments(root / "n1")
    aside = new_disk(root, *LAB, 1, disk="b", epoch=3, above=2 if state == "lost" else 0)
    stored = start(root, 1)
    assert (stored.disk, stored.epoch, stored.incarnation, stored.checkpoint) == ("b", 3, 3, None)
    assert stored.identity == read_directory(root / "n2")["identity"]
    assert (aside, segments(root / "n1/aside-1")) == ("aside-1" if old else "", old)


def test_new_disk_is_refused_without_changing_anything(root):
    old = segments(root / "n1")
    for name in (ORIGINAL_DISK, "", "a/b", "x" * 33):
        with pytest.raises(NotReplaced, match="cannot be named"):
            new_disk(root, *LAB, 1, disk=name, epoch=0, above=0)
    with owned(root / "n1"), pytest.raises(InUse):
        new_disk(root, *LAB, 1, disk="b", epoch=0, above=0)
    for node in ("n2", "n3"):
        shutil.rmtree(root / node)
    with pytest.raises(NotReplaced, match="a majority needs 2 healthy disks"):
        new_disk(root, *LAB, 1, disk="b", epoch=0, above=0)
    assert segments(root / "n1") == old


def trace(patch, kill_at=None):
    """Record each change and sync of the file system, and raise ``Killed`` before one of them."""
    steps = []

    def traced(name, call):
        def step(*arguments, **more):
            if len(steps) == kill_at:
                raise Killed
            steps.append(f"rename to {Path(arguments[1]).name}" if name == "rename" else name)
            return call(*arguments, **more)

        return step

    for name in ("rename", "mkdir", "pwrite", "rmdir", "unlink"):
        patch.setattr(os, name, traced(name, getattr(os, name)))
    patch.setattr("node.state.files.sync_content", traced("sync file", lambda _: None))
    patch.setattr("node.state.files.sync_names", traced("sync directory", lambda _: None))
    return steps


def test_swap_that_is_killed_at_any_step_can_be_run_again(root, tmp_path, monkeypatch):
    """Meanwhile the node finds its complete old disk, the new one, or refuses to start."""
    old, seen = segments(root / "n1"), set()
    for kill_at in count():
        copy = shutil.copytree(root, tmp_path / str(kill_at))
        with monkeypatch.context() as patch, suppress(Killed):
            trace(patch, kill_at)
            new_disk(copy, *LAB, 1, disk="first", epoch=0, above=0)
            break
        try:
            disk = read_directory(copy / "n1")["disk"]
        except Damaged:
            disk = "refused"
        seen.add(disk)
        assert disk != ORIGINAL_DISK or segments(copy / "n1") == old
        new_disk(copy, *LAB, 1, disk="second", epoch=0, above=0)
        stored = start(copy, 1)
        assert (stored.disk, stored.incarnation) == ("second", 3), kill_at
        assert segments(copy / "n1/aside-1") == old, kill_at
    assert seen == {ORIGINAL_DISK, "refused", "first"}


def grow(root):
    """Give n1's disk two more segments."""
    ballot = Ballot(1, 1)
    with closing(RealFiles(root / "n1")) as files:
        storage, _ = open_storage(files, "lab", 1, MEMBERS, protocol="multi")
        for slot in (2, 3, 4):
            storage.append([AcceptorRecord(slot, ballot, Proposal(ballot, "v" * 12_000))])
        storage.sync()


def disks_in(folder):
    """Return the name and slots of the node's disk, and of each old disk from the oldest on."""
    disks = (read_storage(RealFiles(place)) for place in (folder, *sorted(folder.glob("aside*"))))
    return [(stored.disk, list(stored.instances)) for stored in disks]


def interruptions(root, monkeypatch, operation):
    """Yield a copy of the cluster for each step before which the operation can be killed."""
    for kill_at in count():
        copy = shutil.copytree(root, root.with_name(str(kill_at)))
        with monkeypatch.context() as patch, suppress(Killed):
            trace(patch, kill_at)
            operation(copy)
            return
        yield copy


def restore(root):
    return restore_disk(root / "n1", above=6)


def replace(root, disk="c"):
    return new_disk(root, *LAB, 1, disk=disk, epoch=0, above=0)


OLD, NEW = (ORIGINAL_DISK, [2, 3, 4]), ("b", [2, 3, 4])


@pytest.fixture
def two_disks(root):
    """The cluster after n1's disk was replaced. Both disks have several segments."""
    grow(root)
    replace(root, "b")
    grow(root)
    assert len(segments(root / "n1")) == len(segments(root / "n1/aside-1")) == 3
    return root


def test_restore_that_is_killed_at_any_step_is_finished_by_a_second(two_disks, monkeypatch):
    """Meanwhile the node finds one of the two disks complete, or refuses to start."""
    seen = []
    for copy in interruptions(two_disks, monkeypatch, restore):
        try:
            disk = disks_in(copy / "n1")[0]
        except Damaged:
            disk = "refused"
        seen.append(disk)
        if disk != OLD:
            assert restore(copy) == "aside-2"
        assert disks_in(copy / "n1") == [OLD, NEW], copy.name
        assert start(copy, 1).incarnation == 7
    assert [state for state, _ in groupby(seen)] == [NEW, "refused", OLD]


def test_replacement_after_a_killed_restore_keeps_both_disks(two_disks, monkeypatch):
    for copy in interruptions(two_disks, monkeypatch, restore):
        replace(copy)
        current, *aside = disks_in(copy / "n1")
        assert (current, sorted(aside)) == (("c", []), [NEW, OLD]), copy.name


def test_restore_after_a_killed_replacement_keeps_both_disks(two_disks, monkeypatch):
    for copy in interruptions(two_disks, monkeypatch, replace):
        restore(copy)
        assert disks_in(copy / "n1") in ([OLD, NEW], [NEW, OLD, ("c", [])]), copy.name


def test_restore_refuses_to_guess_what_an_earlier_release_left_unfinished(two_disks):
    (two_disks / "n1/segment.recovering").write_text("\t\t\n")
    before = segments(two_disks / "n1")
    with pytest.raises(NotReplaced, match="does not say which disks"):
        restore(two_disks)
    assert segments(two_disks / "n1") == before


def test_swap_syncs_between_its_steps(root, monkeypatch):
    """A power loss may undo any unsynced rename, so a sync must separate the three steps."""
    steps = trace(monkeypatch)
    new_disk(root, *LAB, 1, disk="b", epoch=0, above=0)
    assert [step for step in steps if step not in {"pwrite", "mkdir"}] == [
        "sync file",
        "rename to segment.recovering",
        "sync directory",
        "sync directory",
        "rename to segment-000002.jsonl",
        "sync directory",
        "rename to aside-1",
        "sync directory",
        "rename to segment-000001.jsonl",
        "sync directory",
    ]


def test_disk_votes_once_its_own_checkpoint_names_it_and_until_it_is_replaced(root):
    """The restored disk still names itself, but the newer checkpoints of the others do not."""
    assert voters(root) == [1, 2, 3]
    new_disk(root, *LAB, 1, disk="b", epoch=0, above=0)
    assert voters(root) == [2, 3]
    start(root, 2, admitting("b"))
    assert voters(root) == [2, 3]
    start(root, 1, admitting("b"))
    assert voters(root) == [1, 2, 3]
    restore_disk(root / "n1", above=0)
    assert voters(root) == [2, 3]
    assert survey(root, *LAB, protocol="multi").having(Health.SOUND) == [1, 2, 3]


def test_restoring_exchanges_two_disks_and_reuses_no_incarnation(root):
    with pytest.raises(NotReplaced, match="none was set aside"):
        restore_disk(root / "n1", above=0)
    new_disk(root, *LAB, 1, disk="b", epoch=0, above=0)
    starts = [start(root, 1)]
    for _ in range(3):
        restore_disk(root / "n1", above=0)
        starts.append(start(root, 1))
    assert [stored.disk for stored in starts] == ["b", ORIGINAL_DISK, "b", ORIGINAL_DISK]
    assert [stored.incarnation for stored in starts] == [3, 4, 5, 6]


def test_node_commands_exchange_a_disk(root, capsys):
    """The containers' helper runs these commands. `recover` names the right one."""
    flags = f"--cluster lab --members n1,n2,n3 --root {root} --node n1 --above 0".split()
    assert main(["new-disk", *flags, "--disk", "b", "--epoch", "0"]) == 0
    assert main(["restore-disk", *flags]) == 0
    printed = map(json.loads, capsys.readouterr().out.splitlines())
    assert [report["aside"] for report in printed] == ["aside-1", "aside-2"]
    assert main(["new-disk", *flags, "--disk", "b", "--epoch", "-1"]) == 2
    assert main(["recover", *flags, "--protocol", "multi"]) == 2
    assert "use new-disk" in capsys.readouterr().err
