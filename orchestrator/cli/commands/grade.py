"""``paxos-lab try`` with a folder or several files, which grades the exercises or stores in them."""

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
from orchestrator.cli.output_file import check_output, table_of_grades
from orchestrator.console.console import make_console
from orchestrator.trial.classes import grade_table
from orchestrator.trial.classes.assignments import ASSIGNMENTS, STORE, WRITE_PAXOS, Assignment
from orchestrator.trial.classes.feedback_folder import FeedbackFolder
from orchestrator.trial.classes.grading import GradedFile, grade_each
from orchestrator.trial.classes.submissions import Found, Submission, from_paths, in_folder
from orchestrator.trial.classes.submitted_files import is_archive, is_python_file
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import interruptible, undisturbed
from orchestrator.utils.terminal import escaped
from orchestrator.utils.wrapping import text_width, wrapped
from paxos.grading.exercises.grade import Grade
from paxos.user_classes.source import rename_advice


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
    only: str | None = None,
    seed: int | None = None,
    as_json: bool,
    allow_unconfined: bool,
) -> int:
    """Grade the files, write the CSV file and the feedback, print the results, and return the exit code."""
    if csv and is_python_file(csv.name):
        raise click.UsageError(f"--csv would overwrite {csv}. Give it a name such as grades.csv.")
    collected = _find(names, [csv, _partial(csv)] if csv else [], only)
    submissions = collected.submissions
    assignment = submissions[0].assignment
    if seed is not None and assignment is not STORE:
        raise click.UsageError("--seed is for stores, and these are exercises. Remove --seed.")
    values = {"time": time_s, "seed": seed, "only": only}
    options = [f"--{name}={value}" for name, value in values.items() if value is not None]
    folder = FeedbackFolder(feedback, submissions, names) if feedback else None
    is_confined = decide_confinement(
        names, submissions, options, has_feedback=bool(feedback), allow_unconfined=allow_unconfined
    )
    if csv is None:
        logs = LabPaths.from_environment().logs
        logs.mkdir(parents=True, exist_ok=True)
        csv = logs / time.strftime("%Y%m%d-%H%M%S-grades.csv", time.gmtime())
    elif csv.is_file():
        inputs = [submission.path for submission in submissions]
        inputs += [str(file.path) for submission in submissions for file in submission.candidates]
        kind = table_of_grades(assignment.title, assignment.columns[-1])
        for path in (csv, _partial(csv)):
            check_output("--csv", path, kind, inputs)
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
            grade_each(submissions, time_s, keep, is_confined=is_confined, seed=seed)
    finally:
        if files := [graded[submission] for submission in submissions if submission in graded]:
            with undisturbed():
                _report(files, collected, csv, folder, as_json=as_json)
    return 0 if all(file.has_passed for file in files) else 1


def _find(names: Sequence[str], ignored: Sequence[Path], only: str | None) -> Found:
    first = Path(names[0])
    if not any(map(os.path.lexists, names)):
        advice = rename_advice(first) or "Give the folder that has the submissions."
        raise click.UsageError(f"{first} does not exist. {advice}")
    is_folder = len(names) == 1 and first.is_dir()
    if len(names) == 1 and not is_folder and is_archive(first.name):
        raise click.UsageError(f"{first} is an archive. Unpack it, and give its folder.")
    found = {
        each: in_folder(first, ignored, each) if is_folder else Found(from_paths(names, each), [])
        for each in ([ASSIGNMENTS[only]] if only else ASSIGNMENTS.values())
    }
    collected = found[ASSIGNMENTS[only] if only else _submitted_assignment(found)]
    if is_folder and all(submission.grade is Grade.MISSING for submission in collected.submissions):
        titles = " or ".join(assignment.title for assignment in found)
        raise click.UsageError(
            f"{first} is a directory without answers to {titles}. Give the folder that has "
            "the submissions, or the command that runs your program."
        )
    return collected


def _submitted_assignment(found: dict[Assignment, Found]) -> Assignment:
    """Return the assignment on which the students have worked, or refuse if they have done both."""
    exercises, stores = found[WRITE_PAXOS].submissions, found[STORE].submissions
    with_exercises = [submission.student for submission in exercises if submission.is_attempt]
    with_stores = [submission.student for submission in stores if submission.is_attempt]
    if with_exercises and with_stores:
        raise click.UsageError(
            f"There are both exercises (as in {escaped(with_exercises[0])}) and stores (as in "
            f"{escaped(with_stores[0])}). Choose with --only exercise or --only store."
        )
    has_exercise_file = any(submission.candidates for submission in exercises)
    has_skeleton = any(submission.candidates for submission in stores)
    return STORE if with_stores or (has_skeleton and not has_exercise_file) else WRITE_PAXOS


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
