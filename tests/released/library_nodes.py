"""A cluster of ``paxos.multi.Node``, to record its directories and backups, and to open them."""

import asyncio
import shutil
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any, Final

from orchestrator.backends.local.cluster import free_ports
from paxos import multi
from paxos.storage import StorageError
from tests.released.library import CHECKPOINT_SLOT_COUNTS, MACHINE_STARTS, NODES, STARTS, Journal
from tests.support.multi.real_nodes.keys import create_key_file

TIMEOUT_MS: Final = 60_000
REQUESTS: Final = {
    "store": STARTS,
    "machine": [[("submit", command) for command in commands] for commands in MACHINE_STARTS],
}
"""The requests after each start of a recorded cluster, by its kind."""
RESTORED_CLUSTER: Final = "restored"
"""The name of a recorded cluster that started from a backup, which must not keep the old name."""
PACKED: Final = (b"fig",) * 40
"""Commands that are submitted at once, so that a node packs them. Their order does not matter."""
CATCH_UP_STARTS: Final = {
    (1, 2, 3): (b"apple",),
    (1, 2): (b"pear", b"plum", b"lime"),
    (1, 3): (b"kiwi", b"date"),
}
"""The nodes that run after each start, and the commands that they get."""


@asynccontextmanager
async def running(
    root: Path,
    numbers: Sequence[int],
    *,
    has_machine: bool,
    cluster: str = "fruit",
    **settings: Any,
) -> AsyncIterator[dict[int, multi.Node]]:
    """Run some nodes of a three-node cluster on directories in ``root``."""
    async with AsyncExitStack() as stack:
        ports = free_ports(stack.enter_context(ExitStack()))
        addresses = [f"127.0.0.1:{next(ports)}" for _ in NODES]
        nodes = {}
        for number in numbers:
            path, machine = root / f"n{number}", Journal() if has_machine else None
            node = multi.Node(number, addresses, path, cluster=cluster, machine=machine, **settings)
            nodes[number] = await stack.enter_async_context(node)
        yield nodes


def write_node_data(made: Path) -> None:
    """Record the directories of a store and a machine, and of a rejoin, a catch-up and a refusal."""
    for name, count in CHECKPOINT_SLOT_COUNTS.items():
        for kind, starts in REQUESTS.items():
            root = made / "disks" / f"node-{kind}-{name}"
            root.mkdir(parents=True)
            settings = {"has_machine": kind == "machine", "checkpoint_slot_count": count}
            asyncio.run(_run(root, starts, **settings))
    rejoined = made / "disks" / "node-rejoined"
    rejoined.mkdir()
    asyncio.run(_rejoin(rejoined))
    caught_up = made / "disks" / "node-caught-up"
    caught_up.mkdir()
    asyncio.run(_catch_up(caught_up))
    refused = made / "disks" / "node-refused"
    refused.mkdir()
    asyncio.run(_refuse(refused))


def write_backup_data(made: Path, home: Path) -> None:
    """Record a store and a machine that run with a key, their backups, and the restored clusters.

    The key stays in ``home``. It only secures connections, so the directories open with any key.
    """
    key_file = create_key_file(home)
    (made / "backups").mkdir()
    for kind, starts in REQUESTS.items():
        root, restored = (made / "disks" / f"node-{kind}-{name}" for name in ("key", "restored"))
        root.mkdir()
        restored.mkdir()
        settings = {"has_machine": kind == "machine", "key_file": key_file}
        asyncio.run(_run(root, starts, **settings))
        asyncio.run(_back_up(root, made / "backups" / f"{kind}.backup", restored, **settings))


async def _back_up(root: Path, file: Path, restored: Path, **settings: Any) -> None:
    """Back up a running cluster to a file, and start a new cluster in ``restored`` from it."""
    async with running(root, NODES, **settings) as nodes:
        reply = await nodes[1].backup(file, timeout_ms=TIMEOUT_MS)
        assert reply.status == "ok", reply
    new = {"cluster": RESTORED_CLUSTER, "create": True, "backup": file}
    async with running(restored, NODES, **new, **settings) as nodes:
        read = (
            partial(nodes[1].submit, b"")
            if settings["has_machine"]
            else partial(nodes[1].get, "nut")
        )
        assert (await read(timeout_ms=TIMEOUT_MS)).status == "ok"


async def _catch_up(root: Path) -> None:
    """Let n3 miss commands and then vote, so that its chosen mark holds their values."""
    for numbers, commands in CATCH_UP_STARTS.items():
        async with running(
            root, numbers, create=numbers == tuple(NODES), has_machine=True
        ) as nodes:
            for command in commands:
                reply = await nodes[numbers[-1]].submit(command, timeout_ms=TIMEOUT_MS)
                assert reply.status == "ok", reply


async def _refuse(root: Path) -> None:
    """Start n1 on an older copy of its directory, so that it stores the refusal of n3."""
    directory, copy = root / "n1", root / "copy"
    async with running(root, NODES, create=True, has_machine=True) as nodes:
        await _submit_packed(nodes[1])
    shutil.copytree(directory, copy)
    async with running(root, (1, 3), has_machine=True) as nodes:
        await _submit_packed(nodes[1])
    shutil.rmtree(directory)
    copy.rename(directory)
    async with running(root, (3, 1), has_machine=True) as nodes, asyncio.timeout(TIMEOUT_MS / 1000):
        with suppress(StorageError):
            await nodes[1].serve_forever()
    assert (directory / "refusals").exists()


async def _rejoin(root: Path) -> None:
    """Submit packs before n3 loses its disk, and again once its new disk is admitted.

    The admission writes a checkpoint, so the disks hold packs both in it and in later votes.
    """
    async with running(root, NODES, create=True, has_machine=True) as nodes:
        await _submit_packed(nodes[1])
    shutil.rmtree(root / "n3")
    async with running(root, NODES, rejoin=True, has_machine=True) as nodes:
        # A request at n3 waits for the admission.
        assert (await nodes[3].submit(b"", timeout_ms=TIMEOUT_MS)).status == "ok"
        await _submit_packed(nodes[3])


async def _submit_packed(node: multi.Node) -> None:
    replies = await asyncio.gather(*(node.submit(one, timeout_ms=TIMEOUT_MS) for one in PACKED))
    assert {reply.status for reply in replies} == {"ok"}, replies


async def _run(root: Path, starts: Sequence[Sequence[tuple[Any, ...]]], **settings: Any) -> None:
    for number, requests in enumerate(starts, start=1):
        async with running(root, NODES, create=number == 1, **settings) as nodes:
            for operation, *arguments in requests:
                reply = await getattr(nodes[number], operation)(*arguments, timeout_ms=TIMEOUT_MS)
                assert reply.status == "ok", reply
