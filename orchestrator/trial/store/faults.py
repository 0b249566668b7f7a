"""The faults of one simulated run. Each run draws its own mix, so that each fault is often absent.

A store's mistakes show where a slot is contested. So a run is short, and uses few slots.
"""

import math
import random
from collections.abc import Collection, Sequence
from typing import Final

from orchestrator.trial.store.cluster import SimulatedCluster
from orchestrator.trial.store.network import TimedNetwork
from orchestrator.trial.store.steps import Cause, ClientCall, Envelope, Reboot
from paxos.checker.registers.history import Function

_FUNCTIONS: Final[tuple[Function, ...]] = ("write", "write", "write", "cas", "read")
_WAVE_LIMIT_COUNT: Final = 40
_TICK_LIMIT_COUNT: Final = 100
"""How many timers of a node fire until it sends a message. A node may count short ticks."""


class RandomFaults:
    """The requests and faults before a run's network heals."""

    def __init__(self, cluster: SimulatedCluster, rng: random.Random, *, restarts: bool) -> None:
        self._cluster = cluster
        self._rng = rng
        self._majority = len(cluster.names) // 2 + 1
        self._restart_rate = rng.choice([0.1, 0.3, 0.6]) * restarts
        self._failing_save_rate = rng.choice([0, 0, 0.05, 0.2]) * restarts
        self._stale_rate = rng.choice([0, 0.2, 0.5])
        self._key_count = rng.choice([1, 4, 4])
        self._side: Collection[str] = ()

    def run_without_faults(self) -> None:
        """Send overlapping requests, whose messages only overtake each other."""
        rng = self._rng
        network = TimedNetwork(self._cluster, lambda _: rng.uniform(0.001, 0.01), 3_000)
        network.send(self._cluster.pending)
        network.wait(rng.choice([0, 1]))
        for _ in range(rng.randint(2, 12)):
            network.do(rng.choice(self._cluster.names), self._call())
            network.wait(rng.choice([0, 0.005, 0.05]))
        network.wait(0.2)

    def run_with_partitions(self) -> None:
        """Let time pass, while messages are lost or late, and the partition changes."""
        rng, cluster = self._rng, self._cluster
        loss_rate, late_rate = rng.choice([0, 0.1, 0.3]), rng.choice([0, 0.05, 0.3])

        def delay_of(envelope: Envelope) -> float:
            is_cut = (envelope.sender in self._side) != (envelope.dest in self._side)
            if is_cut or rng.random() < loss_rate:
                return math.inf
            return rng.uniform(0.001, 0.5 if rng.random() < late_rate else 0.01)

        network = TimedNetwork(cluster, delay_of, 400, self._failing_save)
        network.send(cluster.pending)
        for _ in range(rng.choice([15, 30])):
            node = rng.choice(cluster.names)
            if rng.random() < 0.2:
                self._side = rng.sample(cluster.names, rng.randrange(self._majority))
            if rng.random() < self._restart_rate / 2:
                network.do(node, self._reboot())
            if rng.random() < 0.15:
                network.send(self._hurry(node))
            if rng.random() < 0.6:
                network.do(rng.choice(cluster.names), self._call())
            network.wait(rng.choice([0.002, 0.02, 0.1]))
            if network.has_stopped:
                return

    def run_with_takeovers(self) -> None:
        """Let one node after another act in a bare majority, and interrupt it early.

        A *wave* is all messages that the previous wave has caused. In most stores, two waves make
        one phase of Paxos.
        """
        rng, names = self._rng, self._cluster.names
        rivals = rng.sample(names, rng.choice([2, 3, len(names)]))
        request_waves = rng.choice([[0, 1, 2, 2], [0, 1, 2, 2, 3, 8], [1, 2, 3, 3, 4, 4, 8]])
        timer_waves = rng.choice([[2], [1, 2, 2, 3, 4], [2, 3, 4, 4, 8]])
        for _ in range(rng.choice([3, 5, 8])):
            actor = rng.choice(rivals)
            group = self._group_with(actor)
            for _ in range(rng.choice([0, 1, 1, 1, 1, 2, 3])):
                self._spread(self._hurry(actor), group, rng.choice(timer_waves))
            for _ in range(rng.choice([0, 1, 1, 1, 2, 3])):
                group = self._group_with(actor) if rng.random() < 0.4 else group
                asked = actor if rng.random() < 0.9 else rng.choice(group)
                wave = self._do(asked, self._call())
                # A store that collects requests proposes them when a timer fires.
                self._spread(wave or self._hurry(asked), group, rng.choice(request_waves))
            if self._key_count == 1 and rng.random() < 0.5:
                asked = rng.choice(rivals)
                wave = self._do(asked, ClientCall("read", 1))
                self._spread(wave, self._group_with(asked), rng.choice([0, 0, 2, 8]))
            self._restart_some(names, self._restart_rate)

    def deliver_stale_messages(self) -> None:
        """Deliver some of the messages that have not arrived, in any order."""
        pending = list(self._cluster.pending)
        count = min(len(pending), self._rng.choice([0, 0, 5, _WAVE_LIMIT_COUNT]))
        for envelope in self._rng.sample(pending, count):
            self._cluster.do(envelope.dest, envelope)

    def _spread(self, wave: list[Envelope], group: Sequence[str], wave_count: int) -> None:
        """Deliver waves within a group, with messages from earlier in the run between them."""
        rng = self._rng
        for number in range(wave_count + 1):
            if rng.random() < self._stale_rate:
                target = rng.choice([group[0], rng.choice(group)])
                wave += self._deliver(self._stale_messages(target, wave))
            if number < wave_count:
                wave = [x for x in wave if x.sender in group and x.dest in group]
                rng.shuffle(wave)
                wave = self._deliver(wave[:_WAVE_LIMIT_COUNT])
                self._restart_some(group, self._restart_rate / 10)

    def _stale_messages(self, node: str, wave: list[Envelope]) -> list[Envelope]:
        """Choose old messages of one kind, because another kind might decide the contested slot."""
        stale = [x for x in self._cluster.pending if x.dest == node and x not in wave]
        kind = self._rng.choice(sorted({envelope.kind for envelope in stale}) or [""])
        stale = [envelope for envelope in stale if envelope.kind == kind]
        return self._rng.sample(stale, min(len(stale), self._rng.choice([1, 9])))

    def _deliver(self, envelopes: Sequence[Envelope]) -> list[Envelope]:
        return [sent for envelope in envelopes for sent in self._do(envelope.dest, envelope)]

    def _hurry(self, node: str) -> list[Envelope]:
        """Fire a node's timers early, until it sends something."""
        for _ in range(_TICK_LIMIT_COUNT):
            timer = self._cluster.next_timer(node)
            if timer and (sent := self._do(node, timer)):
                return sent
        return []

    def _restart_some(self, nodes: Sequence[str], rate: float) -> None:
        for node in nodes:
            if self._rng.random() < rate:
                self._cluster.do(node, self._reboot())

    def _group_with(self, actor: str) -> list[str]:
        size = self._majority + self._rng.choice([0, 0, 0, 0, 0, 0, -1, 1])
        others = [name for name in self._cluster.names if name != actor]
        return [actor, *self._rng.sample(others, size - 1)]

    def _do(self, node: str, cause: Cause) -> list[Envelope]:
        return self._cluster.do(node, cause, self._failing_save())

    def _failing_save(self) -> int:
        return self._rng.choice([1, 1, 2]) if self._rng.random() < self._failing_save_rate else 0

    def _reboot(self) -> Reboot:
        return Reboot(self._rng.choice([0, 0, 0, 1, 100]))

    def _call(self) -> ClientCall:
        if self._key_count == 1:
            return ClientCall(self._rng.choice(_FUNCTIONS), 1)
        # With a key for each write, a later write does not hide that an earlier one was lost.
        return ClientCall("write", len(self._cluster.clients.operations) % self._key_count + 1)
