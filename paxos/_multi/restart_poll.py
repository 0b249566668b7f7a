"""How a restarted node catches up in a quiet cluster if its driver reports no connections.

The peers then do not notice the restart, and the node's first request for values may be lost. So
the node pings each peer until it has applied as many slots as that peer's first ``Pong`` reported.
"""

from paxos._multi.context import Context
from paxos._multi.learner import Learner
from paxos._multi.link import Link
from paxos._multi.messages import Have, Ping
from paxos.protocol import NodeId


class RestartPoll:
    """The peers that may still be ahead of this node.

    Attributes:
        targets: the last applied slot of each such peer, or ``None`` until it has answered.
    """

    def __init__(self, context: Context, learner: Learner) -> None:
        self.context = context
        self.learner = learner
        self.targets: dict[NodeId, int | None] = {}
        self._applied_before = 0

    def start(self) -> None:
        """Poll all peers, from the next resend timeout on."""
        self.targets = dict.fromkeys(self.context.peers)

    def on_pong(self, peer: NodeId, peer_applied: int) -> None:
        """Record how far a peer is. Its target can only fall, which it does if the peer restarts."""
        if peer in self.targets:
            target = self.targets[peer]
            self.targets[peer] = peer_applied if target is None else min(target, peer_applied)

    def on_resend_timer(self, links: dict[NodeId, Link]) -> None:
        """Ping the remaining peers. If the log has not grown, ask those that are ahead for values."""
        applied = self.learner.applied
        for peer, target in list(self.targets.items()):
            if target is not None and target <= applied:
                del self.targets[peer]
                continue
            self.context.send(peer, Ping(applied, links[peer].sent_offset))
            if target is not None and applied == self._applied_before:
                self.context.send(peer, Have(applied, lacks=True))
        self._applied_before = applied
