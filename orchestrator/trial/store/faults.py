"""The faults of one simulated run. Each run draws its own mix, so that each fault is often absent.

A store's mistakes show where a slot is contested. So a run is short, and uses few slots.
"""

import math
import random
from collections.abc import Collection, Sequence
from typing import Final

from orchestrator.trial.store.cluster import SimulatedCluster
from orchestrator.trial.store.network import TimedNetwork
from orchestrator.trial.store.steps import Cause, ClientCall, Envelope, FailingSave, Reboot
from paxos.checker.registers.history import Function

SHARED_KEY: Final = 1
"""The key of all requests in some runs. In the others, each write has a higher key of its own."""

_FUNCTIONS: Final[tuple[Function, ...]] = ("write", "write", "write", "cas", "read")
_WAVE_LIMIT_COUNT: Final = 40
_ATTEMPT_COUNT: Final = 3
_TICK_LIMIT_COUNT: Final = 100
"""How many timers of a node fire until it sends a message. A node may count short ticks."""


class RandomFaults:
    """The requests and faults before a run's network heals."""

    def __init__(self, cluster: SimulatedCluster, rng: random.Random, *, restarts: bool) -> None:
        self._cluster = cluster
        self._rng = rng
        self._majority = len(cluster.names) // 2 + 1
        self._restart_rate = rng.choice([0.2, 0.5, 1]) * restarts
        self._leader_restart_rate = rng.choice([0, 0, 0.3, 0.8]) * restarts
        self._regroup_rate = rng.choice([0.1, 0.4, 0.8])
        self._late_reply_rate = rng.choice([0, 0, 0.3, 0.7])
        self._late_replies: set[Envelope] = set()
        self._failing_save_rate = rng.choice([0, 0, 0.02, 0.1]) * restarts
        self._stale_rate = rng.choice([0, 0, 0.15, 0.4])
        self._shares_key = rng.random() < 0.3
        self._rotation_rate = rng.choice([0, 0.5, 0.9])
        self._idlest_first = list(cluster.names)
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
            if rng.random() < self._restart_rate / 4:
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
        rivals = rng.sample(names, rng.choice([2, 3, 3]))
        recovery_waves = rng.choice([[0, 0, 0, 2], [0, 1, 2], [0, 2, 2, 6]])
        request_waves = rng.choice([[0, 1, 2, 2], [0, 0, 1, 2, 8], [1, 2, 3, 3, 4, 8]])
        request_counts = rng.choice([[1], [0, 1, 1], [0, 1, 2, 3]])
        for _ in range(rng.choice([4, 6, 9])):
            actor = next(name for name in self._candidates() if name in rivals)
            group = self._group_with(actor, self._majority + rng.choice([0] * 10 + [-1, 1]))
            wave = self._take_over(group) if rng.random() < 0.9 else []
            group = self._regrouped(group)
            self._spread(wave, group, rng.choice(recovery_waves))
            for _ in range(rng.choice(request_counts)):
                group = self._regrouped(group)
                asked = actor if rng.random() < 0.9 else rng.choice(group)
                wave = self._request(asked) if rng.random() < 0.85 else []
                # A timer makes a leader resend its Accepts, or propose the requests of a batch.
                self._spread(wave or self._hurry(asked), group, rng.choice(request_waves))
            if self._shares_key and rng.random() < 0.5:
                asked = rng.choice(rivals)
                wave = self._do(asked, ClientCall("read", SHARED_KEY))
                readers = self._group_with(asked, self._majority)
                self._spread(wave, readers, rng.choice([0, 0, 2, 8]))
            idle = [name for name in self._idlest_first if name not in group]
            self._idlest_first = idle + rng.sample(group, len(group))
            self._restart_some([actor], self._leader_restart_rate)
            self._restart_some(group[1:], self._restart_rate)

    def next_majority(self) -> list[str]:
        """Choose the nodes that must serve on their own after the faults."""
        return self._candidates()[: self._majority]

    def _take_over(self, group: Sequence[str]) -> list[Envelope]:
        """Let a group's first node time out until it gets past phase 1, and return its next wave."""
        for _ in range(_ATTEMPT_COUNT):
            wave_count = 2 if self._rng.random() < 0.9 else 1
            if wave := self._spread(self._hurry(group[0]), group, wave_count):
                return wave
        return []

    def deliver_stale_messages(self) -> None:
        """Deliver some of the messages that have not arrived, in any order."""
        pending = list(self._cluster.pending)
        count = min(len(pending), self._rng.choice([0, 0, 5, _WAVE_LIMIT_COUNT]))
        for envelope in self._rng.sample(pending, count):
            self._cluster.do(envelope.dest, envelope)

    def _spread(
        self, wave: list[Envelope], group: Sequence[str], wave_count: int
    ) -> list[Envelope]:
        """Deliver waves within a group, with older messages between them, and return the next."""
        rng, actor = self._rng, group[0]
        for number in range(wave_count + 1):
            if rng.random() < self._stale_rate:
                target = rng.choice([actor, rng.choice(group)])
                wave += self._deliver(self._stale_messages(target, wave), actor)
            if rng.random() < self._late_reply_rate:
                late = filter(self._late_replies.__contains__, self._cluster.pending)
                wave += self._deliver([x for x in late if x.dest == actor and x not in wave], actor)
            if number < wave_count:
                wave = [x for x in wave if x.sender in group and x.dest in group]
                rng.shuffle(wave)
                wave = self._deliver(wave[:_WAVE_LIMIT_COUNT], actor)
                self._restart_some(group, self._restart_rate / 30)
        self._late_replies |= {x for x in wave if x.dest == actor}
        return wave

    def _stale_messages(self, node: str, wave: list[Envelope]) -> list[Envelope]:
        """Choose old messages of one kind, because another kind might decide the contested slot."""
        stale = [x for x in self._cluster.pending if x.dest == node and x not in wave]
        kind = self._rng.choice(sorted({envelope.kind for envelope in stale}) or [""])
        stale = [envelope for envelope in stale if envelope.kind == kind]
        return self._rng.sample(stale, min(len(stale), self._rng.choice([1, 9])))

    def _deliver(self, envelopes: Sequence[Envelope], actor: str) -> list[Envelope]:
        """Deliver messages. An acceptor that replies before it saves often loses power then."""
        sent = []
        for envelope in envelopes:
            is_aimed = envelope.dest != actor and self._rng.random() < self._restart_rate
            failing_save = FailingSave.AFTER_A_SEND if is_aimed else self._failing_save()
            sent += self._cluster.do(envelope.dest, envelope, failing_save)
        return sent

    def _request(self, node: str) -> list[Envelope]:
        is_aimed = self._rng.random() < self._leader_restart_rate / 3
        return self._cluster.do(node, self._call(), FailingSave.AFTER_A_SEND if is_aimed else None)

    def _hurry(self, node: str) -> list[Envelope]:
        """Fire a node's timers early, until it sends something."""
        for _ in range(_TICK_LIMIT_COUNT):
            if not (timer := self._cluster.next_timer(node)):
                break
            if sent := self._do(node, timer):
                return sent
        return []

    def _restart_some(self, nodes: Sequence[str], rate: float) -> None:
        for node in nodes:
            if self._rng.random() < rate:
                self._cluster.do(node, self._reboot())

    def _regrouped(self, group: list[str]) -> list[str]:
        """Sometimes let other nodes get the next messages of a group's first node, or fewer."""
        if self._rng.random() < self._regroup_rate:
            return self._group_with(group[0], self._rng.randint(2, self._majority))
        return group

    def _group_with(self, actor: str, size: int) -> list[str]:
        return [actor, *(name for name in self._candidates() if name != actor)][:size]

    def _candidates(self) -> list[str]:
        """Order the nodes, mostly so that consecutive quorums overlap as little as possible."""
        if self._rng.random() < self._rotation_rate:
            return self._idlest_first
        return self._rng.sample(self._idlest_first, len(self._idlest_first))

    def _do(self, node: str, cause: Cause) -> list[Envelope]:
        return self._cluster.do(node, cause, self._failing_save())

    def _failing_save(self) -> FailingSave | None:
        is_failing = self._rng.random() < self._failing_save_rate
        return self._rng.choice(list(FailingSave)) if is_failing else None

    def _reboot(self) -> Reboot:
        return Reboot(self._rng.choice([0, 0, 0, 1, 100]))

    def _call(self) -> ClientCall:
        if self._shares_key:
            return ClientCall(self._rng.choice(_FUNCTIONS), SHARED_KEY)
        # With a key for each write, a later write does not hide that an earlier one was lost.
        return ClientCall("write", SHARED_KEY + 1 + len(self._cluster.clients.operations))
