"""Advice for a failed Multi-Paxos file that may have been written for an earlier election."""

from dataclasses import replace

from orchestrator.backends.membership import Membership
from orchestrator.harness.dry_run import rehearse
from paxos.runner.errors import NotPossible
from paxos.scenario import Scenario
from paxos.simulator.multi.election_choice import leaves_election_open
from paxos.worlds import WorldName


def older_election_advice(scenario: Scenario, members: tuple[str, ...], seed: int) -> str:
    """Name the line with which a failing scenario passes in the simulator, or return ``""``."""
    # Variants and manual delivery never have a pre-vote.
    if not leaves_election_open(scenario) or scenario.variant or scenario.manual:
        return ""
    cluster = Membership(WorldName.SIM, members)
    try:
        if rehearse(replace(scenario, pre_vote=False), cluster, seed):
            return ""
        # Real nodes may have failed for a reason that has nothing to do with the election.
        if not rehearse(scenario, cluster, seed):
            return ""
    except NotPossible:
        return ""
    return (
        "this file fails with the current election. In the simulator, it passes without the "
        "pre-vote, as before release 0.10.0. If it is meant to test that older election, add the "
        "line `pre_vote: false`"
    )
