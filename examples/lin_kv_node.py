"""A replicated store for Maelstrom's lin-kv workload, built on paxos.multi.

    paxos-lab try --kv -- python examples/lin_kv_node.py
    paxos-lab try --kv -- python examples/lin_kv_node.py --variant leader-reads-alone

Run it with the Python in which Paxos Lab is installed. It reads one JSON message per line from
stdin, writes its own to stdout, and keeps its state below the working directory. The replica does
no I/O: this program gives it requests, messages and the time, syncs its records, and then sends.
"""

import argparse
import json
import os
import select
import sys
import time

from paxos import multi
from paxos.storage import NotFormatted

# Maelstrom's error codes. Only CRASH leaves open whether the request took effect.
NOT_SUPPORTED = 10
UNAVAILABLE = 11
MALFORMED = 12
CRASH = 13
NO_KEY = 20
MISMATCH = 22
# Far below the default, so that a short test reaches checkpoints and snapshots.
CHECKPOINT_SLOT_COUNT = 10


def now_ms():
    return time.monotonic() * 1000


def answer_of(kind, result):
    if result.status in {"failed", "unknown"}:
        return error(UNAVAILABLE if result.status == "failed" else CRASH, result.reason)
    if kind != "write" and not result.found:
        return error(NO_KEY, "no such key")
    if result.status == "mismatch":
        return error(MISMATCH, "the key has another value")
    if kind == "read":
        return {"type": "read_ok", "value": json.loads(result.value)}
    return {"type": f"{kind}_ok"}


def error(code, text):
    return {"type": "error", "code": code, "text": text}


def send(src, dest, body):
    sys.stdout.write(json.dumps({"src": src, "dest": dest, "body": body}) + "\n")
    sys.stdout.flush()


def reply(request, body):
    send(request["dest"], request["src"], body | {"in_reply_to": request["body"]["msg_id"]})


class Node:
    def __init__(self, name, names, variant, cluster="lin-kv"):
        self.name = name
        self.names = sorted(names)
        self.requests = {}
        node = self.names.index(name) + 1
        count = len(names)
        try:
            self.disk = multi.Disk(f"paxos-{name}", node, count, cluster=cluster)
        except NotFormatted:
            # Maelstrom has no separate step that creates a cluster, and never loses a disk. A real
            # node must not do this, because it would mistake a lost disk for a new one.
            self.disk = multi.Disk(f"paxos-{name}", node, count, cluster=cluster, create=True)
        self.replica = multi.Replica(
            node,
            count,
            self.disk.records,
            cluster=cluster,
            variant=variant,
            checkpoint_slot_count=CHECKPOINT_SLOT_COUNT,
        )

    def receive(self, message):
        body = message["body"]
        if message["src"] in self.names:
            self.replica.receive(now_ms(), body["data"].encode("latin-1"))
        elif body["type"] not in {"read", "write", "cas"}:
            reply(message, error(NOT_SUPPORTED, f"unknown request {body['type']}"))
        else:
            try:
                self.requests[self.submit(body)] = message
            except (ValueError, KeyError) as mistake:
                reply(message, error(MALFORMED, repr(mistake)))

    def submit(self, body):
        """Start a request. The store holds text, so keys and values are stored as JSON."""
        text = {name: json.dumps(value, sort_keys=True) for name, value in body.items()}
        if body["type"] == "read":
            return self.replica.get(now_ms(), text["key"])
        if body["type"] == "write":
            return self.replica.put(now_ms(), text["key"], text["value"])
        return self.replica.cas(now_ms(), text["key"], text["from"], text["to"])

    def work(self):
        """Fire timers, sync, and then send. Return the seconds until the next timer, if any."""
        self.replica.tick(now_ms())
        write = self.replica.to_sync()
        self.disk.sync(write)
        output = self.replica.synced(write)
        for peer, data in output.messages:
            # JSON has no bytes, and Latin-1 maps each byte to one character.
            send(self.name, self.names[peer - 1], {"type": "paxos", "data": data.decode("latin-1")})
        for result in output.replies:
            request = self.requests.pop(result.request)
            reply(request, answer_of(request["body"]["type"], result))
        due_ms = self.replica.next_tick_ms
        return None if due_ms is None else max(0, due_ms - now_ms()) / 1000


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument(
        "--variant", choices=multi.VARIANTS, metavar="NAME", help="run a broken variant"
    )
    # The default is safe only if all nodes start in new directories, as under `paxos-lab try`.
    parser.add_argument(
        "--cluster",
        default="lin-kv",
        metavar="NAME",
        help="a fresh name for each new cluster, so that an old directory cannot overwrite its data",
    )
    options = parser.parse_args()
    node = None
    rest = b""
    while True:
        if not select.select([sys.stdin], [], [], node.work() if node else None)[0]:
            continue
        if not (data := os.read(sys.stdin.fileno(), 1 << 16)):
            return
        *lines, rest = (rest + data).split(b"\n")
        for message in map(json.loads, lines):
            body = message["body"]
            if body["type"] == "init":
                node = Node(body["node_id"], body["node_ids"], options.variant, options.cluster)
                reply(message, {"type": "init_ok"})
            elif node:
                node.receive(message)


if __name__ == "__main__":
    main()
