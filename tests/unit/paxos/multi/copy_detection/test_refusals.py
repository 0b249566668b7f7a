"""A directory that a peer has refused does not vote after a restart, and has a way back."""

import asyncio
import json
import shutil
from contextlib import suppress

import pytest

from paxos.multi.copy_detection.presence import Presence
from paxos.multi.copy_detection.start_file import StartFile
from paxos.storage import StorageError, StorageFailed


async def error_of_start(cluster, number):
    async with asyncio.timeout(10), cluster.new_node(number) as node:
        with pytest.raises(StorageError) as error:
            await node.serve_forever()
        return str(error.value)


async def roll_back(cluster, *numbers):
    """Put back older copies of these directories, and keep the latest. Only n3 runs afterwards."""
    await cluster.found()
    await cluster.stop(1, 2, 3)
    for number in numbers:
        shutil.copytree(cluster.path(number), cluster.root / f"older{number}")
    await cluster.start(1, 2, 3)
    await cluster.write(1, 2, 3)
    await asyncio.sleep(2)
    await cluster.stop(1, 2)
    for number in numbers:
        cluster.path(number).rename(cluster.root / f"latest{number}")
        (cluster.root / f"older{number}").rename(cluster.path(number))


async def check_that_none_serves(cluster, *numbers):
    await cluster.start(*numbers)
    assert not any(cluster[number].votes for number in numbers)
    for number in numbers:
        with pytest.raises(StorageError, match="#recover-after-a-copy-has-run"):
            await cluster.try_write(number, {"timeout_ms": 10_000})
    await cluster.stop(*numbers)


@pytest.mark.parametrize("witness", ["down", "forgetful", "on a new disk"])
def test_refused_majority_serves_only_on_its_latest_directories(stage, witness):
    async def scenario(cluster):
        await roll_back(cluster, 1, 2)
        for number in (1, 2):
            await error_of_start(cluster, number)
        await cluster.stop(3)
        if witness == "forgetful":
            (cluster.path(3) / "starts").unlink()
            await cluster.start(3)
        if witness == "on a new disk":
            await cluster.wipe(3)
            await cluster.start(3, rejoin=True)
        for _ in range(2):
            await check_that_none_serves(cluster, 1, 2)
        for number in (1, 2):
            # As with rsync without --delete, the file of refusals stays.
            latest = cluster.root / f"latest{number}"
            shutil.copytree(latest, cluster.path(number), dirs_exist_ok=True)
        await cluster.start(1, 2)
        await cluster.check(1, 2, voters=[1, 2, 3])
        assert not list(cluster.root.glob("n*/refusals"))

    stage(scenario)


def test_refusal_ends_with_the_whole_latest_directory_and_not_with_its_records_alone(stage):
    async def scenario(cluster):
        await roll_back(cluster, 1)
        await error_of_start(cluster, 1)
        latest = cluster.root / "latest1"
        for segment in latest.glob("segment-*"):
            shutil.copy(segment, cluster.path(1))
        await check_that_none_serves(cluster, 1)
        shutil.rmtree(cluster.path(1))
        latest.rename(cluster.path(1))
        await cluster.start(1, 2)
        await cluster.check(1, 2, 3, voters=[1, 2, 3])

    stage(scenario)


@pytest.mark.parametrize(
    ("name", "content"), [("refusals", b""), ("refusals", b"0 {}"), ("starts", b"")]
)
def test_damage_to_either_file_ends_no_refusal(stage, name, content):
    async def scenario(cluster):
        await roll_back(cluster, 1)
        await error_of_start(cluster, 1)
        await cluster.stop(3)
        (cluster.path(1) / name).write_bytes(content)
        for _ in range(2):
            await check_that_none_serves(cluster, 1)

    stage(scenario)


def test_refusal_is_stored_before_the_error_is_raised(stage):
    async def scenario(cluster):
        await roll_back(cluster, 1)
        async with cluster.new_node(1) as node:
            with suppress(StorageError):
                await node.serve_forever()
            assert (cluster.path(1) / "refusals").exists()

    stage(scenario)


def test_node_stops_and_says_so_if_it_cannot_store_a_refusal(stage, monkeypatch):
    def fail(*_):
        raise StorageFailed("no space")

    async def scenario(cluster):
        await roll_back(cluster, 1)
        monkeypatch.setattr(StartFile, "write_refusals", fail)
        error = await error_of_start(cluster, 1)
        assert "no space" in error
        assert "n3 remembers" in error

    stage(scenario)


def test_node_that_fails_still_stores_its_memories(stage):
    async def scenario(cluster):
        await cluster.found()
        await asyncio.sleep(10)
        await cluster.write(2)
        node = cluster[1]
        stored = (cluster.path(1) / "starts").read_bytes()
        node._stop(RuntimeError("a failure"))
        with pytest.raises(RuntimeError):
            await cluster.stop(1)
        assert (cluster.path(1) / "starts").read_bytes() != stored

    stage(scenario)


def test_memory_that_refuses_a_peer_is_stored_at_once(stage):
    """The original stays connected, so no lost link causes that write."""

    async def scenario(cluster):
        await cluster.found()
        check = cluster[1]._start_check
        older = json.loads(json.dumps(cluster[2]._start_check.witness.introduction(1)))
        older["starts"].append([2, "copy", 1])
        await asyncio.sleep(10)
        await cluster.write(2)
        stored = (cluster.path(1) / "starts").read_bytes()
        check._presence = Presence()
        assert check.why_refuse(2, older)
        await asyncio.sleep(0.01)
        assert (cluster.path(1) / "starts").read_bytes() != stored

    stage(scenario)
