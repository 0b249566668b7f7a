"""Preflight check that a scenario can run with a user's role classes.

A scenario describes our code, and may wait for something that Paxos does not require, such as a
Nack. A dry run in the simulator finds that out, because waiting takes no real time there.
"""

from dataclasses import replace
from typing import Final

from orchestrator.trial.in_process.advice import try_command
from orchestrator.trial.in_process.diagnosis import first_mistake, requests_without_nack
from orchestrator.trial.in_process.loading import load_classes
from orchestrator.utils.classes_file import ClassesError, ClassesFile
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import option
from paxos.checker import check_lines
from paxos.events.rules import OWN_CLASSES
from paxos.protocols import ProtocolName
from paxos.scenario import model as do
from paxos.simulator.player import SimulatedRun, play

_SEEDS: Final = (1, 2, 3)
_STALLED_LIMIT_S: Final = 10.0
"""How long a step waits on real nodes, if no dry run reached its end."""


def for_classes(
    scenario: do.Scenario, classes: ClassesFile, node_count: int, seed: int | None
) -> do.Scenario:
    """Return the scenario as it runs with these classes. For real nodes, ``seed`` is ``None``.

    Raises:
        LabError: the scenario needs other nodes, or a detail in which the classes differ from ours.
    """
    _check_kind(scenario)
    # A scenario that the fuzzer saved expects a violation, which the user may have fixed since.
    breaks = scenario.breaks if scenario.quorums else None
    own = replace(scenario, variant=OWN_CLASSES, breaks=breaks)
    seeds = _SEEDS if seed is None else (seed,)
    runs = []
    try:
        with load_classes(classes).running() as implementation:
            for run_seed in seeds:
                runs.append(play(own, node_count, run_seed, implementation))
                if _went_as_planned(runs[-1]):
                    return own
    except ClassesError:
        return own  # The run itself reports the error, after the output that led to it.
    run = runs[-1]
    # Code that counts to a majority violates the rules for other sizes, without being wrong.
    if scenario.variant is None and (scenario.quorums or _first_violated(run) is None):
        ours = play(scenario, node_count, seeds[-1])
        if _went_as_planned(ours) and (need := _missing_detail(classes, run, ours)):
            raise LabError(f"{scenario.name} was not run, because it needs {need}")
    if seed is not None or run.failure is None:
        return own
    return replace(own, steps=tuple(map(_short_wait, own.steps)))


def _check_kind(scenario: do.Scenario) -> None:
    if scenario.protocol == ProtocolName.MULTI:
        problem = f"runs Multi-Paxos, but {option('classes')} applies only to single-decree Paxos"
    elif scenario.variant not in {None, OWN_CLASSES}:
        problem = f"runs the broken variant {scenario.variant}, so it cannot run your classes"
    else:
        return
    raise LabError(f"{scenario.name} {problem}; choose another scenario, such as partition")


def _went_as_planned(run: SimulatedRun) -> bool:
    return run.failure is None and _first_violated(run) == run.scenario.breaks


def _first_violated(run: SimulatedRun) -> str | None:
    violations = check_lines(run.world.lines, trusted=True).violations
    return violations[0].rule if violations else None


def _missing_detail(classes: ClassesFile, run: SimulatedRun, ours: SimulatedRun) -> str:
    """Describe what the scenario needs, or return ``""`` if a mistake may have stopped it."""
    nacked = {event["request"] for event in ours.events if event["event"] == "nack_sent"}
    missing = " or ".join(map(str.capitalize, sorted(nacked & requests_without_nack(classes))))
    if (sizes := run.scenario.quorums) and (_first_violated(run) or not missing):
        return (
            f"quorums of {sizes[0]} in phase 1 and {sizes[1]} in phase 2.\n"
            f"With those sizes, a dry run of {classes.name} did not go as expected.\n"
            "The exercises ask only for majorities. To support other sizes, use\n"
            "self.config.promise_quorum for Promises and self.config.accept_quorum for votes."
        )
    if first_mistake(classes, "acceptor" if missing else None):
        return ""
    if missing:
        need = f"Nacks.\n{classes.name} sends no Nack for a rejected {missing}, which Paxos allows."
    else:
        need = (
            f"a detail of our code.\nA dry run of {classes.name} violated no safety rule, "
            f"but stopped at {run.failure}."
        )
    return f"{need}\nChoose another scenario, or run {try_command(classes)}."


def _short_wait(step: do.Step) -> do.Step:
    is_wait = isinstance(step.action, do.Propose | do.Wait | do.Await | do.Learned)
    has_default = step.limit_s == do.Step(step.action).limit_s
    return replace(step, limit_s=_STALLED_LIMIT_S) if is_wait and has_default else step
