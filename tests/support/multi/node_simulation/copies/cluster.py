"""A cluster among copies of its directories. See docs/internals/verification.md.

A wrong directory must stop and send no protocol message, and no correct node may be stopped or
refused.
"""

import asyncio
from contextlib import asynccontextmanager
from copy import deepcopy
from types import SimpleNamespace

from paxos.multi.copy_detection.start_file import StartFile
from paxos.multi.copy_detection.witness import Witness
from paxos.multi.network import tcp
from paxos.storage import StorageError
from paxos.storage.virtual import Killed
from tests.support.multi.node_simulation.copies.host import CopyHost
from tests.support.multi.node_simulation.reconfiguration.checker import MembershipChecker
from tests.support.multi.node_simulation.reconfiguration.cluster import Cluster
from tests.support.multi.node_simulation.reconfiguration.sockets import HOST

KEEPALIVE_S = 1.2
"""After this time, each node has sent its position to each connected peer."""


class CopyCluster(Cluster):
    """Adds the rules about refusals and silence to those of the checker."""

    host_class = CopyHost

    def replace_environment(self, patch):
        def new_token(size_bytes):
            host = HOST.get()
            host.token = self.rng.randbytes(size_bytes).hex()
            owners[host.token] = host
            return host.token

        def why_refuse(witness, peer, introduction, **facts):
            reason = real_why_refuse(witness, peer, introduction, **facts)
            host, token = HOST.get(), introduction["starts"][-1][1]
            other = owners[token]
            # A partition can hold an introduction back until its sender has started again.
            if reason and host.is_correct and other.token == token:
                self.checker.require(not other.is_correct, "no correct node is refused", reason)
                self.checker.seen["refused"] += 1
            return reason

        def send(network, peer, messages):
            may_send = not (messages and HOST.get().must_be_silent)
            self.checker.require(may_send, "an outdated node sends nothing", peer)
            is_accepted = HOST.get().must_be_refused and peer in network._outgoing
            self.checker.require(not is_accepted, "a second start is refused", peer)
            real_send(network, peer, messages)

        def write_starts(file, content):
            try:
                real_write_starts(file, content)
            except Killed:
                self.checker.seen["power cut while the starts are stored"] += 1
                raise

        super().replace_environment(patch)
        owners = {}
        real_why_refuse, real_send = Witness.why_refuse, tcp.Network.send
        real_write_starts = StartFile.write
        patch.setattr(
            "paxos.multi.copy_detection.start_check.secrets", SimpleNamespace(token_hex=new_token)
        )
        patch.setattr(Witness, "why_refuse", why_refuse)
        patch.setattr(tcp.Network, "send", send)
        patch.setattr(StartFile, "write", write_starts)

    async def write(self, host, timeout_ms):
        try:
            return await super().write(host, timeout_ms)
        except StorageError:
            return False  # The host has checked that its node may stop.

    async def join(self, number):
        """Add a node, and wait until it votes and all directories know it."""
        while not (reply := await self.change(self.hosts[1], "invite", number, 5000)):  # noqa: ASYNC110
            await asyncio.sleep(0.1)
        self.hosts[number] = CopyHost(self, number, reply.value)
        await self.check_convergence()
        await self.check_convergence()

    async def storm(self):
        """Write while power fails, nodes restart, and the network loses messages."""
        rng, hosts = self.rng, list(self.hosts.values())
        self.power_cut_rate = rng.choice([0.02, 0.15])
        self.sockets.fault_rate = rng.choice([0, 0.05])
        for _ in range(3):
            host = rng.choice(hosts)
            self.spawn(self.write(rng.choice(hosts), 500))
            await asyncio.sleep(rng.uniform(0, rng.choice([0.02, 0.2])))
            match rng.choice(["cut", "stop", "partition"]):
                case "cut":
                    host.cut_power()
                case "stop":
                    await host.stop()
                case _:
                    self.sockets.partition(host.number, closes_connections=rng.random() < 0.5)
            await host.start()
        await self.calm()

    async def calm(self):
        """End all faults, and check that every member has every acknowledged write."""
        self.heal_network_and_power()
        await self.check_convergence()

    async def let_all_witness(self):
        """Wait until each member has heard the last position of each other one."""
        nodes = [host.node for host in self.hosts.values()]
        await self.wait_until(
            lambda: not any(node._network.missing_peers() for node in nodes), "all members connect"
        )
        await asyncio.sleep(KEEPALIVE_S)

    async def wait_until(self, condition, rule, limit_s=30):
        end_s = self.loop.time() + limit_s
        while not condition() and self.loop.time() < end_s:  # noqa: ASYNC110 - the time is virtual
            await asyncio.sleep(0.05)
        self.checker.require(condition(), rule)

    @asynccontextmanager
    async def other_history(self, *, is_copy, restarts_afterwards=True):
        """Switch all nodes off, and run a copy of them, or else a new cluster of the same name."""
        checker, hosts = self.checker, self.hosts
        for host in hosts.values():
            await host.stop()
        shared = {id(part): part for part in (checker.violation, checker.seen)}
        self.checker = deepcopy(checker, shared)
        if is_copy:
            self.hosts = {number: host.copy() for number, host in hosts.items()}
        else:
            self.checker = MembershipChecker(len(checker.founders))
            self.checker.violation, self.checker.seen = checker.violation, checker.seen
            self.hosts = {number: CopyHost(self, number) for number in checker.founders}
        await self.calm()
        yield
        await self.let_all_witness()
        for host in self.hosts.values():
            await host.stop()
            host.is_correct = False
        self.checker, self.hosts = checker, hosts
        if restarts_afterwards:
            await self.calm()
