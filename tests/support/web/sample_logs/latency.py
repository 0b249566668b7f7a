"""Made-up requests and faults for tests of the latency chart."""

import random
from pathlib import Path

from orchestrator.results.latency.chart import FaultSpan, Request, write_latency

KINDS = ("kill", "power_loss", "pause", "isolate", "partition")


def write_chart(folder: Path, fault_count: int, duration_s: float, kinds=KINDS) -> None:
    """Write a chart of 5,000 requests. Those in the middle tenth of the run are unavailable."""
    rng = random.Random(1)
    requests = [
        Request(
            duration_s * (index + 0.5) / 5_000,
            rng.lognormvariate(2, 0.6),
            "unavailable" if 2_250 <= index < 2_750 else "failed" if index == 1_000 else "chosen",
            "n1",
        )
        for index in range(5_000)
    ]
    gap_s = duration_s / max(fault_count, 1)
    faults = [
        FaultSpan(kinds[i % len(kinds)], ["n2"], i * gap_s, (i + rng.random()) * gap_s)
        for i in range(fault_count)
    ]
    write_latency(folder, requests, faults, duration_s)
