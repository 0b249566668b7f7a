"""``paxos.multi.Node``: clusters in one event loop, on loopback."""

import asyncio
import json
import socket
import threading
from contextlib import AsyncExitStack, suppress

import pytest
import uvloop

from paxos import multi
from paxos.multi.network.addresses import parse_addresses
from paxos.multi.network.handshake import Handshake
from paxos.multi.network.messages import decode_message
from paxos.multi.network.routes import Routes
from paxos.multi.network.tcp import Network
from paxos.storage import StorageError, StorageFailed
from tests.support.multi.library_nodes import Jobs, Proxy, reserved_addresses

LIMIT_S = 60
PATIENT = {"timeout_ms": LIMIT_S * 1000}


@pytest.fixture(params=["asyncio", "uvloop"])
def each_loop(request, monkeypatch):
    """Choose the event loop that ``asyncio.run`` creates."""
    if request.param == "uvloop":
        monkeypatch.setattr(asyncio.events, "new_event_loop", uvloop.new_event_loop)
    with asyncio.Runner() as runner:
        assert type(runner.get_loop()).__module__.startswith(request.param)


@pytest.fixture
def addresses(each_loop):  # noqa: ARG001
    with reserved_addresses(3) as reserved:
        yield reserved


@pytest.fixture
def node(addresses, tmp_path):
    """Return a function that creates a node, which is not running yet."""

    def create(number, count=3, **options):
        path = tmp_path / f"n{number}"
        options = {"cluster": "test", "create": not path.exists(), "machine": Jobs()} | options
        return multi.Node(number, addresses[:count], path, **options)

    return create


def run(main):
    """Run a coroutine function, which must leave no task and no unhandled error behind."""
    errors = []

    async def checked():
        asyncio.get_running_loop().set_exception_handler(lambda _, error: errors.append(error))
        async with asyncio.timeout(LIMIT_S):
            await main()
            await asyncio.gather(
                *asyncio.all_tasks() - {asyncio.current_task()}, return_exceptions=True
            )

    asyncio.run(checked())
    assert not errors


async def closed_by_node(reader, writer):
    with suppress(ConnectionError):
        assert await reader.read() in {b"", bytes(32)}  # Zeros refuse a greeting.
    writer.close()


def test_store_serves_at_every_node_and_after_a_restart(node):
    async def main():
        async with node(1, machine=None) as n1, node(2, machine=None) as n2:
            assert (await n1.put("fruit", "apple", **PATIENT)).status == "ok"
            assert (await n2.cas("fruit", "kiwi", "pear", **PATIENT)).status == "mismatch"
            assert (await n2.cas("fruit", "apple", "pear", **PATIENT)).status == "ok"
            assert n1.leader in {1, 2}
        async with node(2, machine=None, create=False) as n2, node(3, machine=None) as n3:
            assert (await n3.get("fruit", **PATIENT)).value == "pear"
            assert (await n2.delete("fruit", **PATIENT)).found
            assert (await n3.get("fruit", **PATIENT)).value is None

    run(main)


def test_node_reconnects_to_a_restarted_peer(node):
    async def main():
        async with node(1) as n1:
            for count in range(3):
                async with node(2):
                    assert (await n1.submit(b"count", **PATIENT)).result == b"%d" % count
                    await n1.submit(b"job", **PATIENT)

    run(main)


def test_request_without_a_majority_times_out_and_names_the_missing_peers(node, addresses):
    async def main():
        async with node(1) as n1:
            reply = await n1.submit(b"job", timeout_ms=50)
            assert reply.status == "unknown"
            assert [address in reply.reason for address in addresses] == [False, True, True]

    run(main)


def test_cancelled_calls_leave_the_others_their_own_replies(node):
    async def main():
        async with node(1) as n1, node(2):
            await n1.submit(b"x" * 20_000, **PATIENT)
            commands = [b"take", *[b"count"] * 20]
            calls = [asyncio.create_task(n1.submit(command, **PATIENT)) for command in commands]
            asyncio.get_running_loop().call_soon(lambda: [call.cancel() for call in calls[1::2]])
            taken, *counts = await asyncio.gather(*calls[::2])
            assert taken.result == b"x" * 20_000
            assert {reply.result for reply in counts} <= {b"0", b"1"}
            assert all(call.cancelled() for call in calls[1::2])
            assert (await n1.submit(b"count", **PATIENT)).result == b"0"

    run(main)


def test_leaving_the_block_ends_calls_and_releases_the_port_and_the_disk(node, tmp_path):
    async def main():
        async with node(1) as n1:
            waiting = asyncio.create_task(n1.submit(b"job", **PATIENT))
            serving = asyncio.create_task(n1.serve_forever())
            await n1.submit(b"count", timeout_ms=1)
            with pytest.raises(StorageError, match="forked"):
                multi.Disk(tmp_path / "n1", 1, 3, cluster="test")
        assert (await waiting).status == "unknown"
        await serving
        with pytest.raises(RuntimeError, match="not running"):
            await n1.submit(b"job")
        with pytest.raises(RuntimeError, match="only once"):
            await n1.__aenter__()
        async with node(1, create=False):
            pass

    run(main)


def test_port_is_free_as_soon_as_the_block_has_ended(node, addresses):
    async def main():
        async with node(1):
            with pytest.raises(OSError, match="in use"):
                socket.create_server(parse_addresses(addresses)[0])
        socket.create_server(parse_addresses(addresses)[0]).close()

    run(main)


def test_start_with_a_mistake_formats_nothing(node, addresses, tmp_path):
    async def main():
        with (
            socket.create_server(parse_addresses(addresses)[0]),
            pytest.raises(OSError, match=r"in use.*forked"),
        ):
            await node(1).__aenter__()

    run(main)
    for wrong in (
        {"machine": Jobs},
        {"snapshot_limit": 1},
        {"election_timeout_ms": 0},
        {"listen": 9001},
    ):
        with pytest.raises((TypeError, ValueError), match=next(iter(wrong))):
            node(1, **wrong)
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("turn_count", range(1, 8))
def test_cancelled_start_releases_the_port_and_the_disk(node, turn_count):
    async def serve():
        async with node(1) as n1:
            await n1.serve_forever()

    async def main():
        task = asyncio.create_task(serve())
        for _ in range(turn_count):
            await asyncio.sleep(0)  # One turn of the event loop.
        task.cancel()
        await asyncio.wait([task])
        async with node(1):
            pass

    run(main)


def test_cancelled_exit_leaves_the_loop_running_and_the_disk_locked(node, monkeypatch, tmp_path):
    is_syncing, may_finish = threading.Event(), threading.Event()
    monkeypatch.setattr(multi.Disk, "sync", lambda *_: (is_syncing.set(), may_finish.wait(LIMIT_S)))
    monkeypatch.setattr("paxos.multi.worker._WAIT_AFTER_CANCEL_S", 0.01)

    async def serve():
        async with node(1):
            await asyncio.to_thread(is_syncing.wait, LIMIT_S)
            asyncio.get_running_loop().call_soon(asyncio.current_task().cancel)

    async def main():
        await asyncio.wait([asyncio.create_task(serve())])
        with pytest.raises(StorageError):
            multi.Disk(tmp_path / "n1", 1, 3, cluster="test")
        may_finish.set()

    run(main)


def test_node_listens_only_on_its_own_address(node, addresses):
    async def main():
        loop = asyncio.get_running_loop()
        create_server = loop.create_server
        listeners = []

        async def record_listeners(*args, **kwargs):
            server = await create_server(*args, **kwargs)
            listeners.extend(sock.getsockname() for sock in server.sockets)
            return server

        loop.create_server = record_listeners
        async with node(1):
            assert listeners == [parse_addresses(addresses)[0]]

    run(main)


def test_node_behind_a_proxy_serves_again_after_its_data_was_swallowed(
    node, addresses, monkeypatch
):
    async def main():
        async with (
            node(2, count=2, listen=addresses[2]) as n2,
            Proxy(*parse_addresses(addresses[1:])) as proxy,
            node(1, count=2) as n1,
        ):
            for server in (n1, n1, n2):
                assert (await server.submit(b"job", **PATIENT)).status == "ok"
                proxy.swallow("forward", "back")

    monkeypatch.setattr("paxos.multi.network.tcp._KEEPALIVE_S", 0.02)
    run(main)


@pytest.mark.parametrize("is_leader_up", [True, False])
def test_restarted_follower_catches_up_in_a_quiet_cluster(node, is_leader_up):
    class Reports(Jobs):
        def apply(self, command):
            applied.put_nowait(command)
            return super().apply(command)

    async def main():
        async with node(2) as n2, AsyncExitStack() as leader:
            n1 = await leader.enter_async_context(node(1))
            async with node(3) as n3:
                for server, job in ((n1, b"a"), (n2, b"b"), (n3, b"c")):
                    await server.submit(job, **PATIENT)
                if not is_leader_up:
                    await leader.aclose()
            async with node(3, machine=Reports(), create=False):
                assert [await applied.get(), await applied.get()] == [b"a", b"b"]

    applied = asyncio.Queue()
    run(main)


def test_request_times_out_although_timers_fire_early(node):
    async def main():
        loop = asyncio.get_running_loop()
        call_later = loop.call_later
        loop.call_later = lambda delay_s, *rest, **named: call_later(delay_s / 2, *rest, **named)
        async with node(1) as n1:
            assert (await n1.submit(b"job", timeout_ms=200)).status == "unknown"

    run(main)


def test_call_from_another_thread_fails_and_its_advice_works(node):
    def in_thread(n1, loop):
        for call in (n1.submit(b"job"), n1.serve_forever()):
            with pytest.raises(RuntimeError, match="run_coroutine_threadsafe"):
                asyncio.run(asyncio.wait_for(call, LIMIT_S))
        return asyncio.run_coroutine_threadsafe(n1.submit(b"count", **PATIENT), loop).result()

    async def main():
        async with node(1, count=1) as n1:
            reply = await asyncio.to_thread(in_thread, n1, asyncio.get_running_loop())
            assert reply.result == b"0"

    run(main)


def test_each_new_leader_is_logged_once(node, caplog):
    async def main():
        async with node(2, election_timeout_ms=50) as n2:
            async with node(1) as n1:
                for _ in range(3):
                    await n1.submit(b"job", **PATIENT)
            async with node(3):
                await n2.submit(b"job", **PATIENT)

    caplog.set_level("INFO", "paxos.multi")
    run(main)
    assert [text.split()[2] for text in caplog.messages if "n2: takes" in text] == ["n1", "n2"]


@pytest.mark.parametrize("vote", ["Promise", "Accepted"])
def test_vote_whose_sync_fails_is_never_sent(node, vote):
    def fail(_):
        raise OSError(5, "Input/output error")

    async def main():
        async with node(1, count=2) as n1, node(2, count=2) as n2:
            send, receive = n2._network.send, n2._replica.receive
            request = {"Promise": "Prepare", "Accepted": "Accept"}[vote]

            def record(peer, messages):
                sent.extend(kind_of(message, n1) for message in messages)
                send(peer, messages)

            def break_disk_at_request(now_ms, message):
                if kind_of(message, n2) == request:
                    n2._disk.sync = fail
                receive(now_ms, message)

            n2._network.send, n2._replica.receive = record, break_disk_at_request
            call = asyncio.create_task(n1.submit(b"job", **PATIENT))
            with pytest.raises(OSError, match="Input/output"):
                await n2.serve_forever()
        assert vote not in sent
        assert vote == "Promise" or "Promise" in sent
        assert (await call).status == "unknown"

    def kind_of(message, receiver):
        return type(decode_message(receiver._replica._address, message).message).__name__

    sent = []
    run(main)


def test_stray_connections_are_closed_and_do_no_harm(node, addresses, caplog):
    async def main():
        address = parse_addresses(addresses)[0]
        async with node(1) as n1, node(2), node(3, cluster="another") as n3:
            reader, writer = await asyncio.open_connection(*address)
            writer.write(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
            await closed_by_node(reader, writer)
            silent = [await asyncio.open_connection(*address) for _ in range(40)]
            await closed_by_node(*silent.pop(0))
            assert (await n3.submit(b"job", timeout_ms=100)).status == "unknown"
            assert (await n1.submit(b"count", **PATIENT)).result == b"0"
        for streams in silent:
            await closed_by_node(*streams)

    run(main)
    assert sum(text.startswith("n1: refused") for text in caplog.messages) == 1


def network_of(node, addresses, on_link_changed):
    routes = Routes.of_founder(node, addresses)
    return Network(routes, Handshake(routes, "test"), print, on_link_changed, print)


def handshake_of(node, addresses, like=None):
    """Return all that a node sends to n1 in a handshake, with the introduction's parts of another."""
    own = Handshake(Routes.of_founder(node, addresses), "test").introduction(1)
    introduction = (like._handshake.introduction(1) if like else {}) | own
    texts = [json.dumps(value).encode() for value in (introduction, "")]
    return bytes.fromhex(own["greeting"]) + b"".join(len(t).to_bytes(4) + t for t in texts)


@pytest.mark.parametrize("message", [b"\0\0\0\5hello", b"\xff\xff\xff\xff"])
def test_bad_message_from_a_peer_is_logged_and_does_no_harm(node, addresses, caplog, message):
    async def main():
        parsed = parse_addresses(addresses)
        async with node(1) as n1, node(2) as n2:
            reader, writer = await asyncio.open_connection(*parsed[0])
            writer.write(handshake_of(3, parsed, like=n2))
            await reader.readuntil(b'\0\0\0\2""')
            writer.write(message * 2)
            writer.write_eof()
            await reader.read()
            writer.close()
            assert (await n1.submit(b"count", **PATIENT)).result == b"0"

    run(main)
    assert sum("message" in text for text in caplog.messages) == 1


def test_peer_that_reads_nothing_slows_no_one(node, addresses):
    async def main():
        parsed, loop = parse_addresses(addresses), asyncio.get_running_loop()
        async with AsyncExitStack() as stack:
            listener = stack.enter_context(socket.create_server(parsed[2]))
            listener.setblocking(False)
            n1 = await stack.enter_async_context(node(1))
            peer = stack.enter_context((await loop.sock_accept(listener))[0])
            await loop.sock_sendall(peer, handshake_of(3, parsed, like=n1))
            async with node(2):
                for _ in range(6):
                    calls = [n1.submit(b"x" * 20_000, **PATIENT) for _ in range(25)]
                    assert {reply.status for reply in await asyncio.gather(*calls)} == {"ok"}

    run(main)


def test_queue_for_a_peer_that_reads_nothing_is_bounded(addresses):
    async def main():
        parsed = parse_addresses(addresses[:2])
        with socket.create_server(parsed[1]) as listener:
            listener.setblocking(False)
            links = asyncio.Queue()
            network = network_of(1, parsed, links.put_nowait)
            await network.bind()
            await network.start(1 << 20)
            loop = asyncio.get_running_loop()
            with (await loop.sock_accept(listener))[0] as peer:
                await loop.sock_sendall(peer, handshake_of(2, parsed))
                await links.get()
                for _ in range(100):
                    network.send(2, [bytes(1 << 19)])
                assert 1 << 20 <= network._outgoing[2].get_write_buffer_size() < 2 << 20
                network.close()

    run(main)


def test_slow_sync_blocks_neither_the_loop_nor_the_other_nodes(node, monkeypatch, tmp_path):
    sync, may_finish = multi.Disk.sync, threading.Event()

    def slow_on_n3(disk, write):
        assert str(tmp_path / "n3") not in str(disk._files) or may_finish.wait(LIMIT_S)
        sync(disk, write)

    async def main():
        async with node(1) as n1, node(2), node(3) as n3:
            n3._replica.max_message_bytes = 50_000
            try:
                waiting = asyncio.create_task(n3.submit(b"count", **PATIENT))
                for _ in range(200):
                    assert (await n1.submit(b"x" * 1000, **PATIENT)).status == "ok"
                assert not waiting.done()
                assert n3._unsynced_bytes < 150_000
            finally:
                may_finish.set()
            assert (await waiting).result == b"200"

    monkeypatch.setattr(multi.Disk, "sync", slow_on_n3)
    run(main)


def test_node_whose_segment_was_deleted_acknowledges_nothing(node, tmp_path):
    async def main():
        async with node(1, count=1) as n1:
            assert (await n1.submit(b"first")).status == "ok"
            max((tmp_path / "n1").glob("segment-*")).unlink()
            with pytest.raises(StorageFailed):
                await n1.submit(b"second")

    run(main)


def test_failed_sync_reaches_every_caller_and_nothing_is_acknowledged(node, monkeypatch, caplog):
    def fail(*_):
        raise OSError(5, "Input/output error")

    async def main():
        async with node(1, count=1) as n1:
            await n1.submit(b"first")
            with monkeypatch.context() as patch:
                # macOS has no fdatasync, and syncs with fcntl.
                for name in ("os.fdatasync", "os.fsync", "fcntl.fcntl"):
                    patch.setattr(name, fail, raising=False)
                calls = n1.submit(b"a"), n1.submit(b"b"), n1.serve_forever()
                errors = await asyncio.gather(*calls, return_exceptions=True)
            assert [type(error) for error in errors] == [StorageFailed] * 3
            with pytest.raises(StorageFailed):
                await n1.submit(b"count")
        async with node(1, count=1, create=False) as n1:
            assert (await n1.submit(b"take")).result == b"first"

    run(main)
    assert [record.exc_info[0] for record in caplog.records] == [StorageFailed]


def test_machine_error_reaches_every_caller_or_else_the_end_of_the_block(node):
    class Stops(Jobs):
        def apply(self, command):
            has_failed.set()
            raise KeyError(command)

    async def main():
        async with node(1) as n1, node(2):
            with pytest.raises(multi.MachineError, match="KeyError"):  # noqa: PT012
                async with node(3, machine=Stops()):
                    while not has_failed.is_set():
                        await n1.submit(b"count", **PATIENT)
            calls = n1.submit(b"take", **PATIENT), n1.submit(b"take", **PATIENT), n1.serve_forever()
            errors = await asyncio.gather(*calls, return_exceptions=True)
            assert [type(error) for error in errors] == [multi.MachineError] * 3

    has_failed = asyncio.Event()
    run(main)


def test_cluster_that_outgrew_its_snapshot_limit_restarts_with_every_job(node):
    async def main():
        acknowledged = 0
        with suppress(multi.MachineError):
            async with node(1, **small) as n1, node(2, **small):
                while (await n1.submit(b"x" * 20_000)).status == "ok":
                    acknowledged += 1
        assert 5 <= acknowledged < 50
        async with AsyncExitStack() as stack:
            nodes = [await stack.enter_async_context(node(n, **large)) for n in (1, 2, 3)]
            for server in nodes:
                assert int((await server.submit(b"count", **PATIENT)).result) >= acknowledged

    small = {"snapshot_limit_bytes": 100_000, "checkpoint_slot_count": 3}
    large = small | {"snapshot_limit_bytes": 10_000_000}
    run(main)


@pytest.mark.parametrize(
    "wrong",
    [
        "127.0.0.1:9001",
        [],
        ["127.0.0.1"],
        [":9001"],
        ["http://127.0.0.1:9001"],
        ["127.0.0.1:0"],
        ["127.0.0.1:65536"],
        ["0.0.0.0:9001"],
        ["[::]:9001"],
        ["127.0.0.1:9001", " 127.0.0.1:9001"],
    ],
)
def test_bad_addresses_are_rejected(wrong, tmp_path):
    with pytest.raises(ValueError, match=r"address|node"):
        multi.Node(1, wrong, tmp_path, cluster="test")


def test_follower_replaces_a_closed_leader_without_a_timeout(node):
    async def main():
        options = {"election_timeout_ms": 600_000}
        async with node(2, **options) as follower, node(3, **options):
            async with node(1, **options) as leader:
                for server in (leader, follower):
                    assert (await server.submit(b"job", **PATIENT)).status == "ok"
                assert follower.leader == 1
            assert (await follower.submit(b"count", **PATIENT)).result == b"2"

    run(main)
