"""The step runner's view of the voters of a Multi-Paxos cluster."""

from collections.abc import Iterable, Mapping

from paxos.events import node_key
from paxos.events.quorums import majority
from paxos.runner.backend import Backend
from paxos.runner.multi.replace_interface import DiskState, NodeState
from paxos.scenario.multi.actions import ChangeVoters
from paxos.scenario.verb import DOWN


def current_voters(backend: Backend) -> tuple[str, ...]:
    """Return the voters of the latest epoch that a running node has entered, or else all members.

    This adds nothing to the replicated log, so a later epoch may have been chosen already.
    """
    multi = backend.multi
    states = {} if multi is None else multi.replacing.own_states()
    return newest(states.values()).voters if states else backend.members


def stopped_disks(backend: Backend) -> dict[str, DiskState | None]:
    """Return the disk of each node that is down, or ``None`` for a disk that is unusable."""
    if (multi := backend.multi) is None:
        return {}
    disks: dict[str, DiskState | None] = dict.fromkeys(backend.absent)
    for node in backend.members:
        if node not in disks and backend.condition(node) == DOWN:
            disks[node] = multi.replacing.inspect_disk(node)
    return disks


def stored_states(disks: Mapping[str, DiskState | None]) -> list[NodeState]:
    """Return the states on these disks. They may be newer than those of all running nodes."""
    return [disk.stored for disk in disks.values() if disk and disk.stored]


def why_no_effect(change: ChangeVoters, voters: tuple[str, ...]) -> str:
    """Return why a change leaves these voters as they are, or an empty text if it does not."""
    if change.applied_to(voters) != voters:
        return ""
    role = "voter" if change.verb == "add" else "spare"
    if len(change.nodes) == 1:
        return f"{change.nodes[0]} is already a {role}"
    return f"{', '.join(change.nodes)} are already {role}s"


def few_voters_warning(voters: tuple[str, ...]) -> str:
    """Return a warning if a majority needs every voter, or else an empty text."""
    if majority(len(voters)) < len(voters):
        return ""
    return (
        f"with only {' and '.join(voters)} voting, the cluster stops if a voter fails, "
        "and no voter's disk can be replaced"
    )


def newest(states: Iterable[NodeState]) -> NodeState:
    """Return the state with the highest epoch."""
    return max(states, key=lambda state: state.epoch)


def has_same_voters(state: NodeState, other: NodeState) -> bool:
    """Return whether the same nodes vote with the same disks. A full epoch passes both on."""
    return (state.voters, state.voting_disks) == (other.voters, other.voting_disks)


def able_to_vote(
    nodes: Iterable[str], states: Mapping[str, NodeState], cluster: NodeState
) -> list[str]:
    """Return the nodes that answered from their voting disk, by their own store and the cluster's."""
    able = (
        node
        for node in nodes
        if (state := states.get(node))
        and state.disk == state.voting_disks[node] == cluster.voting_disks[node]
    )
    return sorted(able, key=node_key)
