"""The election with which a Multi-Paxos scenario runs.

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
from paxos.simulator.old_elections import EARLIER_ELECTIONS

_FIRST_WITH_PRE_VOTE: Final = (0, 10, 0)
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
        if _numbers(release) >= _FIRST_NAMED_IN_EXPORTS:
            continue
        if completes(replace(scenario, steps=recorded_steps, release=release)):
            return replace(scenario, release=release)
    return scenario


def leaves_election_open(scenario: Scenario) -> bool:
    """Return whether a scenario runs Multi-Paxos, and has no field that selects an election."""
    is_multi = scenario.protocol == ProtocolName.MULTI
    # The sandbox infers the release from its commands.
    has_only_steps = scenario.sandbox is None
    return is_multi and has_only_steps and scenario.pre_vote is None and scenario.release is None


def allows_pre_vote(scenario: Scenario) -> bool:
    """Return whether neither ``pre_vote`` nor ``release`` turns the pre-vote off."""
    if scenario.release and _numbers(scenario.release) < _FIRST_WITH_PRE_VOTE:
        return False
    return scenario.pre_vote is not False


def non_default_election(scenario: Scenario, *, is_simulated: bool) -> OtherElection | None:
    """Return the election that a scenario's fields select, unless it is the current one."""
    if scenario.protocol != ProtocolName.MULTI:
        return None
    # Variants and manual delivery never have a pre-vote, so for them that is the current election.
    never_has_pre_vote = scenario.manual or scenario.variant is not None
    has_pre_vote = allows_pre_vote(scenario) and not never_has_pre_vote
    release = scenario.release if is_simulated else None
    if release and _numbers(release) <= _numbers(EARLIER_ELECTIONS[0]):
        return OtherElection(release, has_pre_vote)
    return None if has_pre_vote or never_has_pre_vote else OtherElection(None, pre_vote=False)


def _numbers(release: str) -> tuple[int, ...]:
    return tuple(map(int, release.split(".")))
