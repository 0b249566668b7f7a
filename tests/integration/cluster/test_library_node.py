"""``paxos.multi.Node`` on real processes, which are killed while they serve."""

import asyncio
import json
import random
import subprocess
import sys
from contextlib import ExitStack

import pytest

from paxos import multi
from paxos.multi.driver import ReplicaDriver
from tests.support.multi.library_nodes import Jobs, reserved_addresses
from tests.support.thorough import THOROUGH

# Adds jobs without a pause, saves each one that was acknowledged, and prints the first few.
PRODUCER = """
import asyncio, itertools, os, sys

from paxos import multi
from tests.support.multi.library_nodes import Jobs

async def produce(node, name, receipts):
    for count in itertools.count():
        job = f"{name}-{count}".encode()
        if (await node.submit(job)).status == "ok":
            os.write(receipts, job + b"\\n")
            if count < 100:
                print(job, flush=True)

async def main(name, number, path, *addresses):
    options = {"cluster": "test", "checkpoint_slot_count": 20}
    receipts = os.open(f"{path}.receipts", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    async with multi.Node(int(number), addresses, path, machine=Jobs(), **options) as node:
        await asyncio.gather(*(produce(node, f"{name}-{n}", receipts) for n in range(4)))

asyncio.run(asyncio.wait_for(main(*sys.argv[1:]), 120))
"""

# The same work with a command line that never changes. It prints the node's log and "serves".
SUPERVISED = """
import asyncio, itertools, logging, os, sys, uuid

from paxos import multi
from tests.support.multi.library_nodes import Jobs

async def main(number, path, *addresses):
    options = {"cluster": "test", "rejoin": True, "checkpoint_slot_count": 20}
    receipts = os.open(f"{path}.receipts", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    counts = itertools.count(1)
    async with multi.Node(int(number), addresses, path, machine=Jobs(), **options) as node:
        while job := uuid.uuid4().hex.encode():
            if (await node.submit(job)).status == "ok":
                os.write(receipts, job + b"\\n")
                if next(counts) == 5:
                    print("serves", flush=True)

logging.basicConfig(stream=sys.stdout, level=logging.INFO)
asyncio.run(asyncio.wait_for(main(*sys.argv[1:]), 300))
"""


def submit_at_each(nodes, command):
    """Run the nodes together, and return each one's result."""

    async def submit(node):
        async with node:
            reply = await node.submit(command, timeout_ms=120_000)
            await all_done.wait()
            return reply.result

    async def main():
        return await asyncio.gather(*map(submit, nodes))

    all_done = asyncio.Barrier(len(nodes))
    return asyncio.run(main())


def test_kills_lose_no_acknowledged_job_and_repeat_none(root, tmp_path):
    rng, processes = random.Random(1), {}

    def start(node, name):
        arguments = f"{name}n{node}", str(node), tmp_path / f"n{node}", *addresses
        command = sys.executable, "-c", PRODUCER, *arguments
        process = processes[node] = subprocess.Popen(command, cwd=root, stdout=subprocess.PIPE)
        stack.enter_context(process)
        stack.callback(process.kill)

    def kill(node):
        processes[node].kill()
        processes[node].wait()

    with reserved_addresses(3) as addresses, ExitStack() as stack:
        victims = [1, 2, 3]
        for node in victims:
            multi.Disk(tmp_path / f"n{node}", node, 3, cluster="test", create=True).close()
        for turn in range(5):
            for node in victims:
                start(node, f"turn{turn}")
            for node in victims:
                for _ in range(rng.randint(10, 60)):
                    assert processes[node].stdout.readline()
            victims = [[1], [2], [3], [1, 2], [1, 2, 3]][turn]
            for node in victims:
                kill(node)
        nodes = [
            multi.Node(node, addresses, tmp_path / f"n{node}", cluster="test", machine=Jobs())
            for node in victims
        ]
        files = tmp_path.glob("*.receipts")
        acknowledged = {job for file in files for job in file.read_text().split()}
        assert len(acknowledged) >= 80
        for result in submit_at_each(nodes, b"list"):
            jobs = json.loads(result)
            assert acknowledged <= set(jobs)
            assert len(set(jobs)) == len(jobs)


def test_wipes_and_returning_disks_lose_no_acknowledged_job(root, tmp_path):
    rng, processes = random.Random(1), {}
    paths = {node: tmp_path / f"n{node}" for node in (1, 2, 3)}

    def restart(node, path, until=None):
        if node in processes:
            processes[node].kill()
            processes[node].wait()
        command = sys.executable, "-c", SUPERVISED, str(node), path, *addresses
        process = processes[node] = subprocess.Popen(command, cwd=root, stdout=subprocess.PIPE)
        stack.enter_context(process)
        stack.callback(process.kill)
        assert until is None or any(until in line for line in process.stdout)

    with reserved_addresses(3) as addresses:
        with ExitStack() as stack:
            for node, path in paths.items():
                multi.Disk(path, node, 3, cluster="test", create=True).close()
                restart(node, path, b"serves" if node == 3 else None)
            for turn, node in enumerate(rng.choices([1, 2, 3], k=12 if THOROUGH else 1), 1):
                old, paths[node] = paths[node], tmp_path / f"disk{turn}"
                restart(node, paths[node], rng.choice([b"disk is new", b"connected to"]))
                if turn % 2:  # This disk is lost too, during its admission.
                    old, paths[node] = paths[node], tmp_path / f"disk{turn}-again"
                restart(node, paths[node], b"serves")
                restart(node, old, b"another disk has replaced")
                restart(node, paths[node], b"serves")
        nodes = [
            multi.Node(node, addresses, path, cluster="test", machine=Jobs())
            for node, path in paths.items()
        ]
        files = tmp_path.glob("*.receipts")
        acknowledged = {job for file in files for job in file.read_text().split()}
        assert len(acknowledged) >= 15
        for result in submit_at_each(nodes, b"list"):
            jobs = json.loads(result)
            assert acknowledged <= set(jobs)
            assert len(set(jobs)) == len(jobs)


def test_state_above_the_default_limit_reaches_a_node_that_was_down(tmp_path):
    class Large(Jobs):
        def snapshot(self):
            return super().snapshot().ljust(limit_bytes if self.jobs else 0, b"\xff")

        def restore(self, data):
            sizes.append(len(data))
            super().restore(data.rstrip(b"\xff"))

    def nodes(*numbers):
        options = {"snapshot_limit_bytes": limit_bytes, "checkpoint_slot_count": 1}
        return [
            multi.Node(n, addresses, tmp_path / f"n{n}", cluster="test", machine=Large(), **options)
            for n in numbers
        ]

    limit_bytes, sizes = 20 << 20, []
    for node in (1, 2, 3):
        multi.Disk(tmp_path / f"n{node}", node, 3, cluster="test", create=True).close()
    with reserved_addresses(3) as addresses:
        for _ in range(2):
            assert submit_at_each(nodes(1, 2), b"job") == [b"added"] * 2
        sizes.clear()
        assert submit_at_each(nodes(2, 3), b"count") == [b"4"] * 2
    assert sizes.count(limit_bytes) >= 2, "n2 reads its disk, and n3 gets n2's snapshot"


def test_largest_snapshot_of_the_store_reaches_a_node_that_was_down(tmp_path, monkeypatch):
    def node(number):
        path = tmp_path / f"n{number}"
        options = {"cluster": "test", "create": not path.exists(), "checkpoint_slot_count": 50}
        return multi.Node(number, addresses, path, **options)

    async def main():
        async with node(1) as n1, node(2):
            replies = [await n1.put(f"k{n}", value, timeout_ms=120_000) for n in range(200)]
        assert replies[-1].status == "failed", "the store is full"
        async with node(2), node(3) as n3:
            monkeypatch.setattr(ReplicaDriver, "receive", measured)
            assert (await n3.get("k0", timeout_ms=120_000)).value == value

    def measured(replica, now_ms, message):
        sizes.append(len(message))
        receive(replica, now_ms, message)

    receive, sizes = ReplicaDriver.receive, []
    value = '"' * 32 * 1024  # Each layer of JSON doubles a quote.
    with reserved_addresses(3) as addresses:
        asyncio.run(main())
    assert max(sizes) == pytest.approx(8 << 20, rel=0.02), "the store is not escaped again"
    assert max(sizes) <= multi.Replica(1, 3, [], cluster="paxos").max_message_bytes == 22 << 20
