"""The ``bench`` command, which prints cluster benchmarks as text or JSON."""

import contextlib
import json
import sys
from collections.abc import Callable, Iterator
from dataclasses import asdict
from functools import partial
from typing import Final

import click
from click.core import ParameterSource

from orchestrator.admin.live_session import borrowed
from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.commands.current_code import need_current_code
from orchestrator.cli.options import ALL_WORLDS, JSON, PROTOCOLS
from orchestrator.utils.option_hints import option
from orchestrator.utils.paths import LabPaths
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

_SIZES: Final = ("3", "5", "7", "9")
_BURST_MS: Final = 500
_GROWTH_WRITES: Final = (20_000, 200_000)


@click.command()
@click.option(
    "--world",
    type=ALL_WORLDS,
    default=WorldName.LOCAL.value,  # The help would show a member's name.
    show_default=True,
    help="Containers, local processes or the simulator.",
)
@click.option(
    "--nodes", type=click.Choice(_SIZES), default="5", show_default=True, help="Number of nodes."
)
@click.option(
    "--all-sizes", is_flag=True, help="Measure 3, 5, 7 and 9 local nodes; faults use --nodes."
)
@click.option("--decisions", default=300, show_default=True, help="Number of sequential proposals.")
@click.option(
    "--burst-ms",
    type=click.IntRange(0, 5_000),
    default=_BURST_MS,
    show_default=True,
    help="Length of each burst of 1, 8 and 64 concurrent clients; 0 skips them.",
)
@click.option("--rounds", default=5, show_default=True, help="Repetitions of each fault; 0 skips.")
@click.option(
    "--protocol",
    type=PROTOCOLS,
    default=ProtocolName.SINGLE.value,
    show_default=True,
    help="Single-decree Paxos, or the Multi-Paxos store on 3 local nodes.",
)
@click.option(
    "--growth-writes",
    type=click.IntRange(min=0),
    nargs=2,
    default=_GROWTH_WRITES,
    show_default=True,
    metavar="FEW MANY",
    help="Multi-Paxos: compare memory, disk use and start time after these writes; 0 0 skips.",
)
@JSON
def bench(
    world: WorldName,
    nodes: str,
    decisions: int,
    rounds: int,
    *,
    as_json: bool,
    all_sizes: bool = False,
    burst_ms: int = _BURST_MS,
    protocol: ProtocolName = ProtocolName.SINGLE,
    growth_writes: tuple[int, int] = _GROWTH_WRITES,
) -> None:
    """Benchmark latency, throughput and fault injection.

    Compares the nodes with etcd and with the limit that the machine sets. With --world sim it
    measures the speed of the simulator, and --decisions is the number of seeds.

    With --protocol multi it measures puts and gets, --decisions of each kind and bursts of 64
    clients, with and without the daemon that `up` starts. It then measures whether a node grows
    with the number of writes. That takes several minutes.
    """
    if decisions < 1 or rounds < 0:
        raise click.UsageError("--decisions must be at least 1, and --rounds at least 0.")
    if all_sizes and world != WorldName.LOCAL:
        raise click.UsageError("--all-sizes works only with --world local.")
    if protocol == ProtocolName.MULTI:
        conflicts = {
            option("world", world): world != WorldName.LOCAL,
            option("nodes", nodes): _is_given("nodes") and nodes != "3",
            "--all-sizes": all_sizes,
            "--rounds": _is_given("rounds"),
        }
        if given := [name for name, is_given in conflicts.items() if is_given]:
            raise click.UsageError(
                f"{option('protocol', ProtocolName.MULTI)} measures 3 local nodes without faults; "
                f"leave out {', '.join(given)}."
            )
        _bench_multi(decisions, burst_ms, growth_writes, as_json=as_json)
        return
    if growth_writes != _GROWTH_WRITES:
        raise click.UsageError("--growth-writes works only with --protocol multi.")
    if world == WorldName.SIM:
        _bench_sim(decisions, as_json=as_json)
        return
    from orchestrator.benchmarks import report, suite  # noqa: PLC0415 - fast --help

    paths = LabPaths.from_environment()
    size = int(nodes)
    sizes = [int(count) for count in _SIZES] if all_sizes else [size]
    plan = suite.BenchmarkPlan(world, sizes, decisions, burst_ms / 1000, size, rounds)
    need_current_code(ClusterSpec(world, size))
    with borrowed(paths, [(world, size)]):
        figures = suite.measure(paths, plan, partial(_progress, hidden=as_json))
    if as_json:
        main_decisions = figures.sizes[sizes.index(size)].decisions
        click.echo(json.dumps({"decisions": main_decisions.as_json(), **asdict(figures)}, indent=1))
    else:
        click.echo("\n".join(report.rows(plan, figures)))


@contextlib.contextmanager
def _progress(label: str, length: int, *, hidden: bool) -> Iterator[Callable[[int], None]]:
    with click.progressbar(
        length=length, label=f"{label:<15}", hidden=hidden, show_pos=True, file=sys.stderr
    ) as bar:
        yield bar.update


def _is_given(name: str) -> bool:
    context = click.get_current_context(silent=True)
    source = context and context.get_parameter_source(name)
    return source is ParameterSource.COMMANDLINE


def _bench_multi(
    call_count: int, burst_ms: int, write_counts: tuple[int, int], *, as_json: bool
) -> None:
    few, many = write_counts
    if not 0 < few < many and (few or many):
        raise click.UsageError(
            f"--growth-writes needs two increasing numbers above 0, or 0 0 (got {few} {many})."
        )
    from orchestrator.benchmarks.multi import report, suite  # noqa: PLC0415 - fast --help

    plan = suite.StoreBenchmarkPlan(call_count, burst_ms / 1000, write_counts if many else ())
    figures = suite.measure(LabPaths.from_environment(), plan, partial(_progress, hidden=as_json))
    if as_json:
        click.echo(json.dumps({"protocol": ProtocolName.MULTI.value, **asdict(figures)}, indent=1))
    else:
        click.echo("\n".join(report.rows(figures)))


def _bench_sim(seed_count: int, *, as_json: bool) -> None:
    from orchestrator.benchmarks.simulator import measure  # noqa: PLC0415

    length = 4 * seed_count
    with click.progressbar(length=length, label="seeds", hidden=as_json, show_pos=True) as bar:
        rates = measure(seed_count, bar.update)
    if as_json:
        click.echo(json.dumps([rate.as_json() for rate in rates], indent=1))
        return
    click.echo(f"\nSimulator on one core, {seed_count} seeds per workload, in CPU time")
    for rate in rates:
        click.echo(
            f"  {rate.work:<24} {rate.events_per_s:>9,} events/s {rate.seeds_per_s:>7,} seeds/s"
        )
