"""Real ``Node`` objects in a deterministic simulation. See docs/internals/verification.md."""

import asyncio
import random
import zlib
from collections import Counter
from dataclasses import replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace

import pytest

from paxos.multi.machine import MAX_SNAPSHOT_BYTES
from paxos.multi.network.messages import decode_message, max_message_bytes
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.limits import MAX_OPEN_CALL_COUNT
from paxos.multi_protocol.messages import Accept, Accepted, Forward, Prepare, Promise, Snapshot
from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.storage import StorageFailed
from tests.support.multi.node_simulation.checker import Call, Checker
from tests.support.multi.node_simulation.disks import mirrored_files
from tests.support.multi.node_simulation.host import Host
from tests.support.multi.node_simulation.interrupts import Interrupts
from tests.support.multi.node_simulation.network import Endpoint, Network
from tests.support.virtual_loop import VirtualLoop


def simulate(scenario, seed=0, *, cluster_class=None, **options):
    """Run ``scenario(cluster)`` and heal all faults. Return the cluster, or raise ``Violation``."""

    async def main():
        cluster = (cluster_class or Cluster)(Path(root), seed, **options)
        cluster.replace_environment(patch)
        await cluster.run(scenario)
        return cluster

    with (
        TemporaryDirectory() as root,
        pytest.MonkeyPatch.context() as patch,
        asyncio.Runner(loop_factory=VirtualLoop) as runner,
    ):
        return runner.run(main())


class Cluster:
    def __init__(self, root, seed, *, size=3, longest_sync_s=0.01, checkpoint_slot_count=5):
        self.root, self.rng, self.loop = root, random.Random(seed), asyncio.get_running_loop()
        self.longest_sync_s, self.checkpoint_slot_count = longest_sync_s, checkpoint_slot_count
        self.checker, self.network = Checker(), Network(self.rng, self._on_send)
        self.directories, self.has_power_cuts = {}, False
        self.hosts = [Host(self, number) for number in range(1, size + 1)]
        self.interrupts, self.traffic_checksum = Interrupts(self), 0
        self._open_counts, self._hosts_with_clients = Counter(), set()

    def replace_environment(self, patch):
        def apply(learner, value, awaited):
            self.checker.on_slot(learner.applied + 1, value, self.hosts)
            return real_apply(learner, value, awaited)

        real_apply = Learner.apply
        patch.setattr(Learner, "apply", apply)
        self.interrupts.install(patch)
        # Small segments fill up, and are quick to read.
        patch.setattr("paxos.multi.disk._SEGMENT_FREE_BYTES", 1)
        self._replace_input_and_output(patch)

    def _replace_input_and_output(self, patch):
        tokens = random.Random(0)
        for name, replacement in {
            "node.Network": partial(Endpoint, self.network),
            "disk.LockedFiles": lambda path: mirrored_files(
                path, self.directories[path.readlink()]
            ),
            "disk.time": SimpleNamespace(time_ns=lambda: int(self.loop.time() * 1e9)),
            "disk.secrets": SimpleNamespace(token_hex=lambda n: self.rng.randbytes(n).hex()),
            "copy_detection.start_check.secrets": SimpleNamespace(
                token_hex=lambda n: tokens.randbytes(n).hex()
            ),
            "files.sync_content": lambda _: None,
            "files.sync_names": lambda _: None,
        }.items():
            patch.setattr(f"paxos.multi.{name}", replacement)

    async def run(self, scenario):
        async def steps():
            await asyncio.sleep(0.01)
            await scenario(self)
            await self._check_convergence()

        violation = self.checker.violation
        self.loop.set_exception_handler(
            lambda _, context: self.checker.require(False, "no callback fails", context)
        )
        tasks = [*map(asyncio.create_task, [*(host.supervise() for host in self.hosts), steps()])]
        done, _ = await asyncio.wait([violation, *tasks], return_when=asyncio.FIRST_COMPLETED)
        if violation.done():
            raise violation.result()
        for task in done:
            task.result()

    async def wait_until(self, condition, what, *, limit_s=120, interval_s=0.05):
        end_s = self.loop.time() + limit_s
        while not condition():
            self.checker.require(self.loop.time() < end_s, "the cluster converges", what)
            await asyncio.sleep(interval_s)

    async def wait_until_served(self, host, what):
        """Submit commands through a host until one succeeds."""
        calls = []

        def is_served():
            if not calls or (calls[-1].task.done() and calls[-1].status != "ok"):
                calls.append(self.submit(host))
            return calls[-1].status == "ok"

        await self.wait_until(is_served, what)

    def submit(self, host, *, command_bytes=0, result_bytes=20, timeout_ms=30_000):
        """Start a submit of a new command, and return its ``Call``."""
        command, call = self.new_command(command_bytes, result_bytes, timeout_ms)
        call.task = asyncio.create_task(self._call(host, call, command, timeout_ms))
        return call

    def new_command(self, command_bytes, result_bytes, timeout_ms):
        """Return a unique command, and its ``Call`` in the checker's history."""
        number = len(self.checker.calls)
        command = (b"%d,\n" % number).ljust(command_bytes, b"\xff") if number else b""
        call = Call(number, result_bytes, self.loop.time() + timeout_ms / 1000)
        self.checker.calls[command] = call
        return command, call

    async def _call(self, host, call, command, timeout_ms):
        if not (node := host.node):
            return
        checker, directory = self.checker, host.directory
        is_over_limit = self._open_counts[node] >= MAX_OPEN_CALL_COUNT
        self._open_counts[node] += 1
        self._hosts_with_clients.add(host)
        # A reply waits for the sync in progress and for the next one.
        limit_s = call.due_s + 2 * self.longest_sync_s + 0.002
        alarm = self.loop.call_at(
            limit_s, checker.require, False, "a call ends by its timeout", call
        )
        try:
            reply = await node.submit(command, timeout_ms=timeout_ms)
        except asyncio.CancelledError:
            call.status = "cancelled"
            # The node may count a cancelled call as open until its timeout.
            self.loop.call_at(limit_s, self._open_counts.subtract, [node])
        except Exception as error:
            call.status = "error"
            has_lost_path = directory.is_deleted or directory.is_hidden
            is_expected = has_lost_path and isinstance(error, StorageFailed)
            is_expected |= node in self.interrupts.victims and isinstance(error, RuntimeError)
            checker.require(is_expected, "no call raises an error", error)
        else:
            call.status = reply.status
            self._open_counts[node] -= 1
            is_gone = host.node is not node or directory is not host.directories[-1]
            is_refused = is_over_limit and reply.status == "failed"
            checker.on_reply(call, reply, may_end_early=is_gone or is_refused)
            checker.seen["refused by a replaced disk"] += "has replaced" in reply.reason
        alarm.cancel()
        checker.seen[call.status] += 1

    def _on_send(self, source, to, data):
        self.traffic_checksum = zlib.crc32(data, self.traffic_checksum)
        host = self.hosts[source - 1]
        message = decode_message(replace(host.node._replica._address, node_id=to), data).message
        # A node's own limit rises after any admission, to make room for further members.
        limit_bytes = max_message_bytes(len(self.hosts), MAX_SNAPSHOT_BYTES)
        if isinstance(message, Snapshot):
            # The message must also fit with the largest state, and with clients at every node.
            share_bytes = (limit_bytes - 2 * MAX_SNAPSHOT_BYTES) // len(self.hosts)
            limit_bytes = share_bytes * max(1, len(self._hosts_with_clients))
            self.checker.seen["snapshot sent"] += 1
        self.checker.require(len(data) <= limit_bytes, "a message fits the limit", len(data))
        if isinstance(message, Forward) and not host.node.votes:
            admits = [command for command in message.commands if command.op == "admit"]
            host.directory.has_sent_admit |= any(admit.value != ORIGINAL_DISK for admit in admits)
        if isinstance(message, Prepare | Promise | Accept | Accepted):
            sent = type(message), message.slot, message.ballot
            host.directory.sent.add(sent)
            self.checker.check_stored(host.directory, [sent])

    async def _check_convergence(self):
        """Check that every node serves and has every command, also after all have lost power."""
        checker, hosts = self.checker, self.hosts
        self.has_power_cuts, self.network.fault_rate = False, 0
        self.network.partition()
        self.interrupts.plan(None, 0)
        await asyncio.wait([call.task for call in checker.calls.values()])
        await asyncio.sleep(self.longest_sync_s)  # A power cut may still be planned.
        for is_last in (False, True):
            await self.wait_until(lambda: all(host.votes for host in hosts), "every node votes")
            for host in hosts:
                call = self.submit(host)
                await call.task
                checker.require(call.status == "ok", "the cluster converges", call)
            await self.wait_until(
                lambda: all(host.machine.count == len(checker.sequence) for host in hosts),
                "every machine has every command",
            )
            for host in () if is_last else hosts:
                host.cut_power()
