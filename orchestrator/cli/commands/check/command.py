"""The ``check`` command, which checks a stored run, log files or a history."""

import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from orchestrator.cli.commands.check.history import check_history_file, history_file
from orchestrator.cli.commands.check.report import print_report
from orchestrator.console.spinner import showing_progress
from orchestrator.results.latest import is_idle, latest_run, newer_unfinished_run
from orchestrator.results.truncated import as_truncated, is_truncated
from orchestrator.results.whole_run import PartSafety, StoredRuns, WholeRun, whole_run_of
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import read_problem
from orchestrator.utils.pipes import kept
from orchestrator.utils.wrapping import text_width
from paxos.check import check_and_replay_path
from paxos.checker import LogFormatError, Verdict


def run_check(sources: Sequence[Path], why: str | None, *, as_json: bool, verbose: bool) -> int:
    """Check the sources, or else the latest run. Print the verdict, and return the exit code."""
    lab_paths = LabPaths.from_environment()
    link = lab_paths.logs / "latest"
    for source in sources or (link,):
        if problem := read_problem(lab_paths, source):
            raise LabError(problem)
    # A run of `try --kv` has no events that --why could explain.
    first, *others = sources or (latest_run(link) if why is None else link,)
    targets = [_newest_run(lab_paths, first, was_named=bool(sources)), *others]
    whole_run = _checked_whole_run(targets)
    means_whole_run = not sources or [source.absolute() for source in sources] == [link]
    if whole_run is not None and means_whole_run:
        targets = [whole_run.worst_folder() or targets[0]]
    # Print the run's real name, because the `latest` symlink changes with every new run.
    needs_name = (targets[0].is_symlink() or means_whole_run) and targets[0].is_dir()
    run_lines = [f"Run: {targets[0].resolve().name}"] if needs_name else []
    with kept(targets) as paths:
        if history := history_file(paths):
            if why is not None:
                raise LabError(
                    "--why explains the events of a log, and a history has none; omit it"
                )
            return check_history_file(history, run_lines, as_json=as_json)
        verdict = _verdict_of(paths, as_json=as_json)
        if whole_run is not None:
            # If an earlier release saved the run, its first part does not say that it is a part.
            verdict = replace(verdict, is_part=True)
        content = verdict.as_json()
        result = PartSafety.of_verdict(verdict.run, content)
        if whole_run is not None:
            whole_run = whole_run.with_result(result)
            content |= whole_run.as_json()
            content |= {"verdict": whole_run.verdict} if means_whole_run else {}
        if as_json:
            print(indented(content))
        else:
            if why is not None:
                _print_why(paths, why)
            print_report(verdict, paths, run_lines, whole_run, is_verbose=verbose)
    return (whole_run or result).exit_code


def _verdict_of(paths: Sequence[Path], *, as_json: bool) -> Verdict:
    try:
        with showing_progress("Checking the log ...", spinner_only=as_json):
            verdict = check_and_replay_path(*paths)
    except LogFormatError as error:
        raise LabError(str(error)) from error
    is_cut_short = any(is_truncated(path if path.is_dir() else path.parent) for path in paths)
    return as_truncated(verdict) if is_cut_short else verdict


def _print_why(paths: Sequence[Path], why: str) -> None:
    from orchestrator.console.explanations import why_text  # noqa: PLC0415 - rarely needed

    print(why_text(paths, why, text_width()), end="\n\n")


def _newest_run(paths: LabPaths, target: Path, *, was_named: bool) -> Path:
    """Return the run to check: the target, or a newer run that was never finished.

    Raises:
        LabError: there is no run, or the newest run is still open.
    """
    link = paths.logs / "latest"
    newer = newer_unfinished_run(target)
    # A scenario on local processes leaves an idle live run, which the user does not mean.
    if newer and not was_named and not is_idle(newer):
        if not _is_open(paths, newer):
            return newer
        finished = f" The last one that finished is {LabPaths.shown(link.resolve())}"
        raise LabError(
            f"the newest run, {LabPaths.shown(newer)}, is still open. End it with `make down`, "
            f"or give the path of the run to check{f'.{finished}' if link.exists() else ''}"
        )
    if target.absolute() == link and not link.exists():
        cause = "the latest run was deleted" if link.is_symlink() else "no run has finished yet"
        raise LabError(
            f"{cause}, so there is nothing to check. Run `make demo`, end a live run with "
            "`make down`, or give the path of a log"
        )
    if newer:
        print(
            "Warning: this checks an older run. The newest run is still open or was aborted:\n"
            f"  {LabPaths.shown(newer)}",
            file=sys.stderr,
        )
    return target


def _is_open(paths: LabPaths, folder: Path) -> bool:
    """Return whether a daemon is still recording the run that has this directory."""
    from orchestrator.admin.live_client import run_owners  # noqa: PLC0415 - slow, and rarely needed

    stored = StoredRuns(paths.logs)
    return any(folder in stored.folders_of(owner.run) for owner in run_owners(paths))


def _checked_whole_run(targets: Sequence[Path]) -> WholeRun | None:
    """Return the run of several parts to which the targets belong, if there is one.

    A part that was cut short has no saved verdict, so its events are checked now.
    """
    whole_run = next(filter(None, map(whole_run_of, targets)), None)
    if whole_run is None:
        return None
    for part in whole_run.parts:
        folder = whole_run.logs / part.run
        if is_truncated(folder) and not (folder / "verdict.json").exists():
            try:
                verdict = as_truncated(check_and_replay_path(folder))
            except LogFormatError:
                continue
            result = PartSafety.of_verdict(part.run, verdict.as_json())
            whole_run = whole_run.with_result(result)
    return whole_run
