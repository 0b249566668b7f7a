"""Neither a scheduled backup nor a start script destroys the last copy of the data."""

import asyncio
import json
import multiprocessing
import os
import shutil
from hashlib import sha256

import pytest

from paxos import multi
from paxos.multi import backup_writer
from paxos.storage import ForeignDirectory, NotEmpty, NotFormatted
from tests.support.multi.real_nodes.backups import TIMEOUT_MS, files_in, until


async def back_up(node, path):
    assert (await node.backup(path, timeout_ms=TIMEOUT_MS)).status == "ok"


def as_release_2_wrote(path):
    fields = json.loads(path.read_bytes().splitlines()[1])
    del fields["source"]
    body = json.dumps(fields, separators=(",", ":")).encode() + b"\n"
    path.write_bytes(f"paxos-backup 1 {sha256(body).hexdigest()}\n".encode() + body)


@pytest.mark.parametrize("is_of_release_2", [False, True])
@pytest.mark.parametrize("name", ["old", "new"])
def test_cluster_that_was_created_instead_of_restored_keeps_the_backup(
    service, name, is_of_release_2
):
    async def run():
        path = await service.make_backup("apple")
        if is_of_release_2:
            as_release_2_wrote(path)
        shutil.rmtree(service.folder / "old")
        async with service.node(name, create=True) as node:
            for word in ("more", "slots", "than", "before"):
                await service.write(node, word)
            with pytest.raises(FileExistsError):
                await node.backup(path)
            await back_up(node, service.file)
        with pytest.raises(FileExistsError):
            multi.backup_directory(service.folder / name / "n1", path, machine=service.machine())
        assert await service.words_in(path) == ["apple"]

    asyncio.run(run())


@pytest.mark.parametrize("is_of_release_2", [False, True])
def test_restored_cluster_replaces_only_the_file_that_it_started_from(service, is_of_release_2):
    async def run():
        path = await service.make_backup("apple")
        async with service.node("old") as node:
            await service.write(node, "later")
            await back_up(node, service.file)
        if is_of_release_2:
            as_release_2_wrote(path)
        async with service.node("new", create=True, backup=path) as node:
            for word in ("pear", "plum"):
                await service.write(node, word)
                await back_up(node, path)
            with pytest.raises(FileExistsError):
                await node.backup(service.file)
        assert await service.words_in(path) == ["apple", "pear", "plum"]

    asyncio.run(run())


def test_upgraded_cluster_replaces_its_backup_of_release_2(service, monkeypatch):
    async def run():
        with monkeypatch.context() as patch:
            patch.setattr("paxos.multi.disk.DIRECTORY_ID_DIGIT_COUNT", 12)
            path = await service.make_backup("apple")
        as_release_2_wrote(path)
        async with service.node("old") as node:
            await service.write(node, "pear")
            await back_up(node, path)
        assert await service.words_in(path) == ["apple", "pear"]

    asyncio.run(run())


def test_other_member_and_new_disk_replace_the_backup_of_their_cluster(service):
    async def run():
        async with service.running("old", [1, 2, 3], create=True) as nodes:
            await service.write(nodes[0], "apple")
            for node in nodes:
                await back_up(node, service.file)
        shutil.rmtree(service.folder / "old/n3")
        async with service.running("old", [1, 2, 3], rejoin=True) as (*_, third):
            await service.write(third, "pear")
            await back_up(third, service.file)
        assert await service.words_in(service.file) == ["apple", "pear"]

    asyncio.run(run())


def test_directory_that_is_behind_keeps_a_later_backup(service):
    async def run():
        await service.make_backup("apple")
        shutil.copytree(service.folder / "old/n1", copy := service.folder / "copy")
        async with service.node("old") as node:
            await service.write(node, "pear")
            await back_up(node, service.file)
        with pytest.raises(FileExistsError):
            multi.backup_directory(copy, service.file, machine=service.machine())
        assert await service.words_in(service.file) == ["apple", "pear"]

    asyncio.run(run())


def test_backup_that_another_member_has_overtaken_succeeds(service, monkeypatch):
    async def run():
        async with service.running("old", [1, 2, 3], create=True) as (first, second, _):
            loop = asyncio.get_running_loop()

            async def overtake():
                await service.write(second, "pear")
                await back_up(second, service.file)
                await service.write(second, "plum")

            def write_late(path, backup):
                monkeypatch.setattr("paxos.multi.node.write_backup", backup_writer.write_backup)
                asyncio.run_coroutine_threadsafe(overtake(), loop).result()
                backup_writer.write_backup(path, backup)

            await service.write(first, "apple")
            monkeypatch.setattr("paxos.multi.node.write_backup", write_late)
            await back_up(first, service.file)
        assert await service.words_in(service.file) == ["apple", "pear", "plum"]

    asyncio.run(run())


def test_cluster_that_was_put_back_by_one_write_keeps_a_later_backup(service):
    async def run():
        await service.make_backup("apple")
        shutil.copytree(service.folder / "old", service.folder / "copy")
        async with service.node("old") as node:
            await service.write(node, "pear")
            await back_up(node, service.file)
        shutil.rmtree(service.folder / "old")
        (service.folder / "copy").rename(service.folder / "old")
        async with service.node("old") as node:
            with pytest.raises(FileExistsError):
                await node.backup(service.file, timeout_ms=TIMEOUT_MS)
        assert await service.words_in(service.file) == ["apple", "pear"]

    asyncio.run(run())


@pytest.mark.parametrize("change", [(b"backup 1", b"backup 2"), (b"data", b"date")], ids=str)
def test_backup_that_cannot_be_verified_is_kept(service, change):
    path = asyncio.run(service.make_backup("apple"))
    path.write_bytes(content := path.read_bytes().replace(*change))
    with pytest.raises(FileExistsError):
        multi.backup_directory(service.folder / "old/n1", path, machine=service.machine())
    assert path.read_bytes() == content


def back_up_until_killed(directory, path):
    backup_writer.sync_content = lambda _: os._exit(9)
    multi.backup_directory(directory, path)


@pytest.mark.parametrize("service", ["store"], indirect=True)
def test_killed_backups_leave_one_temporary_file_until_the_next_backup(service):
    asyncio.run(service.make_backup("apple"))
    directory = service.folder / "old/n1"
    (service.folder / ".paxos-backup-notes").write_bytes(b"mine")
    before = set(files_in(service.folder))
    for day in range(2):
        arguments = directory, service.folder / f"day{day}.backup"
        context = multiprocessing.get_context("spawn")
        process = context.Process(target=back_up_until_killed, args=arguments)
        process.start()
        process.join()
        assert (process.exitcode, len(set(files_in(service.folder)) - before)) == (9, 1)
    multi.backup_directory(directory, service.file)
    assert set(files_in(service.folder)) - before == {service.file}


@pytest.mark.parametrize("service", ["store"], indirect=True)
def test_backup_keeps_the_temporary_file_of_a_running_backup(service, monkeypatch):
    def back_up_meanwhile(_descriptor):
        monkeypatch.undo()
        multi.backup_directory(directory, service.folder / "second.backup")

    asyncio.run(service.make_backup("apple"))
    directory = service.folder / "old/n1"
    monkeypatch.setattr(backup_writer, "sync_content", back_up_meanwhile)
    multi.backup_directory(directory, service.file)
    assert service.file.read_bytes() == (service.folder / "second.backup").read_bytes()


@pytest.mark.parametrize("is_restored", [False, True])
def test_first_start_can_be_repeated_only_until_the_node_has_voted(service, is_restored):
    async def run():
        words = ["apple"] if is_restored else []
        first = {"create": True, "backup": await service.make_backup(*words) if words else None}
        for _ in range(2):
            async with service.running("new", [1, 2], **first):
                pass
        async with service.running("new", [1, 2], **first) as (node, _):
            await service.write(node, "pear")
        before = files_in(service.folder)
        for number in (1, 2):
            with pytest.raises(NotEmpty):
                await service.node("new", number, size=3, **first).__aenter__()
            with pytest.raises(NotEmpty):
                multi.Disk(service.folder / f"new/n{number}", number, 3, cluster="new", create=True)
        with pytest.raises(ForeignDirectory):
            multi.Disk(service.folder / "new/n1", 2, 3, cluster="new", create=True)
        assert files_in(service.folder) == before
        async with service.running("new", [1, 2]) as (node, _):
            assert await service.read(node) == [*words, "pear"]

    asyncio.run(run())


def test_create_is_refused_on_a_disk_that_replaces_a_lost_one(tmp_path):
    multi.Disk(tmp_path, 1, 3, cluster="old", rejoin=True).close()
    with pytest.raises(NotEmpty):
        multi.Disk(tmp_path, 1, 3, cluster="old", create=True)


def test_rejoin_and_tickets_without_any_volume_serve_nothing_and_keep_the_backup(service):
    async def run():
        async with service.running("old", [1, 2, 3], create=True) as (first, *_):
            await service.write(first, "apple")
            ticket = (await first.add(4, service.addresses[3], timeout_ms=TIMEOUT_MS)).value
            await back_up(first, service.file)
        shutil.rmtree(service.folder / "old")
        async with (
            service.running("old", [1, 2, 3], rejoin=True) as founders,
            service.added_node("old", ticket) as added,
        ):
            await until(lambda: len(founders[0].status().connected) >= 2)
            nodes = [*founders, added]
            replies = await asyncio.gather(*(n.backup(service.file, timeout_ms=200) for n in nodes))
            assert {reply.status for reply in replies} == {"failed"}
            assert not any(node.votes for node in nodes)
        directories = list((service.folder / "old").iterdir())
        with pytest.raises(NotFormatted):
            multi.backup_directory(directories, service.file, machine=service.machine())
        assert await service.words_in(service.file) == ["apple"]

    asyncio.run(run())
