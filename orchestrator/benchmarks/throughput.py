"""Throughput with closed-loop clients, using the same client code for the nodes and for etcd."""

import sys
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from statistics import median
from typing import Final

from orchestrator.utils.errors import LabError

CLIENT_COUNTS: Final = (1, 8, 64)
TURN_COUNT: Final = 3
_REST_LOOK_S: Final = 0.03
_REST_LOOK_LIMIT_COUNT: Final = 60
_REST_SHARE: Final = 0.1
"""Servers that use less than this fraction of one core count as idle."""


@dataclass(frozen=True, slots=True)
class Contender:
    """A cluster under measurement.

    Attributes:
        decide: gets one new value decided, or raises ``LabError``. It must be thread-safe.
        pids: the process IDs of its members.
    """

    decide: Callable[[], None]
    pids: Sequence[int]


@dataclass(frozen=True, slots=True)
class Rate:
    """The throughput with a given number of concurrent clients.

    Attributes:
        cpu_us: the CPU time of all members per decision; ``None`` except on Linux.
    """

    client_count: int
    per_s: float
    cpu_us: int | None


def rates(
    contenders: Sequence[Contender], burst_s: float, progress: Callable[[int], None]
) -> list[list[Rate]]:
    """Return each contender's median rate for each client count. The contenders take turns."""
    found: list[list[Rate]] = [[] for _ in contenders]
    for client_count in CLIENT_COUNTS:
        turns = []
        for _ in range(TURN_COUNT):
            turns.append([burst(one, client_count, burst_s) for one in contenders])
            progress(1)
        for own, bursts in zip(found, zip(*turns, strict=True), strict=True):
            cpu_us = [one.cpu_us for one in bursts if one.cpu_us is not None]
            per_s = median(one.per_s for one in bursts)
            own.append(Rate(client_count, per_s, round(median(cpu_us)) if cpu_us else None))
    return found


def burst(contender: Contender, client_count: int, burst_s: float) -> Rate:
    """Let each client send requests (at least one) for ``burst_s``, then wait for all replies."""
    over = threading.Event()

    def client() -> int:
        count = 0
        while not (count and over.is_set()):
            contender.decide()
            count += 1
        return count

    cpu_before_s = _cpu_s(contender.pids)
    began = time.perf_counter()
    with ThreadPoolExecutor(client_count) as pool:
        try:
            clients = [pool.submit(client) for _ in range(client_count)]
            time.sleep(burst_s)
        finally:
            over.set()
        count = sum(one.result() for one in clients)
        taken_s = time.perf_counter() - began
    cpu_s = _cpu_at_rest_s(contender.pids) - cpu_before_s
    return Rate(client_count, round(count / taken_s, 2), round(cpu_s / count * 1e6) or None)


def _cpu_at_rest_s(pids: Sequence[int]) -> float:
    """Wait until the servers are idle, and return their CPU time.

    The nodes outside the quorum are still working after the last reply, and that work belongs
    to the burst just measured.
    """
    used_s = _cpu_s(pids)
    for _ in range(_REST_LOOK_LIMIT_COUNT):
        time.sleep(_REST_LOOK_S)
        before_s, used_s = used_s, _cpu_s(pids)
        if used_s - before_s < _REST_SHARE * _REST_LOOK_S:
            break
    return used_s


def _cpu_s(pids: Sequence[int]) -> float:
    # Use the clock of clock_getcpuclockid(3), because /proc counts only in steps of 10 ms.
    clocks = [~pid << 3 | 2 for pid in pids] if sys.platform == "linux" else []
    try:
        return sum(map(time.clock_gettime, clocks))
    except OSError as error:
        raise LabError("a server exited during the measurement; run the benchmark again") from error
