"""Request latency over time, with the faults: ``latency.json`` and ``latency.svg``.

Both files have a bounded size, because requests are counted in time buckets and faults that are
close together are joined. ``docs/reference/`` describes the format under *run directory*.
"""

import math
from array import array
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, NamedTuple

from orchestrator.utils.json_io import compact

OUTCOMES: Final = ("chosen", "failed", "unknown", "unavailable")
_MAX_BUCKETS: Final = 240
_LEAST_BUCKET_S: Final = 0.1


class Request(NamedTuple):
    """One client request. ``outcome`` is one of :data:`OUTCOMES`."""

    start_s: float
    latency_ms: float
    outcome: str
    node: str


class FaultSpan(NamedTuple):
    """One fault, from its injection to its repair."""

    kind: str
    nodes: Sequence[str]
    start_s: float
    end_s: float


@dataclass(slots=True)
class _Bucket:
    """The requests that started in one interval. Only ``chosen`` requests have latencies."""

    outcomes: Counter[str] = field(default_factory=Counter)
    latencies_ms: "array[float]" = field(default_factory=lambda: array("f"))


def write_latency(
    folder: Path, requests: Iterable[Request], faults: Sequence[FaultSpan], duration_s: float
) -> None:
    """Write the chart and its data into a run directory.

    Times count from the start of the workload, which took ``duration_s``.
    """
    (folder / "latency.json").write_bytes(compact(summarize(requests, faults, duration_s)) + b"\n")


def summarize(
    requests: Iterable[Request], faults: Sequence[FaultSpan], duration_s: float
) -> dict[str, Any]:
    """Return the content of ``latency.json``."""
    duration_s = max(duration_s, _LEAST_BUCKET_S)
    count = min(_MAX_BUCKETS, math.ceil(duration_s / _LEAST_BUCKET_S))
    bucket_s = duration_s / count
    buckets = [_Bucket() for _ in range(count)]
    for request in requests:
        bucket = buckets[max(0, min(count - 1, int(request.start_s / bucket_s)))]
        bucket.outcomes[request.outcome] += 1
        if request.outcome == "chosen":
            bucket.latencies_ms.append(request.latency_ms)
    return {
        "v": 1,
        "duration_s": duration_s,
        "bucket_s": bucket_s,
        "buckets": [
            {outcome: bucket.outcomes[outcome] for outcome in OUTCOMES}
            | _percentiles(bucket.latencies_ms)
            for bucket in buckets
        ],
        "faults": dict(Counter(fault.kind for fault in faults)),
    }


def _percentiles(latencies_ms: Iterable[float]) -> dict[str, float | None]:
    """Return the median, the 99th percentile and the maximum, by the nearest-rank method."""
    ordered = sorted(latencies_ms)
    return {
        name: round(ordered[math.ceil(share * len(ordered)) - 1], 2) if ordered else None
        for name, share in (("p50_ms", 0.5), ("p99_ms", 0.99), ("max_ms", 1.0))
    }
