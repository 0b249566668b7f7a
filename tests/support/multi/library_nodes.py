"""Addresses, a proxy and a state machine for tests of ``paxos.multi.Node``."""

import asyncio
import json
from contextlib import ExitStack, closing, contextmanager, suppress
from itertools import islice

from orchestrator.backends.local.cluster import free_ports


@contextmanager
def reserved_addresses(count):
    """Yield loopback addresses that no other test gets, even while a node is down."""
    with ExitStack() as claims:
        yield [f"127.0.0.1:{port}" for port in islice(free_ports(claims), count)]


class Proxy:
    """A TCP proxy that can delay each chunk of data, or silently stop forwarding."""

    CHUNK_BYTES = 4096

    def __init__(self, address, target):
        self.delay_s = 0
        self._address, self._target = address, target
        self._swallowed_by_task = {}

    async def __aenter__(self):
        self._server = await asyncio.start_server(self._relay, *self._address)
        return self

    async def __aexit__(self, *_):
        self._server.close()
        for task in self._swallowed_by_task:
            task.cancel()
        await asyncio.gather(*self._swallowed_by_task)

    def swallow(self, *directions):
        """Discard what the current connections carry "forward" or "back". New ones work."""
        for swallowed in self._swallowed_by_task.values():
            swallowed.update(directions)

    async def _relay(self, reader, writer):
        async def copy(source, sink, direction):
            with suppress(OSError), closing(sink):
                while data := await source.read(self.CHUNK_BYTES):
                    await asyncio.sleep(self.delay_s)
                    if direction not in swallowed and not sink.is_closing():
                        sink.write(data)

        swallowed = self._swallowed_by_task[asyncio.current_task()] = set()
        with suppress(OSError, asyncio.CancelledError), closing(writer):
            back, onward = await asyncio.open_connection(*self._target)
            with closing(onward):
                await asyncio.gather(copy(reader, onward, "forward"), copy(back, writer, "back"))


class Jobs:
    """A queue. Any command other than these three is a job to add."""

    def __init__(self):
        self.jobs = []

    def apply(self, command):
        match command:
            case b"take":
                return self.jobs.pop(0).encode()
            case b"count":
                return b"%d" % len(self.jobs)
            case b"list":
                return self.snapshot()
        self.jobs.append(command.decode())
        return b"added"

    def snapshot(self):
        return json.dumps(self.jobs).encode()

    def restore(self, data):
        self.jobs = json.loads(data)
