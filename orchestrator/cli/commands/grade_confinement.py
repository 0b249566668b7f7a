"""The check, before any submission runs, that the submissions can be confined."""

import os
import shlex
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import click

from orchestrator.trial.classes.confinement import PACKAGES, can_confine, readable_paths
from orchestrator.trial.classes.submissions import Submission
from orchestrator.utils.container import IN_CONTAINER
from orchestrator.utils.errors import LabError
from orchestrator.utils.manual import with_manual_paths
from orchestrator.utils.paths import PROJECT, LabPaths
from orchestrator.utils.resources import CODE, IS_INSTALLED
from orchestrator.utils.terminal import escaped
from orchestrator.utils.wrapping import print_error
from paxos.grading.versions import NEWEST_PYTHON

_IMAGE: Final = "paxos-lab/grader"
_GUIDE: Final = "docs/how-to/grade-submissions.md"
_RISK: Final = "A submission can then change the grades, and read or change any of your files."


def decide_confinement(
    names: Sequence[str],
    submissions: Sequence[Submission],
    options: Sequence[str],
    *,
    has_feedback: bool,
    allow_unconfined: bool,
) -> bool:
    """Return whether the submissions will be confined. Exit if that is required and impossible.

    Args:
        options: the options that a command for a container must repeat.

    Raises:
        LabError: a submission is where the others could read it.
    """
    if can_confine():
        _check_location(submissions)
        return True
    if allow_unconfined:
        click.echo("This system has no Landlock, so the submissions run unconfined.", err=True)
        return False
    if IN_CONTAINER:
        offer = f"This container controls the Docker engine, so grade in another one.\nSee {_GUIDE}"
    else:
        offer = _container_offer(names, options, has_feedback=has_feedback)
    print_error("nothing was graded: confining the submissions needs Linux with Landlock")
    # An error message would be wrapped, which would break the commands.
    advice = f"\n{offer}\n\nOr repeat your command with --allow-unconfined.\n{_RISK}"
    click.echo(with_manual_paths(escaped(advice)), err=True)
    sys.exit(2)


def _check_location(submissions: Sequence[Submission]) -> None:
    readable = readable_paths()
    for submission in submissions:
        path = Path(os.path.realpath(submission.path))
        if folder := next(filter(path.is_relative_to, readable), None):
            raise LabError(
                f"nothing was graded, because {submission.path} is inside {folder}, "
                "which every submission can read; move the submissions to another folder"
            )


def _container_offer(names: Sequence[str], options: Sequence[str], *, has_feedback: bool) -> str:
    """Return the commands that grade in a container, which can write only to a folder for results."""
    # Like the service `lab`, the container runs as the owner of this folder.
    results = LabPaths.from_environment().logs / "grades"
    paths = [Path(name).resolve() for name in names if os.path.lexists(name)]
    folders = dict.fromkeys(path if path.is_dir() else path.parent for path in paths)
    # An installed package is beside its dependencies, which were built for this system.
    code = (
        [f"{CODE / name}:/code/{name}" for name in PACKAGES] if IS_INSTALLED else [f"{CODE}:/code"]
    )
    read_only = [*code, *(f"{folder}:{folder}" for folder in folders)]
    python = ".".join(map(str, NEWEST_PYTHON))
    base = os.environ.get("PAXOS_LAB_BASE_IMAGE") or f"python:{python}-slim"
    options = [*options, "--feedback=feedback"] if has_feedback else options
    feedback = f"The feedback will be in {results / 'feedback'}\n" if has_feedback else ""
    build = [
        ["docker", "build", "-t", _IMAGE, "--build-arg", f"BASE_IMAGE={base}"],
        ["-f", str(PROJECT / "Dockerfile.lab"), str(PROJECT)],
    ]
    run = [
        ["docker", "run", "--rm", "--init", "--network", "none"],
        *(["-v", f"{mount}:ro"] for mount in read_only),
        ["-v", f"{results}:/lab"],
        [_IMAGE, "try", "--allow-unconfined", "--csv", "grades.csv"],
        *([word] for word in (*options, *map(str, paths))),
    ]
    commands = [[["mkdir", "-p", str(results)]], build, run]
    script = " &&\n  ".join(" \\\n    ".join(map(shlex.join, lines)) for lines in commands)
    return (
        "Grade them in a container, which protects your files:\n\n"
        f"  {script}\n\n"
        f"The grades will be in {results / 'grades.csv'}\n{feedback}"
        "Unless Docker's Linux has Landlock, a submission can still read the others\n"
        f"and forge grades. See {_GUIDE}"
    )
