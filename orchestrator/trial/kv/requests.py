"""The steps in which clients send requests and wait for the store to serve them."""

import itertools
from collections.abc import Callable, Sequence
from typing import Final

from orchestrator.trial.kv.cluster import RequestMix, StoreCluster
from orchestrator.trial.kv.link_text import Nodes
from orchestrator.trial.kv.waits import SETTLE_S, Condition, Waits
from paxos.checker.registers import Operation, Status
from paxos.checker.registers.history import Value

_FIRST_READS_S: Final = 1.0
"""The wait for reads before any failover is measured. A follower may never answer them."""
_ACKNOWLEDGED_KEY_COUNT: Final = 16
_UNANSWERED_KEY_COUNT: Final = 6
"""How many of the latest keys of each kind a new leader must read."""
_BATCH_KEY_COUNT: Final = 8


class Requests:
    """The clients, as an episode controls them.

    Attributes:
        keys: the keys of the random requests.
        used_keys: the keys to read once more at the end of the part.
        acknowledged: successful writes that each new leader must read. Each has a key of its own,
            so no later write hides that it was lost.
    """

    def __init__(self, cluster: StoreCluster, waits: Waits) -> None:
        self.new_key = itertools.count(1).__next__
        self.keys = [self.new_key(), self.new_key()]
        self.used_keys = list(self.keys)
        self.acknowledged: list[Operation] = []
        self._aimed: list[Operation] = []
        self._cluster = cluster
        self._waits = waits

    def send_randomly(self, read_only: Nodes = (), *, spares_keys: bool = False) -> None:
        """Keep sending random requests. With ``spares_keys``, all writes go to another key."""
        diverted_to = self.new_key() if spares_keys else None
        self._cluster.workload = RequestMix(self.keys, read_only, diverted_to)

    def stop(self) -> None:
        """Stop the random requests."""
        self._cluster.workload = RequestMix()

    def await_read(self, when: str, but: Nodes = ()) -> None:
        """Wait until a new read succeeds at a node that is not in ``but``."""
        served = self.served(lambda op: op.f == "read" and op.has_seen and op.node not in but)
        self._waits.require(served, f"no read succeeded {when}")

    def await_write(self, when: str, but: Nodes = ()) -> None:
        """Wait until a new write succeeds at a node that is not in ``but``."""
        served = self.served(lambda op: op.may_write and op.node not in but)
        self._waits.require(served, f"no write succeeded {when}")

    def served(self, is_wanted: Callable[[Operation], bool]) -> Condition:
        """Return a test for whether a wanted request was sent and answered after this call."""
        answered = self._cluster.clients.answered
        now_ns = self._cluster.now_ns()
        seen_count = len(answered)

        def has_succeeded() -> bool:
            nonlocal seen_count
            new = answered[seen_count:]
            seen_count = len(answered)
            return any(op.start >= now_ns and is_wanted(op) for op in new)

        return has_succeeded

    def audit(self, when: str, but: Nodes = ()) -> None:
        """Read the keys before a new write can hide a lost one."""
        # Writes go on, to another key: some leaders serve no read until they commit a write.
        self.send_randomly(spares_keys=True)
        self.await_read(when, but)
        self.read_everywhere(self.keys)
        self.await_write(when, but)

    def read_everywhere(self, keys: Sequence[int]) -> None:
        """Read these keys at every node."""
        reads = self._read(keys, self._cluster.names)
        self._waits.settle()
        self._await_all(reads, self._cluster.clients.timeout_s - SETTLE_S)

    def write(self, name: str) -> Operation:
        """Send a write to a new key."""
        self._cluster.request(name, "write", self.new_key())
        return self._cluster.clients.operations[-1]

    def aim(self, name: str) -> Operation:
        """Send a write that later leaders must read, even if it gets no answer."""
        self._aimed.append(self.write(name))
        return self._aimed[-1]

    def await_answers(self, operations: Sequence[Operation], limit_s: float) -> None:
        """Wait until these requests are answered, or the time is over."""
        self._waits.until(limit_s, lambda: all(op.end is not None for op in operations))

    def serve(self, names: Nodes, when: str, limit_s: float | None = None) -> list[Operation]:
        """Keep sending writes to these nodes until one is acknowledged, and return them all."""
        writes: list[Operation] = []
        next_s = 0.0
        began_s = self._cluster.now()

        def is_served() -> bool:
            nonlocal next_s
            if any(op.status is Status.OK for op in writes):
                return True
            if (now_s := self._cluster.now()) >= next_s:
                next_s = now_s + max(self._waits.hop_s, (now_s - began_s) / 5)
                writes.extend(map(self.write, names))
            return False

        self._waits.require(is_served, f"no write succeeded {when}", limit_s)
        self.acknowledged += [op for op in writes if op.status is Status.OK][:2]
        return writes

    def read_back(self, names: Nodes) -> None:
        """Read the keys of recent single writes. A node may show a wrong entry only as leader."""
        self.acknowledged += [op for op in self._aimed if op.status is Status.OK]
        self._aimed = [op for op in self._aimed if op.status is Status.UNKNOWN]
        del self.acknowledged[:-_ACKNOWLEDGED_KEY_COUNT], self._aimed[:-_UNANSWERED_KEY_COUNT]
        reads = self._read([op.key for op in self.acknowledged + self._aimed], names)
        waits = self._waits
        self._await_all(reads, waits.limit_s(1) if waits.failovers_s else _FIRST_READS_S)
        if times := [op.end - op.start for op in reads if op.end and op.has_seen]:
            waits.latencies_s.append(min(times) / 1e9)

    def read_unread_keys(self, leader: str = "") -> None:
        """Read each key that was written since its last read, whatever the write's outcome was.

        A leader is asked first, because an election leaves too many keys to read them everywhere.
        For the rest every node is asked, and one answer is enough: a follower may serve no reads.

        Raises:
            StoreTimedOut: no node answers for some keys.
        """
        unread = self._cluster.clients.unread_keys
        for keys in itertools.batched(
            list(unread) if leader else (), _BATCH_KEY_COUNT, strict=False
        ):
            reads = self._read(keys, [leader])
            self._await_all(reads, self._cluster.clients.timeout_s)
            if not all(op.has_seen for op in reads):
                break
        while unread:
            self._read_until_answered(list(itertools.islice(unread, _BATCH_KEY_COUNT)))

    def _read_until_answered(self, keys: Sequence[Value]) -> None:
        cluster = self._cluster
        clients = cluster.clients
        began_ns = cluster.now_ns()
        reads = self._read(keys, cluster.names)
        missing = keys
        asked_s = cluster.now()

        def are_read() -> bool:
            nonlocal missing, asked_s
            left = [key for key in missing if clients.unread_keys.get(key, began_ns) < began_ns]
            waited_s = cluster.now() - began_ns / 1e9
            if len(left) < len(missing):
                missing, asked_s = left, cluster.now()
            elif cluster.now() - asked_s > max(clients.timeout_s, waited_s / 3):
                asked_s = cluster.now()
                # Some leaders serve no read until they commit a write.
                for name in cluster.names if waited_s > _FIRST_READS_S else ():
                    self.write(name)
                self._read(missing, cluster.names)
            return not missing

        self._waits.require(are_read, "no read succeeded for some written keys")
        self._await_all(reads, self._waits.hop_s)

    def _read(self, keys: Sequence[Value], names: Nodes) -> list[Operation]:
        operations = self._cluster.clients.operations
        first = len(operations)
        for key, name in itertools.product(keys, names):
            self._cluster.request(name, "read", key)
        return operations[first:]

    def _await_all(self, operations: Sequence[Operation], period_s: float) -> None:
        """Wait for these requests for as long as each period brings a new answer."""
        while waiting := [op for op in operations if op.end is None]:
            self.await_answers(waiting, period_s)
            # A quick store that has not answered by now has lost the rest.
            is_slow = self._cluster.clients.timeout_s > SETTLE_S
            if not is_slow or all(op.end is None for op in waiting):
                return
