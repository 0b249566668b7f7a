"""Peak memory of a node's container with a full store, a full history and stalled readers.

python -m tests.benchmarks.stream_memory
"""

import re
import sys
import tempfile
from pathlib import Path

from node._multi.kv_streams import MAX_STREAM_COUNT
from node._multi.watch_service import MAX_WATCH_COUNT
from node.wire import _kv_pb2 as kv
from node.wire import _kv_streams_pb2 as wire
from paxos._multi.data import MAX_VALUE_BYTES
from paxos._multi.keys import entry_bytes
from paxos._multi.limits import LIMITS
from tests.support.docker_lab import lab_of
from tests.support.multi.streams import STALLING, Client


def measure(lab, value, batch_count):
    """Fill n1 with this value, in transactions of so many puts, and print its peaks."""

    def report(stage):
        command = lab.api.exec_create(
            lab.layout.container_name(1), ["cat", "/proc/1/task/1/children"]
        )
        pid = (lab.api.exec_start(command).split() or [b"1"])[0].decode()
        command = lab.api.exec_create(lab.layout.container_name(1), ["cat", f"/proc/{pid}/status"])
        peak_kib = int(re.findall(rb"VmHWM:\s*(\d+)", lab.api.exec_start(command))[0])
        sys.stdout.write(f"{len(value):6,} bytes  {stage:44} {peak_kib // 1024:4} MiB\n")

    def write_all():
        for first in range(0, key_count, batch_count):
            keys = range(first, min(first + batch_count, key_count))
            puts = [{"request_put": {"key": b"%06d" % one, "value": value}} for one in keys]
            revision = client.start(kv.TxnRequest(success=puts)).result().header.revision
        return revision

    address = f"127.0.0.1:{lab.layout.paxos_port(1)}"
    key_count = LIMITS.store_bytes // entry_bytes("000000", value.decode())
    with Client(address) as client, Client(address, STALLING) as stalled:
        report("idle")
        for _ in range(LIMITS.lease_count):
            lease = client.grant(3600)
        start = write_all() + 1
        # Each overwrite counts twice, so this fills the history.
        write_all()
        report("full store and history, 1,024 leases")
        watch = {"key": b"\0", "range_end": b"\0", "prev_kv": True}
        for _ in range(MAX_STREAM_COUNT):
            stream = stalled.watches()
            for _ in range(MAX_WATCH_COUNT // MAX_STREAM_COUNT - 1):
                assert not stream.create(b"other").canceled
            assert not stream.create(**watch, start_revision=start + 1).canceled
            stalled.renewals().send(wire.LeaseId(id=lease))
        write_all()
        report("256 stalled streams, all keys written again")


def main():
    """Measure with the largest and with the smallest values."""
    for value, batch_count in ((b"v" * MAX_VALUE_BYTES, 1), (b"v", 128)):
        with tempfile.TemporaryDirectory() as home, lab_of(3, Path(home)) as lab:
            lab.done("up", "--nodes", "3", "--protocol", "multi")
            measure(lab, value, batch_count)
            lab.done("down", "--nodes", "3")


if __name__ == "__main__":
    main()
