"""An operator's slips with directories, on real connections and files, in virtual time."""

import asyncio
import logging
import shutil
import socket
from types import SimpleNamespace

import pytest

from paxos import multi
from paxos.multi.copy_detection.start_file import StartFile
from paxos.multi.network.addresses import parse_address
from paxos.storage import StorageError


async def copy_of(cluster, number):
    """Copy a node's directory while it is stopped, and start it again."""
    await cluster.stop(number)
    copy = shutil.copytree(cluster.path(number), cluster.root / f"copy-of-n{number}")
    await cluster.start(number)
    return copy


async def error_of_start(cluster, number, path=None, **options):
    """Start a node that must stop without serving a write, and return its error."""
    async with cluster.new_node(number, path, **options) as node:
        with pytest.raises(StorageError) as error:
            await (node.submit(b"lost") if cluster.has_machine else node.put("lost", "lost"))
    return str(error.value)


@pytest.mark.parametrize("number", [2, 4], ids=["founder", "added node"])
def test_older_copy_stops_and_its_node_can_rejoin(stage, number):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.write(1, 2, 3, 4)
        copy = await copy_of(cluster, number)
        await cluster.write(number)
        await cluster.stop(1, 2, 3, 4)
        await cluster.start(*{1, 2, 3, 4} - {number})
        error = await error_of_start(cluster, number, copy)
        assert error.startswith(str(copy))
        assert "rejoin=True" in error
        await cluster.wipe(number)
        await cluster.start(number, rejoin=True)
        await cluster.check(1, 2, 3, 4, voters=[1, 2, 3, 4])

    stage(scenario)


def test_old_host_of_a_moved_node_stops_and_each_witness_logs_it_once(stage, caplog):
    async def scenario(cluster):
        await cluster.found()
        old = await copy_of(cluster, 2)
        await cluster.write(2)
        await cluster.stop(3)
        caplog.clear()
        for _ in range(3):
            await error_of_start(cluster, 2, old, listen=cluster.addresses[9])
        await cluster.check(1, 2, voters=[1, 2, 3])
        logged = [(record.levelno, record.args[0]) for record in caplog.records]
        assert logged.count((logging.ERROR, 2)) == 3
        assert sum(text.startswith("n1: refused n2") for text in caplog.messages) == 1

    stage(scenario)


def test_founder_that_is_created_again_stops_beside_one_that_missed_its_removal(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4, 5)
        await cluster.stop(2)
        await cluster.remove(1, 2, at=4)
        await cluster.stop(3)
        await cluster.wipe(1)
        await cluster.stop(4, 5)
        await cluster.start(2)
        assert "rejoin=True" in await error_of_start(cluster, 1, create=True)
        assert (await cluster.try_write(2)).status != "ok"

    stage(scenario)


def test_node_that_was_added_after_a_restored_copy_replaces_no_write(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.stop(1, 2, 3)
        for number in (1, 2, 3):
            shutil.copytree(cluster.path(number), cluster.root / f"copy{number}")
        await cluster.start(1, 2, 3)
        await cluster.join(4)
        await cluster.remove(3, at=4)
        await cluster.wipe(1, 2, 3)
        await cluster.stop(4)
        for number in (1, 2, 3):
            (cluster.root / f"copy{number}").rename(cluster.path(number))
        await cluster.start(1, 2, 3)
        await cluster.write(1, 2)
        await cluster.start(4)
        for number in (1, 2):
            await cluster.until_votes(number, expected=False)
            with pytest.raises(StorageError):
                await cluster.stop(number)
        await cluster.stop(4)
        for number in (1, 2):
            await error_of_start(cluster, number)
            (cluster.path(number) / "refusals").unlink()
        await cluster.start(1, 2)
        await cluster.check(1, 2, 3, voters=[1, 2, 3])

    stage(scenario)


def test_unwitnessed_copy_does_not_take_the_reply_to_another_command(stage, monkeypatch):
    """Both starts have the same incarnation, so only their offsets keep the commands apart."""
    tokens = (f"{number:08x}" for number in range(1000, 10**6, 1000))
    secrets = SimpleNamespace(token_hex=lambda _: next(tokens))
    monkeypatch.setattr("paxos.multi.copy_detection.start_check.secrets", secrets)
    monkeypatch.setattr(StartFile, "read", lambda _: b"")

    async def scenario(cluster):
        await cluster.found()
        copy = await copy_of(cluster, 3)
        await cluster.write(3)
        await cluster.stop(1, 2, 3)
        await cluster.start(1, 2)
        await cluster.write(1)
        await cluster.start(3, path=copy)
        await cluster.check(3, voters=[1, 2, 3])

    stage(scenario)


def test_start_waits_two_seconds_for_a_silent_member_and_requests_still_time_out(stage):
    async def scenario(cluster):
        clock = asyncio.get_running_loop().time
        await cluster.found()
        await cluster.stop(2, 3)
        with socket.socket() as silent:
            silent.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            silent.bind(parse_address(cluster.addresses[3], "address"))
            silent.listen()
            began_s = clock()
            cluster.sent.clear()
            await cluster.start(2)
            assert (await cluster.try_write(2, {"timeout_ms": 1500})).status == "unknown"
            assert clock() - began_s < 1.6
            assert not [sent for sent in cluster.sent if sent.source == 2]
            await cluster.write(2)
            assert 2 <= clock() - began_s < 2.5

    stage(scenario)


def test_writes_do_not_each_store_the_memories(stage, monkeypatch):
    async def scenario(cluster):
        await cluster.found()
        await asyncio.sleep(10)
        stored = []
        monkeypatch.setattr(StartFile, "write", lambda file, _: stored.append(file.folder))
        await cluster.write(*[1] * 100)
        await asyncio.sleep(60)
        assert 3 <= len(stored) <= 6

    stage(scenario)


@pytest.mark.parametrize("build", [multi.Disk, multi.Replica])
def test_disk_and_replica_need_a_cluster_name(tmp_path, build):
    arguments = (tmp_path, 1, 1) if build is multi.Disk else (1, 1, [])
    with pytest.raises(TypeError, match="cluster"):
        build(*arguments)
