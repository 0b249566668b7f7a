"""``paxos-lab whatif`` as it is typed; the work is done in :mod:`orchestrator.verification.whatif`."""

import sys
from pathlib import Path
from typing import Any

import click

from orchestrator.utils.startup import Loading


@click.command("whatif")
@click.argument("run")
@click.option(
    "--at", required=True, metavar="EVENT", help="A line (n1/1/20), its number, chosen, or end."
)
@click.option("--instance", help="Its number or name, where it is not plain.")
@click.option("--ballots", type=int, help="How many further ballots. Default: 2.")
@click.option("--crashes", type=int, help="How many kills and power losses.")
@click.option("--disk-faults", type=int, help="How many faults of a disk.")
@click.option("--limit", type=click.IntRange(min=1), help="States; then it stops.")
@click.option("--variant", help="The broken protocol that ran, where the log does not say so.")
@click.option(
    "--save",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Write the run up to there and the way on as a scenario.",
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
def whatif_command(
    run: str,
    at: str,
    variant: str | None,
    save: Path | None,
    *,
    as_json: bool,
    **bounds: Any,
) -> None:
    """Can a run still go wrong from one of its lines on? See docs/how-to/find-bugs.md.

    RUN is a run's name, its folder, or a .jsonl file.

    Exit codes: 0 safe within the bounds, 1 it can go wrong or has, 3 unknown.
    """
    with Loading():
        from orchestrator.verification.whatif import run_whatif  # noqa: PLC0415 - fast --help

    sys.exit(run_whatif(run, at, bounds, variant, save, as_json=as_json))
