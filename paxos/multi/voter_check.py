"""The check, before a change of members, of which nodes are running and can vote: a *roll call*.

A connection does not show that a peer runs, or that its disk votes. So a node asks with a
``PreVote`` and gets a ``Route``. The roll call affects only progress: any change of members is safe.
"""

from typing import Final

from paxos.multi_protocol.messages import Message, PreVote, Route
from paxos.multi_protocol.replica import Replica

_HOP_COUNT: Final = 1000
"""It marks the question of a roll call, because no chain of real pre-votes is this long."""


class RollCall:
    """One node's part in its own roll calls and in those of its peers."""

    def __init__(self, core: Replica) -> None:
        self._core = core
        # Each peer's latest answer, and when it arrived.
        self._answers: dict[int, tuple[float, Route]] = {}

    def question(self) -> PreVote:
        """Return the message that asks a peer for an answer."""
        return PreVote(self._core.learner.applied, _HOP_COUNT)

    def answer_to(self, message: Message) -> Route | None:
        """Return this node's answer, if the message is the question of a roll call."""
        if isinstance(message, PreVote) and message.hop_count == _HOP_COUNT:
            return self._core.elector.route()
        return None

    def on_answer(self, now_ms: float, peer: int, route: Route) -> None:
        """Record a peer's answer."""
        self._answers[peer] = now_ms, route

    def voting_since(self, since_ms: float) -> set[int]:
        """Return the nodes that have answered since a time with a vote in this node's epoch."""
        routes = {
            peer: route for peer, (at_ms, route) in self._answers.items() if at_ms >= since_ms
        }
        routes[self._core.context.node_id] = self._core.elector.route()
        is_in_epoch = self._core.learner.is_in_epoch
        return {node for node, route in routes.items() if route.votes and is_in_epoch(route.slot)}
