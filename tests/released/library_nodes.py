"""A cluster of ``paxos.multi.Node``, to record its directories and to open them."""

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager
from pathlib import Path
from typing import Any, Final

from orchestrator.backends.local.cluster import free_ports
from paxos import multi
from tests.released.library import CHECKPOINT_SLOT_COUNTS, MACHINE_STARTS, NODES, STARTS, Journal

TIMEOUT_MS: Final = 60_000


@asynccontextmanager
async def running(
    root: Path, numbers: Sequence[int], *, has_machine: bool, **settings: Any
) -> AsyncIterator[dict[int, multi.Node]]:
    """Run some nodes of a three-node cluster on directories in ``root``."""
    async with AsyncExitStack() as stack:
        ports = free_ports(stack.enter_context(ExitStack()))
        addresses = [f"127.0.0.1:{next(ports)}" for _ in NODES]
        nodes = {}
        for number in numbers:
            path, machine = root / f"n{number}", Journal() if has_machine else None
            node = multi.Node(number, addresses, path, cluster="fruit", machine=machine, **settings)
            nodes[number] = await stack.enter_async_context(node)
        yield nodes


def write_node_data(made: Path) -> None:
    """Record the directories of a store and of a machine, with and without a checkpoint."""
    submits = [[("submit", command) for command in commands] for commands in MACHINE_STARTS]
    for name, count in CHECKPOINT_SLOT_COUNTS.items():
        for kind, starts in (("store", STARTS), ("machine", submits)):
            root = made / "disks" / f"node-{kind}-{name}"
            root.mkdir(parents=True)
            settings = {"has_machine": kind == "machine", "checkpoint_slot_count": count}
            asyncio.run(_run(root, starts, **settings))


async def _run(root: Path, starts: Sequence[Sequence[tuple[Any, ...]]], **settings: Any) -> None:
    for number, requests in enumerate(starts, start=1):
        async with running(root, NODES, create=number == 1, **settings) as nodes:
            for operation, *arguments in requests:
                reply = await getattr(nodes[number], operation)(*arguments, timeout_ms=TIMEOUT_MS)
                assert reply.status == "ok", reply
