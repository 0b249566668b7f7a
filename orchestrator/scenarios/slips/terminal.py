"""The search for slips in the patterns of the command ``wait``."""

from orchestrator.scenarios.slips.conditions import impossible_patterns
from orchestrator.scenarios.slips.slip import ScenarioWarning, failed_search
from paxos.protocols import ProtocolName
from paxos.scenario import Names, ScenarioError
from paxos.scenario.patterns import read_patterns
from paxos.scenario.reading import DataNode


def slips_of_wait(
    patterns: object, node_count: int, protocol: ProtocolName
) -> list[ScenarioWarning]:
    """Return the slips in patterns that are given as plain data. This function never raises."""
    members = tuple(f"n{number + 1}" for number in range(node_count))
    try:
        sequence = read_patterns(DataNode(patterns), instances=())
        return list(impossible_patterns(sequence, Names(members, (), protocol=protocol)))
    except ScenarioError:
        return []  # The live run refuses the command, and says why.
    except Exception as error:
        return [failed_search(error)]
