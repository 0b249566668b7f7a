"""Longer default time limits for real nodes, whose speed depends on the machine's load.

The defaults in the scenario format cannot grow, because stored simulator runs depend on them.
"""

from dataclasses import replace
from typing import Final

from orchestrator.backends._timeouts import WAIT_LIMIT_S
from paxos.scenario import model as do

_CLIENT_TIMEOUT_MS: Final = 120_000
"""A background proposal may have to outlast several restarts of nodes."""


def steps_for_real_nodes(scenario: do.Scenario) -> list[do.Step]:
    """Return a scenario's steps with longer limits wherever it has not changed the default."""
    expected = (expectation.what for expectation in scenario.expectations)
    must_succeed = {
        one.of for one in expected if isinstance(one, do.Answer) and one.outcomes == ("ok",)
    }
    return [_longer_limit(_longer_client_timeout(step, must_succeed)) for step in scenario.steps]


def _longer_client_timeout(step: do.Step, must_succeed: set[str]) -> do.Step:
    # Other proposals keep their timeout, because the scenario may wait for it to expire.
    action = step.action
    if not isinstance(action, do.Propose) or action.name not in must_succeed:
        return step
    if action.timeout_ms != do.Propose("", "", "", "").timeout_ms:
        return step
    return replace(step, action=replace(action, timeout_ms=_CLIENT_TIMEOUT_MS))


def _longer_limit(step: do.Step) -> do.Step:
    if step.limit_s != do.Step(step.action).limit_s:
        return step
    return replace(step, limit_s=WAIT_LIMIT_S)
