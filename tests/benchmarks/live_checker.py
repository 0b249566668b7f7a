"""The memory and CPU time that checking a live Multi-Paxos run takes. Needs Linux.

``python -m tests.benchmarks.live_checker --writes 100000`` starts three local nodes under a daemon,
writes through etcd's API from many clients, and ends the run with ``paxos-lab down``.
"""

# ruff: noqa: T201

import argparse
import asyncio
import contextlib
import os
import threading
import time
from pathlib import Path
from tempfile import TemporaryDirectory

import grpc

from node._multi.etcd_api.kv_names import PUT
from node.wire._kv_pb2 import PutRequest
from orchestrator.admin.live_client import run_owners
from orchestrator.utils.paths import Places
from tests.support.terminal import terminal_in

ROLES = {b"results.worker\0follow": "live checker", b"close_part": "closing parts"}
CLIENT_COUNT = 256
KEY_COUNT = 1000
SAMPLE_INTERVAL_S = 0.1


class Sampler(threading.Thread):
    """Records the peak memory and the CPU time of each checker process of a daemon."""

    def __init__(self, daemon):
        super().__init__(daemon=True)
        self.parent, self.done = Path(f"/proc/{daemon}"), threading.Event()
        self.processes, self.peak_together_mib = {}, 0.0

    def run(self):
        while not self.done.wait(SAMPLE_INTERVAL_S):
            # A process may exit at any moment.
            with contextlib.suppress(OSError, IndexError):
                lists = (one.read_text() for one in self.parent.glob("task/*/children"))
                together = sum(map(self.sample, " ".join(lists).split()))
                self.peak_together_mib = max(self.peak_together_mib, together)

    def sample(self, pid):
        process = Path("/proc", pid)
        command, status = (process / "cmdline").read_bytes(), (process / "status").read_text()
        role = next((name for words, name in ROLES.items() if words in command), None)
        if role is None:
            return 0
        ticks = (process / "stat").read_text().rpartition(")")[2].split()[11:13]
        peak, now = (int(status.split(name)[1].split()[0]) / 1024 for name in ("VmHWM:", "VmRSS:"))
        self.processes[role, pid] = peak, sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
        return now


async def write(address, count):
    numbers = iter(range(count))
    async with grpc.aio.insecure_channel(address) as channel:
        put = channel.unary_unary(PUT, PutRequest.SerializeToString)

        async def client():
            for number in numbers:
                request = PutRequest(key=b"key-%d" % (number % KEY_COUNT), value=b"%016d" % number)
                await put(request, timeout=60)

        await asyncio.gather(*(client() for _ in range(CLIENT_COUNT)))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--writes", type=int, default=100_000)
    count = parser.parse_args().writes
    with TemporaryDirectory() as home, terminal_in(Path(home)) as terminal:
        terminal.done("up --world local --nodes 3 --protocol multi")
        [daemon] = run_owners(Places(Path(home)))
        sampler, began = Sampler(daemon.process), time.monotonic()
        sampler.start()
        asyncio.run(write(f"127.0.0.1:{terminal.port_base + 1}", count))
        written = time.monotonic()
        print(terminal.begin("down").communicate()[0])
        sampler.done.set()
        print(
            f"{count:,} writes in {written - began:.0f} s; down took {time.monotonic() - written:.0f} s"
        )
        print(f"{'':<16}{'processes':>10}{'peak MiB':>10}{'CPU µs per write':>18}")
        for role in ROLES.values():
            peaks, seconds = zip(
                *(one for key, one in sampler.processes.items() if key[0] == role), strict=True
            )
            print(
                f"{role:<16}{len(peaks):>10}{max(peaks):>10.0f}{sum(seconds) / count * 1e6:>18.0f}"
            )
        print(f"{'both at once':<26}{sampler.peak_together_mib:>10.0f}")


if __name__ == "__main__":
    main()
