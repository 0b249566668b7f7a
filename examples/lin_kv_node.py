"""A replicated store for Maelstrom's lin-kv workload, around the lab's Multi-Paxos core.

    paxos-lab try --kv -- python examples/lin_kv_node.py
    paxos-lab try --kv -- python examples/lin_kv_node.py --variant leader-reads-alone

Run it with the Python in which Paxos Lab is installed. It reads one JSON message per line from
stdin, writes its own to stdout, and keeps its state below the working directory. The core does no
I/O: it turns each input into a list of effects, which this program carries out in order.
It imports private modules of the lab, so use it with the release that it came with.
"""

import argparse
import dataclasses
import json
import os
import random
import select
import sys
import time
from collections import deque
from pathlib import Path

from paxos._multi import effects
from paxos._multi.calls import CallRefused, Calls
from paxos._multi.commands import Command, Status
from paxos._multi.context import Context
from paxos._multi.data import InvalidCommand
from paxos._multi.messages import KINDS
from paxos._multi.records import Checkpoint, recover
from paxos._multi.replica import Replica
from paxos.protocol import Ballot, Proposal
from paxos.storage import NotFormatted, format_directory, open_storage
from paxos.variants._multi import VARIANTS

# Maelstrom's error codes. Only CRASH leaves open whether the request took effect.
NOT_SUPPORTED, UNAVAILABLE, MALFORMED, CRASH, NO_KEY, MISMATCH = 10, 11, 12, 13, 20, 22
TYPES = {kind.__name__: kind for kind in (*KINDS, Ballot, Proposal, Command)}


def encode(item):
    """Convert a message of the core to JSON data."""
    if isinstance(item, Command):
        return {"type": "Command", **item.fields()}
    if dataclasses.is_dataclass(item):
        fields = {one.name: encode(getattr(item, one.name)) for one in dataclasses.fields(item)}
        return {"type": type(item).__name__, **fields}
    return [encode(one) for one in item] if isinstance(item, tuple) else item


def decode(item):
    if isinstance(item, dict):
        return TYPES[item["type"]](**{k: decode(v) for k, v in item.items() if k != "type"})
    return tuple(decode(one) for one in item) if isinstance(item, list) else item


def command_of(body):
    """Convert a request. The store holds text, so keys and values are stored as JSON."""
    text = {name: json.dumps(value, sort_keys=True) for name, value in body.items()}
    if body["type"] == "read":
        return Command("", 0, "get", text["key"])
    if body["type"] == "write":
        return Command("", 0, "put", text["key"], text["value"])
    return Command("", 0, "cas", text["key"], text["to"], compare="value", expected=text["from"])


def answer_of(kind, result):
    if result.status not in {Status.OK, Status.MISMATCH}:
        return error(CRASH, result.status)
    if kind != "write" and not result.found:
        return error(NO_KEY, "no such key")
    if result.status is Status.MISMATCH:
        return error(MISMATCH, "the key has another value")
    if kind == "read":
        return {"type": "read_ok", "value": json.loads(result.entry.value)}
    return {"type": f"{kind}_ok"}


def error(code, text):
    return {"type": "error", "code": code, "text": text}


def send(src, dest, body):
    sys.stdout.write(json.dumps({"src": src, "dest": dest, "body": body}) + "\n")
    sys.stdout.flush()


def reply(request, body):
    send(request["dest"], request["src"], body | {"in_reply_to": request["body"]["msg_id"]})


def fsync(path):
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


class Files:
    """The file operations that paxos.storage needs."""

    def __init__(self, folder):
        self.folder = folder
        folder.mkdir(exist_ok=True)
        fsync(folder.parent)

    def names(self):
        return [path.name for path in self.folder.iterdir()]

    def read(self, name):
        return (self.folder / name).read_bytes()

    def write(self, name, offset, data):
        descriptor = os.open(self.folder / name, os.O_WRONLY | os.O_CREAT, 0o644)
        while data:
            count = os.pwrite(descriptor, data, offset)
            data, offset = data[count:], offset + count
        os.close(descriptor)

    def rename(self, old, new):
        (self.folder / old).replace(self.folder / new)

    def remove(self, name):
        (self.folder / name).unlink()

    def sync(self, name):
        fsync(self.folder / name)

    def sync_directory(self):
        fsync(self.folder)


def open_disk(name, node_id, members):
    files = Files(Path(f"paxos-{name}").absolute())
    try:
        return open_storage(files, "lin-kv", node_id, members, protocol="multi")
    except NotFormatted:
        # The protocol has no separate step that creates a cluster. A real node must not do this,
        # because it would mistake a lost disk for a new one.
        format_directory(files, "lin-kv", node_id, members, protocol="multi")
        return open_storage(files, "lin-kv", node_id, members, protocol="multi")


class Node:
    def __init__(self, replica_class, name, names):
        self.name = name
        self.names = dict(enumerate(sorted(names), 1))
        self.ids = {name: node_id for node_id, name in self.names.items()}
        node_id, members = self.ids[name], tuple(self.names)
        self.storage, disk = open_disk(name, node_id, members)
        context = Context(node_id, members, disk=disk.disk)
        self.replica = replica_class(context, recover(disk.checkpoint, disk.instances))
        self.calls = Calls(f"n{node_id}", disk.disk, disk.incarnation)
        self.deadlines = {}
        # There are no connections that could break, so every peer always counts as reachable.
        self.peers = context.peers
        self.inputs = deque(effects.LinkChanged(peer, is_up=True) for peer in self.peers)

    def receive(self, message):
        body = message["body"]
        if message["src"] in self.ids:
            self.inputs.append(effects.Received(self.ids[message["src"]], decode(body)))
        elif body["type"] not in {"read", "write", "cas"}:
            reply(message, error(NOT_SUPPORTED, f"unknown request {body['type']}"))
        else:
            try:
                command = self.calls.open(command_of(body), message, votes=True)
                self.inputs.append(effects.Requested((command,)))
            except CallRefused as refusal:
                reply(message, error(UNAVAILABLE, str(refusal)))
            except (InvalidCommand, KeyError) as mistake:
                reply(message, error(MALFORMED, repr(mistake)))

    def work(self):
        """Handle all inputs and expired timers. Return the seconds until the next timer, if any."""
        while True:
            while self.inputs:
                for effect in self.replica.step(self.inputs.popleft()):
                    self.carry_out(effect)
            if not self.deadlines:
                return None
            timer = min(self.deadlines, key=self.deadlines.get)
            if (wait_s := self.deadlines[timer] - time.monotonic()) > 0:
                return wait_s
            del self.deadlines[timer]
            self.inputs.append(effects.TimerFired(timer, self.peers))

    def carry_out(self, effect):
        match effect:
            case effects.Persist(Checkpoint() as checkpoint):
                self.storage.checkpoint(checkpoint)
            case effects.Persist(record):
                self.storage.append([record])
                self.storage.sync()  # Before the messages that follow, which rely on the record.
            case effects.Send(to, message) if self.names[to] == self.name:
                self.inputs.append(effects.Received(to, message))
            case effects.Send(to, message):
                send(self.name, self.names[to], encode(message))
            case effects.SetTimer(timer, least_ms, most_ms):
                self.deadlines[timer] = time.monotonic() + random.uniform(least_ms, most_ms) / 1000
            case effects.Answer(_, results):
                for name, result in results:
                    for request in self.calls.close(name):
                        reply(request, answer_of(request["body"]["type"], result))


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--variant", choices=VARIANTS, metavar="NAME", help="run a broken variant")
    variant = parser.parse_args().variant
    replica_class = VARIANTS[variant].replica if variant else Replica
    node, rest = None, b""
    while True:
        if not select.select([sys.stdin], [], [], node.work() if node else None)[0]:
            continue
        if not (data := os.read(sys.stdin.fileno(), 1 << 16)):
            return
        *lines, rest = (rest + data).split(b"\n")
        for message in map(json.loads, lines):
            body = message["body"]
            if body["type"] == "init":
                node = Node(replica_class, body["node_id"], body["node_ids"])
                reply(message, {"type": "init_ok"})
            elif node:
                node.receive(message)


if __name__ == "__main__":
    main()
