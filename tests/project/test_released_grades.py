"""Submissions keep the grades that each release gave them, in the same columns and keys."""

import json
import shutil

import pytest

from tests.released.grades import csv_rows, grade
from tests.released.played import as_released
from tests.support.paths import RELEASED


def without_wording(rows):
    return [
        row | {key: bool(row[key]) for key in row.keys() & {"reasons", "notes"}} for row in rows
    ]


@pytest.mark.parametrize(
    "folder", sorted(RELEASED.glob("[0-9]*/grades/")), ids=lambda path: path.parent.name
)
def test_submissions_get_the_same_grades(folder, tmp_path):
    shutil.unpack_archive(folder / "submissions.zip", tmp_path)
    then = json.loads((folder / "grades.json").read_bytes())["report"]
    now = as_released(then, grade(tmp_path))
    assert without_wording(now.pop("files")) == without_wording(then.pop("files"))
    assert now == then
    rows_then, rows_now = csv_rows(folder), csv_rows(tmp_path)
    assert without_wording(as_released(rows_then, rows_now)) == without_wording(rows_then)
    # A spreadsheet refers to a column by its position.
    assert list(rows_now[0])[: len(rows_then[0])] == list(rows_then[0])
