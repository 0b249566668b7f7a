"""The ``bench-explorer`` command, which compares the model checker's speed with TLC's."""

import json
import subprocess
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Final

import click

from orchestrator.benchmarks import tlc
from orchestrator.cli.options import JSON
from orchestrator.utils import interpreter
from orchestrator.utils.errors import LabError

BESIDE_TLC: Final[tlc.Bounds] = (3, 1, 1, 1, 1, 1)
"""A model that is small enough for TLC but has more than half a million states."""
LARGE: Final[tlc.Bounds] = (3, 1, 1, 2, 0, 0)
"""A model that is too large to finish, so its search stops at a state limit."""
LARGE_STATES: Final = 25_000_000
_TLC_TIMEOUT_S: Final = 1_800.0
_BOUND_FLAGS: Final = ("nodes", "proposing", "values", "ballots", "crashes", "disk-faults")


@dataclass(frozen=True, slots=True)
class MeasuredSearch:
    """One measured search."""

    engine: str
    model: str
    distinct: int
    seconds: float
    cpu_seconds: float | None
    bytes_a_state: float | None
    core_calls: int | None

    @property
    def rate(self) -> float:
        """Distinct states per second of wall-clock time."""
        return self.distinct / self.seconds


@click.command("bench-explorer")
@click.option(
    "--states", default=LARGE_STATES, show_default=True, help="State limit for the large model."
)
@click.option("--no-tlc", is_flag=True, help="Skip the comparison with TLC.")
@JSON
def bench_explorer(states: int, *, no_tlc: bool, as_json: bool) -> None:
    """Benchmark the model checker against TLC.

    Both search the same model, TLC from the TLA+ specification. The model checker then searches a
    larger model.
    """
    rows: list[MeasuredSearch] = []

    def add(row: MeasuredSearch) -> None:
        rows.append(row)
        if not as_json:
            click.echo(_format_row(row))

    if not no_tlc:
        reason = tlc.missing()
        if reason is not None:
            raise LabError(f"{reason}; or skip TLC with --no-tlc")
        add(_with_tlc(BESIDE_TLC))
        for engine in ("plain", "arrays"):
            add(_explored(BESIDE_TLC, engine, 10 * states))
    add(_explored(LARGE, "arrays", states))
    ratio = None
    if not no_tlc:
        # Compare on the same model, then on a large one, which the arrays engine is meant for.
        ratio = rows[2].rate / rows[0].rate
        large = rows[3].rate / rows[0].rate
        if not as_json:
            click.echo(
                f"arrays engine: {ratio:.0f} times TLC's states/s on the same model, "
                f"{large:.0f} times on the large one"
            )
    if as_json:
        click.echo(
            json.dumps({"rows": [asdict(row) for row in rows], "times_tlc": ratio}, indent=1)
        )


def _format_row(row: MeasuredSearch) -> str:
    text = (
        f"{row.engine:<7} {row.model}: {row.distinct:>11,} states, {row.seconds:7.1f} s, "
        f"{row.rate:>11,.0f}/s"
    )
    if row.cpu_seconds is not None:
        text += f"\n        {row.cpu_seconds:.1f} s of CPU"
    if row.bytes_a_state is not None:
        text += f", {row.bytes_a_state:.1f} bytes per state at peak"
    if row.core_calls is not None:
        text += f", {row.core_calls:,} protocol calls"
    return text


def _model(bounds: tlc.Bounds) -> str:
    return "/".join(str(bound) for bound in bounds)


def _with_tlc(bounds: tlc.Bounds) -> MeasuredSearch:
    with tempfile.TemporaryDirectory(prefix="paxos-tlc-") as folder:
        checked = tlc.check(Path(folder), bounds, limit_s=_TLC_TIMEOUT_S)
    return MeasuredSearch(
        "TLC", _model(bounds), checked.distinct, checked.seconds, None, None, None
    )


def _explored(bounds: tlc.Bounds, engine: str, states: int) -> MeasuredSearch:
    """Run a search in a separate process, so that the peak memory is that of the search."""
    argv = interpreter.command("orchestrator", "explore", "--json", "--until", "nothing")
    argv += ["--engine", engine, "--limit", str(states)]
    for name, bound in zip(_BOUND_FLAGS, bounds, strict=True):
        argv += [f"--{name}", str(bound)]
    process = subprocess.run(
        argv, env=interpreter.surroundings(), capture_output=True, text=True, check=False
    )
    if process.returncode not in {0, 3}:
        errors = process.stderr.strip()[-300:]
        raise LabError(f"the model checker exited with code {process.returncode}: {errors}")
    result = json.loads(process.stdout.splitlines()[-1])
    return MeasuredSearch(
        engine,
        _model(bounds),
        result["distinct"],
        result["seconds"],
        result["cpu_seconds"],
        result["peak_mib"] * 1024 * 1024 / result["distinct"],
        result["core_calls"],
    )
