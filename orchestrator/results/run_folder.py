"""The steps that every writer of a run directory shares."""

import contextlib
import gc
import os
import shutil
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, Final

from orchestrator.results.staging import made, part_of
from orchestrator.utils.json_io import compact, indented
from orchestrator.utils.locks import writing
from orchestrator.utils.paths import LabPaths
from paxos.checker import Verdict
from paxos.checker.input.sources import MERGED
from paxos.events import Event

ALL_UNDONE: Final = "every fault was undone in the end"
"""The only expectation of a live run."""
LONG_COUNT: Final = 20_000
"""Below this many events, checking is faster without a worker."""

type EventWithLine = tuple[Event, bytes]
"""An event and its line in a log file."""


@contextlib.contextmanager
def new_folder(paths: LabPaths, run: str, *, collects_garbage: bool = False) -> Iterator[Path]:
    """Yield a staging directory, then rename it to the run's name and update ``latest``."""
    staging = part_of(paths.logs, run)
    try:
        with writing(paths, paths.logs), made(staging):
            with contextlib.nullcontext() if collects_garbage else _gc_disabled():
                yield staging
            staging.rename(paths.logs / run)
    except BaseException:
        shutil.rmtree(staging, ignore_errors=True)
        raise
    point_latest(paths.logs, run)


@contextlib.contextmanager
def _gc_disabled() -> Iterator[None]:
    """Disable the cyclic garbage collector, which finds nothing and takes a quarter of the time.

    The collector repeatedly scans all live objects, which include all the events of a long run.
    """
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def write_logs(folder: Path, writers: Iterable[str], merged: Iterable[EventWithLine]) -> None:
    """Write ``events.jsonl`` and each writer's own file, with one event in memory at a time.

    Args:
        writers: the nodes and the orchestrator. A writer without events gets an empty file.
        merged: all events, in the order of ``events.jsonl``.
    """
    with contextlib.ExitStack() as opened:
        merged_file = opened.enter_context((folder / MERGED).open("wb"))
        own_files = {
            name: opened.enter_context((folder / f"{name}.jsonl").open("wb")) for name in writers
        }
        for event, line in merged:
            merged_file.write(line)
            own_files[event["node"]].write(line)


def write_history(folder: Path, entries: Iterable[Mapping[str, Any]]) -> None:
    """Write ``history.jsonl``, the start and the end of each client request."""
    with (folder / "history.jsonl").open("wb") as file:
        file.writelines(compact(entry) + b"\n" for entry in entries)


def write_json(path: Path, data: Any) -> None:
    """Write a JSON file that people also read, such as ``run.json``."""
    path.write_text(indented(data) + "\n", encoding="utf-8")


def write_verdict(folder: Path, verdict: Verdict, explanations: dict[str, Any]) -> None:
    """Write ``verdict.json`` and ``why.json``."""
    verdict.write(folder / "verdict.json")
    (folder / "why.json").write_bytes(compact(explanations) + b"\n")


def point_latest(logs: Path, run: str) -> None:
    """Point ``logs/latest`` at a run atomically, so that a reader always finds a target.

    A file or folder of that name is the user's, and is kept.
    """
    latest = logs / "latest"
    if latest.exists() and not latest.is_symlink():
        print(
            f"Warning: {LabPaths.shown(latest)} is not a symlink, so it was left as it is.\n"
            "It does not lead to the newest run. Rename it, and the next run will link it.",
            file=sys.stderr,
        )
        return
    temporary = logs / f".latest-{os.getpid()}"
    temporary.unlink(missing_ok=True)
    temporary.symlink_to(run, target_is_directory=True)
    temporary.replace(latest)
