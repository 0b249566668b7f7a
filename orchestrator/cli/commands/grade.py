"""``paxos-lab try`` with a folder or several files, which grades the exercises in each."""

import json
import os
import shlex
import shutil
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path

import click
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TimeElapsedColumn

from orchestrator.cli.commands.grade_confinement import decide_confinement
from orchestrator.cli.output_file import GRADE_TABLE, check_output
from orchestrator.console.console import make_console
from orchestrator.trial.classes import grade_table
from orchestrator.trial.classes.feedback_folder import FeedbackFolder
from orchestrator.trial.classes.grading import GradedFile, grade_each
from orchestrator.trial.classes.submissions import Found, Submission, from_paths, in_folder
from orchestrator.trial.classes.submitted_files import is_archive, is_python_file
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import interruptible, undisturbed
from orchestrator.utils.terminal import escaped
from orchestrator.utils.wrapping import text_width, wrapped
from paxos.grading.exercises.grade import Grade
from paxos.grading.exercises.source import rename_advice


def are_submissions(words: Sequence[str]) -> bool:
    """Return whether the arguments are a class's submissions, and not one file or a command."""
    first = words[0]
    is_collection = (Path(first).is_dir() or is_archive(first)) and not shutil.which(first)
    return is_collection or (len(words) > 1 and all(map(is_python_file, words)))


def folder_notice(words: Sequence[str]) -> str:
    """Say how to grade folders that have been taken as a command, or return "" for other words."""
    if not all(Path(word).is_dir() for word in words):
        return ""
    command = shlex.join(["paxos-lab", "try", f"./{words[0]}", *words[1:]])
    return (
        f"{words[0]} is both a folder and a program. Testing the program.\n"
        f"To grade the folder instead, run: {command}"
    )


def grade(
    names: Sequence[str],
    time_s: int | None,
    csv: Path | None,
    feedback: Path | None = None,
    *,
    as_json: bool,
    allow_unconfined: bool,
) -> int:
    """Grade the files, write the CSV file and the feedback, print the results, and return the exit code."""
    if csv and is_python_file(csv.name):
        raise click.UsageError(f"--csv would overwrite {csv}. Give it a name such as grades.csv.")
    collected = _find(names, [csv, _partial(csv)] if csv else [])
    submissions = collected.submissions
    folder = FeedbackFolder(feedback, submissions, names) if feedback else None
    is_confined = decide_confinement(
        names, submissions, time_s, has_feedback=bool(feedback), allow_unconfined=allow_unconfined
    )
    if csv is None:
        logs = LabPaths.from_environment().logs
        logs.mkdir(parents=True, exist_ok=True)
        csv = logs / time.strftime("%Y%m%d-%H%M%S-grades.csv", time.gmtime())
    elif csv.is_file():
        inputs = [submission.path for submission in submissions]
        inputs += [str(file.path) for submission in submissions for file in submission.candidates]
        for path in (csv, _partial(csv)):
            check_output("--csv", path, GRADE_TABLE, inputs)
    elif not csv.exists():
        # Let an unwritable path fail now, and not after the grading.
        csv.touch()
        csv.resolve().unlink()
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
    task = progress.add_task("", total=len(submissions))
    graded: dict[Submission, GradedFile] = {}

    def keep(file: GradedFile) -> None:
        graded[file.submission] = file
        progress.advance(task)

    try:
        with interruptible(), progress:
            grade_each(submissions, time_s, keep, is_confined=is_confined)
    finally:
        if files := [graded[submission] for submission in submissions if submission in graded]:
            with undisturbed():
                _report(files, collected, csv, folder, as_json=as_json)
    return 0 if all(file.has_passed for file in files) else 1


def _find(names: Sequence[str], ignored: Sequence[Path]) -> Found:
    first = Path(names[0])
    if not any(map(os.path.lexists, names)):
        advice = rename_advice(first) or "Give the folder that has the submissions."
        raise click.UsageError(f"{first} does not exist. {advice}")
    if len(names) == 1 and first.is_dir():
        collected = in_folder(first, ignored)
        if all(submission.grade is Grade.MISSING for submission in collected.submissions):
            raise click.UsageError(
                f"{first} is a directory without answers to Write Paxos. Give the folder that has "
                "the submissions, or the command that runs your program."
            )
        return collected
    if len(names) == 1 and is_archive(first.name):
        raise click.UsageError(f"{first} is an archive. Unpack it, and give its folder.")
    return Found(from_paths(names), [])


def _report(
    files: Sequence[GradedFile],
    collected: Found,
    csv: Path,
    feedback: FeedbackFolder | None,
    *,
    as_json: bool,
) -> None:
    """Save and print the rows. Those of a run that has failed do not replace earlier files."""
    total_count = len(collected.submissions)
    is_complete = len(files) == total_count
    has_failed = not is_complete or all(file.submission.problem for file in files)
    if has_failed and csv.is_file():
        csv = _partial(csv)
    feedback_files: list[Path] = []
    try:
        _write(csv, grade_table.as_csv(files))
        if feedback and not has_failed:
            feedback_files = feedback.write(files)
    finally:
        if as_json:
            rows = grade_table.as_json(files)
            report = {"files": rows, "csv": str(csv), "other_files": collected.other_files}
            if feedback:
                report["feedback"] = list(map(str, feedback_files))
            click.echo(json.dumps(report, indent=2))
        else:
            click.echo(grade_table.table(files, collected.other_files, text_width()))
    if not as_json:
        extent = "All results" if is_complete else f"Only {len(files)} of {total_count} results"
        click.echo(f"{extent}, with the reason for each failure:\n  {LabPaths.shown(csv)}")
    if feedback:
        click.echo(escaped(_feedback_notice(feedback, feedback_files)), err=as_json)


def _feedback_notice(feedback: FeedbackFolder, files: Sequence[Path]) -> str:
    if not files:
        return "No feedback was written, because the run was interrupted or graded no file."
    place = feedback.path if files[1:] else files[0]
    lines = ["Feedback for each student:" if files[1:] else "Feedback:"]
    lines.append(f"  {LabPaths.shown(place)}")
    if outdated := ", ".join(file.name for file in feedback.outdated_files()):
        lines += wrapped(f"Kept from an earlier run, and not in this one: {outdated}", text_width())
    return "\n".join(lines)


def _partial(csv: Path) -> Path:
    return csv.with_suffix(f".partial{csv.suffix}")


def _write(csv: Path, data: bytes) -> None:
    """Write a file. An earlier one is replaced only after the new content has been written."""
    target = csv.resolve()
    if not (target.is_file() and os.access(target.parent, os.W_OK)):
        csv.write_bytes(data)
        return
    with tempfile.TemporaryDirectory(prefix=".", dir=target.parent) as folder:
        temporary = Path(folder, target.name)
        temporary.write_bytes(data)
        shutil.copymode(target, temporary)
        # This copies if it cannot rename, as onto a file that is mounted into a container.
        shutil.move(temporary, target)
