"""A replicated counter on ``paxos.multi.Node`` or PySyncObj, behind a port on loopback.

A connection carries one request: ``w`` writes, and ``l`` asks whether this process leads.
"""

import asyncio
import sys
from contextlib import closing, suppress
from pathlib import Path

from paxos import multi
from tests.benchmarks.library import Counter


async def serve(address, write, leads):
    async def on_connection(reader, writer):
        with closing(writer), suppress(OSError):
            is_true = await write() if await reader.read(1) == b"w" else leads()
            writer.write(b"%d" % is_true)

    server = await asyncio.start_server(on_connection, *address.split(":"))
    await server.serve_forever()


def is_new(path):
    return not any(path.glob("segment-*"))  # No disk is ever lost.


async def run_node(place, folder, peers, address):
    async def write():
        return (await node.submit(b"1")).status == "ok"

    path = Path(folder, str(place))
    options = {"cluster": "bench", "machine": Counter(), "create": is_new(path)}
    async with multi.Node(place + 1, peers, path, **options) as node:
        await serve(address, write, lambda: node.leader == place + 1)


async def run_pysyncobj(place, folder, peers, address, least_s, most_s):
    import pysyncobj  # noqa: PLC0415 - only this benchmark needs it

    class Replicated(pysyncobj.SyncObj):
        total = 0

        @pysyncobj.replicated
        def add(self):
            self.total += 1

    async def write():
        ended = loop.create_future()
        counter.add(callback=lambda _, error: loop.call_soon_threadsafe(ended.set_result, error))
        return await ended == pysyncobj.FAIL_REASON.SUCCESS

    config = pysyncobj.SyncObjConf(
        journalFile=f"{folder}/{place}.journal",
        fullDumpFile=f"{folder}/{place}.dump",
        connectionRetryTime=0.1,
        appendEntriesUseBatch=False,
        autoTickPeriod=0.005,
        raftMinTimeout=float(least_s),
        raftMaxTimeout=float(most_s),
    )
    loop = asyncio.get_running_loop()
    counter = Replicated(peers[place], [peer for peer in peers if peer != peers[place]], config)
    await serve(address, write, counter._isLeader)


def main(library, place, folder, peers, *rest):
    run = run_node if library == "node" else run_pysyncobj
    asyncio.run(run(int(place), folder, peers.split(","), *rest))


if __name__ == "__main__":
    main(*sys.argv[1:])
