"""The ``whatif`` command, implemented in :mod:`orchestrator.verification.whatif`."""

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click

from orchestrator.cli.output_file import SCENARIO, check_output
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.startup import Loading


@click.command("whatif")
@click.argument("run")
@click.option(
    "--at",
    required=True,
    metavar="EVENT",
    help="Start after this event. Give an event ID such as n1/1/20, a number N for the Nth event, "
    "'chosen' for the moment when a value is chosen, or 'end'.",
)
@click.option("--instance", help="Number or name of the instance, if there are several.")
@click.option("--ballots", type=int, help="Maximum number of further ballots. Default: 2.")
@click.option("--crashes", type=int, help="Maximum number of kills and power losses.")
@click.option("--disk-faults", type=int, help="Maximum number of disk faults.")
@click.option("--limit", type=click.IntRange(min=1), help="Stop after this many states.")
@click.option(
    "--variant",
    help="Name of the broken variant that the nodes ran, if the log does not record it.",
)
@click.option(
    "--save",
    type=click.Path(path_type=Path, dir_okay=False),
    help="If a violation is found, write a scenario that reproduces it to this file. "
    "Replaces a scenario that has a version field, but no other file.",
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
    """Model-check the possible continuations of a recorded run.

    RUN is the name of a run, its directory, or a .jsonl file.

    Exit codes: 0 safe within the bounds; 1 a violation is reachable or has already happened;
    3 inconclusive.

    See docs/how-to/model-check-and-fuzz.md.
    """
    if save:
        check_output("--save", save, SCENARIO, _input_files(run))
    with Loading():
        from orchestrator.verification.whatif import run_whatif  # noqa: PLC0415 - fast --help

    sys.exit(run_whatif(run, at, bounds, variant, save, as_json=as_json))


def _input_files(run: str) -> Iterator[Path]:
    """Yield the files that RUN may stand for, as a path or as the name of a run."""
    for path in (Path(run), LabPaths.from_environment().logs / run):
        yield from (path, path / "run.json", *path.glob("*.jsonl*"))
