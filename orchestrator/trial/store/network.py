"""A network on which simulated time passes, and the checks that a store serves on it."""

import heapq
import itertools
import math
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from orchestrator.trial.store.cluster import SimulatedCluster
from orchestrator.trial.store.steps import Cause, ClientCall, Envelope, FailingSave
from paxos.checker.registers import Operation, Status, Value

LATENCY_S: Final = 0.001
SPARE_KEY: Final = 0
"""The key of the writes that test whether a store serves. They hide no earlier write."""

_WAITS_S: Final = [0.02 * 1.3**attempt for attempt in range(30)]
"""How long a client waits before each new request: about three minutes in all."""
_SERVING_STEP_COUNT: Final = 30_000


class TimedNetwork:
    """Delivers each message after its delay, and fires each timer when it is due.

    Args:
        delay_of: a message's delay in seconds, which is infinite if the message is lost.
        step_count: the number of steps after which time stops.
        failing_save: chooses a step's ``failing_save``.
    """

    def __init__(
        self,
        cluster: SimulatedCluster,
        delay_of: Callable[[Envelope], float],
        step_count: int,
        failing_save: Callable[[], FailingSave | None] = lambda: None,
    ) -> None:
        self.cluster = cluster
        self._delay_of = delay_of
        self._last_step = len(cluster.steps) + step_count
        self._failing_save = failing_save
        self._arrivals: list[tuple[float, int, Envelope]] = []
        self._order = itertools.count()
        self._timers_due_s = {name: cluster.io(name).due_s() for name in cluster.names}

    @property
    def has_stopped(self) -> bool:
        """Whether all steps are used up."""
        return len(self.cluster.steps) >= self._last_step

    def send(self, envelopes: Iterable[Envelope]) -> None:
        """Schedule the arrival of messages."""
        for envelope in envelopes:
            arrives_s = self.cluster.now_s + self._delay_of(envelope)
            if arrives_s < math.inf:
                heapq.heappush(self._arrivals, (arrives_s, next(self._order), envelope))

    def do(self, node: str, cause: Cause) -> None:
        """Take a step now."""
        self.send(self.cluster.do(node, cause, self._failing_save()))
        self._timers_due_s[node] = self.cluster.io(node).due_s()

    def request(self, node: str, call: ClientCall) -> Operation:
        """Send a client's request, and return its operation."""
        self.do(node, call)
        return self.cluster.clients.operations[-1]

    def wait(self, duration_s: float, until: Callable[[], bool] = lambda: False) -> None:
        """Let time pass."""
        cluster, end_s = self.cluster, self.cluster.now_s + duration_s
        while not (until() or self.has_stopped):
            node = min(self._timers_due_s, key=self._timers_due_s.__getitem__)
            timer_s = self._timers_due_s[node]
            arrival_s = self._arrivals[0][0] if self._arrivals else math.inf
            cluster.now_s = max(cluster.now_s, min(timer_s, arrival_s, end_s))
            if arrival_s <= cluster.now_s:
                envelope = heapq.heappop(self._arrivals)[2]
                self.do(envelope.dest, envelope)
            elif timer_s <= cluster.now_s and (timer := cluster.next_timer(node)):
                self.do(node, timer)
            else:
                return


@dataclass
class StoppedServing(Exception):
    """Clients have waited in vain, although the network among ``group`` was perfect.

    Attributes:
        silent: the nodes that answered no read. Without any, the group served no write.
    """

    group: Sequence[str]
    silent: Sequence[str] = ()


def connecting(cluster: SimulatedCluster, group: Collection[str]) -> TimedNetwork:
    """Return a network that connects these nodes perfectly, and the others to nobody."""

    def delay_of(envelope: Envelope) -> float:
        return LATENCY_S if envelope.sender in group and envelope.dest in group else math.inf

    return TimedNetwork(cluster, delay_of, _SERVING_STEP_COUNT)


def await_write(network: TimedNetwork, group: Sequence[str]) -> None:
    """Send writes to one node after another, until one succeeds."""
    writes: list[Operation] = []

    def is_served() -> bool:
        return any(write.status is Status.OK for write in writes)

    for wait_s, node in zip(_WAITS_S, itertools.cycle(group), strict=False):
        writes.append(network.request(node, ClientCall("write", SPARE_KEY)))
        network.wait(wait_s, is_served)
        if is_served():
            return
    raise StoppedServing(group)


def await_reads(network: TimedNetwork, key: int) -> set[Value]:
    """Read a key until each node has answered or refused, and return the values."""
    nodes = network.cluster.names
    reads: list[Operation] = []

    def silent() -> list[str]:
        answered = {read.node for read in reads if read.end is not None}
        return [node for node in nodes if node not in answered]

    for wait_s in _WAITS_S:
        reads += [network.request(node, ClientCall("read", key)) for node in silent()]
        network.wait(wait_s, lambda: not silent())
        if not silent():
            return {read.seen for read in reads if read.has_seen}
    raise StoppedServing(nodes, silent())
