"""The election with which a Multi-Paxos scenario runs in the simulator.

It is the current one, unless the file has ``pre_vote: false`` or ``release``. The exports of
releases before 0.11.0 do not name their release, so it is inferred from their event numbers.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import Final

from paxos.events.election import OtherElection
from paxos.protocols import ProtocolName
from paxos.runner.script import is_recorded_wait
from paxos.scenario import Scenario
from paxos.scenario.multi.election import (
    allows_pre_vote,
    election_on_real_nodes,
    leaves_election_open,
    never_has_pre_vote,
    release_numbers,
)
from paxos.simulator.old_elections import EARLIER_ELECTIONS

_FIRST_NAMED_IN_EXPORTS: Final = (0, 11, 0)


def with_release_of_export(scenario: Scenario, completes: Callable[[Scenario], bool]) -> Scenario:
    """Fill in the ``release`` of an export that lacks it. Return any other scenario unchanged.

    The newest release that repeats the recorded steps is chosen. Expectations, and steps that were
    appended to the export, have no influence, so that their failure cannot select another release.

    Args:
        completes: simulates a scenario, and returns whether all its steps completed.
    """
    waits = [index for index, step in enumerate(scenario.steps) if is_recorded_wait(step)]
    if not waits or not leaves_election_open(scenario):
        return scenario
    # An export has one command after each wait.
    recorded_steps = scenario.steps[: waits[-1] + 2]
    for release in EARLIER_ELECTIONS:
        if release_numbers(release) >= _FIRST_NAMED_IN_EXPORTS:
            continue
        if completes(replace(scenario, steps=recorded_steps, release=release)):
            return replace(scenario, release=release)
    return scenario


def simulated_election(scenario: Scenario) -> OtherElection | None:
    """Return the election with which the simulator runs a scenario, unless it is the current one."""
    release = scenario.release if scenario.protocol == ProtocolName.MULTI else None
    if release and release_numbers(release) <= release_numbers(EARLIER_ELECTIONS[0]):
        has_pre_vote = allows_pre_vote(scenario) and not never_has_pre_vote(scenario)
        return OtherElection(release, has_pre_vote)
    return election_on_real_nodes(scenario)
