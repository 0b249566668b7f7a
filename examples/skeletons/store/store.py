"""Skeleton of a replicated key-value store. So far each node answers from its own copy.

Write your protocol in the class Node. The rest is plumbing, which you need not change.
Standard output carries the messages, so debug with `print(..., file=sys.stderr)`.
"""

import json
import math
import os
import random
import select
import sys
import time
from collections import deque
from pathlib import Path

UNAVAILABLE = {"type": "error", "code": 11}
"""The reply to a request that has had no effect, and never will."""


class Node:
    """One node. A restart creates a new one, and only the disk is kept."""

    def __init__(self, io):
        self.io = io
        self.store = Store()

    def on_request(self, request):
        """Handle a client's request. `request["dest"]` is the node that the client asked."""
        self.io.reply(request, self.store.apply(request))


class Store:
    """The state machine. The same requests in the same order give the same replies."""

    def __init__(self):
        self.values = {}

    def apply(self, request):
        """Carry out a read, a write or a cas (compare and set), and return the reply."""
        body = request["body"]
        kind, key = body["type"], body["key"]
        if kind != "write" and key not in self.values:
            return {"type": "error", "code": 20, "text": "no such key"}
        if kind == "read":
            return {"type": "read_ok", "value": self.values[key]}
        if kind == "cas" and self.values[key] != body["from"]:
            return {"type": "error", "code": 22, "text": "the key has another value"}
        self.values[key] = body["to" if kind == "cas" else "value"]
        return {"type": f"{kind}_ok"}


class IO:
    """A node's messages, timers and disk. It calls one method of the node at a time."""

    def __init__(self, name, names, disk, output, clock=time.monotonic, rng=random):
        self.name = name
        self.names = names
        self.disk = disk
        self._output = output
        self._clock = clock
        self._rng = rng
        self._timers = {}
        self._own_messages = deque()

    def send(self, dest, kind, /, **fields):
        """Send a message. If it arrives, `on_<kind>(source, **fields)` is called at `dest`."""
        line = encode({"src": self.name, "dest": dest, "body": {"type": kind, "fields": fields}})
        if dest == self.name:
            self._own_messages.append(line)
        else:
            self._output(line)

    def broadcast(self, kind, /, **fields):
        """Send a message to every node, including this one."""
        for name in self.names:
            self.send(name, kind, **fields)

    def reply(self, request, reply):
        """Answer a client. Any node may do so, and the client ignores a second answer."""
        body = {**reply, "in_reply_to": request["body"]["msg_id"]}
        self._output(encode({"src": self.name, "dest": request["src"], "body": body}))

    def set_timer(self, method, delay_s, max_delay_s=None):
        """Call `method()` once, after a fixed or random delay. This replaces its earlier timer."""
        self._timers[method] = self._clock() + self._rng.uniform(delay_s, max_delay_s or delay_s)

    def deliver(self, node, message):
        """Pass a message to the node's method for it."""
        body = message["body"]
        if message["src"] in self.names:
            getattr(node, f"on_{body['type']}")(message["src"], **body["fields"])
        else:
            node.on_request(message)

    def run_due(self, node):
        """Deliver the node's messages to itself, and call the timers that are due."""
        for _ in range(len(self._own_messages)):
            self.deliver(node, json.loads(self._own_messages.popleft()))
        for method in list(self._timers):
            if self._timers[method] <= self._clock():
                del self._timers[method]
                method()

    def due_at(self):
        """Return the time at which `run_due` next has work."""
        return self._clock() if self._own_messages else min(self._timers.values(), default=math.inf)


class Disk:
    """A file of records, one on each line. `records` are those from before this start."""

    def __init__(self, path):
        self._file = path.open("ab")
        # A crash can cut the last write short. That record was never synced, so drop it.
        complete, newline, _ = path.read_bytes().rpartition(b"\n")
        try:
            self.records = [json.loads(line) for line in complete.splitlines()]
        except ValueError:
            sys.exit(f"{path.absolute()} has a damaged record, so this node must not vote again.")
        self._file.truncate(len(complete + newline))
        os.fsync(self._file)
        # A new file survives a power loss only if its directory is synced too.
        directory = os.open(path.parent, os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)

    def save(self, record, *, sync=True):
        """Append a record. If `sync` is true, return only when all records are on disk."""
        self._file.write(encode(record).encode() + b"\n")
        self._file.flush()
        if sync:
            # On macOS, a store for real data would need F_FULLFSYNC, which is much slower.
            os.fsync(self._file)


def encode(data):
    """Return data as JSON, and refuse data that would come back changed."""
    text = json.dumps(data)
    if json.loads(text) != data:
        raise TypeError(f"JSON would change {data!r}. Use no tuples, and only strings as keys.")
    return text


def main(create_node):
    """Run a node on standard input and output, until the input ends."""
    # A buffered read could take further messages too, and hide them from `select`.
    init = json.loads(sys.stdin.buffer.raw.readline())
    name, names = init["body"]["node_id"], init["body"]["node_ids"]
    io = IO(name, names, Disk(Path("store.log")), lambda line: print(line, flush=True))
    io.reply(init, {"type": "init_ok"})
    node = create_node(io)
    unfinished = b""
    while True:
        wait_s = min(max(io.due_at() - time.monotonic(), 0), 1)
        if select.select([sys.stdin], [], [], wait_s)[0]:
            if not (data := os.read(sys.stdin.fileno(), 4096)):
                return
            *lines, unfinished = (unfinished + data).split(b"\n")
            for line in lines:
                io.deliver(node, json.loads(line))
        io.run_due(node)


if __name__ == "__main__":
    main(Node)
