"""The grades of a small class, to record them and to compare a later release with them."""

import csv
import json
import shutil
from pathlib import Path
from typing import Any

from tests.released.lab_home import lab
from tests.released.recording import write_rows
from tests.support.core import submissions


def write_grades(made: Path, home: Path) -> None:
    """Record submissions with each grade, and their CSV and JSON reports, in a new folder."""
    files = {
        "right": submissions.with_answers(),
        "unsafe": submissions.with_answers(on_accept=submissions.UNSAFE_ACCEPT),
        "unfinished": submissions.FIRST_ONLY,
    }
    home.mkdir()
    submissions.write_submissions(home, files)
    shutil.make_archive(str(made / "submissions"), "zip", home)
    write_rows(made / "grades.json", {"report": grade(home)})
    shutil.copy(home / "grades.csv", made)


def grade(home: Path) -> Any:
    """Grade the submissions in ``home``, write ``grades.csv`` there, and return the JSON report."""
    files = sorted(str(one.relative_to(home)) for one in home.glob("*/my_paxos.py"))
    words = ("try", *files, "--csv=grades.csv", "--json", "--time=900")
    return json.loads(lab(home, *words, exit_codes=(1,), cwd=home))


def csv_rows(folder: Path) -> list[dict[str, str]]:
    """Return the rows of a folder's ``grades.csv``."""
    with (folder / "grades.csv").open(encoding="utf-8-sig", newline="") as file:
        return list(csv.DictReader(file))
