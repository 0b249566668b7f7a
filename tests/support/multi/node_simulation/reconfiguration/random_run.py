"""Random writes, changes of members and faults."""

import asyncio
import random

from paxos.multi_protocol.limits import LIMITS
from tests.support.multi.node_simulation.reconfiguration.cluster import simulate
from tests.support.multi.node_simulation.reconfiguration.host import Host

_STEP_COUNT = 16
_MOST_MEMBER_COUNT = 5


def run_seed(seed, limits=LIMITS):
    """Return the checker of a seed's run, or raise ``Violation``."""
    rng = random.Random(~seed)
    return simulate(
        lambda cluster: RandomRun(cluster).run(),
        seed,
        founder_count=rng.choice([1, 2, 3, 3, 3, 3, 5]),
        longest_sync_s=rng.choice([0.002, 0.01, 0.05]),
        checkpoint_slot_count=rng.choice([3, 8, 50]),
        limits=limits,
    ).checker


class RandomRun:
    """An operator who follows the manual, among clients and faults.

    Attributes:
        risks_majority: whether disks are lost even if the cluster may then stop for good.
        may_be_stuck: whether that has happened. Such a cluster must still be safe.
        sleeper: a founder that stays down until the end, or ``None``.
    """

    def __init__(self, cluster):
        self.cluster, self.rng, self.checker = cluster, cluster.rng, cluster.checker
        self.risks_majority, self.may_be_stuck = self.rng.random() < 0.25, False
        self._last_number = len(cluster.hosts)
        self._changes = []
        has_sleeper = len(cluster.hosts) >= 3 and self.rng.random() < 0.3
        self.sleeper = cluster.hosts[3] if has_sleeper else None

    async def run(self):
        cluster, rng = self.cluster, self.rng
        weights = {self._change: 6, self._change_twice: 1, self._repair: 2}
        # Each seed has its own mix of faults.
        for fault in (self._cut_power, self._partition, self._lose_disk):
            weights[fault] = rng.choice([0, 2, 3])
        cluster.sockets.fault_rate = rng.choice([0, 0, 0.02, 0.15])
        cluster.power_cut_rate = rng.choice([0, 0.005, 0.03])
        if self.sleeper:
            self.sleeper.cut_power()
        for step in rng.choices(list(weights), list(weights.values()), k=_STEP_COUNT):
            await step()
            for _ in range(rng.choice([0, 1, 1, 2])):
                cluster.spawn(cluster.write(self._any_host(), rng.choice([40, 500, 2000])))
            await asyncio.sleep(rng.uniform(0, rng.choice([0.01, 0.12, 0.4, 1.2])))
        await self._check_progress()

    async def _check_progress(self):
        cluster = self.cluster
        cluster.heal_network_and_power()
        await asyncio.gather(*self._changes)
        is_checked = await cluster.check_bare_majority()
        if self.may_be_stuck:
            self.checker.seen["majority at risk"] += 1
            return
        await cluster.check_convergence()
        while not is_checked:
            is_checked = await cluster.check_bare_majority()
            await cluster.check_convergence()

    def _awake_hosts(self):
        return [host for host in self.cluster.hosts.values() if host is not self.sleeper]

    def _any_host(self):
        """Return a host, which is most often a running voter."""
        hosts = self._awake_hosts()
        weights = [10 if host.node and host.node.votes else 1 for host in hosts]
        return self.rng.choices(hosts, weights)[0]

    def _victim(self):
        """Return a host for a fault or a removal, which is often the leader."""
        host = self._any_host()
        if host.node and host.node.leader and self.rng.random() < 0.4:
            return self.cluster.hosts[host.node.leader]
        return host

    # --- changes ----------------------------------------------------------------------

    async def _change(self):
        members = self.checker.members
        if self.rng.uniform(1, _MOST_MEMBER_COUNT) >= len(members) - 0.5:
            change = self._add()
        else:
            numbers = [members[0], self.rng.choice(members), self._victim().number]
            stopped = [host.number for host in self._awake_hosts() if not host.node]
            numbers += 2 * [number for number in stopped if number in members]
            change = self._remove(self.rng.choice(numbers))
        self._changes.append(self.cluster.spawn(change))

    async def _change_twice(self):
        await self._change()
        await self._change()

    async def _call(self, op, number):
        timeout_ms = self.rng.choice([70, 500, 2000, 2000, 4000])
        return await self.cluster.change(self._any_host(), op, number, timeout_ms)

    async def _add(self):
        """Invite a new node, repeat an invitation, or try a used number. Start the invited node."""
        hosts, rng = self.cluster.hosts, self.rng
        if waiting := sorted(self.checker.invited - hosts.keys()):
            number = rng.choice(waiting)
        elif rng.random() < 0.1:
            number = rng.randint(1, self._last_number)
        else:
            number = self._last_number = self._last_number + 1
        reply = await self._call("invite", number)
        if reply and number not in hosts and rng.random() < 0.9:
            hosts[number] = Host(self.cluster, number, reply.value)
            await hosts[number].start()

    async def _remove(self, number):
        """Remove a node. It is switched off at once, or else keeps running and restarting."""
        is_removed = await self._call("retire", number)
        if is_removed and (host := self.cluster.hosts.get(number)) and self.rng.random() < 0.7:
            host.is_switched_off = True
            host.cut_power()

    # --- faults -----------------------------------------------------------------------

    async def _cut_power(self):
        host = self._victim()
        host.cut_power()
        if self.rng.random() < 0.5:
            await host.start()

    async def _partition(self):
        isolated = [self._victim().number for _ in range(self.rng.choice([1, 1, 2]))]
        self.cluster.sockets.partition(*isolated, closes_connections=self.rng.random() < 0.5)
        self.checker.seen["partition"] += 1

    async def _repair(self):
        self.cluster.sockets.partition()
        for host in self._awake_hosts():
            if self.rng.random() < 0.7:
                await host.start()

    async def _lose_disk(self):
        host = self._victim()
        if not self._can_do_without_disk(host):
            if not self.risks_majority:
                return
            self.may_be_stuck = True
        self.checker.seen["lost disk"] += 1
        host.lose_disk()
        if self.rng.random() < 0.7:
            await host.start()

    def _can_do_without_disk(self, host):
        """Return whether a majority keeps its disks, whatever the unfinished changes do."""
        checker = self.checker
        may_shrink = any(
            call.status != "failed" and call.last_epoch in {None, checker.epoch}
            for call in checker.changes
            if call.op == "retire" and call.node not in checker.removed
        )
        # An invited node may have sent its `admit` already, so every one that lacks its disk counts.
        lost = {other.number for other in self.cluster.hosts.values() if other.has_lost_disk}
        voters = {*checker.voters, *(checker.invited & {*lost, host.number})}
        others = [other for other in self.cluster.intact_voters() if other is not host]
        return checker.is_epoch_in_use and not may_shrink and 2 * len(others) > len(voters)
