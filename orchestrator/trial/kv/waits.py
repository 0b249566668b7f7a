"""The waits of the episodes. They are multiples of two measured times: a failover and a request."""

import statistics
import time
from collections.abc import Callable
from typing import Final

from orchestrator.trial.kv.cluster import StoreCluster
from paxos.checker.registers import History, check_history

ANSWER_LIMIT_S: Final = 20.0
"""The longest wait for the store to serve a request."""
START_LIMIT_S: Final = 30.0
SETTLE_S: Final = 0.3
_SHORTEST_WAIT_S: Final = 0.01
_CHECK_EVERY_S: Final = 1.0

Condition = Callable[[], bool]


class StoreTimedOut(Exception):
    """The store did not answer in time. That is no failure, because it may only be slow."""

    def __init__(self, what: str, since_ns: int = 0) -> None:
        super().__init__(what)
        self.since_ns = since_ns


class Violated(Exception):
    """The history is not linearizable, so there is no point in going on."""


class Waits:
    """Waits during which messages move. Long ones check the history, and may raise ``Violated``.

    Attributes:
        deadline: the ``time.monotonic()`` at which every wait ends.
        failovers_s: how long each new majority took to serve a write.
        latencies_s: how long reads took on a connected majority.
    """

    def __init__(self, cluster: StoreCluster, deadline: float) -> None:
        self.failovers_s: list[float] = []
        self.latencies_s: list[float] = []
        self.deadline = deadline
        self._cluster = cluster
        self._checked_count = 0

    @property
    def failover_s(self) -> float:
        """The usual time until a new majority serves a write."""
        measured = sorted(self.failovers_s[-20:])
        # A majority that needs no election serves at once, so leave out the shortest times.
        return measured[len(measured) * 2 // 3] if measured else ANSWER_LIMIT_S

    @property
    def hop_s(self) -> float:
        """How long a node may take to react to a message."""
        latency_s = statistics.median(self.latencies_s[-20:] or [0])
        return max(_SHORTEST_WAIT_S, min(2 * latency_s, self.failover_s / 2))

    @property
    def election_limit_s(self) -> float:
        """The longest wait for an election."""
        # A failover is measured too short if a candidate was already waiting.
        return max(self.limit_s(6), ANSWER_LIMIT_S / 5)

    @property
    def is_late(self) -> bool:
        """Whether the deadline has passed."""
        return time.monotonic() >= self.deadline

    def limit_s(self, failover_count: int) -> float:
        """Return the time for a number of failovers."""
        return min(ANSWER_LIMIT_S, failover_count * max(self.failover_s, 5 * self.hop_s))

    def hop(self) -> None:
        """Give the nodes time to react to a message."""
        self._cluster.run(self.hop_s)

    def settle(self) -> None:
        """Let open requests finish."""
        self._cluster.run(SETTLE_S)

    def until(self, limit_s: float, condition: Condition = lambda: False) -> bool:
        """Wait until a condition holds or the time is over, and return whether it holds."""
        end = self._cluster.now() + min(limit_s, self.deadline - time.monotonic())
        while (left_s := end - self._cluster.now()) > 0:
            if self._cluster.run(min(left_s, _CHECK_EVERY_S), condition):
                return True
            self.check()
        self._cluster.watch()
        return False

    def require(self, condition: Condition, failure: str, limit_s: float | None = None) -> None:
        """Wait for a condition, and raise :class:`StoreTimedOut` if it does not hold in time."""
        began_ns = self._cluster.now_ns()
        if not self.until(limit_s or ANSWER_LIMIT_S, condition):
            raise StoreTimedOut(failure, began_ns)

    def check(self) -> None:
        """Check the keys that have new answers."""
        clients = self._cluster.clients
        keys = {op.key for op in clients.answered[self._checked_count :]}
        self._checked_count = len(clients.answered)
        if check_history(History([op for op in clients.operations if op.key in keys])).violation:
            raise Violated
