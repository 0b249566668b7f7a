"""The run directories in ``logs/``: listing them and removing them."""

import calendar
import contextlib
import fcntl
import os
import re
import shutil
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Final

from orchestrator.results.run_files import added_entries, is_copy
from orchestrator.results.staging import part_of
from orchestrator.results.store_trials import SCENARIO, is_store_trial, store_trial_verdict
from orchestrator.results.whole_run import StoredRuns, WholeRun
from orchestrator.utils.json_io import object_in
from orchestrator.utils.locks import lock
from paxos.events.witnessed import NOT_CHECKED
from paxos.protocols import ProtocolName

_NAME: Final = re.compile(r"(\d{8}-\d{6})-.+")
UNFINISHED: Final = "unfinished"
SAFETY: Final = {"ok": "held", "violated": "VIOLATED", "unknown": "unknown"}
"""The label for each verdict in the list of runs."""


@dataclass(frozen=True, slots=True)
class KeptRun:
    """A run that has a directory.

    Attributes:
        verdict: a label from :data:`SAFETY`, or one of these:

            - ``unmet``: safety held, but an expectation was not met;
            - ``wire held``: a user's program was tested, and its network messages violated no
              rule. Rules about a node's internal state were not checked;
            - ``unfinished``: the run is still being written, or its orchestrator was killed.

            For a finished part of a long live run, it is the verdict of the whole run.
        part_verdict: the label of this directory alone, if it is one of several parts.
        begun_s: the start time, in seconds since 1970.
    """

    run: str
    scenario: str
    verdict: str
    begun_s: int
    bytes: int
    part_verdict: str | None = None


def kept_runs(logs: Path) -> list[KeptRun]:
    """List the runs in a logs directory, newest first, ignoring other entries."""
    dated_runs = []
    stored = StoredRuns(logs)
    for folder in _folders(logs) if logs.is_dir() else ():
        # Another process may remove the directory meanwhile.
        with contextlib.suppress(FileNotFoundError):
            run = _read(folder)
            if whole_run := stored.whole_run(folder):
                run = _as_part(run, whole_run)
            dated_runs.append((folder.stat().st_mtime_ns, run))
    # Several runs may start in the same second, so break ties by modification time.
    dated_runs.sort(key=lambda pair: (pair[1].begun_s, pair[0]), reverse=True)
    return [run for _, run in dated_runs]


def _folders(logs: Path) -> Iterator[Path]:
    for path in logs.iterdir():
        is_run = _NAME.fullmatch(path.name) and (
            (path / "run.json").is_file() or is_store_trial(path)
        )
        if is_run and not path.is_symlink():
            yield path


def _read(folder: Path) -> KeptRun:
    run_description = object_in(folder / "run.json")
    verdict = object_in(folder / "verdict.json")
    if is_store_trial(folder):
        run_description = {"scenario": SCENARIO}
        verdict = {"verdict": store_trial_verdict(folder)}
    elif is_of_another_run(verdict, run_description):
        verdict = {"verdict": "unknown"}
    safety = SAFETY.get(str(verdict.get("verdict")), UNFINISHED)
    expectations = verdict.get("expectations")
    if safety == "held" and isinstance(expectations, list):
        is_met = all(isinstance(check, dict) and check.get("met") for check in expectations)
        safety = safety if is_met else "unmet"
    if safety == "held" and is_partly_checked(verdict):
        safety = "wire held"
    stamp = _NAME.fullmatch(folder.name)
    assert stamp is not None, "_folders must yield only names that match _NAME"
    try:
        begun_s = calendar.timegm(time.strptime(stamp[1], "%Y%m%d-%H%M%S"))
    except ValueError:
        begun_s = int(folder.stat().st_mtime)
    size = sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())
    return KeptRun(folder.name, str(run_description.get("scenario", "")), safety, begun_s, size)


def _as_part(part: KeptRun, whole_run: WholeRun) -> KeptRun:
    label = SAFETY[whole_run.verdict]
    if label == "held" and whole_run.exit_code:
        label = "unmet"
    is_own = part.verdict in {UNFINISHED, SAFETY["violated"]}
    return replace(part, verdict=part.verdict if is_own else label, part_verdict=part.verdict)


def is_of_another_run(verdict: Mapping[str, Any], run_description: Mapping[str, Any]) -> bool:
    """Return whether a ``verdict.json`` and a ``run.json`` describe different runs.

    A field that one of them lacks is no evidence, because another program may have written it.
    """
    return any(
        verdict.get(field)
        and run_description.get(field)
        and verdict[field] != run_description[field]
        for field in ("run", "scenario", "world")
    )


def is_partly_checked(verdict: Mapping[str, Any]) -> bool:
    """Return whether a ``verdict.json`` lists rules that recorded traffic cannot confirm.

    Malformed content is tolerated.
    """
    # A Multi-Paxos log is always the nodes' own, so its unchecked rules have other reasons.
    if verdict.get("protocol") == ProtocolName.MULTI:
        return False
    rules = verdict.get("rules")
    return isinstance(rules, dict) and any(
        isinstance(rule, dict) and rule.get("verdict") == NOT_CHECKED for rule in rules.values()
    )


def remove_run(logs: Path, run: str) -> bool:
    """Remove a run directory unless it is being written; return whether it was removed.

    The directory is first renamed to a staging name. Readers therefore never see it half deleted.
    If the removal is interrupted, the remaining files are deleted when the next scenario starts.

    If the user has added files, they and the directory stay, and only the run's files are deleted.
    """
    folder = logs / run
    with contextlib.ExitStack() as locks:
        try:
            handle = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
            locks.callback(os.close, handle)
            # The writer of a run holds this lock.
            lock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except FileNotFoundError, BlockingIOError:
            return False
        has_ended = is_store_trial(folder) and store_trial_verdict(folder)
        if not has_ended and not (folder / "verdict.json").is_file():
            return False
        if added := added_entries(folder):
            _remove_except(folder, added)
            return True
        staging = part_of(logs, run)
        folder.rename(staging)
        shutil.rmtree(staging)
    return True


def _remove_except(folder: Path, kept: list[str]) -> None:
    # These two go last, so that a run whose removal was interrupted can be removed again.
    last = {"verdict.json", "run.json"}
    for path in sorted(folder.iterdir(), key=lambda path: path.name in last):
        if path.name in kept:
            continue
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()


def repair_latest(logs: Path) -> None:
    """Point the ``latest`` symlink at the newest finished run, if its own run was removed."""
    latest = logs / "latest"
    if not latest.is_symlink() or (latest / "run.json").exists():
        return
    # A removed run leaves its directory behind if the user had added files to it.
    if latest.exists() and not _NAME.fullmatch(str(latest.readlink())):
        return
    latest.unlink()
    for kept in kept_runs(logs):
        folder = logs / kept.run
        # A run of `try --kv` has no event log, which the readers of `latest` expect.
        if kept.verdict != UNFINISHED and not is_store_trial(folder) and not is_copy(folder):
            with contextlib.suppress(FileExistsError):
                latest.symlink_to(kept.run, target_is_directory=True)
            return
