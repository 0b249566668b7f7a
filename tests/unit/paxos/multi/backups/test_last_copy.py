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
from paxos.multi.backup_file import Backup, Source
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
def test_drill_leaves_the_file_that_it_started_from_to_production(service, is_of_release_2):
    async def run():
        path = await service.make_backup("apple")
        if is_of_release_2:
            as_release_2_wrote(path)
        before = path.read_bytes()
        async with service.node("drill", create=True, backup=path) as node:
            await service.write(node, "test")
            with pytest.raises(FileExistsError):
                await node.backup(path)
            await back_up(node, service.file)
        with pytest.raises(FileExistsError):
            multi.backup_directory(service.folder / "drill/n1", path, machine=service.machine())
        assert path.read_bytes() == before
        if not is_of_release_2:
            async with service.node("old") as node:
                await back_up(node, path)

    asyncio.run(run())


def test_backup_of_release_2_is_kept_because_it_has_no_slot(service, monkeypatch):
    monkeypatch.setattr("paxos.multi.disk._DIRECTORY_ID_DIGIT_COUNT", 12)
    as_release_2_wrote(path := asyncio.run(service.make_backup("apple")))
    with pytest.raises(FileExistsError):
        multi.backup_directory(service.folder / "old/n1", path, machine=service.machine())


def backup_at(slot, directory_id="a1"):
    return Backup("shop", {"revision": slot}, Source(slot, frozenset({directory_id}), ""))


def test_directories_without_ids_do_not_identify_a_cluster(tmp_path):
    backup_writer.write_backup(tmp_path / "backup", backup_at(1, ""), 1)
    with pytest.raises(FileExistsError):
        backup_writer.write_backup(tmp_path / "backup", backup_at(2, ""), 2)


def test_later_backup_that_finishes_first_is_kept(tmp_path, monkeypatch):
    def overtake(_descriptor):
        monkeypatch.undo()
        backup_writer.write_backup(path, backup_at(3), 3)

    path = tmp_path / "backup"
    monkeypatch.setattr(backup_writer, "sync_content", overtake)
    with pytest.raises(FileExistsError):
        backup_writer.write_backup(path, backup_at(2), 2)
    assert files_in(tmp_path) == {path: backup_at(3).encode()}


def test_no_backup_gets_between_the_check_and_the_rename_of_another(tmp_path, monkeypatch):
    def check_and_overtake(*arguments):
        monkeypatch.setattr(backup_writer, "_why_keep", why_keep)
        reason = why_keep(*arguments)
        with pytest.raises(TimeoutError):
            backup_writer.write_backup(path, backup_at(3), 3)
        return reason

    path, why_keep = tmp_path / "backup", backup_writer._why_keep
    backup_writer.write_backup(path, backup_at(1), 1)
    monkeypatch.setattr(backup_writer, "_LOCK_TIMEOUT_S", 0)
    monkeypatch.setattr(backup_writer, "_why_keep", check_and_overtake)
    backup_writer.write_backup(path, backup_at(2), 2)
    assert files_in(tmp_path) == {path: backup_at(2).encode()}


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

            def write_late(*arguments):
                monkeypatch.setattr("paxos.multi.node.write_backup", backup_writer.write_backup)
                asyncio.run_coroutine_threadsafe(overtake(), loop).result()
                backup_writer.write_backup(*arguments)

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
