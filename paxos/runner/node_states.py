"""The effect of a step on a node that is running, paused or down, which all backends share.

A step whose goal already holds has no effect. A step that cannot reach its goal from the node's
state is refused, before it has changed any of its nodes.
"""

from collections.abc import Iterable
from dataclasses import replace
from enum import Enum, auto
from typing import Final

from paxos.runner.backend import Backend
from paxos.runner.errors import NotPossible
from paxos.runner.faults import Faults
from paxos.scenario import model as do
from paxos.scenario.verb import DOWN, PAUSED, RUNNING
from paxos.scenario.verbs import verb_of
from paxos.worlds import REAL_WORLDS

NodeStep = do.Command | do.Failpoint | do.DiskFault | do.Refuses


class Meaning(Enum):
    """The effect of a step on one node."""

    ACTS = auto()
    NO_EFFECT = auto()
    REFUSED = auto()
    RESUMES_FIRST = auto()
    SIMULATOR_ONLY = auto()
    """A real node carries out the step itself, so it cannot do so while it is paused.

    Resuming it first would let it sync its writes and answer messages before the fault.
    """


_STATES: Final = (RUNNING, PAUSED, DOWN)
_MEANINGS: Final = {
    "kill": (Meaning.ACTS, Meaning.ACTS, Meaning.NO_EFFECT),
    "stop": (Meaning.ACTS, Meaning.RESUMES_FIRST, Meaning.NO_EFFECT),
    "power_loss": (Meaning.ACTS, Meaning.SIMULATOR_ONLY, Meaning.NO_EFFECT),
    "pause": (Meaning.ACTS, Meaning.NO_EFFECT, Meaning.REFUSED),
    "resume": (Meaning.NO_EFFECT, Meaning.ACTS, Meaning.REFUSED),
    "start": (Meaning.NO_EFFECT, Meaning.REFUSED, Meaning.ACTS),
    "failpoint": (Meaning.ACTS, Meaning.SIMULATOR_ONLY, Meaning.REFUSED),
    "fail_sync": (Meaning.ACTS, Meaning.SIMULATOR_ONLY, Meaning.REFUSED),
    "tear": (Meaning.ACTS, Meaning.SIMULATOR_ONLY, Meaning.REFUSED),
    "corrupt": (Meaning.REFUSED, Meaning.REFUSED, Meaning.ACTS),
    "lose": (Meaning.REFUSED, Meaning.REFUSED, Meaning.ACTS),
    "recover": (Meaning.REFUSED, Meaning.REFUSED, Meaning.ACTS),
    "refuses": (Meaning.REFUSED, Meaning.REFUSED, Meaning.ACTS),
}
"""The meaning of each step or disk fault in each of ``_STATES``."""


def name_of(step: NodeStep) -> str:
    """Return the name of a step, or of its disk fault."""
    return step.fault if isinstance(step, do.DiskFault) else verb_of(step).name


def meaning_of(step: NodeStep, state: str) -> Meaning:
    """Return what a step does to a node in this state."""
    return _MEANINGS[name_of(step)][_STATES.index(state)]


def prepare_step(backend: Backend, faults: Faults, step: NodeStep) -> NodeStep | None:
    """Make a step's nodes ready for it, and return the step for only the nodes that it changes.

    Returns:
        ``None`` if the step changes no node.

    Raises:
        NotPossible: the state of one of the nodes rules out the step. No node was changed.
    """
    if not isinstance(step, do.Command):
        _check_possible(backend, step, step.node, backend.condition(step.node))
        return step
    states = _states_of(backend, step.nodes or backend.members)
    if not step.nodes:
        states = {node: state for node, state in states.items() if state in verb_of(step).needs}
    for node, state in states.items():
        _check_possible(backend, step, node, state)
    if paused := [n for n in states if meaning_of(step, states[n]) is Meaning.RESUMES_FIRST]:
        faults.resume(paused)
        # A message that was waiting for a node may have fired a failpoint.
        states = _states_of(backend, states)
    nodes = []
    for node, state in states.items():
        is_logged = (state == DOWN) == (node in faults.down)
        if meaning_of(step, state) is not Meaning.NO_EFFECT:
            nodes.append(node)
        elif step.verb == "start" and not is_logged:
            # The node came up in a start that failed for another node, and nothing logged that.
            nodes.append(node)
        elif state == DOWN and not is_logged:
            # The node has exited by itself. Record that, so that it is restarted after the run.
            faults.await_exit(node)
    return replace(step, nodes=tuple(nodes)) if nodes else None


def _states_of(backend: Backend, nodes: Iterable[str]) -> dict[str, str]:
    return {node: backend.condition(node) for node in nodes}


def _check_possible(backend: Backend, step: NodeStep, node: str, state: str) -> None:
    name = name_of(step)
    what = f"the disk fault {name}" if isinstance(step, do.DiskFault) else f"`{name}`"
    meaning = meaning_of(step, state)
    if meaning is Meaning.SIMULATOR_ONLY and backend.name in REAL_WORLDS:
        raise NotPossible(
            f"{node} is paused, and a real node must be running to carry out {what}; "
            "resume it first, or run the scenario in the simulator"
        )
    if meaning is Meaning.REFUSED:
        remedy = "start it" if state == DOWN else "kill or stop it"
        instead = ", or use `resume`" if name == "start" else ""
        raise NotPossible(f"{node} is {state}; {remedy} before {what}{instead}")
