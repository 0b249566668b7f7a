"""Clusters that reach the end of an epoch within a few slots."""

from functools import cache, partialmethod
from unittest.mock import patch

from paxos.checker import merge
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT, Limits
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.store import Store
from paxos.simulator.multi.world import MultiWorld
from tests.support.multi.cluster import Cluster
from tests.support.multi.transcripts import run_of, scenario_of


class ShortEpochs(Cluster):
    """A cluster with a lowered epoch length, which its nodes log as the fuzzer's do."""

    def __init__(self, slot_count, size=3, replica_class=Replica, **settings):
        self.limits = Limits(epoch_slot_count=slot_count)
        super().__init__(size, replica_class, **settings)

    def new_replica(self, context, stored):
        context.limits = self.limits
        return super().new_replica(context, stored)

    def _log(self, node, event):
        if event and event["event"] == "node_started":
            event |= self.limits.event_fields()
        return super()._log(node, event)


def near_the_limit(free_slot_count, size=3, replica_class=Replica):
    """Return a cluster whose disks have a checkpoint shortly before the real end of epoch 0."""
    cluster = Cluster(size, replica_class, unstarted=range(1, size + 1))
    slot = EPOCH_SLOT_COUNT - 1 - free_slot_count
    for node in cluster.members:
        cluster.disks[node] = Checkpoint(slot=slot, store=Store().dump())
        cluster.start(node)
    return cluster


@cache
def run_with_short_epochs():
    """Return a scenario and its log from the nodes' start, with three slots in an epoch.

    Epochs 0 and 2 fill up. A change of voters in its last slot ends epoch 1.
    """
    put = {"put": {"key": "fruit", "value": "apple", "at": "n1"}}
    change = {"remove": {"nodes": "n3", "at": "n1"}}
    changed = {"wait": {"event": "epoch_started", "epoch": 2}}
    scenario = scenario_of(*[put] * 5, change, changed, *[put] * 4, {"applied": {}})
    lowered = partialmethod(MultiWorld.__init__, limits=Limits(epoch_slot_count=4))
    with patch.object(MultiWorld, "__init__", lowered):
        backend = run_of(scenario).backend
    return scenario, merge(backend._world.lines)
