"""Use a node through aetcd, and print what happened as JSON. The argument is the node's port."""

import asyncio
import json
import sys

import aetcd


async def add_one(port):
    """Increase a counter in two steps, which loses updates unless the lock works."""
    async with aetcd.Client("127.0.0.1", port) as client:
        for _ in range(3):
            lock = client.lock(b"lock")
            assert await lock.acquire(timeout=60)
            count = int((await client.get(b"count")).value)
            await client.put(b"count", b"%d" % (count + 1))
            assert await lock.release()


async def main(port):
    """Write, read, delete, contend for a lock, and watch a leased key."""
    seen = {}
    async with aetcd.Client("127.0.0.1", port) as client:
        await client.put(b"fruit", b"apple")
        seen["read"] = (await client.get(b"fruit")).value.decode()
        await client.delete(b"fruit")
        seen["deleted"] = await client.get(b"fruit") is None

        await client.put(b"count", b"0")
        await asyncio.gather(*(add_one(port) for _ in range(3)))
        seen["count"] = int((await client.get(b"count")).value)

        events = aiter(await client.watch_prefix(b"config/"))
        lease = await client.lease(60)
        await client.put(b"config/a", b"1", lease=lease)
        seen["renewed"] = (await lease.refresh()).TTL
        await lease.revoke()
        seen["events"] = [(await anext(events)).kind for _ in range(2)]
    sys.stdout.write(json.dumps(seen))


asyncio.run(main(int(sys.argv[1])))
