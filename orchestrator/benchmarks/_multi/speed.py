"""Latency and throughput. The systems take turns, so that noise on the machine affects all."""

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, fields
from statistics import median
from typing import Final

from orchestrator.benchmarks import throughput
from orchestrator.benchmarks._multi.servers import System

CLIENT_COUNT: Final = 64
TURN_COUNT: Final = 10


@dataclass(frozen=True, slots=True)
class Speed:
    """One system's figures in one turn, or their medians. ``None`` means not measured.

    Attributes:
        put_us, get_us: the median latency of sequential calls to the leader.
        follower_put_us: the median latency of puts that a follower must forward to the leader.
        puts_per_s: the throughput with ``CLIENT_COUNT`` concurrent clients of the leader.
        cpu_us: the CPU time of all members for each of those puts.
    """

    put_us: float | None
    follower_put_us: float | None
    get_us: float | None
    puts_per_s: float | None
    cpu_us: float | None


def turn(system: System, call_count: int, burst_s: float) -> Speed:
    """Measure ``call_count`` sequential calls of each kind, then a burst of concurrent puts."""
    leader, follower = system.leader_and_follower()
    put_us = _p50_us(leader.put, call_count)
    follower_put_us = None if follower is leader else _p50_us(follower.put, call_count)
    get_us = _p50_us(leader.get, call_count)
    if not burst_s:
        return Speed(put_us, follower_put_us, get_us, None, None)
    rate = throughput.burst(throughput.Contender(leader.put, system.pids), CLIENT_COUNT, burst_s)
    return Speed(put_us, follower_put_us, get_us, rate.per_s, rate.cpu_us)


def medians(turns: Sequence[Speed]) -> Speed:
    """Return the median of each figure."""
    columns = ([getattr(one, field.name) for one in turns] for field in fields(Speed))
    return Speed(*(None if None in column else round(median(column), 3) for column in columns))


def ratios(turns: Sequence[Speed], baseline: Sequence[Speed]) -> Speed:
    """Return the median of each figure's ratio to the baseline's figure in the same turn."""

    def ratio(own: Speed, other: Speed) -> Speed:
        pairs = ((getattr(own, f.name), getattr(other, f.name)) for f in fields(Speed))
        return Speed(*(above / below if above and below else None for above, below in pairs))

    return medians([ratio(own, other) for own, other in zip(turns, baseline, strict=True)])


def _p50_us(call: Callable[[], None], count: int) -> float:
    times_s = []
    for _ in range(count):
        began = time.perf_counter()
        call()
        times_s.append(time.perf_counter() - began)
    return round(median(times_s) * 1e6, 1)
