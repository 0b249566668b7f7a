"""A run that checks how soon a cluster of ``Node`` objects serves again.

A run also fails if it sends more than twice the bytes that it needs to. See
docs/internals/verification.md.
"""

import asyncio
import zlib
from collections import Counter
from contextlib import suppress

import pytest

from paxos.multi.requests import TIMEOUT_MS
from paxos.multi_protocol.context import CHECKPOINT_SLOT_COUNT
from paxos.multi_protocol.limits import LIMITS
from paxos.multi_protocol.marker import ChosenMarkTracker
from tests.support.multi.node_simulation.cluster import Cluster, simulate
from tests.support.multi.node_simulation.recovery import faults
from tests.support.multi.node_simulation.recovery.connections import Connections
from tests.support.multi.node_simulation.recovery.host import TimedHost
from tests.support.multi.node_simulation.recovery.outages import Outages, write_until_served
from tests.support.multi.node_simulation.recovery.plan import (
    ENCODING_FACTOR,
    LARGE_COMMAND_BYTES,
    Plan,
)

LARGE_MESSAGE_BYTES = LIMITS.batch_bytes // 2


def run_plan(plan):
    """Return the cluster after its run, or raise ``Violation``."""
    return simulate(TimedCluster.run_faults, plan.seed, cluster_class=TimedCluster, plan=plan)


class TimedCluster(Cluster):
    """It checks the sequence of commands, but does not read its large disks after each vote.

    Attributes:
        notes: the faults and their times.
        traffic_share: the share of its limit that the traffic has reached at the end.
    """

    def __init__(self, root, seed, plan):
        super().__init__(root, seed, size=0, checkpoint_slot_count=1)
        self.plan, self.notes = plan, []
        self.traffic_share = 0
        self.network = Connections(self.rng, Plan(), self._on_send)
        numbers = range(1, plan.node_count + 1)
        self.hosts = [TimedHost(self, number, plan.state_bytes) for number in numbers]
        self.outages = Outages(self)
        self._large_message = self.loop.create_future()

    def replace_environment(self, patch):
        self._replace_input_and_output(patch)

    def note(self, text):
        self.notes.append(f"{self.loop.time():.2f} s: {text}")

    def leader(self):
        """Return the host that most running nodes take for the leader."""
        opinions = Counter(host.node.leader or 1 for host in self.hosts if host.is_sound)
        return self.hosts[max(opinions, key=opinions.get, default=1) - 1]

    def are_linked(self, node, other):
        pairs = (node.number, other.number), (other.number, node.number)
        return node is other or all(map(self.network.is_reliable, pairs))

    async def write(self, host, count=1, command_bytes=0):
        await asyncio.gather(*(write_until_served(self, host, command_bytes) for _ in range(count)))

    async def submit_once(self, host, command_bytes):
        if node := host.node:
            command, call = self.new_command(command_bytes, 0, TIMEOUT_MS)
            call.status = (await node.submit(command)).status

    async def next_large_message(self, limit_s):
        """Return the sender of the next large message, or ``None`` if none comes in time."""
        self._large_message = self.loop.create_future()
        with suppress(TimeoutError):
            return await asyncio.wait_for(self._large_message, limit_s)
        return None

    def _on_send(self, source, _to, data):
        self.traffic_checksum = zlib.crc32(data[:200], self.traffic_checksum)
        for kind in ("Snapshot", "Prepare"):
            self.checker.seen[kind] += b'"%b"' % kind.encode() in data[:200]
        if len(data) > LARGE_MESSAGE_BYTES and not self._large_message.done():
            self._large_message.set_result(self.hosts[source - 1])

    async def run_faults(self):
        plan, outages = self.plan, self.outages
        await self._use_disks()
        self.network.plan, self.network.sent_bytes = plan, 0
        self.checker.seen.clear()
        for host in self.hosts if plan.has_old_disks else ():
            host.stop()
        outages.on_change()
        began_s, earlier_count = self.loop.time(), len(self.checker.calls)
        places = {"leader": [0], "follower": [1], "two": [0, 1], "all": range(plan.node_count)}
        hosts = [self.hosts[place] for place in places[plan.clients]]
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(outages.watch())]
            tasks += [
                group.create_task(outages.run_client(member, may_move=len(hosts) == 1))
                for member in hosts
            ]
            injections = []
            for fault in plan.faults:
                victim = await faults.choose_victim(self, fault)
                injections.append(group.create_task(faults.inject(self, fault, victim)))
                await (asyncio.sleep(0) if fault.overlaps else injections[-1])
            await asyncio.gather(*injections)
            await self.wait_until(
                lambda: len(outages.healthy) == plan.node_count, "all are healthy"
            )
            await asyncio.sleep(1)
            end_s = self.loop.time()
            await self.wait_until(
                lambda: not outages.has_wait_from(end_s), "the clients are served", limit_s=1000
            )
            for task in tasks:
                task.cancel()
        self._check_cost(list(self.checker.calls)[earlier_count:], self.loop.time() - began_s)

    def _check_cost(self, submitted, duration_s):
        plan, outages, checker = self.plan, self.outages, self.checker
        limit_bytes = plan.traffic_limit_bytes(submitted, outages.missed_bytes, duration_s)
        self.traffic_share = self.network.sent_bytes / limit_bytes
        checker.require(
            self.traffic_share <= 1, "the traffic is within its limit", self.traffic_share
        )
        if outages.kinds == {"burst"} and plan.withstands_load:
            checker.require(not checker.seen["Prepare"], "load alone causes no election")

    async def _use_disks(self):
        """On fast links, give each disk a checkpoint of the state, and the plan's share of a log."""
        plan, first = self.plan, self.hosts[0]
        await self.write(first)
        await self._wait_for_machines()
        self.checkpoint_slot_count = CHECKPOINT_SLOT_COUNT
        await asyncio.sleep(1)
        for host in self.hosts:
            host.stop()
        await asyncio.sleep(1)
        await self.write(first)
        count = int(plan.log_share * plan.log_bytes / ENCODING_FACTOR / LARGE_COMMAND_BYTES)
        with pytest.MonkeyPatch.context() as patch:
            if plan.has_old_disks:
                patch.setattr(ChosenMarkTracker, "with_mark", lambda _, effect: effect)
            for done in range(0, count, 4):
                await self.write(first, min(4, count - done), LARGE_COMMAND_BYTES)
        await asyncio.sleep(2)

    async def _wait_for_machines(self):
        await self.wait_until(
            lambda: all(host.machine.count == len(self.checker.sequence) for host in self.hosts),
            "every machine has every command",
            limit_s=60 + self.outages.limit_s,
            interval_s=0.2,
        )

    async def _check_convergence(self):
        """Check that every node gets every command, and that the cluster then falls silent."""
        # After a restart of all nodes, only a new command has the last slots chosen again.
        await self.write(self.hosts[0])
        await self._wait_for_machines()
        await self.wait_until(
            lambda: all(host.node._replica.next_tick_ms is None for host in self.hosts),
            "an idle cluster has no timers",
            limit_s=60 + self.outages.limit_s,
            interval_s=1,
        )
