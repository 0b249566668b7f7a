"""A service's backups: a drill beside the running cluster, and a restore from one survivor."""

import asyncio
import runpy
from contextlib import AsyncExitStack, asynccontextmanager

from paxos import multi
from tests.support.multi.library_nodes import reserved_addresses


async def tickets(node, *names):
    return [int((await node.submit(name.encode())).result) for name in names]


def test_drill_leaves_production_alone_and_one_survivor_restores_it(root, tmp_path):
    machine_class = runpy.run_path(root / "examples/tickets.py")["Tickets"]
    backup = tmp_path / "shop.backup"
    survivors = tmp_path / "survivors.backup"

    @asynccontextmanager
    async def cluster(name, addresses, **options):
        async with AsyncExitStack() as stack:
            for number in (3, 2, 1):
                path = tmp_path / name / f"n{number}"
                machine = machine_class()
                node = multi.Node(number, addresses, path, cluster=name, machine=machine, **options)
                await stack.enter_async_context(node)
            yield node

    async def run(addresses, drill_addresses):
        async with cluster("shop-1", addresses, create=True) as production:
            assert await tickets(production, "alice", "bob") == [1, 2]
            assert (await production.backup(backup)).status == "ok"
        async with (
            cluster("shop-1", addresses) as production,
            cluster("drill-1", drill_addresses, create=True, backup=backup) as drill,
        ):
            assert await tickets(drill, "bob", "tester") == [2, 3]
            assert await tickets(production, "carol") == [3]
        multi.backup_directory([tmp_path / "shop-1/n1"], survivors, machine=machine_class())
        async with cluster("shop-2", addresses, create=True, backup=survivors) as restored:
            assert await tickets(restored, "dave") == [4]
        async with cluster("shop-2", addresses) as restored:
            assert await tickets(restored, "carol") == [3]

    with reserved_addresses(6) as free:
        asyncio.run(run(free[:3], free[3:]))
