"""What the core's commands need from the bug finders and the course, loaded only on demand.

The core imports nothing of those parts. So a command gets the simulator, the variants or a user's
classes here, and passes them in. A plain scenario on real nodes loads none of them.
"""

from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING

from orchestrator.utils.startup import Loading

if TYPE_CHECKING:
    from rich.console import Console

    from orchestrator.backends.membership import Membership
    from orchestrator.harness.simulator import Simulate
    from orchestrator.results.writer import Result
    from orchestrator.utils.classes_file import ClassesFile
    from orchestrator.verification.implementations import UserClasses
    from paxos.protocols import ProtocolName
    from paxos.scenario import Scenario

# ruff: noqa: PLC0415


def simulator_for(scenarios: Sequence[Scenario], classes: ClassesFile | None) -> Simulate:
    """Return the function that runs these scenarios in the simulator."""
    with Loading():
        from orchestrator.verification.simulation import play_sim

    simulate = partial(play_sim, classes=simulated_classes(classes) if classes else None)
    if all(scenario.sandbox is None for scenario in scenarios):
        return simulate
    with Loading():
        from paxos.sandbox.replay import replay

    return partial(simulate, replay=replay)


def dry_run(scenario: Scenario, membership: Membership, seed: int) -> set[int]:
    """Load the simulator, and make a ``DryRun``. Only a running series finds out that it needs one."""
    # Under `Loading`, Ctrl-C would leave the nodes running.
    from orchestrator.verification.dry_run import rehearse

    return rehearse(scenario, membership, seed)


def check_variant(variant: str, protocol: ProtocolName) -> None:
    """Check the name of a broken variant.

    Raises:
        LabError: the protocol has no such variant.
    """
    with Loading():
        from orchestrator.verification.implementations import implementation_of

    implementation_of(variant, protocol=protocol)


def multi_variant_names() -> list[str]:
    """Return the names of the broken variants of Multi-Paxos."""
    with Loading():
        from paxos.variants.multi import VARIANTS

    return list(VARIANTS)


def check_classes(classes: ClassesFile) -> None:
    """Execute a user's file once.

    Raises:
        ClassesError: the file fails to run, has no usable class, or lacks an exercise.
    """
    with Loading():
        from orchestrator.trial.in_process.loading import load_classes

    load_classes(classes)


def simulated_classes(classes: ClassesFile) -> UserClasses:
    """Return a user's classes in the form that the simulator and the fuzzer take."""
    with Loading():
        from orchestrator.trial.in_process.simulated import SimulatedClasses

    return SimulatedClasses(classes)


def adapter_for(classes: ClassesFile, seed: int | None) -> Callable[[Scenario, int], Scenario]:
    """Return the function that adapts a scenario, for a number of nodes, to a user's classes."""
    with Loading():
        from orchestrator.trial.in_process.preflight import for_classes

    return lambda scenario, node_count: for_classes(scenario, classes, node_count, seed)


def show_classes_advice(console: Console, results: Sequence[Result], classes: ClassesFile) -> None:
    """Print what the results of a series say about a user's classes."""
    from orchestrator.trial.in_process.advice import show_advice

    show_advice(console, results, classes)
