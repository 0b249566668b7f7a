"""The bank of "Paxos Made Simple" (section 3), replicated with paxos.multi.

    python examples/bank.py

Run it with the Python in which Paxos Lab is installed. It starts three processes with disks in a
temporary directory, kills the leader during transfers, restarts it, and checks every balance.
"""

import asyncio
import json
import multiprocessing
import random
import socket
import tempfile
import time
import uuid
from contextlib import closing, suppress

from paxos import multi

NODES, OPENING_BALANCES = (1, 2, 3), {"alice": 100, "bob": 100, "carol": 100}
TELLER_COUNT, TRANSFERS_PER_TELLER = 6, 50
MAX_BUFFER_BYTES = 32 << 20  # One message can hold a whole snapshot.


class Bank:
    def __init__(self):
        self.balances, self.last_transfers = dict(OPENING_BALANCES), {}

    def apply(self, command):
        # Errors are results, because an exception would stop every replica that gets this far.
        with suppress(ValueError):
            match command.decode().split():
                case ["balance", account] if account in self.balances:
                    return b"%d" % self.balances[account]
                case ["transfer", teller, number, source, target, amount]:
                    return self.once(teller, int(number), source, target, int(amount)).encode()
        return b"error: invalid command"

    def once(self, teller, number, *transfer):
        # A teller that got no result submits its transfer again, which is a new command. The
        # transfer's ID, a teller and a rising number, keeps the bank from paying twice.
        last_number, result = self.last_transfers.get(teller, (-1, "error: invalid number"))
        if number > last_number:
            result = self.transfer(*transfer)
            self.last_transfers[teller] = number, result
        return result if number >= last_number else "error: outdated number"

    def transfer(self, source, target, amount):
        if amount <= 0 or not {source, target} <= self.balances.keys():
            return "error: invalid account or amount"
        if self.balances[source] < amount:
            return "error: insufficient funds"
        self.balances[source] -= amount
        self.balances[target] += amount
        return "paid"

    def snapshot(self):
        return json.dumps([self.balances, self.last_transfers]).encode()

    def restore(self, data):
        self.balances, self.last_transfers = json.loads(data)


def now_ms():
    return time.monotonic() * 1000


def send(writer, data):
    if not writer.is_closing() and writer.transport.get_write_buffer_size() < MAX_BUFFER_BYTES:
        writer.write(len(data).to_bytes(4) + data)


async def receive(reader):
    if (size := int.from_bytes(await reader.readexactly(4))) > MAX_BUFFER_BYTES:
        raise ValueError(f"a message of {size} bytes is too large")
    return await reader.readexactly(size)


async def serve(replica, disk, listener, peer_addresses):
    peers, clients, has_input = {}, {}, asyncio.Event()

    async def read(reader, writer):
        with closing(writer), suppress(OSError, EOFError, ValueError):
            while data := await receive(reader):
                has_input.set()
                if data.startswith(b"P"):  # P marks a peer's message, and C a client's command.
                    replica.receive(now_ms(), data[1:])
                else:
                    clients[replica.submit(now_ms(), data[1:])] = writer

    async def connect(peer):
        while True:
            with suppress(OSError):
                reader, peers[peer] = await asyncio.open_connection(*peer_addresses[peer])
                await read(reader, peers[peer])  # Returns when the connection ends.
            await asyncio.sleep(0.1)

    async with asyncio.TaskGroup() as tasks:
        await asyncio.start_server(read, sock=listener)
        for peer in peer_addresses:
            tasks.create_task(connect(peer))
        while multiprocessing.parent_process().is_alive():
            with suppress(TimeoutError):
                await asyncio.wait_for(has_input.wait(), 0.02)
            has_input.clear()
            replica.tick(now_ms())
            disk.sync(write := replica.to_sync())
            output = replica.synced(write)
            for peer, message in output.messages:
                if peer in peers:  # Otherwise the message is lost, which Paxos tolerates.
                    send(peers[peer], b"P" + message)
            for reply in output.replies:
                answer = [None if reply.result is None else reply.result.decode(), replica.leader]
                send(clients.pop(reply.request), json.dumps(answer).encode())
        raise SystemExit


def run_node(node, folder, cluster, listener, addresses):
    with multi.Disk(f"{folder}/n{node}", node, len(NODES), cluster=cluster) as disk:
        replica = multi.Replica(node, len(NODES), disk.records, cluster=cluster, machine=Bank())
        asyncio.run(serve(replica, disk, listener, {n: addresses[n] for n in NODES if n != node}))


async def call(addresses, command):
    """Submit a command until it has a result. Return that, and the leader that the node knows."""
    for _ in range(30):
        with suppress(OSError, EOFError):
            reader, writer = await asyncio.open_connection(*addresses[0])
            with closing(writer):
                send(writer, b"C" + command.encode())
                result, leader = json.loads(await asyncio.wait_for(receive(reader), 2))
            if result is not None:
                return result, leader
        addresses.append(addresses.pop(0))
    raise SystemExit(f"no node answered {command!r}")


async def main(folder):
    # With a fresh name, a disk or a node of an earlier cluster cannot join this one.
    cluster = f"bank-{uuid.uuid4().hex}"
    listeners = {node: socket.create_server(("127.0.0.1", 0)) for node in NODES}
    addresses = {node: listener.getsockname() for node, listener in listeners.items()}
    processes, results, killed, expected = {}, [], [], dict(OPENING_BALANCES)

    def start(node):
        arguments = node, folder, cluster, listeners[node], addresses
        processes[node] = multiprocessing.Process(target=run_node, args=arguments)
        processes[node].start()

    async def run_teller(teller):
        route = random.sample(list(addresses.values()), len(NODES))
        for number in range(TRANSFERS_PER_TELLER):
            (source, target), amount = random.sample(list(expected), 2), random.randint(1, 60)
            command = f"transfer t{teller} {number} {source} {target} {amount}"
            result, leader = await call(route, command)
            results.append(result)
            if result == "paid":
                expected[source] -= amount
                expected[target] += amount
            if len(results) >= 100 and leader and not killed:
                processes[leader].kill()
                killed.append(leader)
                print(f"Killed the leader, n{leader}, after {len(results)} transfers")

    try:
        for node in NODES:
            multi.Disk(f"{folder}/n{node}", node, len(NODES), cluster=cluster, create=True).close()
            start(node)
        await asyncio.gather(*map(run_teller, range(TELLER_COUNT)))
        paid, refused = results.count("paid"), results.count("error: insufficient funds")
        print(f"{len(results)} transfers: {paid} paid, {refused} refused for insufficient funds")
        processes[killed[0]].join()
        start(killed[0])
        print(f"Restarted n{killed[0]} from its disk")
        for node, address in addresses.items():
            found = {name: int((await call([address], f"balance {name}"))[0]) for name in expected}
            print(f"n{node}: {json.dumps(found)}")
            if found != expected:
                raise SystemExit(f"Wrong balances: the tellers expect {expected}")
        print("Every balance matches the tellers' receipts")
    finally:
        for process in processes.values():
            process.kill()
            process.join()


if __name__ == "__main__":
    multiprocessing.set_start_method("spawn")
    with tempfile.TemporaryDirectory() as temporary:
        asyncio.run(main(temporary))
