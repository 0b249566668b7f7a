"""Checking and reporting the live runs whose daemon was killed before it could do so."""

import contextlib
import shlex
from pathlib import Path
from typing import Final

import click

from orchestrator.admin.live_session import print_paragraphs
from orchestrator.console.spinner import showing_progress
from orchestrator.results.checking import check_and_explain
from orchestrator.results.killed import KILLED_MARK, killed_runs
from orchestrator.results.latest import began_after, is_idle
from orchestrator.results.run_folder import point_latest, write_verdict
from orchestrator.results.truncated import as_truncated
from orchestrator.results.whole_run import PartSafety, StoredRuns, WholeRun, run_name
from orchestrator.utils.json_io import object_in
from orchestrator.utils.paths import LabPaths
from paxos.checker import UNKNOWN, LogFormatError
from paxos.worlds import WorldName

_SAFETY: Final = {
    "ok": "Safety held.",
    "violated": "Safety was violated.",
    "unknown": "Safety is unknown: no violation was found, but the log is incomplete.",
}


def report_killed_runs(
    paths: LabPaths, world: WorldName | None, node_count: int | None
) -> list[int]:
    """Check the marked runs of these clusters, print their verdicts and return the exit codes."""
    codes = []
    for last in killed_runs(paths.logs):
        description = object_in(last / "run.json")
        is_of_cluster = world in {None, description.get("world")} and (
            node_count is None or node_count == len(description.get("members", ()))
        )
        if is_of_cluster:
            codes.append(_report(paths, last))
            with contextlib.suppress(OSError):
                (last / KILLED_MARK).unlink()
    return codes


def _report(paths: LabPaths, last: Path) -> int:
    stored = StoredRuns(paths.logs)
    with showing_progress("Checking the saved events ..."):
        results = [_result_of(folder) for folder in stored.folders_of(last.name) or [last]]
    whole_run = stored.whole_run(last) or WholeRun(paths.logs, tuple(results))
    # On a full disk, the new verdicts could not be saved.
    for result in results:
        whole_run = whole_run.with_result(result)
    if not began_after(paths.logs / "latest", last):
        with contextlib.suppress(OSError):
            point_latest(paths.logs, last.name)
    opening = f"The daemon of the live run {whole_run.parts[0].run} was killed"
    if len(whole_run.parts) == 1 and whole_run.verdict == UNKNOWN and is_idle(last):
        print_paragraphs(f"{opening}. Its log has no client request or fault.")
        return 0
    print_paragraphs(f"{opening}, so its saved events were checked. {_SAFETY[whole_run.verdict]}")
    click.echo("\n".join(whole_run.rows()))
    if whole_run.exit_code and (worst := whole_run.worst_folder()):
        folder = shlex.quote(LabPaths.shown(worst))
        print_paragraphs(f"For details, run `paxos-lab check {folder}`.")
    return whole_run.exit_code


def _result_of(folder: Path) -> PartSafety:
    """Return a part's result. If it has no verdict, check its events and save one."""
    run = run_name(folder)
    if saved := object_in(folder / "verdict.json"):
        return PartSafety.of_verdict(run, saved)
    try:
        verdict, explanations = check_and_explain(folder, is_long=False)
    except (LogFormatError, OSError) as error:
        return PartSafety(run, UNKNOWN, 3, f"it could not be checked: {error}")
    verdict = as_truncated(verdict)
    with contextlib.suppress(OSError):
        write_verdict(folder, verdict, explanations)
    return PartSafety.of_verdict(run, verdict.as_json())
