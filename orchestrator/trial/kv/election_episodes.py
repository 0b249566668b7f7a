"""Episodes that aim faults at elections, and at the moments after acknowledgements.

Only one bare majority can talk at a time. The next majority shares a single node with it, the
*pivot*, so everything that was acknowledged must survive in that node. The pivot is never the
leader: a new leader is elected for each majority, while old leaders keep uncommitted writes and old
messages wait on their links.

Roles are guessed from the direction of messages. A follower that sends to another follower is taken
for a candidate, and a node that sends to all others for the leader. A follower that sends to
another follower as soon as it gets a request is taken for a proposer in a store without a leader.
"""

from orchestrator.trial.kv.lab import Episode, Lab
from orchestrator.trial.kv.link_text import Nodes, links_from
from orchestrator.trial.kv.waits import StoreTimedOut


def play(lab: Lab, episode: Episode) -> None:
    """Run an episode that holds messages, and heal. It ends early if a majority is silent."""
    try:
        episode(lab)
    except StoreTimedOut:
        if lab.cluster.starting:
            raise
    lab.waits.check()
    lab.heal()


def rotate(lab: Lab, count: int = 3) -> None:
    """Replace the leader several times, so that nodes lead again after their logs were repaired."""
    lab.connect([lab.leader, *lab.halves()[0]])
    for _ in range(count):
        _replace_leader(lab)


def duel(lab: Lab) -> None:
    """Let two candidates ask the same node for its vote, one after the other."""
    pivot = lab.leader
    first, second = await_candidate(lab)
    lab.links.exchange(first, [pivot], _election_hop_count(lab))
    # Only a restart reveals a vote that was not saved. But a slow restart hides a double vote,
    # because the candidates move on to later elections meanwhile. So the attempts alternate.
    if lab.attempt % 2 == 1:
        lab.reboot(pivot)
    lab.links.await_timeout(links_from(second, [pivot]))
    lab.links.exchange(second, [pivot], _election_hop_count(lab))
    lab.lead(first, pivot)
    _write_last(lab)
    lab.lead(second, pivot)


def delay_vote(lab: Lab) -> None:
    """Hold a vote until another leader has served writes, and its candidate has tried again."""
    pivot = lab.leader
    first, second = await_candidate(lab)
    lab.links.exchange(first, [pivot], _election_hop_count(lab) - 1)
    votes = lab.links.take(links_from([pivot], first))
    lab.lead(second, pivot)
    lab.links.drop(links_from(first, [pivot]))
    lab.links.await_timeout(links_from(first, [pivot]))
    _write_last(lab)
    lab.links.drop(lab.links.all)
    lab.links.release_late(votes)
    lab.lead(first, pivot)


def interrupt_leaders(lab: Lab) -> None:
    """Let two leaders each keep a write to themselves, and let only the older one spread.

    This is Figure 8 of the Raft paper.
    """
    links = lab.links
    old = lab.leader
    second, rest = await_candidate(lab, write_count=2)
    pivot = rest[0]
    first = [old, *rest[1:]]
    links.hold_except(first, second)
    links.drop(links_from([pivot], lab.names))
    links.exchange(second, [pivot], _election_hop_count(lab))
    lab.requests.aim(second[0])
    # The old leader's second write overtakes its first.
    lab.cluster.deliver_held(links.take(links_from(first, [pivot]))[::-1])
    links.await_reply(links_from([pivot], first))
    # No client sends anything, because a new write would make the old ones safe.
    lab.connect([*first, pivot])
    links.release(links_from([pivot], first))
    _await_heartbeats(lab, [*first, pivot], second[0])
    links.drop(links.all)
    lab.lead(second, pivot)
    _replace_leader(lab)


def await_candidate(lab: Lab, write_count: int = 0) -> tuple[list[str], list[str]]:
    """Separate the leader from two halves of its followers, until one half has a candidate.

    Args:
        write_count: how many writes the leader gets after it is separated.

    Returns:
        The half with the candidate, which is its first node, and the other half.
    """
    links = lab.links
    halves = lab.halves()
    rest = [*halves[0], *halves[1]]
    links.hold_except(*halves)
    # Some programs elect a leader only when a client waits.
    for half in halves:
        lab.requests.write(half[0])
    lab.waits.hop()
    links.drop(links.all)
    for _ in range(write_count):
        lab.requests.aim(lab.leader)
        links.await_reply(links_from([lab.leader], rest))
    # A follower that sends to another follower is probably a candidate.
    links.await_timeout(links_from(rest, rest))
    if not write_count:
        links.drop(links_from([lab.leader], rest))
    ranked = sorted(rest, key=lambda node: not links.has_message(links_from([node], rest)))
    first, second = sorted(halves, key=lambda half: ranked[0] not in half)
    return sorted(first, key=ranked.index), second


def _election_hop_count(lab: Lab) -> int:
    """Allow an election one round trip, or in every third attempt two, for a pre-vote."""
    return 2 if lab.attempt % 3 else 4


def _replace_leader(lab: Lab) -> None:
    """Cut the leader off just after it has acknowledged writes, and connect the other side."""
    links = lab.links
    side = lab.others(lab.majority)
    pivot = lab.rng.choice([name for name in lab.majority if name != lab.leader])
    inward, outward = links_from(side, [pivot]), links_from([pivot], side)
    if lab.waits.failovers_s and lab.rng.random() < 0.5:
        # An old leader steps down when it hears of the new one. Wait until it is a candidate,
        # so that it asks for votes before the pivot does.
        links.drop(outward)
        links.exchange(side, [pivot], 2)
        lab.requests.write(side[0])
        links.drop(inward)
        links.await_timeout(inward)
    _write_last(lab)
    lab.reboot(pivot, 0.5)
    if lab.rng.random() < 0.3:
        links.drop(inward | outward)
    lab.lead(side, pivot)


def _write_last(lab: Lab) -> None:
    """Get writes acknowledged while their messages are reordered, and then hold everything."""
    links = lab.links
    requests = lab.requests
    leader = lab.leader
    followers = [name for name in lab.majority if name != leader]
    outward, inward = links_from([leader], followers), links_from(followers, [leader])
    overtaken = []
    if lab.rng.random() < 0.5:
        links.hold(links.held | outward | inward)
        requests.aim(leader)
        links.await_reply(outward)
        overtaken = links.take(outward)
        links.hold(links.held - outward - inward)
    links.release(inward)
    requests.await_answers([requests.aim(leader)], lab.waits.limit_s(1))
    links.hold(links.all)
    # The replies to these writes reach the leader after one more write, which nobody receives.
    writes = []
    for _ in range(2):
        writes.append(requests.aim(leader))
        links.await_reply(outward)
    links.exchange([leader], followers)
    requests.aim(leader)
    links.await_reply(outward)
    links.release(inward)
    requests.await_answers(writes, lab.waits.hop_s)
    # The old leader is left with a longer log than the others. A slow one gets fewer writes.
    for _ in range(min(lab.rng.choice([0, 3, 70]), int(2 / lab.waits.hop_s))):
        requests.write(leader)
    links.release_late(overtaken)


def _await_heartbeats(lab: Lab, majority: Nodes, outsider: str) -> None:
    """Wait until a node sends far more often than a candidate would, and so probably leads."""
    counts = lab.cluster.network.counts
    for _ in range(8):
        before = counts.copy()
        lab.waits.until(lab.waits.failover_s / 2)
        if any(counts[name, outsider] - before[name, outsider] > 1 for name in majority):
            break
    lab.waits.hop()
