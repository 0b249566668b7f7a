"""Real ``Node`` objects that add and remove each other. See docs/internals/verification.md."""

import asyncio
import logging
import random
from functools import partial
from types import SimpleNamespace

import pytest

from paxos.multi import Disk
from paxos.multi_protocol.acceptor import Acceptor
from paxos.multi_protocol.context import Context
from paxos.multi_protocol.leader import Leader
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.limits import LIMITS
from tests.support.multi.node_simulation.checker import Call
from tests.support.multi.node_simulation.disks import SyncThread
from tests.support.multi.node_simulation.reconfiguration.checker import (
    ChangeCall,
    MembershipChecker,
)
from tests.support.multi.node_simulation.reconfiguration.host import Host, address_of
from tests.support.multi.node_simulation.reconfiguration.sockets import HOST, Sockets, lossy_network
from tests.support.virtual_loop import VirtualLoop

_PROGRESS_LIMIT_S = 60


def simulate(scenario, seed, *, cluster_class=None, **options):
    """Run ``scenario(cluster)``. Return the cluster, or raise ``Violation``."""

    async def main():
        cluster = (cluster_class or Cluster)(seed, **options)
        cluster.replace_environment(patch)
        cluster.watch_roles(patch)
        await cluster.run(scenario)
        return cluster

    with pytest.MonkeyPatch.context() as patch, asyncio.Runner(loop_factory=VirtualLoop) as runner:
        return runner.run(main())


class Cluster:
    host_class = Host

    def __init__(
        self, seed, *, founder_count, longest_sync_s, checkpoint_slot_count, limits=LIMITS
    ):
        self.rng, self.loop = random.Random(seed), asyncio.get_running_loop()
        self.longest_sync_s, self.checkpoint_slot_count = longest_sync_s, checkpoint_slot_count
        self.limits = limits
        self.checker = MembershipChecker(founder_count, limits.epoch_slot_count)
        self.sockets = Sockets(self.rng)
        self.hosts = {number: self.host_class(self, number) for number in self.checker.founders}
        self.power_cut_rate, self._tasks = 0, []

    def replace_environment(self, patch):
        tokens = random.Random(0)
        for name, replacement in {
            "driver.Context": partial(Context, limits=self.limits),
            "node.Network": lossy_network,
            "node.Worker": lambda *_: SyncThread(HOST.get().on_sync),
            "network.tcp.connect": self.sockets.connect,
            "disk.LockedFiles": lambda _: HOST.get().files,
            "disk._SEGMENT_FREE_BYTES": 1,
            "disk.time": SimpleNamespace(time_ns=lambda: int(self.loop.time() * 1e9)),
            "disk.secrets": SimpleNamespace(token_hex=lambda n: self.rng.randbytes(n).hex()),
            "copy_detection.start_check.secrets": SimpleNamespace(
                token_hex=lambda n: tokens.randbytes(n).hex()
            ),
        }.items():
            patch.setattr(f"paxos.multi.{name}", replacement)
        patch.setattr(self.loop, "create_server", self.sockets.create_server)
        patch.setattr(self.loop, "remove_reader", self.sockets.stop_accepting)
        # There is no other thread, so no system call needs to wake the loop.
        patch.setattr(self.loop, "call_soon_threadsafe", self.loop.call_soon)
        patch.setattr(logging.getLogger("paxos.multi"), "disabled", True)

    def watch_roles(self, patch):
        """Show the checker each promise, election, sync, applied slot and installed snapshot."""

        def call_before(owner, name, observe):
            def method(*given):
                observe(*given)
                return real(*given)

            real = getattr(owner, name)
            patch.setattr(owner, name, method)

        def on_promise(acceptor, request):
            HOST.get().checker.on_promise(acceptor.context, request)

        def on_elected(leader, election):
            HOST.get().checker.on_elected(election.first, leader.ballot)

        def on_sync(_disk, write):
            HOST.get().checker.on_sync(HOST.get(), write.records)

        def on_apply(learner, value, _awaited):
            HOST.get().checker.on_slot(learner.applied + 1, value, self.hosts)

        def on_install(learner, _snapshot):
            checker = HOST.get().checker
            checker.seen["joiner caught up by snapshot"] += (
                learner.context.node_id in checker.invited
            )

        call_before(Acceptor, "promise", on_promise)
        call_before(Leader, "unfinished_values", on_elected)
        call_before(Disk, "sync", on_sync)
        call_before(Learner, "apply", on_apply)
        call_before(Learner, "install", on_install)

    async def run(self, scenario):
        violation = self.checker.violation
        self.loop.set_exception_handler(
            lambda _, context: self.checker.require(False, "no callback fails", context)
        )
        for host in self.hosts.values():
            await host.start()
        await asyncio.wait(
            [violation, self.spawn(scenario(self))], return_when=asyncio.FIRST_COMPLETED
        )
        if violation.done():
            raise violation.result()

    def spawn(self, coroutine):
        def check(task):
            error = None if task.cancelled() else task.exception()
            self.checker.require(error is None, "no call raises an error", error)

        self._tasks.append(task := asyncio.create_task(coroutine))
        task.add_done_callback(check)
        return task

    # --- calls ------------------------------------------------------------------------

    async def write(self, host, timeout_ms):
        """Submit a new command if the host runs, and return whether it was acknowledged."""
        if not host.node:
            return False
        calls = self.checker.calls
        command = b"%d" % len(calls)
        call = calls[command] = Call(len(calls), 20, self.loop.time() + timeout_ms / 1000)
        reply = await host.node.submit(command, timeout_ms=timeout_ms)
        call.status = reply.status
        self.checker.on_reply(call, reply, may_end_early=True)
        self.checker.seen[f"write {reply.status}"] += 1
        return reply.status == "ok"

    async def change(self, host, op, number, timeout_ms):
        """Invite or retire a node through a host. Return the reply if it is ``ok``."""
        if not (node := host.node):
            return None
        checker = self.checker
        checker.seen["concurrent changes"] += any(not call.status for call in checker.changes)
        checker.changes.append(call := ChangeCall(op, number))
        if op == "invite":
            reply = await node.add(number, address_of(number), timeout_ms=timeout_ms)
        else:
            reply = await node.remove(number, timeout_ms=timeout_ms)
        checker.on_change_reply(call, reply)
        return reply if reply.status == "ok" else None

    # --- progress ---------------------------------------------------------------------

    def intact_voters(self):
        """Return the hosts that still have their voting disk."""
        voters = self.checker.voters
        return [host for host in self.hosts.values() if host.disk == voters.get(host.number, "")]

    def heal_network_and_power(self):
        self.power_cut_rate = self.sockets.fault_rate = 0
        self.sockets.partition()

    async def check_bare_majority(self):
        """Run only a bare majority of the voters, and require that each of them answers.

        Return whether that could be checked. The voters must have stored the change that made them
        voters, and an unfinished change must not replace them meanwhile.
        """
        checker, epoch = self.checker, self.checker.epoch
        count = len(checker.voters) // 2 + 1
        if not checker.is_epoch_in_use or len(self.intact_voters()) < count:
            return False
        voters = self.rng.sample(self.intact_voters(), len(self.intact_voters()))
        # A voter that has been down is the hardest case, because it may not know the others.
        kept = sorted(voters, key=lambda host: bool(host.node))[:count]
        for host in self.hosts.values():
            if host not in kept or self.rng.random() < 0.5:
                host.cut_power()
        for host in kept:
            await host.start()
        has_sleeper = any(host.node.voters != sorted(checker.voters) for host in kept)
        for host in kept:
            await self._wait_until_served(
                host, "a bare majority answers", unless=lambda: checker.epoch != epoch
            )
        if checker.epoch != epoch:
            return False
        checker.seen["bare majority answered"] += 1
        checker.seen["bare majority needed a node that had missed a change"] += has_sleeper
        checker.seen["no founder left"] += checker.voters.keys().isdisjoint(checker.founders)
        return True

    async def check_convergence(self):
        """Start all nodes. Each member must vote, answer, know the members and have every write."""
        checker = self.checker

        def members():
            return [self.hosts[number] for number in checker.members if number in self.hosts]

        def is_current(host):
            view = host.node.votes, host.node.voters, [*host.node.members], host.machine.count
            return view == (True, sorted(checker.voters), checker.members, len(checker.sequence))

        end_s = self.loop.time() + _PROGRESS_LIMIT_S
        while True:
            for host in list(self.hosts.values()):
                await host.start()
            # An unfinished change may still remove a member, so a failed write is only repeated.
            if all(await asyncio.gather(*(self.write(host, 2000) for host in members()))):
                await asyncio.sleep(0.3)
                if all(host.node and is_current(host) for host in members()):
                    return
            await asyncio.sleep(0.1)
            checker.require(self.loop.time() < end_s, "the cluster converges", checker.epochs)

    async def _wait_until_served(self, host, rule, *, unless):
        end_s = self.loop.time() + _PROGRESS_LIMIT_S
        while not unless() and not await self.write(host, 5000):
            self.checker.require(self.loop.time() < end_s, rule, host.number, self.checker.epochs)
            await asyncio.sleep(0.1)
