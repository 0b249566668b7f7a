"""``paxos-lab bench``: the figures of clusters, for people or for a program."""

import contextlib
import json
import sys
from collections.abc import Callable, Iterator
from dataclasses import asdict
from functools import partial
from typing import Final

import click

from orchestrator.admin.live_session import borrowed
from orchestrator.cli.options import JSON
from orchestrator.utils.paths import Places

_SIZES: Final = ("3", "5", "7", "9")
_BURST_MS: Final = 500


@click.command()
@click.option(
    "--world", type=click.Choice(["docker", "local", "sim"]), default="local", show_default=True
)
@click.option("--nodes", type=click.Choice(_SIZES), default="5", show_default=True)
@click.option("--all-sizes", is_flag=True, help="3, 5, 7 and 9 local nodes; faults on --nodes.")
@click.option("--decisions", default=300, show_default=True, help="Values, one after another.")
@click.option(
    "--burst-ms",
    type=click.IntRange(0, 5_000),
    default=_BURST_MS,
    show_default=True,
    help="How long 1, 8 and 64 clients ask in a turn; 0: not at all.",
)
@click.option("--rounds", default=5, show_default=True, help="How often each fault; 0: none.")
@JSON
def bench(
    world: str,
    nodes: str,
    decisions: int,
    rounds: int,
    *,
    as_json: bool,
    all_sizes: bool = False,
    burst_ms: int = _BURST_MS,
) -> None:
    """Measure decisions beside etcd and their limit, and how fast faults act.

    In the world sim: how fast virtual time passes, for as many seeds as decisions.
    """
    if decisions < 1 or rounds < 0:
        raise click.UsageError("--decisions takes 1 or more, and --rounds 0 or more.")
    if all_sizes and world != "local":
        raise click.UsageError("--all-sizes starts local nodes: leave it out, or --world.")
    if world == "sim":
        _bench_sim(decisions, as_json=as_json)
        return
    from orchestrator.benchmarks import report, suite  # noqa: PLC0415 - fast --help

    places, size = Places.from_environment(), int(nodes)
    sizes = [int(one) for one in _SIZES] if all_sizes else [size]
    plan = suite.Plan(world, sizes, decisions, burst_ms / 1000, size, rounds)
    with borrowed(places, [(world, size)]):
        figures = suite.measure(places, plan, partial(_progress, hidden=as_json))
    if as_json:
        named = figures.sizes[sizes.index(size)].decisions
        click.echo(json.dumps({"decisions": named.as_json(), **asdict(figures)}, indent=1))
    else:
        click.echo("\n".join(report.rows(plan, figures)))


@contextlib.contextmanager
def _progress(label: str, length: int, *, hidden: bool) -> Iterator[Callable[[int], None]]:
    with click.progressbar(
        length=length, label=f"{label:<15}", hidden=hidden, show_pos=True, file=sys.stderr
    ) as bar:
        yield bar.update


def _bench_sim(seed_count: int, *, as_json: bool) -> None:
    from orchestrator.benchmarks.simulator import measure  # noqa: PLC0415

    length = 4 * seed_count
    with click.progressbar(length=length, label="seeds", hidden=as_json, show_pos=True) as bar:
        rates = measure(seed_count, bar.update)
    if as_json:
        click.echo(json.dumps([rate.as_json() for rate in rates], indent=1))
        return
    click.echo(f"\nsim, one core, {seed_count} seeds of each, time of the process")
    for rate in rates:
        click.echo(
            f"  {rate.work:<24} {rate.events_per_s:>9,} events/s {rate.seeds_per_s:>7,} seeds/s"
        )
