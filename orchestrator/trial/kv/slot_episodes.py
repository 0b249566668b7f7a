"""Episodes that leave a slot in a state from which the next proposer must recover it."""

from orchestrator.trial.kv.lab import Lab
from orchestrator.trial.kv.link_text import links_from
from orchestrator.trial.kv.voter_episodes import serve_once


def leave_gap(lab: Lab) -> None:
    """Lose one write's messages, let the next write reach a majority, and replace the leader."""
    links = lab.links
    leader = lab.leader
    voters, others = lab.halves()
    outward = links_from([leader], [*voters, *others])
    links.hold_except([leader])
    for _ in range(2):
        links.drop(outward)
        lab.requests.aim(leader)
        links.await_reply(outward)
    links.exchange([leader], voters, 2)
    links.drop(links.all)
    lab.lead(others, voters[0])


def restart_after_write(lab: Lab, *, loses_power: bool = False) -> None:
    """Restart a voter whose vote is the only record of a write that the next majority has."""
    voters, others = lab.halves()
    lab.links.hold_except([lab.leader])
    if serve_once(lab, [lab.leader, *voters], [lab.leader]):
        lab.reboot(voters[0], loses_power=loses_power)
        lab.links.drop(lab.links.all)
        lab.lead(others, voters[0])


def lose_power_after_write(lab: Lab) -> None:
    """Do the same with a power loss."""
    restart_after_write(lab, loses_power=True)


def compete(lab: Lab) -> None:
    """Let one proposer finish phase 1, a second get its value chosen, and the first go on.

    This needs a store without a leader, in which any node proposes its own clients' requests.
    """
    links = lab.links
    pivot = lab.leader
    first, second = lab.halves()
    links.hold_except(first, second, [pivot])
    lab.requests.aim(first[0])
    links.await_reply(links_from(first, second))
    # A follower would have forwarded the request to its leader, or refused it.
    if not links.has_message(links_from(first, second)):
        return
    links.exchange(first, [pivot], 2)
    late = links.take(links_from(first, [pivot]))
    limit_s = lab.waits.election_limit_s
    if not serve_once(lab, [*second, pivot], second[:1], limit_s):
        return
    links.drop(links.all)
    # A proposer usually gets its own report first, so the attempts alternate the proposer.
    if lab.attempt % 2:
        links.release_late(late)
        serve_once(lab, [*first, pivot], first[:1], limit_s)
    else:
        _overtake(lab, pivot, first)
    lab.lead(first, pivot)


def _overtake(lab: Lab, proposer: str, rivals: list[str]) -> None:
    """Let a node propose just after it has seen its rivals' latest ballot."""
    lab.links.await_timeout(links_from(rivals, [proposer]))
    lab.links.exchange(rivals, [proposer])
    lab.links.drop(lab.links.all)
    serve_once(lab, [*rivals, proposer], [proposer])
