"""The benchmark's report: a table with one column for each cluster size."""

import textwrap
from collections.abc import Iterable, Iterator, Sequence

from orchestrator.benchmarks.suite import BenchmarkPlan, Figures, SizeFigures


def rows(plan: BenchmarkPlan, figures: Figures) -> Iterator[str]:
    """Yield the lines of the report, each at most 80 columns wide."""
    yield ""
    yield (
        f"{plan.world}, {figures.core_count} cores, "
        f"load {figures.load_before:.1f} before and {figures.load_after:.1f} after"
    )
    yield _row("", (f"{size} nodes" for size in plan.sizes), "")
    yield f"latency of {plan.decision_count} sequential decisions"
    yield from _alone(figures.sizes)
    yield from _bursts(figures.sizes)
    if figures.faults:
        yield ""
        yield _row(f"{plan.fault_size} nodes, median of {plan.rounds}", ("apply", "undo"), "")
        for row in figures.faults:
            yield _row(f"  {row['fault']}, ms", (row["apply_p50_ms"], row["undo_p50_ms"]), ",")
        yield "The undo time lasts until every link is ready again."
    for what, why in figures.left_out.items():
        yield from textwrap.wrap(f"Not measured: {what}, because {why}.", 80)


def _alone(sizes: Sequence[SizeFigures]) -> Iterator[str]:
    own = [size.decisions for size in sizes]
    peer = [size.etcd for size in sizes if size.etcd]
    yield _row("  lower bound, ms", _ms(row.limit_us for row in own))
    yield _row("    each of 3 syncs", _ms(row.sync_p50_us for row in own))
    yield _row("    each of 2 round trips", _ms(row.round_trip_p50_us for row in own))
    yield from _beside("p50, ms", _ms(row.p50_us for row in own), _ms(row.p50_us for row in peer))
    yield _row("    times the lower bound", (row.p50_ratio for row in own))
    yield from _beside("p99, ms", _ms(row.p99_us for row in own), _ms(row.p99_us for row in peer))
    yield _row("    times the lower bound", (row.p99_ratio for row in own))


def _bursts(sizes: Sequence[SizeFigures]) -> Iterator[str]:
    for index, rate in enumerate(sizes[0].rates):
        own = [size.rates[index] for size in sizes]
        peer = [size.etcd.rates[index] for size in sizes if size.etcd]
        yield "1 client" if rate.client_count == 1 else f"{rate.client_count} clients"
        yield from _beside(
            "decisions per second", [row.per_s for row in own], [row.per_s for row in peer], ",.0f"
        )
        if cpu_ms := _ms(row.cpu_us for row in own):
            yield from _beside("CPU per decision, ms", cpu_ms, _ms(row.cpu_us for row in peer))
        for label, rates in (("client's CPU per call, ms", own), ("  when it calls etcd", peer)):
            if client_ms := _ms(row.client_cpu_us for row in rates):
                yield _row(f"  {label}", client_ms, ".3f")


def _beside(label: str, own: list[float], peer: list[float], form: str = ".2f") -> Iterator[str]:
    yield _row(f"  {label}", own, form)
    if peer:
        yield _row("    etcd, 3 members", peer, form)
        yield _row("    times etcd", (ours / its for ours, its in zip(own, peer, strict=True)))


def _ms(times_us: Iterable[int | None]) -> list[float]:
    return [time_us / 1000 for time_us in times_us if time_us is not None]


def _row(label: str, cells: Iterable[object], form: str = ".2f") -> str:
    return f"{label:<28}" + "".join(f"{cell:>11{form}}" for cell in cells)
