"""The search for the node that a step means by ``leader``."""

from paxos.lab._multi.backend import multi_backend_of
from paxos.lab._timeouts import StepTimedOut
from paxos.lab.errors import NotPossible
from paxos.lab.world import World
from paxos.scenario.verb import RUNNING


def await_leader(world: World, limit_s: float) -> str:
    """Return the running leader with the highest ballot. If there is none, wait for an election.

    Raises:
        StepTimedOut: there was no leader within the time limit.
    """
    multi = multi_backend_of(world)
    if multi is None:
        raise NotPossible("the nodes run single-decree Paxos, which has no leader")
    until_ns = world.deadline(limit_s)
    # Count before asking the nodes, so that an election in between ends the wait at once.
    election_count = len(world.lines().of("leader_elected"))
    while (leader := multi.find_leader()) is None:
        election_count += 1
        if not _await_elections(world, election_count, until_ns):
            raise StepTimedOut(f"waited {limit_s:g} s, but {why_no_leader(world)}")
    return leader


def _await_elections(world: World, count: int, until_ns: int) -> bool:
    return world.until_lines(lambda lines: len(lines.of("leader_elected")) >= count, until_ns)


def why_no_leader(world: World) -> str:
    """Say that there is no leader, which nodes do not run, and what an election needs."""
    conditions = {
        node: "unavailable" if node in world.absent else world.condition(node)
        for node in world.members
    }
    away = ", ".join(f"{node} is {one}" for node, one in conditions.items() if one != RUNNING)
    return (
        f"no running node is a leader{f' ({away})' if away else ''}; an idle cluster holds no "
        "election, so send a request such as put to a node that can reach a quorum"
    )
