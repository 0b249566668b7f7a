"""``paxos-lab runs``: which runs there are, and a way to be rid of old ones."""

import calendar
import contextlib
import fcntl
import os
import re
import shutil
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Final

import click

from orchestrator.json_text import indented, object_in
from orchestrator.lab_error import LabError
from orchestrator.leftovers import part_of, rename_held
from orchestrator.locks import lock
from orchestrator.options import FORCE, last_option
from orchestrator.places import Places
from orchestrator.typed import typed
from paxos.events.witnessed import NOT_JUDGED

_NAME: Final = re.compile(r"(\d{8}-\d{6})-.+")
_UNFINISHED: Final = "unfinished"
SAFETY: Final = {"ok": "held", "violated": "VIOLATED", "unknown": "unknown"}
"""What is told of it, by the verdict."""
_FEW: Final = 10
_UNITS: Final = ((86_400, "d"), (3_600, "h"), (60, "min"))


@dataclass(frozen=True, slots=True)
class KeptRun:
    """A run that has a folder.

    Attributes:
        verdict: whether safety held, ``unmet`` where that did and an expectation was
            not met, ``wire held`` where some rules were not judged,
            or ``unfinished``: it is written now, or its lab was killed.
        begun_s: when it began, in seconds since 1970.
    """

    run: str
    scenario: str
    verdict: str
    begun_s: int
    bytes: int


def kept_runs(logs: Path) -> list[KeptRun]:
    """Every run in a folder of logs, the newest first; what is no run is left out."""
    found = []
    for folder in _folders(logs) if logs.is_dir() else ():
        # Somebody else may remove it meanwhile.
        with contextlib.suppress(FileNotFoundError):
            found.append((folder.stat().st_mtime_ns, _read(folder)))
    # Several may begin in one second.
    found.sort(key=lambda one: (one[1].begun_s, one[0]), reverse=True)
    return [run for _, run in found]


def _folders(logs: Path) -> Iterator[Path]:
    for path in logs.iterdir():
        is_run = _NAME.fullmatch(path.name) and (path / "run.json").is_file()
        if is_run and not path.is_symlink():
            yield path


def _read(folder: Path) -> KeptRun:
    table, verdict = object_in(folder / "run.json"), object_in(folder / "verdict.json")
    said = SAFETY.get(str(verdict.get("verdict")), _UNFINISHED)
    expectations = verdict.get("expectations")
    if said == "held" and isinstance(expectations, list):
        is_met = all(isinstance(one, dict) and one.get("met") for one in expectations)
        said = said if is_met else "unmet"
    if said == "held" and is_partly_judged(verdict):
        said = "wire held"
    stamp = _NAME.fullmatch(folder.name)
    assert stamp is not None, "it was found by its name"
    try:
        begun_s = calendar.timegm(time.strptime(stamp[1], "%Y%m%d-%H%M%S"))
    except ValueError:
        begun_s = int(folder.stat().st_mtime)
    size = sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())
    return KeptRun(folder.name, str(table.get("scenario", "")), said, begun_s, size)


def is_partly_judged(verdict: Mapping[str, Any]) -> bool:
    """Whether a ``verdict.json``, of whatever shape, has rules that the wire could not show."""
    rules = verdict.get("rules")
    return isinstance(rules, dict) and any(
        isinstance(rule, dict) and rule.get("verdict") == NOT_JUDGED for rule in rules.values()
    )


def remove_run(logs: Path, run: str) -> bool:
    """Remove the folder of a run, unless somebody writes it; whether it is gone.

    It gets the name of one that is half-written first: so nobody sees half a run,
    and what an interrupt leaves is cleared by the next run.
    """
    folder = logs / run
    with contextlib.ExitStack() as holding:
        try:
            handle = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
            holding.callback(os.close, handle)
            # Whoever writes a run holds it.
            lock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except (FileNotFoundError, BlockingIOError):
            return False
        if not (folder / "verdict.json").is_file():
            return False
        part = part_of(logs, run)
        rename_held(lambda: folder.rename(part), holding)
        shutil.rmtree(part)
    return True


def _point_latest(logs: Path) -> None:
    """Let ``latest`` name the newest run that is left, if what it named is gone."""
    latest = logs / "latest"
    if not latest.is_symlink() or latest.exists():
        return
    latest.unlink()
    for one in kept_runs(logs):
        if one.verdict != _UNFINISHED:
            with contextlib.suppress(FileExistsError):
                latest.symlink_to(one.run, target_is_directory=True)
            return


def _names(_context: Any, _parameter: Any, incomplete: str) -> list[str]:
    names = [one.run for one in kept_runs(Places.from_environment().logs)]
    return [name for name in names if name.startswith(incomplete)]


@click.command("runs")
@click.argument("names", metavar="[RUN]...", nargs=-1, shell_complete=_names)
@click.option("--remove", is_flag=True, help="Remove these runs, after asking.")
@click.option(
    "--keep",
    metavar="N",
    type=click.IntRange(min=0),
    help="Remove all but the newest N, after asking.",
)
@FORCE
@last_option(20, "List this many; 0 lists all.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON for a program: all of them.")
def runs_command(
    names: tuple[str, ...],
    keep: int | None,
    last: int,
    *,
    remove: bool,
    force: bool,
    as_json: bool,
) -> None:
    """List runs, the newest first, or remove those that nobody needs.

    Never touches what is no run, nor one that is being written.
    """
    logs = Places.from_environment().logs
    found = kept_runs(logs)
    if remove and keep is not None:
        raise LabError("--remove names runs and --keep counts them: give one of both")
    if remove and not names:
        raise LabError("--remove needs the name of a run; `paxos-lab runs` lists them")
    if keep is not None and names:
        raise LabError("--keep counts all runs, and takes no names")
    chosen = _chosen(logs, found, names) if names else found
    if remove or keep is not None:
        _remove(logs, chosen if keep is None else chosen[keep:], force=force)
    elif as_json:
        print(indented([asdict(one) for one in chosen]))
    else:
        _tell(logs, chosen, last or len(chosen))


def _chosen(logs: Path, found: Sequence[KeptRun], names: Sequence[str]) -> list[KeptRun]:
    """The runs of these names; a path that leads to one will do."""
    by_name = {one.run: one for one in found}
    chosen = {}
    for name in names:
        path = (logs / name).resolve() if name not in by_name else logs / name
        if not path.exists():
            path = Path(name).resolve()
        if path.parent.resolve() != logs.resolve() or path.name not in by_name:
            raise LabError(f"{name} is no run in {Places.shown(logs)}; `paxos-lab runs` lists them")
        chosen[path.name] = by_name[path.name]
    return list(chosen.values())


def _remove(logs: Path, old: Sequence[KeptRun], *, force: bool) -> None:
    finished = [one for one in old if one.verdict != _UNFINISHED]
    for one in old:
        if one.verdict == _UNFINISHED:
            print(
                f"{one.run} has no verdict: it is being written, or its lab was killed. It stays."
            )
    if not finished:
        print("There is nothing to remove.")
        return
    print(f"This removes for good {_counted(finished)}:")
    for one in finished[:_FEW]:
        print(f"  {one.run}")
    if len(finished) > _FEW:
        print(f"  and {len(finished) - _FEW} more, back to {finished[-1].run}")
    if not force and not click.confirm("Remove them?"):
        print("Nothing was removed.")
        return
    gone = [one for one in finished if remove_run(logs, one.run)]
    _point_latest(logs)
    print(f"Removed {_counted(gone)}.")


def _tell(logs: Path, found: Sequence[KeptRun], count: int) -> None:
    if not found:
        print(typed(f"There are no runs in {Places.shown(logs)}; `make demo` makes six."))
        return
    shown = found[:count]
    width = max(len(one.scenario) for one in shown)
    now_s = time.time()
    for one in shown:
        age = _age(now_s - one.begun_s)
        print(
            f"{age:>7}  {_size(one.bytes):>8}  {one.verdict:<10}  {one.scenario:<{width}}  {one.run}"
        )
    if len(found) > count:
        print(f"{'...':>7}  and {len(found) - count} older; --last 0 lists all")
    print(f"{_counted(found)} in {Places.shown(logs)}; --keep N removes all but the newest.")


def _counted(found: Sequence[KeptRun]) -> str:
    size = _size(sum(one.bytes for one in found))
    return f"{len(found)} run{'s' * (len(found) != 1)}, {size}"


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
