"""The longest wait of a write while a cluster of `multi.Node` changes its members.

python -m tests.benchmarks.member_changes

Each turn starts three processes, of which n1 leads, and a fourth for the node that may be added.
The clients and the call of `add` or `remove` are at n2, a follower that stays a member. A removed node
keeps running. The measurement starts with the call, and ends some time after the change is complete.
"""

# ruff: noqa: T201

import argparse
import asyncio
import logging
import multiprocessing
import statistics
import time
from functools import partial

from paxos import multi
from tests.benchmarks.library import WARM_UP_S, Counter, Load, measure

GOAL_S = 1
CONNECT_S = 1
LOAD = Load(30, 1)
FOUNDER_COUNT = 3


async def until(condition):
    while not condition():  # noqa: ASYNC110 - a node has no events for its leader or its voters
        await asyncio.sleep(0.01)


async def change_nothing(_node, _addresses, _tickets):
    pass


async def add(node, addresses, tickets):
    reply = await node.add(4, addresses[3])
    assert reply.status == "ok", reply
    tickets.put(reply.value)
    await until(lambda: 4 in node.voters)


async def remove(number, node, _addresses, _tickets):
    reply = await node.remove(number)
    assert reply.status == "ok", reply


CHANGES = {
    "no change": change_nothing,
    "add a node": add,
    "remove a follower": partial(remove, 3),
    "remove the leader": partial(remove, 1),
}


async def longest_wait_s(node, load, seconds, change):
    """Return the longest wait of the writes that are open during a change or soon after it."""
    waits_s = []
    is_over = False

    async def client(command):
        while not is_over:
            began = time.monotonic()
            reply = await node.submit(command, timeout_ms=30_000)
            assert reply.status == "ok", reply
            waits_s.append(time.monotonic() - began)

    async with asyncio.TaskGroup() as clients:
        for command in load.commands():
            clients.create_task(client(command))
        await asyncio.sleep(WARM_UP_S)
        assert node.leader == 1, f"n{node.leader} leads"
        waits_s.clear()
        await change()
        await asyncio.sleep(seconds)
        is_over = True
    return max(waits_s)


def run_node(place, addresses, folder, load, seconds, results, *, change, tickets):
    logging.disable(logging.WARNING)  # Each turn ends with lost peers.
    number, path = place + 1, f"{folder}/{place}"
    if number > FOUNDER_COUNT:
        node = multi.Node.from_ticket(tickets.get(), path, machine=Counter())
    else:
        options = {"cluster": "bench", "machine": Counter(), "create": True}
        node = multi.Node(number, addresses[:FOUNDER_COUNT], path, **options)

    async def main():
        async with node:
            if number == 1:
                # A follower that is not yet connected to the leader would replace it at once.
                await asyncio.sleep(CONNECT_S)
                await node.submit(b"0", timeout_ms=30_000)
            if number == 2:
                await until(lambda: node.leader == 1)
                call = partial(change, node, addresses, tickets)
                results.put(await longest_wait_s(node, load, seconds, call))
            await node.serve_forever()

    asyncio.run(main())


def measure_change(change, seconds):
    run = partial(run_node, change=change, tickets=multiprocessing.Queue())
    return measure(run, LOAD, seconds, FOUNDER_COUNT + 1)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--turns", type=int, default=9)
    parser.add_argument("--seconds", type=float, default=1, help="how long to write after a change")
    given = parser.parse_args()
    turns = [
        {name: measure_change(change, given.seconds) for name, change in CHANGES.items()}
        for _ in range(given.turns)
    ]
    print(f"The longest wait of a write in each of {given.turns} turns; the goal is {GOAL_S} s")
    print(f"  {'':<20}{'median':>10}{'worst':>10}")
    for name in CHANGES:
        waits_ms = [turn[name] * 1000 for turn in turns]
        print(f"  {name:<20}{statistics.median(waits_ms):>7,.0f} ms{max(waits_ms):>7,.0f} ms")


if __name__ == "__main__":
    main()
