"""The grades of a small class, to record them and to compare a later release with them."""

import csv
import json
import shutil
from pathlib import Path
from typing import Any, Final

from tests.released.lab_home import lab
from tests.released.recording import write_rows
from tests.support.core import submissions

FOLDER: Final = "submissions"


def write_grades(made: Path, home: Path) -> None:
    """Record a folder of submissions, and its CSV and JSON reports, in the new folder ``made``."""
    files = {
        "ada/my_paxos.py": submissions.with_answers(),
        "boris/homework/my_paxos.py": submissions.with_answers(on_accept=submissions.UNSAFE_ACCEPT),
        "chen.py": submissions.FIRST_ONLY,
        "dana/notes.txt": "I will hand in the exercises next week.\n",
    }
    for name, text in files.items():
        path = home / FOLDER / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    shutil.make_archive(str(made / "submissions"), "zip", home)
    write_rows(made / "grades.json", {"report": grade(home)})
    shutil.copy(home / "grades.csv", made)


def grade(home: Path) -> Any:
    """Grade the submissions in ``home``, write ``grades.csv`` there, and return the JSON report."""
    # Release 0.9.0 could not grade a folder, so its record has one directory for each file.
    files = sorted(str(one.relative_to(home)) for one in home.glob("*/my_paxos.py"))
    paths = [FOLDER] if (home / FOLDER).is_dir() else files
    words = ("try", *paths, "--csv=grades.csv", "--json", "--time=900", "--allow-unconfined")
    return json.loads(lab(home, *words, exit_codes=(1,), cwd=home))


def csv_rows(folder: Path) -> list[dict[str, str]]:
    """Return the rows of a folder's ``grades.csv``."""
    with (folder / "grades.csv").open(encoding="utf-8-sig", newline="") as file:
        return list(csv.DictReader(file))
