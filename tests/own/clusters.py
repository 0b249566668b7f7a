"""Single plays of the cluster's parts, with more patience than a loaded machine needs."""

from orchestrator.own import cluster, plays
from orchestrator.yaml_file import find_scenario, read_scenario
from tests.own.programs import trial

PATIENCE_S = 15


def trap(program, name):
    """What comes of one trap of ``cluster.traps``."""
    (play,) = (one for one in plays.traps(PATIENCE_S) if one.name == name)
    return cluster.judge(trial(program), "traps", plays.TRAP_NODE_COUNT, [play])


def scenario(program, *names, patience_s=PATIENCE_S):
    """What comes of some scenarios of ``cluster.scenarios``."""
    read = [read_scenario(find_scenario(name)) for name in names]
    assert not any(map(plays.needs_inside, read))
    played = [plays.of_scenario(one, patience_s) for one in read]
    return cluster.judge(trial(program), "scenarios", 5, played)
