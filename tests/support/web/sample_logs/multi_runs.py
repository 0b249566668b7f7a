"""Multi-Paxos logs for the web UI's tests."""

from orchestrator.scenarios.reading import read_scenario
from paxos.checker import check_lines
from paxos.multi_protocol import effects, messages
from paxos.multi_protocol.commands import Command
from paxos.variants.multi import VARIANTS
from tests.support.multi.cluster import Cluster, random_run
from tests.support.multi.transcripts import events_of, run_of
from tests.support.paths import ROOT


def steady(values, key="fruit"):
    """Return a cluster in which the leader n1 has put each value in a slot of its own."""
    cluster = Cluster()
    for value in values:
        cluster.request(1, "put", key, value)
        cluster.settle()
    return cluster


def with_gap():
    """Return a log whose slots hold a put, a no-op, a reported put, and a batch of four."""
    cluster = steady(["plum"])
    cluster.request(1, "put", "fruit", "lost")
    cluster.request(1, "put", "fruit", "pear")
    cluster.deliver(cluster.take(messages.Accept, to=2, slot=3))
    cluster.take()
    cluster.kill(1)
    batch = [Command(f"client-{n}", 1, "put", "fruit", "apple") for n in range(4)]
    cluster.step(2, effects.Requested(tuple(batch)))
    cluster.settle()
    return cluster.events


def with_second_epoch():
    """Return a log in which slot 2 admits a new disk, so that slot 1.1 follows."""
    cluster = steady(["plum"])
    cluster.replace_disk(3, "new")
    cluster.request(1, "admit", "n3", "new", expected=0)
    cluster.settle()
    cluster.request(1, "put", "fruit", "fig")
    cluster.settle()
    return cluster.events


def violating(variant, rule=None):
    """Return the first random run of a broken variant that violates a rule, and its verdict."""
    for seed in range(50):
        events = random_run(seed, VARIANTS[variant].replica).events
        verdict = check_lines(events)
        if any(rule in (None, violation.rule) for violation in verdict.violations):
            return events, verdict.as_json()
    raise AssertionError(f"no run of {variant} violates a rule")


def broken_scenario(variant):
    """Return the events of the stored scenario that catches a broken variant."""
    return events_of(run_of(read_scenario(ROOT / f"scenarios/broken-multi/{variant}.yaml")))


def with_every_outcome():
    """Return a log in which external clients get replies, lose their calls and keep waiting."""
    cluster = steady(["apple"])
    cluster.request(2, "get", "fruit")
    cluster.request(2, "get", "nut")
    cluster.request(3, "cas", "fruit", "fig", compare="value", expected="x", session="me", number=1)
    cluster.settle()
    cluster.step(1, effects.Abandoned(cluster.request(1, "put", "fruit", "pear")))
    cluster.request(2, "delete", "fruit")
    cluster.take()
    cluster.start(2)
    cluster.request(3, "put", "nut", "pecan")
    return cluster.events
