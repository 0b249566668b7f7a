"""Episodes that test what a voter promises, stores and reports.

In each, two leaders propose different values for the same slot. In many Multi-Paxos programs, a
node that has applied a slot no longer votes in it, which hides its mistakes in voting. So these
episodes stop a leader's messages when it acknowledges a write, before its followers learn of that.
"""

import contextlib
from collections.abc import Iterator
from typing import Final

from orchestrator.trial.kv.election_episodes import await_candidate
from orchestrator.trial.kv.lab import Lab
from orchestrator.trial.kv.link_text import Nodes, links_from
from orchestrator.trial.kv.network import Packet
from orchestrator.trial.kv.waits import StoreTimedOut
from paxos.checker.registers import Status

_VOTE_REQUEST_LIMIT_COUNT: Final = 4
_LAST_WRITE_LIMIT_COUNT: Final = 4
_READ_THEN_WRITE: Final = ("read", "write", None)

Sides = tuple[list[str], str, list[str]]
"""The old leader's side, which starts with that leader, the pivot, and the candidate's side."""


def write_after_vote(lab: Lab) -> None:
    """Let a voter get the old leader's write after it has voted for a new leader."""
    _write_late(lab, *_elect_unnoticed(lab))


def write_in_later_slot(lab: Lab) -> None:
    """Do the same with a candidate that has missed the old leader's previous write."""
    _write_late(lab, *_elect_unnoticed(lab, is_lagging=True))


def restart_voter(lab: Lab, *, loses_power: bool = False) -> None:
    """Restart a voter after it has voted, and then let it get the old leader's write."""
    old, pivot, new = _elect_unnoticed(lab)
    lab.reboot(pivot, loses_power=loses_power)
    _write_late(lab, old, pivot, new)


def lose_voters_power(lab: Lab) -> None:
    """Do the same with a power loss."""
    restart_voter(lab, loses_power=True)


def overwrite_late(lab: Lab) -> None:
    """Let a voter get the old leader's write after it has accepted the new leader's."""
    old, pivot, new = _elect_unnoticed(lab)
    outward = links_from(old, [pivot])
    lab.links.drop(outward)
    _write_at_each(lab, old[:1], [pivot])
    late = lab.links.take(outward)
    is_served = serve_once(lab, [*new, pivot], new)
    lab.links.release_late(late)
    if is_served:
        lab.lead(old, pivot)


def report_two_values(lab: Lab) -> None:
    """Hold an election between nodes with the old and the new leader's value for one slot."""
    old, pivot, new = _await_challenger(lab)
    lab.links.await_arrivals()
    vote_requests = lab.links.take(links_from(new, old))
    _elect(lab, new, pivot)
    _write_through(lab, old, pivot)
    follower = _follower_after_write(lab, [*new, pivot])
    # A candidate usually gets its own report first, so each side takes its turn.
    candidates, voters = (old, [follower]) if lab.attempt % 2 else ([follower], old)
    with lab.paused(voters):
        # If voters send no refusals, only these make the old leader step down and run again.
        lab.links.release_late(vote_requests)
        lab.links.drop(lab.links.all)
        lab.requests.aim(candidates[0])
        lab.links.require_timeout(links_from(candidates, voters))
        lab.links.release(links_from(candidates, voters))
    lab.lead(old, follower)


def prepare_lower_ballot(lab: Lab) -> None:
    """Let a voter answer two candidates, and get the second one's write before the first's."""
    pivot = lab.leader
    halves = await_candidate(lab)
    for half in halves:
        lab.links.require_timeout(links_from(half, [pivot]))
    # In the same round, the node with the higher name usually has the higher ballot.
    second, first = sorted(halves)
    for half in (first, second):
        lab.links.exchange(half, [pivot], 2)
        _write_at_each(lab, half)
    if serve_once(lab, [*second, pivot], second[:1]):
        lab.lead(first, pivot)


def repeat_write(lab: Lab) -> None:
    """Let a follower lead while it still waits for its write, which was read and overwritten."""
    links = lab.links
    leader = lab.leader
    new, voters = lab.halves()
    outward = links_from([leader], voters)
    links.hold_except([leader], new)
    write = lab.requests.aim(new[0])
    links.await_reply(links_from(new, [leader]))
    links.release(links_from(new, [leader]))
    for function in _READ_THEN_WRITE:
        links.await_reply(outward)
        links.exchange([leader], voters, 2)
        links.drop(outward)
        if function:
            lab.cluster.request(leader, function, write.key)
    links.drop(links_from([leader], new))
    lab.lead(new, voters[0])


def delay_promise(lab: Lab) -> None:
    """Hold a vote until its candidate has tried again, and another leader has served one write."""
    old, pivot, new = _await_challenger(lab)
    _ask_for_vote(lab, new, pivot)
    votes = lab.links.take(links_from([pivot], new))
    follower = _follower_after_write(lab, [*old, pivot])
    # The candidate's ballot must overtake the leader's, which may take it several timeouts.
    lab.requests.aim(new[0])
    lab.waits.until(lab.waits.limit_s(4))
    lab.links.drop(lab.links.all)
    lab.links.release_late(votes)
    _write_at_each(lab, new)
    _write_at_each(lab, new)
    lab.lead(new, follower)


def split_writes(lab: Lab) -> None:
    """Let each write reach only half of the followers, and then replace the leader."""
    links = lab.links
    leader = lab.leader
    first, second = lab.halves()
    outward = links_from([leader], [*first, *second])
    links.hold_except([leader])
    writes = []
    for half in (first, second, first):
        writes.append(lab.requests.aim(leader))
        links.await_reply(outward)
        links.exchange([leader], half)
        links.drop(outward)
    links.release(links_from([*first, *second], [leader]))
    lab.requests.await_answers(writes, lab.waits.hop_s)
    links.drop(links.all)
    lab.lead(first, second[0])


def lose_leaders_power(lab: Lab) -> None:
    """Let a leader lose power as it sends a write, and deliver that write after a newer one."""
    leader = lab.leader
    voters, others = lab.halves()
    with _reelected_after_power_loss(lab, voters, others) as late:
        lab.links.release(links_from([leader], others))
        lab.links.release_late(late)
    _pass_replies_only(lab, others)
    if serve_once(lab, [leader, *others], [leader]):
        lab.lead(voters, others[0])


def delay_accepted(lab: Lab) -> None:
    """Let a leader lose power as it sends a write, and get the replies when it leads again."""
    voters, others = lab.halves()
    with _reelected_after_power_loss(lab, voters, others) as late:
        lab.links.drop(lab.links.all)
        lab.links.release_late(late)
    _pass_replies_only(lab, others)
    lab.lead(voters, others[0])


# --- elections that the old leader does not notice ------------------------------------


def _elect_unnoticed(lab: Lab, *, is_lagging: bool = False) -> Sides:
    """Let the pivot vote for a new leader, and hold all that this leader sends afterwards.

    Args:
        is_lagging: whether the old leader and the pivot first serve one more write.
    """
    old, pivot, new = _await_challenger(lab)
    if is_lagging:
        _write_through(lab, old, pivot)
    _elect(lab, new, pivot)
    return old, pivot, new


def _elect(lab: Lab, side: Nodes, pivot: str) -> None:
    """Let the pivot vote for a side's candidate, and hold the writes that the side then sends."""
    _ask_for_vote(lab, side, pivot)
    lab.links.exchange([pivot], side)
    _write_at_each(lab, side)


def _await_challenger(lab: Lab) -> Sides:
    """Hold the followers' messages until one half of them has a candidate."""
    links = lab.links
    waits = lab.waits
    leader = lab.leader
    new, rest = lab.halves()
    began_s = lab.cluster.now()
    # The leader's heartbeats keep the other half from starting an election.
    heard = links_from(new, new) | links_from([leader, *rest], rest) | {(leader, leader)}
    links.hold(links.all - heard)
    # Some programs elect a leader only when a client waits.
    lab.requests.aim(new[0])
    links.require_timeout(links_from(new, rest) | links_from(rest, new))
    # A much earlier message is not for an election, and would make later waits too short.
    waited_s = lab.cluster.now() - began_s
    if not waits.failovers_s or waited_s > waits.failover_s / 2:
        waits.failovers_s.append(waited_s)
    if not links.has_message(links_from(new, rest)):
        new, rest = rest, new
    pivot = rest[0]
    old = [leader, *rest[1:]]
    links.hold_except(old, new)
    return old, pivot, new


def _ask_for_vote(lab: Lab, side: Nodes, pivot: str) -> None:
    """Pass a side's messages to the pivot until it replies, and hold the reply."""
    replies = links_from([pivot], side)
    lab.links.drop(replies)
    # The first message may only be a forwarded request.
    for _ in range(_VOTE_REQUEST_LIMIT_COUNT):
        lab.links.require_timeout(links_from(side, [pivot]))
        lab.links.exchange(side, [pivot])
        if lab.links.has_message(replies):
            return


# --- writes that the followers do not learn -------------------------------------------


def _write_at_each(lab: Lab, names: Nodes, dests: Nodes = ()) -> None:
    """Send each node a write, and wait for their messages to ``dests``, or else to any others."""
    for name in names:
        lab.requests.aim(name)
    lab.links.await_reply(links_from(names, dests or lab.others(names)))


def _write_late(lab: Lab, old: Nodes, pivot: str, new: Nodes) -> None:
    """Send the old leader a write. If that succeeds, let the new leader read it."""
    if _write_through(lab, old, pivot):
        lab.lead(new, pivot)


def _write_through(lab: Lab, side: Nodes, pivot: str) -> bool:
    """Send a write to a side's first node, and return whether the pivot helped it to succeed."""
    # The pivot's refusal of an earlier heartbeat would depose the leader.
    lab.links.await_arrivals()
    lab.links.drop(links_from(side, [pivot]) | links_from([pivot], side))
    return bool(serve_once(lab, [*side, pivot], side[:1]))


def _follower_after_write(lab: Lab, majority: Nodes) -> str:
    """Let a majority serve one write, and return a node that has probably not learned of it."""
    if not (leader := serve_once(lab, majority, majority, lab.waits.election_limit_s)):
        raise StoreTimedOut("no write succeeded in a bare majority")
    return next(name for name in reversed(majority) if name != leader)


def serve_once(lab: Lab, majority: Nodes, writers: Nodes, limit_s: float = 0) -> str:
    """Let a majority talk until a write succeeds, and return the node that replied, if any."""
    cluster = lab.cluster
    links = links_from(majority, majority)
    held = lab.links.held
    few_hops_s = 10 * lab.waits.hop_s
    lab.links.hold(held | links)
    answered = cluster.clients.answered
    first = len(cluster.clients.answered)
    writes = [lab.requests.aim(name) for name in writers]
    next_s = cluster.now() + few_hops_s
    leaders: list[str] = []

    def is_served() -> bool:
        nonlocal next_s, writes
        # A node may print its messages before its reply, so each waits for a moment.
        if packets := lab.links.take(links):
            cluster.run(lab.waits.hop_s / 5)
        leaders.extend(x.node for x in answered[first:] if x.status is Status.OK and x.may_write)
        (cluster.lose_held if leaders else cluster.deliver_held)(packets)
        if not leaders and cluster.now() >= next_s:
            next_s = cluster.now() + few_hops_s
            writes = [lab.requests.aim(write.node) if write.end else write for write in writes]
        return bool(leaders)

    lab.waits.until(limit_s or few_hops_s, is_served)
    lab.links.drop(links)
    lab.links.hold(held)
    return leaders[0] if leaders else ""


# --- a leader that loses its own vote -------------------------------------------------


@contextlib.contextmanager
def _reelected_after_power_loss(lab: Lab, voters: Nodes, others: Nodes) -> Iterator[list[Packet]]:
    """Cut the leader's power as it sends a write, re-elect it, and hold its next writes.

    The nodes in ``others`` stay paused until the block ends.

    Yields:
        The messages that the leader sent to ``others`` before the power loss.
    """
    links = lab.links
    leader = lab.leader
    outward = links_from([leader], others)
    replies = links_from(voters, [leader])
    links.hold_except([leader])
    with lab.paused(others):
        with lab.paused(voters):
            late = _send_last_writes(lab, others)
            links.drop(links.all)
            lab.reboot(leader, loses_power=True)
            lab.requests.aim(leader)
            links.require_timeout(links_from([leader], voters))
            links.drop(outward)
            links.release(links_from([leader], voters))
        links.await_reply(replies)
        # Once the leader leads again, further messages could only depose it.
        for packet in links.take(replies):
            if links.has_message(outward):
                lab.cluster.lose_held([packet])
            else:
                lab.cluster.deliver_held([packet])
                links.await_reply(outward)
        _write_at_each(lab, [leader])
        yield late


def _send_last_writes(lab: Lab, followers: Nodes) -> list[Packet]:
    """Send the leader writes until no heartbeat follows one, and take its held messages.

    A simulated power loss keeps everything that a node synced before its last message.
    A later heartbeat would therefore preserve the leader's own vote for the write.
    """
    outward = links_from([lab.leader], followers)
    packets = lab.links.take(outward)
    counts: list[int] = []
    for _ in range(_LAST_WRITE_LIMIT_COUNT):
        _write_at_each(lab, [lab.leader], followers)
        lab.links.await_arrivals()
        packets += (new := lab.links.take(outward))
        if counts and len(new) <= min(counts):
            break
        counts.append(len(new))
    return packets


def _pass_replies_only(lab: Lab, followers: Nodes) -> None:
    """Deliver the followers' replies, and lose what the leader has sent in the meantime."""
    inward = links_from(followers, [lab.leader])
    lab.links.await_reply(inward)
    lab.links.release(inward)
    lab.waits.hop()
    # A repeated Accept would repair a value that a follower has wrongly overwritten.
    lab.links.await_arrivals()
    lab.links.drop(links_from([lab.leader], lab.names))
