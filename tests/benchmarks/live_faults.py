"""Random faults on a live Multi-Paxos cluster whose log has many parts.

``python -m tests.benchmarks.live_faults --faults 500`` covers what ``paxos-lab fuzz`` does not: the
daemon, the live checker, and leases and watches that span parts. It fails unless every part is
checked completely and passes. The logs stay in the printed directory.
"""

# ruff: noqa: T201

import argparse
import contextlib
import json
import os
import sys
import tempfile
import threading
import time
from collections import Counter
from pathlib import Path

import grpc

from node.multi.etcd_api import kv_names
from node.wire.kv_streams_pb2 import LeaseId
from orchestrator.admin.live_client import run_owners
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.real_fuzz.api_calls import start_call
from orchestrator.verification.real_fuzz.api_requests import RecentReplies, RequestGenerator
from orchestrator.verification.real_fuzz.draw import Mix
from paxos.multi_protocol.limits import MAX_MESSAGE_BYTES
from paxos.rng import Rng
from tests.support.multi.streams import Client
from tests.support.terminal import terminal_in

NODES = ("n1", "n2", "n3")
REPAIRS = {"kill": "start", "power_loss": "start", "pause": "resume"}


class Load:
    """Short requests, a watch of all keys, and a lease that is renewed for the whole run."""

    def __init__(self, port_base):
        self.port_base, self.done = port_base, threading.Event()
        self.problems, self.revision, self.lease = [], 1, 0
        self.seen = RecentReplies()

    def repeat(self, work, rng):
        while not self.done.wait(0.05):
            address = f"127.0.0.1:{self.port_base + rng.between(1, len(NODES))}"
            with contextlib.suppress(grpc.RpcError, StopIteration), Client(address) as client:
                work(client, rng)

    def request(self, client, rng):
        draw = RequestGenerator(rng, Mix(), self.seen, MAX_MESSAGE_BYTES)
        method, requests = rng.among((draw.write, draw.write, draw.lease))()
        if method != kv_names.LEASE_REVOKE or requests[0].id != self.lease:
            for reply in start_call(client.channel, method, requests, timeout=0.5):
                self.seen.add(reply)

    def watch(self, client, _rng):
        stream = client.watch(b"\0", range_end=b"\0", start_revision=self.revision + 1)
        while not (reply := stream.read()).canceled:
            for revision in dict.fromkeys(event.kv.mod_revision for event in reply.events):
                if revision != self.revision + 1:
                    self.problems.append(f"a watch got revision {revision} after {self.revision}")
                self.revision = revision
        self.revision = reply.compact_revision - 1

    def renew(self, client, _rng):
        self.lease = self.lease or client.grant(20)
        stream = client.renewals()
        while stream.ask(LeaseId(id=self.lease)).ttl > 0 and not self.done.wait(2):
            pass
        self.lease = 0


def inject(daemon, rng, count):
    """Inject and repair faults, up to three at a time, and return their numbers by kind."""

    def order(verb, node):
        answer = daemon.ask("/terminal/order", {verb: node})
        assert answer["ok"], (verb, node, answer["sentence"])

    faults = Counter()
    while faults.total() < count:
        if rng.percent(4):
            order("replace", rng.among(NODES))
            faults["replace"] += 1
        active = {
            rng.among(NODES): rng.among([*REPAIRS, "isolate"]) for _ in range(rng.between(1, 4))
        }
        for node, verb in active.items():
            order(verb, node)
        faults.update(active.values())
        # A few faults last long enough for leases to expire and for nodes to count as cut off.
        time.sleep(6 if rng.percent(3) else rng.between(0, 400) / 1000)
        for node, verb in active.items():
            if verb in REPAIRS:
                order(REPAIRS[verb], node)
        if "isolate" in active.values():
            order("heal", "all")
        time.sleep(rng.between(0, 400) / 1000)
    return faults


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--faults", type=int, default=500)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--part-events", default="10000")
    given = parser.parse_args()
    os.environ["PAXOS_LAB_PART_EVENTS"] = given.part_events
    home, rng = Path(tempfile.mkdtemp(prefix="live-faults-")), Rng(given.seed)
    print(home, flush=True)
    with terminal_in(home) as terminal:
        terminal.done(f"up --world local --nodes {len(NODES)} --protocol multi")
        [daemon], load = run_owners(LabPaths(home)), Load(terminal.port_base)
        for work in (load.watch, load.renew, *[load.request] * 4):
            arguments = work, Rng(rng.word())
            threading.Thread(target=load.repeat, args=arguments, daemon=True).start()
        faults = inject(daemon, rng, given.faults)
        load.done.set()
        print(*(down := terminal.begin("down")).communicate())
    for part in sorted(home.glob("logs/*-live*")):
        verdict = json.loads((part / "verdict.json").read_bytes())
        if verdict["verdict"] != "ok" or verdict["not_checked"]:
            load.problems.append(f"{part.name}: {verdict['verdict']} {verdict['not_checked']}")
    print(f"{faults.total():,} faults: {dict(faults)}", *load.problems, sep="\n")
    sys.exit(bool(down.returncode or load.problems))


if __name__ == "__main__":
    main()
