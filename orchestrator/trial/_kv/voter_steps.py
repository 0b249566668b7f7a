"""The steps from which the episodes of ``voters`` are built.

In many Multi-Paxos programs, a node that has applied a slot no longer votes in it, which hides its
mistakes in voting. So these steps stop a leader's messages when it acknowledges a write, before its
followers can learn of that.
"""

import contextlib
import math
from collections.abc import Iterator
from typing import Final

from orchestrator.trial._kv.election_steps import Nodes, links_from
from orchestrator.trial._kv.elections import Elections
from orchestrator.trial._kv.episodes import Silence, are, listed
from orchestrator.trial._kv.network import Link, Packet
from paxos.checker._registers import Status

_VOTE_REQUEST_LIMIT_COUNT: Final = 4
_LAST_WRITE_LIMIT_COUNT: Final = 4


class VoterSteps(Elections):
    """Elections that the old leader does not notice, and writes that the followers do not learn."""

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
        # A much earlier message is not for an election, and would make later waits too short.
        waited_s = self._cluster.now() - began_s
        if not self._failovers_s or waited_s > self._failover_s / 2:
            self._failovers_s.append(waited_s)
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

    def _send_last_writes(self, leader: str, followers: Nodes) -> list[Packet]:
        """Send the leader writes until no heartbeat follows one, and take its held messages.

        A simulated power loss keeps everything that a node synced before its last message.
        A later heartbeat would therefore preserve the leader's own vote for the write.
        """
        links = links_from([leader], followers)
        packets = self._network.take(links)
        counts: list[int] = []
        for _ in range(_LAST_WRITE_LIMIT_COUNT):
            self._aim(leader)
            self._await_reply(links)
            self._await_arrivals()
            new = self._network.take(links)
            packets += new
            if counts and len(new) <= min(counts):
                break
            counts.append(len(new))
        return packets

    def _pass_replies_only(self, followers: Nodes, leader: str) -> None:
        """Deliver the followers' replies, and lose what the leader has sent in the meantime."""
        inward = links_from(followers, [leader])
        self._await_reply(inward)
        self._cluster.note(f"the replies of {listed(followers)} reach {leader}")
        self._release(inward)
        self._run_hop()
        # A repeated Accept would repair a value that a follower has wrongly overwritten.
        self._await_arrivals()
        self._drop(links_from([leader], self._names))

    def _await_arrivals(self) -> None:
        """Wait until every message is held or delivered. Waits often end just as one is sent."""
        self._cluster.run(self._hop_s, lambda: self._network.next_arrival() == math.inf)

    @contextlib.contextmanager
    def _reelected_after_power_loss(
        self, leader: str, voters: Nodes, others: Nodes
    ) -> Iterator[list[Packet]]:
        """Cut the leader's power as it sends a write, re-elect it, and hold its next writes.

        The nodes in ``others`` stay paused until the block ends.

        Yields:
            The messages that the leader sent to ``others`` before the power loss.
        """
        self._connect([], [leader])
        with self._paused([*voters, *others]) as paused:
            late = self._send_last_writes(leader, others)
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
            yield late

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
        self._await_arrivals()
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
