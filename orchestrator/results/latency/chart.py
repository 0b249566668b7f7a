"""Request latency over time, with the faults: ``latency.json`` and ``latency.svg``.

Both files have a bounded size, because requests are counted in time buckets. If there are many
faults, they are counted in buckets too. ``docs/reference/log-format.md`` describes the format.
"""

import math
from array import array
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, NamedTuple

from orchestrator.results.latency.svg import OUTCOMES, draw
from orchestrator.utils.json_io import compact

_MAX_BUCKETS: Final = 150
_MIN_BUCKET_S: Final = 0.1
_MAX_SINGLE_FAULTS: Final = 300
"""With more faults than this, their bars are too narrow to see, so they are counted by bucket."""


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
    latencies_ms: array[float] = field(default_factory=lambda: array("f"))


def write_latency(
    folder: Path, requests: Iterable[Request], faults: Sequence[FaultSpan], duration_s: float
) -> None:
    """Write the chart and its data into a run directory.

    Times count from the start of the workload, which took ``duration_s``.
    """
    chart = summarize(requests, faults, duration_s)
    (folder / "latency.json").write_bytes(compact(chart) + b"\n")
    (folder / "latency.svg").write_text(draw(chart), encoding="utf-8")


def summarize(
    requests: Iterable[Request], faults: Sequence[FaultSpan], duration_s: float
) -> dict[str, Any]:
    """Return the content of ``latency.json``."""
    duration_s = round(max(duration_s, _MIN_BUCKET_S), 3)
    count = min(_MAX_BUCKETS, round(duration_s / _MIN_BUCKET_S))
    bucket_s = duration_s / count
    buckets = [_Bucket() for _ in range(count)]
    for request in requests:
        bucket = buckets[_bucket_at(request.start_s, bucket_s, count)]
        bucket.outcomes[request.outcome] += 1
        if request.outcome == "chosen":
            bucket.latencies_ms.append(request.latency_ms)
    by_kind: dict[str, list[FaultSpan]] = {}
    for fault in sorted(faults, key=lambda fault: (fault.kind, fault.start_s)):
        by_kind.setdefault(fault.kind, []).append(fault)
    is_few = len(faults) <= _MAX_SINGLE_FAULTS
    return {
        "v": 1,
        "duration_s": duration_s,
        "buckets": [
            {outcome: bucket.outcomes[outcome] for outcome in OUTCOMES}
            | _percentiles(bucket.latencies_ms)
            for bucket in buckets
        ],
        "faults": [
            {"kind": kind, "count": len(faults_of_kind)}
            | (
                {"spans": [_span(fault, duration_s) for fault in faults_of_kind]}
                if is_few
                else {"active_percent": _active_percent(faults_of_kind, bucket_s, count)}
            )
            for kind, faults_of_kind in by_kind.items()
        ],
    }


def _bucket_at(at_s: float, bucket_s: float, count: int) -> int:
    return max(0, min(count - 1, int(at_s / bucket_s)))


def _percentiles(latencies_ms: Iterable[float]) -> dict[str, float | None]:
    """Return the median, the 99th percentile and the maximum, by the nearest-rank method."""
    ordered = sorted(latencies_ms)
    return {
        name: round(ordered[math.ceil(percent * len(ordered) / 100) - 1], 2) if ordered else None
        for name, percent in (("p50_ms", 50), ("p99_ms", 99), ("max_ms", 100))
    }


def _span(fault: FaultSpan, duration_s: float) -> dict[str, Any]:
    start_s, end_s = (
        round(max(0, min(at_s, duration_s)), 3) for at_s in (fault.start_s, fault.end_s)
    )
    return {"start_s": start_s, "end_s": end_s, "nodes": list(fault.nodes)}


def _active_percent(faults: list[FaultSpan], bucket_s: float, count: int) -> list[int]:
    """Return the percentage of each bucket's time during which a fault was active.

    ``faults`` must be sorted by start time.
    """
    active_s = [0.0] * count
    counted_s = 0.0
    for fault in faults:
        # Time in which faults overlap counts once.
        start_s = max(fault.start_s, counted_s)
        counted_s = max(fault.end_s, counted_s)
        first, last = (_bucket_at(at_s, bucket_s, count) for at_s in (start_s, counted_s))
        for bucket in range(first, last + 1):
            overlap_s = min(counted_s, (bucket + 1) * bucket_s) - max(start_s, bucket * bucket_s)
            active_s[bucket] += max(0, overlap_s)
    # Round up, so that a short fault is still visible.
    return [math.ceil(round(100 * seconds / bucket_s, 6)) for seconds in active_s]
