"""The report of the Multi-Paxos benchmark: a table with one column for each system."""

import textwrap
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from orchestrator.benchmarks.multi import speed
from orchestrator.benchmarks.multi.growth import Growth
from orchestrator.benchmarks.multi.servers import KEY_COUNT, NODE_COUNT, VALUE_BYTES
from orchestrator.benchmarks.multi.speed import CLIENT_COUNT, Speed
from orchestrator.benchmarks.multi.suite import CLUSTER, ETCD, NO_PAXOS, NODES, StoreFigures

_WIDTH: Final = 80
_MIB: Final = 1024 * 1024
_TITLES: Final = {CLUSTER: "cluster", NODES: "nodes alone", NO_PAXOS: "no Paxos", ETCD: "etcd"}
_LEGEND: Final = (
    '"cluster" is what `up` starts: the nodes and the daemon. "no Paxos" is one '
    "Python gRPC server that answers at once: the limit for a node."
)

_Turns = Mapping[str, Sequence[Speed]]


def rows(figures: StoreFigures) -> Iterator[str]:
    """Yield the lines of the report, each at most 80 columns wide."""
    yield ""
    yield (
        f"Multi-Paxos, {NODE_COUNT} local nodes, {figures.core_count} cores, "
        f"load {figures.load_before:.1f} before and {figures.load_after:.1f} after"
    )
    yield f"{KEY_COUNT:,} keys, values of {VALUE_BYTES} bytes, syncs and the event log on"
    yield ""
    turns = figures.turns
    yield _row(f"median of {len(turns[NODES])} turns", list(_TITLES.values()))
    yield "1 client, p50 in ms"
    yield from _figure(turns, "put at the leader", "put_us", [ETCD])
    yield from _figure(turns, "put at a follower", "follower_put_us", [ETCD])
    yield from _figure(turns, "get at the leader", "get_us", [ETCD])
    if figures.medians[NODES].puts_per_s is not None:
        yield f"{CLIENT_COUNT} clients"
        yield from _bursts(turns)
    if figures.sustained:
        yield f"{CLIENT_COUNT} clients for {figures.sustained_s:g} s, with the CPU time of `down`"
        yield from _bursts({system: [burst] for system, burst in figures.sustained.items()})
    yield from textwrap.wrap(_LEGEND, _WIDTH)
    if figures.growth:
        yield ""
        yield from _growth(*figures.growth)
    for what, why in figures.left_out.items():
        yield from textwrap.wrap(f"Not measured: {what}, because {why}.", _WIDTH)


def _bursts(turns: _Turns) -> Iterator[str]:
    yield from _figure(turns, "puts per second", "puts_per_s", [ETCD, NO_PAXOS, NODES])
    yield from _figure(turns, "CPU per put, ms", "cpu_us", [ETCD])
    yield from _figure(turns, "client's CPU per put, ms", "client_cpu_us", [])


def _figure(turns: _Turns, label: str, name: str, baselines: Sequence[str]) -> Iterator[str]:
    """Yield a row of one figure's medians, and a row of its ratios to each baseline."""

    def cells(speeds: Mapping[str, Speed], form: str, unit: int = 1) -> list[str]:
        return [_cell(getattr(speeds.get(system), name, None), form, unit) for system in _TITLES]

    unit, form = (1000, ".3f") if name.endswith("_us") else (1, ",.0f")
    medians = {system: speed.medians(own) for system, own in turns.items()}
    yield _row(f"  {label}", cells(medians, form, unit))
    for baseline in baselines:
        if baseline in turns:
            ratios = {system: speed.ratios(own, turns[baseline]) for system, own in turns.items()}
            yield _row(f"    times {_TITLES[baseline]}", cells(ratios, ".2f"))


def _growth(first: Growth, last: Growth) -> Iterator[str]:
    counts = [f"{stage.write_count:,}" for stage in (first, last)]
    yield _row("one node, after writes", [*counts, "ratio"])
    for label, name, unit in (
        ("peak memory, MiB", "memory_bytes", _MIB),
        ("peak disk use, MiB", "disk_bytes", _MIB),
        ("longest start, ms", "start_ms", 1),
    ):
        before, after = getattr(first, name), getattr(last, name)
        ratio = after / before if before and after else None
        cells = [_cell(before, ",.1f", unit), _cell(after, ",.1f", unit), _cell(ratio, ".2f")]
        yield _row(f"  {label}", cells)


def _cell(value: float | None, form: str, unit: int = 1) -> str:
    return "-" if value is None else format(value / unit, form)


def _row(label: str, cells: Sequence[str]) -> str:
    return f"{label:<28}" + "".join(f"{cell:>13}" for cell in cells)
