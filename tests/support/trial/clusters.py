"""Single plays of the cluster's parts, with more patience than a loaded machine needs."""

from orchestrator.scenarios.files import find_scenario, read_scenario
from orchestrator.trial.cluster import checks, schedules
from tests.support.trial.programs import trial

PATIENCE_S = 15


def trap(program, name):
    """What comes of one trap of ``cluster.traps``."""
    (play,) = (one for one in schedules.traps(PATIENCE_S) if one.name == name)
    return checks.judge(trial(program), "traps", schedules.TRAP_NODE_COUNT, [play])


def scenario(program, *names, patience_s=PATIENCE_S):
    """What comes of some scenarios of ``cluster.scenarios``."""
    read = [read_scenario(find_scenario(name)) for name in names]
    assert not any(map(schedules.needs_inside, read))
    played = [schedules.of_scenario(one, patience_s) for one in read]
    return checks.judge(trial(program), "scenarios", 5, played)
