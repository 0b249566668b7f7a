"""Multi-Paxos logs for the checker's tests, and ways to edit and cut them."""

import copy
import random

from paxos._multi.calls import CallRefused
from paxos._multi.replica import Replica
from paxos.checker import check_lines
from tests.support.multi.cluster import Cluster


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
            epoch = cluster[1].learner.store.epoch
            cluster.request(1, "admit", "n3", cluster.disk_names[3], expected=epoch)
        elif draw < 0.11:
            cluster.start(node)
        elif draw < 0.15 or not cluster.network:
            if cluster.timers():
                cluster.fire(*rng.choice(cluster.timers()))
        else:
            newest = len(cluster.network) - 1
            packet = cluster.network.pop(rng.randint(0, newest if draw < 0.3 else min(newest, 3)))
            cluster.deliver([packet] * rng.choices([0, 1, 2], [1, 12, 1])[0])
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
    return next(one for one in lines if one["event"] == event and fields.items() <= one.items())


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


def table_of(lines, members, **more):
    """Return a ``run.json`` that lists exactly these events."""
    pieces = {node: {} for node in members}
    for line in lines:
        piece = {"incarnation": line["incarnation"], "first": line["seq"]}
        pieces[line["node"]].setdefault(line["incarnation"], piece)["last"] = line["seq"]
    listed = {node: list(own.values()) for node, own in pieces.items()}
    return {"members": members, "instances": {}, "pieces": listed, "protocol": "multi", **more}


def check_part(lines, begin, end=None):
    """Check ``lines[begin:end]`` as a later part of a run."""
    part = lines[begin:end]
    return check_lines(part, table_of(part, lines[0]["members"], previous_part="earlier"))


def violated(verdict):
    """Return the names of the violated rules."""
    return {violation.rule for violation in verdict.violations}
