"""Clusters of ``paxos.multi.Node`` whose members have changed, to record them and to open them.

Their disks and tickets hold addresses, and a recorded port may be in use when a later release is
tested. So the recorded ports are never opened: each is mapped to a free one while a cluster runs.
"""

import asyncio
import shutil
import threading
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, contextmanager
from hashlib import sha256
from pathlib import Path
from typing import Any, Final
from unittest import mock

from orchestrator.backends.local.cluster import free_ports
from paxos import multi
from tests.released.library import NODES, Journal
from tests.released.library_nodes import TIMEOUT_MS
from tests.released.recording import write_rows

CLUSTER: Final = "grüße/fruit"
"""A name with characters that a ticket must escape."""
PORTS: Final = {number: 9000 + number for number in range(1, 8)}
ADDRESSES: Final = {number: f"127.0.0.1:{port}" for number, port in PORTS.items()}


class Cluster:
    """Starts and stops nodes on directories in ``root``, and writes and reads through them.

    Attributes:
        tickets: the join ticket of each added node, by the node's number as a string, as in JSON.
        words: the words that have been written, in order.
    """

    def __init__(self, root: Path, facts: Mapping[str, Any]) -> None:
        self.root = root
        self.has_machine: bool = facts["has_machine"]
        self.tickets: dict[str, str] = dict(facts.get("tickets", {}))
        self.words: list[str] = list(facts.get("words", ()))
        self.nodes: dict[int, multi.Node] = {}
        self._stacks: dict[int, AsyncExitStack] = {}

    def facts(self) -> dict[str, Any]:
        """Return the facts with which a later release opens this cluster."""
        return {"has_machine": self.has_machine, "tickets": self.tickets, "words": self.words}

    async def start(self, *numbers: int, **options: Any) -> None:
        """Start founders from their addresses, and added nodes from their tickets."""
        founders = [ADDRESSES[number] for number in NODES]
        for number in numbers:
            path = self.root / f"n{number}"
            options["machine"] = Journal() if self.has_machine else None
            if number in NODES:
                node = multi.Node(number, founders, path, cluster=CLUSTER, **options)
            else:
                node = multi.Node.from_ticket(self.tickets[str(number)], path, **options)
            stack = AsyncExitStack()
            self.nodes[number] = await stack.enter_async_context(node)
            self._stacks[number] = stack

    async def stop(self, *numbers: int) -> None:
        """Stop running nodes, and keep their directories."""
        for number in numbers:
            del self.nodes[number]
            await self._stacks.pop(number).aclose()

    async def invite(self, number: int, *, at: int) -> None:
        """Invite a node, and keep its ticket."""
        reply = await self.nodes[at].add(number, ADDRESSES[number], timeout_ms=TIMEOUT_MS)
        assert reply.status == "ok", reply
        self.tickets[str(number)] = str(reply.value)

    async def remove(self, number: int, *, at: int) -> None:
        """Remove a node or its invitation."""
        reply = await self.nodes[at].remove(number, timeout_ms=TIMEOUT_MS)
        assert reply.status == "ok", reply

    async def write(self, word: str, *, at: int) -> None:
        """Submit a word, or store it as a key. A new disk first waits for its vote."""
        node = self.nodes[at]
        if self.has_machine:
            reply = await node.submit(word.encode(), timeout_ms=TIMEOUT_MS)
        else:
            reply = await node.put(word, word.upper(), timeout_ms=TIMEOUT_MS)
        assert reply.status == "ok", reply
        self.words.append(word)

    async def assert_has_all_words(self, *, at: int) -> None:
        """Assert that reads at a node return every word that has been written."""
        node = self.nodes[at]
        if self.has_machine:
            digest = sha256("".join(self.words).encode()).hexdigest().encode()
            assert (await node.submit(b"", timeout_ms=TIMEOUT_MS)).result == digest
        else:
            for word in self.words:
                assert (await node.get(word, timeout_ms=TIMEOUT_MS)).value == word.upper()


@asynccontextmanager
async def open_cluster(root: Path, facts: Mapping[str, Any]) -> AsyncIterator[Cluster]:
    """Yield a cluster with no running node, and stop its nodes on exit."""
    cluster = Cluster(root, facts)
    with _on_free_ports():
        try:
            yield cluster
        finally:
            await cluster.stop(*cluster.nodes)


@contextmanager
def _on_free_ports() -> Iterator[None]:
    """Make the running loop listen on, and connect to, a free port in place of each of ``PORTS``."""
    loop = asyncio.get_running_loop()
    with ExitStack() as stack:
        ports = dict(zip(PORTS.values(), free_ports(stack), strict=False))

        def redirected(method: Callable[..., Any]) -> Callable[..., Any]:
            def call(factory: object, host: str, port: int, **options: Any) -> Any:
                return method(factory, host, ports[port], **options)

            return call

        for name in ("create_server", "create_connection"):
            stack.enter_context(mock.patch.object(loop, name, redirected(getattr(loop, name))))
        yield


def write_member_data(made: Path) -> None:
    """Record the directories of each cluster, and its tickets and words in ``members.json``."""
    clusters = {}
    for kind in ("store", "machine"):
        root = made / "disks" / f"members-{kind}"
        root.mkdir(parents=True)
        clusters[root.name] = asyncio.run(_change_members(root, has_machine=kind == "machine"))
    for command in ("invite", "retire"):
        root = made / "disks" / f"members-vote-{command}"
        root.mkdir()
        clusters[root.name] = asyncio.run(_vote_for_change(root, command))
    write_rows(made / "members.json", clusters)


async def _change_members(root: Path, *, has_machine: bool) -> dict[str, Any]:
    """Add n4 and n5, replace n5's disk, remove n1, invite n6, and invite and withdraw n7."""
    async with open_cluster(root, {"has_machine": has_machine}) as cluster:
        await cluster.start(*NODES, create=True)
        await cluster.write("apple", at=1)
        for number, word in ((4, "pear"), (5, "plum")):
            await cluster.invite(number, at=1)
            await cluster.start(number)
            await cluster.write(word, at=number)
        await cluster.stop(5)
        shutil.rmtree(root / "n5")
        await cluster.start(5, rejoin=True)
        await cluster.write("lime", at=5)
        await cluster.remove(1, at=1)
        assert not cluster.nodes[1].votes, "the disk of n1 must hold its removal"
        await cluster.invite(6, at=2)
        await cluster.invite(7, at=2)
        await cluster.remove(7, at=2)
        await cluster.write("kiwi", at=4)
    return cluster.facts()


async def _vote_for_change(root: Path, command: str) -> dict[str, Any]:
    """Record n1 and n2 as a power loss would leave them just after their votes for a change.

    n3 is down, so neither node can apply the change before it has synced its own vote.
    """
    running = root / "running"
    running.mkdir()
    async with open_cluster(running, {"has_machine": False}) as cluster:
        await cluster.start(1, 2, create=True)
        await cluster.write("apple", at=1)
        with _copying_after_vote(command, running, root):
            await (cluster.invite(4, at=1) if command == "invite" else cluster.remove(3, at=1))
    shutil.rmtree(running)
    return cluster.facts()


@contextmanager
def _copying_after_vote(command: str, source: Path, target: Path) -> Iterator[None]:
    """Copy each node's directory after the first sync that stores this command in it."""
    sync, lock = multi.Disk.sync, threading.Lock()

    def sync_and_copy(disk: multi.Disk, write: multi.Write) -> None:
        # Each node syncs on its own thread, and must not write while its directory is copied.
        with lock:
            sync(disk, write)
            for path in source.iterdir():
                if command.encode() in stored_bytes(path) and not (target / path.name).exists():
                    shutil.copytree(path, target / path.name)

    with mock.patch.object(multi.Disk, "sync", sync_and_copy):
        yield


def stored_bytes(directory: Path) -> bytes:
    """Return the contents of a node's segments."""
    return b"".join(path.read_bytes() for path in sorted(directory.glob("segment-*")))
