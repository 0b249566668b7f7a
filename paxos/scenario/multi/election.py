"""The election that the fields of a Multi-Paxos scenario select.

It is the current one, unless the file has ``pre_vote: false`` or ``release``. Real nodes can only
turn the pre-vote off. The simulator also has the elections of earlier releases.
"""

from typing import Final

from paxos.events.election import OtherElection
from paxos.protocols import ProtocolName
from paxos.scenario.model import Scenario

_FIRST_WITH_PRE_VOTE: Final = (0, 10, 0)


def leaves_election_open(scenario: Scenario) -> bool:
    """Return whether a scenario runs Multi-Paxos, and has no field that selects an election."""
    is_multi = scenario.protocol == ProtocolName.MULTI
    # The sandbox infers the release from its commands.
    has_only_steps = scenario.sandbox is None
    return is_multi and has_only_steps and scenario.pre_vote is None and scenario.release is None


def allows_pre_vote(scenario: Scenario) -> bool:
    """Return whether neither ``pre_vote`` nor ``release`` turns the pre-vote off."""
    if scenario.release and release_numbers(scenario.release) < _FIRST_WITH_PRE_VOTE:
        return False
    return scenario.pre_vote is not False


def never_has_pre_vote(scenario: Scenario) -> bool:
    """Return whether a scenario uses a variant or manual delivery, which have no pre-vote."""
    return scenario.manual or scenario.variant is not None


def election_on_real_nodes(scenario: Scenario) -> OtherElection | None:
    """Return the election with which real nodes run a scenario, unless it is the current one."""
    if (
        scenario.protocol != ProtocolName.MULTI
        or never_has_pre_vote(scenario)
        or allows_pre_vote(scenario)
    ):
        return None
    return OtherElection(None, pre_vote=False)


def release_numbers(release: str) -> tuple[int, ...]:
    """Split a version such as ``0.10.0`` into numbers, so that versions can be compared."""
    return tuple(map(int, release.split(".")))
