"""The grades of many files as a table for the terminal, as CSV and as JSON."""

import csv
import io
import re
import shlex
from collections.abc import Sequence
from typing import Any, Final

from rich.cells import cell_len, set_cell_size

from orchestrator.trial.classes.assignments import WRITE_PAXOS
from orchestrator.trial.classes.grading import GradedFile
from orchestrator.trial.classes.results import TOGETHER, ExerciseResult
from orchestrator.trial.classes.submissions import SORTING_SCRIPT
from orchestrator.trial.report import Outcome, printable
from orchestrator.utils.manual import with_manual_paths
from orchestrator.utils.wrapping import wrapped
from paxos.grading.exercises.grade import Grade

_NOT_CHECKED: Final = "not checked"
_CELL_WIDTH: Final = max(map(len, Grade))
_BEFORE_FORMULA: Final = re.compile(r'(^|;)(?=[ "]*[=+@-])')
"""Where a formula may start. In many locales, a spreadsheet starts a cell after each semicolon."""


def table(files: Sequence[GradedFile], other_files: Sequence[str], width: int) -> str:
    """Format a row for each file, with the reason below it if its code did not run to its end."""
    names = [_one_line(graded.submission.student) for graded in files]
    assignment = files[0].submission.assignment
    titles = dict(enumerate(assignment.parts.values(), start=1))
    heads = [*map(str, titles), *["Together"] * assignment.has_together]
    name_width = min(
        max(map(cell_len, ["Student", *names])), width - len(heads) * (_CELL_WIDTH + 1)
    )

    def row(name: str, cells: Sequence[str]) -> str:
        if cell_len(name) > name_width:
            name += "\n" + " " * name_width
        else:
            name = set_cell_size(name, name_width)
        return f"{name} {' '.join(f'{c:<{_CELL_WIDTH}}' for c in cells)}".rstrip()

    rows = [row("Student", heads)]
    for name, file in zip(names, files, strict=True):
        rows.append(row(name, [result.grade.label for result in file.results.values()]))
        stopped = (
            result
            for result in file.results.values()
            if result.outcome in (Outcome.UNUSABLE, Outcome.OUT_OF_TIME)
            and (result.grade is not Grade.MISSING or file.submission.problem)
        )
        for reason in [*dict.fromkeys(result.sentence for result in stopped), *file.notes]:
            rows += wrapped(_one_line(with_manual_paths(reason)), width, "    ")
    if other_files:
        rows += ["", *wrapped(_one_line(f"Not submissions: {', '.join(other_files)}"), width)]
    legend = ", ".join(f"{number} is {title.strip('`')}" for number, title in titles.items())
    passed_count = sum(graded.has_passed for graded in files)
    summary = f"{passed_count} of {len(files)} submissions passed every {assignment.unit}"
    summary += ", and all of them together." if assignment.has_together else "."
    grades = {result.grade for file in files for result in file.results.values()}
    if Grade.TIMED_OUT in grades and assignment is WRITE_PAXOS:
        summary += " Use --time to raise the time limits."
    rows += ["", *wrapped(f"{assignment.unit.title()} {legend}.", width), *wrapped(summary, width)]
    return "\n".join([*rows, *_mixed_files_advice(files, width)])


def _mixed_files_advice(files: Sequence[GradedFile], width: int) -> list[str]:
    """Return the lines for a table in which a row may not be exactly one student."""
    lines = []
    if row_count := sum(file.has_other_results for file in files):
        subject = "1 row has" if row_count == 1 else f"{row_count} rows have"
        warning = (
            f"{subject} other files whose results differ or are unknown. Read the notes below "
            "each such row, because its folder may hold several students."
        )
        lines += wrapped(warning, width)
    if row_count or any(file.submission.is_loose_document for file in files):
        advice = "To sort a download of Canvas, Blackboard or Moodle by student, see:"
        command = shlex.join(["python3", str(SORTING_SCRIPT), "--help"])
        lines += [*wrapped(advice, width), f"  {command}"]
    return lines


def as_csv(files: Sequence[GradedFile]) -> bytes:
    """Return a row for each file. The byte order mark makes Excel read it as UTF-8."""
    text = io.StringIO()
    writer = csv.DictWriter(text, list(_record(files[0])))
    writer.writeheader()
    for file in files:
        writer.writerow({name: _as_text(cell) for name, cell in _record(file).items()})
    return text.getvalue().encode("utf-8-sig")


def as_json(files: Sequence[GradedFile]) -> list[dict[str, Any]]:
    """Return the rows of the CSV file as JSON data."""
    return [_record(file) for file in files]


def _record(file: GradedFile) -> dict[str, Any]:
    results = file.results
    assignment = file.submission.assignment
    together = results[TOGETHER].grade.value if TOGETHER in results else _NOT_CHECKED
    reasons: dict[str, list[str]] = {}
    for name, result in results.items():
        if result.grade is not Grade.PASSED:
            reasons.setdefault(_reason(result), []).append(name)
    return {
        "file": file.path,
        **{name: results[name].grade.value for name in assignment.parts},
        "passed_count": file.passed_count,
        **({TOGETHER: together} if assignment.has_together else {}),
        "reasons": " ".join(f"[{', '.join(names)}] {text}" for text, names in reasons.items()),
        "student": file.submission.student,
        "notes": _one_line(" ".join(file.notes)),
    }


def _reason(result: ExerciseResult) -> str:
    """Explain a result so that the student can repeat the failing call."""
    sentences = [with_manual_paths(result.sentence), result.hint]
    if call := result.call:
        sentences += [f"Input: {'; '.join(call.input)}.", f"Returned: {'; '.join(call.returned)}."]
    return _one_line(" ".join(filter(None, sentences)))


def _one_line(text: str) -> str:
    return printable(text).replace("\n", " ")


def _as_text(cell: object) -> object:
    """Keep a spreadsheet from running a file's name or a student's message as a formula."""
    if not isinstance(cell, str):
        return cell
    return _BEFORE_FORMULA.sub(r"\1'", _one_line(cell))
