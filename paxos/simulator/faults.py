"""Wrappers that keep the old names and signatures of :mod:`paxos.lab.faults` working."""

from collections.abc import Mapping, Sequence
from functools import partial

from paxos.lab import errors, faults
from paxos.scenario.model import gate_text
from paxos.simulator.virtual import VirtualWorld
from paxos.simulator.world import World

NotPossible = errors.NotPossible
as_text = gate_text


class Faults(faults.Faults):
    """The faults of a simulated cluster."""

    def __init__(self, world: World, instances: Mapping[str, int]) -> None:
        super().__init__(virtual := VirtualWorld(world, instances))
        self.allows = partial(virtual.allows, faults=self)
        self.refuse = lambda name: self.refuses(name) is not None
        self.exits = lambda name, code: self.await_exit(name, 0.0, code)

    def stop(self, nodes: Sequence[str], let_end: object = None) -> None:  # noqa: ARG002 - see below
        """Stop nodes. ``let_end`` is ignored, because the world advances its own clock."""
        super().stop(tuple(nodes))
