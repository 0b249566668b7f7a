"""Wrappers that keep the 0.1.0 names and signatures of :mod:`paxos.lab.operations` working."""

from paxos.lab import operations
from paxos.lab._legacy import Adapter, NumberedOperations
from paxos.lab.world import World as LabWorld
from paxos.simulator.virtual import VirtualWorld
from paxos.simulator.world import World

Operation = operations.Operation


class Clients(NumberedOperations, metaclass=Adapter):
    """The client operations of a simulated cluster, or of any world of the lab."""

    def __init__(self, world: World | LabWorld) -> None:
        super().__init__(VirtualWorld(world, {}) if isinstance(world, World) else world)
