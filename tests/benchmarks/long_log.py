"""Measure the check of a long log: ``python -m tests.benchmarks.long_log EVENTS``.

It simulates a run of five nodes, and runs ``paxos-lab check`` on its log under a 1 GiB limit
on the address space. It needs Linux, and about 500 bytes of temporary disk space per event.
"""

import os
import resource
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from tests.support.core.big_log import write_log

LIMIT_BYTES = 1 << 30


def main(event_count: int) -> None:
    """Print the verdict, the time and the peak memory."""
    with tempfile.TemporaryDirectory() as folder:
        # The simulator's memory must not count towards the limit or the peak.
        with ProcessPoolExecutor(1) as pool:
            log = pool.submit(write_log, Path(folder, "events.jsonl"), event_count).result()
        resource.setrlimit(resource.RLIMIT_AS, (LIMIT_BYTES, LIMIT_BYTES))
        began = time.monotonic()
        with subprocess.Popen([Path(sys.executable).with_name("paxos-lab"), "check", log]) as check:
            _, _, usage = os.wait4(check.pid, 0)
        print(  # noqa: T201 - the result of the benchmark
            f"{event_count:,} events, {log.stat().st_size / 1e6:,.0f} MB: "
            f"{time.monotonic() - began:,.0f} s, {usage.ru_maxrss >> 10} MiB at most"
        )


if __name__ == "__main__":
    main(int(sys.argv[1]))
