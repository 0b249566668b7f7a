"""The episodes of ``kv.elections``, which hold and release messages link by link.

Only one bare majority can talk at a time. The next majority shares a single node with it, the
*pivot*, so everything that was acknowledged must survive in that node. The pivot is never the
leader: a new leader is elected for each majority, while old leaders keep uncommitted writes and old
messages wait on their links.
"""

from collections import Counter

from orchestrator.trial._kv.cluster import Cluster
from orchestrator.trial._kv.election_steps import ElectionSteps, links_from
from orchestrator.trial._kv.episodes import Episode


class Elections(ElectionSteps):
    """Episodes that aim faults at elections, and at the moments after acknowledgements."""

    def __init__(self, cluster: Cluster, seed: int, deadline: float, *, restarts: bool) -> None:
        super().__init__(cluster, seed, deadline, restarts=restarts)
        self._hop_count = 2
        self._play_counts: Counter[Episode] = Counter()

    def play(self, episode: Episode) -> None:
        """Run an episode, and heal the network. The episode ends early if a majority is silent."""
        self._attempt(episode)
        self._heal_and_serve()

    def _attempt(self, episode: Episode) -> None:
        # An election takes one round trip, or two with a pre-vote. Try one first.
        self._play_counts[episode] += 1
        self._hop_count = 2 if self._play_counts[episode] % 3 else 4
        with self._tolerating_silence():
            episode(self)
        self._check()

    def rotate(self) -> None:
        """Replace the leader three times, so that nodes lead again after their logs were repaired."""
        self._rotate(3)

    def duel(self) -> None:
        """Let two candidates ask the same node for its vote, one after the other."""
        pivot, (first, second) = self._last_leader, self._await_candidate()
        self._exchange(first, pivot, self._hop_count)
        self._maybe_restart(pivot, 0.85)
        self._await_message(links_from(second, [pivot]))
        self._exchange(second, pivot, self._hop_count)
        self._lead(first, pivot)
        self._write_last()
        self._lead(second, pivot)

    def delay_vote(self) -> None:
        """Hold a vote until another leader has served writes, and its candidate has tried again."""
        pivot, (first, second) = self._last_leader, self._await_candidate()
        self._exchange(first, pivot, self._hop_count - 1)
        votes = self._network.take(links_from([pivot], first))
        self._lead(second, pivot)
        self._await_message(links_from(first, [pivot]), is_new=True)
        self._write_last()
        self._drop(self._all_links)
        self._release_late(votes)
        self._lead(first, pivot)

    def interrupt_leaders(self) -> None:
        """Let two leaders each keep a write to themselves, and let only the older one spread.

        This is Figure 8 of the Raft paper.
        """
        old, (second, rest) = self._last_leader, self._await_candidate(aim_count=2)
        pivot, first = rest[0], [old, *rest[1:]]
        self._connect([], first, second)
        self._drop(links_from([pivot], self._names))
        self._exchange(second, pivot, self._hop_count)
        self._aim(second[0])
        # The old leader's second write overtakes its first.
        for packet in reversed(self._network.take(links_from(first, [pivot]))):
            self._cluster.deliver(packet)
        self._await_reply(links_from([pivot], first))
        # No client sends anything, because a new write would make the old ones safe.
        self._connect([*first, pivot])
        self._release(links_from([pivot], first))
        self._await_heartbeats([*first, pivot], second)
        self._drop(self._all_links)
        self._lead(second, pivot)
        self._replace_leader()
