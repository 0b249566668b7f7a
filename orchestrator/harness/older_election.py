"""Advice for a failed Multi-Paxos file that may have been written for an earlier election."""

from dataclasses import replace

from orchestrator.backends.membership import Membership
from orchestrator.harness.simulator import DryRun
from paxos.runner.errors import NotPossible
from paxos.scenario import Scenario
from paxos.scenario.multi.election import leaves_election_open, never_has_pre_vote
from paxos.worlds import WorldName


def older_election_advice(
    scenario: Scenario, members: tuple[str, ...], seed: int, dry_run: DryRun
) -> str:
    """Name the line with which a failing scenario passes in the simulator, or return ``""``."""
    if not leaves_election_open(scenario) or never_has_pre_vote(scenario):
        return ""
    cluster = Membership(WorldName.SIM, members)
    try:
        if dry_run(replace(scenario, pre_vote=False), cluster, seed):
            return ""
        # Real nodes may have failed for a reason that has nothing to do with the election.
        if not dry_run(scenario, cluster, seed):
            return ""
    except NotPossible:
        return ""
    return (
        "this file fails with the current election. In the simulator, it passes without the "
        "pre-vote, as before release 0.10.0. If it is meant to test that older election, add the "
        "line `pre_vote: false`"
    )
