"""The connections of ``paxos.multi.Node``: on loopback, but in virtual time, so nothing waits."""

import asyncio
import gc
import hashlib
import logging
import socket
from contextlib import asynccontextmanager, closing, suppress

import pytest

from paxos.multi.network.addresses import Address, connect, parse_addresses
from paxos.multi.network.handshake import Handshake
from paxos.multi.network.routes import Routes
from paxos.multi.network.tcp import Network
from tests.support.multi.library_nodes import Proxy, reserved_addresses
from tests.support.skipping_loop import SkippingSelector, run


class Peer(Network):
    def __init__(self, node, addresses):
        self.received, self.links, self.losses = (asyncio.Queue() for _ in range(3))
        routes = Routes.of_founder(node, addresses)
        handshake = Handshake(routes, "test")
        super().__init__(routes, handshake, self.received.put_nowait, self._on_change, print)

    def _on_change(self, change):
        (self.links if change.is_up else self.losses).put_nowait(change.peer)


@pytest.fixture
def addresses():
    with reserved_addresses(3) as reserved:
        yield parse_addresses(reserved)


@asynccontextmanager
async def started(node, addresses, listen=None):
    with closing(Peer(node, addresses[:2])) as peer:
        await peer.bind(listen)
        await peer.start(1 << 20)
        yield peer


@asynccontextmanager
async def linked(addresses):
    """Yield n1, the proxy through which it has connected to n2, and n2."""
    async with (
        Proxy(addresses[1], addresses[2]) as proxy,
        started(2, addresses, listen=addresses[2]) as n2,
        started(1, addresses) as n1,
    ):
        await n1.links.get()
        yield n1, proxy, n2


@pytest.mark.parametrize("is_busy", [False, True])
@pytest.mark.parametrize("directions", [["forward"], ["back"], ["forward", "back"]], ids="+".join)
def test_connection_whose_data_is_swallowed_is_replaced(addresses, caplog, directions, is_busy):
    async def main():
        async with linked(addresses) as (n1, proxy, n2):
            proxy.swallow(*directions)
            for _ in range(30):
                n1.send(2, [b"early"] * is_busy)
                await asyncio.sleep(0.4)
            assert (n1.losses.qsize(), n1.links.qsize()) == (1, 1)
            n1.send(2, [b"late"])
            while await n2.received.get() != b"late":
                pass
            assert caplog.messages == [f"n1: lost n2 at {addresses[1]}: no answer for 10 s"]

    run(main)


def test_each_outage_is_reported_once(addresses):
    async def main():
        async with started(1, addresses) as n1:
            assert await n1.losses.get() == 2
            async with started(2, addresses):
                assert await n1.links.get() == 2
                assert n1.losses.empty()
            assert await n1.losses.get() == 2
            await asyncio.sleep(5)
            assert n1.losses.empty()

    run(main)


@pytest.mark.parametrize("turn_count", range(5))
def test_close_ends_a_connection_at_each_step_of_accepting_it(addresses, turn_count):
    async def main():
        with socket.socket() as client:
            async with started(1, addresses):
                client.connect(addresses[0])
                for _ in range(turn_count):
                    await asyncio.sleep(0)
            client.setblocking(False)
            with suppress(ConnectionResetError):
                async with asyncio.timeout(5):
                    while await asyncio.get_running_loop().sock_recv(client, 4096):
                        pass

    run(main)
    gc.collect()  # This warns of a leaked socket, and a warning fails the test.


def test_connection_whose_greeting_gets_no_answer_is_replaced(addresses):
    async def main():
        accepted = asyncio.Queue()
        server = await asyncio.start_server(lambda _, w: accepted.put_nowait(w), *addresses[1])
        async with started(1, addresses) as n1:
            for closable in (await accepted.get(), await accepted.get(), server):
                closable.close()
            assert n1.links.empty()
            assert n1.missing_peers()

    run(main)


def test_message_that_takes_a_minute_keeps_its_connection(addresses):
    async def main():
        async with linked(addresses) as (n1, proxy, n2):
            proxy.delay_s, snapshot = 2, bytes(30 * Proxy.CHUNK_BYTES)
            n1.send(2, [snapshot])
            assert await n2.received.get() == snapshot
            assert n1.links.empty()

    run(main)


def test_idle_connection_outlasts_pauses_of_either_node(addresses):
    async def main():
        async with linked(addresses) as (n1, _, n2):
            incoming = n2._incoming[1].transport
            for _ in range(3):
                incoming.pause_reading()
                await asyncio.sleep(8)
                incoming.resume_reading()
                await asyncio.sleep(2)
            selector.now_s += 60  # The sender's own loop was blocked.
            await asyncio.sleep(20)
            n1.send(2, [b"hello"])
            assert await n2.received.get() == b"hello"
            assert n1.links.empty()

    selector = SkippingSelector()
    run(main, selector)


def test_each_change_of_a_peer_is_logged_once(addresses, caplog):
    async def main():
        async with started(1, addresses) as n1:
            await asyncio.sleep(1)
            for _ in range(2):
                async with started(2, addresses):
                    await n1.links.get()
                await asyncio.sleep(1)

    caplog.set_level(logging.INFO, "paxos.multi")
    run(main)
    changes = [text.split()[1] for text in caplog.messages if text.startswith("n1:")]
    assert changes == ["waiting", "connected", "lost", "connected", "lost"]


def test_peer_of_release_1_1_is_refused_and_logged_once(addresses, caplog):
    async def main():
        async with started(1, addresses) as n1:
            for _ in range(2):
                reader, writer = await asyncio.open_connection(*addresses[0])
                writer.write(hashlib.sha256(b"paxos.multi/2 'test' 2 2 1").digest() + b"\0\0\0\1x")
                assert await reader.read() == bytes(32)
                writer.close()
            assert n1.received.empty()

    run(main)
    (message,) = caplog.messages
    assert "same release" in message


def test_slow_name_lookup_connects_to_the_address_that_listens(addresses, monkeypatch):
    async def look_up(*_):
        port = addresses[0].port
        await asyncio.sleep(25)
        hosts = "127.0.0.2", "127.0.0.1"
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", (host, port)) for host in hosts]

    async def main():
        monkeypatch.setattr("paxos.multi.worker.Worker.run", look_up)
        with socket.create_server(addresses[0]):
            _, writer = await connect(Address("localhost", addresses[0].port))
            assert writer.get_extra_info("peername") == addresses[0]
            writer.close()

    run(main)
