"""Episodes that test what a voter promises, stores and reports.

A Paxos acceptor that knows a slot's chosen value no longer votes in it, which hides every mistake
in its voting. So these episodes stop a leader's messages at the moment when it acknowledges a
write, before its followers can learn of that.
"""

import contextlib
from collections.abc import Iterator
from typing import Final

from orchestrator.trial._kv.cluster import Cluster
from orchestrator.trial._kv.election_steps import Nodes, links_from
from orchestrator.trial._kv.elections import Elections
from orchestrator.trial._kv.episodes import Silence, are, listed
from orchestrator.trial._kv.network import Link
from paxos.checker._registers import Status

_VOTE_REQUEST_LIMIT_COUNT: Final = 4
_READ_THEN_WRITE: Final = ("read", "write", None)


class Voters(Elections):
    """Episodes in which two leaders propose different values for the same slot."""

    def __init__(self, cluster: Cluster, seed: int, deadline: float, *, restarts: bool) -> None:
        super().__init__(cluster, seed, deadline, restarts=restarts)
        self._is_old_sides_turn = True

    def begin(self) -> None:
        """Start the nodes, measure their times, and see whether a node can lead without a write."""
        super().begin()
        # A Raft voter refuses such a candidate. So does any voter if the attempt goes wrong.
        for _ in range(2):
            if not self.is_like_paxos:
                self.play(Voters.write_in_later_slot)

    def write_after_vote(self) -> None:
        """Let a voter get the old leader's write after it has voted for a new leader."""
        self._write_late(*self._elect_unnoticed())

    def write_in_later_slot(self) -> None:
        """Do the same with a candidate that has missed the old leader's previous write."""
        self._write_late(*self._elect_unnoticed(is_lagging=True))

    def restart_voter(self) -> None:
        """Restart a voter after it has voted, and then let it get the old leader's write."""
        old, pivot, new = self._elect_unnoticed()
        self._maybe_restart(pivot, 1)
        self._write_late(old, pivot, new)

    def lose_voters_power(self) -> None:
        """Let a voter lose power after it has voted, and then get the old leader's write."""
        old, pivot, new = self._elect_unnoticed()
        self._power_cycle(pivot)
        self._write_late(old, pivot, new)

    def report_two_values(self) -> None:
        """Hold an election between nodes with the old and the new leader's value for one slot."""
        old, pivot, new = self._elect_unnoticed()
        self._write_through(old, pivot)
        follower = self._follower_after_write([*new, pivot])
        # A candidate usually gets its own report first, so each side takes its turn.
        candidates, voters = (old, [follower]) if self._is_old_sides_turn else ([follower], old)
        self._is_old_sides_turn = not self._is_old_sides_turn
        self._drop(self._all_links)
        with self._paused(voters):
            self._aim(candidates[0])
            self._await_election(links_from(candidates, voters))
            self._release(links_from(candidates, voters))
        self._lead(old, follower)

    def prepare_lower_ballot(self) -> None:
        """Let a voter answer two candidates, and get the second one's write before the first's."""
        pivot, halves = self._last_leader, self._await_candidate()
        for half in halves:
            self._await_election(links_from(half, [pivot]))
        # In the same round, the node with the higher name usually has the higher ballot.
        second, first = sorted(halves)
        for half in (first, second):
            self._exchange(half, pivot, 2)
            self._aim_at_each(half, 1)
        if self._serve_once([*second, pivot], second[:1], self._few_hops_s):
            self._lead(first, pivot)

    def repeat_write(self) -> None:
        """Let a follower lead while it still waits for its write, which was read and overwritten."""
        leader, (new, voters) = self._last_leader, self._halves()
        outward, inward = links_from([leader], voters), links_from(voters, [leader])
        self._connect([], [leader], new)
        self._cluster.note(
            f"a request from {new[0]} reaches {leader}, which serves it and two more"
        )
        write = self._aim(new[0])
        self._await_reply(links_from(new, [leader]))
        self._release(links_from(new, [leader]))
        for function in _READ_THEN_WRITE:
            self._await_reply(outward)
            self._pass(outward, inward)
            self._pass(inward, outward)
            self._drop(outward)
            if function:
                self._request(leader, function, write)
        self._drop(links_from([leader], new))
        self._lead(new, voters[0])

    def lose_leaders_power(self) -> None:
        """Let a leader lose power as it sends a write, and deliver that write after a newer one."""
        leader, (voters, others) = self._last_leader, self._halves()
        self._connect([], [leader])
        for _ in range(2):
            self._aim(leader)
            self._await_reply(links_from([leader], others))
        late = self._network.take(links_from([leader], others))
        with self._paused([*voters, *others]) as paused:
            self._drop(self._all_links)
            self._power_cycle(leader)
            self._aim(leader)
            self._await_election(links_from([leader], voters))
            self._cluster.note(f"messages from {leader} reach only {listed(voters)}")
            self._drop(links_from([leader], others))
            self._release(links_from([leader], voters))
            self._resume(voters, paused)
            self._await_reply(links_from(voters, [leader]))
            # Once the leader leads again, further messages could only depose it.
            for packet in self._network.take(links_from(voters, [leader])):
                if self._network.is_holding_any(links_from([leader], others)):
                    self._lose([packet])
                else:
                    self._deliver([packet])
                    self._await_reply(links_from([leader], others))
            self._aim_at_each([leader], 1)
            self._cluster.note(f"new messages from {leader} reach {listed(others)}")
            self._release(links_from([leader], others))
            self._release_late(late)
        if self._serve_once([leader, *others], [leader], self._few_hops_s):
            self._lead(voters, others[0])

    def delay_promise(self) -> None:
        """Hold a vote until its candidate has tried again, and another leader has served one write."""
        old, pivot, new = self._await_challenger()
        self._ask_for_vote(new, pivot)
        votes = self._network.take(links_from([pivot], new))
        follower = self._follower_after_write([*old, pivot])
        # The candidate's ballot must overtake the leader's, which may take two attempts.
        for _ in range(2):
            self._aim(new[0])
            self._drop(links_from(new, [follower]))
            self._await_election(links_from(new, [follower]))
        self._drop(self._all_links)
        self._release_late(votes)
        self._aim_at_each(new, 2)
        self._lead(new, follower)

    def split_writes(self) -> None:
        """Let each write reach only half of the followers, and then replace the leader."""
        leader, (first, second) = self._last_leader, self._halves()
        outward = links_from([leader], [*first, *second])
        self._connect([], [leader])
        writes = []
        for half in (first, second, first):
            writes.append(self._aim(leader))
            self._cluster.note(f"a write from {leader} reaches only {listed(half)}")
            self._await_reply(outward)
            self._pass(links_from([leader], half), links_from(half, [leader]))
            self._drop(outward)
        self._release(links_from([*first, *second], [leader]))
        self._await_answers(writes, self._hop_s)
        self._drop(self._all_links)
        self._lead(first, second[0])

    # --- steps ------------------------------------------------------------------------

    def _await_challenger(self) -> tuple[list[str], str, list[str]]:
        """Hold the followers' messages until one half of them has a candidate.

        Returns:
            The leader's side, which starts with the leader, the pivot, and the candidate's side.
        """
        leader, (new, rest), began_s = self._last_leader, self._halves(), self._cluster.now()
        # The leader's heartbeats keep the other half from starting an election.
        self._network.holding = self._all_links.difference(
            links_from(new, new), links_from([leader, *rest], rest), {(leader, leader)}
        )
        self._cluster.note(f"messages to {leader}, and to or from {listed(new)}, are held")
        # Some programs elect a leader only when a client waits.
        self._aim(new[0])
        self._await_election(links_from(new, rest) | links_from(rest, new))
        self._failovers_s.append(self._cluster.now() - began_s)
        if not self._network.is_holding_any(links_from(new, rest)):
            new, rest = rest, new
        pivot, old = rest[0], [leader, *rest[1:]]
        self._connect([], old, new)
        return old, pivot, new

    def _await_election(self, links: set[Link]) -> None:
        self._await(lambda: self._network.is_holding_any(links), "", self._election_limit_s)

    def _ask_for_vote(self, side: Nodes, pivot: str) -> None:
        """Pass a side's messages to the pivot until it replies, and hold the reply."""
        replies = links_from([pivot], side)
        self._drop(replies)
        # The first message may only be a forwarded request.
        for _ in range(_VOTE_REQUEST_LIMIT_COUNT):
            self._await_election(links_from(side, [pivot]))
            self._exchange(side, pivot, 1)
            if self._network.is_holding_any(replies):
                return

    def _write_late(self, old: Nodes, pivot: str, new: Nodes) -> None:
        """Send the old leader a write. If that succeeds, let the new leader read it."""
        if self._write_through(old, pivot):
            self._lead(new, pivot)

    def _power_cycle(self, name: str) -> None:
        self._cut_power([name], f"{name} loses power and is restarted")
        self._start([name])

    def _elect_unnoticed(self, *, is_lagging: bool = False) -> tuple[list[str], str, list[str]]:
        """Let the pivot vote for a new leader, and hold all that this leader sends afterwards.

        Args:
            is_lagging: whether the old leader and the pivot first serve one more write.
        """
        old, pivot, new = self._await_challenger()
        has_missed_write = is_lagging and self._write_through(old, pivot)
        self._ask_for_vote(new, pivot)
        self._cluster.note(f"the reply of {pivot} reaches {listed(new)}")
        self._pass(links_from([pivot], new), links_from(new, [pivot]))
        if has_missed_write and self._network.is_holding_any(links_from(new, [pivot])):
            self.is_like_paxos = True
        self._aim_at_each(new, 1)
        return old, pivot, new

    def _write_through(self, side: Nodes, pivot: str) -> bool:
        """Send a write to a side's first node, and return whether the pivot helped it to succeed."""
        # The pivot's refusal of an earlier heartbeat would depose the leader.
        self._drop(links_from(side, [pivot]) | links_from([pivot], side))
        return bool(self._serve_once([*side, pivot], side[:1], self._few_hops_s))

    def _follower_after_write(self, majority: Nodes) -> str:
        """Let a majority serve one write, and return a node that has probably not learned of it."""
        if not (leader := self._serve_once(majority, majority, self._election_limit_s)):
            raise Silence("no write succeeded", "")
        return next(name for name in reversed(majority) if name != leader)

    def _serve_once(self, majority: Nodes, writers: Nodes, limit_s: float) -> str:
        """Let a majority talk until a write succeeds, and return the node that replied, if any."""
        cluster, links = self._cluster, links_from(majority, majority)
        cluster.note(f"{listed(sorted(majority))} may exchange messages for one write")
        holding, self._network.holding = self._network.holding, self._network.holding | links
        answered, first = cluster.clients.answered, len(cluster.clients.answered)
        writes, next_s = [self._aim(name) for name in writers], cluster.now() + self._few_hops_s
        leaders: list[str] = []

        def is_served() -> bool:
            nonlocal next_s, writes
            # A node may print its messages before its reply, so each waits for a moment.
            if packets := self._network.take(links):
                cluster.run(self._hop_s / 5)
            leaders.extend(
                one.node for one in answered[first:] if one.status is Status.OK and one.may_write
            )
            for packet in packets:
                cluster.deliver(packet, arrives=not leaders)
            if not leaders and cluster.now() >= next_s:
                next_s = cluster.now() + self._few_hops_s
                writes = [self._aim(one.node) if one.end else one for one in writes]
            return bool(leaders)

        self._wait(limit_s, is_served)
        self._drop(links)
        self._network.holding = holding
        return leaders[0] if leaders else ""

    def _aim_at_each(self, names: Nodes, count: int) -> None:
        for _ in range(count):
            for name in names:
                self._aim(name)
            self._await_reply(links_from(names, self._others(names)))

    @contextlib.contextmanager
    def _paused(self, names: Nodes) -> Iterator[list[str]]:
        """Pause nodes so that they start no election, and yield those that are still paused."""
        paused = list(names)
        self._cluster.note(f"{are(sorted(names))} paused")
        for name in names:
            self._cluster.nodes[name].process.pause()
        try:
            yield paused
        finally:
            self._resume(list(paused), paused)

    def _resume(self, names: Nodes, paused: list[str]) -> None:
        self._cluster.note(f"{are(sorted(names))} resumed")
        for name in names:
            # A node should find its messages before it notices that its timeout has expired.
            self._cluster.nodes[name].flush()
            self._cluster.nodes[name].process.resume()
            paused.remove(name)

    @property
    def _few_hops_s(self) -> float:
        return 10 * self._hop_s
