"""The clients of a fuzz plan that watch keys. Like etcd's, they resume at another node."""

from collections import Counter
from collections.abc import Callable
from typing import Final

from paxos._multi.watches import WatchReply
from paxos.protocol import NodeId, node_name
from paxos.simulator._multi.moves import OpenWatch
from paxos.simulator._multi.sentences import describe_watch
from paxos.simulator._multi.world import MultiWorld

_RESUME_COUNT: Final = 4
_RESUME_NS: Final = 5_000_000


class Watchers:
    """Any number of watching clients. The log checker judges the replies that they get.

    Attributes:
        counts: how often watches ended or were resumed, by their names in ``coverage``.
    """

    def __init__(self, world: MultiWorld, note: Callable[[str], None]) -> None:
        self._world, self._note = world, note
        self.counts: Counter[str] = Counter()

    def open(self, watch: OpenWatch, node: NodeId) -> None:
        """Start a client, if its node is running."""
        if replica := self._world.processes[node].replica:
            start = max(replica.learner.store.revision + 1 - watch.revisions_ago, 1)
            self._call(watch, node, start, _RESUME_COUNT)

    def _call(self, watch: OpenWatch, node: NodeId, start: int, resume_count: int) -> None:
        world = self._world

        def on_reply(reply: WatchReply) -> None:
            nonlocal start
            start = reply.through + 1
            self.counts["resumed_watches"] += resume_count < _RESUME_COUNT

        def on_end(first_kept: int | None) -> None:
            self.counts["compacted_watches"] += first_kept is not None
            if resume_count:
                other = world.chance.among(world.members)
                world.after(
                    _RESUME_NS, self._call, watch, other, first_kept or start, resume_count - 1
                )

        if world.processes[node].replica is None:
            on_end(None)
        else:
            self._note(describe_watch(watch, node_name(node), start))
            world.processes[node].watch(watch.key, watch.end, start, on_reply, on_end)
