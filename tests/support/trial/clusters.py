"""Helpers that run single cluster schedules, with timeouts long enough for a loaded machine."""

from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.trial.cluster import checks, schedules
from tests.support.trial.programs import trial

PATIENCE_S = 15


def trap(program, name):
    """Run one trap of ``cluster.traps``."""
    (play,) = (schedule for schedule in schedules.traps(PATIENCE_S) if schedule.name == name)
    return checks.check_schedules(trial(program), "traps", schedules.TRAP_NODE_COUNT, [play])


def scenario(program, *names, patience_s=PATIENCE_S):
    """Run some scenarios of ``cluster.scenarios``."""
    read = [read_scenario(find_scenario(name)) for name in names]
    assert not any(map(schedules.needs_inside, read))
    played = [schedules.of_scenario(definition, patience_s) for definition in read]
    return checks.check_schedules(trial(program), "scenarios", 5, played)
