"""One student's results as Markdown, which names no other student and no path of the lecturer."""

import os
import re
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path, PurePath
from typing import Final

from orchestrator.trial.classes.assignments import Assignment
from orchestrator.trial.classes.grading import GradedFile
from orchestrator.trial.classes.results import TOGETHER, ExerciseResult, skipped_notes
from orchestrator.trial.classes.submissions import Submission
from orchestrator.trial.report import printable
from orchestrator.utils.paths import PROJECT
from orchestrator.utils.resources import CODE
from orchestrator.utils.wrapping import WIDTH, wrapped
from paxos.grading.exercises.grade import Grade

_OMITTED: Final = "..."
_HAS_SUFFIX: Final = re.compile(r".+\.\w{1,4}")


class Redactor:
    """Removes the lecturer's folders, and the names of other students' files, from a text."""

    def __init__(self, submissions: Sequence[Submission]) -> None:
        given = [submission.path for submission in submissions]
        ours = [Path.cwd(), Path.home(), tempfile.gettempdir(), CODE, PROJECT, *sys.path]
        paths = {
            Path(convert(path))
            for path in map(str, (*given, *ours))
            for convert in (os.path.abspath, os.path.realpath)
        }
        # A path that an error message has cut off still starts with one of the parents.
        roots = {str(root) for path in paths for root in (path, *path.parents) if root.parts[1:]}
        # Students who share a folder can import each other's modules, and errors name those.
        files = {
            submission.student for submission in submissions if Path(submission.path).is_file()
        }
        names = sorted(roots | set(filter(_HAS_SUFFIX.fullmatch, files)), key=len, reverse=True)
        self._students = {submission.student for submission in submissions}
        self._private = re.compile(
            rf"(?<![\w.-])(?:{'|'.join(map(re.escape, names))})(?![\w-])(?:/[^\s'\",:]*)?"
        )

    def redacted(self, text: str, reader: Submission) -> str:
        """Shorten each private path to its file's name, unless that is another student's."""

        def shortened(path: re.Match[str]) -> str:
            name = PurePath(path[0]).name
            is_foreign = name in self._students and name != PurePath(reader.path).name
            if is_foreign or not _HAS_SUFFIX.fullmatch(name) or os.path.isdir(path[0]):  # noqa: PTH112
                return _OMITTED
            return name if name == path[0] else f"{_OMITTED}/{name}"

        return self._private.sub(shortened, text)


def heading(assignment: Assignment) -> str:
    """Return the words with which all feedback on an assignment starts."""
    return f"# {assignment.title}: feedback for "


def as_markdown(file: GradedFile, student: str, redactor: Redactor) -> str:
    """Return the feedback on one row of the grades. Any text of the student is quoted as code."""

    def quoted(paragraphs: Sequence[str]) -> str:
        text = "\n".join(redactor.redacted(paragraph, file.submission) for paragraph in paragraphs)
        return _code_block(printable(text.expandtabs(4)))

    assignment = file.submission.assignment
    parts = assignment.parts
    titles = {name: f"{number}. {parts[name]}" for number, name in enumerate(parts, start=1)}
    titles[TOGETHER] = "All answers together"
    table = [f"| {assignment.unit.title()} | Result |", "|---|---|"]
    for name in assignment.columns:
        grade = file.results[name].grade if name in file.results else "not checked"
        table.append(f"| {titles[name]} | {grade} |")
    blocks = [
        heading(assignment) + _code_span(student),
        f"{file.passed_count} of {len(parts)} {assignment.unit}s passed.",
        "\n".join(table),
    ]
    if any(result.grade is Grade.ERROR for result in file.results.values()):
        blocks.append("The result *error* is not a failure: it is left to your lecturer to decide.")
    # The row's own reasons and notes name the submitted files, which may include a classmate's.
    if file.submission.problem:
        blocks.append(
            "No file with your answers could be graded. Submit them as the Python file "
            f"`{assignment.file_name}`, and not in a notebook, an archive or a document."
        )
    for name, result in file.file_results.items():
        if name in file.results and (grade := file.results[name].grade) is not Grade.PASSED:
            blocks.append(f"## {titles[name]}: {grade}")
            if result != file.results[name]:
                blocks.append(
                    f"The result of the graded file is *{result.grade}*, but another file of this "
                    "submission has, or may have, a different result."
                )
            if result.grade is not Grade.PASSED:
                blocks.append(quoted(_explanation(result)))
    if skipped := skipped_notes(file.file_results.values()):
        blocks += ["## Skipped statements", quoted(skipped)]
    if file.submission.candidates[1:] or file.submission.ungraded:
        blocks += [
            "## Several files",
            "Several files were submitted. These results are for the file that passed the most.",
            quoted([PurePath(file.path).name]),
        ]
    return "\n\n".join(blocks) + "\n"


def _explanation(result: ExerciseResult) -> list[str]:
    """Return the lines that explain a result. They are not wrapped, which could split a path."""
    sections: dict[str, Sequence[str]] = {}
    if call := result.call:
        sections = {"Input": call.input, "Returned": call.returned}
        sections["Required"] = [] if call.required in result.sentence else [call.required]
    steps = (f"{number}. {step}" for number, step in enumerate(result.story, start=1))
    sections["Steps"] = [step.replace("\n", "\n        ") for step in steps]
    sections["Printed"] = (call.printed if call else result.output).splitlines()
    lines = [result.sentence, *filter(None, [result.hint])]
    for title, content in sections.items():
        lines += ["", f"{title}:", *(f"  {line}" for line in content)] if content else []
    return lines


def _code_block(text: str) -> str:
    lines = []
    for line in text.split("\n"):
        content = line.lstrip()
        lines += wrapped(content, WIDTH, line.removesuffix(content)[: WIDTH // 2]) or [""]
    fence = _backticks(text, 3)
    return "\n".join([f"{fence}text", *lines, fence])


def _code_span(text: str) -> str:
    fence = _backticks(text, 1)
    padding = " " if "`" in text else ""
    return fence + padding + printable(text).replace("\n", " ") + padding + fence


def _backticks(text: str, least_count: int) -> str:
    """Return more backticks than the text has in a row, so that it cannot end its quotation."""
    return "`" * max([least_count, *(len(run) + 1 for run in re.findall("`+", text))])
