"""`try --kv` in virtual time: the real parts, with nodes in this process instead of programs."""

import json
import math
import random
import time
from types import SimpleNamespace

import pytest

from orchestrator.trial import runner
from orchestrator.trial.kv import cluster, part_run, parts, saving, schedule, waits
from orchestrator.trial.kv.protocol import Reader
from orchestrator.trial.kv.results import StoreReport
from tests.support.trial import multi_paxos, raft

START_S = 0.08
STEP_S = 0.001
PROTOCOLS = {"raft": (raft, raft.Raft), "multi-paxos": (multi_paxos, multi_paxos.MultiPaxos)}


class Clock:
    """Stands in for the modules `time` and `select`."""

    strftime, gmtime = time.strftime, time.gmtime

    def __init__(self):
        self.now = 0.0

    def monotonic(self):
        return self.now

    def monotonic_ns(self):
        # Every reading differs, as on a real clock.
        self.now += 1e-8
        return round(self.now * 1e9)

    def select(self, nodes, _writers, _errors, wait_s):
        """Advance to the next step of any node, and return the nodes that take a step then."""
        self.now = max(self.now, min([self.now + wait_s, *(node.due for node in nodes)]))
        return [node for node in nodes if node.due <= self.now], [], []


class VirtualNode:
    """Stands in for a node and its process. Each step takes about a millisecond."""

    stderr, has_read = b"", True

    def __init__(self, name, numbers, clock, rng, create):
        self.name, self.clock, self.rng, self.create = name, clock, rng, create
        self.process = self.stdout = self.state_dir = self
        self.reader = Reader(numbers)
        self.records, self.synced_count, self.durable_count = [], 0, 0
        self.kill()

    def start(self, init, **_):
        self.is_running, self.inbox = True, [init]
        self.input_due = self.clock.now + START_S
        self.synced_count = self.durable_count = len(self.records)

    def kill(self):
        self.is_running = self.is_ready = self.is_paused = False
        self.core, self.inbox, self.input_due = None, [], math.inf

    def send(self, line):
        if self.is_running:
            self.inbox.append(line)
            if self.input_due == math.inf:
                self.input_due = self.clock.now + STEP_S * self.rng.uniform(0.5, 1.5)

    @property
    def due(self):
        if self.is_paused:
            return math.inf
        return min(self.input_due, self.core.due if self.core else math.inf)

    def receive(self):
        now, inbox = self.clock.now, self.inbox
        self.inbox, self.input_due = [], math.inf
        for message in map(json.loads, inbox):
            body = message["body"]
            if body["type"] == "init":
                self.core = self.create(self.name, body["node_ids"], self.records, now, self.rng)
                self.core.send("c0", "init_ok", in_reply_to=body["msg_id"])
            else:
                self.core.receive(now, message)
        self.core.tick(now)
        self.records += self.core.unsaved
        if self.core.needs_sync:
            self.synced_count = len(self.records)
        # As with a real program, power fails at the last send, so a later sync does not count.
        if self.core.outbox:
            self.durable_count = self.synced_count
        printed = "".join(json.dumps(outgoing) + "\n" for outgoing in self.core.outbox)
        self.core.unsaved, self.core.needs_sync, self.core.outbox = [], False, []
        return self.reader.feed(printed.encode())

    def pause(self):
        self.is_paused = True

    def resume(self):
        self.is_paused = False

    def has_saved(self):
        return bool(self.records)

    def lose_power(self):
        lost, self.records = self.records[self.durable_count :], self.records[: self.durable_count]
        return ["records"] if lost else []

    def unread_s(self):
        return 0

    def ended(self):
        return ""

    output = flush = close = ended


def try_virtually(
    words,
    seed,
    *,
    protocol="raft",
    names=None,
    node_count=3,
    restarts=True,
    time_s=None,
    create=None,
    saves=False,
):
    """Run parts on the nodes of a protocol, with these command-line words.

    Returns the report, the clusters of the parts that ran, and the virtual seconds.
    """
    module, core = PROTOCOLS[protocol]
    clock, rng, options, clusters = Clock(), random.Random(seed), module.options_of(words), []
    create = create or (lambda *given: core(*given, options))
    power = SimpleNamespace(works=lambda: True, why_it_stopped=lambda _: "")

    def save(made, *rest):
        clusters.append(made)
        if saves:
            saving.save(made, *rest)

    with pytest.MonkeyPatch.context() as patch:
        for module in runner, cluster, schedule, waits, parts:
            patch.setattr(module, "time", clock)
        patch.setattr(cluster, "select", clock)
        patch.setattr(cluster, "Node", lambda _, *given: VirtualNode(*given, clock, rng, create))
        for module in parts, part_run:
            patch.setattr(module, "traced_power", power)
        patch.setattr(parts, "save", save)
        trial = parts.StoreTrial(["true"], node_count, seed, time_s, quiet=True)
        results = dict(trial.play(names or list(parts.PLANS), restarts=restarts))
    report = StoreReport("kv", results, frozenset(), restarts=restarts)
    return SimpleNamespace(report=report, clusters=clusters, seconds=clock.now)
