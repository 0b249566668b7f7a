"""The ``runs`` command, which lists recorded runs or deletes old ones."""

import sys
import time
from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any, Final

import click

from orchestrator.cli.confirm import confirm_removal
from orchestrator.cli.options import FORCE, last_option
from orchestrator.results.run_files import added_entries, is_copy
from orchestrator.results.store import UNFINISHED, KeptRun, kept_runs, remove_run, repair_latest
from orchestrator.utils.command_hints import typed
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import read_problem

_UNITS: Final = ((86_400, "d"), (3_600, "h"), (60, "min"))


def complete_run(_context: Any, _parameter: Any, incomplete: str) -> list[str]:
    """Return the names of the runs that begin with a text, for shell completion."""
    names = [run.run for run in kept_runs(LabPaths.from_environment().logs)]
    return [name for name in names if name.startswith(incomplete)]


@click.command("runs")
@click.argument("names", metavar="[RUN]...", nargs=-1, shell_complete=complete_run)
@click.option("--remove", is_flag=True, help="Delete the named runs, after confirmation.")
@click.option(
    "--keep",
    metavar="N",
    type=click.IntRange(min=0),
    help="Delete all but the newest N runs, after confirmation.",
)
@FORCE
@last_option(20, "List this many runs; 0 lists all.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON, ignoring --last.")
def runs_command(
    names: tuple[str, ...],
    keep: int | None,
    last: int,
    *,
    remove: bool,
    force: bool,
    as_json: bool,
) -> None:
    """List recorded runs, newest first, or delete old ones.

    It never deletes a run that is still being written, or anything that is not a run directory.
    Files that you added to a run stay, and --keep skips a run that you copied or renamed.
    """
    paths = LabPaths.from_environment()
    logs = paths.logs
    runs = kept_runs(logs)
    if problem := read_problem(paths, logs, "[0-9]*", "[0-9]*/verdict.json"):
        print(f"Warning: not all runs could be read ({problem}).", file=sys.stderr)
    if remove and keep is not None:
        raise LabError("--remove cannot be combined with --keep")
    if remove and not names:
        raise LabError("--remove needs the name of a run; `paxos-lab runs` lists them")
    if keep is not None and names:
        raise LabError("--keep applies to all runs and takes no run names")
    chosen = _chosen(logs, runs, names) if names else runs
    if remove or keep is not None:
        _remove(logs, chosen if keep is None else _without_copies(logs, chosen)[keep:], force=force)
    elif as_json:
        print(indented([_as_json(run) for run in chosen]))
    elif chosen or not problem:
        _print_runs(logs, chosen, last or len(chosen))


def _as_json(run: KeptRun) -> dict[str, Any]:
    return {key: value for key, value in asdict(run).items() if value is not None}


def _chosen(logs: Path, runs: Sequence[KeptRun], names: Sequence[str]) -> list[KeptRun]:
    """Return the named runs. The path of a run directory also counts as its name."""
    by_name = {run.run: run for run in runs}
    chosen = {}
    for name in names:
        path = (logs / name).resolve() if name not in by_name else logs / name
        if not path.exists():
            path = Path(name).resolve()
        if path.parent.resolve() != logs.resolve() or path.name not in by_name:
            raise LabError(
                f"{name} is not a run in {LabPaths.shown(logs)}; `paxos-lab runs` lists them"
            )
        chosen[path.name] = by_name[path.name]
    return list(chosen.values())


def _without_copies(logs: Path, runs: Sequence[KeptRun]) -> list[KeptRun]:
    """Return the runs that the user has not copied or renamed, and report the others."""
    originals = []
    for kept in runs:
        if is_copy(logs / kept.run):
            print(f"Kept {kept.run}: it is a copy, or was renamed.")
        else:
            originals.append(kept)
    return originals


def _remove(logs: Path, old: Sequence[KeptRun], *, force: bool) -> None:
    finished = [kept for kept in old if kept.verdict != UNFINISHED]
    for old_run in old:
        if old_run.verdict == UNFINISHED:
            print(f"Kept {old_run.run}: it has no verdict, so it is still running or was killed.")
    if not finished:
        print("There is nothing to remove.")
        return
    print(f"This permanently removes {_counted(finished)}:")
    for old_run in finished:
        print(f"  {old_run.run}")
        for name in added_entries(logs / old_run.run):
            print(f"    except {click.format_filename(name)}, which the run did not write")
    if not force and not confirm_removal("Remove them?"):
        print("Nothing was removed.")
        return
    gone = [kept for kept in finished if remove_run(logs, kept.run)]
    repair_latest(logs)
    print(f"Removed {_counted(gone)}.")
    for old_run in finished:
        if (logs / old_run.run).exists():
            why = "only the files that you added are left" if old_run in gone else "it is in use"
            print(f"Kept {old_run.run}: {why}.")


def _print_runs(logs: Path, runs: Sequence[KeptRun], count: int) -> None:
    if not runs:
        print(typed(f"There are no runs in {LabPaths.shown(logs)}; `make demo` records some."))
        return
    shown = runs[:count]
    width = max(len(kept.scenario) for kept in shown)
    now_s = time.time()
    for run in shown:
        age = _age(now_s - run.begun_s)
        print(
            f"{age:>7}  {_size(run.bytes):>8}  {run.verdict:<10}  {run.scenario:<{width}}  {run.run}"
        )
        if run.part_verdict not in {None, run.verdict}:
            print(f"{'':19}(the whole run; this part alone: {run.part_verdict})")
    if len(runs) > count:
        print(f"{'...':>7}  and {len(runs) - count} older; --last 0 lists all")
    print(f"{_counted(runs)} in {LabPaths.shown(logs)}; --keep N removes all but the newest.")


def _counted(runs: Sequence[KeptRun]) -> str:
    size = _size(sum(run.bytes for run in runs))
    return f"{len(runs)} run{'s' * (len(runs) != 1)}, {size}"


def _age(seconds: float) -> str:
    for length, unit in _UNITS:
        if seconds >= length:
            return f"{seconds / length:.0f} {unit}"
    return f"{max(seconds, 0):.0f} s"


def _size(count: float) -> str:
    for unit in ("B", "kB", "MB"):
        if count < 1000:
            return f"{count:.0f} {unit}"
        count /= 1000
    return f"{count:.1f} GB"
