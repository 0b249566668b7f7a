"""Can this be done now? What stands in the way of an action, in any world.

The fuzz skips such a command; the sandbox and a live run refuse it, each in its own words.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from paxos.scenario import model as do
from paxos.scenario.verb import DOWN, PAUSED, RUNNING, UP
from paxos.scenario.verbs import verb_of

DYING: Final = "dying"
NOT_IN_FORCE: Final = "not in force"
NOTHING_IN_FORCE: Final = "nothing in force"


@dataclass(frozen=True, slots=True)
class ClusterState:
    """As much of a cluster as decides what can be done to it.

    Attributes:
        nodes: how each is: ``running``, ``paused`` or ``down``.
        cuts: the names of those in force.
        rules: the names of the gates' rules in force.
        dying: the nodes at which a failpoint has struck, and which are about to end.
        reaches_paused: whether anything but ``resume`` can be done to a paused node.
    """

    nodes: Mapping[str, str]
    cuts: Collection[str] = ()
    rules: Collection[str] = ()
    dying: Collection[str] = ()
    reaches_paused: bool = True


class Obstacle(NamedTuple):
    """What is so (how a node is, or one of the words above), and of which node or fault."""

    reason: str
    name: str = ""


def obstacles(action: do.Action, state: ClusterState) -> Iterator[Obstacle]:
    """All that stands in the way of an action; nothing if it can be done."""
    match action:
        case do.Heal(names):
            in_force = {*state.cuts, *state.rules}
            yield from (Obstacle(NOT_IN_FORCE, name) for name in names if name not in in_force)
            if not in_force:
                yield Obstacle(NOTHING_IN_FORCE)
        case do.Release(name) if name not in state.rules:
            yield Obstacle(NOT_IN_FORCE, name)
        case do.Command(_, nodes):
            needs = verb_of(action).needs
            for node in nodes:
                yield from _at_node(node, needs, state)
                # One that is about to end is left to it: its log must tell of that end.
                if RUNNING in needs and node in state.dying:
                    yield Obstacle(DYING, node)
        case do.DiskFault(node, fault):
            yield from _at_node(node, UP if fault in {"fail_sync", "tear"} else (DOWN,), state)
        case object(node=str(node)):
            yield from _at_node(node, verb_of(action).needs, state)
        case _:
            pass


def able_nodes(command: do.Command, state: ClusterState) -> tuple[str, ...]:
    """What ``all`` means in a command: the nodes to which it can be done."""
    return tuple(n for n in state.nodes if not any(obstacles(replace(command, nodes=(n,)), state)))


def _at_node(node: str, needs: tuple[str, ...], state: ClusterState) -> Iterator[Obstacle]:
    found = state.nodes[node]
    if found not in needs or (found == PAUSED and needs == UP and not state.reaches_paused):
        yield Obstacle(found, node)
