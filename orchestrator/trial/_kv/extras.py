"""The player of a part that has ordinary episodes, and episodes with held messages as extras."""

from orchestrator.trial._kv.cluster import Workload
from orchestrator.trial._kv.episodes import SETTLE_S, Episode, Episodes
from orchestrator.trial._kv.voters import Voters


class WithExtras(Voters):
    """Episodes of both kinds on one cluster. Each leaves the network healed."""

    def begin(self) -> None:
        """Start the nodes, and wait until the store serves reads and writes."""
        Episodes.begin(self)

    def play(self, episode: Episode) -> None:
        """Run an ordinary episode."""
        self._cluster.workload = Workload(self._keys)
        Episodes.play(self, episode)

    def play_extra(self, episode: Episode) -> None:
        """Run an episode of :class:`Voters`."""
        if self._cluster.workload.keys:
            self._network.delay_s = 0
            self._heal_and_serve()
            self._cluster.run(SETTLE_S)
        count = self.fault_count
        self._attempt(episode)
        self.fault_count = count + 1
        self._heal_and_serve()

    def finish(self) -> None:
        """Read recent keys once more."""
        Episodes.finish(self)
