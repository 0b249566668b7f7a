"""The content of a backup, and the cluster that starts from it."""

import asyncio
import json
import os
import shutil
import stat
from itertools import count

import pytest

from paxos import multi
from paxos.multi.driver import ReplicaDriver
from paxos.multi.files import LockedFiles
from paxos.multi_protocol.records import recover
from paxos.storage import NotEmpty, NotFormatted, read_storage
from tests.support.multi.real_nodes.backups import TIMEOUT_MS, files_in, until


def stored(directory):
    files = LockedFiles(directory)
    files.lock()
    contents = read_storage(files)
    files.close()
    return recover(contents.checkpoint, contents.instances, contents.chosen)


def test_backup_at_a_node_that_is_behind_has_every_acknowledged_write(service):
    async def run():
        async with service.running("old", [1, 2], create=True) as (first, _):
            await service.write(first, "apple")
            async with service.node("old", 3, size=3, create=True) as late:
                assert (await late.backup(service.file, timeout_ms=TIMEOUT_MS)).status == "ok"
        assert await service.words_in(service.file) == ["apple"]

    asyncio.run(run())


def test_backup_without_a_majority_fails_and_keeps_the_earlier_file(service):
    async def run():
        path = await service.make_backup("apple")
        before = path.read_bytes()
        async with service.node("lonely", size=3, create=True) as node:
            reply = await node.backup(path, timeout_ms=50)
        assert reply.status == "failed"
        assert "has no effect" in reply.reason
        assert path.read_bytes() == before

    asyncio.run(run())


def test_both_kinds_of_backup_at_an_added_node_hold_only_the_data(service):
    async def run():
        async with service.node("old", create=True) as founder:
            ticket = (await founder.add(2, service.addresses[1], timeout_ms=TIMEOUT_MS)).value
            async with service.added_node("old", ticket) as added:
                await service.write(added, "apple")
                assert (await added.backup(service.file, timeout_ms=TIMEOUT_MS)).status == "ok"
        before = files_in(service.folder / "old")
        second = service.folder / "second.backup"
        multi.backup_directory(service.folder / "old/added", second, machine=service.machine())
        assert files_in(service.folder / "old") == before
        assert second.read_bytes() == service.file.read_bytes()
        data = json.loads(second.read_bytes().splitlines()[1])["data"]
        assert set(data) == ({"machine"} if service.has_machine else {"revision", "entries"})
        async with service.node("new", create=True, backup=second) as node:
            assert await service.read(node) == ["apple"]
            assert node.members == {1: service.addresses[0]}
            assert (await node.add(2, service.addresses[1])).status == "ok"

    asyncio.run(run())


def test_each_of_two_killed_voters_has_every_acknowledged_write(service, monkeypatch):
    monkeypatch.setattr(ReplicaDriver, "last_write", lambda _: None)

    async def run():
        async with service.running("old", [1, 2], size=2, create=True) as (first, _):
            await service.write(first, "apple")
            await service.write(first, "pear")
        for name in ("n1", "n2"):
            directory = service.folder / "old" / name
            slot = multi.backup_directory(directory, service.file, machine=service.machine())
            assert slot > stored(directory).chosen.slot
            assert await service.words_in(service.file, f"from-{name}") == ["apple", "pear"]

    asyncio.run(run())


def test_clean_stop_marks_the_last_write_as_chosen(service):
    async def run():
        async with service.running("old", [1, 2], create=True) as (first, _):
            await service.write(first, "apple")

    asyncio.run(run())
    state = stored(service.folder / "old/n1")
    assert state.chosen.slot == max(slot for slot, vote in state.accepted if vote.value)


def test_clean_stop_stores_the_slots_that_a_node_has_only_learned(service):
    async def run():
        async with service.running("old", [1, 2], create=True) as (first, _):
            await service.write(first, "apple")
        async with service.running("old", [1]), service.node("old", 3, size=3, create=True) as late:
            await until(lambda: late._replica.learner.applied)
        multi.backup_directory(service.folder / "old/n3", service.file, machine=service.machine())
        assert await service.words_in(service.file) == ["apple"]

    asyncio.run(run())


def test_later_starts_added_nodes_and_new_disks_need_no_file(service):
    async def run():
        path = await service.make_backup("apple")
        async with service.running("new", [1, 2, 3], create=True, backup=path):
            path.unlink()
        shutil.rmtree(service.folder / "new/n3")
        async with service.running("new", [1, 2, 3], rejoin=True) as (first, _, third):
            await service.write(third, "pear")
            ticket = (await first.add(4, service.addresses[3], timeout_ms=TIMEOUT_MS)).value
            async with service.added_node("new", ticket) as added:
                await service.write(added, "plum")
        async with service.running("new", [1, 3]), service.added_node("new", ticket) as added:
            assert await service.read(added) == ["apple", "pear", "plum"]

    asyncio.run(run())


def test_first_start_is_refused_after_a_write_which_the_directory_keeps(service):
    async def run():
        path = await service.make_backup("apple")
        async with service.node("new", create=True, backup=path, checkpoint_slot_count=1) as node:
            await service.write(node, "pear")
        before = files_in(service.folder)
        with pytest.raises(NotEmpty):
            await service.words_in(path, "new")
        assert files_in(service.folder) == before
        async with service.node("new") as node:
            assert await service.read(node) == ["apple", "pear"]

    asyncio.run(run())


@pytest.mark.parametrize("has_other_backup", [False, True])
def test_founder_with_other_data_is_refused_at_every_start(service, caplog, has_other_backup):
    def refusals():
        return sorted(text[:2] for text in caplog.messages if "same backup" in text)

    async def run():
        path = await service.make_backup("apple")
        other = await service.make_backup("pear", cluster="other") if has_other_backup else None
        first_options = {"create": True, "backup": path}, {"create": True, "backup": other}
        for usual, odd in (first_options, ({}, {})):
            caplog.clear()
            async with (
                service.running("new", [1, 2], **usual) as (first, _),
                service.node("new", 3, size=3, **odd) as third,
            ):
                await until(lambda: len(refusals()) >= 4)
                assert (await third.backup(service.file, timeout_ms=300)).status == "failed"
                assert await service.read(first) == ["apple"]
            assert refusals() == ["n1", "n2", "n3", "n3"]
        shutil.rmtree(service.folder / "new/n3")
        async with service.running("new", [1, 2, 3], rejoin=True) as (*_, third):
            assert await service.read(third) == ["apple"]

    asyncio.run(run())


def test_new_disk_does_not_connect_founders_with_different_backups(service, caplog):
    async def run():
        path = await service.make_backup("apple")
        other = await service.make_backup("pear", cluster="other")
        async with (
            service.node("new", 1, size=3, create=True, backup=path),
            service.node("new", 2, size=3, create=True, backup=other),
            service.node("new", 3, size=3, rejoin=True),
        ):
            await until(lambda: any(text.startswith("n3: refused") for text in caplog.messages))

    asyncio.run(run())


class Crash(BaseException):
    pass


def test_crash_during_the_first_start_leaves_the_data_or_no_disk(service, monkeypatch):
    def crash_at(step, patch):
        steps = count()

        def crashing(real):
            def call(*given):
                if next(steps) == step:
                    raise Crash
                return real(*given)

            return call

        for name in ("write", "sync", "rename", "remove", "sync_directory"):
            patch.setattr(LockedFiles, name, crashing(getattr(LockedFiles, name)))

    async def run():
        path = await service.make_backup("apple")
        outcomes = set()
        for step in range(8):
            with monkeypatch.context() as patch:
                crash_at(step, patch)
                with pytest.raises(Crash):
                    await service.node(f"new{step}", create=True, backup=path).__aenter__()
            # A read votes, after which the first start could not be repeated. So read a copy.
            shutil.copytree(
                service.folder / f"new{step}/n1", copy := service.folder / f"copy{step}"
            )
            options = {"cluster": f"new{step}", "machine": service.machine()}
            try:
                async with multi.Node(1, service.addresses[:1], copy, **options) as node:
                    outcomes.add(tuple(await service.read(node)))
            except NotFormatted:
                outcomes.add(None)
            assert await service.words_in(path, f"new{step}") == ["apple"]
        assert outcomes == {None, ("apple",)}

    asyncio.run(run())


def test_only_the_owner_can_read_a_directory_or_a_backup(service):
    umask = os.umask(0)
    try:
        path = asyncio.run(service.make_backup("apple"))
    finally:
        os.umask(umask)
    directory = service.folder / "old/n1"
    assert stat.S_IMODE(directory.stat().st_mode) == 0o700
    assert {stat.S_IMODE(file.stat().st_mode) for file in [path, *directory.iterdir()]} == {0o600}
