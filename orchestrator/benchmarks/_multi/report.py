"""The report of the Multi-Paxos benchmark: the figures beside the project's targets."""

import textwrap
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from orchestrator.benchmarks._multi.growth import Growth
from orchestrator.benchmarks._multi.servers import KEY_COUNT, NODE_COUNT, VALUE_BYTES
from orchestrator.benchmarks._multi.speed import CLIENT_COUNT
from orchestrator.benchmarks._multi.suite import ETCD, NO_PAXOS, NODES, Figures

_WIDTH: Final = 80
_MIB: Final = 1024 * 1024


class Target(NamedTuple):
    """The required bound and the goal for a ratio. Both are maximums unless ``is_minimum``."""

    required: float
    goal: float | None = None
    is_minimum: bool = False

    def cells(self, ratio: float | None) -> list[str]:
        """Return each bound and whether the ratio meets it."""
        cells = []
        for bound in filter(None, (self.required, self.goal)):
            text = f"{'>=' if self.is_minimum else '<='}{bound:.2g}"
            if ratio is not None:
                is_met = ratio >= bound if self.is_minimum else ratio <= bound
                text += " yes" if is_met else "  no"
            cells.append(text)
        return cells


LATENCY: Final = Target(4, 2.5)
THROUGHPUT: Final = Target(1 / 3, 0.6, is_minimum=True)
GROWTH: Final = Target(1.5)


def rows(figures: Figures) -> Iterator[str]:
    """Yield the lines of the report, each at most 80 columns wide."""
    yield ""
    yield (
        f"Multi-Paxos, {NODE_COUNT} local nodes, {figures.core_count} cores, "
        f"load {figures.load_before:.1f} before and {figures.load_after:.1f} after"
    )
    yield f"{KEY_COUNT:,} keys, values of {VALUE_BYTES} bytes, syncs and the event log on"
    yield ""
    turn_count = len(figures.turns[NODES])
    yield _row(f"median of {turn_count} turns", ["nodes", "etcd", "no Paxos"], ["required", "goal"])
    yield "1 client, p50 in ms"
    yield from _speed(figures, "put at the leader", "put_us", LATENCY)
    yield from _speed(figures, "put at a follower", "follower_put_us")
    yield from _speed(figures, "get at the leader", "get_us")
    if figures.medians[NODES].puts_per_s is not None:
        yield f"{CLIENT_COUNT} clients"
        yield from _speed(figures, "puts per second", "puts_per_s", THROUGHPUT)
        yield from _speed(figures, "CPU per put, ms", "cpu_us")
    yield '"no Paxos" is one Python gRPC server that answers at once: the limit for a node.'
    if figures.growth:
        yield ""
        yield from _growth(*figures.growth)
    for what, why in figures.left_out.items():
        yield from textwrap.wrap(f"Not measured: {what}, because {why}.", _WIDTH)


def _speed(figures: Figures, label: str, name: str, target: Target | None = None) -> Iterator[str]:
    systems = (NODES, ETCD, NO_PAXOS)
    values = [getattr(figures.medians.get(system), name, None) for system in systems]
    unit, form = (1000, ".2f") if name.endswith("_us") else (1, ",.0f")
    yield _row(f"  {label}", [_cell(value, form, unit) for value in values])
    ratios = [getattr(figures.times_etcd.get(system), name, None) for system in systems]
    if figures.times_etcd or target:
        bounds = target.cells(ratios[0]) if target else []
        yield _row("    times etcd", [_cell(ratio, ".2f") for ratio in ratios], bounds)


def _growth(first: Growth, last: Growth) -> Iterator[str]:
    counts = [f"{stage.write_count:,}" for stage in (first, last)]
    yield _row("one node, after writes", [*counts, "ratio"], ["required"])
    for label, name, unit in (
        ("peak memory, MiB", "memory_bytes", _MIB),
        ("peak disk use, MiB", "disk_bytes", _MIB),
        ("longest start, ms", "start_ms", 1),
    ):
        before, after = getattr(first, name), getattr(last, name)
        ratio = after / before if before and after else None
        cells = [_cell(before, ",.1f", unit), _cell(after, ",.1f", unit), _cell(ratio, ".2f")]
        yield _row(f"  {label}", cells, GROWTH.cells(ratio))


def _cell(value: float | None, form: str, unit: int = 1) -> str:
    return "-" if value is None else format(value / unit, form)


def _row(label: str, cells: Sequence[str], bounds: Sequence[str] = ()) -> str:
    figures = "".join(f"{cell:>10}" for cell in cells)
    return f"{label:<23}{figures}" + "".join(f"{bound:>13}" for bound in bounds)
