"""Submissions keep the grades that each release gave them, in the same columns and keys."""

import json
import shutil

from tests.released.grades import csv_rows, grade
from tests.released.played import as_released
from tests.released.records import for_records, oldest_and_latest


def without_wording(rows):
    return [
        row | {key: bool(row[key]) for key in row.keys() & {"reasons", "notes"}} for row in rows
    ]


@for_records("grades", short_list=oldest_and_latest)
def test_submissions_get_the_same_grades(release, tmp_path):
    folder = release / "grades"
    shutil.unpack_archive(folder / "submissions.zip", tmp_path)
    then = json.loads((folder / "grades.json").read_bytes())["report"]
    now = as_released(then, grade(tmp_path))
    assert without_wording(now.pop("files")) == without_wording(then.pop("files"))
    assert now == then
    rows_then, rows_now = csv_rows(folder), csv_rows(tmp_path)
    assert without_wording(as_released(rows_then, rows_now)) == without_wording(rows_then)
    # A spreadsheet refers to a column by its position.
    assert list(rows_now[0])[: len(rows_then[0])] == list(rows_then[0])
