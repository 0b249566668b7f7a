"""Real ``Node`` objects with real connections and directories, in virtual time."""

import asyncio
import json
import shutil
from concurrent.futures import Future
from dataclasses import replace
from itertools import count
from typing import NamedTuple

import pytest

from paxos import multi
from paxos.multi.network.messages import decode_message
from paxos.multi.network.tcp import Network
from paxos.multi_protocol.messages import Message
from tests.support.multi.library_nodes import Jobs, reserved_addresses
from tests.support.skipping_loop import run

PATIENT = {"timeout_ms": 60_000}
BRIEF = {"timeout_ms": 2000}
"""Four election timeouts, for a request that must not succeed."""


class Sent(NamedTuple):
    source: int
    to: int
    version: int
    message: Message


class _InlineWorker:
    """Runs a sync at once, because virtual time would pass while a thread works.

    As with a thread, the result arrives in a later turn of the loop.
    """

    def run(self, function, *given):
        future, loop = Future(), asyncio.get_running_loop()
        future.set_running_or_notify_cancel()
        try:
            loop.call_soon(future.set_result, function(*given))
        except Exception as error:
            loop.call_soon(future.set_exception, error)
        return asyncio.wrap_future(future)

    def close(self):
        pass


def run_cluster(scenario, root, *, has_machine):
    """Run ``scenario(cluster)``, stop the nodes, and return the cluster."""
    errors = []

    async def main():
        asyncio.get_running_loop().set_exception_handler(lambda _, error: errors.append(error))
        try:
            await scenario(cluster)
        finally:
            await cluster.stop(*cluster.nodes)

    with reserved_addresses(9) as addresses, pytest.MonkeyPatch.context() as patch:
        cluster = Cluster(root, addresses, has_machine=has_machine)
        patch.setattr("paxos.multi.node.Worker", lambda _: _InlineWorker())
        patch.setattr("paxos.multi.files.sync_content", lambda _: None)
        patch.setattr("paxos.multi.files.sync_names", lambda _: None)
        patch.setattr(Network, "send", cluster.filtered(Network.send))
        run(main)
    assert not errors
    return cluster


class Cluster:
    """The nodes of one test. ``cluster[2]`` is the running n2.

    Attributes:
        is_lost: decides for each ``Sent`` whether it is dropped. The connections stay up.
        sent: every message so far, also the lost ones.
        written: the names of the acknowledged writes.
    """

    def __init__(self, root, addresses, *, has_machine):
        self.root = root
        self.has_machine = has_machine
        self.addresses = dict(enumerate(addresses, start=1))
        self.founders = []
        self.settings = {}
        self.nodes = {}
        self.tickets = {}
        self.is_lost = lambda _: False
        self.sent = []
        self.written = []
        self._names = (f"w{number}" for number in count(1))

    def __getitem__(self, number):
        return self.nodes[number]

    def filtered(self, real_send):
        def send(network, peer, messages):
            real_send(network, peer, [data for data in messages if passes(network, peer, data)])

        def passes(network, peer, data):
            source = network._node
            if not data or source not in self.nodes:
                return True
            receiver = replace(self[source]._replica._address, node_id=peer)
            sent = Sent(source, peer, int(data[9:10]), decode_message(receiver, data).message)
            self.sent.append(sent)
            return not self.is_lost(sent)

        return send

    def isolate(self, *numbers):
        """Drop the messages between these nodes and the others. Without nodes, drop none."""
        self.is_lost = lambda sent: (sent.source in numbers) != (sent.to in numbers)

    # --- starting and stopping --------------------------------------------------------

    def path(self, number):
        return self.root / f"n{number}"

    def new_node(self, number, path=None, **options):
        """Return a node with the arguments of its first start, except for ``create``."""
        path = path or self.path(number)
        options = {"machine": Jobs() if self.has_machine else None} | self.settings | options
        if number in self.tickets:
            return multi.Node.from_ticket(self.tickets[number], path, **options)
        return multi.Node(number, self.founders, path, cluster="shop", **options)

    async def start(self, *numbers, **options):
        for number in numbers:
            self.nodes[number] = await self.new_node(number, **options).__aenter__()

    async def stop(self, *numbers):
        for number in numbers:
            await self.nodes.pop(number).__aexit__(None)

    async def wipe(self, *numbers):
        await self.stop(*self.nodes.keys() & numbers)
        for number in numbers:
            shutil.rmtree(self.path(number))

    async def found(self, founder_count=3):
        """Start a new cluster, in which n1 leads and each node has written once."""
        numbers = range(1, founder_count + 1)
        self.founders = [self.addresses[number] for number in numbers]
        await self.start(*numbers, create=True)
        await self.until(lambda: not any(self[n]._network.missing_peers() for n in numbers))
        await self.write(*numbers)
        assert self[1].leader == 1

    # --- changing the members ---------------------------------------------------------

    async def invite(self, number, *, at=1):
        reply = await self[at].add(number, self.addresses[number], **PATIENT)
        assert reply.status == "ok", reply
        self.tickets[number] = reply.value

    async def join(self, *numbers, at=1):
        """Invite and start each node, and wait until it votes."""
        for number in numbers:
            await self.invite(number, at=at)
            await self.start(number)
            await self.until_votes(number)

    async def remove(self, *numbers, at):
        for number in numbers:
            reply = await self[at].remove(number, **PATIENT)
            assert reply.status == "ok", reply

    # --- writing and checking ---------------------------------------------------------

    async def try_write(self, at, options=BRIEF):
        """Send a write whose repetition would show, and return the reply."""
        name = next(self._names)
        if self.has_machine:
            reply = await self[at].submit(name.encode(), **options)
        else:
            reply = await self[at].cas(name, None, name, **options)
        if reply.status == "ok":
            self.written.append(name)
        return reply

    async def write(self, *numbers):
        for number in numbers:
            reply = await self.try_write(number, PATIENT)
            assert reply.status == "ok", reply

    async def read(self, at):
        """Return the acknowledged writes that a node has, each as often as it has it."""
        if self.has_machine:
            jobs = json.loads((await self[at].submit(b"list", **PATIENT)).result)
            return [name for name in jobs if name in self.written]
        replies = await asyncio.gather(*(self[at].get(name, **PATIENT) for name in self.written))
        assert {reply.status for reply in replies} == {"ok"}
        return [name for name, reply in zip(self.written, replies, strict=True) if reply.found]

    async def check(self, *numbers, voters):
        """Check that each of these nodes serves, has each write once, and knows the voters."""
        await self.write(*numbers)
        for number in numbers:
            assert sorted(await self.read(number)) == sorted(self.written)
            assert self[number].voters == voters

    async def until(self, condition):
        async with asyncio.timeout(60):
            while not condition():  # noqa: ASYNC110
                await asyncio.sleep(0.05)

    async def until_votes(self, number, *, expected=True):
        await self.until(lambda: self[number].votes == expected)
