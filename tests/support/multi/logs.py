"""Multi-Paxos logs for the checker's tests, and ways to edit and cut them."""

import copy
import random

from paxos.checker import check_lines
from paxos.checker.multi.calls import CallLog
from paxos.checker.multi.causal_order import order_by_messages
from paxos.checker.multi.operations import ANYTHING, search
from paxos.events.multi.epochs import Epochs
from paxos.multi_protocol.calls import CallRefused
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.replica import Replica
from paxos.variants.multi import VARIANTS
from tests.support.multi.cluster import Cluster, deliver_at_random


def steady_run(replica_class=Replica, **settings):
    """Return a cluster in which n1 leads, and that has applied five slots of one command each."""
    cluster = Cluster(3, replica_class, **settings)
    for node, *command in (
        (1, "put", "fruit", "apple"),
        (2, "put", "fruit", "pear"),
        (3, "get", "fruit"),
        (1, "range", "a"),
        (2, "delete", "fruit"),
    ):
        cluster.request(node, *command)
        cluster.settle()
    return cluster


def run_with_disks(seed, replica_class=Replica, step_count=500):
    """Return a cluster after a random run in which disks are replaced and old ones return."""
    rng = random.Random(seed)
    cluster = Cluster(3, replica_class, checkpoint_slot_count=5, message_value_count=2)
    removed = []
    for step in range(step_count):
        draw, node = rng.random(), rng.choice(cluster.members)
        if draw < 0.07:
            _request(cluster, rng, node, step)
        elif draw < 0.08:
            removed.append((cluster.disk_names[3], cluster.disks[3]))
            if rng.random() < 0.4:
                cluster.disk_names[3], cluster.disks[3] = removed.pop(rng.randrange(len(removed)))
                cluster.start(3)
            else:
                cluster.replace_disk(3, f"disk{step}")
        elif draw < 0.10:
            epoch = cluster[1].learner.store.configuration.epoch
            cluster.request(1, "admit", "n3", cluster.disk_names[3], expected=epoch)
        elif draw < 0.11:
            cluster.start(node)
        elif draw < 0.15 or not cluster.network:
            if cluster.timers():
                cluster.fire(*rng.choice(cluster.timers()))
        else:
            deliver_at_random(cluster, rng, may_be_any=draw < 0.3)
    return cluster


def _request(cluster, rng, node, step):
    op, key, arguments = rng.choice(["put", "get", "delete", "cas", "range"]), rng.choice("ab"), {}
    if op == "cas":
        arguments = {"compare": "version", "expected": rng.randrange(3)}
    value = f"v{step}" * rng.choice([1, 100]) if op in {"put", "cas"} else None
    try:
        cluster.request(node, op, key, value, **arguments)
    except CallRefused:
        return


def first(lines, event, **fields):
    """Return the first event of a type that has these fields."""
    return next(e for e in lines if e["event"] == event and fields.items() <= e.items())


def edited(lines, event, where, **changes):
    """Return a copy of a log in which the first matching event has other fields."""
    lines = copy.deepcopy(lines)
    first(lines, event, **where).update(changes)
    return lines


def erased(lines, event, **where):
    """Return a copy of a log in which an event never happened. That leaves no gap."""
    lines = copy.deepcopy(lines)
    line = first(lines, event, **where)
    header = {name: line[name] for name in ("v", "node", "incarnation", "seq", "at_ns")}
    line.clear()
    line.update(header, event="multi_timer_set", timer="resend", after_ms=1)
    return lines


def table_of(events, members, **more):
    """Return a ``run.json`` that lists exactly these events."""
    pieces = {node: {} for node in members}
    for event in events:
        piece = {"incarnation": event["incarnation"], "first": event["seq"]}
        pieces[event["node"]].setdefault(event["incarnation"], piece)["last"] = event["seq"]
    listed = {node: list(own.values()) for node, own in pieces.items()}
    return {"members": members, "instances": {}, "pieces": listed, "protocol": "multi", **more}


def check_part(lines, begin, end=None):
    """Check ``lines[begin:end]`` as a later part of a run."""
    part = lines[begin:end]
    return check_lines(part, table_of(part, lines[0]["members"], previous_part="earlier"))


def violated(verdict):
    """Return the names of the violated rules."""
    return {violation.rule for violation in verdict.violations}


def without_clock(events):
    """Return a log as release 0.3.0 wrote it."""
    return [
        {name: v for name, v in event.items() if not name.startswith("clock")} for event in events
    ]


def searched(lines, *, starts_empty=True):
    """Return what the search alone finds, with the calls ordered by happened-before."""
    log = CallLog(Epochs())
    for placed in enumerate(lines):
        log.add(placed)
    order_by_messages(log.moments, lines)
    keys = {call.command["key"] for call in log.calls}
    first_slot = 0 if starts_empty else log.first_listed_slot()
    return list(search(log, keys, first_slot, lambda _key: None if starts_empty else ANYTHING))


def stale_read(*between):
    """Return a cluster whose old leader n1 has answered a read with an overwritten value.

    Args:
        between: further commands that n2 and n3 run before that read.
    """
    cluster = Cluster(replica_class=VARIANTS["leader-reads-alone"].replica)
    cluster.request(1, "put", "fruit", "apple")
    cluster.settle()
    cluster.request(2, "put", "fruit", "pear")
    cluster.take()
    cluster.fire(2, Timer.ELECTION)
    cluster.flush(lambda packet: packet.to == 1)
    for command in between:
        cluster.request(*command)
        cluster.flush(lambda packet: packet.to == 1)
    cluster.request(1, "get", "fruit")
    return cluster


def last(lines, event):
    """Return the last event of a type."""
    return first(reversed(lines), event)
