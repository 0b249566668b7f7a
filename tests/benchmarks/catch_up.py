"""Benchmark of a node that catches up on many missed decisions. Run it manually.

``python -m tests.benchmarks.catch_up [--decisions N] [CASE…]``. n1 and n2 decide while n3 is
away. Then n3 returns, while one client keeps proposing at the other nodes in turn.
"""

import argparse
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import count, cycle
from pathlib import Path
from statistics import median

import grpc

from node.wire import control_pb2, paxos_pb2
from tests.support.node_cluster import UNHURRIED, cluster

CASES = {
    "down": "n3 is killed, and restarts",
    "partition": "n3 is cut off, and the partition heals",
    "paused": "n3 is paused, and resumes",
    "proposer-restarted": "as 'down', and n1 restarts before n3 does",
    "proposer-gone": "as 'down', and n1 is killed before n3 restarts",
}
CLIENT_COUNT = 12
CALM_COUNT = 200
CLIENT_TIMEOUT_MS = 2_000
LIMIT_S = 900


class Process:
    """A node with the default settings. It logs to a file, which costs the client no time."""

    def __init__(self, node):
        self.node = node
        self.log = node.state_dir.with_suffix(".jsonl")
        self.paxos = node.paxos
        self.process = None

    def start(self):
        """Start the node, and wait until it serves."""
        settings = {k: v for k, v in self.node.environment.items() if k not in UNHURRIED}
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [sys.executable, "-m", "node", "serve"], env=os.environ | settings, stdout=log
            )
        self.paxos.Status(paxos_pb2.StatusRequest(instance=1), timeout=120, wait_for_ready=True)

    def kill(self):
        """Kill the node if it was started."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def propose(self, instance, timeout_ms=CLIENT_TIMEOUT_MS):
        """Return the latency in ms, or ``None`` if the request failed."""
        request = paxos_pb2.ProposeRequest(instance=instance, value=b"v", timeout_ms=timeout_ms)
        began = time.monotonic()
        try:
            reply = self.paxos.Propose(request, timeout=timeout_ms / 1000 + 3)
        except grpc.RpcError:
            return None
        return (time.monotonic() - began) * 1000 if reply.yours else None

    def instances(self, event, **fields):
        """Yield the instance of each matching event so far, and ``None`` at the log's end."""
        with self.log.open("rb") as log:
            rest = b""
            while True:
                *rows, rest = (rest + (data := log.read(1 << 20))).split(b"\n")
                for line in (json.loads(row) for row in rows if f'"{event}"'.encode() in row):
                    if fields.items() <= line.items():
                        yield line["instance"]
                if not data:
                    yield None


def set_partition(nodes, *, is_cut):
    """Cut n3 off in both directions, or heal the partition."""
    cut = control_pb2.GateRule.CUT
    rules = [
        control_pb2.GateRule(name="to n3", action=cut, to=3),
        control_pb2.GateRule(name="from n3", action=cut, source=3),
    ]
    for one in nodes:
        one.node.gate(*(rules if is_cut else ()))


def measure(case, decision_count, n1, n2, n3):
    """Run one case, print its figures and return whether they meet the targets."""
    nodes = n1, n2, n3
    for one in nodes:
        one.start()
    numbers, serving = count(decision_count + 1), [n2] if case == "proposer-gone" else [n1, n2]
    for one in serving:
        one.propose(next(numbers), 60_000)
    calm_ms = [serving[i % len(serving)].propose(next(numbers)) for i in range(CALM_COUNT)]

    if case == "partition":
        set_partition(nodes, is_cut=True)
    elif case == "paused":
        n3.process.send_signal(signal.SIGSTOP)
    else:
        n3.kill()
    missed, began = range(1, decision_count + 1), time.monotonic()
    with ThreadPoolExecutor(CLIENT_COUNT) as pool:
        assert all(pool.map(lambda number: n1.propose(number, 60_000), missed)), "not all decided"
    decide_s = time.monotonic() - began

    if case.startswith("proposer"):
        n1.kill()
    if case == "proposer-restarted":
        n1.start()
    began = time.monotonic()
    if case == "partition":
        set_partition(nodes, is_cut=False)
    elif case == "paused":
        n3.process.send_signal(signal.SIGCONT)
    else:
        n3.start()
    unlearned, learned, during_ms = set(missed), n3.instances("value_learned"), []
    for one in cycle(serving):
        during_ms.append(one.propose(next(numbers)))
        unlearned.difference_update(iter(learned.__next__, None))
        if not unlearned or time.monotonic() - began > LIMIT_S:
            break
    catch_up_s = time.monotonic() - began
    # n1 goes on until n3 has acknowledged each of its Learns, and those sends count too.
    if not case.startswith("proposer"):
        unconfirmed, confirmed = set(missed), n1.instances("learned_received", source="n3")
        while unconfirmed and time.monotonic() - began < LIMIT_S:
            during_ms.append(serving[len(during_ms) % 2].propose(next(numbers)))
            unconfirmed.difference_update(iter(confirmed.__next__, None))
    quiet_s = time.monotonic() - began

    sends = Counter()
    for one in (n1, n2):
        sends.update(iter(one.instances("learn_sent", to="n3").__next__, None))
    most = max(sends[number] for number in missed)
    calm, during = (median(filter(None, all_ms)) for all_ms in (calm_ms, during_ms))
    failed = during_ms.count(None)
    sys.stdout.write(
        f"{case}: {CASES[case]}; {decision_count:,} decisions\n"
        f"  time to decide        {decide_s:.1f} s\n"
        f"  time to catch up      {catch_up_s:.1f} s (all acknowledged after {quiet_s:.1f} s)\n"
        f"  ratio                 {catch_up_s / decide_s:.2f} (target: at most 1)\n"
        f"  client failures       {failed} of {len(during_ms)} (target: 0)\n"
        f"  p50 calm, during      {calm:.1f} ms, {during:.1f} ms\n"
        f"  p50 ratio             {during / calm:.2f} (target: at most 3)\n"
        f"  most sends per value  {most} (target: at most 3)\n"
    )
    sys.stdout.flush()
    return catch_up_s <= decide_s and not failed and during <= 3 * calm and most <= 3


def main():
    """Run the cases. Exit with 1 if one misses a target."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--decisions", type=int, default=20_000, help="default: 20000")
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"{', '.join(CASES)}; or all")
    options = parser.parse_args()
    cases = list(CASES) if options.cases == ["all"] else options.cases or ["down"]
    if options.decisions < 1 or not set(cases) <= set(CASES):
        parser.error(f"give at least one decision, and cases from: {', '.join(CASES)}")
    met = []
    for case in cases:
        with tempfile.TemporaryDirectory() as folder, cluster(Path(folder)) as made:
            nodes = [Process(node) for node in made.nodes.values()]
            try:
                met.append(measure(case, options.decisions, *nodes))
            finally:
                for one in nodes:
                    one.kill()
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
