"""Commands per second of `multi.Node` and of PySyncObj, each on three processes.

make bench-library

The contenders take turns, each with a new cluster. The client is in the leader's process, and keeps
a number of commands open. Each command adds one to a counter.
"""

# ruff: noqa: T201

import argparse
import asyncio
import logging
import multiprocessing
import socket
import statistics
import tempfile
import threading
import time
from contextlib import ExitStack

from paxos import multi

WARM_UP_S = 0.3
PYSYNCOBJ_TIMERS = {
    "unbatched": {"appendEntriesUseBatch": False, "autoTickPeriod": 0.001},
    "unbatched, ticks of 50 ms": {"appendEntriesUseBatch": False},
    "batches of 1 ms": {"appendEntriesPeriod": 0.001, "autoTickPeriod": 0.001},
    "batches of 10 ms": {"appendEntriesPeriod": 0.01, "autoTickPeriod": 0.001},
    "batches of 0.1 ms": {"appendEntriesPeriod": 0.0001, "autoTickPeriod": 0.0001},
}


class Counter:
    total = 0

    def apply(self, command):
        self.total += int(command)
        return b"%d" % self.total

    def snapshot(self):
        return b"%d" % self.total

    def restore(self, data):
        self.total = int(data)


def run_ours(place, addresses, folder, _timers, open_count, seconds, results):
    done_count = 0

    async def client(node):
        nonlocal done_count
        while True:
            reply = await node.submit(b"1")
            done_count += reply.status == "ok"

    async def main():
        options = {"cluster": "bench", "machine": Counter(), "create": True}
        async with multi.Node(place + 1, addresses, f"{folder}/{place}", **options) as node:
            if place == 0:
                await node.submit(b"0", timeout_ms=30_000)
                clients = [asyncio.create_task(client(node)) for _ in range(open_count)]
                await asyncio.sleep(WARM_UP_S)
                before, began = done_count, time.monotonic()
                await asyncio.sleep(seconds)
                assert node.leader == 1
                assert not any(one.done() for one in clients)
                results.put((done_count - before) / (time.monotonic() - began))
            await node.serve_forever()

    asyncio.run(main())


def run_pysyncobj(place, addresses, folder, timers, open_count, seconds, results):
    import pysyncobj  # noqa: PLC0415 - only this benchmark needs it

    logging.disable()  # With short timers it warns about each repeated entry.

    class Replicated(pysyncobj.SyncObj):
        total = 0

        @pysyncobj.replicated
        def add(self, amount):
            self.total += amount
            return self.total

    def on_done(_result, error):
        nonlocal done_count
        done_count += error == pysyncobj.FAIL_REASON.SUCCESS
        counter.add(1, callback=on_done)

    files = {"journalFile": f"{folder}/{place}.journal", "fullDumpFile": f"{folder}/{place}.dump"}
    config = pysyncobj.SyncObjConf(**files, connectionRetryTime=0.1, **timers)
    peers = [one for one in addresses if one != addresses[place]]
    counter, done_count = Replicated(addresses[place], peers, config), 0
    while not (counter._isLeader() and counter.isReady()):
        time.sleep(0.2)
    for _ in range(open_count):
        counter.add(1, callback=on_done)
    time.sleep(WARM_UP_S)
    before, began = done_count, time.monotonic()
    time.sleep(seconds)
    results.put((done_count - before) / (time.monotonic() - began))
    threading.Event().wait()


def rate(run, timers, open_count, seconds):
    """Start a cluster, and return the commands per second that its leader completes."""
    with ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(3)]
        addresses = [f"127.0.0.1:{one.getsockname()[1]}" for one in ports]
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        results = multiprocessing.Queue()
        for place in range(3):
            arguments = place, addresses, folder, timers, open_count, seconds, results
            process = multiprocessing.Process(target=run, args=arguments)
            process.start()
            stack.callback(process.join)
            stack.callback(process.kill)
        return results.get(timeout=60)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--turns", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=2)
    given = parser.parse_args()
    for open_count in (1, 1000):
        tried = {
            name: rate(run_pysyncobj, one, open_count, 1) for name, one in PYSYNCOBJ_TIMERS.items()
        }
        best = max(tried, key=tried.get)
        turns = [
            [
                rate(run, PYSYNCOBJ_TIMERS[best], open_count, given.seconds)
                for run in (run_ours, run_pysyncobj)
            ]
            for _ in range(given.turns)
        ]
        ours, theirs = map(statistics.median, zip(*turns, strict=True))
        ratios = sorted(one / other for one, other in turns)
        print(
            f"{open_count:,} open. PySyncObj's timers:", *(f"{x} {tried[x]:,.0f}/s;" for x in tried)
        )
        print(
            f"  medians: {ours:,.0f}/s, and PySyncObj ({best}) {theirs:,.0f}/s; ratio "
            f"{statistics.median(ratios):.2f}, from {ratios[0]:.2f} to {ratios[-1]:.2f}",
            flush=True,
        )


if __name__ == "__main__":
    main()
