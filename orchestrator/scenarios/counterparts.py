"""The error for a scenario of the other protocol, with the closest scenario to run instead."""

from typing import Final

from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.errors import LabError
from paxos.protocols import MULTI, SINGLE, ProtocolName, protocol_info
from paxos.scenario import Scenario
from paxos.worlds import WorldName

_PAIRS: Final = (
    ("basic", "multi-steady-leader"),
    ("partition", "multi-old-leader"),
    ("crash-proposer", "multi-leader-crash"),
    ("restart-all", "multi-restart-all"),
    ("bridge", "multi-partial-links"),
)
"""Scenarios on the same subject. The first pair stands in for all other subjects."""


def wrong_protocol(scenario: Scenario, world: WorldName | None) -> LabError:
    """Return the error for a request to run a scenario with the protocol that it is not for."""
    single, multi = next((pair for pair in _PAIRS if scenario.name in pair), _PAIRS[0])
    wanted, other = (MULTI, multi) if scenario.protocol == ProtocolName.SINGLE else (SINGLE, single)
    return LabError(
        f"the scenario {scenario.name} is written for {protocol_info(scenario.protocol).title}; "
        f"for {wanted.title}, try `{ClusterHints(world).make(f'scenario-{other}')}`, "
        "or choose from `paxos-lab list`"
    )
