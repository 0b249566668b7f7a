"""Pacing of background work, so that it cannot crowd out client requests.

Each instance of the core acts alone. After a restart or a long outage, thousands of them
want to resend Learn, ask for the outcome or start a ballot at the same moment. This module
only delays their inputs, as a slow network or a late timer could, so it cannot affect safety.

With this pacing, a node that catches up receives each value at most three times. It can get more
copies if a resend or a page times out, or if it had already taken part in the instance, because it
then asks every peer.

The pacing shows in the log. A resend timeout lists as ``reachable`` only the peers whose turn it
is, and an instance's ``link_up`` can come long after the link did.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Final

from node.single.background.resends import Resends
from node.single.background.throttle import Throttle
from node.single.inputs import Arrival
from node.single.timers import TimerKey, Timers
from paxos.protocol import Instance, LinkUp, NodeId, Received, Started, Status, Timer

PORTION_COUNT: Final = 16
"""The size of a *portion*: a group of background inputs that enter the driver's queue together.

Each kind of background work has its own portions.
"""
STEP_PAUSE_S: Final = 0.002
"""The pause between two portions of cheap inputs. Each such input costs about one core step."""
QUERY_PAUSE_S: Final = 0.1
"""The pause between two portions of expensive timeouts. Each such timeout calls every peer."""


class Pacing:
    """Holds back the driver's background inputs, and releases them in portions.

    Args:
        instances: the driver's instances.
        reachable: returns the peers whose link is up.
        is_stalled: returns whether a connected peer has stopped replying.
        enqueue: puts an input into the driver's queue.
        enabled: false under manual delivery, where the orchestrator sets the pace.

    Attributes:
        message_count: the number of received messages that are held back.
    """

    def __init__(
        self,
        peers: tuple[NodeId, ...],
        instances: Mapping[int, Instance],
        timers: Timers,
        reachable: Callable[[], tuple[NodeId, ...]],
        is_stalled: Callable[[NodeId], bool],
        enqueue: Callable[[Arrival], None],
        *,
        enabled: bool,
    ) -> None:
        self.message_count = 0
        self._peers = peers
        self._instances = instances
        self._timers = timers
        self._reachable = reachable
        self._enqueue = enqueue
        self._enabled = enabled
        self._resends = Resends(peers, self._resend, reachable, is_stalled)
        self._steps = Throttle(PORTION_COUNT, STEP_PAUSE_S, self._release_step)
        # A restart creates one ``Started`` input for each instance that is not learned yet or has
        # an unacknowledged Learn. These inputs get their own queue, so that they do not delay the
        # ``Status`` replies with which the node catches up.
        self._starts = Throttle(PORTION_COUNT, STEP_PAUSE_S, self._release_step)
        self._queries = Throttle(PORTION_COUNT, QUERY_PAUSE_S, self._release_query)

    def defers(self, arrival: Arrival) -> bool:
        """Return whether an input is background work. If so, schedule it for a paced release."""
        if not self._enabled:
            return False
        match arrival.input:
            case Started():
                self._starts.add(arrival)
            case Received(message=Status()) | Received(answer=True):
                self.message_count += 1
                self._steps.add(arrival)
            case _:
                return False
        return True

    def postpones(self, key: TimerKey) -> bool:
        """Return whether an expired timer starts background work. If so, pace its timeout."""
        number, timer, _ = key
        if timer in (Timer.ASK, Timer.OWN_BALLOT):
            self._queries.add(key)
            return True
        if timer is not Timer.RESEND:
            return False
        instance = self._instances[number]
        peers = [peer for peer in self._reachable() if peer in instance.learner.unanswered]
        self._resends.on_timeout(number, peers, instance.config.settings.learn_interval_ms)
        return bool(peers)

    def on_link_up(self, peer: NodeId, unsettled: Iterable[int]) -> None:
        """Start resending the Learns that a peer has not acknowledged."""
        missed = [n for n in unsettled if peer in self._instances[n].learner.unanswered]
        if not self._enabled:
            for number in sorted(missed):
                self._enqueue(Arrival(LinkUp(number, peer)))
            return
        # Resend the newest first. The peer's catch-up fetches the oldest first, so the two start
        # at opposite ends instead of transferring the same values.
        self._resends.on_link_up(peer, sorted(missed, reverse=True))

    def on_step(self, before: Instance, after: Instance) -> None:
        """Note the acknowledgement of a Learn, if this step of the core received one."""
        for peer in before.learner.unanswered:
            if peer in self._peers and peer not in after.learner.unanswered:
                self._resends.on_acknowledged(after.config.instance, peer)

    def on_batch_done(self) -> None:
        """Allow the next portions, each after its pause."""
        for throttle in (self._steps, self._starts, self._queries):
            throttle.on_batch_done()

    def drain(self) -> list[Arrival]:
        """Remove and return the inputs that are held back, because the node stops."""
        self._queries.drain()
        self.message_count = 0
        return self._steps.drain() + self._starts.drain()

    def _resend(self, number: int, peers: list[NodeId]) -> None:
        """Make the core resend an instance's Learn to these peers.

        If the instance's resend timeout is being held back, release it. Otherwise queue a
        ``LinkUp`` input for each peer, which also makes the core resend.
        """
        others = set(self._instances[number].learner.unanswered) - set(peers)
        if timeout := self._timers.release((number, Timer.RESEND, 0), without=others):
            self._steps.add(timeout)
        else:
            for peer in peers:
                self._steps.add(Arrival(LinkUp(number, peer)))

    def _release_step(self, arrival: Arrival) -> bool:
        if isinstance(arrival.input, Received):
            self.message_count -= 1
        self._enqueue(arrival)
        return True

    def _release_query(self, key: TimerKey) -> bool:
        timeout = self._timers.release(key)
        return timeout is not None and self._release_step(timeout)
