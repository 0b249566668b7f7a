"""Copies of directories that run beside their originals, on real connections and files."""

import asyncio
import shutil
from contextlib import AsyncExitStack, asynccontextmanager, suppress

import pytest

from paxos import multi
from paxos.multi.copy_detection.presence import Presence
from paxos.multi.network import tcp
from paxos.multi.network.connection import Connection
from paxos.storage import StorageError
from tests.support.multi.library_nodes import Jobs
from tests.support.skipping_loop import run


async def stop_copy(copy):
    with suppress(StorageError):  # A copy stops by itself once it lacks a record.
        await copy.__aexit__(None)


@asynccontextmanager
async def drill(cluster):
    """Run copies of the idle founders on other addresses, with the real n4 among their peers."""
    await asyncio.sleep(2)
    addresses = [cluster.addresses[number] for number in (7, 8, 9)]
    async with AsyncExitStack() as stack:
        for number in (1, 2, 3):
            path = shutil.copytree(cluster.path(number), cluster.root / f"copy{number}")
            machine = Jobs() if cluster.has_machine else None
            options = {"cluster": "shop", "machine": machine, "peers": {4: cluster.addresses[4]}}
            copy = await multi.Node(number, addresses, path, **options).__aenter__()
            stack.push_async_callback(stop_copy, copy)
        yield


def test_copies_of_idle_nodes_are_refused_with_a_reason_and_stop_no_original(stage, caplog):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        async with drill(cluster):
            await asyncio.sleep(20)
            assert cluster[4].status().connected == (1, 2, 3)
        assert any("n4 refused this node: another start of n1" in text for text in caplog.messages)
        await cluster.stop(1, 2, 3, 4)
        await cluster.start(1, 2, 3, 4)
        await cluster.check(1, 2, 3, 4, voters=[1, 2, 3, 4])

    stage(scenario)


def test_node_that_returns_during_a_drill_prefers_the_addresses_that_it_knows(stage, monkeypatch):
    async def connect_slowly(address, on_resolved):
        if str(address) in originals:
            await asyncio.sleep(0.5)
        return await real_connect(address, on_resolved)

    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.stop(4)
        async with drill(cluster):
            await cluster.write(1)
            originals.extend(cluster.founders)
            await cluster.start(4)
            await asyncio.sleep(5)
            await cluster.check(1, 2, 3, 4, voters=[1, 2, 3, 4])

    originals, real_connect = [], tcp.connect
    monkeypatch.setattr("paxos.multi.network.tcp.connect", connect_slowly)
    stage(scenario)


def test_recovery_in_the_manual_keeps_each_write_after_a_node_has_joined_a_drill(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.stop(4)
        async with drill(cluster):
            await cluster.write(1, 2, 3)
            await cluster.stop(1, 2, 3)
            await cluster.start(4)
            await asyncio.sleep(5)
        await cluster.start(1)
        await cluster.until_votes(1, expected=False)
        with pytest.raises(StorageError, match=r"n4 remembers.*#recover-after-a-copy-has-run"):
            await cluster.stop(1)
        await cluster.wipe(4)
        (cluster.path(1) / "refusals").unlink()
        await cluster.start(1, 2, 3)
        await cluster.start(4, rejoin=True)
        await cluster.check(1, 2, 3, 4, voters=[1, 2, 3, 4])

    stage(scenario)


def test_open_connection_counts_only_until_it_has_been_silent_for_three_seconds():
    """A power cut leaves such a connection, which must not keep the restarted node out."""

    class OpenTransport:
        def is_closing(self):
            return False

    async def main():
        presence, connection = Presence(), Connection()
        connection.connection_made(OpenTransport())
        presence.on_accepted(connection, 2, "introduction")
        await asyncio.sleep(2)
        connection.data_received(b"keepalive")
        await asyncio.sleep(2.9)
        assert presence.introductions_of(2) == ["introduction"]
        assert presence.introductions_of(3) == []
        await asyncio.sleep(0.2)
        assert presence.introductions_of(2) == []

    run(main)
