"""Bad input to a backup or a restore gets an error, and changes nothing."""

import asyncio
import errno
from contextlib import contextmanager

import pytest

from paxos import multi
from paxos.storage import Damaged, ForeignDirectory, NotFormatted, StorageError, Unsupported
from tests.support.multi.library_nodes import Jobs
from tests.support.multi.real_nodes.backups import Service, files_in


@contextmanager
def refused(service, error, match=None):
    before = files_in(service.folder)
    with pytest.raises(error, match=match):
        yield
    assert files_in(service.folder) == before


def start(service, cluster="new", **options):
    asyncio.run(service.node(cluster, **options).__aenter__())


@pytest.fixture
def backup(service):
    return asyncio.run(service.make_backup("apple"))


def test_every_truncated_or_changed_file_is_refused(service, backup):
    content = backup.read_bytes()
    for place in range(0, len(content), 7):
        changed = content[:place] + bytes([content[place] ^ 1]) + content[place + 1 :]
        for damaged in (content[:place], changed, content[:-1], content + b"\n"):
            backup.write_bytes(damaged)
            with refused(service, StorageError, backup.name):
                start(service, create=True, backup=backup)


@pytest.mark.parametrize(("version", "error"), [(b"0", Damaged), (b"2", Unsupported)])
def test_other_version_is_refused(service, backup, version, error):
    backup.write_bytes(backup.read_bytes().replace(b"1", version, 1))
    with refused(service, error):
        start(service, create=True, backup=backup)


@pytest.mark.parametrize("name", ["missing", "old", "old/n1/segment-000002.jsonl"])
@pytest.mark.usefixtures("backup")
def test_path_of_no_backup_is_refused(service, name):
    with refused(service, StorageError, name):
        start(service, create=True, backup=service.folder / name)


def test_oversized_file_is_refused(service, backup):
    with backup.open("r+b") as file:
        file.truncate(20 << 20)
    with refused(service, StorageError, "snapshot_limit_bytes"):
        start(service, create=True, backup=backup)


@pytest.mark.parametrize("service", ["machine"], indirect=True)
def test_snapshot_that_the_machine_cannot_take_is_refused(service, backup):
    class Other(Jobs):
        def restore(self, data):
            self.jobs = int(data)

    with refused(service, StorageError, "snapshot_limit_bytes"):
        start(service, create=True, backup=backup, snapshot_limit_bytes=3)
    with refused(service, multi.MachineError):
        start(service, create=True, backup=backup, machine=Other())


def test_store_and_machine_refuse_each_others_data(service, backup):
    other = Service(service.folder, service.addresses, has_machine=not service.has_machine)
    with refused(service, ForeignDirectory, "machine="):
        start(other, create=True, backup=backup)
    with refused(service, ForeignDirectory, "machine="):
        multi.backup_directory(service.folder / "old/n1", backup, machine=other.machine())


def test_restore_needs_create_and_a_new_name(service, backup):
    for options in ({}, {"rejoin": True}):
        with refused(service, ValueError, "create=True"):
            start(service, backup=backup, **options)
    with refused(service, ValueError, "'old'"):
        start(service, "old", create=True, backup=backup)


def test_directory_that_was_created_without_the_backup_is_refused(service, backup):
    asyncio.run(service.make_backup(cluster="new"))
    with refused(service, ForeignDirectory):
        start(service, create=True, backup=backup)


def test_directory_without_data_gives_no_backup(service, backup):
    (service.folder / "empty").mkdir()
    multi.Disk(service.folder / "waiting", 1, 3, cluster="old", rejoin=True).close()
    for name in ("missing", "empty", "waiting", "old", backup.name):
        with refused(service, NotFormatted, name):
            multi.backup_directory(service.folder / name, backup, machine=service.machine())


def test_directory_that_is_in_use_or_damaged_gives_no_backup(service, backup):
    directory = service.folder / "old/n1"
    with multi.Disk(directory, 1, 1, cluster="old"), refused(service, StorageError, "in use"):
        multi.backup_directory(directory, backup, machine=service.machine())
    max(directory.glob("segment-*")).write_bytes(b"lost")
    with refused(service, Damaged):
        multi.backup_directory(directory, backup, machine=service.machine())


@pytest.mark.parametrize("name", ["key.pem", "link", "old", "old/n1/new.backup", "missing/backup"])
def test_backup_overwrites_no_other_file_and_the_node_runs_on(service, name):
    (service.folder / "key.pem").write_bytes(b"secret")
    (service.folder / "link").symlink_to("key.pem")

    async def run():
        async with service.node("old", create=True) as node:
            with pytest.raises(OSError, match=r"key\.pem" if name == "link" else name):
                await node.backup(service.folder / name)
            await service.write(node, "apple")

    asyncio.run(run())
    with refused(service, OSError):
        multi.backup_directory(
            service.folder / "old/n1", service.folder / name, machine=service.machine()
        )
    assert (service.folder / "key.pem").read_bytes() == b"secret"


def test_full_disk_keeps_the_earlier_backup(service, backup, monkeypatch):
    def fail(_descriptor):
        raise OSError(errno.ENOSPC, "No space left on device")

    async def write_more():
        async with service.node("old") as node:
            await service.write(node, "pear")

    asyncio.run(write_more())
    monkeypatch.setattr("paxos.multi.backup_writer.sync_content", fail)
    with refused(service, OSError, f"{backup.name}: No space"):
        multi.backup_directory(service.folder / "old/n1", backup, machine=service.machine())


@pytest.mark.parametrize("service", ["machine"], indirect=True)
def test_failed_snapshot_stops_the_node_and_writes_no_file(service):
    async def run():
        machine = Jobs()
        async with service.node("old", create=True, machine=machine) as node:
            machine.snapshot = lambda: None
            for call in (lambda: node.backup(service.file), node.serve_forever):
                with pytest.raises(multi.MachineError):
                    await call()

    asyncio.run(run())
    assert not service.file.exists()
