"""Episodes that test what a voter promises, stores and reports."""

from typing import Final

from orchestrator.trial._kv.cluster import Cluster
from orchestrator.trial._kv.election_steps import links_from
from orchestrator.trial._kv.episodes import listed
from orchestrator.trial._kv.voter_steps import VoterSteps

_READ_THEN_WRITE: Final = ("read", "write", None)


class Voters(VoterSteps):
    """Episodes in which two leaders propose different values for the same slot."""

    def __init__(self, cluster: Cluster, seed: int, deadline: float, *, restarts: bool) -> None:
        super().__init__(cluster, seed, deadline, restarts=restarts)
        self._is_old_sides_turn = True

    def begin(self) -> None:
        """Start the nodes, measure their times, and see whether a lagging node can be elected."""
        super().begin()
        # Raft refuses such a candidate. One attempt is not enough to tell, because it can go wrong.
        for _ in range(2):
            if not self.is_like_paxos:
                self.play(Voters.write_in_later_slot)

    def write_after_vote(self) -> None:
        """Let a voter get the old leader's write after it has voted for a new leader."""
        self._write_late(*self._elect_unnoticed())

    def write_in_later_slot(self) -> None:
        """Do the same with a candidate that has missed the old leader's previous write."""
        self._write_late(*self._elect_unnoticed(is_lagging=True))

    def overwrite_late(self) -> None:
        """Let a voter get the old leader's write after it has accepted the new leader's."""
        old, pivot, new = self._elect_unnoticed()
        outward = links_from(old, [pivot])
        self._drop(outward)
        self._aim(old[0])
        self._await_reply(outward)
        late = self._network.take(outward)
        is_served = self._serve_once([*new, pivot], new, self._few_hops_s)
        self._release_late(late)
        if is_served:
            self._lead(old, pivot)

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
            f"{leader} gets the messages of {listed(new)} once, "
            f"and three round trips with {listed(voters)}"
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
        with self._reelected_after_power_loss(leader, voters, others) as late:
            self._cluster.note(f"new messages from {leader} reach {listed(others)}")
            self._release(links_from([leader], others))
            self._release_late(late)
        self._pass_replies_only(others, leader)
        if self._serve_once([leader, *others], [leader], self._few_hops_s):
            self._lead(voters, others[0])

    def delay_accepted(self) -> None:
        """Let a leader lose power as it sends a write, and get the replies when it leads again."""
        leader, (voters, others) = self._last_leader, self._halves()
        with self._reelected_after_power_loss(leader, voters, others) as late:
            self._drop(self._all_links)
            self._release_late(late)
        self._pass_replies_only(others, leader)
        self._lead(voters, others[0])

    def delay_promise(self) -> None:
        """Hold a vote until its candidate has tried again, and another leader has served one write."""
        old, pivot, new = self._await_challenger()
        self._ask_for_vote(new, pivot)
        votes = self._network.take(links_from([pivot], new))
        follower = self._follower_after_write([*old, pivot])
        # The candidate's ballot must overtake the leader's, which may take it several timeouts.
        self._aim(new[0])
        self._wait(self._limit_s(4), lambda: False)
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
