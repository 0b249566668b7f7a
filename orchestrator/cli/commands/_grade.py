"""``paxos-lab try`` with several files, which grades the exercises in each."""

import json
import sys
import time
from collections.abc import Sequence
from pathlib import Path

import click
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TimeElapsedColumn

from orchestrator.console.narrator import make_console
from orchestrator.trial.classes import _grade_table
from orchestrator.trial.classes._grading import grade_files
from orchestrator.utils.paths import Places
from orchestrator.utils.signals import interruptible
from orchestrator.utils.wrapping import text_width


def is_python_file(name: str) -> bool:
    """Return whether a name is that of a Python file, also if an editor has added ``.txt``."""
    return name.lower().removesuffix(".txt").endswith(".py")


def grade(names: Sequence[str], time_s: int | None, csv: Path | None, *, as_json: bool) -> int:
    """Grade the files, write the CSV file, print the results, and return the exit code."""
    if csv is None:
        logs = Places.from_environment().logs
        logs.mkdir(parents=True, exist_ok=True)
        csv = logs / time.strftime("%Y%m%d-%H%M%S-grades.csv", time.gmtime())
    elif is_python_file(csv.name):
        raise click.UsageError(f"--csv would overwrite {csv}. Give it a name such as grades.csv.")
    else:
        # An unwritable path fails now, and earlier grades stay until the new ones are complete.
        csv.open("ab").close()
    progress = Progress(
        "Grading",
        BarColumn(),
        MofNCompleteColumn(),
        TimeElapsedColumn(),
        console=make_console(stderr=True),
        transient=True,
        disable=not sys.stderr.isatty(),
        refresh_per_second=1,
    )
    task = progress.add_task("", total=len(names))
    with interruptible(), progress:
        files = grade_files(names, time_s, lambda: progress.advance(task))
    if as_json:
        click.echo(json.dumps({"files": _grade_table.as_json(files), "csv": str(csv)}, indent=2))
    else:
        click.echo(_grade_table.table(files, text_width()))
    csv.write_bytes(_grade_table.as_csv(files))
    if not as_json:
        click.echo(f"All results, with the reason for each failure:\n  {Places.shown(csv)}")
    return 0 if all(one.has_passed for one in files) else 1
